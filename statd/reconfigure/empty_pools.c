/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node has hundreds of devices, and a pool refuses each for some reason. The one that helps is
 * that of the device which comes nearest to being taken.
 */
#include "statd/reconfigure/empty_pools.h"

#include <limits.h>

#include "common/base/log.h"

static char *explain_nearest(
	const struct statd *s, const struct pool *pool, const struct device_row *row)
{
	const struct manager_type *manager = manager_type_parse(row->manager);
	cleanup_free char *why = pool_refusal(pool, manager, row->device);

	if (why)
		return xasprintf("it refuses device %s because %s", row->name, why);
	return xasprintf("device %s also matches %s, which comes first", row->name,
		pool_title(pool_resolve(&s->config.spec.pools, manager, row->device, NULL)).s);
}

/* The pool of a network names its devices, so those that it refuses are of other networks. */
static char *explain_unmatched(const struct pool *pool)
{
	const struct pool_filter *f = pool->filter;
	const struct strlist *names = f->pf_names.n   ? &f->pf_names
				      : f->if_names.n ? &f->if_names
						      : &f->pci_addrs;
	cleanup_free char *listed = strlist_join(names, ", ");

	if (names->n == 0)
		return xstrdup(
			"its manager offers no device for it; the notes of 'statctl status' say why");
	return xasprintf("the node offers no %s %s; see the notes of 'statctl status'",
		f->pf_names.n ? "VF of" : "whole adapter, without VFs, that matches", listed);
}

static void add_disabled_managers(const struct statd *s, struct buf *to)
{
	for (size_t i = 0; manager_types[i]; i++)
		if (config_given(&s->config, manager_types[i]) &&
			!config_section(&s->config, manager_types[i]))
			buf_printf(to,
				"; deviceManagerConfigs.%s does not have \"enabled: true\"",
				manager_types[i]->section);
}

char *empty_pool_reason(const struct statd *s, const struct pool *pool)
{
	const struct device_row *nearest = NULL;
	struct buf text = BUF_INIT;
	unsigned least = UINT_MAX;
	cleanup_free char *why = NULL;

	if (!s->ready)
		return NULL;
	TABLE_FOR_EACH (at, s->tables.devices)
		if (str_equal(device_row_of(at)->pool, pool->name))
			return NULL;
	if (!pool->filter)
		return xstrdup("it has no filter: \"filter: {}\" takes every device");
	TABLE_FOR_EACH (at, s->tables.devices) {
		const struct device_row *row = device_row_of(at);
		const struct manager_type *manager = manager_type_parse(row->manager);
		const unsigned distance = pool_distance(pool, manager, row->device);

		/* the device's own note says why it is not offered */
		if (distance == 0 &&
			pool_resolve(&s->config.spec.pools, manager, row->device, NULL) == pool)
			return NULL;
		if (distance < least) {
			least = distance;
			nearest = row;
		}
	}
	if (!pool->is_preferred.v || least == 0)
		why = nearest ? explain_nearest(s, pool, nearest)
			      : xstrdup("no manager reports a device");
	else
		why = explain_unmatched(pool);
	buf_puts(&text, why);
	add_disabled_managers(s, &text);
	return buf_take(&text);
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

void empty_pools_update(struct statd *s)
{
	struct strlist now = {0};
	bool has_changed;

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
