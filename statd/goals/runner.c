/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The runner serves every goal in the same way:
 *
 *	┌─▶ next_step() ─▶ write the records that are due ─▶ the manager's lane ─▶ the step ─┐
 *	└────────────────────────────── its answer ◀─────────────────────────────────────────┘
 *
 * The record is written before the kernel is changed, so a restart knows what may have been done.
 * A step that sets up or attaches fails if the record cannot be written. Other steps do not: also
 * with a full state directory a device must return to the host, a pod must lose an address that is
 * no longer its own, and a filter must be set. Nor does the attach by which a restarted statd gets the
 * namespace of a running pod; step_attach.c holds back what must be recorded first.
 *
 * A caller's deadline does not concern the runner. The caller stops waiting, and the goal goes on.
 */
#include "statd/goals/runner.h"

#include "common/base/log.h"
#include "statd/goals/audit.h"
#include "statd/upkeep/follow.h"
#include "statd/goals/repair.h"
#include "statd/upkeep/settle.h"
#include "statd/steps/steps.h"

static void step_of_kind(struct goal *g, struct allocation *a UNUSED)
{
	void (*const functions[STEP_END])(struct goal *g) = {
		[STEP_READ] = g->type->read,
		[STEP_CHOOSE] = g->type->choose,
		[STEP_COMMIT] = g->type->commit,
		[STEP_STATUS] = g->type->status,
		[STEP_HOLDER] = g->type->holder,
	};

	functions[g->now.step](g);
}

static void step_undo(struct goal *g, struct allocation *a UNUSED)
{
	g->cause = g->err;
	err_clear(&g->err);
	g->type->undo(g);
}

enum {
	TRIES_RECORD = 1, /* the records that are due are written first */
	NEEDS_RECORD = 2, /* and the goal fails if that does not work */
	NEEDS_LANE = 4,   /* it calls a manager */
};

static const struct {
	step_fn *run;
	unsigned needs;
} steps[STEP_END] = {
	[STEP_SOCKET] = {step_socket, 0},
	[STEP_RDMA_BACK] = {step_rdma_back, 0},
	[STEP_DETACH] = {step_detach, NEEDS_LANE},
	[STEP_RECLAIM] = {step_reclaim, NEEDS_LANE},
	[STEP_BEGIN_FREE] = {step_begin_free, 0},
	[STEP_ADDRESS] = {step_address, NEEDS_RECORD},
	[STEP_SURVEY] = {step_survey, NEEDS_LANE},
	[STEP_ASK] = {step_ask, NEEDS_LANE},
	[STEP_LISTEN] = {step_listen, 0},
	[STEP_OBSERVE] = {step_observe, NEEDS_LANE},
	[STEP_SETUP] = {step_setup, NEEDS_RECORD | NEEDS_LANE},
	[STEP_RECOVER] = {step_recover, NEEDS_RECORD | NEEDS_LANE},
	[STEP_VISIT] = {step_visit, 0},
	[STEP_VISIT_ATTACH] = {step_visit_attach, NEEDS_LANE},
	[STEP_ASK_ALONE] = {step_ask_alone, NEEDS_LANE},
	[STEP_PACKET_SOCKET] = {step_packet_socket, 0},
	[STEP_LEASE] = {step_lease, 0},
	[STEP_RELEASE] = {step_release, 0},
	[STEP_RENEW] = {step_renew, 0},
	[STEP_FREE] = {step_free, TRIES_RECORD | NEEDS_LANE},
	[STEP_DELETE] = {step_delete, 0},
	[STEP_CHECK] = {step_check, NEEDS_LANE},
	[STEP_BEGIN_ATTACH] = {step_begin_attach, 0},
	[STEP_APPLY] = {step_apply, NEEDS_LANE},
	[STEP_ATTACH] = {step_attach, NEEDS_RECORD | NEEDS_LANE},
	[STEP_UPDATE] = {step_update, NEEDS_LANE},
	[STEP_UP] = {step_up, NEEDS_LANE},
	[STEP_PAUSE] = {step_pause, 0},
	[STEP_PROBE] = {step_probe, NEEDS_LANE},
	[STEP_RDMA_SOCKET] = {step_socket, 0},
	[STEP_RDMA] = {step_rdma, NEEDS_RECORD | NEEDS_LANE},
	[STEP_LOOK_FOR] = {step_look_for, NEEDS_LANE},
	[STEP_VERIFY] = {step_verify, NEEDS_LANE},
	[STEP_MEND] = {step_mend, NEEDS_LANE},
	[STEP_WATCH] = {step_watch, NEEDS_LANE},
	[STEP_RESUME] = {step_resume, 0},
	[STEP_FILES] = {step_files, 0},
	[STEP_READ] = {step_of_kind, 0},
	[STEP_CHOOSE] = {step_of_kind, 0},
	[STEP_LEFTOVER] = {step_leftover, NEEDS_LANE},
	[STEP_AUDIT] = {step_audit, NEEDS_LANE},
	[STEP_COMMIT] = {step_of_kind, 0},
	[STEP_STATUS] = {step_of_kind, 0},
	[STEP_HOLDER] = {step_of_kind, 0},
	[STEP_UNDO] = {step_undo, 0},
};

static struct allocation_view view_of(const struct goal *g, const struct allocation *a)
{
	struct allocation_view view = {.aim = a->aim, .due = a->due};
	const struct alloc_row *row;
	int fds[2];

	if (a->aim == AIM_NONE) /* its row may be deleted */
		return view;
	row = allocation_row(g, a);
	view.state = row->state.v;
	view.is_member = config_is_member(row->config);
	view.place = allocation_place(g, a);
	allocation_fds(g, a, fds);
	view.has_namespace = fds[0] >= 0;
	view.has_socket = fds[1] >= 0;
	view.has_rdma_socket = view.has_socket && g->sockets.fds[POD_SOCKET_RDMA] >= 0;
	if (row->prepared->needs) {
		view.is_rdma_first = row->prepared->needs->rdma_first.v;
		view.is_rdma_away = row->prepared->needs->rdma_index.set && !a->is_rdma_back;
	}
	return view;
}

static struct next next_of(const struct goal *g)
{
	cleanup_free struct allocation_view *views =
		xcalloc(g->allocations.n + 1, sizeof(*views));
	const struct goal_view view = {
		.allocations = views,
		.n_allocations = g->allocations.n,
		.due = g->due,
		.has_failed = goal_has_failed(g),
		.has_packet_socket = g->sockets.packet_fd >= 0,
	};

	for (size_t i = 0; i < g->allocations.n; i++)
		views[i] = view_of(g, &g->allocations.v[i]);
	return next_step(&view);
}

static void end(struct goal *g)
{
	struct statd *s = g->s;
	struct err err;

	lane_release(g);
	goal_close_sockets(g);
	for (const struct turn *turn = g->turns; turn; turn = turn->sibling) {
		struct node_claim *claim = turn->claim;

		if (claim->is_status_due)
			claim->is_record_due |=
				status_follow_claim(s, claim->uid, claim->status_delay_ms);
		claim->is_status_due = false;
	}
	if (goal_record(g, &err) < 0)
		LOG(ERROR, FIELDS(F("err", err.message)),
			"the record of a claim is not up to date");
	queue_leave(g);
	settle_after(g);
	if (g->has_changed_row)
		settle_tables(g);
	repair_after(g);
	g->type->end(g);
	statd_job_end(s);
}

/* Returns whether the runner can go on at once. */
static bool do_step(struct goal *g)
{
	const enum goal_step step = g->now.step;
	const unsigned needs = steps[step].needs;
	struct allocation *a = step < FIRST_STEP_OF_GOAL ? &g->allocations.v[g->now.at] : NULL;
	struct err err;

	g->peer = PEER_NONE;
	if (needs & (TRIES_RECORD | NEEDS_RECORD) && goal_record(g, &err) < 0 &&
		needs & NEEDS_RECORD && !(step == STEP_ATTACH && link_was_in_use(a))) {
		if (a && a->aim == AIM_KEEP) /* its steps do not end with a failure */
			a->aim = AIM_NONE;
		goal_fail(g, &err);
		return true;
	}
	if (needs & NEEDS_LANE) {
		g->peer = a ? allocation_manager(g, a) : g->audit->manager;
		if (!lane_take(g, g->peer))
			return false;
	}
	*(a ? &a->due : &g->due) &= ~DUE(step);
	steps[step].run(g, a);
	if (!g->is_waiting)
		return true;
	if (!(needs & NEEDS_LANE))
		lane_release(g);
	if (g->type->meanwhile)
		g->type->meanwhile(g);
	return false;
}

void runner_run(struct goal *g)
{
	g->is_waiting = false;
	for (g->now = next_of(g); g->now.step != STEP_END; g->now = next_of(g))
		if (!do_step(g))
			return;
	end(g);
}
