/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A link with a router gets a table with a default route. The rules for each of its addresses are:
 *
 *	from <address> to <subnet of Services>        the main table, since no request comes from there
 *	from <address> to <route of another network>  the link's table
 *	from <address>                                the main table, without default routes and their parts
 *	from <address>, with MARK_ANSWER              the link's table
 *	from <address>                                the main table, unless that leads through eth0
 *	from <address>                                the link's table
 *
 * So the table only replaces a way through the wrong link. A default route that the pod sets on the link or into a
 * tunnel keeps its effect, and there is one route, with one path MTU, for sockets with and without an address.
 * netnsd/tables/answer_marks.c marks the answers that a tunnel would take.
 *
 * "Another network" is a second claimed link that has a router: its hosts send to this link through that
 * router. If the second link has no router, the pod may be the router of those hosts, and answers them directly.
 *
 * Usually <address> is the whole subnet of the link's address, so that the rules also apply to an address
 * that the pod adds later. Such a rule is limited to the pod's own packets, and ignores those that it
 * forwards. If two links have the same subnet, the rules name single addresses.
 *
 * The main table leads to such a subnet by only one of its links. So each of these addresses begins with this rule, also
 * on a link without a router:
 *
 *	from <address> to <its subnet>                the link's table
 *
 * A socket that is not bound has no source at its first lookup, so these rules do not choose its link.
 */
#include "common/manager/routing/answer_plan.h"

#include "common/base/log.h"
#include "common/manager/routing/link_router.h"
#include "common/manager/routing/link_rules.h"

#define MAX_SPARE_ROUTERS   3
#define MAX_SOURCES_OF_NODE 64
#define MAX_RULES_WITH_DESTINATION                                                             \
	300 /* the old and new rules of a pod must fit into MAX_LISTED_RULES */

/* One family of one claimed link. */
struct answering {
	const struct link_cluster *cluster;
	const struct pod_routing *pod;
	const struct claimed_link *link;
	const struct claimed_link *all; /* of the pod */
	size_t n_all;
	struct cluster_plan *plan;
};

/* --- the link's table --------------------------------------------------------------------- */

/* Whether it is a route that the link has by its addresses or parameters, and no default route. */
static bool is_specific_route(const struct pod_routing *pod, const struct claimed_link *link,
	const struct link_route *route)
{
	return is_route_of(pod, link, route) && route->table == RT_TABLE_MAIN &&
	       route->destination.length > DEFAULT_ROUTE_MAX_LEN &&
	       (route->proto == RTPROT_KERNEL || route->proto == LINK_PROTO);
}

/* If the router is one of several that advertise themselves, the others follow with higher metrics. The kernel
 * passes over a router that does not answer: find_rr_leaf(), net/ipv6/route.c. */
static void add_spare_routers(const struct answering *k)
{
	const struct ip_prefix advertised = link_router_advertised(k->pod, k->link);
	struct link_route spare = k->link->router;

	if (!ip_address_equal(&advertised, &spare.gateway))
		return;
	LIST_FOR_EACH (const struct link_route, route, &k->pod->routes) {
		if (!is_route_of(k->pod, k->link, route) || route->proto != RTPROT_RA ||
			!ip_prefix_is_default(&route->destination) ||
			ip_address_equal(&route->gateway, &advertised) ||
			spare.metric == ANSWER_METRIC + MAX_SPARE_ROUTERS)
			continue;
		spare.gateway = route->gateway;
		spare.metric++;
		cluster_plan_add_route(k->plan, spare);
	}
}

/* Routes without a gateway come first, because they lead to the gateways. */
static void copy_specific_routes(const struct answering *k)
{
	for (int has_gateway = 0; has_gateway <= 1; has_gateway++)
		LIST_FOR_EACH (const struct link_route, route, &k->pod->routes) {
			struct link_route copy = *route;

			copy.table = k->link->router.table;
			if (is_specific_route(k->pod, k->link, route) &&
				(route->gateway.bits > 0) == has_gateway)
				cluster_plan_add_route(k->plan, copy);
		}
}

static void fill_answer_table(const struct answering *k)
{
	copy_specific_routes(k);
	cluster_plan_add_route(k->plan, k->link->router);
	add_spare_routers(k);
}

/* Whether the table of sourceRouting has a default route, which makes these rules unnecessary. */
static bool has_source_default(const struct answering *k)
{
	LIST_FOR_EACH (const struct link_route, route, &k->pod->routes)
		if (is_route_of(k->pod, k->link, route) &&
			ip_prefix_is_default(&route->destination) &&
			route->table == SOURCE_TABLES + (uint32_t)route->ifindex)
			return true;
	return false;
}

/* Whether all default routes of the main table were advertised on this link, as in a cluster without
 * IPv6. The kernel then chooses a router that is alive. */
static bool has_only_advertised_defaults(const struct answering *k)
{
	bool has_one = false;

	LIST_FOR_EACH (const struct link_route, route, &k->pod->routes) {
		if ((route->table != RT_TABLE_MAIN && route->table != CLUSTER_TABLE) ||
			!ip_prefix_equal(&route->destination, &k->link->router.destination))
			continue;
		if (route->ifindex != k->link->info->ifindex || route->proto != RTPROT_RA)
			return false;
		has_one = true;
	}
	return has_one;
}

/* --- hostAccess --------------------------------------------------------------------------- */

/* A route without a destination, through the node. Its gateway is none if the link does not reach the node. */
static struct link_route route_through_node(const struct answering *k)
{
	struct link_route route = k->link->router;

	route.gateway = (struct ip_prefix){};
	route.on_link = true;
	LIST_FOR_EACH (const struct link_neighbor, node, &k->link->neighbors)
		if (node->proto == LINK_PROTO &&
			node->address.bits == k->plan->pod_address.bits &&
			!ip_prefix_is_link_local(&node->address) &&
			(!route.gateway.bits ||
				ip_compare(ip_of(&node->address), ip_of(&route.gateway)) < 0))
			route.gateway = ip_prefix_host(&node->address);
	return route;
}

static bool is_in_subnet_of_link(const struct answering *k, const struct ip_prefix *address)
{
	LIST_FOR_EACH (const struct link_address, a, &k->link->addresses)
		if (ip_prefix_has(&a->local, address))
			return true;
	return false;
}

/* Whether requests from the node may have this source, beside the address for which the link has a neighbor. To masquerade
 * a pod, the kernel takes the node's first address, which may be one on lo or on another adapter. */
static bool is_other_source_of_node(const struct answering *k, const struct own_address *a,
	const struct link_route *through_node)
{
	const struct ip_prefix address = ip_to_prefix(a->ip);

	return address.bits == through_node->gateway.bits &&
	       !ip_address_equal(&address, &through_node->gateway) &&
	       (a->ifindex == LOOPBACK_INDEX || a->is_on_uplink || own_address_has_subnet(a) ||
		       is_in_subnet_of_link(k, &address));
}

/* With hostAccess the node and its other pods call the link through the node, and the link's router may have no route
 * to them. So the link's table sends these answers through the node. */
static void answer_through_node(const struct answering *k, struct link_route route)
{
	size_t n = 0;

	route.destination = node_pod_subnet(k->cluster->host, &k->plan->pod_address);
	cluster_plan_add_route(k->plan, route);
	LIST_FOR_EACH (const struct own_address, a, &k->cluster->node->own) {
		route.destination = ip_to_prefix(a->ip);
		if (is_other_source_of_node(k, a, &route) && n++ < MAX_SOURCES_OF_NODE)
			cluster_plan_add_route(k->plan, route);
	}
}

/* --- rules -------------------------------------------------------------------------------- */

/* These rules come after those of the claim. */
static void want_answer_rule(const struct answering *k, struct link_rule rule)
{
	rule.priority = PRIORITY_OWN;
	if (rule.source.length < rule.source.bits)
		(void)snprintf(rule.incoming, sizeof(rule.incoming), "lo");
	if (!rule.destination.bits || k->plan->rules.n < MAX_RULES_WITH_DESTINATION)
		cluster_plan_add_rule(k->plan, k->pod->v6, rule);
	else
		k->plan->lacks_rules = true;
}

static bool is_of_other_network(const struct answering *k, const struct link_route *route)
{
	ARRAY_FOR_EACH (const struct claimed_link, other, k->all, k->n_all)
		if (other != k->link && other->router.gateway.bits &&
			is_specific_route(k->pod, other, route))
			return true;
	return false;
}

static bool sibling_shares_subnet(const struct answering *k, const struct ip_prefix *address)
{
	ARRAY_FOR_EACH (const struct claimed_link, other, k->all, k->n_all)
		LIST_FOR_EACH (const struct link_address, a, &other->addresses)
			if (other != k->link && (ip_prefix_has(address, &a->local) ||
							ip_prefix_has(&a->local, address)))
				return true;
	return false;
}

/* The subnet of the address, or the address alone if another interface of the pod is in that subnet, too. */
static struct ip_prefix sources_like(const struct answering *k, const struct ip_prefix *address)
{
	const bool is_shared = address->length <= DEFAULT_ROUTE_MAX_LEN ||
			       ip_prefix_has(address, &k->plan->pod_address) ||
			       sibling_shares_subnet(k, address);

	return is_shared ? ip_prefix_host(address) : ip_prefix_subnet(address);
}

/* A rule can exclude only one group: that of the link which has the pod's default route. */
static uint32_t group_of_wrong_link(const struct answering *k)
{
	ARRAY_FOR_EACH (const struct claimed_link, other, k->all, k->n_all)
		if (other != k->link && other->takes_default)
			return LINK_GROUP_CLAIMED;
	return k->plan->eth0_group ? k->plan->eth0_group : LINK_GROUP_ETH0;
}

static void answer_from(const struct answering *k, struct ip_prefix address)
{
	const uint32_t table = k->link->router.table;

	for (size_t i = 0; i < k->cluster->subnets->n; i++) {
		const struct ip_prefix subnet = ip_prefix_from(k->cluster->subnets->v[i]);

		if (subnet.bits == k->plan->pod_address.bits &&
			!ip_prefix_has(&subnet, &k->plan->pod_address))
			want_answer_rule(k, (struct link_rule){.source = address,
						    .destination = subnet,
						    .table = RT_TABLE_MAIN});
	}
	LIST_FOR_EACH (const struct link_route, route, &k->pod->routes)
		if (is_of_other_network(k, route))
			want_answer_rule(k, (struct link_rule){.source = address,
						    .destination = route->destination,
						    .table = table});
	/* the main table has the link's subnet, where these addresses of the node answer no ARP request */
	LIST_FOR_EACH (const struct link_route, route, &k->plan->routes)
		if (route->table == table && route->gateway.bits &&
			route->destination.length == route->destination.bits &&
			is_in_subnet_of_link(k, &route->destination))
			want_answer_rule(k, (struct link_rule){.source = address,
						    .destination = route->destination,
						    .table = table});
	want_answer_rule(k, (struct link_rule){.source = address,
				    .table = RT_TABLE_MAIN,
				    .least_length = least_specific_length(k->pod->v6)});
	want_answer_rule(k, (struct link_rule){.source = address,
				    .mark = MARK_ANSWER,
				    .mask = MARK_ANSWER,
				    .table = table});
	want_answer_rule(k, (struct link_rule){.source = address,
				    .table = RT_TABLE_MAIN,
				    .suppressed_group = group_of_wrong_link(k)});
	want_answer_rule(k, (struct link_rule){.source = address, .table = table});
}

/* With sourceRoutingOnly, a socket that is bound to the link finds no route of it in the main table. */
static void route_bound_sockets(const struct answering *k, uint32_t table)
{
	struct link_rule rule = {.table = table};

	memcpy(rule.outgoing, k->link->info->name, sizeof(rule.outgoing));
	want_answer_rule(k, rule);
}

static void answer_in_shared_subnets(const struct answering *k)
{
	const struct interface_options *options = config_interface(k->link->config);
	size_t n = 0;

	if (!k->link->info->up || options->plain.v || options->vrf ||
		config_routes_by_source(k->link->config))
		return;
	LIST_FOR_EACH (const struct link_address, a, &k->link->addresses)
		if (takes_requests(k->pod, a) && a->local.length < a->local.bits &&
			sibling_shares_subnet(k, &a->local) && n++ < MAX_LINK_ADDRESSES)
			want_answer_rule(
				k, (struct link_rule){.source = ip_prefix_host(&a->local),
					   .destination = ip_prefix_subnet(&a->local),
					   .table = k->link->router.table});
	if (n > 0)
		copy_specific_routes(k);
}

bool answer_plan_has_link(const struct claimed_link *link)
{
	return link->router.gateway.bits || link->overlaps ||
	       config_interface(link->config)->source_routing_only.v;
}

static void plan_answers(const struct answering *k)
{
	const struct claimed_link *link = k->link;
	const bool is_source_only = config_interface(link->config)->source_routing_only.v;
	const bool needs_table = link->router.gateway.bits && !has_source_default(k) &&
				 !has_only_advertised_defaults(k);
	const struct link_route through_node = route_through_node(k);
	size_t n = 0;

	answer_in_shared_subnets(k);
	if (!answer_plan_has_link(link))
		return;
	if (through_node.gateway.bits)
		answer_through_node(k, through_node);
	LIST_FOR_EACH (const struct link_address, a, &link->addresses) {
		if (!takes_requests(k->pod, a) || ++n > MAX_LINK_ADDRESSES)
			continue;
		if (link->answers)
			strlist_add_once(
				&link->answers->addresses, ip_address_text(&a->local).s);
		if (needs_table || through_node.gateway.bits)
			answer_from(k, sources_like(k, &a->local));
	}
	if (is_source_only && n > 0)
		route_bound_sockets(k, SOURCE_TABLES + (uint32_t)link->info->ifindex);
	if (is_source_only && needs_table)
		route_bound_sockets(k, link->router.table);
	if (needs_table)
		fill_answer_table(k);
}

void answer_plan_add(const struct link_cluster *cluster, const struct pod_routing *pod,
	const struct claimed_link *links, size_t n_links, struct cluster_plan *to)
{
	ARRAY_FOR_EACH (const struct claimed_link, link, links, n_links)
		plan_answers(&(struct answering){cluster, pod, link, links, n_links, to});
	if (to->lacks_rules)
		LOG(WARN, NO_FIELDS,
			"a pod needs more than %d routing rules, so some answers to hosts of its other networks may leave by the wrong interface: give it fewer addresses or routes",
			MAX_RULES_WITH_DESTINATION);
}
