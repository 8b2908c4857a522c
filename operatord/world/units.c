/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/world/units.h"

#include "common/record/json_member.h"
#include "operatord/world/config_units.h"
#include "operatord/world/configs.h"
#include "operatord/world/stored_rollouts.h"

size_t unit_slot_in(const struct unit *u, const struct variant *v)
{
	const size_t slot = u->config->is_network ? v->n_own + u->slot : u->slot;

	return u->conflict || u->is_replaced || slot >= v->n_slots ? SIZE_MAX : slot;
}

size_t unit_slot_of(const struct unit *u, const struct row *row)
{
	return row->owner && (u->config->is_network || u->config == row->owner)
		       ? unit_slot_in(u, row->variant)
		       : SIZE_MAX;
}

bool variant_has_supply(const struct variant *v, const struct supply *supply)
{
	const size_t slot = unit_slot_in(supply->piece->unit, v);

	return slot != SIZE_MAX && v->slots[slot].piece == supply->piece;
}

/* --- the wanted revision ------------------------------------------------------------------ */

static bool has_pool_of_that_name(const struct unit *u)
{
	const struct unit *base = u->config->own.v[0];

	return !base->network && base->wanted.pieces.n > 0 &&
	       json_find_by(json_object_get(base->wanted.pieces.v[0]->given, "pools"), "name",
		       u->network);
}

/* Before the first plan no node has an owner. */
static bool is_node_of(const struct row *row, const struct config *c)
{
	return c->is_network ||
	       (row->owner ? row->owner == c
			   : row->source_name == lasting_hash_of_text(c->name));
}

/* A node that has the network and does not count its pods may have some. */
static void count_pods(const struct world *w, struct unit *u)
{
	const struct row *user = nullptr;

	u->n_pods = 0;
	FOR_EACH_NODE (row, w) {
		const json_int_t n =
			json_integer_value(json_object_get(row->status.pods, u->network));

		if (!row->is_node || row->is_off || !is_node_of(row, u->config))
			continue;
		u->n_pods += n;
		if (n > 0 || (!row->status.pods &&
				     json_object_get(row->status.networks, u->network)))
			user = row_first_by_name(user, row);
	}
	str_replace(&u->user, user ? user->name : nullptr);
}

/* Pods may use a network whose first rollout is not complete. Its revision must then outlast the operator. */
static void keep_while_in_use(const struct world *w, struct unit *u)
{
	count_pods(w, u);
	if (u->user && !u->declared && !unit_has_last_good(u) && u->wanted.pieces.n > 0 &&
		!u->mistake)
		unit_set_last_good(u, u->wanted.text, u->config->generation);
	unit_identify_change(u, NO_ENTRIES);
	u->is_in_use = u->user && !u->is_accepted && !has_pool_of_that_name(u) &&
		       (u->last_good ? unit_has_last_good(u) : u->declared != nullptr);
}

/* A network that stays only for its pods gives up a change that is not rolled out. */
static const char *wanted_text(const struct unit *u)
{
	if (!unit_is_leaving(u))
		return u->declared;
	if (!u->is_in_use)
		return NO_ENTRIES;
	return u->last_good ? u->last_good : u->declared;
}

/* Returns whether a revision that nodes may get has changed. */
static bool update_revisions(struct world *w, struct unit *u)
{
	const bool is_network = u->network != nullptr;
	bool has_changed;

	u->is_in_use = false;
	if (unit_is_leaving(u))
		keep_while_in_use(w, u);
	else
		unit_identify_change(u, u->declared);
	has_changed = revision_set(&u->wanted, u, wanted_text(u), is_network);
	u->is_active |= has_changed;
	u->is_proven = str_equal(u->last_good, u->wanted.text);
	if (revision_set(&u->good, u, u->is_proven ? nullptr : u->last_good, is_network)) {
		has_changed |= u->was_stopped || u->mistake;
		w->has_new_proofs = true;
	}
	u->attempt = attempt_of(u->config, u->network, u->wanted.text);
	if (!u->config->hidden)
		stored_stop_read(u);
	if (!stop_has_attempt(u->stopped, u->attempt) ||
		(u->is_accepted && stop_is_for_pods(u)))
		unit_resume(u);
	u->is_outdated = false;
	return has_changed;
}

static bool update_unit(struct world *w, struct unit *u)
{
	bool has_changed = (u->is_outdated || unit_is_leaving(u)) && update_revisions(w, u);

	has_changed |= u->was_stopped != (u->stopped != nullptr) ||
		       (u->mistake && u->was_proven != u->is_proven);
	w->has_new_proofs |= u->was_proven != u->is_proven;
	u->was_proven = u->is_proven;
	u->was_stopped = u->stopped != nullptr;
	u->is_active |= !u->is_proven;
	return has_changed;
}

/* The unit of a Network stays until its object is gone. */
static bool update_config(struct world *w, struct config *c)
{
	bool has_changed = c->has_new_units;
	size_t n = 0;

	c->has_new_units = false;
	for (size_t i = 0; i < c->own.n; i++) {
		struct unit *u = c->own.v[i];

		has_changed |= update_unit(w, u);
		if (c->is_network || !unit_is_gone(u)) {
			c->own.v[n++] = u;
			continue;
		}
		unit_free(u);
		c->n_remembered++;
		has_changed = true;
	}
	c->own.n = n;
	return has_changed;
}

static bool update_configs(struct world *w)
{
	bool has_changed = update_config(w, w->implicit);

	HASH_FOR_EACH (struct config, c, w->configs)
		has_changed |= update_config(w, c);
	HASH_FOR_EACH (struct config, c, w->networks_by_name)
		has_changed |= update_config(w, c);
	return has_changed;
}

/* --- two networks of one name ------------------------------------------------------------- */

static void hand_over(struct unit *from, struct unit *to)
{
	from->is_replaced = true;
	if (!unit_has_last_good(to) && unit_has_last_good(from))
		unit_set_last_good(to, from->last_good, 0);
}

/* Whether the Network is served, and not this network of a ClusterConfig. */
static bool object_prevails(const struct unit *object, const struct unit *listed)
{
	return unit_is_leaving(listed) ||
	       (!unit_is_leaving(object) && unit_has_last_good(object) &&
		       !unit_has_last_good(listed));
}

static void settle_name(struct world *w, struct unit *object)
{
	struct unit *rival = nullptr;

	HASH_FOR_EACH (struct config, c, w->configs) {
		struct unit *listed = config_find_unit(c, object->network);

		if (listed && !object_prevails(object, listed) &&
			(!rival || strcmp(c->name, rival->config->name) < 0))
			rival = listed;
	}
	if (rival && unit_is_leaving(object))
		hand_over(object, rival);
	else if (rival)
		object->conflict = xasprintf(
			"the ClusterConfig %s has a network of this name: rename this Network, or remove the network from that ClusterConfig or from the chart's values",
			rival->config->name);
	for (struct config *c = w->configs; c && !rival; c = c->hh.next) {
		struct unit *listed = config_find_unit(c, object->network);

		if (listed && !unit_is_leaving(listed))
			listed->conflict = xasprintf(
				"a Network has the name %s already: rename this network, or delete that Network",
				listed->network);
		else if (listed && !unit_is_leaving(object))
			hand_over(listed, object);
		else if (listed)
			listed->is_replaced = true;
	}
}

static void settle_names(struct world *w)
{
	HASH_FOR_EACH (struct config, c, w->configs)
		FOR_EACH_UNIT (u, &c->own) {
			free(take_ptr(u->conflict));
			u->is_replaced = false;
		}
	HASH_FOR_EACH (struct config, c, w->networks_by_name) {
		free(take_ptr(c->own.v[0]->conflict));
		c->own.v[0]->is_replaced = false;
		settle_name(w, c->own.v[0]);
	}
}

/* --- the lists ---------------------------------------------------------------------------- */

static int compare_age(const void *a, const void *b)
{
	const struct config *x = *(struct config *const *)a, *y = *(struct config *const *)b;
	const int by_time = strcmp(x->created, y->created);

	return by_time ? by_time : strcmp(x->name, y->name);
}

static void add_served(struct units *to, struct world *w, const struct config *c)
{
	FOR_EACH_UNIT (u, &c->own) {
		w->has_new_specs |= u->fallbacks.n > 0;
		unit_free_fallbacks(u);
		u->progress = (struct progress){};
		if (u->conflict || u->is_replaced) {
			u->supplies.n = 0;
			continue;
		}
		u->slot = to->n;
		LIST_ADD(to, u);
		LIST_ADD(&w->units, u);
	}
}

static void add_networks(struct config *c, const struct units *networks)
{
	cleanup_buf struct buf names = BUF_INIT;

	variants_clear(&c->variants);
	c->variants.n_own = c->all.n;
	FOR_EACH_UNIT (u, networks)
		LIST_ADD(&c->all, u);
	FOR_EACH_UNIT (u, &c->all)
		buf_printf(&names, "%s,", unit_key(u));
	c->variants.n_slots = c->all.n;
	c->variants.names = hash_bytes_64(names.data, names.len);
}

static void list_units(struct world *w)
{
	struct units networks = {};
	size_t n_configs;

	w->owners.n = w->objects.n = w->units.n = 0;
	HASH_FOR_EACH (struct config, c, w->configs) {
		LIST_ADD(&w->owners, c);
		LIST_ADD(&w->objects, c);
	}
	n_configs = w->objects.n;
	LIST_ADD(&w->owners, w->implicit);
	HASH_FOR_EACH (struct config, c, w->networks_by_name)
		LIST_ADD(&w->objects, c);
	if (w->objects.n > n_configs)
		qsort(w->objects.v + n_configs, w->objects.n - n_configs,
			sizeof(struct config *), compare_age);
	FOR_EACH_CONFIG (c, &w->owners) {
		c->all.n = 0;
		add_served(&c->all, w, c);
	}
	for (size_t i = n_configs; i < w->objects.n; i++)
		add_served(&networks, w, w->objects.v[i]);
	FOR_EACH_CONFIG (c, &w->owners)
		add_networks(c, &networks);
	free(networks.v);
}

void units_update(struct world *w)
{
	configs_add_implicit(w);
	w->has_new_specs |= update_configs(w);
	if (!w->has_new_specs && !w->has_new_proofs)
		return;
	if (w->has_new_specs)
		settle_names(w);
	w->has_new_specs |=
		update_configs(w); /* a unit may have been handed a last good revision */
	list_units(w);
}
