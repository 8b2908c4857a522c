/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What zero-copy receive of io_uring needs of the adapter, the node and the pod's network. */

#include "dmgr-rxqueue/rxqueue.h"

/* Sets r->io_uring_fd. Call it before the process is confined. */
void zero_copy_open(struct rxqueue *r);

/* Whether the kernel leases queues of this driver. */
bool driver_leases(const struct rxqueue *r, const char *driver);
/* Whether the configuration has header split for this link, and it is on. */
bool headers_are_split(struct rxqueue *r, const struct link_info *link);

/* Whether the claim, or the configuration of its interface, is meant for it. */
bool zero_copy_is_wanted(
	const struct rxqueue *r, const struct manager_device *d, const struct link_info *link);
/* Fails with all that is missing on the adapter. no_lease: why the pod has no lease, or NULL. */
[[nodiscard]] int zero_copy_check(
	struct rxqueue *r, const struct link_info *link, const char *no_lease, struct err *err);
/* Fails with the reason if a pod cannot receive by io_uring although the adapter is ready. netns_id: the host's number
 * for the pod's namespace. */
[[nodiscard]] int zero_copy_check_pod(struct rxqueue *r, int netns_id, struct err *err);
