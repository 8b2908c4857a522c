/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/world/stored_rollouts.h"

#include "common/kube/documents/json_hash.h"
#include "common/record/json_member.h"
#include "operatord/world/config_units.h"

#define STATUS_STOPPED      "stopped"
#define STATUS_ALSO_STOPPED "alsoStopped"
#define UNCHANGED_SINCE     "unchangedSince"

/* --- reading ------------------------------------------------------------------------------ */

static json_t *split_last_good(const json_t *last_good)
{
	json_auto_t *spec = json_loads(text_at(last_good, SAVED_SPEC), JSON_ALLOW_NUL, nullptr);

	return json_is_object(spec) ? spec_split(spec) : nullptr;
}

static json_int_t generation_in(const json_t *last_good, const char *key)
{
	const json_t *own = json_at(last_good, UNCHANGED_SINCE, key);

	return json_integer_value(own ? own : json_object_get(last_good, "generation"));
}

void stored_rollouts_read(struct config *c, const json_t *before)
{
	const json_t *old = json_object_get(before, STATUS_LAST_GOOD),
		     *new = json_object_get(c->status, STATUS_LAST_GOOD);
	json_auto_t *old_units = nullptr, *new_units = nullptr;
	const struct unit *previous = nullptr;

	if (!new || json_equal(old, new))
		return;
	old_units = split_last_good(old);
	new_units = split_last_good(new);
	c->good_generation = json_integer_value(json_object_get(new, "generation"));
	JSON_FOR_EACH_MEMBER (key, revision, new_units) {
		const bool is_same = json_equal(revision, json_object_get(old_units, key)) &&
				     generation_in(old, key) == generation_in(new, key);
		struct unit *u = config_find_unit(c, key);
		cleanup_free char *text = nullptr;

		if (!u && !is_same && !c->is_network)
			u = config_add_unit(c, key, previous);
		if (u && !is_same) {
			text = json_canonical(revision);
			unit_set_last_good(u, text, generation_in(new, key));
		}
		previous = u ? u : previous;
	}
}

/* Release 0.7.0 has stored one stop for the whole spec. It holds for each unit that has changed. */
static json_t *convert_stop_of_spec(const struct unit *u, const json_t *stop)
{
	const struct config *c = u->config;
	json_t *own;

	if (c->is_network || u->is_proven ||
		!stop_has_attempt(stop, attempt_of(c, nullptr, c->text)))
		return nullptr;
	own = json_deep_copy(stop);
	(void)json_object_del(own, "variant");
	stop_set_attempt(own, u->attempt);
	return own;
}

static json_t *find_stop(const struct unit *u)
{
	const json_t *first = json_object_get(u->config->status, STATUS_STOPPED);

	if (stop_has_attempt(first, u->attempt))
		return json_deep_copy(first);
	JSON_FOR_EACH (stop, json_object_get(u->config->status, STATUS_ALSO_STOPPED))
		if (stop_has_attempt(stop, u->attempt))
			return json_deep_copy(stop);
	return first ? convert_stop_of_spec(u, first) : nullptr;
}

void stored_stop_read(struct unit *u)
{
	json_auto_t *stop = find_stop(u);

	if (stop == u->stored_stop || json_equal(stop, u->stored_stop))
		return;
	json_decref(u->stopped);
	json_decref(u->stored_stop);
	u->stopped = json_deep_copy(stop);
	u->stored_stop = take_ptr(stop);
	u->config->n_remembered++;
}

/* --- writing ------------------------------------------------------------------------------ */

/* NULL if the base, or the network of a Network, has no last good revision. */
static json_t *encode_last_good(const struct config *c)
{
	json_auto_t *spec = nullptr, *older = json_object();
	json_t *networks;
	cleanup_free char *text = nullptr;

	if (!unit_has_last_good(c->own.v[0]))
		return nullptr;
	spec = c->is_network ? json_object()
			     : json_loads(c->own.v[0]->last_good, JSON_ALLOW_NUL, nullptr);
	networks = json_array();
	FOR_EACH_UNIT (u, &c->own) {
		json_auto_t *entries = nullptr;

		if (!unit_has_last_good(u) || u->is_replaced)
			continue;
		entries = u->network ? json_loads(u->last_good, JSON_ALLOW_NUL, nullptr)
				     : nullptr;
		(void)json_array_extend(networks, entries);
		if (u->good_generation != c->good_generation)
			(void)json_object_set_new(
				older, unit_key(u), json_integer(u->good_generation));
	}
	spec_set_list(spec, "networks", networks);
	text = json_canonical(spec);
	if (strlen(text) > MAX_SAVED_SPEC)
		return nullptr;
	return json_pack("{sI ss sO*}", "generation", (json_int_t)c->good_generation,
		SAVED_SPEC, text, UNCHANGED_SINCE,
		json_object_size(older) > 0 ? older : nullptr);
}

/* Takes value. */
static void set_or_remove(json_t *status, const char *name, json_t *value)
{
	(void)(value ? json_object_set_new(status, name, value)
		     : json_object_del(status, name));
}

void stored_rollouts_write(const struct config *c, json_t *status)
{
	json_t *stops = json_array();

	set_or_remove(status, STATUS_LAST_GOOD, encode_last_good(c));
	FOR_EACH_UNIT (u, &c->own)
		if (u->stopped)
			(void)json_array_append_new(stops, json_deep_copy(u->stopped));
	set_or_remove(status, STATUS_STOPPED, json_incref(json_array_get(stops, 0)));
	(void)json_array_remove(stops, 0);
	spec_set_list(status, STATUS_ALSO_STOPPED, stops);
}
