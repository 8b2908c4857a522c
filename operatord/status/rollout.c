/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/status/rollout.h"

#include <string.h>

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

/* --- counting ----------------------------------------------------------------------------- */

static void count_busy(const struct row *row, struct config *c)
{
	c->tally.busy++;
	c->awaited = row_first_by_name(c->awaited, row);
}

static void count_report(struct pass *p, const struct row *row, struct config *c)
{
	c->tally.applied += row->report == REPORT_APPLIED;
	c->tally.working += report_is_success(row->report);
	c->tally.silent += row->report == REPORT_NONE;
	c->tally.refused += row->report == REPORT_REFUSED;
	if (row->is_down)
		return;
	switch (row->report) {
	case REPORT_APPLIED:
	case REPORT_NO_ADDRESSES:
	case REPORT_LACKS_NETWORK: break;
	case REPORT_LACKS_AS_BEFORE: c->degraded = row_first_by_name(c->degraded, row); break;
	case REPORT_PENDING:
		count_busy(row, c);
		if (!c->obstacle && has_come(p, row->since_ms + p->limits->deadline_ms))
			c->obstacle = row;
		break;
	case REPORT_NONE:
		if (!has_come(p, row->since_ms + p->limits->silence_ms))
			count_busy(row, c);
		break;
	case REPORT_LOST_NETWORK:
	case REPORT_REFUSED:
		count_busy(row, c);
		c->obstacle = row;
		break;
	}
}

static void count(struct pass *p, struct row *row)
{
	struct config *c = row->owner;

	row->is_unstorable &= c && !row_is_current(row);
	if (!c)
		return;
	if (row->is_unstorable)
		c->unstorable = row_first_by_name(c->unstorable, row);
	c->tally.selected++;
	c->tally.down += row->is_down;
	if (row->has_spec || row_is_current(row)) {
		row->held = row->variant->hash;
		c->tally.updated++;
		count_report(p, row, c);
	} else if (row->is_down) {
		c->tally.down_behind++;
	} else if (row->exists && is_written(row) && row->write.step != STEP_ADDRESSES) {
		count_busy(row, c);
	}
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

static bool may_change(const struct pass *p, const struct row *row)
{
	struct config *c = row->owner;

	if (row->held == row->variant->hash)
		return true;
	if (c->spec.invalid)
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

static enum step decide(struct pass *p, const struct row *row)
{
	if (row_waits_for_ledger(p->world, row) || is_written(row) || !has_come(p, row->write.not_before_ms)) {
		keep_turn(p, row);
		return STEP_NONE;
	}
	if (!row->owner)
		return decide_without_owner(row);
	/* The CRD lacks a field. Only one NodeConfig is tried again; any other write could erase the field. */
	if (row->owner->unstorable && row->owner->unstorable != row)
		return STEP_NONE;
	if (!row->exists)
		return STEP_CREATE;
	if (row_is_current(row) || (!row->is_unstorable && !may_change(p, row)))
		return row_needs_part(row) || row->lacks_services || !str_equal(row->shortages, row->wanted_shortages)
			? STEP_ADDRESSES : STEP_NONE;
	return row->recreate ? STEP_DELETE : STEP_REPLACE;
}

/* Whether the node does not run what it has now: then the change may help, and can do little
 * harm. */
static bool has_trouble(const struct row *row)
{
	return row->report == REPORT_REFUSED || row->report == REPORT_LOST_NETWORK || row->report == REPORT_PENDING;
}

uint64_t rollout_decide(struct world *w, const struct rollout_limits *limits, uint64_t now)
{
	struct pass p = {.world = w, .limits = limits, .now = now, .next = UINT64_MAX};

	for (struct config *c = w->configs; c; c = c->hh.next) {
		c->tally = (struct tally){0};
		c->obstacle = c->unstorable = c->awaited = c->degraded = NULL;
	}
	for (struct row *row = w->rows; row; row = row->hh.next)
		count(&p, row);
	for (struct row *row = w->rows; row; row = row->hh.next)
		if (has_trouble(row))
			row->step = decide(&p, row);
	for (struct row *row = w->rows; row; row = row->hh.next)
		if (!has_trouble(row))
			row->step = decide(&p, row);
	return p.next;
}

bool rollout_is_complete(const struct config *c)
{
	return c->tally.updated == c->tally.selected && c->tally.busy == 0 && !c->degraded;
}
