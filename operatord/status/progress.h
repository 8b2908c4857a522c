/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * How far the rollout of each unit has come, by the reports of the nodes.
 *
 * A node's report is about its whole spec. It counts for the units of the node's last change; the others were
 * confirmed before that change. Trouble that no change explains counts for the base. The loss of a network
 * counts only for that network, if the change included it.
 */

#include "operatord/world/world.h"

struct rollout_limits {
	int64_t max_busy; /* nodes of a unit; a percentage, rounded up, if is_percent */
	bool is_percent;
	uint64_t deadline_ms; /* a busy node becomes an obstacle */
	uint64_t silence_ms;  /* a node without a report is no longer busy */
};

/* One decision. */
struct pass {
	struct world *world;
	const struct rollout_limits *limits;
	uint64_t now, next;
	bool has_stopped; /* a rollout has stopped in it, and its fallbacks are not made yet */
};

/* The slots of the units with is_active on a node that has an owner. The base is always among them. */
#define FOR_EACH_ACTIVE(at, row)                                                               \
	for (size_t at##_index = 0, at; at##_index < (row)->owner->active.n &&                 \
					(at = (row)->owner->active.v[at##_index], true);       \
		at##_index++)

/* Returns whether the time has come; if not, the pass is repeated then. */
bool pass_has_come(struct pass *p, uint64_t at_ms);
/* Sets the progress of each unit and the tally of each ClusterConfig, and stops, resumes or proves the rollouts. */
void progress_update(struct pass *p);

/* The node's report, as far as it is about this unit. */
enum report cell_report(const struct row *row, size_t at);
bool report_is_failure(enum report report);
bool row_has_lost(const struct row *row, size_t at);
bool row_is_written(const struct row *row);
void progress_count_busy(struct progress *progress, const struct row *row);
/* Takes the wanted revision from this node at the next pass. Returns false if that cannot be done, or has been tried. */
bool cell_set_back(struct pass *p, struct row *row, size_t at);

/* Whether all of its nodes have the wanted revision, and none is busy or degraded. */
bool rollout_is_complete(const struct unit *u);
/* Whether a change is on its way to nodes that are Ready. */
bool rollout_is_moving(const struct unit *u);
/* The node, its state and the cause; the caller frees it. is_overdue: a healthy node would have reported by now,
 * because a deadline has passed, or because the node was already silent before this rollout. */
char *describe_node(
	const struct unit *u, const struct row *row, const char *state, bool is_overdue);
/* The same for its obstacle. */
char *describe_obstacle(const struct unit *u);
