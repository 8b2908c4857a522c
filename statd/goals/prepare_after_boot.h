/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Compares the devices that a claim had before a boot with today's configuration; a part of
 * prepare.c. A device that a new pod would get in the same way keeps its row, and with that its
 * MAC address and its lease. Its addresses are then checked like new ones. Any other device is
 * freed and planned anew, and its old address is only a preference (freed_addresses.h).
 */

#include "statd/claims/claim.h"
#include "statd/state_machine/goal.h"

/* Adds the rows that are to be planned anew to plan->stale, each with an Event. Fails as
 * plan_make() does if a new pod with this claim would be refused; the rows then stay held. */
[[nodiscard]] int plan_review_after_boot(
	struct statd *s, const struct plan_rules *rules, struct plan *plan, struct err *err);
/* The claim's status is still that of before the boot, and calls the device ready. Gives its rows
 * the refusal as their problem. May put a clearer cause into err. */
void refusal_after_boot(struct statd *s, const char *claim_uid, struct err *err);
