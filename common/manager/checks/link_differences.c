/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/checks/link_differences.h"

#include <inttypes.h>
#include <linux/if_addr.h>
#include <strings.h>

#include "common/manager/link/link_setup.h"
#include "common/manager/routing/link_routes.h"
#include "common/manager/routing/link_rules.h"
#include "common/manager/routing/link_vrf.h"
#include "common/netdev/links/nl_bond.h"
#include "common/netdev/links/route_text.h"

struct comparison {
	const struct link_inspection *k;
	const struct link_info *link;
	const struct device_config *config;
	struct address_list given; /* the link's addresses that its parameters name */
	struct differences *found;
};

/* --- the link ----------------------------------------------------------------------------- */

/* A lower MTU may come from the parent, so statctl judges that. */
static void compare_numbers(const struct comparison *c)
{
	for (enum link_number which = 0; which < LINK_NUMBER_MAX; which++) {
		const struct rec_int wanted = link_setup_number(c->config, which);
		const uint32_t present = c->link->numbers[which];

		if (wanted.set && present != wanted.v &&
			(which != LINK_MTU || present > wanted.v))
			difference_add(c->found, PART_LINK,
				"the interface has the %s %" PRIu32 " instead of %" PRId64,
				link_number_name(which), present, wanted.v);
	}
	if (config_has_routing(c->config) && c->link->numbers[LINK_GROUP] != LINK_GROUP_CLAIMED)
		difference_add(c->found, PART_LINK,
			"the interface is in the group %" PRIu32
			" instead of %d, which netclaim's routing rules name",
			c->link->numbers[LINK_GROUP], LINK_GROUP_CLAIMED);
}

static void compare_flag(
	const struct comparison *c, unsigned flag, struct rec_bool wanted, const char *name)
{
	if (wanted.set && wanted.v != ((c->link->flags & flag) != 0))
		difference_add(c->found, PART_LINK, "the interface has %s %s", name,
			wanted.v ? "off" : "on");
}

static bool needs_arp(const struct link_info *link)
{
	static const char *const kinds[] = {"", "macvlan", "veth", "vlan", LINK_KIND_BOND};

	return str_is_one_of(link->kind, kinds, ARRAY_SIZE(kinds));
}

static void compare_master(const struct comparison *c)
{
	const struct vrf_option *vrf = config_interface(c->config)->vrf;
	cleanup_link_info struct link_info master = {};
	struct err gone;

	if (c->link->master)
		(void)nl_link_get_by_index(c->k->pod, (int)c->link->master, &master, &gone);
	if (vrf && !master.vrf_table)
		difference_add(
			c->found, PART_LINK, "the interface has left the VRF %s", vrf->name);
	else if (!vrf && master.ifindex && !str_equal(master.kind, "bridge"))
		difference_add(c->found, PART_LINK, "the interface is a port of the %s %s",
			master.kind, master.name);
}

/* A bond may take the MAC address of whichever member is active. */
static void compare_link(const struct comparison *c, const struct address_list *addresses)
{
	const struct interface_options *options = config_interface(c->config);
	const char *name = c->k->request->description->if_name;
	const char *mac = options->mac ? options->mac : c->k->request->mac;

	if (!str_equal(c->link->name, name))
		difference_add(c->found, PART_LINK, "the interface is named %s instead of %s",
			c->link->name, name);
	if (mac && !config_is_member(c->config) && !str_equal(c->link->kind, "ipvlan") &&
		strcasecmp(mac, c->link->mac) != 0)
		difference_add(c->found, PART_LINK,
			"the interface has the MAC address %s instead of %s", c->link->mac,
			mac);
	if (!link_is_marked(c->link) && config_has_routing(c->config))
		difference_add(c->found, PART_LINK,
			"the interface has lost the alias by which netclaim tells it from the pod's own");
	compare_numbers(c);
	compare_flag(c, IFF_PROMISC, options->promiscuous, "promisc");
	compare_flag(c, IFF_ALLMULTI, options->all_multicast, "allmulticast");
	if (c->link->flags & IFF_NOARP && needs_arp(c->link))
		difference_add(c->found, PART_LINK, "the interface has arp off");
	compare_master(c);
	LIST_FOR_EACH (const struct link_address, a, addresses)
		if (a->is_duplicate)
			difference_add(c->found, PART_LINK,
				"the address %s cannot be used, because its duplicate address detection has failed",
				ip_prefix_text(&a->local).s);
}

/* --- routes ------------------------------------------------------------------------------- */

static void add_missing_route(const struct comparison *c, const struct link_route *route)
{
	cleanup_link_info struct link_info link = {};
	cleanup_free char *text = NULL;
	struct err gone;

	(void)nl_link_get_by_index(c->k->pod, route->ifindex, &link, &gone);
	text = link_route_text(route, link.name);
	difference_add(c->found, PART_ROUTING, "the pod lacks the route '%s'", text);
}

static void add_missing_rule(const struct comparison *c, const struct link_rule *rule)
{
	cleanup_free char *text = link_rule_text(rule);

	difference_add(c->found, PART_ROUTING, "the pod lacks the IPv%c rule '%s'",
		rule->family == AF_INET ? '4' : '6', text);
}

/* A route's metric depends on the routes that the pod had when it was added, so it is not compared. */
static bool is_same_route(const struct link_route *a, const struct link_route *b)
{
	const struct ip_prefix to_a = ip_prefix_subnet(&a->destination),
			       to_b = ip_prefix_subnet(&b->destination);

	return a->table == b->table && ip_prefix_equal(&to_a, &to_b) &&
	       ip_address_equal(&a->gateway, &b->gateway);
}

static bool is_in_list(const void *routes, const struct link_route *route)
{
	LIST_FOR_EACH (const struct link_route, other, (const struct route_list *)routes)
		if (is_same_route(route, other))
			return true;
	return false;
}

[[nodiscard]] static int describe_routes(
	const struct comparison *c, struct route_list *ret, struct err *err)
{
	const struct vrf_option *vrf = config_interface(c->config)->vrf;
	uint32_t table = RT_TABLE_MAIN;

	if (vrf && link_vrf_table(c->k->pod, vrf, &table, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_address, a, &c->given)
		if (!(a->flags & IFA_F_NOPREFIXROUTE) && a->local.length < a->local.bits)
			LIST_ADD(ret,
				(struct link_route){.destination = ip_prefix_subnet(&a->local),
					.table = RT_TABLE_MAIN,
					.ifindex = c->link->ifindex});
	link_routes_describe(c->link->ifindex, c->config, NULL, &c->given, ret);
	LIST_FOR_EACH (struct link_route, route, ret)
		route->table = route->table == RT_TABLE_MAIN ? table : route->table;
	return 0;
}

static bool is_default_of_program(const void *ctx UNUSED, const struct link_route *route)
{
	return ip_prefix_is_default(&route->destination) && route->proto != LINK_PROTO &&
	       route->proto != RTPROT_RA;
}

/* A program may replace a preferred route by one that does not lead through eth0. */
static bool is_replaced(const struct comparison *c, const struct link_route *missing)
{
	const struct route_filter filter = {ip_prefix_family(&missing->destination),
		.table = RT_TABLE_MAIN, .match = is_default_of_program};
	cleanup_route_list struct route_list defaults = {};
	cleanup_link_info struct link_info link = {};
	struct err ignored;

	return config_interface(c->config)->default_route.v == DEFAULT_ROUTE_PREFERRED &&
	       ip_prefix_is_default(&missing->destination) && missing->table == RT_TABLE_MAIN &&
	       nl_route_find(c->k->pod, &filter, &defaults, &ignored) == 0 && defaults.n > 0 &&
	       nl_link_get_by_index(c->k->pod, defaults.v[0].ifindex, &link, &ignored) == 0 &&
	       link.numbers[LINK_GROUP] != LINK_GROUP_ETH0;
}

/* Routes of other protocols are read last, and only if a route is still missing: a routing daemon may have added very
 * many. A user who adds a deleted route again with ip(8) gives it such a protocol. */
[[nodiscard]] static int compare_routes(const struct comparison *c, struct err *err)
{
	static const uint8_t protocols[] = {RTPROT_KERNEL, LINK_PROTO, 0};
	cleanup_route_list struct route_list missing = {};

	if (describe_routes(c, &missing, err) < 0)
		return -1;
	for (size_t i = 0; missing.n > 0 && i < ARRAY_SIZE(protocols); i++) {
		const struct route_filter filter = {.ifindex = c->link->ifindex,
			.proto = protocols[i],
			.match = is_in_list,
			.ctx = &missing};
		cleanup_route_list struct route_list present = {};
		size_t n = 0;

		if (nl_route_find(c->k->pod, &filter, &present, err) < 0 && protocols[i])
			return -1;
		LIST_FOR_EACH (const struct link_route, route, &missing)
			if (!is_in_list(&present, route))
				missing.v[n++] = *route;
		missing.n = n;
	}
	LIST_FOR_EACH (const struct link_route, route, &missing)
		if (!is_replaced(c, route))
			add_missing_route(c, route);
	return 0;
}

/* --- rules -------------------------------------------------------------------------------- */

[[nodiscard]] static int compare_source_rule(
	const struct comparison *c, const struct link_address *a, struct err *err)
{
	const struct link_rule wanted = {.family = ip_prefix_family(&a->local),
		.source = ip_prefix_host(&a->local),
		.table = SOURCE_TABLES + (uint32_t)c->link->ifindex};
	cleanup_rule_list struct rule_list present = {};

	if (nl_rule_list(c->k->pod, wanted.family, SOURCE_PROTO, &present, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_rule, rule, &present)
		if (rule->table == wanted.table &&
			ip_prefix_equal(&rule->source, &wanted.source))
			return 0;
	add_missing_rule(c, &wanted);
	return 0;
}

[[nodiscard]] static int compare_rules(const struct comparison *c, struct err *err)
{
	cleanup_rule_list struct rule_list missing = {};

	if (link_rules_list_missing(c->k->pod, c->config, c->k->request->description->if_name,
		    &missing, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_rule, rule, &missing)
		add_missing_rule(c, rule);
	LIST_FOR_EACH (const struct link_address, a, &c->given)
		if (config_routes_by_source(c->config) && a->scope < RT_SCOPE_LINK &&
			compare_source_rule(c, a, err) < 0)
			return -1;
	return 0;
}

/* The tables and rules for answers and for the cluster. The plan finds netclaim's links by the mark in their
 * IFLA_IFALIAS, so it cannot be made for a link that has lost its mark. */
[[nodiscard]] static int compare_plan(
	const struct comparison *c, const struct neighbor_list *neighbors, struct err *err)
{
	const struct device_attach *a = c->k->request->description;
	const struct link_cluster cluster = {c->k->node, c->k->host, &a->cluster_subnets,
		a->guess_pods.v, &a->service_addresses, a->has_nodes.v, a->node_addresses};
	const struct claimed_link own = {
		.info = c->link, .config = c->config, .neighbors = *neighbors};
	struct plan_lacks lacks = {};
	int rc;

	if (!config_has_routing(c->config) || !link_is_marked(c->link))
		return 0;
	rc = link_cluster_compare(c->k->pod, &cluster, &own, a, &lacks, err);
	LIST_FOR_EACH (const struct link_rule, rule, &lacks.rules)
		add_missing_rule(c, rule);
	LIST_FOR_EACH (const struct link_route, route, &lacks.routes)
		add_missing_route(c, route);
	if (lacks.is_disordered)
		difference_add(c->found, PART_ROUTING,
			"netclaim's routing rules are in another order than it has given them");
	if (lacks.lacks_group)
		difference_add(c->found, PART_ROUTING,
			"the pod's own interface is not in the group %d, by which netclaim's routing rules recognize it",
			LINK_GROUP_ETH0);
	rule_list_fini(&lacks.rules);
	route_list_fini(&lacks.routes);
	return rc;
}

/* --- neighbors ---------------------------------------------------------------------------- */

static void compare_neighbors(const struct comparison *c, const struct neighbor_list *present)
{
	LIST_FOR_EACH (const struct neighbor_option, option, &c->config->neighbors) {
		const char *mac = option->mac && !option->proxy.v ? option->mac : "";
		bool is_there =
			present->n ==
			MAX_LISTED_NEIGHBORS; /* the list was cut, so it proves nothing */

		LIST_FOR_EACH (const struct link_neighbor, neighbor, present)
			is_there |= ip_address_equal(
					    &neighbor->address, &option->destination->prefix) &&
				    strcasecmp(neighbor->mac, mac) == 0;
		if (!is_there)
			difference_add(c->found, PART_ROUTING,
				"the pod lacks the neighbor entry '%s %s%s'",
				ip_address_text(&option->destination->prefix).s,
				*mac ? "lladdr " : "proxy", mac);
	}
}

/* --- all ---------------------------------------------------------------------------------- */

[[nodiscard]] static int compare_routing(const struct comparison *c, struct err *err)
{
	cleanup_neighbor_list struct neighbor_list neighbors = {};
	cleanup_rule_list struct rule_list rules = {};

	if (nl_neighbor_list(c->k->pod, c->link->ifindex, &neighbors, err) < 0 ||
		compare_routes(c, err) < 0 ||
		nl_rule_list(c->k->pod, AF_INET, 0, &rules, err) < 0)
		return -1;
	compare_neighbors(c, &neighbors);
	if (rules.n == 0)
		return err_set(err, ERR_UNAVAILABLE,
			"the pod has no routing rules at all, as on a kernel without policy routing");
	return compare_rules(c, err) < 0 ? -1 : compare_plan(c, &neighbors, err);
}

void link_differences_find(const struct link_inspection *k, const struct link_info *link,
	const struct address_list *addresses, struct link_findings *to)
{
	struct comparison c = {
		k, link, k->request->allocation->config, .found = &to->differences};
	struct err err;

	compare_link(&c, addresses);
	LIST_FOR_EACH (const struct link_address, a, addresses)
		LIST_FOR_EACH (const struct address_option, option,
			&config_interface(c.config)->addresses)
			if (ip_address_equal(&option->address->prefix, &a->local))
				LIST_ADD(&c.given, *a);
	if (c.config && link->up && compare_routing(&c, &err) < 0) {
		to->uncompared = xstrdup(err.message);
		str_sanitize(to->uncompared);
	}
	address_list_fini(&c.given);
}
