/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a step that sends packets wait for the budget of its port (statd/probes/ports.h). */
#include "statd/steps/steps.h"

bool step_may_send(struct goal *g, struct allocation *a, enum port_budget which, unsigned n,
	unsigned n_later)
{
	const uint64_t now = now_ms();

	if (a->n_granted < n || a->budget != (int)which ||
		now > a->granted_ms + BUDGET_GRACE_MS) {
		a->n_granted = n + n_later <= BUDGET_MAX_SLOTS ? n + n_later : n;
		a->budget = (int)which;
		a->granted_ms = port_reserve(g->s, allocation_row(g, a), which, a->n_granted);
	}
	if (n == 0 || a->granted_ms <= now_ms()) {
		a->n_granted -= n;
		return true;
	}
	lane_release(g);
	goal_repeat_step(g);
	goal_pause(g, a->granted_ms - now);
	return false;
}
