/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An error stops a pod, so whether the runtime learns of one decides what happens to pods whose devices
 * cannot be attached:
 *
 *                                    sandbox    containers
 *	as a rule                       refused    refused
 *	the runtime leaks (release.h)   stands     refused
 *	--on-attach-failure=log         stands     run
 *
 * An attach that is only slow is no failure: the sandbox stands with every runtime, and its containers are refused until
 * the attach has ended. To refuse the sandbox would undo the work, and each new try would take as long.
 *
 * What the runtime does not learn is in the log, with what becomes of the pod.
 */
#include "nrihookd/answer.h"

#include "common/base/log.h"
#include "nrihookd/release.h"

/* For our answer to arrive, and for a loop that is late: an answer that misses the runtime's time
 * lets a pod start without its devices. 150 ms were not enough on a node with six times as much
 * to run as it has processors. */
#define MARGIN_MS 400

/* What becomes of the pod when an operation fails: the runtime learns of it; it does not, and the
 * containers are refused; --on-attach-failure=log. */
static const struct {
	const char *name, *refused, *deferred, *ignored;
} kinds[] = {
	[POD_OP_RUN] = {"attach", ": the sandbox is refused",
		": the sandbox stands, its containers are refused", ": the pod runs without its devices"},
	[POD_OP_CREATE] = {"attach", ": the container is refused", "",
		": the container runs without the pod's devices"},
	[POD_OP_LATE] = {"late attach", "", ": the pod runs without its devices",
		": the pod runs without its devices"},
	[POD_OP_STOP] = {"detach", ": tried again when the sandbox is removed", "", ""},
	[POD_OP_REMOVE] = {"detach", "", ": tried again when the claim is unprepared",
		": tried again when the claim is unprepared"},
};

static const char *consequence(const struct answers *a, enum pod_op_kind kind, bool stands)
{
	if (answer_has_failure(a, kind) && !stands)
		return kinds[kind].refused;
	return a->log_only ? kinds[kind].ignored : kinds[kind].deferred;
}

/* --- the runtime -------------------------------------------------------------------------- */

void answer_configured(struct answers *a, const char *name, const char *version)
{
	const char *what = "its sandbox is refused, and its containers";

	a->is_early = release_asks_before_start(name, version);
	a->defer = release_leaks_refused(name, version);
	if (a->log_only)
		what = "it runs without them, as --on-attach-failure says";
	else if (a->defer)
		what = "its sandbox stands and its containers are refused, because this runtime does not clean up after a sandbox that is refused";
	LOG(INFO, FIELDS(F("runtime", name), F("version", version)),
		"when the devices of a pod cannot be attached, %s", what);
}

bool answer_has_failure(const struct answers *a, enum pod_op_kind kind)
{
	switch (kind) {
	case POD_OP_RUN: return !a->log_only && !a->defer;
	case POD_OP_CREATE: return !a->log_only;
	case POD_OP_STOP: return true;
	case POD_OP_REMOVE: /* the last event of a sandbox: no runtime does anything about it */
	case POD_OP_LATE: break;
	}
	return false;
}

uint64_t answer_within_ms(uint64_t budget_ms)
{
	return MAX(budget_ms / 2, budget_ms > MARGIN_MS ? budget_ms - MARGIN_MS : 0);
}

void answer(struct answers *a, struct pod_op *op, const struct err *err)
{
	const struct pod *pod = op->pod;
	const char *what = kinds[op->kind].name;
	struct err sent;

	if (!op->answer_by_ms)
		return;
	op->answer_by_ms = 0;
	if (!err || !answer_has_failure(a, op->kind)) {
		runtime_reply(a->runtime, op->ticket, NULL);
		return;
	}
	sent = *err;
	if (pod->name && pod->namespace)
		(void)err_locate(&sent, "%s of the devices of pod %s/%s", what, pod->namespace, pod->name);
	else
		(void)err_locate(&sent, "%s of the devices of pod %s", what, pod->uid);
	runtime_reply(a->runtime, op->ticket, &sent);
}

/* A driver may take seconds to release a device. statd holds the namespace until then, so the runtime
 * need not keep it. */
static bool is_detaching(const struct pod_op *op)
{
	return op->kind == POD_OP_STOP && op->call && op->err.kind == ERR_NONE;
}

static bool is_attaching(const struct pod_op *op)
{
	return op->kind != POD_OP_STOP && op->kind != POD_OP_REMOVE && op->call && op->err.kind == ERR_NONE;
}

void answer_when_due(struct answers *a, struct pod_op *op, uint64_t now)
{
	/* one that waits reports the trouble of the one that it waits for */
	struct err err = op->err.kind != ERR_NONE ? op->err : op->pod->ops->err;

	if (!op->answer_by_ms || now < op->answer_by_ms)
		return;
	if (is_detaching(op)) {
		LOG(WARN, POD_FIELDS(op->pod, ""),
			"the detach takes longer than the runtime waits; it goes on while the sandbox ends");
		answer(a, op, NULL);
		return;
	}
	/* a sandbox with a network stack of its own would start without the interfaces that come later */
	if (op->kind == POD_OP_RUN && is_attaching(op) && !op->pod->has_own_stack) {
		LOG(WARN, POD_FIELDS(op->pod, ""), "the attach takes longer than the runtime waits; it goes on%s",
			a->log_only ? "" : ", and the pod's containers wait for it");
		op->stands = true;
		answer(a, op, NULL);
		return;
	}
	if (err.kind == ERR_NONE)
		(void)err_set(&err, ERR_DEADLINE, "it is not done within the runtime's time%s",
			op->kind == POD_OP_CREATE && is_attaching(op->pod->ops)
				? "; it goes on, and the container starts at the kubelet's next try after that"
				: "");
	answer(a, op, &err);
}

void answer_not_taken(struct answers *a, enum pod_op_kind kind, const struct nri_pod *reported,
	uint64_t ticket, const struct err *err)
{
	LOG(ERROR, FIELDS(F("pod", reported->uid), F("err", err->message)),
		"an event of the runtime's is not taken%s", consequence(a, kind, false));
	runtime_reply(a->runtime, ticket, answer_has_failure(a, kind) ? err : NULL);
}

/* --- the log ------------------------------------------------------------------------------ */

void answer_log(
	const struct answers *a, const struct pod_op *op, const struct err *err, int64_t devices)
{
	const char *what = kinds[op->kind].name;
	const bool is_detach = op->kind == POD_OP_STOP || op->kind == POD_OP_REMOVE;

	if (err)
		log_record(is_detach ? log_level_of(err) : LOG_ERROR, POD_FIELDS(op->pod, err->message),
			"%s failed%s", what, consequence(a, op->kind, op->stands));
	else if (devices > 0)
		LOG(INFO, POD_FIELDS(op->pod, ""), "%s: %lld device%s", what, (long long)devices,
			plural((size_t)devices));
	else
		LOG(DEBUG, POD_FIELDS(op->pod, ""), "%s: done", what);
}
