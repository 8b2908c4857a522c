/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Devices for a command without Kubernetes. */

#include "statd/node/node.h"

/* Takes ownership of *netns_fd. */
void run_start(
	struct statd *s, struct rpc_call *call, const struct run_start *request, int *netns_fd);
void run_end(struct statd *s, struct rpc_call *call, const struct run_end *request);
void run_disconnected(struct statd *s, const struct rpc_conn *conn);
/* For each change of the allocations table: remembers the new lease of a running command. */
void run_follow_leases(struct statd *s, const struct table_commit *commit);
/* After a restart: waits for the commands that have devices, and frees those of the others. */
void run_adopt(struct statd *s);
void run_close(struct statd *s);
