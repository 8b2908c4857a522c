/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/addresses/pool_subnets.h"

/* Element i of the pool's `ranges`, followed by its `subnets`. NULL if there are no more. */
static const struct address_range *range_at(const struct address_pool *pool, size_t i)
{
	if (!pool || i >= pool->ranges.n + pool->subnets.n)
		return NULL;
	return i < pool->ranges.n ? &pool->ranges.v[i] : &pool->subnets.v[i - pool->ranges.n];
}

/* The subnet with the index i, or none if there are no more. A subnet may occur several times. */
static struct ip_prefix subnet_at(const struct address_pool *pool, size_t i)
{
	const size_t n_without = pool ? pool->without_part.n : 0;
	const struct address_range *range;

	if (i < n_without)
		return ip_prefix_from(pool->without_part.v[i]);
	range = range_at(pool, i - n_without);
	return range ? range->subnet->prefix : (struct ip_prefix){};
}

bool pool_has_family(const struct address_pool *pool, bool v6)
{
	struct ip_prefix subnet;

	for (size_t i = 0; (subnet = subnet_at(pool, i)).bits; i++)
		if (ip_prefix_is_v6(&subnet) == v6)
			return true;
	return false;
}

struct ip_prefix pool_subnet_of(
	const struct address_pool *pool, const struct ip_prefix *address)
{
	struct ip_prefix subnet, found = {};

	for (size_t i = 0; (subnet = subnet_at(pool, i)).bits; i++)
		if (ip_prefix_has(&subnet, address) &&
			(!found.bits || subnet.length == address->length))
			found = subnet;
	return found;
}

/* How well a range's gateway fits an address, from worst to best. */
enum match {
	MATCH_NONE,
	/* The next two count only in a subnet that has nothing but ranges of StatefulSets. */
	MATCH_OTHER_STATEFUL_SET,
	MATCH_WIDER_SUBNET,
	MATCH_SUBNET,
	MATCH_RANGE,
	MATCH_STATEFUL_SET,
};

static enum match match_range(const struct address_range *range, const struct ip_prefix *subnet,
	const struct ip_prefix *address)
{
	cleanup_ip_set struct ip_set set = address_range_set(range);
	const bool is_inside = ip_set_has(&set, ip_of(address));

	if (!ip_prefix_has(&range->subnet->prefix, address))
		return MATCH_NONE;
	if (range->stateful_set)
		return is_inside ? MATCH_STATEFUL_SET : MATCH_OTHER_STATEFUL_SET;
	if (!ip_prefix_equal(&range->subnet->prefix, subnet))
		return MATCH_WIDER_SUBNET;
	return is_inside ? MATCH_RANGE : MATCH_SUBNET;
}

static bool lacks_part_of(const struct address_pool *pool, const struct ip_prefix *subnet)
{
	for (size_t i = 0; pool && i < pool->without_part.n; i++) {
		const struct ip_prefix other = subnet_at(pool, i);

		if (ip_prefix_equal(&other, subnet))
			return true;
	}
	return false;
}

const struct rec_ip *pool_gateway_of(
	const struct address_pool *pool, const struct ip_prefix *address)
{
	const struct ip_prefix subnet = pool_subnet_of(pool, address);
	bool is_for_any_pod = lacks_part_of(pool, &subnet);
	const struct rec_ip *gateway = NULL;
	const struct address_range *range;
	enum match best = MATCH_NONE;

	for (size_t i = 0; (range = range_at(pool, i)); i++) {
		const enum match match = match_range(range, &subnet, address);

		is_for_any_pod |= match == MATCH_SUBNET || match == MATCH_RANGE;
		if (range->gateway && match > best) {
			best = match;
			gateway = range->gateway;
		}
	}
	return is_for_any_pod && best < MATCH_SUBNET ? NULL : gateway;
}

bool pool_has_gateway(const struct address_pool *pool, const struct ip_prefix *address)
{
	const struct address_range *range;

	for (size_t i = 0; (range = range_at(pool, i)); i++)
		if (range->gateway && ip_address_equal(&range->gateway->prefix, address))
			return true;
	return false;
}

void pool_append_gateways(const struct address_pool *pool, struct ip_set *to)
{
	const struct address_range *range;

	for (size_t i = 0; (range = range_at(pool, i)); i++)
		if (range->gateway)
			ip_set_append(to, ip_span_of(&range->gateway->prefix));
}

json_t *pool_subnets_and_gateways(const struct address_pool *pool)
{
	json_t *set = json_object();
	const struct address_range *range;
	struct ip_prefix subnet;

	for (size_t i = 0; (subnet = subnet_at(pool, i)).bits; i++)
		(void)json_object_set_new(set, ip_prefix_text(&subnet).s, json_true());
	for (size_t i = 0; (range = range_at(pool, i)); i++)
		if (range->gateway)
			(void)json_object_set_new(
				set, ip_prefix_text(&range->gateway->prefix).s, json_true());
	return set;
}
