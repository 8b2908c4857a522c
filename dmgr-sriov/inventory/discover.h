/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The inventory: operations of common/manager/manager.h. */

#include "dmgr-sriov/state/context.h"

[[nodiscard]] int sriov_discover(void *ctx, struct device_list *ret, struct err *err);
manager_device_op sriov_restore;
