/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/status/status.h"

#include "common/kube/objects/network_health.h"
#include "common/kube/objects/own_fields.h"
#include "common/record/json_member.h"
#include "operatord/status/network_status.h"
#include "operatord/status/rollout_state.h"
#include "operatord/world/stored_rollouts.h"

#define MAX_MESSAGE 2048 /* bytes after which no further pool is named */

/* A condition as it should be; status NULL: there should be none. */
struct wanted {
	const char *type, *status, *reason, *message;
};

static size_t find_place(const json_t *conditions, const char *type)
{
	size_t i = 0;

	while (i < json_array_size(conditions) && !str_equal(text_at(json_array_get(conditions, i), "type"), type))
		i++;
	return i;
}

static bool has_text(const json_t *object, const char *name, const char *text)
{
	return str_equal(json_string_value(json_object_get(object, name)), text);
}

static void set_condition(
	json_t *conditions, const struct wanted *wanted, json_int_t generation, int64_t wall_now_ms)
{
	const size_t place = find_place(conditions, wanted->type);
	json_t *condition = json_array_get(conditions, place);
	char now[RFC3339_SIZE];

	if (!wanted->status) {
		(void)json_array_remove(conditions, place);
		return;
	}
	if (!condition) {
		condition = json_pack("{ss}", "type", wanted->type);
		(void)json_array_append_new(conditions, condition);
	}
	if (!has_text(condition, "status", wanted->status))
		(void)json_object_set_new(condition, "lastTransitionTime",
			json_string(rfc3339_format(wall_now_ms, false, now)));
	(void)json_object_set_new(condition, "status", json_string(wanted->status));
	(void)json_object_set_new(condition, "reason", json_string(wanted->reason));
	(void)json_object_set_new(condition, "message", json_string(wanted->message));
	(void)json_object_set_new(condition, "observedGeneration", json_integer(generation));
}

static void describe_shortage(const struct supply *s, struct buf *to)
{
	buf_printf(to, "%s%s %s has no IPv%c address left for node %s", to->len ? "; " : "",
		s->piece->network ? "network" : "address pool", s->pool, s->is_v6 ? '6' : '4', s->short_node);
	if (s->n_short > 1)
		buf_printf(to, " and %zu more node%s", s->n_short - 1, plural(s->n_short - 1));
	if (s->shortage && !s->per_node) {
		buf_printf(to, ": %s", s->shortage);
		return;
	}
	buf_puts(to, s->per_node ? ": enlarge its ranges, or lower addressesPerNode" : ": enlarge its ranges");
	if (s->per_node && s->n_free > 0)
		buf_puts(to, " (the free ones are in too many small pieces)");
	if (s->n_retired > 0)
		buf_puts(to, " (some are retired: pods may still have them)");
}

/* text gets the message. */
static struct wanted exhausted_condition(const struct config *c, struct buf *text)
{
	FOR_EACH_UNIT (u, &c->own)
		FOR_EACH_SUPPLY (supply, &u->supplies)
			if (supply->n_short > 0 && text->len < MAX_MESSAGE)
				describe_shortage(supply, text);
	if (text->len > 0)
		return (struct wanted){CONDITION_EXHAUSTED, "True", "RangeTooSmall", text->data};
	return (struct wanted){CONDITION_EXHAUSTED, config_divides_addresses(c) ? "False" : NULL, "EnoughAddresses", ""};
}

/* kstatus reads these conditions. */
static void set_standard_conditions(json_t *conditions, const struct config *c, const struct rollout_state *state, int64_t wall_now_ms)
{
	const char *message = state->message ? state->message : "";
	const struct wanted all[] = {
		state->is_stalled || state->is_reconciling ? (struct wanted){"Ready", "False", state->reason, message}
							   : (struct wanted){"Ready", "True", REASON_COMPLETE, ""},
		{CONDITION_STALLED, state->is_stalled ? "True" : NULL, state->reason, message},
		{CONDITION_RECONCILING, state->is_reconciling ? "True" : NULL, state->reason, message},
	};

	for (size_t i = 0; i < ARRAY_SIZE(all); i++)
		set_condition(conditions, &all[i], c->generation, wall_now_ms);
}

static struct wanted rollout_condition(const struct rollout_state *state)
{
	return (struct wanted){CONDITION_ROLLOUT, str_equal(state->reason, REASON_COMPLETE) ? "True" : "False", state->reason,
		state->message ? state->message : ""};
}

bool status_has_rollout(const struct world *w, const struct config *c)
{
	const json_t *present = find_condition(c->status, CONDITION_ROLLOUT);
	cleanup_rollout_state struct rollout_state state = rollout_state_of(w, c);
	const struct wanted rollout = rollout_condition(&state);

	return has_text(present, "reason", rollout.reason) && has_text(present, "message", rollout.message) &&
	       json_integer_value(json_object_get(present, "observedGeneration")) == c->generation;
}

/* Takes value. */
static void set_or_delete(json_t *object, const char *name, json_t *value)
{
	(void)(value ? json_object_set_new(object, name, value) : json_object_del(object, name));
}

static void add_cluster_members(const struct world *w, const struct config *c, json_t *status, int64_t wall_now_ms)
{
	const struct wanted conflict = {CONDITION_CONFLICT, c->contested ? "True" : NULL, "configurationConflict", ""};
	json_t *conditions = json_object_get(status, "conditions");

	set_condition(conditions, &conflict, c->generation, wall_now_ms);
	set_or_delete(json_array_get(conditions, find_place(conditions, CONDITION_ROLLOUT)), CONDITION_FIELDS, json_incref(c->fields));
	(void)json_object_set_new(status, "nodes",
		json_pack("{sI sI sI sI sI sI so*}", "selected", (json_int_t)c->tally.selected, "updated",
			(json_int_t)c->tally.updated, "applied", (json_int_t)c->tally.applied, "refused",
			(json_int_t)c->tally.refused, "running", (json_int_t)c->tally.working, "lacking",
			(json_int_t)(c->tally.working - c->tally.applied), "notReady",
			c->tally.down > 0 || json_object_get(json_object_get(status, "nodes"), "notReady")
				? json_integer((json_int_t)c->tally.down) : NULL));
	if (c->own.n > 1 || json_object_get(status, "networks"))
		(void)json_object_set_new(status, "networks", network_status_list(w, c));
	set_or_delete(status, STATUS_LEFT_PODS, multus_pods_report_left(&w->multus_pods));
}

/* A Network is ready only if a pod of it can start. */
static void add_network_members(const struct world *w, const struct config *c, json_t *status, struct rollout_state *state)
{
	json_auto_t *counts = network_status(w, c->own.v[0]);
	const json_t *health = json_object_get(counts, STATUS_HEALTH);
	const struct class *class = class_of_unit(w, c->own.v[0]);

	for (const char *const *name = (const char *const[]){"addresses", "problems", "podsFailing", NULL}; *name; name++)
		(void)json_object_del(status, *name);
	(void)json_object_update(status, counts);
	if (state->is_stalled || state->is_reconciling || c->is_deleted)
		return;
	if (json_integer_value(json_at(counts, "nodes", "offering")) == 0) {
		state->is_stalled = str_equal(text_at(health, "reason"), REASON_NO_POD);
		state->reason = state->is_stalled ? REASON_NO_POD : REASON_NOT_OFFERED;
		str_replace(&state->message, text_at(health, "message"));
	} else if (class && !class_is_served(w, class)) {
		state->reason = "NoDeviceClass";
		str_replace(&state->message, class->trouble);
	} else {
		return;
	}
	state->is_reconciling = !state->is_stalled;
}

json_t *status_make(const struct world *w, const struct config *c, int64_t wall_now_ms)
{
	json_t *status = json_is_object(c->status) ? json_deep_copy(c->status) : json_object();
	json_t *conditions = json_get_or_add(status, "conditions", json_array);
	cleanup_rollout_state struct rollout_state state = rollout_state_of(w, c);
	const struct wanted rollout = rollout_condition(&state);
	cleanup_buf struct buf shortage = BUF_INIT;
	const struct wanted exhausted = exhausted_condition(c, &shortage);

	set_condition(conditions, &rollout, c->generation, wall_now_ms);
	set_condition(conditions, &exhausted, c->generation, wall_now_ms);
	if (c->is_network)
		add_network_members(w, c, status, &state);
	else
		add_cluster_members(w, c, status, wall_now_ms);
	set_standard_conditions(conditions, c, &state, wall_now_ms);
	stored_rollouts_write(c, status);
	(void)json_object_set_new(status, "observedGeneration", json_integer(c->generation));
	return status;
}
