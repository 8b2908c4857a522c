/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node's part is written as rangeStart and rangeEnd, so every release of statd understands it. A range
 * is repeated for each span that the node has in it, and left out if it has none. A range of a
 * StatefulSet goes to all nodes as it is.
 */
#include "operatord/node_spec.h"

#include <string.h>

#include "common/base/hash.h"
#include "common/kube/network_addresses.h"
#include "common/record/address_range.h"
#include "common/record/check.h"
#include "common/record/json_member.h"

static char *text_of(const json_t *value)
{
	char *text = json_dumps(value, JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY);

	return text ? text : xstrdup("{}");
}

static uint64_t text_hash(const char *text)
{
	return MAX(hash_bytes_64(text, strlen(text)), UINT64_C(1));
}

uint64_t json_hash(const json_t *value)
{
	cleanup_free char *text = value ? text_of(value) : NULL;

	return text ? text_hash(text) : 0;
}

static char *text_in(const json_t *object, const char *name)
{
	return (char *)(uintptr_t)json_string_value(json_object_get(object, name));
}

/* --- what there is to divide -------------------------------------------------------------- */

static void add_supply(
	struct node_spec *s, const json_t *pool, const struct ip_set *ranges, bool is_v6)
{
	const json_int_t per_node =
		json_integer_value(json_object_get(pool, "addressesPerNode"));
	struct supply supply = {.pool = text_in(pool, "name"),
		.is_v6 = is_v6,
		.per_node = (uint64_t)MAX(per_node, 0)};

	for (size_t i = 0; i < ranges->n; i++)
		if (ip_is_v6(ranges->v[i].first) == is_v6)
			ip_set_append(&supply.ranges, ranges->v[i]);
	if (supply.ranges.n == 0)
		return;
	s->supplies = xrealloc(s->supplies, s->n_supplies + 1, sizeof(supply));
	s->supplies[s->n_supplies++] = supply;
}

static bool is_divided(const struct node_spec *s, const json_t *pool, struct ip_set *ret)
{
	if (!text_in(pool, "name") || !address_ranges_of_pool(pool, ret))
		return false;
	ip_set_remove(ret, &s->reserved);
	return ret->n > 0;
}

void node_spec_init(struct node_spec *s, const json_t *spec)
{
	json_auto_t *with_pools = spec_with_address_pools(spec);

	*s = (struct node_spec){.text = text_of(spec), .tree = json_deep_copy(with_pools)};
	s->hash = text_hash(s->text);
	s->reserved = address_ranges_reserved(s->tree);
	JSON_FOR_EACH (pool, json_object_get(s->tree, "addressPools")) {
		cleanup_ip_set struct ip_set ranges = {0};

		if (!is_divided(s, pool, &ranges))
			continue;
		add_supply(s, pool, &ranges, false);
		add_supply(s, pool, &ranges, true);
		ip_set_add(&s->ranges, &ranges);
	}
	if (s->n_supplies == 0)
		json_decref(take_ptr(s->tree));
}

void node_spec_fini(struct node_spec *s)
{
	for (size_t i = 0; i < s->n_supplies; i++)
		ip_set_fini(&s->supplies[i].ranges);
	free(s->supplies);
	ip_set_fini(&s->ranges);
	ip_set_fini(&s->reserved);
	json_decref(s->tree);
	free(s->text);
	*s = (struct node_spec){0};
}

/* --- what a node gets --------------------------------------------------------------------- */

/* Adds the range once for each span that it has of *rest, and removes these from there. */
static void add_pieces(json_t *to, json_t *range, struct ip_set *rest)
{
	const struct address_range r = {text_in(range, "subnet"), text_in(range, "rangeStart"),
		text_in(range, "rangeEnd"), text_in(range, "gateway"), NULL};
	cleanup_ip_set struct ip_set all = address_range_set(&r);
	cleanup_ip_set struct ip_set own = ip_set_common(rest, &all);
	char text[IP_TEXT_SIZE];

	for (size_t i = 0; i < own.n && json_array_size(to) < MAX_RANGES; i++) {
		json_t *piece = json_copy(range);

		(void)json_object_set_new(
			piece, "rangeStart", json_string(ip_format(own.v[i].first, text)));
		(void)json_object_set_new(
			piece, "rangeEnd", json_string(ip_format(own.v[i].last, text)));
		(void)json_array_append_new(to, piece);
	}
	ip_set_remove(rest, &own);
}

static json_t *pool_of_node(json_t *pool, const struct ip_set *part)
{
	json_t *own = json_copy(pool), *pieces = json_array(), *without = json_array(), *range;
	const json_t *ranges = json_object_get(pool, "ranges");
	cleanup_ip_set struct ip_set rest = {0};
	bool has_family[2] = {false, false};
	size_t i;

	ip_set_add(&rest, part);
	json_array_foreach (ranges, i, range)
		if (text_in(range, "statefulSet"))
			(void)json_array_append(pieces, range);
	json_array_foreach (ranges, i, range) {
		const size_t before = json_array_size(pieces);

		if (!text_in(range, "statefulSet"))
			add_pieces(pieces, range, &rest);
		has_family[is_ipv6(text_in(range, "subnet"))] |=
			json_array_size(pieces) > before;
	}
	json_array_foreach (ranges, i, range)
		if (!has_family[is_ipv6(text_in(range, "subnet"))] &&
			!text_in(range, "statefulSet"))
			(void)json_array_append(without, json_object_get(range, "subnet"));
	(void)json_object_set_new(own, "ranges", pieces);
	if (json_array_size(without) > 0)
		(void)json_object_set(own, "withoutPart", without);
	json_decref(without);
	return own;
}

/* The names of its supplies point into the pool. */
static bool has_supply(const struct node_spec *s, const json_t *pool, size_t *at)
{
	const size_t first = *at;

	while (*at < s->n_supplies && s->supplies[*at].pool == text_in(pool, "name"))
		++*at;
	return *at > first;
}

char *node_spec_text(const struct node_spec *s, const struct ip_set *part)
{
	json_t *spec, *pools, *pool;
	size_t i, at = 0;
	char *text;

	if (!s->tree)
		return xstrdup(s->text);
	spec = json_copy(s->tree);
	pools = json_array();
	json_array_foreach (json_object_get(s->tree, "addressPools"), i, pool)
		(void)json_array_append_new(pools, has_supply(s, pool, &at)
							   ? pool_of_node(pool, part)
							   : json_incref(pool));
	(void)json_object_set_new(spec, "addressPools", pools);
	text = text_of(spec);
	json_decref(spec);
	return text;
}

uint64_t node_spec_hash(const struct node_spec *s, const struct ip_set *part)
{
	cleanup_free char *text = s->tree ? node_spec_text(s, part) : NULL;

	return text ? text_hash(text) : s->hash;
}
