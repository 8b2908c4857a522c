/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Start and stop of statd. */

#include "common/base/privileges.h"
#include "statd/node/node.h"

/* sandbox.c: the sandbox profiles without and with an API server */
extern const struct privileges statd_privileges, statd_cluster_privileges;

/* The privileged phase: opens configuration, store, records and sockets. The loop is only
 * stored; it is initialised after the process is confined. who: the user that the process
 * changes to, if it is root. */
[[nodiscard]] int statd_open(struct statd *s, uv_loop_t *loop, const struct statd_options *options,
	const struct identity *who, struct err *err);
/* Starts working: determines the configuration, restores the allocations, then serves.
 * query.sock is served from the beginning, so that users can see what statd waits for. */
void statd_start(struct statd *s);
void statd_stop(void *ctx);
void statd_fini(struct statd *s);
