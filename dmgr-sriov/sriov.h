/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Devices that are SR-IOV virtual functions, physical functions or whole NICs. */

#include "dmgr-sriov/state/context.h"
#include "dmgr-sriov/type.h"

extern const struct manager_ops sriov_ops;

/* common/manager/manager.h describes the first two. */
[[nodiscard]] int sriov_open(void *ctx, const char *sysfs_root, struct err *err);
[[nodiscard]] int sriov_configure(void *ctx, const void *config, struct err *err);
void sriov_close(struct sriov *s);
