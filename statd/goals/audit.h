/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Finds and frees leftovers: devices that a manager has prepared for a claim without a row. */

#include "statd/state_machine/goal.h"

struct audit {
	enum peer_role manager;
	const char *claim_uid;            /* NULL: all claims, with one manager */
	struct device_audit_result found; /* own copy, while some are left */
	size_t at;
	bool is_complete; /* the manager has searched, or cannot */
};

/* Has the manager search now. statd is not ready before this was done once for every manager. */
void audit_manager(struct statd *s, enum peer_role manager);
bool audit_complete(const struct statd *s);

/* Adds steps to the goal that free what any manager finds for this claim, which has no rows. The goal
 * fails if a manager cannot be called. audit and claim_uid must stay valid. */
void audit_claim(struct goal *g, struct audit *audit, const char *claim_uid);

step_fn step_audit, step_leftover;
