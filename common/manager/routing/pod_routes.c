/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/routing/pod_routes.h"

#include <linux/if_addr.h>
#include <sys/socket.h>

#include "common/manager/origin/link_net.h"
#include "common/manager/routing/link_routes.h"
#include "common/manager/routing/link_rules.h"
#include "common/manager/routing/preferred_route.h"

#define IPV6_SUBNET_METRIC 256 /* IP6_RT_PRIO_ADDRCONF, include/net/ip6_route.h */

static int family_of(const struct pod_routing *pod)
{
	return pod->v6 ? AF_INET6 : AF_INET;
}

/* --- what netclaim has planned earlier ---------------------------------------------------- */

static bool is_planned(const void *ctx UNUSED, const struct link_route *route)
{
	return route_is_planned(route);
}

[[nodiscard]] static int read_planned_table(
	const struct pod_routing *pod, uint32_t table, struct route_list *to, struct err *err)
{
	const struct route_filter filter = {
		family_of(pod), .table = table, .proto = CLUSTER_PROTO, .match = is_planned};

	return nl_route_find(pod->nl, &filter, to, err);
}

int pod_routes_read_planned(const struct pod_routing *pod, bool in_any_table,
	struct route_list *to, struct err *err)
{
	if (in_any_table)
		return read_planned_table(pod, 0, to, err);
	LIST_FOR_EACH (const struct link_info, link, &pod->marked)
		if (read_planned_table(pod, ANSWER_TABLES + (uint32_t)link->ifindex, to, err) <
			0)
			return -1;
	return read_planned_table(pod, CLUSTER_TABLE, to, err) < 0
		       ? -1
		       : read_planned_table(pod, SERVICES_TABLE, to, err);
}

/* --- a claimed link ----------------------------------------------------------------------- */

/* Whether the kernel or a network's configuration has added the route, and not a routing daemon. */
static bool is_configured(const struct link_route *route)
{
	return route->proto <= RTPROT_STATIC || route->proto == RTPROT_RA ||
	       route->proto == RTPROT_DHCP;
}

static bool is_inherited(const void *ctx UNUSED, const struct link_route *route)
{
	return is_configured(route) && !route_is_of_the_kernel(route);
}

/* An advertised prefix has the protocol of the kernel. */
static bool is_advertised(const void *ctx UNUSED, const struct link_route *route)
{
	return route->proto == RTPROT_RA || route->proto == RTPROT_KERNEL;
}

/* As the kernel does for an address. Of several addresses in one subnet, the first one is the source. */
static void add_subnet_route(struct pod_routing *pod, int ifindex, const struct link_address *a)
{
	struct link_route route = {
		.destination = ip_prefix_subnet(a->peer.bits ? &a->peer : &a->local),
		.table = RT_TABLE_MAIN,
		.metric = a->metric || !pod->v6 ? a->metric : IPV6_SUBNET_METRIC,
		.scope = pod->v6 ? RT_SCOPE_UNIVERSE : RT_SCOPE_LINK,
		.proto = RTPROT_KERNEL,
		.type = RTN_UNICAST,
		.ifindex = ifindex,
	};

	if (!pod->v6)
		route.source = ip_prefix_host(&a->local);
	if (a->peer.bits || a->local.length < a->local.bits)
		LIST_ADD(&pod->routes, route);
}

int pod_routes_add_link(
	struct pod_routing *pod, const struct claimed_link *link, struct err *err)
{
	const struct interface_options *options = config_interface(link->config);
	const bool has_routers = pod->v6 && !config_refuses_advertisements(link->config);
	struct route_filter filter = {
		family_of(pod), link->info->ifindex, RT_TABLE_MAIN, .match = is_advertised};

	if (!link->info->up || options->vrf)
		return 0;
	/* an advertised prefix need not be on the link, so its route is read from the kernel below */
	LIST_FOR_EACH (const struct link_address, a, &link->addresses)
		if (ip_prefix_is_v6(&a->local) == pod->v6 &&
			!(a->flags & IFA_F_NOPREFIXROUTE) && !(has_routers && a->is_temporary))
			add_subnet_route(pod, link->info->ifindex, a);
	if (has_routers && nl_route_find(pod->nl, &filter, &pod->routes, err) < 0)
		return -1;
	link_routes_describe(link->info->ifindex, link->config, link->origin, &link->addresses,
		&pod->routes);
	if (link->origin || options->addressing.v != ADDRESSING_INHERIT)
		return 0;
	filter.table = options->source_routing_only.v ? SOURCE_TABLES + (uint32_t)filter.ifindex
						      : RT_TABLE_MAIN;
	filter.match = is_inherited;
	return nl_route_find(pod->nl, &filter, &pod->routes, err);
}

/* --- the pod's own network ---------------------------------------------------------------- */

static bool is_unclaimed(const void *pod_routing, const struct link_route *route)
{
	const struct pod_routing *pod = pod_routing;

	LIST_FOR_EACH (const struct link_info, claimed, &pod->marked)
		if (claimed->ifindex == route->ifindex)
			return false;
	return ip_prefix_is_default(&route->destination) ||
	       (is_configured(route) && route->destination.length > 1);
}

static bool is_unclaimed_default(const void *pod, const struct link_route *route)
{
	return ip_prefix_is_default(&route->destination) && is_unclaimed(pod, route);
}

/* Without a default route the pod has no network of its own in this family. */
[[nodiscard]] static int read_main_table(struct pod_routing *pod, struct err *err)
{
	struct route_filter filter = {family_of(pod), .table = RT_TABLE_MAIN,
		.match = is_unclaimed_default, .ctx = pod};
	cleanup_route_list struct route_list defaults = {};

	if (nl_route_find(pod->nl, &filter, &defaults, err) < 0)
		return -1;
	filter.match = is_unclaimed;
	if (defaults.n > 0 && nl_route_find(pod->nl, &filter, &pod->routes, err) < 0)
		return -1;
	LIST_FOR_EACH (struct link_route, route, &pod->routes)
		if (ip_prefix_is_default(&route->destination) && is_unclaimed(pod, route))
			route->metric = metric_before_demotion(route->metric);
	return 0;
}

int pod_routes_add_own(struct pod_routing *pod, const struct route_list *planned,
	bool are_needed, struct err *err)
{
	bool is_complete = false;

	LIST_FOR_EACH (const struct link_route, route, planned) {
		struct link_route copy = *route;

		if (route->table != CLUSTER_TABLE)
			continue;
		if (ip_prefix_is_default(&route->destination)) {
			is_complete = true;
			copy.metric -= copy.metric >= OWN_TABLE_METRIC ? OWN_TABLE_METRIC : 0;
		}
		(void)nl_route_follow_original(pod->nl, &copy);
		LIST_ADD(&pod->routes, copy);
	}
	return is_complete || !are_needed ? 0 : read_main_table(pod, err);
}
