/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Turns the plan for a claim into rows of the allocations table and into the allocations of its
 * goal; a part of prepare.c. */

#include "statd/claims/claim.h"
#include "statd/state_machine/goal.h"

/* Completes the plan's new devices from the inventory and the address pools. Fails if one cannot be
 * had, or if nobody would move it into the pod. */
[[nodiscard]] int prepare_rows_resolve(
	const struct goal *g, struct plan *plan, struct err *err);

/* Inserts the new devices, and has those that the claim holds already follow it to its pod. Adds
 * all to the goal, in the order of the plan. Returns the number of new ones. */
size_t prepare_rows_put(struct goal *g, const struct plan *plan);
