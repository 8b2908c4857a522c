/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Decides when a goal runs: when it is the first in the queue of each of its claims, and, for a
 * call to a manager, when it has that manager's lane. */

#include "statd/state_machine/types.h"

void queue_init(struct statd *s, void (*run)(struct goal *g));
/* No goal may be queued. Drops those that wait for a retry. */
void queue_close(struct statd *s);

/* Returns NULL if the claim has no goal. */
void node_claim_drop_leases(struct node_claim *claim);
struct node_claim *node_claim_find(const struct statd *s, const char *uid);
/* Makes the claim one of the goal's, which must not be queued. Can be repeated. */
struct node_claim *queue_add_claim(struct goal *g, const char *uid);
/* Returns NULL if the claim is not one of the goal's. */
struct node_claim *queue_claim_of(const struct goal *g, const char *uid);
/* Lets go of all its claims; it must not be queued. */
void queue_drop_claims(struct goal *g);

/* Appends the goal to the queues of its claims. It runs later, from the loop, and counts as a job
 * of statd until the runner has ended it. */
void queue_enter(struct goal *g);
void queue_leave(struct goal *g);

/* Returns whether the goal may call this manager now. If not, it runs again when it may. */
bool lane_take(struct goal *g, enum peer_role manager);
/* Does nothing if it has no lane. */
void lane_release(struct goal *g);
void lane_answered(struct statd *s, enum peer_role manager, bool is_late);
