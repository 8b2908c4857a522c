/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/status/progress.h"

#include "common/base/shorten.h"
#include "common/record/json_member.h"
#include "operatord/world/cells.h"
#include "operatord/world/fallback.h"
#include "operatord/world/units.h"

static constexpr size_t MAX_CAUSE_OF_PODS =
	500; /* bytes of a node's message that the stop repeats */

bool pass_has_come(struct pass *p, uint64_t at_ms)
{
	if (at_ms > p->now)
		p->next = MIN(p->next, at_ms);
	return at_ms <= p->now;
}

/* --- one unit on one node ----------------------------------------------------------------- */

bool row_is_written(const struct row *row)
{
	return row->write.call || row->write.expected != 0;
}

bool report_is_failure(enum report report)
{
	return report == REPORT_REFUSED || report == REPORT_LOST_NETWORK;
}

bool row_has_lost(const struct row *row, size_t at)
{
	return at > 0 && row->lost &&
	       json_object_get(row->lost, row->owner->all.v[at]->network);
}

static bool is_concerned(const struct row *row, size_t at)
{
	if (at > 0 || row->cells[0].is_last_change)
		return row->cells[at].is_last_change;
	FOR_EACH_ACTIVE (other, row)
		if (row->cells[other].is_last_change)
			return false;
	return true;
}

static bool has_lost_unchanged_network(const struct row *row)
{
	JSON_FOR_EACH_MEMBER (network, unused, row->lost) {
		const size_t at = row_find_cell(row, network);

		if (at == 0 || !row->cells[at].is_last_change)
			return true;
	}
	return false;
}

/* A NodeConfig does not say which networks a change of the base has concerned. */
static bool is_only_change(const struct row *row, size_t at)
{
	FOR_EACH_ACTIVE (other, row)
		if (other != at && row_has_lost(row, other) &&
			!row->owner->all.v[other]->is_proven)
			return false;
	return at == 0 && !row->owner->all.v[0]->is_proven;
}

/* As after an edit by hand, or a restore. */
static bool awaits_repair(const struct row *row)
{
	FOR_EACH_ACTIVE (at, row)
		if (!row->cells[at].has_target && row->owner->all.v[at]->is_proven)
			return true;
	return false;
}

enum report cell_report(const struct row *row, size_t at)
{
	if (row->report == REPORT_APPLIED || !is_concerned(row, at))
		return REPORT_APPLIED;
	if (row->report == REPORT_REFUSED && row->cells[at].has_target && awaits_repair(row))
		return REPORT_PENDING;
	if (row->report != REPORT_LOST_NETWORK || row_has_lost(row, at) ||
		has_lost_unchanged_network(row) || is_only_change(row, at))
		return row->report;
	return row->report_beside_loss;
}

bool cell_set_back(struct pass *p, struct row *row, size_t at)
{
	if (!unit_has_fallback(row->owner->all.v[at]) || row->cells[at].is_set_back)
		return false;
	row->cells[at].is_set_back = true;
	p->next = p->now;
	return true;
}

/* Whether an undo still waits for the node's report. */
static bool awaits_report(struct pass *p, const struct row *row, size_t at)
{
	const enum report report = cell_report(row, at);

	if (row->is_down || row->is_silent)
		return false;
	if (report == REPORT_NONE)
		return !pass_has_come(p, row->since_ms + p->limits->silence_ms);
	return report == REPORT_PENDING &&
	       !pass_has_come(p, row->since_ms + p->limits->deadline_ms);
}

static bool is_being_replaced(const struct row *row, size_t at)
{
	return row->exists && row_is_written(row) && row->cells[at].is_sent;
}

/* --- counting ----------------------------------------------------------------------------- */

void progress_count_busy(struct progress *progress, const struct row *row)
{
	progress->tally.busy++;
	progress->awaited = row_first_by_name(progress->awaited, row);
}

/* A node that is only slow may need the reboot, as for a new driverName, so it is not set back while it is
 * off. A network that has taken another one from the node is set back at once. */
static void count_obstacle(struct pass *p, struct row *row, size_t at)
{
	struct progress *progress = &row->owner->all.v[at]->progress;
	const enum report report = cell_report(row, at);
	const bool has_rebooted =
		row->boot_id && row->changed_in_boot != services_hash(row->boot_id);

	if (!progress->obstacle || report != REPORT_PENDING)
		progress->obstacle = row;
	if (row->is_down || has_rebooted ||
		(at > 0 && report == REPORT_LOST_NETWORK && has_lost_unchanged_network(row)))
		(void)cell_set_back(p, row, at);
}

static void count_outcome(struct tally *t, enum report report)
{
	t->applied += report == REPORT_APPLIED;
	t->working += report_is_success(report);
	t->silent += report == REPORT_NONE;
	t->refused += report == REPORT_REFUSED;
}

static void count_report(struct pass *p, struct row *row, size_t at)
{
	struct unit *u = row->owner->all.v[at];
	struct progress *progress = &u->progress;
	const enum report report = cell_report(row, at);

	count_outcome(&progress->tally, row->report == REPORT_NONE ? REPORT_NONE : report);
	if (row->is_down) {
		if (report_is_failure(report) && !u->is_proven)
			count_obstacle(p, row, at);
		/* It got the change while it was off, and must not boot into it. */
		if (report == REPORT_PENDING && row->status.is_stale)
			(void)cell_set_back(p, row, at);
		return;
	}
	switch (report) {
	case REPORT_APPLIED:
	case REPORT_NO_ADDRESSES:
	case REPORT_CUT_OFF:
	case REPORT_LACKS_NETWORK: break;
	case REPORT_LACKS_AS_BEFORE:
		progress->degraded = row_first_by_name(progress->degraded, row);
		break;
	case REPORT_PENDING:
		progress_count_busy(progress, row);
		if (pass_has_come(p, row->since_ms + p->limits->deadline_ms))
			count_obstacle(p, row, at);
		break;
	case REPORT_NONE:
		if (!pass_has_come(p, row->since_ms + p->limits->silence_ms))
			progress_count_busy(progress, row);
		break;
	case REPORT_LOST_NETWORK:
	case REPORT_REFUSED:
		progress_count_busy(progress, row);
		count_obstacle(p, row, at);
		break;
	}
}

/* A node that has been set back may have the wanted revision as its target again before it reports. */
static void count_return(struct pass *p, const struct row *row, size_t at)
{
	struct unit *u = row->owner->all.v[at];
	const struct cell *cell = &row->cells[at];

	if (cell->level == LEVEL_WANTED) {
		u->progress.n_returning += !cell->has_target && cell_has_fallback(row, at) &&
					   awaits_report(p, row, at);
	} else if (!cell->has_target) {
		u->progress.n_returning += !row->is_down && is_being_replaced(row, at);
	} else {
		u->progress.n_returning += awaits_report(p, row, at);
		u->progress.has_failed_return |=
			report_is_failure(cell_report(row, at)) && !cell_has_good(row, at);
	}
}

/* Returns whether the node has the wanted revision, and *is_cut_off gets whether that is blamed for pods. */
static bool count_cell(struct pass *p, struct row *row, size_t at, bool *is_cut_off)
{
	struct unit *u = row->owner->all.v[at];
	struct progress *progress = &u->progress;
	const struct cell *cell = &row->cells[at];

	if (at > 0 && !row->wanted->slots[at].piece && !row->good->slots[at].piece &&
		cell->settings == 0)
		return true;
	progress->tally.selected++;
	progress->tally.down += row->is_down;
	if (unit_has_fallback(u))
		count_return(p, row, at);
	if (cell->level != LEVEL_WANTED || !cell->has_target) {
		progress->tally.down_behind += row->is_down;
		if (cell->level == LEVEL_WANTED && !row->is_down && is_being_replaced(row, at))
			progress_count_busy(progress, row);
		return false;
	}
	progress->tally.updated++;
	if (count_blamed_pods(row, at) == 0) {
		count_report(p, row, at);
		return true;
	}
	progress_count_busy(progress, row);
	progress->cut_off = row_first_by_name(progress->cut_off, row);
	*is_cut_off = true;
	return true;
}

static void count_node(struct pass *p, struct row *row)
{
	struct config *c = row->owner;
	bool is_updated = true, is_cut_off = false;

	row->is_unstorable &= c && !row_is_current(row);
	if (!c)
		return;
	if (row->is_unstorable)
		c->unstorable = row_first_by_name(c->unstorable, row);
	FOR_EACH_ACTIVE (at, row)
		is_updated &= count_cell(p, row, at, &is_cut_off) || at >= c->variants.n_own;
	c->tally.selected++;
	c->tally.down += row->is_down;
	c->tally.updated += is_updated;
	if (is_updated && !is_cut_off)
		count_outcome(&c->tally, row->report);
}

/* --- what is remembered ------------------------------------------------------------------- */

char *describe_node(
	const struct unit *u, const struct row *row, const char *state, bool is_overdue)
{
	const char *cause =
		row->cells[unit_slot_of(u, row)].has_target ? row->message : nullptr;

	if (!cause && row->status.is_stale && is_overdue)
		cause = "it has not reported yet; check that netclaim runs there";
	return xasprintf(
		"node %s %s%s%s", row->name, state, cause ? ": " : "", cause ? cause : "");
}

char *describe_obstacle(const struct unit *u)
{
	const struct row *row = u->progress.obstacle;
	const enum report report = cell_report(row, unit_slot_of(u, row));

	if (report == REPORT_LOST_NETWORK)
		return describe_node(u, row, "has lost a network by this change", false);
	if (report == REPORT_REFUSED)
		return describe_node(u, row, "refuses the configuration", false);
	return describe_node(u, row, "does not run the configuration in time", true);
}

/* Whether the node has the wanted revision, and has finished applying it. */
static bool runs_wanted(const struct unit *u, const struct row *row)
{
	const size_t at = unit_slot_of(u, row);
	enum report report;

	if (at == SIZE_MAX || row->cells[at].level != LEVEL_WANTED ||
		!row->cells[at].has_target || row->report == REPORT_NONE ||
		count_blamed_pods(row, at) > 0)
		return false;
	report = cell_report(row, at);
	return report_is_success(report) ||
	       (report == REPORT_LACKS_AS_BEFORE && !row->status.is_stale);
}

static bool stop_is_obsolete(const struct unit *u, const struct row *row)
{
	const size_t at = unit_slot_of(u, row);

	return runs_wanted(u, row) || stop_is_for_other_labels(u, row) ||
	       (stop_is_for_pods(u) && at != SIZE_MAX && !change_moves_next_hops(row, at, ""));
}

static void stop_rollout(struct pass *p, struct unit *u)
{
	const struct row *row = u->progress.cut_off;
	cleanup_free char *cause = nullptr, *message = nullptr;

	if (row) {
		cause = str_shorten(
			row->status.lacks ? row->status.lacks : "", MAX_CAUSE_OF_PODS);
		message = xasprintf(
			"pods on node %s are cut off since this change: %s", row->name, cause);
		unit_stop(u, row, message, count_blamed_pods(row, unit_slot_of(u, row)));
	} else {
		message = describe_obstacle(u);
		unit_stop(u, u->progress.obstacle, message, 0);
	}
	p->has_stopped |= unit_has_fallback(u);
	p->next = p->now;
}

/* The status says Stopped only when the node's pods have their router again, or the node does not report. row may be NULL. */
static void await_return(struct pass *p, struct unit *u, const struct row *row)
{
	const size_t at = row ? unit_slot_of(u, row) : SIZE_MAX;

	if (at != SIZE_MAX && !row->is_down &&
		(row->cells[at].is_back
				? !row->cells[at].has_target || awaits_report(p, row, at)
				: !stop_is_stored(u)))
		return;
	stop_set_undone(u);
	p->next = p->now;
}

/* A removal needs no node that has tried it. */
static bool has_succeeded(const struct unit *u)
{
	const struct tally *t = &u->progress.tally;

	return !unit_is_stopped(u) && t->updated + t->down_behind == t->selected &&
	       t->busy == 0 &&
	       (t->working > 0 || (u->wanted.pieces.n == 0 && t->down_behind == 0) ||
		       (u->progress.degraded && runs_wanted(u, u->progress.degraded)));
}

/* Trouble after a complete rollout is that of a node and not of the revision, so it is not remembered. */
static void remember_outcome(struct pass *p, struct unit *u)
{
	const struct row *stopper =
		u->stopped ? HASH_GET(p->world->rows, text_at(u->stopped, "node")) : nullptr;

	if (stopper && stop_is_obsolete(u, stopper)) {
		unit_resume(u);
		p->next = p->now;
	}
	if (stop_awaits_return(u) && u->was_stopped)
		await_return(p, u, stopper);
	if (u->progress.cut_off ? !stop_is_for_pods(u) : u->progress.obstacle && !u->stopped)
		stop_rollout(p, u);
	if (has_succeeded(u)) {
		unit_set_proven(u);
		p->next = p->now;
	}
}

/* The base then takes over what its nodes report. */
static void rest_if_done(struct pass *p, struct unit *u)
{
	const struct tally *t = &u->progress.tally;

	if (!u->network || !u->was_proven || u->mistake || t->updated < t->selected ||
		t->busy > 0)
		return;
	u->is_active = false;
	u->progress = (struct progress){};
	p->next = p->now;
}

void progress_update(struct pass *p)
{
	struct world *w = p->world;

	FOR_EACH_CONFIG (c, &w->owners) {
		c->tally = (struct tally){};
		c->unstorable = nullptr;
		c->active.n = 0;
		for (size_t at = 0; at < c->all.n; at++)
			if (c->all.v[at]->is_active)
				LIST_ADD(&c->active, at);
	}
	FOR_EACH_UNIT (u, &w->units)
		u->progress = (struct progress){};
	FOR_EACH_NODE (row, w)
		count_node(p, row);
	FOR_EACH_UNIT (u, &w->units) {
		if (u->is_active && !u->config->hidden && !u->is_proven)
			remember_outcome(p, u);
		else if (u->is_active)
			rest_if_done(p, u);
	}
}

bool rollout_is_complete(const struct unit *u)
{
	const struct tally *t = &u->progress.tally;

	return t->updated == t->selected && t->busy == 0 && !u->progress.degraded;
}

bool rollout_is_moving(const struct unit *u)
{
	const struct tally *t = &u->progress.tally;

	if (unit_is_stopped(u) || u->progress.obstacle)
		return stop_awaits_return(u);
	return !u->is_proven && (t->busy > 0 || t->updated + t->down_behind < t->selected);
}
