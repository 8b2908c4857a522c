/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/config/network_spaces.h"

#include "common/record/pattern.h"

static const struct address_pool *pool_of(
	const struct network *n, const struct address_pool_list *pools)
{
	return address_pool_find(pools, n->address_pool ? n->address_pool : n->name);
}

/* Whole subnets, because a node of the operator has only a part of the ranges. */
static struct ip_set subnets_of(const struct address_pool *pool)
{
	struct ip_set all = {};
	struct ip_span span;

	LIST_FOR_EACH (const struct address_range, range, &pool->ranges)
		ip_set_append(&all, ip_span_of(&range->subnet->prefix));
	for (size_t i = 0; i < pool->without_part.n; i++)
		if (ip_span_of_subnet(pool->without_part.v[i], &span))
			ip_set_append(&all, span);
	ip_set_sort(&all);
	return all;
}

static bool may_give_same_address(const struct address_pool *a, const struct address_pool *b)
{
	cleanup_ip_set struct ip_set of_a = {}, of_b = {};

	if (!a || !b || str_equal(a->address_space, b->address_space))
		return false;
	of_a = subnets_of(a);
	of_b = subnets_of(b);
	return ip_set_count_common(&of_a, &of_b) > 0;
}

static int64_t vlan_of(const struct network *n)
{
	return n->pool.parameters && n->pool.parameters->vlan.set ? n->pool.parameters->vlan.v
								  : n->vlan.v;
}

[[nodiscard]] static int check_pair(const struct network *earlier, const struct network *n,
	const struct address_pool_list *pools, const char **field, struct err *err)
{
	const bool has_same_link = str_equal(earlier->parent, n->parent) &&
				   vlan_of(earlier) == vlan_of(n) &&
				   n->type.v != NETWORK_INFINIBAND;

	if (!(has_same_link || (earlier->host_access.v && n->host_access.v)) ||
		!may_give_same_address(pool_of(earlier, pools), pool_of(n, pools)))
		return 0;
	*field = has_same_link ? "addressSpace" : "hostAccess";
	if (has_same_link)
		return err_set(err, ERR_INVALID,
			"network %s has the same parent, VLAN and subnet, but another addressSpace, so two pods on one link could get the same address: give both networks the same addressSpace, or different VLANs",
			earlier->name);
	return err_set(err, ERR_INVALID,
		"network %s has hostAccess and the same subnet in another addressSpace, and the node can reach only one of two pods with the same address: remove hostAccess from one network",
		earlier->name);
}

int networks_check_spaces(const struct network_list *networks,
	const struct address_pool_list *pools, size_t *at, const char **field, struct err *err)
{
	bool has_spaces = false;

	LIST_FOR_EACH (const struct address_pool, pool, &pools->pools)
		has_spaces |= pool->address_space != NULL;
	for (*at = 0; has_spaces && *at < networks->n; ++*at)
		for (size_t i = 0; i < *at; i++)
			if (check_pair(&networks->v[i], &networks->v[*at], pools, field, err) <
				0)
				return -1;
	return 0;
}

/* The default, a pattern or a MAC address may stand for the interface that the other one names. */
static bool may_be_same_parent(const char *a, const char *b)
{
	return !a || !b || pattern_matches(a, b) || pattern_matches(b, a) ||
	       !strchr(a, ':') != !strchr(b, ':');
}

const struct network *networks_find_space_rival(
	const struct network_list *networks, const struct address_pool_list *pools, size_t at)
{
	const struct network *n = &networks->v[at];

	ARRAY_FOR_EACH (const struct network, earlier, networks->v, at)
		if (n->type.v != NETWORK_INFINIBAND && vlan_of(earlier) == vlan_of(n) &&
			may_be_same_parent(earlier->parent, n->parent) &&
			may_give_same_address(pool_of(earlier, pools), pool_of(n, pools)))
			return earlier;
	return NULL;
}
