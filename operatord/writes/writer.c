/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/writes/writer.h"

#include <assert.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/kube/kube_event.h"
#include "operatord/world/cells.h"
#include "operatord/writes/class_writer.h"
#include "operatord/writes/ledger_calls.h"
#include "operatord/writes/status_writer.h"

#define MAX_EVENTS 20   /* in five minutes */
/* The server refuses a field that its CRD lacks. Otherwise a node would get its pools without their filters. */
#define STRICT MANAGED "&fieldValidation=Strict"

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

/* If the server has added defaults, the cells are compared with what it has stored. */
static void expect_spec(struct row *row, const json_t *answer)
{
	write_expect(&row->write, answer, json_hash(json_object_get(answer, "spec")), row->exists ? row->version : 0);
	if (row->write.stored != row->write.sent || row->lacks_part)
		row->compared = nullptr;
}

JSON_MASK(version_mask, {"resourceVersion", nullptr});
JSON_MASK(spec_mask, {"metadata", &version_mask}, {"spec", nullptr});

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
		write_failed(w, write, row->name, error);
	} else {
		if (write->step != STEP_DELETE)
			expect_spec(row, answer);
		else
			write->not_before_ms = row->recreate ? 0 : write->not_before_ms;
		report_step(w, row);
	}
	w->ended(w->ctx);
}

static json_t *encode_source(const struct row *row)
{
	return json_sprintf("%s/%lld", row->owner->name, (long long)row->owner->generation);
}

/* The caller owns the result. */
static json_t *spec_to_send(struct row *row)
{
	json_t *spec = row_next_spec(row);

	row->write.sending = json_hash(spec);
	row->write.stored = 0;
	row_note_write(row);
	return spec;
}

static void start_create(struct writer *w, struct row *row)
{
	cleanup_free char *path = kube_path(CILIUM_VERSION, NULL, NODE_CONFIGS, NULL, NULL);
	json_auto_t *object = json_pack("{ss ss s{ss s{ss* ss* ss* so}} so}", "apiVersion", CILIUM_VERSION, "kind", NODE_KIND,
		"metadata", "name", row->name, "annotations", ANNOTATION_SERVICES, row_wanted_services(w->world, row),
		ANNOTATION_NODES, row_wanted_nodes(w->world, row), ANNOTATION_RANGES, row->variant->annotation, ANNOTATION_SOURCE, encode_source(row), "spec",
		spec_to_send(row));

	write_start(w, &row->write, &(struct kube_request){.method = "POST", .path = path, .query = STRICT, .body = object, .mask = &spec_mask},
		on_node_written);
}

static bool changes_own_unit(const struct row *row)
{
	for (size_t at = 0; at < row->variant->n_own; at++)
		if (row->cells[at].is_taken)
			return true;
	return false;
}

static void patch_change(json_t *patch, const struct row *row)
{
	cleanup_free char *keys = row_next_change(row);

	patch_set(patch, "/metadata/annotations/" ANNOTATION_CHANGED, json_string(keys));
	if (changes_own_unit(row))
		patch_set(patch, "/metadata/annotations/" ANNOTATION_SOURCE, encode_source(row));
	if (row->report == REPORT_NONE)
		return;
	if (row->boot_id)
		patch_set(patch, "/metadata/annotations/" ANNOTATION_BOOT, json_string(row->boot_id));
	patch_set(patch, "/metadata/annotations/" ANNOTATION_LACKED,
		json_sprintf("%s%s", row->is_silent ? LACK_OF_REPORTS "; " : "", row->status.lacks ? row->status.lacks : ""));
	patch_set(patch, "/metadata/annotations/" ANNOTATION_LACKED_CODES, json_string(row->status.lack_codes ? row->status.lack_codes : ""));
}

static void patch_annotations(json_t *patch, const struct world *world, const struct row *row)
{
	const bool is_change = row->step == STEP_REPLACE;
	cleanup_free char *ranges = is_change || row->lacks_ranges ? row_next_ranges(row) : nullptr;

	if (!row->has_annotations)
		patch_set(patch, "/metadata/annotations", json_object());
	if (!str_equal(row->shortages, row->wanted_shortages))
		patch_set(patch, "/metadata/annotations/" ANNOTATION_SHORTAGES, json_string(row->wanted_shortages));
	if (!str_equal(row->silent, row->wanted_silent))
		patch_set(patch, "/metadata/annotations/" ANNOTATION_SILENT, json_string(row->wanted_silent));
	if (row->lacks_services)
		patch_set(patch, "/metadata/annotations/" ANNOTATION_SERVICES, json_string(row_wanted_services(world, row)));
	if (row->lacks_nodes)
		patch_set(patch, "/metadata/annotations/" ANNOTATION_NODES, json_string(row_wanted_nodes(world, row)));
	if (!row->is_adopted && (is_change || row->has_spec || !row->is_foreign))
		patch_set(patch, "/metadata/annotations/" ANNOTATION_ADOPTED, json_string(row->uid));
	if ((is_change || row->lacks_ranges) && !str_equal(row->whole_ranges, ranges))
		patch_set(patch, "/metadata/annotations/" ANNOTATION_RANGES, json_string(ranges));
	if (is_change)
		patch_change(patch, row);
}

/* Labels and the annotations of others stay as they are. */
static void start_patch(struct writer *w, struct row *row)
{
	cleanup_free char *path = kube_path(CILIUM_VERSION, NULL, NODE_CONFIGS, row->name, NULL);
	json_auto_t *patch = json_array();

	patch_set(patch, "/metadata/resourceVersion", encode_version(row->version));
	patch_annotations(patch, w->world, row);
	if (row->step == STEP_REPLACE || row->lacks_part)
		patch_set(patch, "/spec", spec_to_send(row));
	write_start(w, &row->write,
		&(struct kube_request){.method = "PATCH", .path = path, .query = STRICT, .body = patch,
			.content_type = "application/json-patch+json", .mask = &spec_mask},
		on_node_written);
}

static void start_withdraw(struct writer *w, struct row *row)
{
	cleanup_free char *path = kube_path(CILIUM_VERSION, NULL, NODE_CONFIGS, row->name, NULL);
	json_auto_t *patch = json_pack("{s{so} s{sn sn sn}}", "metadata", "resourceVersion",
		encode_version(row->version), "spec", "pools", "addressPools", "networks");

	write_start(w, &row->write,
		&(struct kube_request){.method = "PATCH", .path = path, .query = MANAGED, .body = patch,
			.content_type = "application/merge-patch+json"},
		on_node_written);
}

static void start_delete(struct writer *w, struct row *row)
{
	cleanup_free char *path = kube_path(CILIUM_VERSION, NULL, NODE_CONFIGS, row->name, NULL);
	json_auto_t *body = json_pack("{ss ss s{ss so}}", "apiVersion", "v1", "kind", "DeleteOptions", "preconditions",
		"uid", row->uid, "resourceVersion", encode_version(row->version));

	write_start(w, &row->write, &(struct kube_request){.method = "DELETE", .path = path, .body = body},
		on_node_written);
}

static bool repairs_a_unit(const struct row *row)
{
	ARRAY_FOR_EACH (const struct cell, cell, row->cells, row->n_cells)
		if (cell->is_taken && cell->needs_repair)
			return true;
	return false;
}

static void start_step(struct writer *w, struct row *row)
{
	row->write.is_repair = row->write.step != STEP_WITHDRAW && repairs_a_unit(row);
	row->write.step = row->step;
	row->write.is_foreign = row->is_foreign;
	row->write.is_only_part = row->step == STEP_ADDRESSES;
	ARRAY_FOR_EACH (struct cell, cell, row->cells, row->n_cells) {
		cell->is_sent = cell->is_taken;
		cell->sent = row->step == STEP_ADDRESSES && row->spec == row->write.stored ? cell->sent : 0;
	}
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

/* --- all ---------------------------------------------------------------------------------- */

static uint64_t earlier(uint64_t a, uint64_t b)
{
	return MIN(a, b);
}

uint64_t writer_run(struct writer *w)
{
	const uint64_t now = now_ms();
	uint64_t next;

	status_report_hidden_fields(w);
	if (world_has_hidden_fields(w->world) || world_awaits_endpoints(w->world))
		return UINT64_MAX;
	if (now < w->not_before_ms)
		return w->not_before_ms;
	next = ledger_write(w, now);
	next = earlier(next, finalizers_write(w, now));
	next = earlier(next, classes_write(w, now));
	for (struct row *row = w->world->rows; row; row = row->hh.next) {
		if (row->step == STEP_NONE)
			continue;
		if (w->world->n_writes >= MAX_WRITES)
			return next; /* a status would be out of date at once */
		start_step(w, row);
	}
	return earlier(next, statuses_write(w, now));
}

void writer_cancel(struct writer *w)
{
	ledger_cancel_writes(w->world);
	HASH_FOR_EACH (struct config, c, w->world->configs)
		world_cancel(w->world, &c->write);
	HASH_FOR_EACH (struct config, c, w->world->networks_by_name)
		world_cancel(w->world, &c->write);
	HASH_FOR_EACH (struct class, class, w->world->classes.table)
		world_cancel(w->world, &class->write);
	for (struct row *row = w->world->rows; row; row = row->hh.next)
		world_cancel(w->world, &row->write);
}
