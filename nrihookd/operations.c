/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each event becomes an operation in the queue of its sandbox (pods.h), and the first of a
 * queue is under way: with statd, or waiting for the next try, because statd is away, or has just lost
 * a manager. Different sandboxes do not wait for each other.
 *
 * Silence is the one answer that must not happen: a runtime that waits in vain closes the
 * connection and starts the pod without its devices. So each event is answered a little before
 * its budget is spent, with what is known then, also when it still waits in a queue. The work
 * goes on after that. An attach or a detach that statd is working on is answered with success and
 * completes in the background.
 *
 * The devices of a pod are checked twice: when its sandbox starts, and for each of its containers
 * (answer.h has which of them are refused). For a container an attach is tried once more. It holds up
 * every container of the node, so one whose sandbox is known to have all its devices passes at once.
 *
 * A container that was given a claim of ours (claims.h) passes when statd has confirmed
 * that the claim's devices are in its sandbox, whatever else is known of the pod. statd gets
 * the names of the claims, and so answers for a claim that another pod has.
 *
 * A pod whose names are none of Kubernetes' has no claim and is answered at once. So is one that the
 * node's own record (record.h) does not name, at every event, unless statd was asked to attach to it
 * before, or must compare it with its annotation of Multus. For all others statd is asked; while it cannot be, what it has not answered yet counts as
 * a no. Nothing is attached to a sandbox of the host's network. It never waits, for our own pod may be
 * one, unless the record names its pod or a container was given a claim: then it is refused if a
 * device was to be moved into it.
 *
 * A namespace is opened for a call and closed when the call has been sent: an open one would
 * keep alive what the runtime has removed.
 */
#include "nrihookd/operations.h"

#include <string.h>
#include <utlist.h>

#include "common/base/util.h"
#include "nrihookd/claims.h"

#define RETRY_MS 20
#define TRY_MS   1800 /* for which an operation is repeated, unless the runtime sets its time */
#define LATE_AT_ONCE 16 /* each has a descriptor in flight, which the kernel counts */

/* The steps of an operation, in their order. */
static void run_queue(struct operations *o, struct pod_op *first);
static bool attempt(struct operations *o, struct pod_op *op);
[[nodiscard]] static int decide(const struct operations *o, const struct pod_op *op, uint64_t now, struct err *err);
static bool attempt_attach(struct operations *o, struct pod_op *op);
static void call_detach(struct operations *o, struct pod_op *op);
static void end_call(struct operations *o, struct pod_op *op, const struct err *err, int64_t devices);
static void finish(struct operations *o, struct pod_op *op, const struct err *err, int64_t devices);
static void arm(struct operations *o);

static bool is_stopping(const struct operations *o)
{
	return o->on_idle != NULL;
}

static bool is_attach(enum pod_op_kind kind)
{
	return kind == POD_OP_RUN || kind == POD_OP_LATE || kind == POD_OP_CREATE;
}

void operations_start(struct operations *o, struct pod_op *op)
{
	op->operations = o;
	if (is_attach(op->kind))
		op->give_up_ms = op->answer_by_ms;
	if (op == op->pod->ops)
		run_queue(o, op);
	arm(o);
}

/* Carries out a sandbox's operations until one has to wait. first may be NULL. */
static void run_queue(struct operations *o, struct pod_op *first)
{
	while (first && attempt(o, first))
		first = pods_op_done(&o->pods, first);
}

/* --- trying ------------------------------------------------------------------------------- */

/* Whether another sandbox of the pod has started since: the devices are that one's. */
static bool is_overtaken(const struct pod_op *op)
{
	const struct pod *other;

	for (other = op->pod->twin; other != op->pod; other = other->twin)
		if (other->live && other->started > op->begun)
			return true;
	return false;
}

/* Whether nothing waits for the operation, and it is in the way: of this process's stop, or of the detach that ends an
 * attach. */
static bool is_left_to_statd(const struct operations *o, const struct pod_op *op)
{
	const struct pod_op *later = op->next;

	if (op->answer_by_ms)
		return false;
	while (later && is_attach(later->kind))
		later = later->next;
	return is_stopping(o) || (is_attach(op->kind) && later);
}

/* A late attach is of no use to a sandbox that has stopped, and nobody waits for it. One that
 * was overtaken is asked for again, in case that the other sandbox is refused. */
static bool is_moot(struct operations *o, const struct pod_op *op)
{
	if (is_left_to_statd(o, op))
		return true;
	if (op->kind != POD_OP_LATE)
		return false;
	if (!op->pod->live)
		return true;
	if (!is_overtaken(op))
		return false;
	o->on_unsettled(o->unsettled_ctx);
	return true;
}

/* Late attaches are a few at a time, but those that hold up a container do not wait. */
static bool awaits_its_turn(const struct operations *o, const struct pod_op *op)
{
	return op->kind == POD_OP_LATE && o->late_calls >= LATE_AT_ONCE && !op->next;
}

/* Settles how long it will be tried. */
static void begin(struct pod_op *op, uint64_t now)
{
	if (op->kind == POD_OP_STOP || op->kind == POD_OP_REMOVE)
		op->pod->live = false;
	if (op->kind == POD_OP_REMOVE)
		op->pod->known = false;
	if (!op->give_up_ms)
		op->give_up_ms = now + TRY_MS;
}

/* There is no statd to ask. Negative when it has been away for so long that waiting for it
 * would only hold up the runtime, which waits for one plugin's answer at a time. */
static int await_statd(const struct operations *o, struct pod_op *op)
{
	const bool is_known = op->pod->involved || op->pod->devices != DEVICES_UNKNOWN;
	cleanup_free char *claims = NULL;

	(void)statd_client_missing(o->statd, &op->err);
	if (op->claims.n) {
		claims = claims_format(&op->claims);
		(void)err_locate(&op->err, "checking the devices of %s", claims);
	} else if (is_attach(op->kind) && !is_known) {
		(void)err_locate(&op->err, "checking whether the pod has devices");
	}
	return now_ms() - o->statd->lost_ms > STATD_RESTART_MS ? -1 : 0;
}

/* Begins or tries again. True when the operation is finished; else a call is under way, or
 * retry_ms is the time of the next try. */
static bool attempt(struct operations *o, struct pod_op *op)
{
	const uint64_t now = now_ms();
	struct err err = ERR_INIT;
	int decided;

	op->retry_ms = now + RETRY_MS;
	if (is_moot(o, op))
		return true;
	if (awaits_its_turn(o, op)) {
		op->retry_ms = 0;
		pods_park(&o->pods, op->pod, true);
		return false;
	}
	begin(op, now);
	decided = decide(o, op, now, &err);
	if (decided != 0) {
		finish(o, op, decided < 0 ? &err : NULL, 0);
		return true;
	}
	if (!statd_client_conn(o->statd)) {
		if (await_statd(o, op) == 0)
			return false;
		finish(o, op, &op->err, 0);
		return true;
	}
	if (is_attach(op->kind))
		return attempt_attach(o, op);
	call_detach(o, op);
	return false;
}

/* --- what is known without statd ---------------------------------------------------------- */

/* Whether the node's record has no claim of the pod, and nothing contradicts that. */
static bool is_without_claim(const struct operations *o, struct pod *pod)
{
	enum record_answer answer;

	if (pod->involved || pod->networks)
		return false;
	answer = record_find(o->record, pod->uid);
	pod->involved = answer == RECORD_HAS;
	return answer == RECORD_HAS_NOT;
}

/* Whether there is nothing to do. */
static bool is_known_done(const struct operations *o, const struct pod_op *op)
{
	struct pod *pod = op->pod;

	if (op->kind == POD_OP_LATE || !strlist_has_all(&pod->claims, &op->claims))
		return false;
	if (op->kind == POD_OP_CREATE && pod->devices == DEVICES_IN_PLACE)
		return true;
	if (!is_without_claim(o, pod))
		return false;
	pod->devices = DEVICES_IN_PLACE;
	return true;
}

/* Whether a pod that may be on the host's network is known to have a claim of ours. */
static bool host_network_matters(const struct operations *o, const struct pod_op *op)
{
	if (!is_attach(op->kind) && !op->pod->lacks_netns)
		return false;
	return !strlist_has_all(&op->pod->claims, &op->claims) || record_find(o->record, op->pod->uid) == RECORD_HAS;
}

/* Positive when nothing is to be done, 0 when statd is needed; negative and err when there is
 * no use in that. */
static int decide(const struct operations *o, const struct pod_op *op, uint64_t now, struct err *err)
{
	const struct pod *pod = op->pod;

	if (pod->host_network && !host_network_matters(o, op))
		return 1;
	if (op->kind == POD_OP_CREATE && !pod->live)
		return err_set(err, ERR_CONFLICT, "the sandbox has stopped");
	if (is_known_done(o, op))
		return 1;
	if (now < op->give_up_ms)
		return 0;
	*err = op->err;
	if (err->kind == ERR_NONE)
		(void)err_set(err, ERR_DEADLINE, "its time was up before it began");
	return -1;
}

/* --- calls to statd ----------------------------------------------------------------------- */

static void call_statd(struct operations *o, struct pod_op *op, enum api_method method,
	const void *request, const int *netns_fd, rpc_done_cb *done)
{
	const uint64_t now = now_ms(), left_ms = op->give_up_ms > now ? op->give_up_ms - now : 1;

	/* an attach or a detach that has begun has the time of its method */
	op->call = rpc_start(o->loop, statd_client_conn(o->statd), method, request, netns_fd,
		method == API_POD_CHECK ? left_ms : 0, done, op);
}

/* Whether statd has decided, and not only failed to answer. */
static bool is_decision(const struct err *err)
{
	return err->kind != ERR_UNAVAILABLE && err->kind != ERR_DEADLINE;
}

static void in_place(const struct pod_op *op)
{
	op->pod->devices = DEVICES_IN_PLACE;
	free(take_ptr(op->pod->networks));
	claims_add(&op->pod->claims, &op->claims);
}

/* What was in place still is if it is about a claim that is new to the sandbox. */
static void not_in_place(const struct pod_op *op)
{
	if (op->pod->devices != DEVICES_IN_PLACE || op->claims.n == 0)
		op->pod->devices = DEVICES_MISSING;
}

[[nodiscard]] static int open_netns(const struct operations *o, const struct pod *pod, struct err *err)
{
	if (pod->lacks_netns)
		return err_set(err, ERR_INVALID,
			"the runtime does not say which network namespace the sandbox has; delete the pod, so that it gets a new sandbox");
	if (pod->host_network)
		return err_set(err, ERR_INVALID,
			"the pod is on the host's network (hostNetwork: true), and a claimed device cannot be moved into it");
	return pod_netns_open(o->netns, pod->netns_path, err);
}

static void call_attach(struct operations *o, struct pod_op *op, int netns_fd, rpc_done_cb *done)
{
	const char *path = op->pod->netns_path;
	const bool is_sealed = op->pod->has_own_stack && !(op->kind == POD_OP_RUN && o->answers.is_early);
	struct pod_attach request = {
		.pod_uid = op->pod->uid,
		.sandbox_id = op->pod->sandbox_id,
		.pod_name = op->pod->name,
		.pod_namespace = op->pod->namespace,
		.claims = op->claims,
		.netns_path = strlen(path) <= NETNS_PATH_MAX && utf8_valid(path, strlen(path)) ? path : NULL,
		.sealed = {is_sealed, is_sealed},
		.networks = is_attach(op->kind) ? op->pod->networks : NULL,
		.is_older = {.v = true, .set = op->pod->networks && !op->pod->started},
	};

	if (op->kind == POD_OP_LATE)
		o->late_calls++;
	op->pod->involved = true;
	pods_ips(op->pod, &request.ips);
	call_statd(o, op, API_POD_ATTACH, &request, &netns_fd, done);
	strlist_fini(&request.ips);
}

static void on_attached(void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	const struct pod_attach_result *attached = result;
	struct pod_op *op = ctx;

	if (!err) {
		in_place(op);
		claims_add(&op->pod->claims, &attached->claims);
	} else if (is_decision(err)) {
		not_in_place(op);
	}
	end_call(op->operations, op, err, attached ? attached->devices.v : 0);
}

/* The sandbox's namespace does not open, for the reason in op->err. That stops the pod only if
 * it has devices: else a mount that is missing would stop every pod of the node. */
static void on_checked(void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	const struct pod_check_result *devices = result;
	struct pod_op *op = ctx;

	if (!err && devices->there.v < devices->wanted.v) {
		not_in_place(op);
		err = &op->err;
	} else if (!err) {
		in_place(op);
	}
	end_call(op->operations, op, err, 0);
}

/* As attempt(). */
static bool attempt_attach(struct operations *o, struct pod_op *op)
{
	const struct pod_ref request = {
		.pod_uid = op->pod->uid, .sandbox_id = op->pod->sandbox_id, .claims = op->claims};
	struct err err = ERR_INIT;
	cleanup_close int fd = open_netns(o, op->pod, &err);

	if (fd >= 0) {
		call_attach(o, op, fd, on_attached);
		return false;
	}
	if (op->kind != POD_OP_LATE) {
		op->err = err;
		op->pod->involved = true;
		call_statd(o, op, API_POD_CHECK, &request, NULL, on_checked);
		return false;
	}
	/* it may have ended in the meantime, and its namespace with it */
	if (err.kind != ERR_NOT_FOUND)
		finish(o, op, &err, 0);
	return true;
}

static void on_handed_over(
	void *ctx, const struct err *err, const void *result UNUSED, int *fds UNUSED)
{
	struct pod_op *op = ctx;
	const struct err first = op->err;

	/* statd keeps the namespace of an attach that takes too long, too */
	if (!err || (err->kind == ERR_DEADLINE && statd_client_conn(op->operations->statd)))
		call_detach(op->operations, op);
	else
		end_call(op->operations, op, is_decision(err) ? &first : err, 0);
}

/* A statd that was started after the sandbox began to end does not know its namespace, and while the
 * namespace exists no device returns to the host by itself. An attach hands the namespace over; the
 * detach that follows it has one. */
static bool hand_over(struct operations *o, struct pod_op *op, const struct err *err)
{
	cleanup_close int fd = -1;
	struct err ignored;

	if (op->kind != POD_OP_STOP || op->handed_over || err->kind != ERR_BUSY ||
		!statd_client_conn(o->statd))
		return false;
	fd = open_netns(o, op->pod, &ignored);
	if (fd < 0)
		return false;
	op->handed_over = true;
	op->err = *err;
	call_attach(o, op, fd, on_handed_over);
	return true;
}

static void on_detached(
	void *ctx, const struct err *err, const void *result UNUSED, int *fds UNUSED)
{
	struct pod_op *op = ctx;

	if (!err || !hand_over(op->operations, op, err))
		end_call(op->operations, op, err, 0);
}

static void call_detach(struct operations *o, struct pod_op *op)
{
	const struct pod_detach request = {.pod_uid = op->pod->uid, .sandbox_id = op->pod->sandbox_id,
		.is_early = {true, true}};

	call_statd(o, op, API_POD_DETACH, &request, NULL, on_detached);
}

/* --- the end of an operation -------------------------------------------------------------- */

static void forget_call(struct operations *o, struct pod_op *op)
{
	op->call = NULL;
	if (op->kind == POD_OP_LATE)
		o->late_calls--;
}

static void end_call(struct operations *o, struct pod_op *op, const struct err *err, int64_t devices)
{
	const uint64_t retry_ms = now_ms() + RETRY_MS;

	forget_call(o, op);
	/* in a moment it may be available again: statd or a manager restarts */
	if (err && err->kind == ERR_UNAVAILABLE && retry_ms < op->give_up_ms) {
		op->err = *err;
		op->retry_ms = retry_ms;
		op->handed_over = false;
	} else {
		finish(o, op, err, devices);
		run_queue(o, pods_op_done(&o->pods, op));
	}
	arm(o);
}

/* Reports how it ended. The caller takes it out of the queue. */
static void finish(struct operations *o, struct pod_op *op, const struct err *err, int64_t devices)
{
	/* the runtime takes a sandbox down whose start has failed */
	if (err && op->kind == POD_OP_RUN && !op->stands && answer_has_failure(&o->answers, op->kind))
		op->pod->live = false;
	if (err && op->kind == POD_OP_LATE && !is_decision(err))
		o->on_unsettled(o->unsettled_ctx);
	answer(&o->answers, op, err);
	answer_log(&o->answers, op, err, devices);
}

/* --- the clock ---------------------------------------------------------------------------- */

static bool may_unpark(const struct operations *o)
{
	return o->pods.parked && (o->late_calls < LATE_AT_ONCE || is_stopping(o));
}

static void on_clock(uv_timer_t *timer)
{
	struct operations *o = timer->data;
	const uint64_t now = now_ms();
	struct pod *pod, *tmp;
	struct pod_op *op;

	while (may_unpark(o)) {
		pod = o->pods.parked;
		pods_park(&o->pods, pod, false);
		run_queue(o, pod->ops);
	}
	if (is_stopping(o) && !o->pods.busy) {
		o->on_idle(o->idle_ctx);
		return;
	}
	DL_FOREACH_SAFE(o->pods.busy, pod, tmp)
	{
		DL_FOREACH(pod->ops, op)
		{
			answer_when_due(&o->answers, op, now);
		}
		/* statd completes the call alone */
		if (pod->ops->call && is_left_to_statd(o, pod->ops)) {
			rpc_cancel(pod->ops->call);
			forget_call(o, pod->ops);
			pod->ops->retry_ms = now;
		}
		if (!pod->ops->call && now >= pod->ops->retry_ms)
			run_queue(o, pod->ops);
	}
	arm(o);
}

/* Sets the clock to what is due next; while there is nothing, it does not run. */
static void arm(struct operations *o)
{
	const uint64_t now = now_ms();
	uint64_t next = (is_stopping(o) && !o->pods.busy) || may_unpark(o) ? now : UINT64_MAX;
	const struct pod *pod;
	const struct pod_op *op;

	DL_FOREACH(o->pods.busy, pod)
	{
		DL_FOREACH(pod->ops, op)
		{
			if (op->answer_by_ms)
				next = MIN(next, op->answer_by_ms);
		}
		if (!pod->ops->call)
			next = MIN(next, pod->ops->retry_ms);
		else if (is_left_to_statd(o, pod->ops))
			next = now;
	}
	if (next == UINT64_MAX)
		(void)uv_timer_stop(&o->clock);
	else
		(void)uv_timer_start(&o->clock, on_clock, next > now ? next - now : 0, 0);
}

/* --- start and stop ----------------------------------------------------------------------- */

void operations_init(struct operations *o, uv_loop_t *loop, struct statd_client *statd,
	const struct pod_netns *netns, struct record *record, struct answers answers)
{
	*o = (struct operations){
		.loop = loop,
		.statd = statd,
		.netns = netns,
		.record = record,
		.answers = answers,
	};
	(void)uv_timer_init(loop, &o->clock);
	o->clock.data = o;
}

void operations_stop(struct operations *o, void (*on_idle)(void *ctx), void *ctx)
{
	o->on_idle = on_idle;
	o->idle_ctx = ctx;
	(void)uv_timer_start(&o->clock, on_clock, 0, 0);
}

void operations_close(struct operations *o)
{
	uv_close((uv_handle_t *)&o->clock, NULL);
	pods_fini(&o->pods);
}
