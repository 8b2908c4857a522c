/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Whether a function still is as its claim has set it up: an operation of common/manager/manager.h. */

#include "dmgr-sriov/state/context.h"

[[nodiscard]] int sriov_verify(
	void *ctx, struct manager_device *d, struct device_verdict *ret, struct err *err);
[[nodiscard]] int sriov_mend(
	void *ctx, struct manager_device *d, struct port_state *ret, struct err *err);
