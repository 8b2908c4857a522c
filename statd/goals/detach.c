/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The goal of a detach: the sandbox has none of its pod's devices. It is the goal of all claims that
 * have a device there.
 *
 * The sandbox ID decides: a late or repeated detach of an old sandbox changes only rows that still
 * name it, never a device of a newer sandbox or claim.
 *
 * The runtime serves one call at a time, so it does not wait for the kernel or the adapter. statd's descriptor keeps the
 * namespace alive until the devices have left it, and the claim's next goal begins only after this one. If statd is killed
 * meanwhile, the namespace ends, the kernel returns the devices, and the next statd restores them (step_detach.c).
 */
#include "statd/goals/requests.h"

#include <string.h>

#include "statd/goals/sandboxes.h"
#include "statd/steps/steps.h"
#include "statd/upkeep/settle.h"

struct detach {
	struct goal goal;
	char *pod_uid, *sandbox_id;
	bool is_early; /* as in struct pod_detach */
};

static struct detach *detach_of(struct goal *g)
{
	return container_of(g, struct detach, goal);
}

static bool is_of_pod(const struct alloc_row *row, const char *pod_uid)
{
	return strcmp(row->pod_uid, pod_uid) == 0 || row_may_be_of(row, pod_uid);
}

/* Without the namespace, the caller must learn that it has to pass it. */
static bool record_detach(struct goal *g)
{
	struct err ignored;

	if (sandbox_netns(&g->s->sandboxes, detach_of(g)->sandbox_id) < 0)
		return false;
	FOR_EACH_ALLOCATION (a, g)
		(void)detach_begin(g, a);
	return goal_record(g, &ignored) == 0;
}

/* A row of another claim names the sandbox only because of a later attach. */
static void choose(struct goal *g)
{
	const struct detach *d = detach_of(g);
	const struct empty none = {};
	bool are_children = true;

	FOR_EACH_ROW (at, g->s, ALLOC_BY_SANDBOX, d->sandbox_id)
		if (is_of_pod(alloc_row_of(at), d->pod_uid) &&
			queue_claim_of(g, alloc_row_of(at)->claim_uid))
			(void)goal_add(g, at->key, AIM_HOST);
	FOR_EACH_ALLOCATION (a, g) {
		const struct manager_type *manager =
			manager_type_parse(allocation_row(g, a)->manager);

		are_children &= manager && manager->kinds == KIND_CHILD;
	}
	if (g->allocations.n > 0 && g->call &&
		(are_children || (d->is_early && record_detach(g))))
		rpc_reply(take_ptr(g->call), &none, NULL);
}

static void end(struct goal *g)
{
	struct detach *d = detach_of(g);
	const struct err *err = goal_error(g);
	const struct empty none = {};

	if (g->allocations.n > 0)
		log_detached(d->pod_uid, d->sandbox_id, err);
	if (g->call && err)
		rpc_reply_err(g->call, err);
	else if (g->call)
		rpc_reply(g->call, &none, NULL);
	goal_fini(g);
	free(d->pod_uid);
	free(d->sandbox_id);
	free(d);
}

/* Whether an earlier call, which may have had its answer, is still at work. A runtime stops a sandbox and then removes it. */
static bool is_under_way(const struct statd *s, const struct pod_detach *pod)
{
	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_SANDBOX, pod->sandbox_id)
		if (row->state.v != STATE_DETACHING)
			return false;
	return sandbox_netns(&s->sandboxes, pod->sandbox_id) >= 0;
}

void detach_start(struct statd *s, struct rpc_call *call, const struct pod_detach *pod)
{
	static const struct goal_type type = {.choose = choose, .end = end};
	struct detach *d = xcalloc(1, sizeof(*d));
	const bool has_rows = table_index_first(s->tables.allocations, ALLOC_BY_SANDBOX,
				      pod->sandbox_id) != NULL;

	goal_init(&d->goal, &type, s, call, DUE(STEP_CHOOSE));
	d->pod_uid = xstrdup(pod->pod_uid);
	d->sandbox_id = xstrdup(pod->sandbox_id);
	d->is_early = pod->is_early.v && call;
	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_SANDBOX, pod->sandbox_id)
		if (is_of_pod(row, pod->pod_uid))
			(void)queue_add_claim(&d->goal, row->claim_uid);
	if (d->goal.turns || !has_rows) /* else it is another pod's sandbox */
		sandbox_end(s, pod->sandbox_id);
	queue_enter(&d->goal);
	if (d->is_early && d->goal.n_behind > 0 && is_under_way(s, pod))
		rpc_reply(take_ptr(d->goal.call), &(struct empty){}, NULL);
}
