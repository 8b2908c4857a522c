/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/writes/status_writer.h"

#include "common/kube/kube_event.h"
#include "common/kube/objects/network_object.h"
#include "common/kube/objects/own_fields.h"
#include "common/record/json_member.h"
#include "operatord/status/rollout_state.h"
#include "operatord/status/status.h"

static constexpr uint64_t COUNTS_PACE_MS =
	5000; /* for the counts of networks, which change with every pod */
static constexpr uint64_t COUNTS_IDLE_FACTOR =
	200; /* recounting takes at most 1/200 of the time */
static constexpr uint64_t NETWORK_PACE_MS = 500; /* for the counts of all Networks together */

JSON_MASK(version_mask, {"resourceVersion", nullptr});
JSON_MASK(status_mask, {"metadata", &version_mask}, {"status", nullptr});

static uint64_t counts_pace_ms(const struct world *w, const struct config *c)
{
	return c->is_network
		       ? MAX(COUNTS_PACE_MS, NETWORK_PACE_MS * HASH_COUNT(w->networks_by_name))
		       : COUNTS_PACE_MS;
}

static bool has_counts(const struct config *c)
{
	return c->is_network || c->own.n > 1;
}

static struct writer *on_ended(
	struct config *c, const struct kube_error *error, const json_t *answer)
{
	struct writer *w = write_ended(
		&c->write, c->is_network ? TARGET_NETWORK : TARGET_CLUSTER_STATUS, error);

	if (error)
		write_failed(w, &c->write, c->title, error);
	else
		write_expect(&c->write, answer, json_hash(json_object_get(answer, "status")),
			c->version);
	return w;
}

/* patch is a JSON patch, to which this adds the version. */
static void start_patch(
	struct writer *w, struct config *c, const char *subresource, json_t *patch, kube_cb *cb)
{
	cleanup_free char *path = c->is_network
					  ? kube_path(NETWORK_API_VERSION, nullptr,
						    NETWORK_RESOURCE, c->name, subresource)
					  : kube_path(CILIUM_VERSION, nullptr, CLUSTER_CONFIGS,
						    c->name, subresource);

	patch_set(patch, "/metadata/resourceVersion", encode_version(c->version));
	write_start(w, &c->write,
		&(struct kube_request){.method = "PATCH",
			.path = path,
			.query = MANAGED,
			.body = patch,
			.content_type = "application/json-patch+json",
			.mask = &status_mask},
		cb);
}

/* --- finalizers --------------------------------------------------------------------------- */

static void on_finalizer_written(
	void *ctx, const struct kube_error *error, const json_t *answer)
{
	struct config *c = container_of(ctx, struct config, write);
	struct writer *w = on_ended(c, error, answer);

	if (!error && !c->is_deleted) /* the first status need not wait */
		c->write.not_before_ms = 0;
	w->ended(w->ctx);
}

static void start_finalizer(struct writer *w, struct config *c)
{
	json_auto_t *patch = json_array();
	json_t *finalizers = c->is_deleted ? json_array() : json_pack("[s]", NETWORK_FINALIZER);

	JSON_FOR_EACH (finalizer, c->finalizers)
		if (!str_equal(json_string_value(finalizer), NETWORK_FINALIZER))
			(void)json_array_append_new(finalizers, json_shared(finalizer));
	patch_set(patch, "/metadata/finalizers", finalizers);
	c->write.sending = 0;
	start_patch(w, c, nullptr, patch, on_finalizer_written);
}

uint64_t finalizers_write(struct writer *w, uint64_t now)
{
	uint64_t next = UINT64_MAX;

	HASH_FOR_EACH (struct config, c, w->world->networks_by_name) {
		const bool has_finalizer = json_has_text(c->finalizers, NETWORK_FINALIZER);

		if ((c->is_deleted ? !has_finalizer || !unit_is_gone(c->own.v[0])
				   : has_finalizer) ||
			c->write.call || c->write.expected != 0)
			continue;
		if (now < c->write.not_before_ms)
			next = MIN(next, c->write.not_before_ms);
		else if (w->world->n_writes < MAX_WRITES)
			start_finalizer(w, c);
	}
	return next;
}

/* --- statuses ----------------------------------------------------------------------------- */

static void on_status_written(void *ctx, const struct kube_error *error, const json_t *answer)
{
	struct config *c = container_of(ctx, struct config, write);
	struct writer *w = on_ended(c, error, answer);

	if (!error)
		c->counts_ms = now_ms() + counts_pace_ms(w->world, c);
	w->ended(w->ctx);
}

/* The server stores the whole object, so without the guard the write would erase the fields that it has begun to hide
 * before the watch reports that. */
static void start_status(struct writer *w, struct config *c, json_t *status)
{
	json_auto_t *patch = c->guard ? json_deep_copy(c->guard) : json_array();

	patch_set(patch, "/status", json_incref(status));
	c->write.sending = c->wanted;
	start_patch(w, c, "status", patch, on_status_written);
}

/* A hash of all that the status depends on, beside the condition RolledOut. */
static uint64_t facts_of(const struct world *w, const struct config *c)
{
	const struct tally *of_first = &c->own.v[0]->progress.tally;
	const uint64_t facts[] = {(uint64_t)c->generation, c->tally.selected, c->tally.updated,
		c->tally.applied, c->tally.refused, c->tally.working, c->tally.down,
		(uintptr_t)c->contested,
		has_counts(c) || config_divides_addresses(c) ? w->n_changes : 0,
		w->multus_pods.n_left_changes, c->n_remembered, of_first->busy > 0,
		of_first->down_behind};

	return hash_bytes_64(facts, sizeof(facts));
}

/* Whether the object has the status that was last made, or what the server makes of it. */
static bool has_wanted_status(const struct config *c)
{
	return c->wanted == c->present ||
	       (c->write.sent == c->wanted && c->write.stored == c->present);
}

/* A Network that is rolled out may become ready by its counts. */
static bool has_only_new_counts(const struct world *w, const struct config *c)
{
	return c->n_stored == c->n_remembered && status_has_rollout(w, c) &&
	       !(c->is_network &&
		       str_equal(text_at(find_condition(c->status, CONDITION_RECONCILING),
					 "reason"),
			       "NoDeviceClass"));
}

/* Returns when to come back. */
static uint64_t judge_status(struct writer *w, struct config *c, uint64_t now)
{
	const bool is_only_counts = has_only_new_counts(w->world, c);
	const uint64_t facts = facts_of(w->world, c);
	const uint64_t due_ms =
		MAX(c->write.not_before_ms, is_only_counts && has_counts(c) ? c->counts_ms : 0);
	json_auto_t *status = nullptr;

	if (c->write.call || c->write.expected != 0 ||
		(is_only_counts && c->judged == facts && has_wanted_status(c)))
		return UINT64_MAX;
	if (config_divides_addresses(c) && !w->world->ledger.is_usable &&
		!world_ledger_problem(w->world))
		return UINT64_MAX; /* it is being listed */
	if (now < due_ms)
		return due_ms;
	if (w->world->n_writes >= MAX_WRITES)
		return UINT64_MAX;
	status = status_make(w->world, c, wall_ms());
	c->counts_ms = now + MIN((now_ms() - now + c->is_network) * COUNTS_IDLE_FACTOR *
					     (c->is_network ? w->world->objects.n : 1),
				     counts_pace_ms(w->world, c));
	c->judged = facts;
	c->wanted = json_hash(status);
	c->n_stored = c->n_remembered;
	if (!has_wanted_status(c))
		start_status(w, c, status);
	return UINT64_MAX;
}

uint64_t statuses_write(struct writer *w, uint64_t now)
{
	uint64_t next = UINT64_MAX;

	FOR_EACH_CONFIG (c, &w->world->objects) {
		const uint64_t due_ms = judge_status(w, c, now);

		next = MIN(next, due_ms);
	}
	return next;
}

uint64_t status_counts_due(const struct world *w)
{
	uint64_t due = UINT64_MAX;

	HASH_FOR_EACH (const struct config, c, w->configs)
		if (has_counts(c) && c->tally.selected > 0)
			due = MIN(due, c->counts_ms);
	HASH_FOR_EACH (const struct config, c, w->networks_by_name)
		due = MIN(due, c->counts_ms);
	return due;
}

/* --- hidden fields ------------------------------------------------------------------------ */

static void report_hidden_fields(struct writer *w, struct config *c)
{
	struct event event = {.api_version = CILIUM_VERSION,
		.kind = CLUSTER_KIND,
		.name = c->name,
		.uid = c->uid,
		.is_warning = true,
		.reason = REASON_FIELDS_HIDDEN,
		.action = "Reconcile",
		.controller = OPERATOR_FIELD_MANAGER,
		.instance = w->election->identity};
	cleanup_free char *why = nullptr, *note = nullptr;
	const uint64_t told = c->told;

	c->told = c->hidden ? hash_bytes_64(c->hidden, strlen(c->hidden))
			    : c->unstorable != nullptr;
	if (!c->told || c->told == told)
		return;
	why = c->hidden ? own_fields_explain(CLUSTER_KIND, c->name, c->hidden)
			: explain_unstorable(c);
	note = xasprintf("%s%s", why, c->hidden ? ". " UNTIL_FIELDS_RETURN : "");
	event.note = note;
	event_enqueue(w->kube, &event);
}

void status_report_hidden_fields(struct writer *w)
{
	HASH_FOR_EACH (struct config, c, w->world->configs)
		report_hidden_fields(w, c);
}
