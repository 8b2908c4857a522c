/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The lookups are those that the kernel makes for real sockets. connect(2) looks up a route without a source, and then
 * again with the source that this route has given it. A server answers from the address that was called. An arriving
 * packet is looked up with its link, which also applies rp_filter.
 */
#include "common/manager/checks/link_ways.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>

#include "common/manager/origin/link_mark.h"
#include "common/manager/routing/cluster_plan.h"
#include "common/netdev/links/nl_neighbor.h"
#include "common/netdev/links/nl_route.h"

static struct rec_bool flag(bool value)
{
	return (struct rec_bool){value, true};
}

static char *address_or_null(const struct ip_prefix *ip)
{
	return ip->bits ? xstrdup(ip_address_text(ip).s) : NULL;
}

/* --- who the peer is ---------------------------------------------------------------------- */

/* Whether an address is that of another pod of this node. own: the pod's address in the cluster. With Cilium and flannel,
 * the node has one route for all its pods. With Calico it has a route to each, by a link that leads into the pod. */
static bool is_local_pod(
	struct nl *host, const struct ip_prefix *address, const struct ip_prefix *own)
{
	cleanup_link_info struct link_info link = {};
	struct link_route route, to_own;
	struct err ignored;

	if (!own->bits || !nl_route_match(host, address, &route) || route.type != RTN_UNICAST ||
		!nl_route_match(host, own, &to_own))
		return false;
	if (to_own.destination.length < own->bits)
		return to_own.destination.length > DEFAULT_ROUTE_MAX_LEN &&
		       ip_prefix_equal(&route.destination, &to_own.destination);
	return route.destination.length == address->bits && !route.gateway.bits &&
	       nl_link_get_by_index(host, route.ifindex, &link, &ignored) == 0 &&
	       link.far_lower;
}

/* own: the pod's address in the cluster; may be none. */
static bool is_in_cluster(const struct device_attach *description,
	const struct ip_prefix *address, struct ip_prefix own)
{
	for (size_t i = 0; description && i < description->cluster_subnets.n; i++) {
		const struct ip_prefix subnet =
			ip_prefix_from(description->cluster_subnets.v[i]);

		if (ip_prefix_has(&subnet, address))
			return true;
	}
	own.length = ip_prefix_is_v6(&own) ? GUESSED_LENGTH_IPV6 : GUESSED_LENGTH_IPV4;
	return description && description->guess_pods.v && ip_prefix_has(&own, address);
}

/* --- one direction ------------------------------------------------------------------------ */

static enum link_role role_of(const struct link_info *link, const struct link_info *inspected)
{
	if (link->ifindex == inspected->ifindex)
		return ROLE_OWN;
	if (link->ifindex == LOOPBACK_INDEX)
		return ROLE_LOCAL;
	if (link_is_marked(link))
		return ROLE_CLAIMED;
	return link->far_lower ? ROLE_CLUSTER : ROLE_ADDED;
}

static void way_set_link(
	struct way *way, const struct link_info *link, const struct link_info *inspected)
{
	way->link = xstrdup(link->name);
	str_sanitize(way->link);
	way->mac = *link->mac ? xstrdup(link->mac) : NULL;
	way->ifindex = (struct rec_int){link->ifindex, true};
	way->role.v = role_of(link, inspected);
	way->role.set = true;
}

static enum hop_state state_of(const struct neighbor_entry *entry)
{
	if (entry->is_static)
		return HOP_STATIC;
	if (entry->is_reachable)
		return HOP_ANSWERS;
	return entry->exists && !*entry->mac ? HOP_SILENT : HOP_UNKNOWN;
}

/* The errors of the types of routes and rules: fib_props[], net/ipv4/fib_semantics.c. */
static const char *refusal_of_sending(int sys)
{
	switch (sys) {
	case ENETUNREACH: return "has no route";
	case EHOSTUNREACH: return "has an unreachable route";
	case EACCES: return "has a prohibit route or rule";
	case EINVAL: return "has a blackhole route or rule";
	default: return NULL;
	}
}

/* *route is zeroed if the kernel refuses the packet. */
[[nodiscard]] static int find_way_out(const struct link_inspection *k,
	const struct link_info *inspected, const struct route_question *packet,
	struct link_route *route, struct way **ret, struct err *err)
{
	cleanup_link_info struct link_info link = {};
	struct way *way = *ret = xcalloc(1, sizeof(*way));
	struct neighbor_entry entry;

	if (nl_route_ask(k->pod, packet, route, err) < 0) {
		way->refusal = xstrdup_opt(refusal_of_sending(err->sys));
		return way->refusal ? 0 : err_wrap(err, "looking up the route");
	}
	if (nl_link_get_by_index(k->pod,
		    route->type == RTN_LOCAL ? LOOPBACK_INDEX : route->ifindex, &link,
		    err) < 0 ||
		nl_neighbor_get(k->pod, link.ifindex,
			route->gateway.bits ? &route->gateway : &packet->destination, &entry,
			err) < 0)
		return -1;
	way_set_link(way, &link, inspected);
	way->gateway = address_or_null(&route->gateway);
	way->table = (struct rec_int){route->table, true};
	way->next_hop.v = state_of(&entry);
	way->next_hop.set = true;
	return 0;
}

/* For the packet in the other direction, which arrives by this link. */
[[nodiscard]] static int find_way_in(const struct link_inspection *k,
	const struct link_info *inspected, int ifindex, const struct route_question *sent,
	struct way **ret, struct err *err)
{
	const struct route_question packet = {sent->source, sent->destination,
		.incoming = ifindex, .protocol = sent->protocol, .source_port = sent->port,
		.port = sent->source_port};
	cleanup_link_info struct link_info link = {};
	struct way *way = *ret = xcalloc(1, sizeof(*way));
	struct link_route route;
	struct err why;

	if (nl_link_get_by_index(k->pod, ifindex, &link, err) < 0)
		return -1;
	way_set_link(way, &link, inspected);
	if (nl_route_ask(k->pod, &packet, &route, &why) == 0)
		way->refusal =
			route.type == RTN_LOCAL
				? NULL
				: xstrdup("its routing does not deliver them to its own address");
	else if (why.sys == EXDEV || why.sys == EINVAL)
		way->refusal = xstrdup(
			"their source is its own address, or fails the reverse path filter (rp_filter)");
	else if (refusal_of_sending(why.sys))
		way->refusal = xstrdup("its routing does not deliver them to its own address");
	else
		return err_set(err, why.kind, "looking up the route of arriving packets: %s",
			why.message);
	return 0;
}

/* --- the connection ----------------------------------------------------------------------- */

/* The address that the peer calls. Those of the allocation come first, then those in the peer's subnet. */
static struct ip_prefix called_address(const struct device_config *config,
	const struct address_list *addresses, const struct ip_prefix *peer)
{
	struct ip_prefix best = {};
	int best_rank = -1;

	LIST_FOR_EACH (const struct link_address, a, addresses) {
		int rank = ip_prefix_has(&a->local, peer);

		if (a->local.bits != peer->bits ||
			(a->scope >= RT_SCOPE_LINK) != ip_prefix_is_link_local(peer))
			continue;
		LIST_FOR_EACH (const struct address_option, option,
			&config_interface(config)->addresses)
			rank |= ip_address_equal(&option->address->prefix, &a->local) << 1;
		if (rank > best_rank)
			best = a->local;
		best_rank = MAX(best_rank, rank);
	}
	return best;
}

/* The packet that the pod sends, without a source. A socket reaches a VRF or a link-local address only if it is bound. */
static struct route_question packet_of(
	const struct link_inspection *k, const struct link_info *link)
{
	static const uint8_t protocols[TRANSPORT_MAX] = {[TRANSPORT_TCP] = IPPROTO_TCP,
		[TRANSPORT_UDP] = IPPROTO_UDP,
		[TRANSPORT_SCTP] = IPPROTO_SCTP};
	const struct connection *c = k->request->connection;
	const uint16_t port = (uint16_t)c->port.v;
	struct route_question packet = {.destination = ip_prefix_from(k->request->destination),
		.protocol = protocols[c->protocol.v],
		.source_port = c->is_inbound.v ? port : EXAMPLE_CLIENT_PORT,
		.port = c->is_inbound.v ? EXAMPLE_CLIENT_PORT : port};

	if (config_interface(k->request->allocation->config)->vrf)
		packet.outgoing = (int)link->master;
	if (ip_prefix_is_link_local(&packet.destination) && packet.destination.bytes[0] != 0xff)
		packet.outgoing = link->ifindex;
	return packet;
}

/* If an IPv6 lookup without a source fails, the kernel repeats it with a source, so only that second one counts. */
static bool has_first_route(
	const struct link_inspection *k, const struct route_question *packet)
{
	struct link_route route;
	struct err none;

	return !ip_prefix_is_v6(&packet->destination) ||
	       nl_route_ask(k->pod, packet, &route, &none) == 0;
}

/* Whether netnsd/tables/answer_marks.c marks this answer, so that the kernel routes it again. */
static bool gets_mark(const struct link_inspection *k, const struct link_info *link,
	const struct ip_prefix *called, const struct route_question *answer)
{
	struct link_route route;
	struct err none;

	return !ip_prefix_has(called, &answer->destination) &&
	       answer->protocol != IPPROTO_SCTP &&
	       nl_route_ask(k->pod, answer, &route, &none) == 0 &&
	       route.ifindex != link->ifindex;
}

[[nodiscard]] static int find_inbound(const struct link_inspection *k,
	const struct link_info *link, const struct ip_prefix *called,
	struct connection_ways *to, struct err *err)
{
	struct route_question packet = packet_of(k, link);
	struct link_route route;

	if (packet.protocol == IPPROTO_UDP && has_first_route(k, &packet) &&
		find_way_out(k, link, &packet, &route, &to->unbound, err) < 0)
		return -1;
	packet.source = ip_prefix_host(called);
	packet.mark = gets_mark(k, link, called, &packet) ? MARK_ANSWER : 0;
	to->address = address_or_null(called);
	if (find_way_out(k, link, &packet, &route, &to->out, err) < 0)
		return -1;
	return find_way_in(k, link, link->ifindex, &packet, &to->in, err);
}

/* In IPv6 the kernel chooses a source even if the first lookup fails: ip6_dst_lookup_tail(), net/ipv6/ip6_output.c. It then
 * looks up the route again. `near` is the link's address, which it most likely chooses. */
[[nodiscard]] static int find_outbound(const struct link_inspection *k,
	const struct link_info *link, const struct ip_prefix *near, struct connection_ways *to,
	struct err *err)
{
	struct route_question packet = packet_of(k, link);
	struct link_route route;
	struct err none;

	if (nl_route_ask(k->pod, &packet, &route, &none) == 0)
		packet.source = route.source;
	else if (ip_prefix_is_v6(near))
		packet.source = ip_prefix_host(near);
	to->address = address_or_null(&packet.source);
	to->is_group = flag(route.type == RTN_BROADCAST || route.type == RTN_MULTICAST);
	if (to->is_group.v) /* a lookup with a source would take the link of that address, whatever the routes say */
		packet.source = (struct ip_prefix){};
	if (find_way_out(k, link, &packet, &route, &to->out, err) < 0)
		return -1;
	if (!packet.source.bits || route.type != RTN_UNICAST)
		return 0;
	return find_way_in(k, link, route.ifindex, &packet, &to->in, err);
}

/* The route of a packet without source, protocol and port. */
[[nodiscard]] static int find_plain_route(const struct link_inspection *k,
	const struct link_info *link, struct ip_prefix *ret_source, struct link_findings *to,
	struct err *err)
{
	const struct route_question packet = {
		.destination = ip_prefix_from(k->request->destination)};
	struct link_route route;
	struct way *way;
	const int rc = find_way_out(k, link, &packet, &route, &way, err);

	if (way->link) {
		to->route_is_own = flag(way->role.v == ROLE_OWN);
		*ret_source = way->role.v == ROLE_CLUSTER ? route.source : (struct ip_prefix){};
		to->is_local_pod = flag(is_local_pod(k->host, &packet.destination, ret_source));
	}
	free(way->link);
	free(way->gateway);
	free(way->mac);
	free(way->refusal);
	free(way);
	return rc;
}

int link_ways_find(const struct link_inspection *k, const struct link_info *link,
	const struct address_list *addresses, struct link_findings *to, struct err *err)
{
	const struct device_read *r = k->request;
	const struct ip_prefix peer = ip_prefix_from(r->destination);
	const struct ip_prefix called = called_address(r->allocation->config, addresses, &peer);
	struct ip_prefix in_cluster = {};

	to->is_node = flag(ip_set_has(&k->node->addresses, ip_of(&peer)));
	if (find_plain_route(k, link, &in_cluster, to, err) < 0)
		return -1;
	if (!r->connection || (r->connection->is_inbound.v && !called.bits))
		return 0;
	to->ways = NEW(struct connection_ways,
		.is_in_cluster = flag(is_in_cluster(r->description, &peer, in_cluster)));
	return r->connection->is_inbound.v ? find_inbound(k, link, &called, to->ways, err)
					   : find_outbound(k, link, &called, to->ways, err);
}
