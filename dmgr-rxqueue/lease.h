/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The operations for a queue's lease, which the kernel gives to an interface of the pod: as manager_ops has them. */

#include "dmgr-rxqueue/rxqueue.h"

/* ERR_BUSY while an interface of a pod has leased this queue. An interface that is missing has no leases. */
[[nodiscard]] int rxqueue_check_not_leased(struct rxqueue *r, const struct manager_device *d, struct err *err);

[[nodiscard]] int rxqueue_attach(void *ctx, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct device_attach_result *ret, struct err *err);
[[nodiscard]] int rxqueue_detach(void *ctx, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct err *err);
[[nodiscard]] int rxqueue_reclaim(void *ctx, struct manager_device *d, struct err *err);
