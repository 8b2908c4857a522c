/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/claims/claim_addresses.h"

#include <string.h>

#include "common/wire/check.h"
#include "statd/claims/link_sysctls.h"

/* --- what comes with an address ----------------------------------------------------------- */

static void add_route(struct device_config *to, const struct route_option *route)
{
	to->routes.v = xrealloc(to->routes.v, to->routes.n + 1, sizeof(*to->routes.v));
	rec_copy(&rec_route_option, &to->routes.v[to->routes.n++], route);
	config_learnt(to)->routes = (struct rec_bool){true, true};
}

static bool has_default_route(const struct device_config *config, bool v6)
{
	for (size_t i = 0; i < config->routes.n; i++)
		if (route_is_default(&config->routes.v[i]) && route_is_ipv6(&config->routes.v[i]) == v6)
			return true;
	return false;
}

/* These options are of no use without a default route. */
static void add_gateway(struct device_config *to, char *gateway)
{
	static char everything[] = "default";
	const struct interface_options *i = to->interface;

	if ((i->source_routing.v || (i->default_route.set && i->default_route.v != DEFAULT_ROUTE_NONE)) &&
		to->routes.n < MAX_LINK_ROUTES && !has_default_route(to, is_ipv6(gateway)))
		add_route(to, &(struct route_option){.destination = everything, .gateway = gateway});
}

static void learn_routes(struct device_config *to, const struct address_result *result)
{
	const bool has_routes = to->routes.n > 0;

	if (config_refuses_routes(to) || (has_routes && !(to->learnt && to->learnt->routes.v)))
		return;
	for (size_t i = 0; !has_routes && i < result->routes.n; i++)
		add_route(to, &result->routes.v[i]);
	for (size_t i = 0; i < result->gateways.n; i++)
		add_gateway(to, result->gateways.v[i]);
}

/* No other host is asked for an address of IPv6: it has come from the one place that gives them out. */
int config_learn(struct device_config *config, const struct address_result *result, struct err *err)
{
	struct interface_options *i = config->interface;

	if (i->addresses.n + result->addresses.n > MAX_LINK_ADDRESSES)
		return err_set(err, ERR_INVALID,
			"parameters.interface.addresses: an interface has at most %d addresses, and %zu come from %s%s",
			MAX_LINK_ADDRESSES, result->addresses.n, i->address_pool ? "address pool " : "DHCP",
			i->address_pool ? i->address_pool : "");
	for (size_t n = 0; n < result->addresses.n; n++) {
		const bool v6 = is_ipv6(result->addresses.v[n]);

		i->addresses.v = xrealloc(i->addresses.v, i->addresses.n + 1, sizeof(*i->addresses.v));
		i->addresses.v[i->addresses.n++] =
			(struct address_option){.address = xstrdup(result->addresses.v[n]), .no_dad = {v6, v6}};
	}
	learn_routes(config, result);
	if (result->mtu.set && !i->mtu.set && (result->mtu.v >= IPV6_MTU_MIN || !link_needs_ipv6(config)))
		config_learnt(config)->mtu = result->mtu;
	return 0;
}

/* --- ranges ------------------------------------------------------------------------------- */

static void add_address(struct ip_set *to, const char *text)
{
	struct ip ip;

	if (ip_parse(text, &ip))
		ip_set_append(to, (struct ip_span){ip, ip});
}

static void add_addresses(struct ip_set *to, const struct device_config *config)
{
	const struct interface_options *options = config_interface(config);

	for (size_t i = 0; i < options->addresses.n; i++)
		add_address(to, options->addresses.v[i].address);
}

static bool is_same_row(const struct alloc_row *a, const struct alloc_row *b)
{
	return b && strcmp(a->claim_uid, b->claim_uid) == 0 && strcmp(a->device_name, b->device_name) == 0 &&
	       str_equal(a->share_id, b->share_id);
}

static void list_in_use(const struct tables *tables, const struct address_use *use,
	const struct device_config *own, struct ip_set *ret)
{
	const struct table_row *row = table_first(tables->allocations);

	for (; row; row = table_next(row))
		if (!is_same_row(alloc_row_of(row), use->replaced))
			add_addresses(ret, alloc_row_of(row)->config);
	for (size_t i = 0; i < use->given->n; i++)
		add_address(ret, use->given->v[i]);
	add_addresses(ret, own);
	ip_set_sort(ret);
}

static void set_wanted(const struct address_pool *pool, bool v6, bool is_wanted, struct address_wants *wants)
{
	for (size_t i = 0; i < pool->ranges.n; i++)
		if (is_ipv6(pool->ranges.v[i].subnet) == v6)
			(is_wanted ? address_wants_add : address_wants_remove)(wants, pool->ranges.v[i].subnet);
}

/* Adds an address of this family, if the pool has the family. */
static int take_of_family(const struct address_pool *pool, bool v6, const struct ip_set *in_use,
	struct address_turns *turns, struct address_result *to, struct err *err)
{
	bool has_family = false;

	for (size_t i = 0; i < pool->ranges.n; i++) {
		const struct address_range *range = &pool->ranges.v[i];
		cleanup_free char *address = NULL;

		if (is_ipv6(range->subnet) != v6)
			continue;
		has_family = true;
		address = address_range_next(range, in_use, strmap_get(&turns->last, range->subnet));
		if (!address)
			continue;
		strmap_set(&turns->last, range->subnet, address);
		strlist_add(&to->addresses, address);
		if (range->gateway)
			strlist_add(&to->gateways, range->gateway);
		set_wanted(pool, v6, false, &turns->wants);
		return 0;
	}
	if (!has_family)
		return 0;
	set_wanted(pool, v6, true, &turns->wants);
	return err_set(err, ERR_BUSY, "address pool %s has no free %s address", pool->name, v6 ? "IPv6" : "IPv4");
}

/* Whether the interface can have n more. */
static int check_count(const struct interface_options *to, size_t n, struct err *err)
{
	if (to->addresses.n + n <= MAX_LINK_ADDRESSES)
		return 0;
	return err_set(err, ERR_INVALID,
		"parameters.interface.addresses: an interface has at most %d addresses, and one is to come from address pool %s",
		MAX_LINK_ADDRESSES, to->address_pool);
}

static int take_from_pool(const struct address_pool *pool, const struct ip_set *in_use, struct address_turns *turns,
	struct device_config *config, struct address_result *ret, struct err *err)
{
	struct address_result with_routes;

	for (size_t i = 0; i < pool->without_part.n; i++)
		address_wants_add(&turns->wants, pool->without_part.v[i]);
	if (address_pool_check_safe(pool, err) < 0 || address_pool_check_part(pool, err) < 0 ||
		take_of_family(pool, false, in_use, turns, ret, err) < 0 ||
		take_of_family(pool, true, in_use, turns, ret, err) < 0 ||
		check_count(config->interface, MAX(ret->addresses.n, 1u), err) < 0)
		return -1;
	if (pool->routes.v && pool->routes.n == 0 && config->routes.n == 0)
		config_learnt(config)->routes = (struct rec_bool){.v = false, .set = true};
	with_routes = *ret;
	with_routes.routes.v = pool->routes.v;
	with_routes.routes.n = pool->routes.n;
	return config_learn(config, &with_routes, err);
}

int claim_take_addresses(const struct address_pool_list *pools, const struct tables *tables,
	const struct address_use *use, struct address_turns *turns, struct device_config *config, struct err *err)
{
	const char *name = config_interface(config)->address_pool;
	const struct address_pool *pool = name ? address_pool_find(pools, name) : NULL;
	cleanup_ip_set struct ip_set in_use = {0};
	struct address_result result = {0};
	int rc;

	if (!name)
		return 0;
	if (!pool)
		return err_set(err, ERR_INVALID,
			"parameters.interface.addressPool: the configuration of this node has no address pool \"%s\"", name);
	if (pool->ranges.n > 0)
		list_in_use(tables, use, config, &in_use);
	rc = take_from_pool(pool, &in_use, turns, config, &result, err);
	for (size_t i = 0; i < result.addresses.n; i++)
		strlist_add(use->given, result.addresses.v[i]);
	rec_fini(&rec_address_result, &result);
	return rc;
}

struct ip_set claim_pool_addresses(const struct address_pool_list *pools, const struct tables *tables)
{
	struct ip_set all = {0};

	for (const struct table_row *at = table_first(tables->allocations); at; at = table_next(at)) {
		const struct alloc_row *row = alloc_row_of(at);
		const char *name = config_interface(row->config)->address_pool;
		const struct address_pool *pool = name ? address_pool_find(pools, name) : NULL;

		if (name && !row->leased && !(pool && pool->node_local.v))
			add_addresses(&all, row->config);
	}
	ip_set_sort(&all);
	return all;
}
