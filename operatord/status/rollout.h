/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Decides which NodeConfigs are written now, and with which units; a function of the world and the time alone.
 *
 *	no NodeConfig yet                             create it
 *	it had a unit's target, and was changed       put the target back
 *	it has another part                           put the node's part into all revisions that it has
 *	another revision, and few nodes are busy      replace that unit, and the node is busy with it
 *	nobody has the node                           delete it; withdraw its pools while the node has addresses
 *
 * Each unit has a rollout of its own, and its own limit of busy nodes. A node is busy from the change of its NodeConfig
 * until it reports that the change broke nothing: see enum report. One that refuses it, loses a network, or stays busy for
 * too long, is an obstacle: then no other node gets the revision, until that node runs it or the revision changes. That also
 * holds while the node is off or deleted (unit.h). A node that has never reported anything is busy for a while, and then no
 * longer in the way. A revision with a mistake goes to no node.
 *
 * A node gets all changes whose turn has come in one write, and no other change until it has reported. If its next spec
 * would be invalid without the changes of further units, it gets these too.
 *
 * An obstacle keeps the new revision, so that it can still show that the revision works. Its running pods are not affected.
 * It is set back when it reboots, and when its failure would hold up another unit.
 *
 * If a node reports that a network is cut off, and the change has touched that network's next hops (next_hops.h), the change is
 * undone on all nodes, and waits for an administrator. The node has the proof, so nothing that happens to its pods afterwards
 * counts. A report about any other network stops nothing.
 *
 * Returning nodes have a limit of their own: the nodes that the change has broken must not hold up their own cure. A
 * returning node is busy only until it reports anything final, or its time is up.
 *
 * A node that is not Ready is not busy. It gets the revision when another node runs it,
 * so that nodes which come back together do not all begin with one that no node has tried.
 */

#include "operatord/status/progress.h"

/* Parses "3" or "10%". */
[[nodiscard]] int rollout_parse_max(const char *text, struct rollout_limits *ret, struct err *err);

/* Sets the step of each row, and the progress of each unit. The targets must be determined. Returns when the
 * result may change without an event; UINT64_MAX: not. */
uint64_t rollout_decide(struct world *w, const struct rollout_limits *limits, uint64_t now);
