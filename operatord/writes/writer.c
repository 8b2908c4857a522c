/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/writes/writer.h"

#include <assert.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/kube/kube_event.h"
#include "common/kube/objects/own_fields.h"
#include "operatord/writes/ledger_calls.h"
#include "operatord/status/rollout.h"
#include "operatord/status/status.h"
#include "operatord/world/fallback.h"

#define MAX_WRITES 16   /* at once */
#define COUNTS_PACE_MS 5000 /* for the counts of networks, which change with every pod */
#define COUNTS_IDLE_FACTOR 200 /* recounting takes at most 1/200 of the time */
#define MAX_EVENTS 20   /* in five minutes */
/* The server refuses a field that its CRD lacks. Otherwise a node would get its pools without their filters. */
#define STRICT MANAGED "&fieldValidation=Strict"

/* --- failures ----------------------------------------------------------------------------- */

static void failed(struct writer *w, struct write *write, const char *name,
	const struct kube_error *error)
{
	cleanup_free char *message = xasprintf("cannot write %s; retrying", name);
	const uint64_t now = now_ms();

	/* an object that has changed or is gone: the watch reports it */
	if (error->status != 409 && error->status != 404)
		kube_log_retry(w->kube, error, message);
	if (!write_failure_is_general(error))
		write->not_before_ms = now + kube_backoff_ms(write->attempts++,
			error->retry_after_ms);
	else if (now >= w->not_before_ms) /* else it is one of several that failed together */
		w->not_before_ms = now + kube_backoff_ms(w->attempts++, error->retry_after_ms);
}

/* After a write: known is the version that the watch has reported. */
static void expect(struct write *write, const json_t *answer, const char *part, uint64_t known)
{
	const uint64_t version = version_of(answer);

	write->expected = version > known ? version : 0;
	write->sent = write->sending;
	write->stored = json_hash(json_object_get(answer, part));
}

/* --- what was not made by us -------------------------------------------------------------- */

static void send_event(struct writer *w, const struct row *row, const char *reason,
	const char *note)
{
	const struct event event = {.api_version = CILIUM_VERSION, .kind = NODE_KIND, .name = row->name,
		.uid = row->uid, .is_warning = true, .reason = reason, .action = "Reconcile", .note = note,
		.controller = OPERATOR_FIELD_MANAGER, .instance = w->election->identity};

	if (++w->n_events <= MAX_EVENTS)
		event_enqueue(w->kube, &event);
}

static const char *note_of(const struct row *row)
{
	if (row->write.step != STEP_DELETE)
		return "replaced a NodeConfig that the operator had not made: a ClusterConfig selects its node";
	if (row->owner)
		return "deleted a NodeConfig that the operator had not made, to make it anew: the API server allows no change of vfCount";
	return "deleted a NodeConfig that the operator had not made: no ClusterConfig selects its node";
}

static void report_step(struct writer *w, const struct row *row)
{
	const struct write *write = &row->write;
	const bool is_deletion = write->step == STEP_DELETE;

	if (is_deletion && row->is_off) {
		LOG(INFO, FIELDS(F("node", row->name)), "the node is declared off: deleted its NodeConfig to free its addresses");
	} else if (write->is_repair && write->step == STEP_REPLACE) {
		LOG(INFO, FIELDS(F("node", row->name)), "the NodeConfig was changed by another client; restored");
	} else if (write->is_foreign && write->step != STEP_CREATE && write->step != STEP_ADDRESSES) {
		LOG(WARN, FIELDS(F("node", row->name)), "%s", note_of(row));
		send_event(w, row, is_deletion ? "Deleted" : "Replaced", note_of(row));
	} else {
		LOG(DEBUG, FIELDS(F("node", row->name)), "NodeConfig %s",
			is_deletion ? "deleted" : write->step == STEP_CREATE ? "created" : "replaced");
	}
}

/* --- NodeConfigs -------------------------------------------------------------------------- */

/* The server refuses some changes of an object, such as that of vfCount, which a node that
 * moves to another ClusterConfig may need. */
static bool needs_recreation(const struct write *write, const struct kube_error *error)
{
	return write->step == STEP_REPLACE && error->status == 422 && strstr(error->err.message, "immutable");
}

/* Whether the CRD lacks a field. For a patch the server quotes the whole object before it says so, and the message is cut there. */
static bool is_unknown_field(const struct kube_error *error)
{
	return error && (error->status == 400 || error->status == 422) &&
	       (strstr(error->err.message, "unknown field") || strstr(error->err.message, "patch: Invalid value"));
}

static void on_node_written(void *ctx, const struct kube_error *error, const json_t *answer)
{
	struct write *write = ctx;
	struct row *row = container_of(write, struct row, write);
	struct writer *w = write_ended(write, TARGET_NODE_CONFIG, error);

	if (!error || !write_failure_is_general(error))
		row->is_unstorable = is_unknown_field(error);
	if (error && needs_recreation(write, error)) {
		row->recreate = true;
	} else if (error) {
		failed(w, write, row->name, error);
	} else {
		if (write->step != STEP_DELETE)
			expect(write, answer, "spec", row->exists ? row->version : 0);
		else
			write->not_before_ms = row->recreate ? 0 : write->not_before_ms;
		report_step(w, row);
	}
	w->ended(w->ctx);
}

static void start_create(struct writer *w, struct row *row)
{
	cleanup_free char *path = kube_path(CILIUM_VERSION, NULL, NODE_CONFIGS, NULL, NULL);
	json_auto_t *object = json_pack("{ss ss s{ss s{ss* ss* ss* so}} so}", "apiVersion", CILIUM_VERSION, "kind", NODE_KIND,
		"metadata", "name", row->name, "annotations", ANNOTATION_SERVICES, row_wanted_services(w->world, row),
		ANNOTATION_NODES, row_wanted_nodes(w->world, row), ANNOTATION_RANGES, row->variant->annotation, ANNOTATION_SOURCE, row_encode_source(row), "spec",
		variant_render(row->variant, &row->holding.part));

	write_start(w, &row->write, &(struct kube_request){.method = "POST", .path = path, .query = STRICT, .body = object},
		on_node_written);
}

/* Appends an operation to a JSON patch. Takes value; NULL removes the member. */
static void patch_set(json_t *patch, const char *path, json_t *value)
{
	(void)json_array_append_new(patch, json_pack("{ss ss so*}", "op", value ? "add" : "remove", "path", path, "value", value));
}

static void patch_annotations(json_t *patch, const struct world *world, const struct row *row)
{
	if (!row->has_annotations)
		patch_set(patch, "/metadata/annotations", json_object());
	if (!str_equal(row->shortages, row->wanted_shortages))
		patch_set(patch, "/metadata/annotations/" ANNOTATION_SHORTAGES, json_string(row->wanted_shortages));
	if (row->lacks_services)
		patch_set(patch, "/metadata/annotations/" ANNOTATION_SERVICES, json_string(row_wanted_services(world, row)));
	if (row->lacks_nodes)
		patch_set(patch, "/metadata/annotations/" ANNOTATION_NODES, json_string(row_wanted_nodes(world, row)));
	if (!row->is_adopted && (row->step == STEP_REPLACE || row_is_current(row) || !row->is_foreign))
		patch_set(patch, "/metadata/annotations/" ANNOTATION_ADOPTED, json_string(row->uid));
	if ((row->step == STEP_REPLACE || row_is_current(row)) && row->whole_ranges != row->variant->annotation_hash)
		patch_set(patch, "/metadata/annotations/" ANNOTATION_RANGES, json_string(row->variant->annotation));
	if (row->step == STEP_REPLACE && !row->write.is_only_part)
		patch_set(patch, "/metadata/annotations/" ANNOTATION_SOURCE, row_encode_source(row));
	if (row->write.is_only_part || row->report == REPORT_NONE)
		return;
	if (row->boot_id)
		patch_set(patch, "/metadata/annotations/" ANNOTATION_BOOT, json_string(row->boot_id));
	patch_set(patch, "/metadata/annotations/" ANNOTATION_LACKED,
		json_sprintf("%s%s", row->is_silent ? LACK_OF_REPORTS "; " : "", row->status.lacks ? row->status.lacks : ""));
	patch_set(patch, "/metadata/annotations/" ANNOTATION_LACKED_CODES, json_string(row->status.lack_codes ? row->status.lack_codes : ""));
}

/* Replaces the spec, or only its address pools. Labels and the annotations of others stay as they are. */
static void start_patch(struct writer *w, struct row *row)
{
	cleanup_free char *path = kube_path(CILIUM_VERSION, NULL, NODE_CONFIGS, row->name, NULL);
	json_auto_t *patch = json_array();
	json_t *pools;

	patch_set(patch, "/metadata/resourceVersion", json_sprintf("%llu", (unsigned long long)row->version));
	patch_annotations(patch, w->world, row);
	if (row->step == STEP_REPLACE)
		patch_set(patch, "/spec", variant_render(row->variant, &row->holding.part));
	else if (row_needs_part(row) && (pools = row_new_address_pools(row)))
		patch_set(patch, "/spec/addressPools", pools);
	write_start(w, &row->write,
		&(struct kube_request){.method = "PATCH", .path = path, .query = STRICT, .body = patch,
			.content_type = "application/json-patch+json"},
		on_node_written);
}

static void start_withdraw(struct writer *w, struct row *row)
{
	cleanup_free char *path = kube_path(CILIUM_VERSION, NULL, NODE_CONFIGS, row->name, NULL);
	json_auto_t *patch = json_pack("{s{so} s{sn sn sn}}", "metadata", "resourceVersion",
		json_sprintf("%llu", (unsigned long long)row->version), "spec", "pools", "addressPools", "networks");

	write_start(w, &row->write,
		&(struct kube_request){.method = "PATCH", .path = path, .query = MANAGED, .body = patch,
			.content_type = "application/merge-patch+json"},
		on_node_written);
}

static void start_delete(struct writer *w, struct row *row)
{
	cleanup_free char *path = kube_path(CILIUM_VERSION, NULL, NODE_CONFIGS, row->name, NULL);
	json_auto_t *body = json_pack("{ss ss s{ss so}}", "apiVersion", "v1", "kind", "DeleteOptions", "preconditions",
		"uid", row->uid, "resourceVersion", json_sprintf("%llu", (unsigned long long)row->version));

	write_start(w, &row->write, &(struct kube_request){.method = "DELETE", .path = path, .body = body},
		on_node_written);
}

static void start_step(struct writer *w, struct row *row)
{
	const bool was_withdrawn = row->write.step == STEP_WITHDRAW;

	row->write.step = row->step;
	row->write.is_foreign = row->is_foreign;
	row->write.is_repair = row->owner && !was_withdrawn && row->held == row->variant->hash && !row->has_spec;
	row->write.is_only_part = row->step == STEP_ADDRESSES || (row->step == STEP_REPLACE && row->has_spec);
	row->write.sending = row->owner ? row->wanted : 0;
	if (row->step == STEP_ADDRESSES && !row_is_current(row))
		row->write.sending = row->new_pools;
	assert(row->owner || row->step == STEP_DELETE || row->step == STEP_WITHDRAW);
	switch (row->step) {
	case STEP_NONE: break;
	case STEP_CREATE: start_create(w, row); break;
	case STEP_REPLACE:
	case STEP_ADDRESSES: start_patch(w, row); break;
	case STEP_DELETE: start_delete(w, row); break;
	case STEP_WITHDRAW: start_withdraw(w, row); break;
	}
	row->step = STEP_NONE;
}

/* --- the status of ClusterConfigs --------------------------------------------------------- */

static void on_status_written(void *ctx, const struct kube_error *error, const json_t *answer)
{
	struct write *write = ctx;
	struct config *c = container_of(write, struct config, write);
	struct writer *w = write_ended(write, TARGET_CLUSTER_STATUS, error);

	c->counts_ms = now_ms() + COUNTS_PACE_MS;
	if (error)
		failed(w, write, c->name, error);
	else
		expect(write, answer, "status", c->version);
	w->ended(w->ctx);
}

JSON_MASK(version_mask, {"resourceVersion", NULL});
JSON_MASK(status_mask, {"metadata", &version_mask}, {"status", NULL});

/* The server stores the whole object, so the write would erase the fields that it has begun to hide before the
 * watch reports that. */
static void start_status(struct writer *w, struct config *c, json_t *status)
{
	cleanup_free char *path = kube_path(CILIUM_VERSION, NULL, CLUSTER_CONFIGS, c->name, "status");
	json_auto_t *patch = json_deep_copy(c->guard);

	patch_set(patch, "/metadata/resourceVersion", json_sprintf("%llu", (unsigned long long)c->version));
	patch_set(patch, "/status", json_incref(status));
	write_start(w, &c->write,
		&(struct kube_request){.method = "PATCH", .path = path, .query = MANAGED, .body = patch,
			.content_type = "application/json-patch+json", .mask = &status_mask},
		on_status_written);
}

static void tell_hidden_fields(struct writer *w, struct config *c)
{
	struct event event = {.api_version = CILIUM_VERSION, .kind = CLUSTER_KIND, .name = c->name, .uid = c->uid,
		.is_warning = true, .reason = REASON_FIELDS_HIDDEN, .action = "Reconcile",
		.controller = OPERATOR_FIELD_MANAGER, .instance = w->election->identity};
	cleanup_free char *why = NULL, *note = NULL;
	const uint64_t told = c->told;

	c->told = c->hidden ? hash_bytes_64(c->hidden, strlen(c->hidden)) : c->unstorable != NULL;
	if (!c->told || c->told == told)
		return;
	why = c->hidden ? own_fields_explain(CLUSTER_KIND, c->name, c->hidden) : status_explain_unstorable(c);
	note = xasprintf("%s%s", why, c->hidden ? ". " UNTIL_FIELDS_RETURN : "");
	event.note = note;
	event_enqueue(w->kube, &event);
}

/* A hash of all that the status depends on, beside the condition RolledOut. */
static uint64_t facts_of(const struct world *w, const struct config *c)
{
	const uint64_t facts[] = {(uint64_t)c->generation, c->tally.selected, c->tally.updated, c->tally.applied, c->tally.refused,
		c->tally.working, c->tally.down, (uintptr_t)c->contested, c->spec.n_entries + c->spec.n_supplies > 0 ? w->n_changes : 0,
		w->multus_pods.n_left_changes, config_is_proven(c), json_hash(c->stopped), c->tally.busy > 0, c->tally.down_behind};

	return hash_bytes_64(facts, sizeof(facts));
}

/* Whether the ClusterConfig has the status that was last made, or what the server makes of it. */
static bool has_wanted_status(const struct config *c)
{
	return c->wanted == c->present || (c->write.sent == c->wanted && c->write.stored == c->present);
}

/* Returns when to come back. */
static uint64_t judge_status(struct writer *w, struct config *c, uint64_t now)
{
	const bool has_rollout = status_has_rollout(w->world, c);
	const uint64_t facts = facts_of(w->world, c);
	const uint64_t due_ms = MAX(c->write.not_before_ms, has_rollout && c->spec.n_entries > 0 ? c->counts_ms : 0);
	json_auto_t *status = NULL;

	if (c->write.call || c->write.expected != 0 || (has_rollout && c->judged == facts && has_wanted_status(c)))
		return UINT64_MAX;
	if (c->spec.n_supplies > 0 && !w->world->ledger.is_usable && !world_ledger_problem(w->world))
		return UINT64_MAX; /* it is being listed */
	if (now < due_ms)
		return due_ms;
	status = status_make(w->world, c, wall_ms());
	c->counts_ms = now + MIN((now_ms() - now) * COUNTS_IDLE_FACTOR, (uint64_t)COUNTS_PACE_MS);
	c->judged = facts;
	c->wanted = json_hash(status);
	if (!has_wanted_status(c) && w->world->n_writes < MAX_WRITES) {
		c->write.sending = c->wanted;
		start_status(w, c, status);
	}
	return UINT64_MAX;
}

/* --- all ---------------------------------------------------------------------------------- */

uint64_t writer_run(struct writer *w)
{
	const uint64_t now = now_ms();
	uint64_t next;

	FOR_EACH_CLUSTER_CONFIG (c, w->world)
		tell_hidden_fields(w, c);
	if (world_has_hidden_fields(w->world) || world_awaits_endpoints(w->world))
		return UINT64_MAX;
	if (now < w->not_before_ms)
		return w->not_before_ms;
	next = ledger_write(w, now);
	for (struct row *row = w->world->rows; row; row = row->hh.next) {
		if (row->step == STEP_NONE)
			continue;
		if (w->world->n_writes >= MAX_WRITES)
			return next; /* a status would be out of date at once */
		start_step(w, row);
	}
	FOR_EACH_CLUSTER_CONFIG (c, w->world)
		next = MIN(next, judge_status(w, c, now));
	return next;
}

uint64_t writer_counts_due(const struct writer *w)
{
	uint64_t due = UINT64_MAX;

	FOR_EACH_CLUSTER_CONFIG (c, w->world)
		if (c->spec.n_entries > 0 && c->tally.selected > 0)
			due = MIN(due, c->counts_ms);
	return due;
}

void writer_cancel(struct writer *w)
{
	ledger_cancel_writes(w->world);
	for (struct config *c = w->world->configs; c; c = c->hh.next)
		world_cancel(w->world, &c->write);
	for (struct row *row = w->world->rows; row; row = row->hh.next)
		world_cancel(w->world, &row->write);
}
