/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/status/rollout.h"

#include <string.h>

#include "operatord/world/cells.h"
#include "operatord/world/fallback.h"

int rollout_parse_max(const char *text, struct rollout_limits *ret, struct err *err)
{
	const size_t len = strlen(text);
	cleanup_free char *number = NULL;

	ret->is_percent = len > 0 && text[len - 1] == '%';
	number = xmemdup0(text, len - ret->is_percent);
	if (parse_i64(number, 1, ret->is_percent ? 100 : INT32_MAX, &ret->max_busy) < 0)
		return err_set(err, ERR_INVALID,
			"--max-unavailable=%s: must be a number of nodes, such as 3, or a percentage, such as 10%%", text);
	return 0;
}

/* --- whose turn it is --------------------------------------------------------------------- */

static size_t limit_of(const struct pass *p, const struct unit *u)
{
	const size_t max = (size_t)p->limits->max_busy;

	return p->limits->is_percent ? (u->progress.tally.selected * max + 99) / 100 : max;
}

/* Whether a node runs the revision, or there is none left that could try it. */
static bool is_tried(const struct tally *t)
{
	return t->working > 0 || (t->busy == 0 && t->updated + t->down_behind == t->selected);
}

/* Whether the node does not run what it has now: then the change may help, and can do little
 * harm. */
static bool has_trouble(const struct row *row, size_t at)
{
	const enum report report = cell_report(row, at);

	return report_is_failure(report) || report == REPORT_PENDING || report == REPORT_CUT_OFF;
}

/* Whether the node's report does not show yet that this unit's change works. */
static bool is_unconfirmed(const struct row *row, size_t at)
{
	const enum report report = cell_report(row, at);

	return !row->owner->all.v[at]->is_proven && row->cells[at].has_target &&
	       row->cells[at].level == LEVEL_WANTED && !report_is_success(report) && report != REPORT_LACKS_AS_BEFORE;
}

/* Whether the node's next report would be about the change of other units. If their rollout has stopped, they make room. */
static bool is_occupied(struct pass *p, struct row *row, size_t own)
{
	bool must_wait = false;

	if (row->is_down || row->report == REPORT_NONE || row->cells[own].is_last_change)
		return false;
	FOR_EACH_ACTIVE (at, row) {
		if (!is_unconfirmed(row, at) || row_has_lost(row, at))
			continue;
		if (row->owner->all.v[at]->stopped && (report_is_failure(cell_report(row, at)) ||
							      pass_has_come(p, row->since_ms + p->limits->deadline_ms)))
			must_wait |= cell_set_back(p, row, at);
		else
			must_wait = true;
	}
	return must_wait;
}

/* A node that the rollout has not reached only gets the kept protections. It does without them while they may be why another node fails. */
static bool may_return(const struct pass *p, const struct row *row, size_t at)
{
	struct unit *u = row->owner->all.v[at];

	if (!row->cells[at].is_back ||
		(u->progress.has_failed_return && cell_has_good(row, at) && !has_trouble(row, at)))
		return false;
	if (row->is_down)
		return true;
	if (u->progress.n_returning >= limit_of(p, u))
		return false;
	u->progress.n_returning++;
	return true;
}

/* A network that is left out stays on each node as it is, because that may be stricter than its last good revision. */
static bool may_change(struct pass *p, struct row *row, size_t at)
{
	struct unit *u = row->owner->all.v[at];
	const struct cell *cell = &row->cells[at];

	if (cell->needs_repair && (at > 0 || row->variant->slots[0].piece))
		return true;
	if (cell->level != LEVEL_WANTED)
		return may_return(p, row, at);
	if (unit_is_stopped(u) || u->progress.obstacle || (u->is_in_use && !u->declared && cell->settings != 0))
		return false;
	if (row->is_down)
		return is_tried(&u->progress.tally);
	if ((u->progress.tally.busy >= limit_of(p, u) && !row->is_unstorable) || is_occupied(p, row, at))
		return false;
	progress_count_busy(&u->progress, row);
	return true;
}

/* The order in which nodes get their turn. */
enum rank { RANK_CUT_OFF, RANK_TROUBLE, RANK_HEALTHY, RANK_NOT_REACHED, RANKS };

static enum rank rank_of(const struct row *row, size_t at)
{
	if (count_blamed_pods(row, at) > 0)
		return RANK_CUT_OFF;
	if (has_trouble(row, at))
		return RANK_TROUBLE;
	return row->cells[at].level != LEVEL_WANTED && cell_has_good(row, at) ? RANK_NOT_REACHED : RANK_HEALTHY;
}

/* A node whose NodeConfig must wait a moment for its next write keeps its turn. Otherwise a healthy node would get a
 * change before the node that the previous change has broken. */
static bool wants_turn(const struct pass *p, const struct row *row)
{
	const bool is_paced = row->write.not_before_ms > p->now || row_waits_for_ledger(p->world, row);

	if (!row->owner || !row->exists || row->has_spec)
		return false;
	return row_is_written(row) ? row->write.is_only_part && row->write.attempts == 0
				   : !is_paced || row->write.attempts == 0;
}

static void give_turns(struct pass *p)
{
	cleanup_free struct row **rows = xcalloc(HASH_COUNT(p->world->rows) + 1, sizeof(struct row *));
	size_t n = 0;

	FOR_EACH_NODE (row, p->world) {
		if (!row->owner || row->has_spec)
			continue;
		FOR_EACH_ACTIVE (at, row)
			row->cells[at].is_taken = false;
		if (wants_turn(p, row))
			rows[n++] = row;
	}
	for (enum rank rank = 0; rank < RANKS; rank++)
		for (size_t i = 0; i < n; i++)
			FOR_EACH_ACTIVE (at, rows[i])
				if (!rows[i]->cells[at].has_target && rank_of(rows[i], at) == rank)
					rows[i]->cells[at].is_taken = may_change(p, rows[i], at);
}

/* --- one write ---------------------------------------------------------------------------- */

/* Returns false if a unit must be set back first. */
static bool take_all(struct pass *p, struct row *row)
{
	bool has_all = row->variant->slots[0].piece != nullptr;

	FOR_EACH_ACTIVE (at, row) {
		struct cell *cell = &row->cells[at];

		if (cell_gets_target(cell))
			continue;
		cell->is_taken = !unit_is_stopped(row->owner->all.v[at]) || cell->is_back;
		if (!cell->is_taken)
			(void)cell_set_back(p, row, at);
		has_all &= cell->is_taken;
	}
	return has_all;
}

/* Returns whether the node gets a change now. A unit that has failed there and is set back goes along with any other. */
static bool complete_change(struct pass *p, struct row *row)
{
	bool has_change = false;

	FOR_EACH_ACTIVE (at, row)
		has_change |= row->cells[at].is_taken;
	if (!has_change)
		return false;
	FOR_EACH_ACTIVE (at, row)
		row->cells[at].is_taken |= !row->cells[at].has_target && row->cells[at].is_back && row->cells[at].is_last_change;
	if ((row->is_foreign || !row_next_spec_is_valid(p->world, row)) && !take_all(p, row)) {
		FOR_EACH_ACTIVE (at, row)
			row->cells[at].is_taken = false;
		return false;
	}
	for (size_t at = 0; at < row->n_cells; at++)
		row->cells[at].is_next_change = row->cells[at].is_taken || row_has_lost(row, at) || is_unconfirmed(row, at);
	return true;
}

/* Only a node with a NodeConfig can report that its addresses are free. */
static enum step decide_without_owner(const struct row *row)
{
	if (!row->exists || row->is_kept)
		return STEP_NONE;
	if (!row->is_node || row->is_off || !row->status.reports_in_use || holding_is_empty(&row->holding))
		return STEP_DELETE;
	return row->has_pools ? STEP_WITHDRAW : STEP_NONE;
}

static enum step decide(struct pass *p, struct row *row)
{
	if (row_waits_for_ledger(p->world, row) || row_is_written(row) || !pass_has_come(p, row->write.not_before_ms))
		return STEP_NONE;
	if (!row->owner)
		return decide_without_owner(row);
	/* The CRD lacks a field. Only one NodeConfig is tried again; any other write could erase the field. */
	if (row->owner->unstorable && row->owner->unstorable != row)
		return STEP_NONE;
	if (!row->exists)
		return row->variant->slots[0].piece && !p->has_stopped ? STEP_CREATE : STEP_NONE;
	if (!row->has_spec && complete_change(p, row))
		return row->recreate ? STEP_DELETE : STEP_REPLACE;
	return row->lacks_part || row_lacks_annotation(row) ? STEP_ADDRESSES : STEP_NONE;
}

uint64_t rollout_decide(struct world *w, const struct rollout_limits *limits, uint64_t now)
{
	struct pass p = {.world = w, .limits = limits, .now = now, .next = UINT64_MAX};

	progress_update(&p);
	give_turns(&p);
	FOR_EACH_NODE (row, w)
		row->step = decide(&p, row);
	return p.next;
}
