/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/routing/link_router.h"

#include <string.h>

#include "common/manager/routing/link_routes.h"
#include "common/manager/routing/link_rules.h"
#include "common/manager/routing/pod_routes.h"

bool is_route_of(const struct pod_routing *pod, const struct claimed_link *link,
	const struct link_route *route)
{
	return route->ifindex == link->info->ifindex && route->proto != CLUSTER_PROTO &&
	       ip_prefix_is_v6(&route->destination) == pod->v6 &&
	       !ip_prefix_is_link_local(&route->destination);
}

bool takes_requests(const struct pod_routing *pod, const struct link_address *a)
{
	return ip_prefix_is_v6(&a->local) == pod->v6 && a->scope < RT_SCOPE_LINK;
}

static bool comes_before(const struct link_route *a, const struct link_route *b)
{
	return a->table == b->table ? a->metric < b->metric : a->table == RT_TABLE_MAIN;
}

/* The gateway of the link's default route, or none. The main table comes first. */
static struct ip_prefix default_gateway(
	const struct pod_routing *pod, const struct claimed_link *link, bool is_advertised)
{
	const struct link_route *best = NULL;

	LIST_FOR_EACH (const struct link_route, route, &pod->routes)
		if (is_route_of(pod, link, route) &&
			ip_prefix_is_default(&route->destination) && route->gateway.bits &&
			(route->proto == RTPROT_RA) == is_advertised &&
			(!best || comes_before(route, best)))
			best = route;
	return best ? best->gateway : (struct ip_prefix){};
}

static struct ip_prefix router_of_node(
	const struct node_net *node, const struct link_address *of_pod)
{
	LIST_FOR_EACH (const struct own_address, own, &node->own) {
		struct ip_span subnet = own->subnet;
		const struct ip_prefix router = node_net_router(node, own);

		if (router.bits &&
			ip_set_has(&(struct ip_set){&subnet, 1}, ip_of(&of_pod->local)) &&
			(ip_prefix_is_link_local(&router) ||
				ip_prefix_has(&of_pod->local, &router)))
			return router;
	}
	return (struct ip_prefix){};
}

static struct ip_prefix find_router(const struct node_net *node, const struct pod_routing *pod,
	const struct claimed_link *link)
{
	struct ip_prefix router = default_gateway(pod, link, false);
	bool has_address = false;

	if (!config_has_addresses(link->config) || config_refuses_routes(link->config))
		return (struct ip_prefix){};
	if (!router.bits)
		router = ip_prefix_from(config_router(link->config, pod->v6));
	if (!router.bits)
		router = default_gateway(pod, link, true);
	LIST_FOR_EACH (const struct link_address, a, &link->addresses)
		if (!router.bits && takes_requests(pod, a))
			router = router_of_node(node, a);
	LIST_FOR_EACH (const struct link_address, a, &link->addresses) {
		if (ip_address_equal(&a->local, &router)) /* the pod is the router */
			return (struct ip_prefix){};
		has_address |= takes_requests(pod, a);
	}
	return has_address ? router : (struct ip_prefix){};
}

struct ip_prefix link_router_advertised(
	const struct pod_routing *pod, const struct claimed_link *link)
{
	return default_gateway(pod, link, true);
}

struct link_route link_router_route(const struct link_cluster *cluster,
	const struct pod_routing *pod, const struct claimed_link *link)
{
	struct link_route route = {.destination.bits = pod->v6 ? 128 : 32,
		.table = ANSWER_TABLES + (uint32_t)link->info->ifindex,
		.metric = ANSWER_METRIC,
		.type = RTN_UNICAST,
		.ifindex = link->info->ifindex};

	if (link->info->up && !config_interface(link->config)->vrf)
		route.gateway = find_router(cluster->node, pod, link);
	route.on_link = !ip_prefix_is_link_local(&route.gateway);
	LIST_FOR_EACH (const struct link_route, other, &pod->routes) {
		if (!is_route_of(pod, link, other) || other->table != RT_TABLE_MAIN)
			continue;
		if (!other->gateway.bits && ip_prefix_has(&other->destination, &route.gateway))
			route.on_link = false;
		if (ip_prefix_is_default(&other->destination))
			memcpy(route.metrics, other->metrics, sizeof(route.metrics));
	}
	return route;
}

int link_router_read(struct nl *nl, const struct node_net *node,
	const struct claimed_link *link, bool v6, struct link_router *ret, struct err *err)
{
	const struct interface_options *options = config_interface(link->config);
	struct pod_routing pod = {.nl = nl, .v6 = v6};
	struct ip_prefix advertised;
	int rc = 0;

	if (options->vrf) /* pod_routes.h leaves such a link out */
		link_routes_describe(
			link->info->ifindex, link->config, NULL, &link->addresses, &pod.routes);
	else
		rc = pod_routes_add_link(&pod, link, err);
	ret->address = find_router(node, &pod, link);
	advertised = default_gateway(&pod, link, true);
	ret->is_from_pod = options->addressing.v == ADDRESSING_INHERIT ||
			   (!config_router(link->config, v6) &&
				   ip_address_equal(&ret->address, &advertised));
	route_list_fini(&pod.routes);
	return rc;
}
