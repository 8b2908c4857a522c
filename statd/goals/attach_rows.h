/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Determines the devices for a sandbox, and their states in the end; a part of attach.c and repair.c. */

#include "statd/state_machine/goal.h"

/* Adds the UIDs of the claims that are the pod's or may become so; one may occur several times. */
void attach_rows_claims(
	const struct statd *s, const struct pod_attach *pod, struct strlist *ret);

/* Transfers to the pod the devices that it can have from its containers' claims, adds the pod's rows
 * that are to be attached to the goal, and saves the namespace. *ret_there counts the devices that
 * are in the sandbox already. Fails if a device belongs to another pod or is not prepared, if two
 * have the same name, or if the namespace is another pod's. */
[[nodiscard]] int attach_rows_choose(struct goal *g, const struct pod_attach *pod, int netns_fd,
	size_t *ret_there, struct err *err);
/* Adds one row that is to be attached to the goal's sandbox. */
struct allocation *attach_rows_add(struct goal *g, const char *key);

/* STEP_COMMIT and STEP_UNDO. pod: as the runtime has described it; NULL: the rows know it. */
void attach_rows_commit(struct goal *g, const struct pod_attach *pod);
void attach_rows_undo(struct goal *g, const struct pod_attach *pod);
