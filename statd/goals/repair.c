/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The goal of a repair: the lost devices of one claim that are back (step_verify.c) are as before.
 *
 *	CHOOSE ─┬─▶ in a sandbox: the steps of an attach ─▶ COMMIT
 *	        └─▶ held: RECOVER ─▶ RESUME ─▶ FILES
 *
 * Nobody waits for it, and the pod's other devices are not touched. After a failure the device stays
 * lost, and the goal is tried again until it succeeds, the device is gone again, or the sandbox ends.
 * Without the sandbox's namespace, as after a restart, the runtime's attach does the same.
 */
#include "statd/goals/repair.h"

#include <utlist.h>

#include "common/base/log.h"
#include "statd/goals/attach_rows.h"
#include "statd/steps/steps.h"

#define FIRST_STEPS (DUE(STEP_CHOOSE) | DUE(STEP_COMMIT) | DUE(STEP_UNDO))

/* Returns false if the row's sandbox cannot be the goal's. */
static bool enter_sandbox(struct goal *g, const struct alloc_row *row)
{
	struct sandbox *sandbox = sandbox_find(&g->s->sandboxes, row->sandbox_id);

	if (g->sandbox || !sandbox || sandbox->has_ended || sandbox->netns_fd < 0)
		return sandbox && sandbox == g->sandbox;
	g->sandbox = sandbox;
	LL_PREPEND2(sandbox->attaches, g, next_of_sandbox);
	return true;
}

/* Its manager may also ask for another attach of a device that is not lost. */
static bool can_be_repaired(const struct alloc_row *row)
{
	return row_needs_repair(row) || row_was_attached(row);
}

static void choose(struct goal *g)
{
	struct node_claim *claim = goal_claim(g);
	cleanup_strlist struct strlist keys = claim->returned;

	claim->returned = (struct strlist){};
	FOR_EACH_ROW (at, g->s, ALLOC_BY_CLAIM, claim->uid) {
		const struct alloc_row *row = alloc_row_of(at);

		if (g->s->stopping || !strlist_has(&keys, at->key) || !can_be_repaired(row))
			continue;
		if (!row_is_in_a_sandbox(row))
			goal_add(g, at->key, AIM_KEEP)->due =
				DUE(STEP_RECOVER) | DUE(STEP_RESUME);
		else if (enter_sandbox(g, row))
			(void)attach_rows_add(g, at->key);
	}
}

static void commit(struct goal *g)
{
	attach_rows_commit(g, NULL);
}

static void undo(struct goal *g)
{
	attach_rows_undo(g, NULL);
	FOR_EACH_ALLOCATION (a, g) {
		const struct alloc_row *row = allocation_row(g, a);
		cleanup_free char *why = xstrdup_opt(problem_text(row, PROBLEM_LOST));

		if (!can_be_repaired(row) || row->state.v == STATE_ATTACHED)
			continue;
		if (why) /* an attach that came half way has taken its addresses */
			allocation_set_lost(g, a, why);
		if (allocation_set_problem(g, a, &g->cause))
			allocation_changes_status(a, STATUS_DELAY_MS);
		strlist_add(&a->claim->returned, a->key);
	}
}

static void repair_free(struct goal *g)
{
	goal_claim(g)->repair = NULL;
	goal_fini(g);
	free(g);
}

static void end(struct goal *g)
{
	const struct node_claim *claim = goal_claim(g);
	const enum peer_role silent = g->silent;

	if (g->sandbox) {
		cleanup_free char *sandbox_id = xstrdup(g->sandbox->id);

		LL_DELETE2(g->sandbox->attaches, g, next_of_sandbox);
		g->sandbox = NULL;
		sandbox_drop_unused(g->s, sandbox_id);
	}
	if (claim->returned.n == 0 || g->s->stopping) {
		repair_free(g);
		return;
	}
	log_record(g->retry.attempts ? LOG_DEBUG : LOG_WARN,
		FIELDS(F("claim", claim->uid), F("err", g->cause.message)),
		"a lost device is not repaired yet; trying again");
	goal_reset(g, FIRST_STEPS);
	retry_later(&g->s->goals.retries, &g->retry, silent, RETRY_NO_LIMIT);
}

static void drop(struct retry *retry)
{
	repair_free(container_of(retry, struct goal, retry));
}

static void repair_soon(struct statd *s, struct node_claim *claim)
{
	static const struct goal_type type = {
		.choose = choose, .commit = commit, .undo = undo, .end = end};
	struct goal *g = claim->repair;

	if (!g) {
		g = claim->repair = xcalloc(1, sizeof(*g));
		goal_init(g, &type, s, NULL, FIRST_STEPS);
		g->retry.drop = drop;
		g->retry.wakes |= WAKE_DEVICE; /* it may wait for the files of another claim */
		(void)queue_add_claim(g, claim->uid);
		queue_enter(g);
	} else {
		retry_wake(&s->goals.retries, &g->retry);
	}
}

void repair_after(struct goal *g)
{
	for (const struct turn *turn = g->turns; turn; turn = turn->sibling) {
		if (turn->claim->is_repair_due && !g->s->stopping)
			repair_soon(g->s, turn->claim);
		turn->claim->is_repair_due = false;
	}
}
