/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The RDMA device of a function whose claim asks for it: the adapter's own, or one in software (rxe, siw) that an administrator
 * has put on its link. Without such a claim these functions do nothing.
 */

#include "dmgr-sriov/handover/target.h"

/* For an example pod: fails if it or one of its files is missing. A function that is in use passes. Changes nothing. */
[[nodiscard]] int function_rdma_try(struct sriov *s, struct manager_device *d, struct err *err);

/* Finds it, and saves its name. Changes nothing in the kernel. */
[[nodiscard]] int function_rdma_record(struct target *t, struct err *err);

/* Fails while a container of another claim can open the adapter's RDMA device. This applies to every claim. */
[[nodiscard]] int function_rdma_check_files(const struct target *t, struct err *err);

/* After a new bind: gives the new device the name of the old one, or else saves the name that it has. */
[[nodiscard]] int function_rdma_keep_name(struct target *t, struct err *err);

/* A device in software ends with each move of its link. Call this before a move. */
[[nodiscard]] int function_rdma_before_move(const struct target *t, struct err *err);
/* Creates a device in software again if the link is on the host. */
[[nodiscard]] int function_rdma_after_move(struct target *t, struct err *err);

/* Gives it to the pod that has the link; pod is an RDMA socket there. May return MANAGER_UNFINISHED. */
[[nodiscard]] int function_rdma_give(struct target *t, const struct device_rdma *request,
	struct nl *pod, int pod_netns_fd, struct err *err);

/* The operation open_rdma of common/manager/manager.h. */
[[nodiscard]] int function_rdma_open(
	void *ctx, const struct manager_device *d, struct err *err);

/* Restores it on the host. ERR_BUSY: it is still in another namespace. */
[[nodiscard]] int function_rdma_restore(struct target *t, struct err *err);
