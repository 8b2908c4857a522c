/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The configured interfaces as devices, and reports of their changes: as manager_ops has them. */

#include "dmgr-rxqueue/rxqueue.h"

[[nodiscard]] int inventory_discover(void *ctx, struct device_list *ret, struct err *err);
bool inventory_woken(void *ctx);

/* What is behind the interface of a share; NULL: it is missing. */
const struct nic *inventory_nic(struct rxqueue *r, const struct manager_device *d);
