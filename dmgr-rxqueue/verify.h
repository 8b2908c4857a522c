/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Compares what shares were given with what their adapters have now. Changes nothing in the kernel. */

#include "dmgr-rxqueue/rxqueue.h"

/* As manager_ops.verify. */
[[nodiscard]] int rxqueue_verify(
	void *ctx, struct manager_device *d, struct device_verdict *ret, struct err *err);
/* For an inventory: adds the devices of which a share lacks something to the suspects. Returns whether it must be called again
 * without a report of the kernel. */
bool verify_reservations(struct rxqueue *r);
