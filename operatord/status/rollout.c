/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/status/rollout.h"

#include <string.h>

#include "common/base/shorten.h"
#include "common/record/json_member.h"
#include "operatord/world/fallback.h"

#define MAX_CAUSE_OF_PODS 500 /* bytes of a node's message that the stop repeats */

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

struct pass {
	const struct world *world;
	const struct rollout_limits *limits;
	uint64_t now, next;
};

/* Returns whether the time has come; if not, the pass is repeated then. */
static bool has_come(struct pass *p, uint64_t at)
{
	if (at > p->now)
		p->next = MIN(p->next, at);
	return at <= p->now;
}

static bool is_written(const struct row *row)
{
	return row->write.call || row->write.expected != 0;
}

static bool has_spec(const struct row *row)
{
	return row->has_spec || row_is_current(row);
}

static bool has_failed(const struct row *row)
{
	return row->report == REPORT_REFUSED || row->report == REPORT_LOST_NETWORK;
}

/* Whether an undo still waits for the node's report. */
static bool awaits_report(struct pass *p, const struct row *row)
{
	if (row->is_down || row->is_silent)
		return false;
	if (row->report == REPORT_NONE)
		return !has_come(p, row->since_ms + p->limits->silence_ms);
	return row->report == REPORT_PENDING && !has_come(p, row->since_ms + p->limits->deadline_ms);
}

/* --- counting ----------------------------------------------------------------------------- */

static void count_busy(const struct row *row, struct config *c)
{
	c->tally.busy++;
	c->awaited = row_first_by_name(c->awaited, row);
}

static void set_back(struct pass *p, struct row *row, const struct config *c)
{
	if (!c->fallback || row->is_set_back)
		return;
	row->is_set_back = true;
	p->next = p->now;
}

/* A node that is only slow may need the reboot, as for a new driverName, so it is not set back while it is off. */
static void count_obstacle(struct pass *p, struct row *row, struct config *c)
{
	const bool has_rebooted = row->boot_id && row->changed_in_boot != services_hash(row->boot_id);

	if (!c->obstacle || row->report != REPORT_PENDING)
		c->obstacle = row;
	if (row->is_down || has_rebooted)
		set_back(p, row, c);
}

static void count_report(struct pass *p, struct row *row, struct config *c)
{
	if (config_count_blamed_pods(c, row) > 0) {
		count_busy(row, c);
		c->cut_off = row_first_by_name(c->cut_off, row);
		return;
	}
	c->tally.applied += row->report == REPORT_APPLIED;
	c->tally.working += report_is_success(row->report);
	c->tally.silent += row->report == REPORT_NONE;
	c->tally.refused += row->report == REPORT_REFUSED;
	if (row->is_down) {
		if (has_failed(row) && !config_is_proven(c))
			count_obstacle(p, row, c);
		/* It got the change while it was off, and must not boot into it. */
		if (row->report == REPORT_PENDING && row->status.is_stale)
			set_back(p, row, c);
		return;
	}
	switch (row->report) {
	case REPORT_APPLIED:
	case REPORT_NO_ADDRESSES:
	case REPORT_CUT_OFF:
	case REPORT_LACKS_NETWORK: break;
	case REPORT_LACKS_AS_BEFORE: c->degraded = row_first_by_name(c->degraded, row); break;
	case REPORT_PENDING:
		count_busy(row, c);
		if (has_come(p, row->since_ms + p->limits->deadline_ms))
			count_obstacle(p, row, c);
		break;
	case REPORT_NONE:
		if (!has_come(p, row->since_ms + p->limits->silence_ms))
			count_busy(row, c);
		break;
	case REPORT_LOST_NETWORK:
	case REPORT_REFUSED:
		count_busy(row, c);
		count_obstacle(p, row, c);
		break;
	}
}

static bool is_being_replaced(const struct row *row)
{
	return row->exists && is_written(row) && row->write.step != STEP_ADDRESSES;
}

/* Counts the nodes that are returning to the last good spec. The fallback does not own all of them until they report. */
static void count_return(struct pass *p, const struct row *row, struct config *fallback)
{
	if (row->owner != fallback) {
		if (!has_spec(row) && row->source_generation == fallback->generation)
			fallback->tally.busy += awaits_report(p, row);
	} else if (!has_spec(row)) {
		fallback->tally.busy += !row->is_down && is_being_replaced(row);
	} else {
		fallback->tally.busy += awaits_report(p, row);
		if (has_failed(row) && row->variant->protections.kept.n > 0)
			fallback->obstacle = row;
	}
}

static void count(struct pass *p, struct row *row)
{
	struct config *c = row_cluster_config(row);

	row->is_unstorable &= c && !row_is_current(row);
	if (!c)
		return;
	if (row->is_unstorable)
		c->unstorable = row_first_by_name(c->unstorable, row);
	c->tally.selected++;
	c->tally.down += row->is_down;
	if (c->fallback)
		count_return(p, row, c->fallback);
	if (row->owner != c) {
		row->held = has_spec(row) ? row->variant->hash : 0;
		c->tally.down_behind += row->is_down;
	} else if (has_spec(row)) {
		row->held = row->variant->hash;
		c->tally.updated++;
		count_report(p, row, c);
	} else if (row->is_down) {
		c->tally.down_behind++;
	} else if (is_being_replaced(row)) {
		count_busy(row, c);
	}
}

/* --- what is remembered ------------------------------------------------------------------- */

char *describe_node(const struct row *row, const char *state, bool is_overdue)
{
	const char *cause = has_spec(row) ? row->message : NULL;

	if (!cause && row->status.is_stale && is_overdue)
		cause = "it has not reported yet; check that netclaim runs there";
	return xasprintf("node %s %s%s%s", row->name, state, cause ? ": " : "", cause ? cause : "");
}

char *describe_obstacle(const struct row *row)
{
	if (row->report == REPORT_LOST_NETWORK)
		return describe_node(row, "has lost a network by this change", false);
	if (row->report == REPORT_REFUSED)
		return describe_node(row, "refuses the configuration", false);
	return describe_node(row, "does not run the configuration in time", true);
}

static bool runs_spec_of(const struct row *row, struct config *c)
{
	return row->owner == c && row_runs_its_spec(row) && config_count_blamed_pods(c, row) == 0;
}

static void stop_for_pods(struct pass *p, struct config *c)
{
	cleanup_free char *cause = str_shorten(c->cut_off->status.lacks ? c->cut_off->status.lacks : "", MAX_CAUSE_OF_PODS);
	cleanup_free char *message = xasprintf("running pods on node %s are cut off since this change: %s", c->cut_off->name, cause);

	config_stop_for_pods(c, c->cut_off, message);
	p->next = p->now;
}

/* The status says Stopped only when the node's pods have their router again, or the node does not report. row may be NULL. */
static void await_return(struct pass *p, struct config *c, const struct row *row)
{
	if (row && row_cluster_config(row) == c && !row->is_down) {
		if (row->owner == c ? !stop_is_stored(c) : !has_spec(row) || awaits_report(p, row))
			return;
	}
	stop_set_undone(c);
	p->next = p->now;
}

/* Trouble after a complete rollout is that of a node and not of the spec, so it is not remembered. */
static void remember_outcome(struct pass *p, struct config *c)
{
	const struct row *stopper = HASH_GET(p->world->rows, text_at(c->stopped, "node"));
	const struct tally *t = &c->tally;

	if (c->hidden || config_is_proven(c))
		return;
	if (stopper && (runs_spec_of(stopper, c) || stop_is_obsolete(c, stopper))) {
		json_decref(take_ptr(c->stopped));
		p->next = p->now;
	}
	if (stop_awaits_return(c) && c->fallback)
		await_return(p, c, stopper);
	if (c->cut_off && !stop_is_for_pods(c))
		stop_for_pods(p, c);
	if (c->obstacle && !c->stopped) {
		cleanup_free char *message = describe_obstacle(c->obstacle);

		config_stop(c, c->obstacle, message);
		p->next = p->now;
	}
	if (!config_is_stopped(c) && t->updated + t->down_behind == t->selected && t->busy == 0 &&
		(t->working > 0 || (c->degraded && runs_spec_of(c->degraded, c))))
		config_set_proven(c);
}

/* --- deciding ----------------------------------------------------------------------------- */

static size_t limit_of(const struct pass *p, const struct config *c)
{
	const size_t max = (size_t)p->limits->max_busy;

	return p->limits->is_percent ? (c->tally.selected * max + 99) / 100 : max;
}

/* Whether a node runs the spec, or there is none left that could try it. */
static bool is_tried(const struct tally *t)
{
	return t->working > 0 || (t->busy == 0 && t->updated + t->down_behind == t->selected);
}

/* Whether the node does not run what it has now: then the change may help, and can do little
 * harm. */
static bool has_trouble(const struct row *row)
{
	return has_failed(row) || row->report == REPORT_PENDING || row->cut_off;
}

/* For a node that a fallback owns: whether a stopped rollout has reached it. */
static bool has_later_spec(const struct row *row)
{
	return row->source_generation > row->owner->generation;
}

/* A node that the rollout has not reached only gets the kept protections. It does without them while they may be why another node fails. */
static bool may_return(const struct pass *p, const struct row *row)
{
	struct config *fallback = row->owner;

	if (fallback->obstacle && !has_later_spec(row) && !has_trouble(row))
		return false;
	if (row->is_down)
		return true;
	if (fallback->tally.busy >= limit_of(p, fallback->origin))
		return false;
	fallback->tally.busy++;
	return true;
}

static bool may_change(const struct pass *p, const struct row *row)
{
	struct config *c = row->owner;

	if (row->held == row->variant->hash)
		return true;
	if (c->origin)
		return may_return(p, row);
	if (config_is_stopped(c))
		return false;
	if (row->is_down)
		return !c->obstacle && is_tried(&c->tally);
	if (c->obstacle || c->tally.busy >= limit_of(p, c))
		return false;
	count_busy(row, c);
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

/* Reserves a place in the rollout for a node whose NodeConfig must wait a moment for its next write.
 * Otherwise a healthy node would get a change
 * before the node that the previous change has broken. */
static void keep_turn(const struct pass *p, const struct row *row)
{
	const bool is_counted = is_written(row) && row->write.step != STEP_ADDRESSES;

	if (row->owner && row->exists && !is_counted && row->write.attempts == 0)
		(void)may_change(p, row);
}

/* The rollout has stopped in this very pass. */
static bool awaits_fallback(const struct config *c)
{
	return c->stopped && c->last_good && !c->fallback;
}

static enum step decide(struct pass *p, const struct row *row)
{
	if (row_waits_for_ledger(p->world, row) || is_written(row) || !has_come(p, row->write.not_before_ms)) {
		keep_turn(p, row);
		return STEP_NONE;
	}
	if (!row->owner)
		return decide_without_owner(row);
	/* The CRD lacks a field. Only one NodeConfig is tried again; any other write could erase the field. */
	if (row_cluster_config(row)->unstorable && row_cluster_config(row)->unstorable != row)
		return STEP_NONE;
	if (!row->exists)
		return row->variant->mistake || awaits_fallback(row->owner) ? STEP_NONE : STEP_CREATE;
	if (row_is_current(row) || (!row->is_unstorable && !may_change(p, row)))
		return row_needs_part(row) || row_lacks_annotation(row) ? STEP_ADDRESSES : STEP_NONE;
	return row->recreate ? STEP_DELETE : STEP_REPLACE;
}

/* The order in which nodes get their turn. */
enum rank { RANK_CUT_OFF, RANK_TROUBLE, RANK_HEALTHY, RANK_NOT_REACHED, RANKS };

static enum rank rank_of(const struct row *row)
{
	if (row->owner && config_count_blamed_pods(row_cluster_config(row), row) > 0)
		return RANK_CUT_OFF;
	if (has_trouble(row))
		return RANK_TROUBLE;
	return row->owner && row->owner->origin && !has_later_spec(row) ? RANK_NOT_REACHED : RANK_HEALTHY;
}

uint64_t rollout_decide(struct world *w, const struct rollout_limits *limits, uint64_t now)
{
	struct pass p = {.world = w, .limits = limits, .now = now, .next = UINT64_MAX};

	for (struct config *c = w->configs; c; c = c->hh.next) {
		c->tally = (struct tally){};
		c->obstacle = c->cut_off = c->unstorable = c->awaited = c->degraded = NULL;
	}
	for (struct row *row = w->rows; row; row = row->hh.next)
		count(&p, row);
	FOR_EACH_CLUSTER_CONFIG (c, w)
		remember_outcome(&p, c);
	for (int rank = 0; rank < RANKS; rank++)
		FOR_EACH_NODE (row, w)
			if (rank_of(row) == (enum rank)rank)
				row->step = decide(&p, row);
	return p.next;
}

bool rollout_is_complete(const struct config *c)
{
	return c->tally.updated == c->tally.selected && c->tally.busy == 0 && !c->degraded;
}
