/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A write names the UID and the version of the pod that it was made from, so it does nothing to a new
 * pod of the same name, or if our view is old. After a success or a conflict the server has a newer
 * version, and the pod waits until the watch reports that.
 *
 * If the same text has to be written again, another client undoes it. Such writes follow each other
 * more and more slowly, as do those that the server refuses.
 */
#include "operatord/annotation/writer.h"

#include <utlist.h>

#include "common/base/log.h"
#include "common/kube/objects/multus_selection.h"
#include "common/kube/objects/node_config.h"

#define MAX_CALLS  16
#define MAX_RUN_MS 20  /* then the watches and the election have their turn */
#define RENEWAL_MS 100 /* how often to look whether a late renewal of the Lease has succeeded */
#define REPEAT_MS  60000 /* a later write is no repetition; more than the longest backoff */

/* The pod's record may be freed during the call. */
struct annotation_call {
	struct annotation_writer *writer;
	char *uid, *version;
	uint64_t hash; /* of the text */
	struct kube_call *call;
	struct annotation_call *prev, *next;
};

JSON_MASK(answer_mask, {"kind", NULL});

static void annotation_call_free(struct annotation_call *call)
{
	struct annotation_writer *w = call->writer;
	struct annotation_pod *pod = HASH_GET(w->world->pods, call->uid);

	if (pod) {
		pod->is_writing = false;
		annotation_world_queue(w->world, pod);
	}
	DL_DELETE(w->calls, call);
	w->controller->n_calls--;
	free(call->uid);
	free(call->version);
	free(call);
}

static void note_success(struct annotation_pod *pod, uint64_t hash)
{
	const uint64_t now = now_ms();
	const bool is_repeated = hash == pod->written && now - pod->written_ms < REPEAT_MS;

	pod->repeats = is_repeated ? pod->repeats + 1 : 0;
	pod->repeat_ms = is_repeated ? now + kube_backoff_ms(pod->repeats - 1, 0) : 0;
	pod->written = hash;
	pod->written_ms = now;
	pod->refusals = 0;
}

static void note_failure(
	struct annotation_writer *w, struct annotation_pod *pod, const struct kube_error *error)
{
	if (controller_back_off(
		    w->controller, error, "cannot write a network-status; retrying"))
		return;
	log_record(pod->refusals == 0 ? LOG_WARN : LOG_DEBUG,
		FIELDS(F("pod", pod->uid), F("err", error->err.message)),
		"a network-status was refused; retrying");
	pod->retry_ms = now_ms() + kube_backoff_ms(pod->refusals++, error->retry_after_ms);
}

static void on_status_written(
	void *ctx, const struct kube_error *error, const json_t *answer UNUSED)
{
	struct annotation_call *call = ctx;
	struct annotation_writer *w = call->writer;
	struct annotation_pod *pod = HASH_GET(w->world->pods, call->uid);
	const bool is_conflict = error && (error->status == 404 || error->status == 409);

	w->n_succeeded += !error;
	w->n_conflicts += is_conflict;
	w->n_failed += error && !is_conflict;
	if (!error)
		w->controller->attempts = 0;
	if (pod && !error)
		note_success(pod, call->hash);
	if (pod && error && !is_conflict)
		note_failure(w, pod, error);
	else if (pod)
		pod->is_outdated = str_equal(pod->facts.version, call->version);
	annotation_call_free(call);
	controller_call_ended(w->controller);
}

static void start_status_write(struct annotation_writer *w, struct annotation_pod *pod,
	const char *text, uint64_t hash)
{
	const struct status_pod *facts = &pod->facts;
	cleanup_free char *path =
		kube_path("v1", facts->namespace, "pods", facts->name, "status");
	json_auto_t *patch = json_pack("{s{ss ss s{ss}}}", "metadata", "uid", pod->uid,
		"resourceVersion", facts->version, "annotations",
		facts->plugins ? REQUIRED_PLUGINS : NETWORK_STATUS, text);
	const struct kube_request request = {.method = "PATCH",
		.path = path,
		.query = "fieldManager=" OPERATOR_FIELD_MANAGER,
		.content_type = "application/merge-patch+json",
		.body = patch,
		.mask = &answer_mask};
	struct annotation_call *call = NEW(struct annotation_call, .writer = w,
		.uid = xstrdup(pod->uid), .version = xstrdup(facts->version), .hash = hash);

	DL_APPEND(w->calls, call);
	w->controller->n_calls++;
	pod->is_writing = true;
	call->call = kube_start(w->controller->kube, &request, on_status_written, call);
}

/* Returns when the pod is to be looked at again; UINT64_MAX: when something queues it. */
static uint64_t reconcile_pod(
	struct annotation_writer *w, struct annotation_pod *pod, uint64_t now)
{
	cleanup_free char *text = NULL;
	uint64_t hash;

	if (pod->is_writing || pod->is_outdated)
		return UINT64_MAX;
	if (now < pod->retry_ms)
		return pod->retry_ms;
	text = annotation_world_status(w->world, pod);
	if (!text)
		return UINT64_MAX;
	hash = hash_bytes_64(text, strlen(text));
	if (hash == pod->facts.status_hash)
		return UINT64_MAX;
	if (hash == pod->written && now < pod->repeat_ms)
		return pod->repeat_ms;
	start_status_write(w, pod, text, hash);
	return UINT64_MAX;
}

uint64_t annotation_writer_run(struct annotation_writer *w)
{
	const struct election *election = &w->controller->election;
	const uint64_t start = now_ms();
	struct annotation_pod *pod, *following;
	uint64_t next = UINT64_MAX;

	DL_FOREACH_SAFE(w->world->queue, pod, following)
	{
		const uint64_t now = now_ms();

		if (w->controller->n_calls >= MAX_CALLS || !election->held)
			return UINT64_MAX;
		if (!election_holds(election))
			return now + RENEWAL_MS;
		if (now >= pod->due_ms && now - start >= MAX_RUN_MS)
			return now;
		if (now >= pod->due_ms)
			pod->due_ms = reconcile_pod(w, pod, now);
		if (pod->due_ms == UINT64_MAX)
			annotation_world_dequeue(w->world, pod);
		next = MIN(next, pod->due_ms);
	}
	return next;
}

void annotation_writer_cancel(struct annotation_writer *w)
{
	while (w->calls) {
		kube_cancel(w->calls->call);
		annotation_call_free(w->calls);
	}
}
