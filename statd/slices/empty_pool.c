/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node has hundreds of devices, and a pool refuses each for some reason. The one that helps is
 * that of the device which comes nearest to being taken.
 */
#include "statd/slices/empty_pool.h"

#include <limits.h>

static char *explain_nearest(
	const struct node_config *config, const struct pool *pool, const struct device_row *row)
{
	const struct manager_type *manager = manager_type_parse(row->manager);
	cleanup_free char *why = pool_refusal(pool, manager, row->device);

	if (why)
		return xasprintf("it refuses device %s because %s", row->name, why);
	return xasprintf("device %s also matches %s, which comes first", row->name,
		pool_title(pool_resolve(&config->spec.pools, manager, row->device, NULL)).s);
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

static void add_disabled_managers(const struct node_config *config, struct buf *to)
{
	for (size_t i = 0; manager_types[i]; i++)
		if (config_given(config, manager_types[i]) &&
			!config_section(config, manager_types[i]))
			buf_printf(to,
				"; deviceManagerConfigs.%s does not have \"enabled: true\"",
				manager_types[i]->section);
}

char *pool_why_without_devices(
	const struct node_config *config, const struct tables *tables, const struct pool *pool)
{
	const struct device_row *nearest = NULL;
	struct buf text = BUF_INIT;
	unsigned least = UINT_MAX;
	cleanup_free char *why = NULL;

	FOR_EACH_DEVICE_ROW (row, tables)
		if (str_equal(row->pool, pool_published_name(pool)))
			return NULL;
	if (!pool->filter)
		return xstrdup("it has no filter: \"filter: {}\" takes every device");
	FOR_EACH_DEVICE_ROW (row, tables) {
		const struct manager_type *manager = manager_type_parse(row->manager);
		const unsigned distance = pool_distance(pool, manager, row->device);

		/* the device's own note says why it is not offered */
		if (distance == 0 &&
			pools_have_same_devices(
				pool_resolve(&config->spec.pools, manager, row->device, NULL),
				pool))
			return NULL;
		if (distance < least) {
			least = distance;
			nearest = row;
		}
	}
	if (!pool->is_preferred.v || least == 0)
		why = nearest ? explain_nearest(config, pool, nearest)
			      : xstrdup("no manager reports a device");
	else
		why = explain_unmatched(pool);
	buf_puts(&text, why);
	add_disabled_managers(config, &text);
	return buf_take(&text);
}
