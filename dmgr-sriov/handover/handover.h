/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What a claim does with a function: operations of common/manager/manager.h. */

#include "dmgr-sriov/state/context.h"

manager_device_op sriov_observe, sriov_setup, sriov_recover;
[[nodiscard]] int sriov_free(void *ctx, struct manager_device *d, struct err *err);
[[nodiscard]] int sriov_attach(void *ctx, struct manager_device *d,
	const struct device_attach *a, const struct link_ends *ends,
	struct device_attach_result *ret, struct err *err);
[[nodiscard]] int sriov_rdma(void *ctx, struct manager_device *d,
	const struct device_rdma *request, struct nl *pod, int pod_netns_fd, struct device *ret,
	struct err *err);
[[nodiscard]] int sriov_detach(void *ctx, struct manager_device *d,
	const struct device_attach *a, const struct link_ends *ends, struct err *err);
[[nodiscard]] int sriov_reclaim(void *ctx, struct manager_device *d, struct err *err);
bool sriov_leftover(
	void *ctx, const struct link_info *link, const char *device, struct device *ret);
