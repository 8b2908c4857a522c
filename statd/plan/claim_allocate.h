/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Chooses devices for a claim, on a host that has no scheduler.
 *
 * A request takes free devices of a pool that have no taint for a fault: those that its name had last, or else
 * the first ones that no service had. There are no DeviceClasses either, so the class of a request names the pool:
 * "fast", or "fast.<driver>". If the claim's file has a DeviceClass of that name,
 * its parameters apply, but not its selectors.
 */

#include "common/wire/api_front.h"
#include "statd/addresses/remembered.h"
#include "statd/config/pool.h"
#include "statd/tables/schema.h"

struct allocate_rules {
	const char *driver_name, *node_name;
	const struct tables *tables;
	const struct pool_list *pools; /* may be NULL */
	const struct strlist *taken; /* devices that a claim has without a row in the allocations table */
	const struct remembered *remembered; /* may be NULL */
	bool warn_unknown;           /* unknown parameters are no error */
};

/* The pod for which the claim is. */
struct allocate_owner {
	const char *namespace, *pod_name, *pod_uid;
	const char *claim_name; /* also its UID */
	const struct strlist *names_in_use; /* by the claims of other commands */
};

/* *ret: the ResourceClaim as a scheduler leaves it, the caller's. Adds its devices to chosen.
 * Its name for the pod is what outlasts the command: the name that the user gave the command, or else
 * that in the file. If another command has that name, it is followed by -2, -3 and so on. */
[[nodiscard]] int claim_allocate(const struct allocate_rules *rules, const struct allocate_owner *owner,
	const struct run_claim *file, json_t **ret, struct strlist *chosen, struct err *err);
/* That name, borrowed from the claim. */
const char *claim_allocated_name(const json_t *claim);
