/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/status/status.h"

#include "common/base/shorten.h"
#include "common/kube/objects/own_fields.h"
#include "common/record/json_member.h"
#include "operatord/status/network_status.h"
#include "operatord/status/rollout.h"
#include "operatord/world/fallback.h"

#define MAX_MESSAGE 2048 /* bytes after which no further pool is named */
#define MAX_PROTECTIONS 500 /* bytes of a list of filters and limits */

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

/* A node that has not reported on this change may be unreachable, so the text does not say that it is applying the change. */
static char *awaited_text(const struct row *row)
{
	const bool has_reported = (row->has_spec || row_is_current(row)) &&
				  row->report != REPORT_NONE && !row->status.is_stale;

	return describe_node(row,
		has_reported ? "is applying the configuration" : "has not confirmed the configuration",
		row->is_silent);
}

static void describe_protections(const struct config *c, struct buf *to)
{
	struct protections all = {};
	const struct {
		const struct strlist *names;
		const char *text;
	} parts[] = {
		{&all.kept, "A node that gets it keeps these values of the change, which may be stricter"},
		{&all.unkept, "These values of the change would make it invalid, so a node that runs a later configuration is not set back"},
	};

	if (c->fallback)
		fallback_list_protections(c, &all);
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
		cleanup_free char *joined = strlist_join(parts[i].names, ", "), *names = str_shorten(joined, MAX_PROTECTIONS);

		str_sanitize(names);
		if (parts[i].names->n > 0)
			buf_printf(to, ". %s: %s", parts[i].text, names);
	}
	protections_fini(&all);
}

static char *stop_text(const struct config *c)
{
	const struct row *obstacle = c->obstacle;
	cleanup_free char *cause = obstacle ? describe_obstacle(obstacle) : xstrdup(text_at(c->stopped, "message"));
	struct buf text = BUF_INIT;

	if (c->mistake)
		buf_printf(&text, "the configuration has a mistake, so no node gets it: %s", c->mistake);
	else
		buf_puts(&text, cause);
	if (c->fallback)
		buf_printf(&text, ". The last good configuration, generation %lld, stays in force on %zu of %zu node%s",
			(long long)json_integer_value(json_object_get(c->last_good, "generation")),
			c->tally.selected - c->tally.updated, c->tally.selected, plural(c->tally.selected));
	describe_protections(c, &text);
	if (!c->mistake && (!obstacle || obstacle->is_down))
		buf_printf(&text, ". To try the same spec again: kubectl annotate --overwrite ndcc %s " ANNOTATION_RETRY "=$(date +%%s)", c->name);
	return buf_take(&text);
}

/* It begins with the message of the stop, by which fallback.c knows that the stop is stored. */
static char *cut_off_text(const struct config *c)
{
	const long long generation = json_integer_value(json_object_get(c->last_good, "generation"));
	struct buf text = BUF_INIT;

	buf_puts(&text, text_at(c->stopped, "message"));
	if (stop_awaits_return(c)) {
		buf_printf(&text, ". The node is returning to the last good configuration, generation %lld", generation);
		return buf_take(&text);
	}
	if (c->fallback)
		buf_printf(&text, ". The change is undone: all nodes get the last good configuration, generation %lld", generation);
	else
		buf_puts(&text, ". No last good configuration is known, so the node keeps the change");
	describe_protections(c, &text);
	buf_printf(&text, ". Correct the change. To apply it all the same, set the chart's value acceptChange to %s, or: kubectl annotate --overwrite ndcc %s " ANNOTATION_ACCEPT "=%s",
		c->change_id, c->name, c->change_id);
	return buf_take(&text);
}

char *status_explain_unstorable(const struct config *c)
{
	return xasprintf("the NodeConfig of node %.100s cannot be written, because its CRD lacks fields of this configuration. Cilium may have replaced netclaim's CRDs: " ADVICE_APPLY_CRDS,
		c->unstorable->name);
}

/* *ret_text has the message, the caller's. */
static struct wanted rollout_condition(const struct config *c, const char *ledger_problem, char **ret_text)
{
	struct wanted wanted = {.type = CONDITION_ROLLOUT, .status = "False"};

	if (c->invalid || c->spec.invalid) {
		wanted.reason = "InvalidNodeSelector";
		*ret_text = xstrdup(c->invalid ? c->invalid : c->spec.invalid);
	} else if (c->contested) {
		wanted.reason = "Conflict";
		*ret_text = xasprintf("node %s belongs to %s, which is older", c->contested->name,
			c->contested->owner ? c->contested->owner->name : "another configuration");
	} else if (c->unstorable) {
		wanted.reason = REASON_FIELDS_HIDDEN;
		*ret_text = status_explain_unstorable(c);
	} else if (ledger_problem && c->spec.n_supplies > 0) {
		wanted.reason = "AddressesNotDivided";
		*ret_text = xstrdup(ledger_problem);
	} else if (stop_is_for_pods(c)) {
		wanted.reason = stop_awaits_return(c) ? "InProgress" : "Stopped";
		*ret_text = cut_off_text(c);
	} else if (c->obstacle || config_is_stopped(c)) {
		wanted.reason = "Stopped";
		*ret_text = stop_text(c);
	} else if (!rollout_is_complete(c)) {
		wanted.reason = "InProgress";
		if (c->awaited)
			*ret_text = awaited_text(c->awaited);
		else if (c->degraded)
			*ret_text = describe_node(c->degraded, "has an older problem, which holds up no other node", true);
	} else {
		wanted.status = "True";
		wanted.reason = "Complete";
		if (c->tally.down > 0)
			*ret_text = xasprintf("the rollout did not wait for %zu %s not Ready", c->tally.down,
				c->tally.down == 1 ? "node that is" : "nodes that are");
	}
	wanted.message = *ret_text ? *ret_text : "";
	return wanted;
}

static void describe_shortage(const struct supply *s, struct buf *to)
{
	buf_printf(to, "%s%s %s has no IPv%c address left for node %s", to->len ? "; " : "",
		s->entry ? "network" : "address pool", s->pool, s->is_v6 ? '6' : '4', s->short_node);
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
	for (size_t i = 0; i < c->spec.n_supplies && text->len < MAX_MESSAGE; i++)
		if (c->spec.supplies[i].n_short > 0)
			describe_shortage(&c->spec.supplies[i], text);
	if (text->len > 0)
		return (struct wanted){CONDITION_EXHAUSTED, "True", "RangeTooSmall", text->data};
	return (struct wanted){CONDITION_EXHAUSTED, c->spec.n_supplies > 0 ? "False" : NULL, "EnoughAddresses", ""};
}

/* kstatus reads these conditions. Once a spec has been rolled out, a node that restarts or joins does not make it unready. */
static void set_standard_conditions(json_t *conditions, const struct config *c, const struct wanted *rollout, int64_t wall_now_ms)
{
	const bool is_moving = str_equal(rollout->reason, "InProgress"), is_undivided = str_equal(rollout->reason, "AddressesNotDivided");
	const bool is_stalled = str_equal(rollout->status, "False") && !is_moving && !is_undivided;
	const bool is_reconciling = is_undivided ||
		(is_moving && !config_is_proven(c) && (c->tally.busy > 0 || c->tally.updated + c->tally.down_behind < c->tally.selected));
	const struct wanted all[] = {
		is_stalled || is_reconciling ? (struct wanted){"Ready", "False", rollout->reason, rollout->message}
					     : (struct wanted){"Ready", "True", "Complete", ""},
		{CONDITION_STALLED, is_stalled ? "True" : NULL, rollout->reason, rollout->message},
		{CONDITION_RECONCILING, is_reconciling ? "True" : NULL, rollout->reason, rollout->message},
	};

	for (size_t i = 0; i < ARRAY_SIZE(all); i++)
		set_condition(conditions, &all[i], c->generation, wall_now_ms);
}

static void set_or_delete(json_t *object, const char *name, json_t *value)
{
	(void)(value ? json_object_set(object, name, value) : json_object_del(object, name));
}

bool status_has_rollout(const struct world *w, const struct config *c)
{
	const json_t *present = find_condition(c->status, CONDITION_ROLLOUT);
	cleanup_free char *text = NULL;
	const struct wanted rollout = rollout_condition(c, world_ledger_problem(w), &text);

	return has_text(present, "reason", rollout.reason) && has_text(present, "message", rollout.message) &&
	       json_integer_value(json_object_get(present, "observedGeneration")) == c->generation;
}

json_t *status_make(const struct world *w, const struct config *c, int64_t wall_now_ms)
{
	const struct wanted conflict = {CONDITION_CONFLICT, c->contested ? "True" : NULL, "configurationConflict", ""};
	json_t *status = c->status ? json_deep_copy(c->status) : json_object();
	json_t *conditions = json_get_or_add(status, "conditions", json_array), *own;
	json_t *left = multus_pods_report_left(&w->multus_pods);
	cleanup_free char *text = NULL;
	const struct wanted rollout = rollout_condition(c, world_ledger_problem(w), &text);
	cleanup_buf struct buf shortage = BUF_INIT;
	const struct wanted exhausted = exhausted_condition(c, &shortage);

	set_condition(conditions, &conflict, c->generation, wall_now_ms);
	set_condition(conditions, &rollout, c->generation, wall_now_ms);
	own = json_array_get(conditions, find_place(conditions, CONDITION_ROLLOUT));
	set_or_delete(own, CONDITION_FIELDS, c->fields);
	set_condition(conditions, &exhausted, c->generation, wall_now_ms);
	set_standard_conditions(conditions, c, &rollout, wall_now_ms);
	set_or_delete(status, STATUS_LAST_GOOD, strlen(text_at(c->last_good, SAVED_SPEC)) <= MAX_SAVED_SPEC ? c->last_good : NULL);
	set_or_delete(status, STATUS_STOPPED, c->stopped);
	(void)json_object_set_new(status, "observedGeneration", json_integer(c->generation));
	(void)json_object_set_new(status, "nodes",
		json_pack("{sI sI sI sI sI sI so*}", "selected", (json_int_t)c->tally.selected, "updated",
			(json_int_t)c->tally.updated, "applied", (json_int_t)c->tally.applied, "refused",
			(json_int_t)c->tally.refused, "running", (json_int_t)c->tally.working, "lacking",
			(json_int_t)(c->tally.working - c->tally.applied), "notReady",
			c->tally.down > 0 || json_object_get(json_object_get(status, "nodes"), "notReady")
				? json_integer((json_int_t)c->tally.down) : NULL));
	if (c->spec.n_entries > 0 || json_object_get(status, "networks"))
		(void)json_object_set_new(status, "networks", network_status_list(w, c));
	(void)(left ? json_object_set_new(status, STATUS_LEFT_PODS, left) : json_object_del(status, STATUS_LEFT_PODS));
	return status;
}
