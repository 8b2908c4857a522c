/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A claim settles after a restart, a failure, the hello of a peer, or news from the kernel or the
 * runtime. What it does follows from the state of each allocation:
 *
 *	preparing or releasing            free it: its goal has failed, or has ended with statd
 *	in a sandbox that has ended       detach it: only statd's descriptor keeps that namespace alive
 *	its link has appeared on the host reclaim it: its namespace has ended without a report
 *	no longer in the claim's object   free it for the claim that needs it (holder.c)
 *
 * Files and leases are chores for the allocations that have some. A free is tried until it succeeds.
 * Everything else is tried again if a peer has not answered; a refusal is left to the claim's next
 * call. Chores are not recorded: after a restart the hellos and the runtime's list set them again.
 */
#include "statd/goals/settle.h"

#include "common/base/log.h"

#define DHCP_PAUSES 3

struct settle {
	struct goal goal;
	char *pod_uid, *sandbox_id; /* of a sandbox that has ended; NULL: none */
	bool has_unfinished;
	bool is_reported; /* an interrupted preparation, to the user */
};

static struct settle *settle_of(struct goal *g)
{
	return container_of(g, struct settle, goal);
}

static bool is_in_ended_sandbox(const struct statd *s, const struct alloc_row *row)
{
	const struct sandbox *sandbox =
		row_is_in_a_sandbox(row) ? sandbox_find(&s->sandboxes, row->sandbox_id) : NULL;

	return sandbox && sandbox->has_ended;
}

static bool can_renew(const struct statd *s, const struct alloc_row *row)
{
	return row->leased && row_is_attached(s, row, row->sandbox_id) &&
	       peer_conn(&s->peers, PEER_NETNSD_DHCP) && peer_conn(&s->peers, PEER_IPAM_DHCP);
}

/* After a restart the daemons connect in any order. A free that begins without those of DHCP
 * cannot give its lease back, so it waits for them for some seconds. */
static bool waits_for_dhcp(const struct goal *g, const struct alloc_row *row)
{
	const struct peers *peers = &g->s->peers;

	return row->leased && g->retry.attempts < DHCP_PAUSES &&
	       !(peer_conn(peers, PEER_NETNSD) && peer_conn(peers, PEER_NETNSD_DHCP) &&
		       peer_conn(peers, PEER_IPAM_DHCP));
}

/* The files of a command that netclaim-run has started are its own affair. */
static bool lacks_files(const struct statd *s, const struct alloc_row *row)
{
	return row->files_due.v && !row->unfinished.v && !row_is_of_command(s, row);
}

/* --- CHOOSE ------------------------------------------------------------------------------- */

/* No other goal leaves an allocation preparing. */
static void report_interrupted(struct settle *st, const struct alloc_row *row)
{
	const struct claim_ref ref = row_claim(row);
	cleanup_free char *note = xasprintf(
		"its preparation was interrupted; freeing device %s", row->device_name);

	if (st->is_reported || row->state.v != STATE_PREPARING)
		return;
	st->is_reported = true;
	LOG(WARN, FIELDS(F("claim", row->claim_uid), F("device", row->device_name)),
		"claim %s/%s was being prepared when the driver ended; freeing its device",
		ref.namespace, ref.name);
	event_claim(&st->goal.s->events, &ref, EVENT_LEFTOVER_FREED, note);
}

static void choose_row(struct settle *st, const struct table_row *at)
{
	struct goal *g = &st->goal;
	const struct node_claim *claim = goal_claim(g);
	const struct alloc_row *row = alloc_row_of(at);
	uint64_t due = 0;

	if (row->unfinished.v && waits_for_dhcp(g, row))
		return;
	if (row->unfinished.v) {
		report_interrupted(st, row);
		st->has_unfinished = true;
		(void)goal_add(g, at->key, AIM_FREE);
	} else if (strlist_has(&claim->orphans, at->key) && row_is_unused(row)) {
		metrics_difference(&g->s->metrics, DIFFERENCE_LEFTOVER);
		LOG(WARN, FIELDS(F("claim", row->claim_uid), F("device", row->device_name)),
			"claim %s/%s no longer has this device and was not unprepared; freeing "
			"it for another claim",
			row->claim_namespace, row->claim_name);
		(void)goal_add(g, at->key, AIM_FREE);
	} else if (is_in_ended_sandbox(g->s, row)) {
		if (!st->sandbox_id) {
			st->pod_uid = xstrdup(row->pod_uid);
			st->sandbox_id = xstrdup(row->sandbox_id);
		}
		(void)goal_add(g, at->key, AIM_HOST);
	} else {
		due |= row_is_in_a_sandbox(row) && strlist_has(&claim->appeared, at->key)
			       ? DUE(STEP_RECLAIM)
			       : 0;
		due |= can_renew(g->s, row) ? claim->chores & DUE(STEP_RENEW) : 0;
		due |= lacks_files(g->s, row) ? claim->chores & DUE(STEP_FILES) : 0;
		goal_add(g, at->key, AIM_KEEP)->due = due;
	}
}

static void choose(struct goal *g)
{
	struct node_claim *claim = goal_claim(g);

	claim->settle = NULL;
	if (g->s->stopping)
		return;
	FOR_EACH_ROW (at, g->s, ALLOC_BY_CLAIM, claim->uid)
		choose_row(settle_of(g), at);
	claim->chores = 0;
	strlist_fini(&claim->appeared);
	strlist_fini(&claim->orphans);
}

/* --- the end ------------------------------------------------------------------------------ */

void log_detached(const char *pod_uid, const char *sandbox_id, const struct err *err)
{
	if (err)
		log_record(log_level_of(err),
			FIELDS(F("pod", pod_uid), F("sandbox", sandbox_id),
				F("err", err->message)),
			"devices not detached from a sandbox that ends; tried again, at the "
			"latest when its claim is unprepared");
	else
		LOG(INFO, FIELDS(F("pod", pod_uid), F("sandbox", sandbox_id)),
			"devices detached from a sandbox that ends");
}

static void settle_free(struct settle *st)
{
	goal_fini(&st->goal);
	free(st->pod_uid);
	free(st->sandbox_id);
	free(st);
}

static void end(struct goal *g)
{
	struct settle *st = settle_of(g);
	const char *uid = goal_claim(g)->uid;
	const struct err *err = goal_error(g);

	if (st->sandbox_id)
		log_detached(st->pod_uid, st->sandbox_id, err);
	else if (err)
		LOG(WARN, FIELDS(F("claim", uid), F("err", err->message)),
			"cannot free the devices of an unfinished preparation yet; they stay "
			"held");
	else if (st->has_unfinished)
		LOG(INFO, FIELDS(F("claim", uid)),
			"freed the devices of an unfinished preparation");
	settle_free(st);
}

static void drop(struct retry *retry)
{
	settle_free(container_of(retry, struct settle, goal.retry));
}

/* --- starting ----------------------------------------------------------------------------- */

static const struct goal_type type = {.choose = choose, .end = end};

static struct goal *settle_new(struct statd *s, const char *claim_uid)
{
	struct settle *st = xcalloc(1, sizeof(*st));

	goal_init(&st->goal, &type, s, NULL, DUE(STEP_CHOOSE));
	st->goal.retry.drop = drop;
	queue_add_claim(&st->goal, claim_uid)->settle = &st->goal;
	return &st->goal;
}

struct node_claim *settle_soon(struct statd *s, const char *claim_uid)
{
	const struct node_claim *claim = node_claim_find(s, claim_uid);
	struct goal *g = claim ? claim->settle : NULL;

	if (!g) {
		g = settle_new(s, claim_uid);
		queue_enter(g);
	} else if (retry_cancel(&s->goals.retries, &g->retry)) {
		queue_enter(g);
	}
	return goal_claim(g);
}

static bool must_settle(const struct goal *ended, const struct node_claim *claim)
{
	const bool is_unanswered = ended->silent != PEER_NONE;

	FOR_EACH_ROW (at, ended->s, ALLOC_BY_CLAIM, claim->uid)
		if (alloc_row_of(at)->unfinished.v ||
			(is_unanswered && is_in_ended_sandbox(ended->s, alloc_row_of(at))))
			return true;
	return claim->chores || claim->appeared.n > 0;
}

void settle_after(struct goal *g)
{
	for (const struct turn *turn = g->turns; turn; turn = turn->sibling) {
		struct goal *next;

		if (turn->claim->settle || g->s->stopping || !must_settle(g, turn->claim))
			continue;
		next = settle_new(g->s, turn->claim->uid);
		if (g->type == &type)
			next->retry.attempts = g->retry.attempts;
		retry_later(&g->s->goals.retries, &next->retry, g->silent, RETRY_NO_LIMIT);
	}
}

static void add_chore(struct statd *s, enum goal_step step,
	bool (*is_needed)(const struct statd *s, const struct alloc_row *row))
{
	for (const struct table_row *at = table_first(s->tables.allocations); at;
		at = table_next(at))
		if (is_needed(s, alloc_row_of(at)))
			settle_soon(s, alloc_row_of(at)->claim_uid)->chores |= DUE(step);
}

void settle_files(struct statd *s)
{
	add_chore(s, STEP_FILES, lacks_files);
}

void settle_leases(struct statd *s)
{
	add_chore(s, STEP_RENEW, can_renew);
}

/* A link also appears when statd has just detached it. Then its row names no sandbox any more when
 * the claim settles. */
void settle_appeared(struct statd *s, const struct table_row *at)
{
	struct node_claim *claim = settle_soon(s, alloc_row_of(at)->claim_uid);

	if (!strlist_has(&claim->appeared, at->key))
		strlist_add(&claim->appeared, at->key);
}
