/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/claims/address_wants.h"

#include <string.h>

/* Returns wants->n if there is none. */
static size_t find_want(const struct address_wants *wants, const char *subnet)
{
	size_t at = 0;

	while (at < wants->n && !str_equal(wants->v[at].subnet, subnet))
		at++;
	return at;
}

static void remove_want(struct address_wants *wants, size_t at)
{
	free(wants->v[at].subnet);
	wants->n--;
	memmove(wants->v + at, wants->v + at + 1, (wants->n - at) * sizeof(*wants->v));
}

void address_wants_add(struct address_wants *wants, const char *subnet)
{
	const size_t at = find_want(wants, subnet);

	if (at == wants->n) {
		wants->v = xrealloc(wants->v, ++wants->n, sizeof(*wants->v));
		wants->v[at].subnet = xstrdup(subnet);
		wants->has_changed = true;
	}
	wants->v[at].until_ms = now_ms() + ADDRESS_WANT_MS;
}

void address_wants_remove(struct address_wants *wants, const char *subnet)
{
	const size_t at = find_want(wants, subnet);

	if (at == wants->n)
		return;
	remove_want(wants, at);
	wants->has_changed = true;
}

static bool is_divided(const struct address_pool *pool)
{
	size_t n = pool->without_part.n;

	LIST_FOR_EACH (const struct address_range, range, &pool->ranges)
		n += !range->stateful_set;
	return n > 0 && !pool->node_local.v;
}

bool address_pools_are_divided(const struct address_pool_list *pools)
{
	for (size_t i = 0; i < pools->pools.n; i++)
		if (is_divided(&pools->pools.v[i]))
			return true;
	return false;
}

static bool has_subnet(const struct address_pool *pool, const char *subnet)
{
	for (size_t i = 0; i < pool->ranges.n; i++)
		if (str_equal(pool->ranges.v[i].subnet, subnet))
			return true;
	return strlist_has(&pool->without_part, subnet);
}

static bool is_divided_subnet(const struct address_pool_list *pools, const char *subnet)
{
	for (size_t i = 0; i < pools->pools.n; i++)
		if (is_divided(&pools->pools.v[i]) && has_subnet(&pools->pools.v[i], subnet))
			return true;
	return false;
}

uint64_t address_wants_expire(
	struct address_wants *wants, const struct address_pool_list *pools, uint64_t at_ms)
{
	uint64_t next_ms = UINT64_MAX;

	for (size_t i = wants->n; i-- > 0;) {
		const struct address_want *want = &wants->v[i];

		if (want->until_ms > at_ms && is_divided_subnet(pools, want->subnet))
			next_ms = MIN(next_ms, want->until_ms);
		else
			remove_want(wants, i);
	}
	return wants->n > 0 ? next_ms : 0;
}

void address_wants_fini(struct address_wants *wants)
{
	for (size_t i = 0; i < wants->n; i++)
		free(wants->v[i].subnet);
	free(wants->v);
	*wants = (struct address_wants){0};
}
