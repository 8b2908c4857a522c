/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/addresses/address_wants.h"

#include <string.h>

#include "common/record/check.h"

static bool is_of_claim(
	const struct address_want *want, const char *namespace, const char *claim)
{
	return str_equal(want->claim, claim) && str_equal(want->namespace, namespace);
}

static void remove_want(struct address_wants *wants, size_t at)
{
	free(wants->v[at].pool);
	free(wants->v[at].namespace);
	free(wants->v[at].claim);
	ip_set_fini(&wants->v[at].blocked);
	wants->n--;
	memmove(wants->v + at, wants->v + at + 1, (wants->n - at) * sizeof(*wants->v));
}

void address_wants_set(struct address_wants *wants, const struct address_pool *pool,
	const char *namespace, const char *claim, bool is_v6, bool is_lacking)
{
	struct address_want *want;
	size_t at = 0;

	while (at < wants->n && !(is_of_claim(&wants->v[at], namespace, claim) &&
					str_equal(wants->v[at].pool, pool->name)))
		at++;
	if (at == wants->n && (!is_lacking || pool->node_local.v))
		return;
	if (at == wants->n)
		LIST_ADD(wants, (struct address_want){.pool = xstrdup(pool->name),
					.namespace = xstrdup_opt(namespace),
					.claim = xstrdup_opt(claim)});
	want = &wants->v[at];
	wants->has_changed |= want->lacks[is_v6] != is_lacking;
	want->lacks[is_v6] = is_lacking;
	want->asked_ms = want->seen_ms = now_ms();
	if (!want->lacks[0] && !want->lacks[1])
		remove_want(wants, at);
}

void address_wants_block(struct address_wants *wants, const struct address_pool *pool,
	const char *namespace, const char *claim, const struct ip_set *addresses)
{
	cleanup_ip_set struct ip_set ranges = address_pool_set(pool),
				     blocked = ip_set_common(&ranges, addresses);

	LIST_FOR_EACH (struct address_want, want, wants) {
		if (!is_of_claim(want, namespace, claim) || !str_equal(want->pool, pool->name))
			continue;
		wants->has_changed |= blocked.n > 0;
		ip_set_fini(&want->blocked);
		ip_set_add_in_space(&want->blocked, &blocked, ip_space_of(pool->address_space));
	}
}

void address_wants_end(struct address_wants *wants, const char *namespace, const char *claim)
{
	for (size_t i = wants->n; i-- > 0;)
		if (is_of_claim(&wants->v[i], namespace, claim))
			remove_want(wants, i);
}

bool address_pool_is_divided(const struct address_pool *pool)
{
	if (!pool || pool->node_local.v)
		return false;
	LIST_FOR_EACH (const struct address_range, range, &pool->ranges)
		if (!range->stateful_set)
			return true;
	return pool->without_part.n > 0;
}

bool address_pools_are_divided(const struct address_pool_list *pools)
{
	for (size_t i = 0; i < pools->pools.n; i++)
		if (address_pool_is_divided(&pools->pools.v[i]))
			return true;
	return false;
}

void address_wants_expire(
	struct address_wants *wants, const struct address_pool_list *pools, uint64_t at_ms)
{
	for (size_t i = wants->n; i-- > 0;)
		if (wants->v[i].asked_ms + ADDRESS_WANT_MS <= at_ms ||
			!address_pool_is_divided(address_pool_find(pools, wants->v[i].pool)))
			remove_want(wants, i);
}

void address_wants_subnets(const struct address_wants *wants,
	const struct address_pool_list *pools, struct strlist *to)
{
	LIST_FOR_EACH (const struct address_want, want, wants) {
		const struct address_pool *pool = address_pool_find(pools, want->pool);

		for (size_t i = 0; pool && i < pool->ranges.n; i++)
			if (want->lacks[rec_ip_is_v6(pool->ranges.v[i].subnet)])
				strlist_add_once(to, pool->ranges.v[i].subnet->text);
		for (size_t i = 0; pool && i < pool->without_part.n; i++)
			if (want->lacks[is_ipv6(pool->without_part.v[i])])
				strlist_add_once(to, pool->without_part.v[i]);
	}
}

void address_wants_fini(struct address_wants *wants)
{
	while (wants->n > 0)
		remove_want(wants, wants->n - 1);
	free(wants->v);
	*wants = (struct address_wants){};
}
