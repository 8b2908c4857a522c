/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node's part is written as rangeStart and rangeEnd, so every release of statd understands it. A range
 * is repeated for each span that the node has in it, and left out if it has none. A range of a
 * StatefulSet goes to all nodes as it is.
 */
#include "operatord/world/node_spec.h"

#include "common/kube/objects/address_subnets.h"
#include "common/kube/objects/network_addresses.h"
#include "common/kube/objects/network_nodes.h"
#include "common/record/address_range.h"
#include "common/record/check.h"
#include "common/record/json_member.h"
#include "operatord/world/next_hops.h"
#include "operatord/world/services.h"

#define MAX_ANNOTATION (64u << 10) /* bytes; all annotations of an object have 256 KiB */

/* --- networks and supplies ---------------------------------------------------------------- */

static void add_entry(struct node_spec *s, const json_t *network)
{
	struct network_entry *entry = &s->entries[s->n_entries++];
	struct err err;

	entry->name = text_at(network, "name");
	entry->address_pool = *text_at(network, "addressPool") ? text_at(network, "addressPool")
							       : entry->name;
	while (!str_equal(s->entries[entry->first].name, entry->name))
		entry->first++;
	entry->is_invalid = network_selector_init(&entry->selector, network, &err) < 0;
	if (!entry->is_invalid || s->invalid)
		return;
	s->invalid = xasprintf("network %s: nodeSelector: %s", entry->name, err.message);
	str_sanitize(s->invalid);
}

static void check_vf_pools(struct node_spec *s, const json_t *networks)
{
	struct err err;
	size_t at;

	if (s->invalid || networks_check_vf_pool_nodes(networks, &at, &err) == 0)
		return;
	s->invalid =
		xasprintf("network %s: nodeSelector: %s", s->entries[at].name, err.message);
	str_sanitize(s->invalid);
}

static void add_supplies(
	struct node_spec *s, const json_t *pool, const struct network_entry *entry)
{
	const json_int_t per_node =
		json_integer_value(json_object_get(pool, "addressesPerNode"));
	cleanup_ip_set struct ip_set ranges = {}, fixed = {};

	if (!*text_at(pool, "name") || !address_ranges_of_pool(pool, &ranges))
		return;
	if (entry)
		network_pool_add_fixed(pool, &fixed);
	ip_set_add(&s->fixed, &fixed);
	ip_set_remove(&ranges, &s->reserved);
	ip_set_add(&s->ranges, &ranges);
	s->has_spaces |= address_space_of_pool(pool) != 0;
	for (int is_v6 = 0; is_v6 < 2; is_v6++) {
		const struct ip_set own = ip_set_of_family(&ranges, is_v6);

		if (own.n == 0)
			continue;
		s->supplies = xrealloc(s->supplies, s->n_supplies + 1, sizeof(*s->supplies));
		s->supplies[s->n_supplies++] =
			(struct supply){.pool = entry ? entry->name : text_at(pool, "name"),
				.entry = entry,
				.is_v6 = is_v6,
				.space = address_space_of_pool(pool),
				.is_fixed = ip_set_count_common(&own, &fixed) > 0,
				.configured = own,
				.per_node = (uint64_t)MAX(per_node, 0)};
	}
}

void node_spec_init(struct node_spec *s, const json_t *spec)
{
	json_t *tree = json_deep_copy(spec), *pools = json_array();
	json_auto_t *with_all_pools = json_pack("{so}", "addressPools", pools);
	const json_t *networks = json_object_get(tree, "networks");
	const size_t n_given = json_array_size(json_object_get(tree, "addressPools"));

	*s = (struct node_spec){.text = json_canonical(spec),
		.tree = tree,
		.nodes_via_eth0 = !json_is_false(json_object_get(spec, "nodesViaEth0")),
		.is_also_for_rdma = json_is_true(json_object_get(spec, "nodesViaEth0")),
		.entries = xcalloc(json_array_size(networks) + 1, sizeof(*s->entries))};
	(void)json_array_extend(pools, json_object_get(tree, "addressPools"));
	JSON_FOR_EACH (network, networks) {
		json_t *pool = network_divided_pool(network);

		add_entry(s, network);
		(void)json_array_append_new(pools, pool ? pool : json_null());
	}
	check_vf_pools(s, networks);
	s->reserved = address_ranges_reserved(with_all_pools);
	JSON_FOR_EACH_AT (i, pool, pools)
		add_supplies(s, pool, i < n_given ? NULL : &s->entries[i - n_given]);
	if (s->n_supplies + s->n_entries == 0)
		json_decref(take_ptr(s->tree));
}

static void free_variants(struct node_spec *s)
{
	HASH_FOR_EACH (struct variant, v, s->variants) {
		HASH_DELETE(hh, s->variants, v);
		free(v->has_entry);
		free(v->has_supply);
		free(v->text);
		free(v->annotation);
		free(v->mistake);
		json_decref(v->tree);
		json_decref(v->next_hops);
		protections_fini(&v->protections);
		ip_set_fini(&v->ranges);
		free(v);
	}
}

void node_spec_fini(struct node_spec *s)
{
	free_variants(s);
	ARRAY_FOR_EACH (struct supply, supply, s->supplies, s->n_supplies) {
		ip_set_fini(&supply->configured);
		ip_set_fini(&supply->ranges);
		free(supply->shortage);
	}
	ARRAY_FOR_EACH (struct network_entry, entry, s->entries, s->n_entries)
		selector_fini(&entry->selector);
	free(s->supplies);
	free(s->entries);
	ip_set_fini(&s->ranges);
	ip_set_fini(&s->reserved);
	ip_set_fini(&s->fixed);
	json_decref(s->tree);
	free(s->text);
	free(s->invalid);
	*s = (struct node_spec){};
}

void node_spec_set_fixed(struct node_spec *s, const struct ip_set *fixed)
{
	free_variants(s);
	ARRAY_FOR_EACH (struct supply, supply, s->supplies, s->n_supplies) {
		ip_set_add(&supply->ranges, &supply->configured);
		if (!supply->is_fixed)
			ip_set_remove(&supply->ranges, fixed);
	}
}

/* --- variants ----------------------------------------------------------------------------- */

bool network_entry_selects(const struct network_entry *entry, const struct labels *labels)
{
	return !entry->is_invalid && selector_matches(&entry->selector, labels);
}

/* given: the variant's spec. It may have the address pool of a network that the node does not get. */
static bool needs_supply(
	const struct variant *v, const json_t *given, const struct supply *supply)
{
	const struct network_entry *entry = supply->entry, *all = v->spec->entries;

	return !entry || v->has_entry[entry - all] ||
	       (entry == &all[entry->first] &&
		       json_find_by(
			       json_object_get(given, "addressPools"), "name", entry->name));
}

static char *annotate_ranges(const struct variant *v)
{
	json_auto_t *pools = json_object();
	cleanup_free char *text = NULL;
	char span[IP_SPAN_TEXT_SIZE];

	ARRAY_FOR_EACH (const struct supply, supply, v->spec->supplies, v->spec->n_supplies) {
		if (!variant_has_supply(v, supply))
			continue;
		if (!json_object_get(pools, supply->pool))
			(void)json_object_set_new(pools, supply->pool, json_array());
		LIST_FOR_EACH (const struct ip_span, each, &supply->ranges)
			(void)json_array_append_new(json_object_get(pools, supply->pool),
				json_string(ip_span_format(each, span)));
	}
	text = json_canonical(pools);
	return v->tree && strlen(text) <= MAX_ANNOTATION ? take_ptr(text) : NULL;
}

/* The message is about the spec as the user wrote it. But a node checks the divided form, so a spec passes if that is valid. */
static char *find_mistake(spec_check_fn *check, const struct variant *v, const json_t *given)
{
	cleanup_free char *mistake = check ? check(given) : NULL;
	json_auto_t *divided = mistake ? variant_render(v, &v->ranges) : NULL;
	cleanup_free char *of_divided = divided ? check(divided) : NULL;

	return of_divided ? take_ptr(mistake) : NULL;
}

static void variant_set_content(struct variant *v, const json_t *given)
{
	bool has_supplies = false;

	for (size_t i = 0; i < v->spec->n_supplies; i++)
		has_supplies |= v->has_supply[i];
	v->text = json_canonical(given);
	v->hash = json_hash(given);
	v->tree = has_supplies ? spec_with_address_pools(given) : NULL;
}

/* ctx is a variant that has its supplies, and no content yet. */
static bool is_valid_content(const void *ctx, const json_t *given)
{
	struct variant trial = *(const struct variant *)ctx;
	cleanup_free char *mistake = NULL;

	variant_set_content(&trial, given);
	mistake = find_mistake(trial.spec->newer->check, &trial, given);
	free(trial.text);
	json_decref(trial.tree);
	return !mistake;
}

static json_t *parse_spec(const char *text)
{
	return json_loads(text, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
}

/* Takes has_entry. newer may be NULL. */
static struct variant *variant_new(
	const struct node_spec *s, bool *has_entry, const struct variant *newer)
{
	json_auto_t *given =
		s->tree ? spec_with_networks(s->tree, has_entry) : parse_spec(s->text);
	struct variant *v = NEW(struct variant, .spec = s, .has_entry = has_entry,
		.has_supply = xcalloc(s->n_supplies + 1, sizeof(bool)));

	for (size_t i = 0; i < s->n_supplies; i++) {
		v->has_supply[i] = needs_supply(v, given, &s->supplies[i]);
		if (v->has_supply[i])
			ip_set_add(&v->ranges, &s->supplies[i].ranges);
	}
	if (newer) {
		json_auto_t *older = given, *change = parse_spec(newer->text);

		given = protections_keep(older, change, is_valid_content, v, &v->protections);
	}
	variant_set_content(v, given);
	v->annotation = annotate_ranges(v);
	v->annotation_hash = services_hash(v->annotation);
	v->mistake = find_mistake(s->check, v, given);
	v->next_hops = next_hops_of_spec(given);
	return v;
}

/* With takes_invalid, an entry with an invalid selector stands in if no entry of its name selects the node. */
static const struct variant *find_variant(struct node_spec *s, const struct labels *labels,
	const struct variant *newer, bool takes_invalid)
{
	const size_t key_size = s->n_entries * sizeof(bool) + sizeof(newer->hash);
	cleanup_free bool *has_entry = xcalloc(1, key_size), *has_name = xcalloc(1, key_size);
	struct variant *v;

	for (size_t i = 0; i < s->n_entries; i++)
		if (!has_name[s->entries[i].first] &&
			network_entry_selects(&s->entries[i], labels))
			has_entry[i] = has_name[s->entries[i].first] = true;
	for (size_t i = 0; i < s->n_entries && takes_invalid; i++)
		if (!has_name[s->entries[i].first] && s->entries[i].is_invalid)
			has_entry[i] = has_name[s->entries[i].first] = true;
	if (newer)
		memcpy(&has_entry[s->n_entries], &newer->hash, sizeof(newer->hash));
	HASH_FIND(hh, s->variants, has_entry, key_size, v);
	if (v)
		return v;
	v = variant_new(s, take_ptr(has_entry), newer);
	HASH_ADD_KEYPTR(hh, s->variants, v->has_entry, key_size, v);
	return v;
}

const struct variant *node_spec_variant(struct node_spec *s, const struct labels *labels)
{
	return find_variant(
		s, labels, s->newer ? find_variant(s->newer, labels, NULL, true) : NULL, false);
}

bool variant_has_supply(const struct variant *v, const struct supply *supply)
{
	return v->has_supply[supply - v->spec->supplies];
}

/* --- what a node gets --------------------------------------------------------------------- */

/* Adds the range once for each span that it has of *rest, and removes these from there. */
static void add_pieces(json_t *to, const json_t *range, struct ip_set *rest)
{
	cleanup_ip_set struct ip_set all = address_range_decode_set(range);
	cleanup_ip_set struct ip_set own = ip_set_common(rest, &all);

	address_range_add_pieces(to, range,
		&(struct ip_set){own.v, MIN(own.n, MAX_POOL_RANGES - json_array_size(to))});
	ip_set_remove(rest, &own);
}

/* Removes the addresses that it uses from *part. */
static json_t *pool_of_node(const json_t *pool, struct ip_set *part)
{
	json_t *own = json_copy((json_t *)(uintptr_t)pool), *pieces = json_array();
	const json_t *ranges = json_object_get(pool, "ranges");
	json_auto_t *without = json_array(), *subnets = address_subnets_of(pool);
	bool has_family[2] = {false, false};

	JSON_FOR_EACH (range, ranges)
		if (*text_at(range, "statefulSet"))
			(void)json_array_append_new(pieces, json_shared(range));
	JSON_FOR_EACH (range, ranges) {
		const size_t before = json_array_size(pieces);

		if (!*text_at(range, "statefulSet"))
			add_pieces(pieces, range, part);
		has_family[is_ipv6(text_at(range, "subnet"))] |=
			json_array_size(pieces) > before;
	}
	JSON_FOR_EACH (range, ranges)
		if (!has_family[is_ipv6(text_at(range, "subnet"))] &&
			!*text_at(range, "statefulSet"))
			(void)json_array_append(without, json_object_get(range, "subnet"));
	(void)json_object_set_new(own, "ranges", pieces);
	if (json_array_size(without) > 0)
		(void)json_object_set(own, "withoutPart", without);
	address_subnets_set(own, subnets);
	return own;
}

static json_t *render_pool(
	const struct variant *v, const json_t *pool, const struct ip_set *part)
{
	const json_t *name = json_object_get(pool, "name");
	cleanup_ip_set struct ip_set own = {};
	bool is_divided = false;

	ARRAY_FOR_EACH (const struct supply, supply, v->spec->supplies, v->spec->n_supplies) {
		cleanup_ip_set struct ip_set of_family = {};

		/* Compare pointers: several pools may have one name, and all trees share its text. */
		if (supply->pool != json_string_value(name))
			continue;
		of_family = ip_set_common(part, &supply->ranges);
		ip_set_add_in_space(&own, &of_family, 0);
		is_divided = true;
	}
	return is_divided ? pool_of_node(pool, &own) : json_shared(pool);
}

json_t *variant_render(const struct variant *v, const struct ip_set *part)
{
	json_t *spec, *pools;

	if (!v->tree)
		return parse_spec(v->text);
	spec = json_copy(v->tree);
	pools = json_array();
	JSON_FOR_EACH (pool, json_object_get(v->tree, "addressPools"))
		(void)json_array_append_new(pools, render_pool(v, pool, part));
	(void)json_object_set_new(spec, "addressPools", pools);
	return spec;
}

uint64_t variant_hash(const struct variant *v, const struct ip_set *part)
{
	json_auto_t *spec = v->tree ? variant_render(v, part) : NULL;

	return spec ? json_hash(spec) : v->hash;
}
