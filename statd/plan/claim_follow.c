/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A pod gets a setting when the setting changes, and at no other time. So what the pod has changed
 * itself stays until the administrator changes the same setting.
 */
#include "statd/plan/claim_follow.h"

#include <string.h>

#include "statd/claims/claim.h"
#include "statd/addresses/claim_addresses.h"
#include "statd/addresses/claim_defaults.h"
#include "statd/plan/claim_filter.h"
#include "statd/plan/claim_fit.h"
#include "statd/plan/claim_limits.h"
#include "statd/addresses/link_sysctls.h"

#define ROUTES "routes"

/* --- the description ---------------------------------------------------------------------- */

static const struct pool *pool_of_row(
	const struct node_config_spec *spec, const struct alloc_row *row)
{
	return row->logical_pool ? pool_find(&spec->pools, row->logical_pool) : NULL;
}

static const struct address_pool *source_of_row(
	const struct node_config_spec *spec, const struct alloc_row *row)
{
	const char *name = config_interface(row->config)->address_pool;

	return name ? address_pool_find(&spec->address_pools, name) : NULL;
}

static int check_description(
	const struct alloc_row *row, struct device_config *config, struct err *err)
{
	struct alloc_row described = *row;

	described.config = config;
	if (parameters_check(config, err) < 0 || claim_data_check(&described, err) < 0)
		return -1;
	if (parameter_is_equal(row->config, config, ROUTES) &&
		parameter_is_equal(row->config, config, "interface.mtu"))
		return 0;
	return config_check_reachable(config, err);
}

/* If the pool no longer exists, the row keeps its parameters. */
static int describe(const struct node_config_spec *spec, const struct alloc_row *row,
	const char *skipped, struct device_config *ret, struct err *err)
{
	const bool with_routes = !str_equal(skipped, ROUTES);
	const struct pool *pool = pool_of_row(spec, row);
	const bool refuses_routers = limits_refuse_routers(&spec->pools, row);

	rec_fini(&rec_device_config, ret);
	rec_copy(&rec_device_config, ret, row->config);
	if (!pool)
		return 0;
	if (with_routes && learnt_of(ret)->routes.set &&
		!strlist_has(&ret->learnt->pinned, ROUTES)) {
		parameter_drop(ret, ROUTES);
		ret->learnt->routes = (struct rec_bool){0};
	}
	if (defaults_take(pool, skipped, ret, err) < 0 || parameters_settle(ret, err) < 0)
		return -1;
	if (with_routes)
		claim_take_routes(source_of_row(spec, row), row->offer, row->config, ret);
	if (refuses_routers != learnt_of(ret)->no_autoconf.v)
		config_learnt(ret)->no_autoconf =
			(struct rec_bool){refuses_routers, refuses_routers};
	if (rec_equal(&rec_device_config, ret, row->config))
		return 0;
	return check_description(row, ret, err);
}

/* The pod keeps its routes if the pool no longer has the subnet of its address. */
int follow_describe(const struct node_config_spec *spec, const struct alloc_row *row,
	struct device_config *ret, struct err *err)
{
	const bool fits = claim_fits_source(source_of_row(spec, row), row->offer, row->config);
	struct err ignored;

	*ret = (struct device_config){0};
	if (describe(spec, row, fits ? NULL : ROUTES, ret, err) == 0)
		return 0;
	if (describe(spec, row, ROUTES, ret, &ignored) < 0 &&
		(!fits || describe(spec, row, "interface.mtu", ret, &ignored) < 0)) {
		rec_fini(&rec_device_config, ret);
		rec_copy(&rec_device_config, ret, row->config);
	}
	return -1;
}

/* --- rows that do not record where their parameters came from ----------------------------- */

static bool claim_sets(const struct alloc_row *row, const char *path)
{
	cleanup_free char *all =
		xasprintf(" %s ", row->own_parameters ? row->own_parameters : "");
	cleanup_free char *word = xasprintf(" %s ", path);

	return strstr(all, word) != NULL;
}

/* Rebuilds the answer of the plugin or DHCP server from the row's routes. If the address pool has
 * routes, only the gateways are known. */
static void adopt_offer(const struct address_pool *source, struct alloc_row *row)
{
	const struct device_config *config = row->config;
	const struct interface_options *options = config_interface(config);
	struct address_result *offer;

	if (row->offer || options->addresses.n == 0 ||
		!(learnt_of(config)->lease || (source && source->ipam)))
		return;
	offer = row->offer = xcalloc(1, sizeof(*offer));
	strlist_add(&offer->addresses, options->addresses.v[options->addresses.n - 1].address);
	for (size_t i = 0; learnt_of(config)->routes.v && i < config->routes.n; i++) {
		const struct route_option *route = &config->routes.v[i];

		if (!source || source->routes.n == 0) {
			LIST_ADD(&offer->routes, *route);
			rec_copy(&rec_route_option, &offer->routes.v[i], route);
		} else if (route->gateway && !route->via_router.v) {
			strlist_add_once(&offer->gateways, route->gateway);
		}
	}
	for (size_t i = 0; source && i < source->routes.n; i++)
		if (source->routes.v[i].gateway)
			strlist_remove(&offer->gateways, source->routes.v[i].gateway);
}

/* A parameter is assumed to come from the pool if that has its value, and the claim does not set it. */
void follow_adopt(const struct node_config_spec *spec, struct alloc_row *row)
{
	const struct address_pool *source = source_of_row(spec, row);
	struct device_config *config = row->config, defaults = {0};
	struct err ignored;

	if (!config)
		return;
	adopt_offer(source, row);
	if (learnt_of(config)->of_pool.n + learnt_of(config)->pinned.n > 0)
		return;
	(void)defaults_read(pool_of_row(spec, row), config, &defaults, &ignored);
	FOR_EACH_PARAMETER (at, &defaults) {
		if (!parameter_follows(&at))
			continue;
		if (claim_sets(row, at.path))
			strlist_add(&config_learnt(config)->pinned, at.path);
		else if (parameter_is_equal(config, &defaults, at.path))
			strlist_add(&config_learnt(config)->of_pool, at.path);
	}
	if (config_refuses_routes(config) && !strlist_has(&config->learnt->of_pool, ROUTES) &&
		!(source && source->routes.v && source->routes.n == 0))
		strlist_add_once(&config->learnt->pinned, ROUTES);
	rec_fini(&rec_device_config, &defaults);
}

/* --- what has changed --------------------------------------------------------------------- */

struct link_change *row_change(struct alloc_row *row)
{
	if (!row->change)
		row->change = xcalloc(1, sizeof(*row->change));
	return row->change;
}

static struct sysctl_setting *find_sysctl(
	struct sysctl_setting *v, size_t n, const struct sysctl_setting *like)
{
	ARRAY_FOR_EACH (struct sysctl_setting, setting, v, n)
		if (setting->family.v == like->family.v &&
			strcmp(setting->leaf, like->leaf) == 0)
			return setting;
	return NULL;
}

/* It replaces an earlier change of the same sysctl. */
static void change_sysctl(struct link_change *change, const struct sysctl_setting *setting)
{
	struct sysctl_setting *entry =
		find_sysctl(change->sysctls.v, change->sysctls.n, setting);

	if (!entry) {
		LIST_ADD(&change->sysctls, (struct sysctl_setting){0});
		entry = &change->sysctls.v[change->sysctls.n - 1];
	}
	rec_fini(&rec_sysctl_setting, entry);
	rec_copy(&rec_sysctl_setting, entry, setting);
}

static void change_sysctls(struct alloc_row *row, const struct device_config *config)
{
	struct netns_sysctl before = {0}, now = {0};

	link_sysctls(row->config, &before);
	link_sysctls(config, &now);
	LIST_FOR_EACH (const struct sysctl_setting, old, &before.settings)
		if (!find_sysctl(now.settings.v, now.settings.n, old))
			change_sysctl(row_change(row), &(struct sysctl_setting){old->family,
							       old->leaf, NULL, {true, true}});
	LIST_FOR_EACH (const struct sysctl_setting, wanted, &now.settings) {
		const struct sysctl_setting *old =
			find_sysctl(before.settings.v, before.settings.n, wanted);

		if (!old || strcmp(old->value, wanted->value) != 0)
			change_sysctl(row_change(row), wanted);
	}
	free(before.settings.v);
	free(now.settings.v);
}

static bool list_has(const struct rec_desc *desc, const void *v, size_t n, const void *element)
{
	for (size_t i = 0; i < n; i++)
		if (rec_equal(desc, (const char *)v + i * desc->size, element))
			return true;
	return false;
}

/* Adds a copy of each element of the list `from` that neither `to` nor `except` has. */
#define ADD_REMOVED(desc, to, from, except)                                                    \
	for (size_t i = 0; i < (from)->n; i++) {                                               \
		if (list_has(desc, (except)->v, (except)->n, &(from)->v[i]) ||                 \
			list_has(desc, (to)->v, (to)->n, &(from)->v[i]))                       \
			continue;                                                              \
		LIST_ADD(to, (from)->v[i]);                                                    \
		rec_copy(desc, &(to)->v[(to)->n - 1], &(from)->v[i]);                          \
	}

static void change_lists(struct link_change *change, const struct device_config *before,
	const struct device_config *now)
{
	static const struct device_config none;

	ADD_REMOVED(&rec_route_option, &change->routes, &before->routes, &now->routes)
	ADD_REMOVED(
		&rec_neighbor_option, &change->neighbors, &before->neighbors, &now->neighbors)
	if (change_has_rules(change))
		ADD_REMOVED(&rec_rule_option, &change->rules, &before->rules, &none.rules)
}

void follow_change(struct alloc_row *row, struct device_config *config)
{
	cleanup_strlist struct strlist paths = {0};

	list_following_parameters(row->config, &paths);
	list_following_parameters(config, &paths);
	for (size_t i = 0; i < paths.n; i++) {
		const char *path = paths.v[i];
		const struct parameter *outer;

		(void)parameter_find(path, &outer);
		if (parameter_is_equal(row->config, config, path) ||
			outer->field.type == REC_TYPE_STRMAP)
			continue;
		if (strcmp(path, "ingress") != 0 && strcmp(path, "egress") != 0)
			strlist_add_once(&row_change(row)->paths, path);
		else if (row->filter)
			row->filter->rules.v = 0;
	}
	if (!strlist_has_same(&learnt_of(row->config)->routers, &learnt_of(config)->routers))
		strlist_add_once(&row_change(row)->paths, CHANGE_ROUTER);
	if (config_takes_advertisements(row->config) && config_refuses_advertisements(config))
		strlist_add_once(&row_change(row)->paths, CHANGE_ADVERTISED);
	if (config_withholds_lease(row->config) != config_withholds_lease(config))
		strlist_add_once(&row_change(row)->paths, CHANGE_LEASE);
	change_sysctls(row, config);
	if (row->change)
		change_lists(row->change, row->config, config);
	/* the allowed sources depend on autoconf and on proxy neighbors */
	if (row->change && row->filter)
		row->filter->anti_spoofing.v = 0;
	rec_fini(&rec_device_config, row->config);
	*row->config = *config;
	*config = (struct device_config){0};
}
