/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/output/titles.h"

struct title pool_status_title(const struct pool_status *pool)
{
	return title_of_pool(pool->name, pool->is_network.v);
}

struct title pool_status_title_by_name(const struct pools_result *pools, const char *name)
{
	const struct pool_status *found = name ? LIST_FIND(&pools->pools, name, name) : NULL;
	bool are_networks = true;

	if (found)
		return pool_status_title(found);
	LIST_FOR_EACH (const struct pool_status, pool, &pools->pools) {
		if (name && str_equal(pool->vf_pool, name))
			return title_of_vf_pool(name);
		are_networks &= pool->is_network.v;
	}
	return title_of_pool(name, are_networks);
}

const struct pool_status *vf_pool_find(const struct pools_result *r, const char *name)
{
	LIST_FOR_EACH (const struct pool_status, p, &r->pools)
		if (str_equal(p->vf_pool, name))
			return p;
	return NULL;
}

char *vf_pool_describe(const struct pools_result *r, const struct pool_status *one)
{
	size_t n_networks = 0;

	LIST_FOR_EACH (const struct pool_status, p, &r->pools)
		n_networks += str_equal(p->vf_pool, one->vf_pool);
	return xasprintf("%zu VF%s for %zu network%s, and %zu %s free", one->devices.n,
		plural(one->devices.n), n_networks, plural(n_networks),
		(size_t)one->free_devices.v, one->free_devices.v == 1 ? "is" : "are");
}
