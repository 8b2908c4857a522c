/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Attach, detach and reclaim for a manager that creates a virtual link on the host for each
 * claim. The link is deleted when it is detached, or with the pod's namespace, so its settings
 * are never restored. made_link() of struct manager_ops returns the link of a device.
 */

#include "common/manager/manager.h"

/* Finds a link by its own name. ERR_NOT_FOUND also if another link has it as an alternative name;
 * then *ret is that link. */
[[nodiscard]] int link_get_named(struct nl *host, const char *name, struct link_info *ret, struct err *err);

/* Deletes the link that link_find_made() finds. Returns 1 if there is none. */
[[nodiscard]] int link_delete_made(struct nl *pod, const char *mark, const struct link_origin *origin, const char *if_name, struct err *err);
/* Deletes the link at this place, if it exists and has the mark. The kernel reuses the number of a namespace that has ended,
 * so a link without the mark may belong to another pod. */
[[nodiscard]] int link_delete_at_place(struct nl *host, const struct link_place *place, const char *mark, struct err *err);

/* A link that was in this pod before (a->may_be_there) and has lost its mark there is marked again. */
[[nodiscard]] int made_link_attach(void *ctx, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct device_attach_result *ret, struct err *err);
/* Deletes it in the pod. */
[[nodiscard]] int made_link_detach(void *ctx, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct err *err);
/* Changes nothing: a link on the host has never been in a pod. */
[[nodiscard]] int made_link_reclaim(void *ctx, struct manager_device *d, struct err *err);
