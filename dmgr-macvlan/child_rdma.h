/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The RDMA device of a parent, for a child whose claim asks for it. */

#include "dmgr-macvlan/macvlan.h"

/* Finds the device and saves it in the child's state. Does nothing for a claim without rdma. */
[[nodiscard]] int child_rdma_choose(
	struct macvlan *m, struct manager_device *d, struct err *err);

/* Returns a note if the child's RDMA device has no GUID now, or else NULL. The caller frees it. */
char *child_rdma_note(const struct macvlan *m, const struct child_state *s);

/* The operations rdma and open_rdma of common/manager/manager.h. */
[[nodiscard]] int macvlan_rdma(void *ctx, struct manager_device *d,
	const struct device_rdma *request, struct nl *pod, int pod_netns_fd, struct device *ret,
	struct err *err);
[[nodiscard]] int macvlan_open_rdma(void *ctx, const struct manager_device *d, struct err *err);
