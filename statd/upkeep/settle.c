/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A claim settles after a restart, a failure, the hello of a peer, or news from the kernel or the
 * runtime. What it does follows from the state of each allocation:
 *
 *	preparing or releasing            free it: its goal has failed, or has ended with statd
 *	in a sandbox that has ended       detach it: only statd's descriptor keeps that namespace alive
 *	its manager suspects a change     verify it (step_verify.c)
 *	the observer has read it          judge that, and make its repairs (statd/observer/observer.h)
 *	no longer in the claim's object   free it, for the claim that needs it (holder.c) or if its pod has ended
 *
 * Files, leases and changes of the description are chores for the allocations that have some. A free is tried until it succeeds.
 * Everything else is tried again if a peer has not answered; a refusal is left to the claim's next
 * call. Chores are not recorded: after a restart the hellos and the runtime's list set them again.
 */
#include "statd/upkeep/settle.h"

#include "common/base/log.h"
#include "statd/allocations/addresses.h"
#include "statd/plan/claim_outdated.h"
#include "statd/upkeep/findings.h"
#include "statd/upkeep/follow.h"
#include "statd/upkeep/tables.h"
#include "statd/upkeep/leases.h"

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

/* After a restart the daemons connect in any order. A free that begins without those of DHCP, or without
 * its manager, cannot give its lease back, so it waits for them for some seconds. */
static bool waits_for_dhcp(const struct goal *g, const struct alloc_row *row)
{
	const struct peers *peers = &g->s->peers;

	return row->leased && g->retry.attempts < DHCP_PAUSES &&
	       !(peer_conn(peers, PEER_NETNSD) && peer_conn(peers, PEER_NETNSD_DHCP) &&
		       peer_conn(peers, PEER_IPAM_DHCP) &&
		       peer_conn(peers, peer_role_of_manager(row->manager)));
}

/* The files of a command that netclaim-run has started are its own affair. */
static bool lacks_files(const struct statd *s, const struct alloc_row *row)
{
	return (row->files_due.v || (row->attached_ms.set && !row->has_open_gate.v)) &&
	       !row_is_unfinished(row) && !row_is_of_command(s, row);
}

/* A device that needs no attach can only be found unfit for its pool's filter. */
static bool can_be_updated(const struct statd *s, const struct alloc_row *row)
{
	return row_needs_attach(row) ? row_is_attached(s, row, row->sandbox_id)
				     : row->state.v == STATE_PREPARED;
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

void settle_take_absences(struct goal *g)
{
	LIST_FOR_EACH (const struct strmap_entry, absence, &goal_claim(g)->absences) {
		struct alloc_row row;

		if (!row_take(g->s, absence->key, &row))
			continue;
		row.pod_absent =
			(struct rec_bool){*absence->value != '\0', *absence->value != '\0'};
		goal_claim(g)->is_record_due |= row_put(g->s, &row);
	}
	strmap_fini(&goal_claim(g)->absences);
}

static void take_news(struct goal *g, const char *key)
{
	struct allocation *a = goal_add(g, key, AIM_NONE);
	struct alloc_row row;

	if (goal_claim(g)->leases.n > 0)
		lease_take_news(g, a);
	allocation_take(g, a, &row);
	if (carrier_follow(g->s, &row))
		allocation_changes_status(a, STATUS_DELAY_MS);
	if (row.is_cut_off.set && !problem_find(&row, PROBLEM_ALTERED)) { /* after a restart */
		row.is_cut_off = (struct rec_bool){};
		allocation_changes_status(a, STATUS_DELAY_MS);
	}
	(void)allocation_put(g, a, &row);
	goal_drop_allocations(g);
}

/* A pod that was deleted by force loses its claim while it runs, or starts. */
static bool is_orphan(const struct goal *g, const struct table_row *at)
{
	const struct alloc_row *row = alloc_row_of(at);
	const bool has_ended =
		(row->has_left.v || row->pod_absent.v) && !row_is_of_command(g->s, row);

	return row_is_unused(row) && (strlist_has(&goal_claim(g)->orphans, at->key) ||
					     (goal_claim(g)->is_gone && has_ended));
}

/* Of an allocation that stays where it is. */
static uint64_t chores_of(const struct goal *g, const struct table_row *at)
{
	const struct alloc_row *row = alloc_row_of(at);
	const struct node_claim *claim = goal_claim(g);
	const bool has_appeared =
		row_was_attached(row) && strlist_has(&claim->appeared, at->key);
	const bool is_set_up = row_was_attached(row) || row->state.v == STATE_PREPARED ||
			       row_needs_repair(row);
	const bool is_suspected =
		is_set_up && (has_appeared || strlist_has(&claim->suspects, at->key));

	return DUE_IF(has_appeared, STEP_LOOK_FOR) | DUE_IF(is_suspected, STEP_VERIFY) |
	       (claim->chores & DUE(STEP_RENEW) ? lease_steps_of_renewal(g->s, row) : 0) |
	       (claim->chores & DUE_IF(lacks_files(g->s, row), STEP_FILES));
}

static void choose_row(struct settle *st, const struct table_row *at)
{
	struct goal *g = &st->goal;
	const struct node_claim *claim = goal_claim(g);
	const struct alloc_row *row = alloc_row_of(at);
	struct allocation *a;

	if (row_is_unfinished(row) && waits_for_dhcp(g, row))
		return;
	if (row_is_unfinished(row)) {
		report_interrupted(st, row);
		st->has_unfinished = true;
		(void)goal_add(g, at->key, AIM_FREE);
	} else if (is_orphan(g, at)) {
		metrics_difference(&g->s->metrics, DIFFERENCE_LEFTOVER);
		LOG(WARN, FIELDS(F("claim", row->claim_uid), F("device", row->device_name)),
			"claim %s/%s no longer has this device and was not unprepared; freeing it%s",
			row->claim_namespace, row->claim_name,
			claim->is_gone ? "" : " for another claim");
		(void)goal_add(g, at->key, AIM_FREE);
	} else if (is_in_ended_sandbox(g->s, row) ||
		   (row->state.v == STATE_DETACHING &&
			   strlist_has(&claim->appeared, at->key))) {
		if (!st->sandbox_id) {
			st->pod_uid = xstrdup(row->pod_uid);
			st->sandbox_id = xstrdup(row->sandbox_id);
		}
		(void)goal_add(g, at->key, AIM_HOST);
	} else {
		a = goal_add(g, at->key, AIM_KEEP);
		a->due = chores_of(g, at);
		if (claim->chores & DUE(STEP_UPDATE))
			link_describe(g, a);
		if (claim->chores & (DUE(STEP_UPDATE) | DUE(STEP_APPLY)) &&
			can_be_updated(g->s, allocation_row(g, a)))
			link_reach(g, a, LINK_IN_USE);
		g->s->goals.observe(g, a);
	}
}

static void choose(struct goal *g)
{
	struct node_claim *claim = goal_claim(g);

	claim->settle = NULL;
	if (g->s->stopping)
		return;
	settle_take_absences(g);
	FOR_EACH_ROW (at, g->s, ALLOC_BY_CLAIM, claim->uid)
		take_news(g, at->key);
	FOR_EACH_ROW (at, g->s, ALLOC_BY_CLAIM, claim->uid)
		choose_row(settle_of(g), at);
	claim->chores = 0;
	claim->is_gone = false;
	strlist_fini(&claim->appeared);
	strlist_fini(&claim->suspects);
	strlist_fini(&claim->orphans);
	node_claim_drop_leases(claim);
}

/* --- the end ------------------------------------------------------------------------------ */

void log_detached(const char *pod_uid, const char *sandbox_id, const struct err *err)
{
	if (err)
		log_record(log_level_of(err),
			FIELDS(F("pod", pod_uid), F("sandbox", sandbox_id),
				F("err", err->message)),
			"devices not detached from a sandbox that ends; tried again, at the latest when its claim is unprepared");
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
			"cannot free the devices of an unfinished preparation yet; they stay held");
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

	FOR_EACH_ALLOC_ROW_WITH (row, &ended->s->tables, ALLOC_BY_CLAIM, claim->uid)
		if (row_is_unfinished(row) ||
			(is_unanswered && is_in_ended_sandbox(ended->s, row)))
			return true;
	return claim->chores || claim->appeared.n > 0 || claim->suspects.n > 0;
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
		/* a filter must not wait for the peer of another chore */
		retry_later(&g->s->goals.retries, &next->retry,
			turn->claim->chores & (DUE(STEP_UPDATE) | DUE(STEP_APPLY)) ? PEER_NETNSD
										   : g->silent,
			RETRY_NO_LIMIT);
	}
}

void settle_files(struct statd *s)
{
	TABLE_FOR_EACH (at, s->tables.allocations)
		if (lacks_files(s, alloc_row_of(at)))
			settle_soon(s, alloc_row_of(at)->claim_uid)->chores |= DUE(STEP_FILES);
}

void settle_descriptions(struct statd *s)
{
	TABLE_FOR_EACH (at, s->tables.allocations)
		if (row_is_behind(s, alloc_row_of(at)))
			settle_soon(s, alloc_row_of(at)->claim_uid)->chores |= DUE(STEP_UPDATE);
}

/* The manager is asked first: a parent that has only got another name is the same. */
void settle_parents(struct statd *s)
{
	TABLE_FOR_EACH (at, s->tables.allocations) {
		const struct alloc_row *row = alloc_row_of(at);
		cleanup_free char *removed = row_removed_network(&s->config, &s->tables, row);

		if (removed || problem_find(row, PROBLEM_OUTDATED))
			settle_soon(s, row->claim_uid)->chores |= DUE(STEP_UPDATE);
		else if (row_runs_on_outdated_child(&s->tables, row))
			settle_suspect(s, row->claim_uid, at->key);
	}
}

/* A link also appears when statd has just detached it. Then its row names no sandbox any more when
 * the claim settles. */
void settle_appeared(struct statd *s, const struct table_row *at)
{
	strlist_add_once(&settle_soon(s, alloc_row_of(at)->claim_uid)->appeared, at->key);
}

void settle_suspect(struct statd *s, const char *claim_uid, const char *key)
{
	strlist_add_once(&settle_soon(s, claim_uid)->suspects, key);
}

void settle_absence(struct statd *s, const struct table_row *at, bool is_absent)
{
	const struct node_claim *claim = node_claim_find(s, alloc_row_of(at)->claim_uid);

	if (alloc_row_of(at)->pod_absent.v != is_absent ||
		(claim && strmap_get(&claim->absences, at->key)))
		strmap_set(&settle_soon(s, alloc_row_of(at)->claim_uid)->absences, at->key,
			is_absent ? "yes" : "");
}

void settle_lease(struct statd *s, const struct address_lost *news)
{
	const struct table_row *at = row_of_address_id(s, news->id);

	if (at)
		lease_add_news(settle_soon(s, alloc_row_of(at)->claim_uid), news);
}

void settle_gone(struct statd *s, const char *claim_uid)
{
	if (!s->stopping && table_index_first(s->tables.allocations, ALLOC_BY_CLAIM, claim_uid))
		settle_soon(s, claim_uid)->is_gone = true;
}

/* One link is enough for the tables of the whole pod. A filter that has failed has its own retries. */
static void settle_tables_of_pod(struct statd *s, const struct sandbox *sandbox)
{
	unsigned kinds = ALL_TABLES;

	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_SANDBOX, sandbox->id) {
		const unsigned own = problem_find(row, PROBLEM_FILTER) ? TABLES_OF_LINK : 0;

		if (!row_is_attached(s, row, sandbox->id) ||
			!(tables_of_row(s, row).untried & kinds & ~own))
			continue;
		settle_soon(s, row->claim_uid)->chores |= DUE(STEP_APPLY);
		kinds = TABLES_OF_LINK;
	}
}

void settle_tables(const struct goal *g)
{
	const struct sandbox *last = NULL;

	for (const struct turn *turn = g->turns; turn; turn = turn->sibling)
		FOR_EACH_ALLOC_ROW_WITH (row, &g->s->tables, ALLOC_BY_CLAIM, turn->claim->uid) {
			const struct sandbox *sandbox =
				row->sandbox_id
					? sandbox_find(&g->s->sandboxes, row->sandbox_id)
					: NULL;

			if (sandbox && sandbox != last && !sandbox->has_ended &&
				!g->s->stopping)
				settle_tables_of_pod(g->s, sandbox);
			last = sandbox;
		}
}
