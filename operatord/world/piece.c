/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node's part is written as rangeStart and rangeEnd. A range is repeated for each span that the node
 * has in it, and left out if it has none. A range of a StatefulSet goes to all nodes as it is.
 */
#include "operatord/world/piece.h"

#include "common/base/siphash.h"
#include "common/kube/documents/json_hash.h"
#include "common/kube/objects/address_subnets.h"
#include "common/kube/objects/network_addresses.h"
#include "common/kube/objects/network_nodes.h"
#include "common/record/address_range.h"
#include "common/record/check.h"
#include "common/record/json_member.h"

/* --- hashes ------------------------------------------------------------------------------- */

uint64_t lasting_hash_of_text(const char *text)
{
	return text ? siphash_stable(text, strlen(text)) : 0;
}

/* The factor separates a pool from an equal entry of spec.networks. */
uint64_t pool_hash(const json_t *pool)
{
	return json_hash(pool) * 3;
}

uint64_t pool_settings(const json_t *pool)
{
	json_auto_t *rest = NULL, *subnets = NULL, *undivided = NULL;
	uint64_t sum = 0;

	if (!json_is_object(pool) || json_is_true(json_object_get(pool, "nodeLocal")))
		return pool_hash(pool);
	rest = json_copy((json_t *)(uintptr_t)pool);
	subnets = address_subnets_of(pool);
	undivided = json_array();
	JSON_FOR_EACH (range, json_object_get(pool, "ranges"))
		if (*text_at(range, "statefulSet"))
			(void)json_array_append_new(undivided, json_shared(range));
	(void)json_object_set(rest, "ranges", undivided);
	(void)json_object_del(rest, "withoutPart");
	(void)json_object_del(rest, "subnets");
	JSON_FOR_EACH (subnet, subnets)
		sum += json_hash(subnet);
	return pool_hash(rest) + pool_hash(json_object_get(pool, "name")) * sum;
}

static uint64_t sum_settings(const json_t *pools)
{
	uint64_t sum = 0;

	JSON_FOR_EACH (pool, pools)
		sum += pool_settings(pool);
	return sum;
}

/* --- pieces ------------------------------------------------------------------------------- */

static void add_supplies(struct piece *p, const json_t *pool)
{
	const json_int_t per_node =
		json_integer_value(json_object_get(pool, "addressesPerNode"));
	cleanup_ip_set struct ip_set ranges = {};

	if (!*text_at(pool, "name") || !address_ranges_of_pool(pool, &ranges))
		return;
	if (p->network)
		network_pool_add_fixed(pool, &p->fixed);
	ip_set_remove(&ranges, &p->reserved);
	for (int is_v6 = 0; is_v6 < 2; is_v6++) {
		const struct ip_set own = ip_set_of_family(&ranges, is_v6);

		if (own.n == 0)
			continue;
		p->supplies = xrealloc(p->supplies, p->n_supplies + 1, sizeof(*p->supplies));
		p->supplies[p->n_supplies++] = (struct supply){.pool = text_at(pool, "name"),
			.piece = p,
			.is_v6 = is_v6,
			.space = address_space_of_pool(pool),
			.is_fixed = ip_set_count_common(&own, &p->fixed) > 0,
			.configured = own,
			.per_node = (uint64_t)MAX(per_node, 0)};
	}
}

static void divide_network(struct piece *p)
{
	json_auto_t *alone = json_pack("{s[o]}", "networks", json_copy(p->given));
	json_auto_t *divided = NULL;

	(void)json_object_del(
		json_array_get(json_object_get(alone, "networks"), 0), "nodeSelector");
	divided = spec_with_address_pools(alone);
	p->network = text_at(p->given, "name");
	p->address_pool = *text_at(p->given, "addressPool") ? text_at(p->given, "addressPool")
							    : p->network;
	p->entry = json_incref(json_array_get(json_object_get(divided, "networks"), 0));
	p->pools = json_incref(json_object_get(divided, "addressPools"));
	p->lent = p->pools ? json_incref(p->pools)
			   : json_pack("[o*]", network_address_pool(p->given));
}

static void divide_base(struct piece *p)
{
	const json_t *via_eth0 = json_object_get(p->given, "nodesViaEth0");

	p->entry = json_copy(p->given);
	p->pools = json_incref(json_object_get(p->given, "addressPools"));
	(void)json_object_del(p->entry, "addressPools");
	p->nodes_via_eth0 = !json_is_false(via_eth0);
	p->is_also_for_rdma = json_is_true(via_eth0);
}

struct piece *piece_new(struct unit *unit, const json_t *given, bool is_network)
{
	struct piece *p = NEW(struct piece, .unit = unit, .given = json_shared(given));
	cleanup_free char *text = json_canonical(given);
	json_auto_t *with_pools = NULL;

	p->id = lasting_hash_of_text(text);
	(is_network ? divide_network : divide_base)(p);
	p->entry_hash = json_hash(p->entry);
	p->pools_settings = sum_settings(p->pools);
	p->lent_settings = sum_settings(p->lent);
	with_pools = json_pack("{sO*}", "addressPools", p->pools);
	p->reserved = address_ranges_reserved(with_pools);
	JSON_FOR_EACH (pool, p->pools)
		add_supplies(p, pool);
	return p;
}

void piece_free(struct piece *p)
{
	ARRAY_FOR_EACH (struct supply, supply, p->supplies, p->n_supplies) {
		ip_set_fini(&supply->configured);
		ip_set_fini(&supply->ranges);
		free(supply->shortage);
	}
	free(p->supplies);
	selector_fini(&p->selector);
	ip_set_fini(&p->reserved);
	ip_set_fini(&p->fixed);
	json_decref(p->given);
	json_decref(p->entry);
	json_decref(p->pools);
	json_decref(p->lent);
	free(p);
}

void piece_leave_out(struct piece *p, const struct ip_set *fixed, const struct ip_set *reserved)
{
	ARRAY_FOR_EACH (struct supply, supply, p->supplies, p->n_supplies) {
		ip_set_add(&supply->ranges, &supply->configured);
		ip_set_remove(&supply->ranges, reserved);
		if (!supply->is_fixed)
			ip_set_remove(&supply->ranges, fixed);
	}
}

bool piece_selects(const struct piece *p, const struct labels *labels)
{
	return !p->is_invalid && selector_matches(&p->selector, labels);
}

/* --- what a node gets --------------------------------------------------------------------- */

/* Adds the range once for each span that it has of *rest, and removes these from there. */
static void add_spans(json_t *to, const json_t *range, struct ip_set *rest)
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
	json_t *own = json_copy((json_t *)(uintptr_t)pool), *own_ranges = json_array();
	const json_t *ranges = json_object_get(pool, "ranges");
	json_auto_t *without = json_array(), *subnets = address_subnets_of(pool);
	bool has_family[2] = {false, false};

	JSON_FOR_EACH (range, ranges)
		if (*text_at(range, "statefulSet"))
			(void)json_array_append_new(own_ranges, json_shared(range));
	JSON_FOR_EACH (range, ranges) {
		const size_t before = json_array_size(own_ranges);

		if (!*text_at(range, "statefulSet"))
			add_spans(own_ranges, range, part);
		has_family[is_ipv6(text_at(range, "subnet"))] |=
			json_array_size(own_ranges) > before;
	}
	JSON_FOR_EACH (range, ranges)
		if (!has_family[is_ipv6(text_at(range, "subnet"))] &&
			!*text_at(range, "statefulSet"))
			(void)json_array_append(without, json_object_get(range, "subnet"));
	(void)json_object_set_new(own, "ranges", own_ranges);
	if (json_array_size(without) > 0)
		(void)json_object_set(own, "withoutPart", without);
	address_subnets_set(own, subnets);
	return own;
}

json_t *piece_render_pool(const struct piece *p, const json_t *pool, const struct ip_set *part)
{
	const json_t *name = json_object_get(pool, "name");
	cleanup_ip_set struct ip_set own = {};
	bool is_divided = false;

	ARRAY_FOR_EACH (const struct supply, supply, p->supplies, p->n_supplies) {
		cleanup_ip_set struct ip_set of_family = {};

		/* Compare pointers: a base with a mistake may have several pools of one name. */
		if (supply->pool != json_string_value(name))
			continue;
		of_family = ip_set_common(part, &supply->ranges);
		ip_set_add_in_space(&own, &of_family, 0);
		is_divided = true;
	}
	return is_divided ? pool_of_node(pool, &own) : json_shared(pool);
}

/* --- revisions ---------------------------------------------------------------------------- */

static void add_entry(struct revision *r, struct unit *unit, const json_t *entry)
{
	struct piece *p = piece_new(unit, entry, true);
	struct err err;

	LIST_ADD(&r->pieces, p);
	p->is_invalid = network_selector_init(&p->selector, entry, &err) < 0;
	if (!p->is_invalid || r->invalid)
		return;
	r->invalid = xasprintf("network %s: nodeSelector: %s", p->network, err.message);
	str_sanitize(r->invalid);
}

bool revision_set(struct revision *r, struct unit *unit, const char *text, bool is_network)
{
	json_auto_t *given = NULL;
	char *copy;

	if (str_equal(r->text, text))
		return false;
	copy = xstrdup_opt(text);
	FOR_EACH_POINTER (struct piece, p, &r->pieces)
		piece_free(p);
	free(r->pieces.v);
	free(r->text);
	free(r->invalid);
	*r = (struct revision){.text = copy};
	given = copy ? json_loads(copy, JSON_ALLOW_NUL, NULL) : NULL;
	if (is_network) {
		JSON_FOR_EACH (entry, given)
			add_entry(r, unit, entry);
	} else if (json_is_object(given)) {
		LIST_ADD(&r->pieces, piece_new(unit, given, false));
	}
	return true;
}

const struct piece *revision_select(const struct revision *r, const struct labels *labels)
{
	FOR_EACH_POINTER (struct piece, p, &r->pieces)
		if (piece_selects(p, labels))
			return p;
	return nullptr;
}
