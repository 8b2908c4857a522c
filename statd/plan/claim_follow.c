/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A pod gets a setting when the setting changes, and at no other time. So what the pod has changed
 * itself stays until the administrator changes the same setting.
 */
#include "statd/plan/claim_follow.h"

#include <string.h>

#include "statd/addresses/claim_routes.h"
#include "statd/claims/claim.h"
#include "statd/addresses/claim_addresses.h"
#include "statd/addresses/claim_defaults.h"
#include "statd/plan/claim_filter.h"
#include "statd/plan/claim_fit.h"
#include "statd/plan/claim_limits.h"
#include "statd/addresses/link_sysctls.h"

/* --- the description ---------------------------------------------------------------------- */

const struct pool *pool_of_row(const struct node_config_spec *spec, const struct alloc_row *row)
{
	return pool_find(&spec->pools, row->logical_pool);
}

struct address_source source_of_row(
	const struct node_config_spec *spec, const struct alloc_row *row)
{
	struct address_source source =
		address_source_of(&spec->address_pools, pool_of_row(spec, row), row->config);

	source.offer = row->offer;
	return source;
}

[[nodiscard]] static int check_description(
	const struct alloc_row *row, struct device_config *config, struct err *err)
{
	struct alloc_row described = *row;

	described.config = config;
	if (parameters_check(config, err) < 0 || claim_data_check(&described, err) < 0)
		return -1;
	if (parameter_is_equal(row->config, config, PATH_ROUTES) &&
		parameter_is_equal(row->config, config, "interface.mtu"))
		return 0;
	return config_check_reachable(config, err);
}

/* If the pool no longer exists, the row keeps its parameters. */
[[nodiscard]] static int describe(const struct node_config_spec *spec,
	const struct alloc_row *row, const char *skipped, struct device_config *ret,
	struct err *err)
{
	const bool with_routes = !str_equal(skipped, PATH_ROUTES);
	const struct pool *pool = pool_of_row(spec, row);
	const struct address_source source = source_of_row(spec, row);
	const bool refuses_routers = limits_refuse_routers(&spec->pools, row);

	rec_fini(&rec_device_config, ret);
	rec_copy(&rec_device_config, ret, row->config);
	if (!pool)
		return 0;
	if (with_routes && learnt_of(ret)->routes.set &&
		!strlist_has(&ret->learnt->pinned, PATH_ROUTES)) {
		parameter_drop(ret, PATH_ROUTES);
		ret->learnt->routes = (struct rec_bool){};
	}
	if (defaults_take(pool, skipped, ret, err) < 0 || parameters_settle(ret, err) < 0)
		return -1;
	if (with_routes)
		routes_describe(&source, row->config, ret);
	routes_describe_mtu(row->offer, ret);
	config_take_address_space(source.pool, ret);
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
	const struct address_source source = source_of_row(spec, row);
	const bool fits = routes_fit_source(&source, row->config);
	struct err ignored;

	*ret = (struct device_config){};
	if (describe(spec, row, fits ? NULL : PATH_ROUTES, ret, err) == 0)
		return 0;
	if (describe(spec, row, PATH_ROUTES, ret, &ignored) == 0)
		return err_advise(err,
			"A running pod keeps its address and prefix length: if the network is correct, create the pod again.");
	if (!fits || describe(spec, row, "interface.mtu", ret, &ignored) < 0) {
		rec_fini(&rec_device_config, ret);
		rec_copy(&rec_device_config, ret, row->config);
	}
	return -1;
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
		LIST_ADD(&change->sysctls, (struct sysctl_setting){});
		entry = &change->sysctls.v[change->sysctls.n - 1];
	}
	rec_fini(&rec_sysctl_setting, entry);
	rec_copy(&rec_sysctl_setting, entry, setting);
}

static void change_sysctls(struct alloc_row *row, struct device_config *config)
{
	struct netns_sysctl before = {}, now = {};
	struct alloc_row changed = *row;

	changed.config = config;
	link_sysctls(row, &before);
	link_sysctls(&changed, &now);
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

void follow_ipv6_reset(struct alloc_row *row)
{
	struct link_change *change = row_change(row);
	struct netns_sysctl all = {};

	link_sysctls(row, &all);
	LIST_FOR_EACH (struct sysctl_setting, setting, &all.settings) {
		/* the MTU may be too small again by now */
		setting->if_present = (struct rec_bool){true, true};
		if ((setting->family.v == SYSCTL_IPV6 ||
			    setting->family.v == SYSCTL_NEIGH_IPV6) &&
			!find_sysctl(change->sysctls.v, change->sysctls.n, setting))
			change_sysctl(change, setting);
	}
	free(all.settings.v);
}

void follow_protections(struct alloc_row *row)
{
	static const char *const leaves[] = {
		"forwarding", SYSCTL_LOCALNET, "accept_ra", "autoconf"};
	struct netns_sysctl all = {};

	link_sysctls(row, &all);
	LIST_FOR_EACH (const struct sysctl_setting, setting, &all.settings)
		if (setting->if_present.v && str_equal(setting->value, "0") &&
			str_is_one_of(setting->leaf, leaves, ARRAY_SIZE(leaves)))
			change_sysctl(row_change(row), setting);
	free(all.settings.v);
}

static bool has_mtu_below_ipv6(const struct device_config *config)
{
	const struct rec_int mtu = config_interface(config)->mtu;

	return mtu_is_below_ipv6(mtu.set ? mtu : learnt_of(config)->mtu);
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
	cleanup_strlist struct strlist paths = {};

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
	}
	if (!strlist_has_same(&learnt_of(row->config)->routers, &learnt_of(config)->routers))
		strlist_add_once(&row_change(row)->paths, CHANGE_ROUTER);
	if (learnt_of(row->config)->mtu.v != learnt_of(config)->mtu.v)
		strlist_add_once(&row_change(row)->paths, "interface.mtu");
	if (has_mtu_below_ipv6(row->config) && !has_mtu_below_ipv6(config))
		strlist_add_once(&row_change(row)->paths, CHANGE_IPV6_RESET);
	if (!config_refuses_advertisements(row->config) &&
		config_refuses_advertisements(config))
		strlist_add_once(&row_change(row)->paths, CHANGE_ADVERTISED);
	if (config_withholds_lease(row->config) != config_withholds_lease(config))
		strlist_add_once(&row_change(row)->paths, CHANGE_LEASE);
	change_sysctls(row, config);
	if (row->change)
		change_lists(row->change, row->config, config);
	rec_fini(&rec_device_config, row->config);
	*row->config = *config;
	*config = (struct device_config){};
}
