/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/reconfigure/empty_pools.h"

#include "common/base/log.h"
#include "statd/slices/empty_pool.h"

char *empty_pool_reason(const struct statd *s, const struct pool *pool)
{
	return s->ready ? pool_why_without_devices(&s->config, &s->tables, pool) : NULL;
}

void empty_pools_describe(const struct statd *s, struct strlist *to)
{
	LIST_FOR_EACH (const struct pool, pool, &s->config.spec.pools.pools) {
		cleanup_free char *why = empty_pool_reason(s, pool);

		if (why)
			strlist_printf(to, "%s %s: %s", pool_title(pool).s,
				pool->is_network ? "has no device" : "is empty", why);
	}
}

/* A new network has no device until its manager has got the configuration and has answered. */
static bool have_managers_reported(const struct statd *s)
{
	for (int m = 0; manager_types[m]; m++)
		if (config_section(&s->config, manager_types[m]) &&
			!peer_has_published(&s->peers.peer[m]))
			return false;
	return s->n_configuring == 0;
}

void empty_pools_update(struct statd *s)
{
	struct strlist now = {};
	bool has_changed;

	if (!have_managers_reported(s)) {
		config_status_changed(&s->cluster.status);
		return;
	}
	empty_pools_describe(s, &now);
	has_changed = now.n != s->empty_pools.n;
	for (size_t i = 0; i < now.n; i++) {
		if (strlist_has(&s->empty_pools, now.v[i]))
			continue;
		LOG(WARN, NO_FIELDS, "%s", now.v[i]);
		has_changed = true;
	}
	strlist_fini(&s->empty_pools);
	s->empty_pools = now;
	if (has_changed)
		config_status_changed(&s->cluster.status);
}
