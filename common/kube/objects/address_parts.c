/* SPDX-License-Identifier: Apache-2.0 */
#include "common/kube/objects/address_parts.h"

#include "common/kube/objects/address_subnets.h"
#include "common/record/address_range.h"
#include "common/record/check.h"
#include "common/record/json_member.h"

/* The subnets of a pool that the operator divides, as the keys of a new object. Each value is a range
 * with that subnet's gateway, or null if the pool does not show it. */
static json_t *divided_subnets(const json_t *pool)
{
	cleanup_ip_set struct ip_set unused = {};
	const json_t *ranges = json_object_get(pool, "ranges");
	json_t *subnets = json_object();

	if (json_array_size(ranges) > 0 && !address_ranges_of_pool(pool, &unused))
		return subnets;
	JSON_FOR_EACH (subnet, json_object_get(pool, "withoutPart"))
		(void)json_object_set_new(subnets, json_string_value(subnet), json_null());
	JSON_FOR_EACH (range, ranges)
		if (!json_object_get(range, "statefulSet"))
			(void)json_object_set_new(
				subnets, text_at(range, "subnet"), json_shared(range));
	JSON_FOR_EACH (entry, json_object_get(pool, "subnets"))
		(void)json_object_set_new(
			subnets, text_at(entry, "subnet"), json_shared(entry));
	return subnets;
}

static bool shares_subnet(const json_t *pool, const json_t *subnets, uint32_t space)
{
	json_auto_t *own = divided_subnets(pool);

	JSON_FOR_EACH_MEMBER (subnet, unused, own)
		if (json_object_get(subnets, subnet) && address_space_of_pool(pool) == space)
			return true;
	return false;
}

static bool has_family_of(const json_t *subnets, const char *other)
{
	JSON_FOR_EACH_MEMBER (subnet, unused, subnets)
		if (other && is_ipv6(subnet) == is_ipv6(other))
			return true;
	return false;
}

static const json_t *find_successor(
	const json_t *own, const json_t *subnets, const json_t *older, const json_t *newer)
{
	const json_t *same_name = json_find_by(newer, "name", text_at(own, "name"));
	const uint32_t space = address_space_of_pool(own);

	if (same_name)
		return shares_subnet(same_name, subnets, space) ? same_name : NULL;
	JSON_FOR_EACH (pool, newer)
		if (shares_subnet(pool, subnets, space) &&
			!json_find_by(older, "name", text_at(pool, "name")))
			return pool;
	return NULL;
}

static json_t *merged_ranges(const json_t *pool, const json_t *subnets, const json_t *successor)
{
	json_auto_t *new_subnets = divided_subnets(successor);
	json_t *ranges = json_array();

	JSON_FOR_EACH (range, json_object_get(pool, "ranges"))
		if (json_object_get(range, "statefulSet") ||
			!has_family_of(new_subnets, text_at(range, "subnet")))
			(void)json_array_append_new(ranges, json_shared(range));
	JSON_FOR_EACH (range, json_object_get(successor, "ranges")) {
		const json_t *before = json_object_get(subnets, text_at(range, "subnet"));
		json_t *piece;

		if (json_object_get(range, "statefulSet") ||
			!has_family_of(subnets, text_at(range, "subnet")))
			continue;
		piece = json_deep_copy(range);
		if (json_is_object(before)) {
			(void)json_object_del(piece, "gateway");
			json_copy_member(piece, before, "gateway");
		}
		(void)json_array_append_new(ranges, piece);
	}
	return ranges;
}

static void take_part(json_t *pool, const json_t *subnets, const json_t *successor)
{
	json_auto_t *without = json_array(), *known = address_subnets_of(pool);

	(void)json_object_set_new(pool, "ranges", merged_ranges(pool, subnets, successor));
	JSON_FOR_EACH (subnet, json_object_get(successor, "withoutPart"))
		if (has_family_of(subnets, json_string_value(subnet)))
			(void)json_array_append_new(without, json_shared(subnet));
	(void)json_object_del(pool, "withoutPart");
	if (json_array_size(without) > 0)
		(void)json_object_set(pool, "withoutPart", without);
	address_subnets_set(pool, known);
}

json_t *address_pools_with_parts(const json_t *older, const json_t *newer)
{
	json_auto_t *result = json_deep_copy(older);

	JSON_FOR_EACH_AT (i, pool, older) {
		json_auto_t *subnets = divided_subnets(pool);
		const json_t *successor = find_successor(pool, subnets, older, newer);

		if (successor)
			take_part(json_array_get(result, i), subnets, successor);
	}
	return json_equal(result, older) ? NULL : json_incref(result);
}
