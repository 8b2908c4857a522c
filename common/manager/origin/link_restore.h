/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Restores the settings of a link on the host. Also the steps of this that a move needs.
 */

#include "common/manager/origin/link_origin.h"

/* from_pod: the link was in a pod, which may have changed any setting. A value that the kernel
 * refuses is not a failure: each setting that still differs is logged with both values. After a
 * failure the call must be repeated. */
[[nodiscard]] int link_restore(struct nl *host, struct link_info *link, const struct link_origin *origin,
	bool from_pod, struct err *err);

/* Whether the error means that the kernel refused the value itself, for example because the
 * adapter's limits have changed or another link has the name. A retry would not help. Other errors
 * are not refusals: no answer, a link that no longer exists, or a temporary failure of the kernel
 * or the adapter. */
bool link_is_refusal(const struct err *err);

/* A random name for a link while it moves, so that root in the pod cannot occupy it in advance. */
void link_travel_name(char out[static IFNAMSIZ]);
/* Brings the link down if necessary, and updates *link. */
[[nodiscard]] int link_rename(struct nl *nl, struct link_info *link, const char *name, struct err *err);
/* Sets the link down if it is up, and updates link->up. */
[[nodiscard]] int link_ensure_down(struct nl *nl, struct link_info *link, struct err *err);
/* Removes all alternative names except those in keep, which are encoded as in a record. Returns -1
 * if at least one could not be removed. */
[[nodiscard]] int link_drop_altnames(struct nl *nl, const struct link_info *link, const struct strlist *keep,
	struct err *err);
