/* SPDX-License-Identifier: Apache-2.0 */
#include "common/kube/network_addresses.h"

#include <string.h>

#include "common/record/address_range.h"
#include "common/record/json_member.h"

/* The fields of a network that make a range, and those that its address pool has as they are. */
static const char *const of_range[] = {"subnet", "range", "gateway"};
static const char *const of_pool[] = {"ranges", "ipam", "routes", "conflictDetection",
	"nodeLocal", "addressesPerNode", "reconcilerDisabled"};

static json_t *range_of(const json_t *network)
{
	const char *first = text_at(network, "range"), *last = strchr(first, '-');
	json_t *range = json_object();

	json_copy_member(range, network, "subnet");
	json_copy_member(range, network, "gateway");
	if (!*first)
		return range;
	(void)json_object_set_new(
		range, "rangeStart", json_stringn(first, strcspn(first, " -")));
	(void)json_object_set_new(
		range, "rangeEnd", json_string(last ? last + 1 + strspn(last + 1, " ") : ""));
	return range;
}

json_t *network_address_pool(const json_t *network)
{
	json_t *pool = json_object(), *ranges;

	json_copy_member(pool, network, "name");
	for (size_t i = 0; i < ARRAY_SIZE(of_pool); i++)
		json_copy_member(pool, network, of_pool[i]);
	if (*text_at(network, "subnet")) {
		ranges = json_array();
		(void)json_array_extend(ranges, json_object_get(pool, "ranges"));
		(void)json_array_append_new(ranges, range_of(network));
		(void)json_object_set_new(pool, "ranges", ranges);
	}
	if (json_is_true(json_object_get(network, "dhcp")))
		(void)json_object_set_new(
			pool, "dhcp", json_pack("{sb}", "sendHostName", true));
	if (json_object_get(pool, "ranges") || json_object_get(pool, "dhcp") ||
		json_object_get(pool, "ipam"))
		return pool;
	json_decref(pool);
	return NULL;
}

/* What is wrong stays in the network, so that a node refuses it in the words of its author. */
static bool can_move(const json_t *network, const json_t *pool, const json_t *names)
{
	cleanup_ip_set struct ip_set ranges = {0};

	return pool && !json_object_get(names, text_at(pool, "name")) &&
	       !json_object_get(pool, "dhcp") && !json_object_get(pool, "ipam") &&
	       !json_object_get(network, "addressPool") &&
	       (json_object_get(network, "subnet") ||
		       (!json_object_get(network, "range") &&
			       !json_object_get(network, "gateway"))) &&
	       address_ranges_of_pool(pool, &ranges);
}

json_t *spec_with_address_pools(const json_t *spec)
{
	json_auto_t *networks = json_array(), *pools = json_array(), *names = json_object();
	json_t *result = json_copy((json_t *)(uintptr_t)spec);
	const size_t n_given = json_array_size(json_object_get(spec, "addressPools"));

	(void)json_array_extend(pools, json_object_get(spec, "addressPools"));
	JSON_FOR_EACH (pool, pools)
		(void)json_object_set_new(names, text_at(pool, "name"), json_true());
	JSON_FOR_EACH (network, json_object_get(spec, "networks")) {
		json_auto_t *pool = network_address_pool(network);
		json_t *rest = json_copy((json_t *)(uintptr_t)network);

		(void)json_array_append_new(networks, rest);
		if (!can_move(network, pool, names))
			continue;
		for (size_t i = 0; i < ARRAY_SIZE(of_range); i++)
			(void)json_object_del(rest, of_range[i]);
		for (size_t i = 0; i < ARRAY_SIZE(of_pool); i++)
			(void)json_object_del(rest, of_pool[i]);
		(void)json_object_set(rest, "addressPool", json_object_get(pool, "name"));
		(void)json_object_set_new(names, text_at(pool, "name"), json_true());
		(void)json_array_append(pools, pool);
	}
	if (json_array_size(pools) > n_given) {
		(void)json_object_set(result, "networks", networks);
		(void)json_object_set(result, "addressPools", pools);
	}
	return result;
}

struct ip_set address_ranges_of_spec(const json_t *spec)
{
	json_auto_t *with_pools = spec_with_address_pools(spec);
	cleanup_ip_set struct ip_set reserved = address_ranges_reserved(with_pools);
	struct ip_set all = {0};

	JSON_FOR_EACH (pool, json_object_get(with_pools, "addressPools"))
		(void)address_ranges_of_pool(pool, &all);
	ip_set_remove(&all, &reserved);
	return all;
}
