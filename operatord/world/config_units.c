/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/world/config_units.h"

#include "common/record/json_member.h"

json_t *spec_split(const json_t *spec)
{
	json_t *base =
		json_is_object(spec) ? json_copy((json_t *)(uintptr_t)spec) : json_object();
	json_t *units = json_pack("{so}", BASE_KEY, base);

	(void)json_object_del(base, "networks");
	JSON_FOR_EACH (entry, json_object_get(spec, "networks"))
		(void)json_array_append_new(
			json_get_or_add(units, text_at(entry, "name"), json_array),
			json_shared(entry));
	return units;
}

const char *unit_key(const struct unit *u)
{
	return u->network ? u->network : BASE_KEY;
}

struct unit *config_find_unit(const struct config *c, const char *key)
{
	FOR_EACH_UNIT (u, &c->own)
		if (str_equal(unit_key(u), key))
			return u;
	return nullptr;
}

/* Inserts u behind a unit of the list, or with NULL behind the base. */
static void insert_unit(struct units *list, struct unit *u, const struct unit *after)
{
	size_t at = list->n;

	LIST_ADD(list, u);
	for (; at > 1 && list->v[at - 1] != after; at--)
		list->v[at] = list->v[at - 1];
	list->v[at] = u;
}

struct unit *config_add_unit(struct config *c, const char *network, const struct unit *after)
{
	struct unit *u = unit_new(c, network);

	insert_unit(&c->own, u, after);
	c->has_new_units = true;
	return u;
}

/* A network that is left out keeps its place, because the order decides which VFs of a port each network gets. */
void config_declare_units(struct config *c, const json_t *spec)
{
	json_auto_t *revisions = spec_split(spec);
	const struct unit *previous = nullptr;
	struct units list = {};

	if (c->is_network)
		(void)json_object_del(revisions, BASE_KEY);
	FOR_EACH_UNIT (u, &c->own)
		free(take_ptr(u->declared));
	JSON_FOR_EACH_MEMBER (key, revision, revisions) {
		struct unit *u = config_find_unit(c, key);

		if (!u)
			u = unit_new(c, str_equal(key, BASE_KEY) ? nullptr : key);
		u->declared = json_canonical(revision);
		LIST_ADD(&list, u);
	}
	FOR_EACH_UNIT (u, &c->own) {
		if (!u->declared)
			insert_unit(&list, u, previous);
		previous = u;
	}
	free(c->own.v);
	c->own = list;
	c->has_new_units = true;
}
