/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What the condition RolledOut of a ClusterConfig or Network says about the rollouts of its units. */

#include "operatord/world/world.h"

#define REASON_COMPLETE "Complete"

struct rollout_state {
	const char *reason;
	char *message;   /* may be NULL */
	bool is_stalled; /* an administrator must act */
	bool is_reconciling; /* a change is on its way; a node that restarts or joins later is no such change */
};

static inline void rollout_state_fini(struct rollout_state *state)
{
	free(state->message);
}
#define cleanup_rollout_state __attribute__((cleanup(rollout_state_fini)))

/* While the change of one network is on its way, the stop of another is only in the message. So a client that
 * waits for the result sees that of all changes. */
struct rollout_state rollout_state_of(const struct world *w, const struct config *c);
bool config_divides_addresses(const struct config *c);
/* The cause and the cure of c->unstorable. The caller frees it. */
char *explain_unstorable(const struct config *c);
