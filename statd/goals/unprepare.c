/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The goal of an unprepare: the claim holds nothing.
 *
 *	CHOOSE ─┬─▶ detach, release leases, free ─▶ DELETE ─┬─▶ answer ─▶ status
 *	        └─▶ no rows: AUDIT ─▶ COMMIT ───────────────┘
 *
 * Only the table is used, because the claim object may be deleted or replaced. A device that is
 * still in a sandbox is detached first, because the runtime may never report the end of the
 * sandbox. If a device cannot be detached or freed its row stays, with the reason, until the
 * kubelet tries again.
 *
 * A claim without rows should have no devices in the kernel. Before this is answered the managers
 * search for them, because a record may have been lost. A claim that only sees devices (monitor.c)
 * has changed nothing in the kernel, so no manager is called for it.
 */
#include "statd/goals/requests.h"

#include <string.h>

#include "common/base/log.h"
#include "statd/allocations/addresses.h"
#include "statd/goals/audit.h"
#include "statd/allocations/monitor.h"
#include "statd/upkeep/settle.h"

struct unprepare {
	struct goal goal;
	struct claim_ref ref; /* own copies */
	struct audit audit;
	bool had_monitors;
	bool ends_with_pod;
};

static struct unprepare *unprepare_of(struct goal *g)
{
	return container_of(g, struct unprepare, goal);
}

static void choose(struct goal *g)
{
	struct unprepare *u = unprepare_of(g);

	FOR_EACH_ROW (at, g->s, ALLOC_BY_CLAIM, u->ref.uid) {
		u->ends_with_pod =
			alloc_row_of(at)->pod_claim_name || alloc_row_of(at)->is_of_limit.v;
		(void)goal_add(g, at->key, AIM_FREE);
	}
	u->had_monitors = claim_has_monitors(g->s, u->ref.uid);
	if (g->allocations.n > 0)
		return;
	g->due |= DUE(STEP_COMMIT);
	if (!u->had_monitors)
		audit_claim(g, &u->audit, u->ref.uid);
}

/* The status of a claim from a template or an extended resource is deleted with the claim, and the
 * claim with its pod. A record without rows means that the status is still to be removed. */
static void remove_status(struct goal *g)
{
	const struct unprepare *u = unprepare_of(g);
	struct statd *s = g->s;
	const bool is_in_cluster = !s->options->claims_dir;

	monitors_drop(s, u->ref.uid);
	if (is_in_cluster && u->ends_with_pod)
		status_queue_forget(&s->status, u->ref.uid);
	else if (!is_in_cluster || g->allocations.n > 0 || records_has(&s->records, u->ref.uid))
		status_queue_remove(&s->status, &u->ref);
}

/* The managers have found nothing of the claim, or have freed that. */
static void commit(struct goal *g)
{
	struct err err;

	remove_status(g);
	if (record_write(g->s, goal_claim(g)->uid, &err) < 0)
		goal_fail(g, &err);
	else
		addresses_keep(g->s); /* the record may have been unreadable */
}

/* If the kubelet gives the unprepare up because another pod needs the claim, it does not prepare
 * the claim again. So a device that is left gets again what the free may have undone, and the files
 * that draplugind has removed already. If that fails it stays releasing. */
static void undo(struct goal *g)
{
	FOR_EACH_ALLOCATION (a, g) {
		struct alloc_row row;
		const struct alloc_row *kept = table_get(g->s->tables.allocations, a->key);

		/* another claim may have a device that is free by now */
		if (!kept || strcmp(kept->claim_uid, a->claim->uid) != 0)
			continue;
		if (a->can_stay && a->before == STATE_PREPARED) {
			a->aim = AIM_KEEP;
			a->due = DUE(STEP_RECOVER) | DUE(STEP_RESUME);
		} else if (row_is_unfinished(kept)) {
			continue;
		}
		allocation_take(g, a, &row);
		row_outdate_files(&row);
		(void)allocation_put(g, a, &row);
		settle_soon(g->s, a->claim->uid)->chores |= DUE(STEP_FILES);
	}
}

static void end(struct goal *g)
{
	struct unprepare *u = unprepare_of(g);
	struct err *err = goal_error(g);
	const struct empty none = {};

	if (err) {
		(void)err_wrap(err, "unpreparing claim %s/%s", u->ref.namespace, u->ref.name);
		rpc_reply_err(g->call, err);
		history_claim_error(&g->s->history, &u->ref, NULL, err->message);
		log_record(log_level_of(err),
			FIELDS(F("claim", u->ref.uid), F("err", err->message)),
			"failed to free resources for claim");
	} else {
		rpc_reply(g->call, &none, NULL);
		LOG(INFO, FIELDS(F("claim", u->ref.uid)),
			g->allocations.n  ? "freed resources for claim"
			: u->had_monitors ? "the claim sees its devices no longer"
					  : "no allocation found for claim");
	}
	goal_fini(g);
	rec_fini(&rec_claim_ref, &u->ref);
	free(u);
}

void unprepare_start(struct statd *s, struct rpc_call *call, const struct claim_ref *ref)
{
	static const struct goal_type type = {.choose = choose,
		.deleted = remove_status,
		.commit = commit,
		.undo = undo,
		.end = end};
	struct unprepare *u = xcalloc(1, sizeof(*u));

	goal_init(&u->goal, &type, s, call, DUE(STEP_CHOOSE) | DUE(STEP_UNDO));
	rec_copy(&rec_claim_ref, &u->ref, ref);
	goal_request(&u->goal, ref->uid);
}
