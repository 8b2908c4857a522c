/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What keeps the stable MAC addresses of two clusters in one network apart: spec.clusterID, or the
 * UID of the namespace kube-system, or the node's name where claims are files; on a host with its machine ID. The UID is read when
 * the first claim needs it. */

#include "statd/cluster/cluster.h"

/* Borrowed; NULL: it has to be read. */
const char *cluster_id(const struct cluster *c);
/* For --standalone, before the sandbox hides the machine ID. */
void cluster_id_of_host(struct cluster *c, const char *node_name);
/* Calls done() later. A failure is ERR_UNAVAILABLE, and names the cure. */
void cluster_id_read(
	struct cluster *c, void (*done)(void *ctx, const struct err *err), void *ctx);
