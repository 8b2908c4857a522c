/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Decides which NodeConfigs are written now; a function of the world and the time alone.
 *
 *	no NodeConfig yet                         create it
 *	it had the spec, and was changed          put the spec back
 *	it has the spec, with another part        replace it
 *	another spec, and few nodes are busy      replace it, and the node is busy
 *	another spec, and it has to wait          put its part into the spec that it has
 *	nobody has the node                       delete it; withdraw its pools while the node has addresses
 *
 * A node is busy from the change of its NodeConfig until it reports that the change broke nothing:
 * see enum report. One that refuses it, loses a network, or stays busy for too long, is an obstacle:
 * then no other node gets the spec, until that node runs it or the spec changes. That also holds while the node
 * is off or deleted (fallback.h). A node that has never reported anything is busy for a while, and then no
 * longer in the way. A spec with a mistake goes to no node.
 *
 * An obstacle keeps the new spec, so that it can still show that the spec works. Its running pods are
 * not affected. After a reboot they would be, so the node is then set back to the last good spec.
 *
 * If a node reports that a network is cut off, and the change has touched that network's next hops (next_hops.h), the change is
 * undone on all nodes, and waits for an administrator. The node has the proof, so nothing that happens to its pods afterwards
 * counts. A report about any other network stops nothing.
 *
 * Nodes return to the last good spec within the same limit, which the fallback's tally counts by itself: the nodes that the change has
 * broken must not hold up their own cure. A returning node is busy only until it reports anything final, or its time is up.
 *
 * A node that is not Ready is not busy. It gets the spec when another node runs it,
 * so that nodes which come back together do not all begin with one that no node has tried.
 */

#include "operatord/world/world.h"

struct rollout_limits {
	int64_t max_busy; /* nodes of a configuration; a percentage, rounded up, if is_percent */
	bool is_percent;
	uint64_t deadline_ms; /* a busy node becomes an obstacle */
	uint64_t silence_ms;  /* a node without a report is no longer busy */
};

/* Parses "3" or "10%". */
[[nodiscard]] int rollout_parse_max(const char *text, struct rollout_limits *ret, struct err *err);

/* Sets the step of each row, and tally and obstacle of each configuration. The owners must be
 * determined. Returns when the result may change without an event; UINT64_MAX: not. */
uint64_t rollout_decide(struct world *w, const struct rollout_limits *limits, uint64_t now);
/* Whether all of its nodes have the spec, and none is busy or degraded. */
bool rollout_is_complete(const struct config *c);
/* The node, its state and the cause; the caller frees it. is_overdue: a healthy node would have reported by now,
 * because a deadline has passed, or because the node was already silent before this rollout. */
char *describe_node(const struct row *row, const char *state, bool is_overdue);
/* The same for an obstacle. */
char *describe_obstacle(const struct row *row);
