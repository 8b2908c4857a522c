/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A Service is written in rounds:
 *
 *	dirty ─▶ plan ─▶ calls ─▶ the watch has reported their results ─▶ plan ─▶ nothing to do
 *
 * Without the wait for the watch a plan would create a slice a second time. That can still happen
 * after a lost answer or a change of the leader; the next plan then deletes one of the two. A change
 * or deletion names the version that it replaces, so it does nothing if our view is old.
 *
 * A round that has to write the same content again has failed, or another client undoes it. Such
 * rounds follow each other more and more slowly.
 */
#include "operatord/names/writer.h"

#include <inttypes.h>
#include <utlist.h>

#include "common/base/log.h"
#include "common/kube/kube_event.h"
#include "common/kube/objects/node_config.h"
#include "common/record/json_member.h"

#define MAX_CALLS       16 /* no round begins while so many are under way */
#define MAX_ROUND_CALLS 32
#define MAX_RUN_MS      20 /* of planning; then the watches and the election have their turn */
#define PACE_MS 100 /* between two rounds of a Service, so that changes are written together */
#define REPEAT_MS 60000 /* a later round is no repetition; more than the longest backoff */
#define REMIND_MS (UINT64_C(50) * 60000) /* the API server deletes an Event after an hour */
#define EVENT_RETRY_MS 30000

struct names_call {
	struct names_writer *writer;
	struct names_entry *entry;
	struct kube_call *call;
	char *deleted; /* the slice that it deletes, or NULL */
	struct names_call *prev, *next;
};

JSON_MASK(version_mask, {"resourceVersion", NULL});
JSON_MASK(answer_mask, {"metadata", &version_mask});

/* --- calls -------------------------------------------------------------------------------- */

static struct names_call *call_new(struct names_writer *w, struct names_entry *entry)
{
	struct names_call *call = NEW(struct names_call, .writer = w, .entry = entry);

	DL_APPEND(w->calls, call);
	w->controller->n_calls++;
	entry->n_calls++;
	return call;
}

static void call_free(struct names_call *call)
{
	struct names_writer *w = call->writer;

	DL_DELETE(w->calls, call);
	w->controller->n_calls--;
	call->entry->n_calls--;
	names_world_touch(w->world, call->entry);
	free(call->deleted);
	free(call);
}

static void call_end(struct names_call *call, enum names_target target, bool has_failed)
{
	struct names_writer *w = call->writer;

	w->counts[target].failed += has_failed;
	w->counts[target].succeeded += !has_failed;
	call_free(call);
	controller_call_ended(w->controller);
}

static void log_service(enum log_level level, const struct names_entry *entry,
	const char *message, const char *cause)
{
	cleanup_free char *name = xasprintf("%s/%s", entry->namespace->name, entry->name);

	log_record(level, FIELDS(F("service", name), F("err", cause)), "%s", message);
}

/* --- slices ------------------------------------------------------------------------------- */

static void slice_failed(struct names_call *call, const struct kube_error *error)
{
	struct names_writer *w = call->writer;
	struct names_entry *entry = call->entry;

	if (error->status == 404 || error->status == 409)
		return; /* the slice has changed, which the watch reports */
	if (controller_back_off(
		    w->controller, error, "cannot write an EndpointSlice; retrying"))
		return;
	log_service(LOG_DEBUG, entry, "an EndpointSlice was refused", error->err.message);
	/* the admission policy may not have seen a new annotation yet, so the first refusals are not reported */
	if (entry->repeats > 1 || entry->refusal) {
		str_replace(&entry->refusal, error->err.message);
		str_sanitize(entry->refusal);
	}
}

static void on_slice_written(void *ctx, const struct kube_error *error, const json_t *answer)
{
	struct names_call *call = ctx;
	struct names_entry *entry = call->entry;
	const uint64_t version = strtoull(
		text_at(json_object_get(answer, "metadata"), "resourceVersion"), NULL, 10);

	if (error)
		slice_failed(call, error);
	else if (call->deleted)
		names_world_forget_slice(call->writer->world, entry, call->deleted);
	else
		entry->expected = MAX(entry->expected, version);
	if (!error)
		call->writer->controller->attempts = 0;
	call_end(call, NAMES_TARGET_SLICE, error != NULL);
}

/* Annotations and finalizers of other clients stay. */
static json_t *encode_patch(const json_t *slice, const char *version)
{
	const json_t *metadata = json_object_get(slice, "metadata");

	return json_pack("[{ss ss ss} {ss ss sO} {ss ss sO} {ss ss sO} {ss ss sO}]", "op",
		"replace", "path", "/metadata/resourceVersion", "value", version, "op", "add",
		"path", "/metadata/labels", "value", json_object_get(metadata, "labels"), "op",
		"add", "path", "/metadata/ownerReferences", "value",
		json_object_get(metadata, "ownerReferences"), "op", "add", "path", "/ports",
		"value", json_object_get(slice, "ports"), "op", "add", "path", "/endpoints",
		"value", json_object_get(slice, "endpoints"));
}

static void start_slice_step(
	struct names_writer *w, struct names_entry *entry, const struct names_step *step)
{
	const char *name = step->slice ? step->slice->name : NULL;
	cleanup_free char *path = kube_path(
		"discovery.k8s.io/v1", entry->namespace->name, "endpointslices", name, NULL);
	cleanup_free char *version =
		xasprintf("%" PRIu64, step->slice ? step->slice->version : 0);
	struct kube_request request = {.method = "POST",
		.path = path,
		.query = "fieldManager=" OPERATOR_FIELD_MANAGER,
		.mask = &answer_mask};
	struct names_call *call = call_new(w, entry);
	json_auto_t *slice = NULL, *patch = NULL;

	if (step->n_members == 0) {
		call->deleted = xstrdup_opt(name);
		call->call = kube_delete(
			w->controller->kube, path, NULL, version, on_slice_written, call);
		return;
	}
	request.body = slice = names_step_encode(step, entry->service);
	if (step->slice) {
		request.method = "PATCH";
		request.content_type = "application/json-patch+json";
		patch = encode_patch(slice, version);
		request.body = patch;
	}
	call->call = kube_start(w->controller->kube, &request, on_slice_written, call);
}

/* Returns without writing if the round is a repetition that has to wait. */
static void start_round(struct names_writer *w, struct names_entry *entry,
	const struct names_plan *plan, uint64_t now)
{
	const bool is_repeated =
		plan->wanted == entry->written && now - entry->written_ms < REPEAT_MS;
	const size_t n = MIN(plan->n, MAX_ROUND_CALLS);

	if (is_repeated && entry->repeats > 0 && now < entry->repeat_ms) {
		entry->due_ms = entry->repeat_ms;
		return;
	}
	for (size_t i = 0; i < n; i++)
		start_slice_step(w, entry, &plan->v[i]);
	/* fewer steps than before: the last round has done a part */
	entry->repeats = is_repeated && plan->n >= entry->n_steps ? entry->repeats + 1 : 0;
	entry->repeat_ms =
		now + kube_backoff_ms(entry->repeats > 0 ? entry->repeats - 1 : 0, 0);
	entry->n_steps = plan->n;
	entry->written = plan->wanted;
	entry->written_ms = now;
}

/* --- Events ------------------------------------------------------------------------------- */

static void on_reported(void *ctx, const struct kube_error *error, const json_t *answer UNUSED)
{
	struct names_call *call = ctx;

	if (error) {
		log_service(LOG_DEBUG, call->entry, "an Event was refused", error->err.message);
		call->entry->remind_ms = now_ms() + EVENT_RETRY_MS;
	}
	call_end(call, NAMES_TARGET_EVENT, error != NULL);
}

static void send_report(struct names_writer *w, struct names_entry *entry, bool is_warning,
	const char *reason, const char *note)
{
	const struct event event = {.api_version = "v1",
		.kind = "Service",
		.namespace = entry->namespace->name,
		.name = entry->name,
		.uid = entry->service->uid,
		.is_warning = is_warning,
		.controller = OPERATOR_FIELD_MANAGER,
		.instance = w->controller->election.identity,
		.reason = reason,
		.action = "Reconcile",
		.note = note};
	struct names_call *call = call_new(w, entry);

	if (is_warning)
		log_service(LOG_WARN, entry, "a Service has a problem", note);
	call->call = event_send(w->controller->kube, &event, on_reported, call);
}

struct problem {
	const char *reason, *note; /* NULL: there is none */
	const char *key;           /* the same while the problem is; a note may name any pod */
};

static struct problem problem_of(
	const struct names_entry *entry, const struct endpoints *endpoints)
{
	const struct names_service *service = entry->service;

	if (service->mistake)
		return (struct problem){
			service->is_valid ? "UnknownAnnotation" : "InvalidService",
			service->mistake, service->mistake};
	if (entry->refusal)
		return (struct problem){"EndpointSliceRefused", entry->refusal, ""};
	return (struct problem){endpoints->reason, endpoints->note, service->network};
}

/* A problem is reported once, and again before its Event expires. */
static void report(struct names_writer *w, struct names_entry *entry,
	const struct endpoints *endpoints, bool is_written, uint64_t now)
{
	const struct problem problem = problem_of(entry, endpoints);
	cleanup_free char *key = NULL;
	uint64_t hash;

	entry->has_problem = problem.reason != NULL;
	if (!problem.reason) {
		if (entry->reported != 0 && is_written && endpoints->n > 0) {
			send_report(w, entry, false, "Published",
				"the EndpointSlices have the addresses of the selected pods");
			entry->reported = 0;
		}
		return;
	}
	key = xasprintf("%s %s", problem.reason, problem.key);
	hash = hash_bytes_64(key, strlen(key)) | 1;
	if (hash != entry->reported || now >= entry->remind_ms) {
		send_report(w, entry, true, problem.reason, problem.note);
		entry->reported = hash;
		entry->remind_ms = now + REMIND_MS;
	}
	entry->due_ms = MIN(entry->due_ms, entry->remind_ms);
}

/* --- the queue ---------------------------------------------------------------------------- */

static void reconcile(struct names_writer *w, struct names_entry *entry, uint64_t now)
{
	const struct names_namespace *ns = entry->namespace;
	struct endpoints endpoints;
	struct names_plan plan;

	entry->is_dirty = entry->has_problem = false;
	entry->due_ms = UINT64_MAX;
	endpoints_init(&endpoints, entry->service, ns->pods, ns->claims);
	names_plan_init(&plan, entry->service, &endpoints, entry->slices);
	entry->n_endpoints = endpoints.n;
	if (plan.n > 0)
		start_round(w, entry, &plan, now);
	else
		free(take_ptr(entry->refusal));
	if (entry->service)
		report(w, entry, &endpoints, plan.n == 0, now);
	names_plan_fini(&plan);
	endpoints_fini(&endpoints);
}

/* When the entry can be planned next; UINT64_MAX: after an event or the end of a call. */
static uint64_t turn_of(const struct names_writer *w, const struct names_entry *entry)
{
	if (entry->n_calls > 0 || entry->expected > w->world->slices_version)
		return UINT64_MAX;
	return entry->is_dirty ? entry->written_ms + PACE_MS : entry->due_ms;
}

uint64_t names_writer_run(struct names_writer *w)
{
	const uint64_t start = now_ms();
	struct names_entry *entry, *following;
	uint64_t next = UINT64_MAX;

	DL_FOREACH_SAFE(w->world->queue, entry, following)
	{
		const uint64_t now = now_ms();

		if (turn_of(w, entry) > now) {
			next = MIN(next, turn_of(w, entry));
			continue;
		}
		if (w->controller->n_calls >= MAX_CALLS || !w->controller->election.held)
			return UINT64_MAX;
		if (!election_holds(&w->controller->election))
			return now + PACE_MS; /* a late renewal ends this without a callback */
		if (now - start >= MAX_RUN_MS)
			return now;
		reconcile(w, entry, now);
		/* the end of a call queues it again, behind the Services that wait */
		if (entry->n_calls > 0 || entry->due_ms == UINT64_MAX)
			names_world_dequeue(w->world, entry);
		else
			next = MIN(next, entry->due_ms);
	}
	return next;
}

void names_writer_cancel(struct names_writer *w)
{
	while (w->calls) {
		kube_cancel(w->calls->call);
		call_free(w->calls);
	}
}
