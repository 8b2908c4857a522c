/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Attach and detach for a device that is a member of a bond. They call the manager's own operation for
 * the member's link, and have the same contract (struct manager_ops), so a manager knows nothing of bonds.
 */

#include "common/manager/manager.h"

/* a->if_name and ret->if_name are the bond's. */
[[nodiscard]] int bond_member_attach(void *ctx, struct manager_device *d,
	const struct device_attach *a, const struct link_ends *ends,
	struct device_attach_result *ret, struct err *err);
[[nodiscard]] int bond_member_detach(void *ctx, struct manager_device *d,
	const struct device_attach *a, const struct link_ends *ends, struct err *err);
