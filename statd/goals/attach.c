/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The goal of an attach: all devices of the pod are in its sandbox, or none of the new ones.
 *
 *	READ the subnets of Services, if they are needed
 *	CHOOSE ─▶ leave an older sandbox ─▶ check names ─▶ attach each ─▶ probe, files ─▶ COMMIT ─▶ answer
 *	                       └────────────────┴───────────────┴───────────┴─▶ UNDO: detach ─▶ answer
 *
 * It is the goal of all claims of the pod at once. It takes as long as the hardware needs: nrihookd
 * lets the sandbox stand meanwhile and holds its containers back. The end of the sandbox stops it.
 *
 * An undo detaches the devices that this goal has moved. If a manager did not answer, it may still
 * attach its device, so that one counts as moved. A device that was attached before, like all after a
 * restart of statd, stays, because the pod may be using it.
 *
 * A second call for the same sandbox finds all rows attached and does nothing. If devices are in
 * another sandbox of the pod, which was replaced and whose end is reported late or never, they are
 * detached from that one first.
 */
#include "statd/goals/requests.h"

#include <linux/nsfs.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <utlist.h>

#include "common/base/log.h"
#include "common/wire/claim_files.h"
#include "statd/goals/attach_rows.h"
#include "statd/upkeep/follow.h"
#include "statd/upkeep/settle.h"
#include "statd/steps/steps.h"

#define MAX_CLAIMS        256 /* in a reply: api_front.c */
#define SERVICES_PAUSE_MS 2

struct attach {
	struct goal goal;
	struct pod_attach pod; /* a copy */
	int netns_fd;
	size_t n_there; /* devices that were attached already */
};

static struct attach *attach_of(struct goal *g)
{
	return container_of(g, struct attach, goal);
}

static void send_event(const struct attach *at, enum event_reason reason, const char *note)
{
	event_pod(&at->goal.s->events, at->pod.pod_namespace, at->pod.pod_name, at->pod.pod_uid,
		reason, note);
}

/* --- CHOOSE ------------------------------------------------------------------------------- */

/* Returns whether the goal has each claim that concerns the pod. A goal that was before it in the
 * queues may have added one. */
static bool has_all_claims(struct attach *at)
{
	cleanup_strlist struct strlist claims = {};
	size_t n_missing = 0;

	attach_rows_claims(at->goal.s, &at->pod, &claims);
	for (size_t i = 0; i < claims.n; i++)
		n_missing += !queue_claim_of(&at->goal, claims.v[i]);
	return n_missing == 0;
}

static void enter_queues(struct attach *at)
{
	cleanup_strlist struct strlist claims = {};

	attach_rows_claims(at->goal.s, &at->pod, &claims);
	for (size_t i = 0; i < claims.n; i++)
		(void)queue_add_claim(&at->goal, claims.v[i]);
	queue_enter(&at->goal);
}

/* The first pod whose routes may cover the Services waits for their subnets. */
static void read_services(struct goal *g)
{
	bool is_needed = false;

	FOR_EACH_ALLOC_ROW_WITH (row, &g->s->tables, ALLOC_BY_POD, attach_of(g)->pod.pod_uid)
		is_needed |= row_needs_services(g->s, row) &&
			     !str_equal(row->sandbox_id, g->sandbox->id);
	if (is_needed && service_subnets_are_awaited(&g->s->service_subnets)) {
		goal_repeat_step(g);
		goal_pause(g, SERVICES_PAUSE_MS);
	}
}

static void choose(struct goal *g)
{
	struct attach *at = attach_of(g);
	struct err err;

	if (!has_all_claims(at)) {
		goal_repeat_step(g);
		goal_wait(g);
		queue_leave(g);
		enter_queues(at);
		statd_job_end(g->s);
		return;
	}
	g->sandbox->has_ended = false;
	if (attach_rows_choose(g, &at->pod, at->netns_fd, &at->n_there, &err) < 0)
		goal_fail(g, &err);
	close_fd(&at->netns_fd);
}

/* --- COMMIT, UNDO ------------------------------------------------------------------------- */

static void commit(struct goal *g)
{
	attach_rows_commit(g, &attach_of(g)->pod);
}

/* The row of the device that has failed shows the error, or else the first row. */
static void show_problem(struct goal *g)
{
	struct allocation *shown = NULL;

	FOR_EACH_ALLOCATION (a, g)
		if (a->has_failed || (!shown && a->aim == AIM_ATTACHED))
			shown = a;
	if (!shown)
		return;
	shown->has_failed = true;
	if (allocation_set_problem(g, shown, &g->cause))
		allocation_changes_status(shown, STATUS_DELAY_MS);
}

/* A device that the pod has had may be lost if it has failed. If it has only not had its turn, a
 * repair completes it, whatever becomes of the others. */
static void follow_up(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);

	if (!a->was_there || row->state.v != STATE_ATTACHING || !row_was_attached(row))
		return;
	if (a->has_failed || row_needs_repair(row))
		settle_suspect(g->s, a->claim->uid, a->key);
	else
		allocation_set_repairable(a, true);
}

static void undo(struct goal *g)
{
	show_problem(g);
	attach_rows_undo(g, &attach_of(g)->pod);
	FOR_EACH_ALLOCATION (a, g)
		if (g->silent == PEER_NONE) /* else the caller repeats the attach */
			follow_up(g, a);
	/* the undo waits for a daemon that hangs */
	if (g->cause.kind == ERR_DEADLINE)
		rpc_reply_err(take_ptr(g->call), &g->cause);
}

/* --- the end ------------------------------------------------------------------------------ */

static void refuse(struct attach *at, const struct err *err)
{
	struct goal *g = &at->goal;

	if (g->err.kind != ERR_NONE)
		LOG(WARN, FIELDS(F("pod", at->pod.pod_uid), F("err", g->err.message)),
			"a device that was attached before the failure stays in the sandbox");
	LOG(ERROR,
		FIELDS(F("pod", at->pod.pod_uid), F("sandbox", at->pod.sandbox_id),
			F("err", err->message)),
		"devices not attached");
	send_event(at, EVENT_ATTACH_FAILED, err->message);
	history_pod_error(&g->s->history, &at->pod, err->message);
	if (g->call)
		rpc_reply_err(g->call, err);
}

/* Lists the claims of which the pod has all devices. nrihookd then needs no call for a container
 * with such a claim. */
static void list_claims(const struct attach *at, struct strlist *ret)
{
	FOR_EACH_ALLOC_ROW_WITH (row, &at->goal.s->tables, ALLOC_BY_POD, at->pod.pod_uid) {
		cleanup_free char *claim =
			claim_files_dir(row->claim_namespace, row->claim_name, row->claim_uid);

		if (ret->n < MAX_CLAIMS)
			strlist_add_once(ret, claim);
	}
}

static void answer(struct attach *at, bool was_late)
{
	const struct goal *g = &at->goal;
	struct pod_attach_result result = {.devices = {(int64_t)at->n_there, true}};
	bool has_moved = false;
	char count[24];

	FOR_EACH_ALLOCATION (a, g) {
		result.devices.v += a->is_there;
		has_moved |= a->is_moved;
	}
	list_claims(at, &result.claims);
	rpc_reply(g->call, &result, NULL);
	strlist_fini(&result.claims);
	(void)snprintf(count, sizeof(count), "%zu", g->allocations.n);
	if (g->allocations.n)
		LOG(INFO,
			FIELDS(F("pod", at->pod.pod_uid), F("sandbox", at->pod.sandbox_id),
				F("devices", count)),
			"devices attached");
	if (has_moved && was_late)
		send_event(at, EVENT_ATTACHED_LATE,
			"the pod's sandbox has existed without its device, so containers may have run without it; the device is attached now");
}

static void end(struct goal *g)
{
	struct attach *at = attach_of(g);
	const struct err *err = goal_error(g);
	const bool was_late = g->sandbox->is_late;

	g->sandbox->is_late &= err != NULL;
	g->s->goals.n_attaches--;
	LL_DELETE2(g->sandbox->attaches, g, next_of_sandbox);
	g->sandbox = NULL;
	sandbox_drop_unused(g->s, at->pod.sandbox_id);
	close_fd(&at->netns_fd);
	if (err)
		refuse(at, err);
	else
		answer(at, was_late);
	goal_fini(g);
	rec_fini(api_method_info(API_POD_ATTACH)->request, &at->pod);
	free(at);
}

static void on_alarm(struct retry *alarm)
{
	struct attach *at = container_of(alarm, struct attach, goal.retry);
	cleanup_free char *what = goal_describe(&at->goal), *note = NULL;

	note = xasprintf(
		"its containers start when its devices are attached; waiting for %s", what);
	LOG(INFO, FIELDS(F("pod", at->pod.pod_uid), F("sandbox", at->pod.sandbox_id)),
		"the attach takes long; waiting for %s", what);
	if (!at->goal.sandbox->is_late)
		send_event(at, EVENT_ATTACH_WAITS, note);
}

[[nodiscard]] static int check_netns(int fd, struct err *err)
{
	const int type = ioctl(fd, NS_GET_NSTYPE);

	if (type < 0)
		return err_set(
			err, ERR_INVALID, "the descriptor in the call is not a namespace");
	if (type != CLONE_NEWNET)
		return err_set(err, ERR_INVALID,
			"the descriptor in the call is not a network namespace");
	return 0;
}

void attach_start(
	struct statd *s, struct rpc_call *call, const struct pod_attach *pod, int *netns_fd)
{
	static const struct goal_type type = {.is_urgent = true,
		.read = read_services,
		.choose = choose,
		.commit = commit,
		.undo = undo,
		.end = end};
	struct attach *at;
	struct goal *g;
	struct err err;

	if (check_netns(*netns_fd, &err) < 0) {
		rpc_reply_err(call, &err);
		return;
	}
	at = xcalloc(1, sizeof(*at));
	g = &at->goal;
	goal_init(g, &type, s, call,
		DUE(STEP_READ) | DUE(STEP_CHOOSE) | DUE(STEP_COMMIT) | DUE(STEP_UNDO));
	rec_copy(api_method_info(API_POD_ATTACH)->request, &at->pod, pod);
	at->netns_fd = take_fd(netns_fd);
	g->pod_ips = &at->pod.ips;
	g->sandbox = sandbox_get(&s->sandboxes, pod->sandbox_id);
	s->goals.n_attaches++;
	LL_PREPEND2(g->sandbox->attaches, g, next_of_sandbox);
	g->retry = (struct retry){.run = on_alarm};
	retry_in(&s->goals.retries, &g->retry, REPORT_WAIT_MS);
	enter_queues(at);
}
