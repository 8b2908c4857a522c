/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/addresses/link_sysctls.h"

#include <string.h>

#include "common/record/check.h"
#include "statd/config/address_pool.h"
#include "statd/config/manager_types.h"

/* It decides whether the interface gets IPv6 addresses, so it is set after those that say how. */
#define LAST_SYSCTL "disable_ipv6"

/* The kernel gives an advertised default route the metric that the pod's own usually has, 1024. */
#define ADVERTISED_FALLBACK  "65536"
#define ADVERTISED_PREFERRED "1"
/* Behind the link's configured default route, and before the demoted one of eth0. */
#define ADVERTISED_SECOND    "2048"

bool link_needs_ipv6(const struct device_config *c)
{
	const struct interface_options *i = config_interface(c);

	for (size_t n = 0; n < i->addresses.n; n++)
		if (rec_ip_is_v6(i->addresses.v[n].address))
			return true;
	return i->addressing.v == ADDRESSING_SLAAC || i->addressing.v == ADDRESSING_INHERIT;
}

/* Other hosts are asked for what a claim has chosen itself: an address, or the MAC address that one is
 * made from. */
static bool needs_dad(const struct device_config *c)
{
	const struct interface_options *i = config_interface(c);

	for (size_t n = 0; n < i->addresses.n; n++)
		if (rec_ip_is_v6(i->addresses.v[n].address) && !i->addresses.v[n].no_dad.v)
			return true;
	return (i->addressing.v == ADDRESSING_SLAAC && config_mac(c)) ||
	       strmap_get(&c->sysctl_ipv6, "dad_transmits");
}

static void add(struct netns_sysctl *to, enum sysctl_family family, const char *leaf,
	const char *value, bool if_present)
{
	LIST_ADD(&to->settings,
		(struct sysctl_setting){{family, true}, leaf, value, {if_present, if_present}});
}

/* An older kernel lacks some, and a link without IPv6 all of that family. */
static void add_default(struct netns_sysctl *to, const struct device_config *c,
	enum sysctl_family family, const char *leaf, const char *value)
{
	if (!strmap_get(family == SYSCTL_IPV4 ? &c->sysctl_ipv4 : &c->sysctl_ipv6, leaf))
		add(to, family, leaf, value, true);
}

/* Whether advertised routers come right behind a preferred default route of the link. */
static bool link_has_routers_second(const struct device_config *c)
{
	LIST_FOR_EACH (const struct route_option, route, &c->routes)
		if (route_is_ipv6(route) && route_is_default(route) && !route->table.v)
			return config_interface(c)->default_route.v == DEFAULT_ROUTE_PREFERRED;
	return false;
}

static const char *advertised_metric(const struct device_config *c)
{
	if (config_interface(c)->default_route.v != DEFAULT_ROUTE_PREFERRED)
		return ADVERTISED_FALLBACK;
	return link_has_routers_second(c) ? ADVERTISED_SECOND : ADVERTISED_PREFERRED;
}

static void add_router_defaults(struct netns_sysctl *to, const struct device_config *c)
{
	const struct interface_options *i = config_interface(c);

	if (i->default_route.v == DEFAULT_ROUTE_NONE || config_refuses_routes(c))
		add_default(to, c, SYSCTL_IPV6, "accept_ra_defrtr", "0");
	else
		add_default(to, c, SYSCTL_IPV6, "ra_defrtr_metric", advertised_metric(c));
	if (i->addressing.v != ADDRESSING_SLAAC)
		return;
	add_default(to, c, SYSCTL_IPV6, "accept_ra", "2"); /* also if the pod forwards */
	add_default(to, c, SYSCTL_IPV6, "autoconf", "1");
	add_default(to, c, SYSCTL_IPV6, "router_solicitation_interval", "1");
}

/* By default a link also answers and asks with the addresses of the pod's other links. */
static void add_own_arp(struct netns_sysctl *to, const struct device_config *c)
{
	add_default(to, c, SYSCTL_IPV4, "arp_ignore", "1");
	add_default(to, c, SYSCTL_IPV4, "arp_announce", "2");
}

static void add_defaults(struct netns_sysctl *to, const struct device_config *c)
{
	if (config_interface(c)->addressing.v == ADDRESSING_UNNUMBERED ||
		config_refuses_advertisements(c))
		add_default(to, c, SYSCTL_IPV6, "accept_ra", "0");
	if (!config_has_addresses(c))
		return;
	add_default(to, c, SYSCTL_IPV4, "arp_notify", "1");
	if (config_routes_by_source(c))
		add_own_arp(to, c);
	/* the strict filter would drop multicasts, because the main table leads to their senders by eth0 */
	if (config_interface(c)->source_routing_only.v)
		add_default(to, c, SYSCTL_IPV4, "rp_filter", "2");
	add_router_defaults(to, c);
	if (!link_needs_ipv6(c))
		return;
	add_default(to, c, SYSCTL_IPV6, "ndisc_notify", "1");
	/* also the longest pause before duplicate address detection begins */
	add_default(to, c, SYSCTL_IPV6, "router_solicitation_delay", "0");
	if (!needs_dad(c))
		add_default(to, c, SYSCTL_IPV6, "accept_dad", "0");
}

/* With devconf_inherit_init_net, the node's choice would give the link addresses that its guard cannot foresee. */
static void add_no_random_addresses(struct netns_sysctl *to, const struct device_config *c)
{
	add_default(to, c, SYSCTL_IPV6, "use_tempaddr", "0");
	if (!config_interface(c)->addr_gen_mode.set &&
		!strmap_get(&c->sysctl_ipv6, "stable_secret"))
		add_default(to, c, SYSCTL_IPV6, "addr_gen_mode", "0");
}

static void add_map(
	struct netns_sysctl *to, enum sysctl_family family, const struct strmap *map)
{
	for (size_t i = 0; i < map->n; i++)
		if (family != SYSCTL_IPV6 || strcmp(map->v[i].key, LAST_SYSCTL) != 0)
			add(to, family, map->v[i].key, map->v[i].value, false);
}

/* The kernel would prefer an address that it has formed itself as the source. */
bool link_refuses_autoconf(const struct device_config *c)
{
	const struct interface_options *i = config_interface(c);

	LIST_FOR_EACH (const struct address_option, option, &i->addresses)
		if (rec_ip_is_v6(option->address) && i->addressing.v != ADDRESSING_SLAAC)
			return true;
	return learnt_of(c)->no_autoconf.v;
}

bool link_is_wired(const struct alloc_row *row)
{
	const struct manager_type *manager = manager_type_parse(row->manager);

	return manager && manager->moves_link && manager->kinds != KIND_LINK && !row->multus &&
	       !config_driver(row->config) &&
	       (!row->prepared || device_needs_attach(manager, row->prepared)) &&
	       (!config_is_member(row->config) || config_is_first_member(row->config));
}

void link_sysctls(const struct alloc_row *row, struct netns_sysctl *ret)
{
	static const struct device_config none;
	const struct device_config *c = row->config ? row->config : &none;
	const char *last;

	/* every node forwards, and kube-proxy sets route_localnet */
	if (link_is_wired(row)) {
		add_default(ret, c, SYSCTL_IPV4, "forwarding", "0");
		add_default(ret, c, SYSCTL_IPV6, "forwarding", "0");
		add_default(ret, c, SYSCTL_IPV4, SYSCTL_LOCALNET, "0");
		add_no_random_addresses(ret, c);
	}
	add_defaults(ret, c);
	if (link_refuses_autoconf(c))
		add_default(ret, c, SYSCTL_IPV6, "autoconf", "0");
	add_map(ret, SYSCTL_IPV4, &c->sysctl_ipv4);
	add_map(ret, SYSCTL_IPV6, &c->sysctl_ipv6);
	add_map(ret, SYSCTL_NEIGH_IPV4, &c->neigh_ipv4);
	add_map(ret, SYSCTL_NEIGH_IPV6, &c->neigh_ipv6);
	last = strmap_get(&c->sysctl_ipv6, LAST_SYSCTL);
	if (last)
		add(ret, SYSCTL_IPV6, LAST_SYSCTL, last, false);
	else if (link_needs_ipv6(c))
		add(ret, SYSCTL_IPV6, LAST_SYSCTL, "0", true);
}

bool links_share_wire(const struct alloc_row *a, const struct alloc_row *b)
{
	cleanup_free char *of_a = device_parent_name(a->prepared),
			  *of_b = device_parent_name(b->prepared);

	return a->config->vlan.v == b->config->vlan.v &&
	       ((a->logical_pool && str_equal(a->logical_pool, b->logical_pool)) ||
		       (of_a && str_equal(of_a, of_b) &&
			       alloc_row_host_vlan(a) == alloc_row_host_vlan(b)));
}

static bool speaks_arp(const struct alloc_row *row)
{
	return row->config && row->prepared && config_has_addresses(row->config) &&
	       link_is_wired(row);
}

/* Other links keep the kernel's default, with which they also answer for a virtual address on the loopback. */
void link_sysctls_beside_siblings(
	const struct tables *tables, const struct alloc_row *row, struct netns_sysctl *to)
{
	if (!*row->pod_uid || !speaks_arp(row) || config_routes_by_source(row->config))
		return;
	FOR_EACH_ALLOC_ROW_WITH (other, tables, ALLOC_BY_POD, row->pod_uid)
		if (other != row && speaks_arp(other) &&
			(links_share_wire(row, other) ||
				configs_share_subnet(row->config, other->config))) {
			add_own_arp(to, row->config);
			/* with `plain`, the way back to the LAN is by the first of them */
			add_default(to, row->config, SYSCTL_IPV4, "rp_filter", "2");
			return;
		}
}
