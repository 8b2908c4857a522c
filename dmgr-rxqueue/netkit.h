/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The netkit device that a claim with rxQueue.netkit gets in its pod. */

#include "dmgr-rxqueue/rxqueue.h"

struct netkit_place {
	struct nl *host;
	int netns_fd, netns_id;   /* of the pod; the latter as the host numbers it */
	const char *name;         /* in the pod */
	struct queue_lease lease; /* of the claim's queue, as the kernel reports it */
};

/* Finds the device, or creates it for an adapter with so many queues. Returns 1 if it was created. ERR_CONFLICT: another
 * kind of link has the name. Call link_info_fini() for *ret, also after a failure. */
[[nodiscard]] int netkit_ensure(const struct netkit_place *at, unsigned n_queues,
	struct link_info *ret, struct err *err);
/* Deletes the device, which ends all its leases. queues: those of the adapter; a device that has leased only other queues
 * stays. Returns 1 if a device was deleted. */
[[nodiscard]] int netkit_delete(
	const struct netkit_place *at, const struct queue_list *queues, struct err *err);
