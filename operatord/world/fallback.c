/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/world/fallback.h"

#include <assert.h>
#include <inttypes.h>

#include "common/base/siphash.h"
#include "common/record/json_member.h"
#include "operatord/world/next_hops.h"

/* Members of STATUS_STOPPED. */
#define STOP_PODS   "podsCutOff"
#define STOP_UNDONE "undone"

static uint64_t hash_of_text(const char *text)
{
	return text ? siphash_stable(text, strlen(text)) : 0;
}

static json_t *encode_hash(uint64_t hash)
{
	return json_sprintf("%016" PRIx64, hash);
}

static bool stop_has_hash(const struct config *c, const char *member, uint64_t hash)
{
	return strtoull(text_at(c->stopped, member), NULL, 16) == hash;
}

/* --- what is remembered ------------------------------------------------------------------- */

/* Copies a member of the status into *own, but only if it has changed: *own may be newer than the status, and an older CRD drops the member. */
static void follow_member(
	json_t **own, const char *name, const json_t *before, const json_t *now)
{
	const json_t *old = json_object_get(before, name), *new = json_object_get(now, name);

	if (old == new || json_equal(old, new))
		return;
	json_decref(*own);
	*own = json_deep_copy(new);
}

/* With the generation, an ID that stays in the values does not accept the same change when it is made again.
 * The letter keeps YAML from reading the ID as a number. */
static void identify_change(struct config *c)
{
	const uint64_t from = hash_of_text(text_at(c->last_good, SAVED_SPEC));
	const uint64_t generation =
		(uint64_t)json_integer_value(json_object_get(c->last_good, "generation"));

	(void)snprintf(c->change_id, sizeof(c->change_id), "c%08" PRIx32,
		(uint32_t)((from >> 32 ^ hash_of_text(c->spec.text)) + generation));
}

void fallback_read(struct config *c, const json_t *object, bool is_known)
{
	const json_t *before = is_known ? c->status : NULL,
		     *now = json_object_get(object, "status");

	if (!is_known) {
		json_decref(take_ptr(c->last_good));
		json_decref(take_ptr(c->stopped));
	}
	if (c->hidden)
		return;
	if (json_object_get(now, STATUS_LAST_GOOD))
		follow_member(&c->last_good, STATUS_LAST_GOOD, before, now);
	follow_member(&c->stopped, STATUS_STOPPED, before, now);
	c->attempt = hash_of_text(c->spec.text) ^
		     hash_of_text(find_annotation(object, ANNOTATION_RETRY));
	identify_change(c);
	c->is_accepted = str_equal(find_annotation(object, ANNOTATION_ACCEPT), c->change_id);
	if (!stop_has_hash(c, "attempt", c->attempt) || (c->is_accepted && stop_is_for_pods(c)))
		json_decref(take_ptr(c->stopped));
}

bool config_is_proven(const struct config *c)
{
	return str_equal(text_at(c->last_good, SAVED_SPEC), c->spec.text);
}

void config_set_proven(struct config *c)
{
	json_decref(c->last_good);
	c->last_good = json_pack(
		"{sI ss}", "generation", (json_int_t)c->generation, SAVED_SPEC, c->spec.text);
}

bool config_is_stopped(const struct config *c)
{
	return c->stopped || c->mistake || c->spec.invalid;
}

void config_stop(struct config *c, const struct row *row, const char *message)
{
	json_decref(c->stopped);
	c->stopped = json_pack("{ss ss so so}", "node", row->name, "message", message,
		"attempt", encode_hash(c->attempt), "variant",
		encode_hash(hash_of_text(row->variant->text)));
}

void config_stop_for_pods(struct config *c, const struct row *row, const char *message)
{
	config_stop(c, row, message);
	(void)json_object_set_new(c->stopped, STOP_PODS,
		json_integer((json_int_t)config_count_blamed_pods(c, row)));
}

bool stop_is_for_pods(const struct config *c)
{
	return json_integer_value(json_object_get(c->stopped, STOP_PODS)) > 0;
}

bool stop_awaits_return(const struct config *c)
{
	return stop_is_for_pods(c) && c->good.text &&
	       !json_is_true(json_object_get(c->stopped, STOP_UNDONE));
}

void stop_set_undone(struct config *c)
{
	(void)json_object_set_new(c->stopped, STOP_UNDONE, json_true());
}

/* Once the node is back on the last good spec, it reports no pod as cut off, so an
 * operator that restarts without the stop would try the change again.
 * An older CRD keeps only the condition. */
bool stop_is_stored(const struct config *c)
{
	const char *message = text_at(c->stopped, "message");

	return str_equal(text_at(json_object_get(c->status, STATUS_STOPPED), "message"),
		       message) ||
	       str_has_prefix(text_at(find_condition(c->status, CONDITION_ROLLOUT), "message"),
		       message);
}

/* Without a last good spec, every network counts as changed. network is as for next_hops_differ(). */
static bool changes_next_hops(struct config *c, const struct row *row, const char *network)
{
	return !c->good.text ||
	       next_hops_differ(node_spec_variant(&c->good, &row->labels)->next_hops,
		       node_spec_variant(&c->spec, &row->labels)->next_hops, network);
}

bool stop_is_obsolete(struct config *c, const struct row *row)
{
	return row->is_node && !c->invalid &&
	       (!selector_matches(&c->selector, &row->labels) ||
		       !stop_has_hash(c, "variant",
			       hash_of_text(node_spec_variant(&c->spec, &row->labels)->text)) ||
		       (stop_awaits_return(c) && !changes_next_hops(c, row, "")));
}

/* --- pods that are cut off ---------------------------------------------------------------- */

bool row_runs_its_spec(const struct row *row)
{
	return row->owner && (row->has_spec || row_is_current(row)) &&
	       (report_is_success(row->report) ||
		       (row->report == REPORT_LACKS_AS_BEFORE && !row->status.is_stale));
}

size_t config_count_blamed_pods(struct config *c, const struct row *row)
{
	size_t n = 0;

	if (!row->cut_off || c->is_accepted || config_is_proven(c))
		return 0;
	JSON_FOR_EACH_MEMBER (network, pods, row->cut_off)
		if (changes_next_hops(c, row, network))
			n += (size_t)json_integer_value(pods);
	return n;
}

/* --- the fallback ------------------------------------------------------------------------- */

void fallback_free(struct world *w, struct config *c)
{
	struct config *fallback = take_ptr(c->fallback);

	if (!fallback)
		return;
	assert(w->configs);
	HASH_DELETE(hh, w->configs, fallback);
	node_spec_fini(&fallback->spec);
	free(fallback->name);
	free(fallback);
	w->replan = w->has_new_specs = true;
}

/* The slash keeps the fallback's name apart from those of all ClusterConfigs. */
static void fallback_new(struct world *w, struct config *c, const char *text)
{
	json_auto_t *spec = json_loads(text, JSON_ALLOW_NUL, NULL);

	if (!json_is_object(spec))
		return;
	c->fallback = NEW(struct config, .name = xasprintf("%s/" STATUS_LAST_GOOD, c->name),
		.origin = c, .whole_hash = hash_of_text(text),
		.generation = json_integer_value(json_object_get(c->last_good, "generation")));
	node_spec_init(&c->fallback->spec, spec);
	c->fallback->spec.newer = &c->spec;
	HASH_ADD_KEYPTR(
		hh, w->configs, c->fallback->name, strlen(c->fallback->name), c->fallback);
	w->replan = w->has_new_specs = true;
}

static void update_good_spec(struct config *c, const char *text)
{
	json_auto_t *spec = NULL;

	if (str_equal(c->good.text, text))
		return;
	node_spec_fini(&c->good);
	spec = text ? json_loads(text, JSON_ALLOW_NUL, NULL) : NULL;
	if (!json_is_object(spec))
		return;
	node_spec_init(&c->good, spec);
	node_spec_set_fixed(&c->good, &(struct ip_set){});
}

void fallbacks_update(struct world *w)
{
	FOR_EACH_CLUSTER_CONFIG(c, w)
	{
		const char *text = text_at(c->last_good, SAVED_SPEC);
		const bool is_needed = config_is_stopped(c) && !config_is_proven(c);

		update_good_spec(c, config_is_proven(c) ? NULL : text);
		if (c->fallback &&
			(!is_needed || c->fallback->whole_hash != hash_of_text(text)))
			fallback_free(w, c);
		if (is_needed && !c->fallback)
			fallback_new(w, c, text);
	}
}

static void add_sorted(struct strlist *to, const struct strlist *from)
{
	for (size_t i = 0; i < from->n; i++)
		strlist_add_once(to, from->v[i]);
	if (from->n > 0)
		qsort(to->v, to->n, sizeof(*to->v), str_compare_p);
}

void fallback_list_protections(const struct config *c, struct protections *to)
{
	for (const struct variant *v = c->fallback->spec.variants; v; v = v->hh.next) {
		add_sorted(&to->kept, &v->protections.kept);
		add_sorted(&to->unkept, &v->protections.unkept);
	}
}

json_t *row_encode_source(const struct row *row)
{
	const struct config *owner = row->owner;

	return json_sprintf("%s/%" PRId64, (owner->origin ? owner->origin : owner)->name,
		owner->generation);
}

void row_read_source(struct row *row, const char *text)
{
	const char *slash = text ? strchr(text, '/') : NULL;

	row->source_name = slash ? siphash_stable(text, (size_t)(slash - text)) : 0;
	row->source_generation = slash ? strtoll(slash + 1, NULL, 10) : 0;
}

/* Whether the NodeConfig has an older spec than the last good one, as after a restore. A newer spec may stay: it is from an earlier stopped
 * rollout, and works on this node. */
static bool predates_fallback(
	const struct config *c, const struct row *row, const struct variant *good)
{
	return (row->source_name != hash_of_text(c->name) ||
		       row->source_generation < c->fallback->generation) &&
	       !row_has_variant(row, good);
}

static bool has_ranges_of(const struct variant *v, const struct supply *old)
{
	ARRAY_FOR_EACH (const struct supply, supply, v->spec->supplies, v->spec->n_supplies)
		if (variant_has_supply(v, supply) && str_equal(supply->pool, old->pool) &&
			ip_set_count_common(&supply->ranges, &old->ranges) ==
				ip_set_count(&old->ranges))
			return true;
	return false;
}

/* A node that the rollout has not reached keeps its spec, but gets its addresses from the ranges of the new one. So a larger range reaches it at once.
 * It needs the fallback only if the new spec has taken addresses from a network. */
bool fallback_takes(
	struct config *c, const struct row *row, const struct variant *wanted, bool has_it)
{
	const struct variant *old = node_spec_variant(&c->fallback->spec, &row->labels);
	const struct variant *good = node_spec_variant(&c->good, &row->labels);

	if (!row->exists || (!row->has_pools && !has_it))
		return true;
	/* The node may run a protection that the fallback cannot have. */
	if (old->protections.unkept.n > 0 && !predates_fallback(c, row, good) &&
		!row_has_variant(row, good) && !row_has_variant(row, old))
		return false;
	/* If only protections have changed, there is nothing to set back, and the node can still show that they work. */
	if (row->is_set_back && !(has_it && old->hash == wanted->hash))
		return true;
	if (stop_is_for_pods(c) && stop_is_stored(c))
		return true;
	if (has_it)
		return wanted->mistake != NULL;
	if (row->report == REPORT_REFUSED || row->report == REPORT_LOST_NETWORK || row->cut_off)
		return true; /* by an earlier change */
	if (predates_fallback(c, row, good))
		return true;
	ARRAY_FOR_EACH (const struct supply, supply, old->spec->supplies, old->spec->n_supplies)
		if (variant_has_supply(old, supply) && !has_ranges_of(wanted, supply))
			return true;
	return false;
}
