/* SPDX-License-Identifier: Apache-2.0 */
#include <inttypes.h>
#include <linux/rtnetlink.h>
#include <string.h>

#include "common/record/json_member.h"
#include "statctl/diagnosis/device_diagnosis.h"

#define PEER(d) ip_address_text(&(d)->peer->address).s

static void drops(struct check *check)
{
	check->drops_connection = true;
}

static bool has_bad_check(const struct diagnosis *d, const char *name)
{
	LIST_FOR_EACH (const struct check, check, &d->report->checks)
		if (check->result == CHECK_BAD && str_equal(check->name, name))
			return true;
	return false;
}

/* A route that is wrong because the pod lacks an address or one of netclaim's routes has the cure of that fault. */
static const char *unless_explained(const struct diagnosis *d, const char *cure)
{
	return has_bad_check(d, "address") || has_bad_check(d, "lease") ||
			       has_bad_check(d, "routing")
		       ? NULL
		       : cure;
}

static bool is_plain(const struct diagnosis *d)
{
	return config_interface(d->row->config)->plain.v;
}

/* --- the network's subnet and family ------------------------------------------------------ */

static bool is_in_subnet(const struct diagnosis *d)
{
	for (size_t i = 0; i < d->found.addresses.n; i++) {
		const struct ip_prefix own = ip_prefix_from(d->found.addresses.v[i]);

		if (ip_prefix_has(&own, &d->peer->address))
			return true;
	}
	return false;
}

static bool has_family(const struct diagnosis *d)
{
	for (size_t i = 0; i < d->found.addresses.n; i++)
		if (ip_prefix_from(d->found.addresses.v[i]).bits == d->peer->address.bits)
			return true;
	return false;
}

static void blame_family(const struct diagnosis *d)
{
	const bool is_for_mtu =
		has_bad_check(d, "mtu") || problem_find(d->row, PROBLEM_IMPAIRED);

	drops(report_bad(d->report, "route",
		is_for_mtu
			? NULL
			: unless_explained(d,
				  "give the network a subnet of that family, and delete the pod"),
		"the interface has no %s address",
		ip_prefix_is_v6(&d->peer->address) ? "IPv6" : "IPv4"));
}

/* The peer is another host of the parent's LAN, and the pod has neither that subnet nor a router. */
static bool is_in_other_subnet(const struct diagnosis *d)
{
	const struct ip_prefix of_node = ip_prefix_from(d->found.other_subnet);

	return of_node.bits && ip_prefix_has(&of_node, &d->peer->address) &&
	       !d->found.is_node.v && !d->found.router_answers.v && !d->found.route_is_own.v;
}

static void blame_subnet(const struct diagnosis *d)
{
	report_bad(d->report, "route",
		"if the pod should be a host of that LAN, correct the network's subnet and delete the pod",
		"%s is in the subnet %s of the parent's LAN, but the pod's address is not, so this interface does not carry their packets",
		PEER(d), d->found.other_subnet);
}

/* --- the way of the pod's packets --------------------------------------------------------- */

/* As in "by eth0 via 10.0.0.1 (table 100)". The caller frees it. */
static char *describe_way(const struct way *way)
{
	struct buf text = BUF_INIT;

	buf_printf(&text, "by %s", way->link);
	if (way->gateway)
		buf_printf(&text, " via %s", way->gateway);
	if (way->table.v != RT_TABLE_MAIN)
		buf_printf(&text, " (table %" PRId64 ")", way->table.v);
	return buf_take(&text);
}

/* A changed interface may be the reason why its next hop does not answer. Unless the router answers, the wire may be the
 * reason, too. The caller frees the result, which may be NULL. */
static char *cure_of_silence(const struct diagnosis *d, const struct way *way)
{
	const struct silence_facts facts = silence_facts_of(d, PEER(d), false);
	cleanup_free char *of_wire = silence_format_cures(silence_find_causes(&facts));
	const char *of_host = "check that this host is switched on, and in the pod's VLAN";

	if (has_difference(d, PART_LINK))
		return NULL;
	if (way->gateway)
		of_host =
			"that address is the gateway of the pod's route. Check that it is switched on, or correct the route in the network or in the program that has added it";
	else if (d->found.other_subnet && !d->found.router_answers.v)
		of_host =
			"check the network's subnet, which is not the node's, and that this host is switched on";
	return d->found.router_answers.v ? xstrdup(of_host)
					 : xasprintf("%s. Or %s", of_host, of_wire);
}

/* what: the packets, as the subject of a sentence. The router has a check of its own. */
static void check_own_way(const struct diagnosis *d, const struct way *way, const char *what)
{
	const bool is_by_router = way->gateway && str_equal(way->gateway, d->found.router);
	cleanup_free char *by = describe_way(way), *cure = cure_of_silence(d, way);

	if (d->found.lacks_uplink.v && !d->found.is_node.v && !d->is_peer_on_node)
		report_bad(d->report, "route", ADVICE_UPLINK,
			LACKS_UPLINK ", so no packet reaches %s", PEER(d));
	else if (way->next_hop.v == HOP_STATIC && !is_by_router && !d->found.is_node.v &&
		 !d->found.is_local_pod.v)
		report_unchecked(d->report, "route",
			"%s %s leave %s, but the pod has a static neighbor entry for the next hop. Compare that entry with the next hop's MAC address",
			what, PEER(d), by);
	else if (way->next_hop.v == HOP_SILENT && !is_by_router)
		report_bad(d->report, "route", cure,
			"the pod has looked for %s by ARP or neighbor discovery, and no host has answered",
			way->gateway ? way->gateway : PEER(d));
	else if (way->gateway && !is_by_router && way->next_hop.v != HOP_ANSWERS)
		report_unchecked(d->report, "route",
			"%s %s leave %s, but diagnose asks no other gateway than the network's router",
			what, PEER(d), by);
	else
		report_good(d->report, "route", "%s %s leave %s", what, PEER(d), by);
}

static void check_way_in(const struct diagnosis *d)
{
	const struct way *in = d->found.ways->in;

	if (in && in->refusal)
		drops(report_bad(d->report, "route",
			unless_explained(d,
				"correct the routes, rules or rp_filter that a program in the pod has set"),
			"the pod discards the packets from %s that arrive on %s, because %s",
			PEER(d), in->link, in->refusal));
}

/* --- the peer calls the pod --------------------------------------------------------------- */

/* hostAccess can change while the pod runs, so it is read from the offered device, not from the allocation. */
static bool is_hidden_from_node(const struct diagnosis *d)
{
	json_auto_t *prepared = packed_open(d->row->prepared_device);
	json_auto_t *offered = d->device ? packed_open(d->device->dev) : NULL;

	return str_equal(d->row->manager, "macvlan") &&
	       !str_equal(text_at(prepared, "Type"), "vlan") &&
	       !alloc_row_is_on_bridge(d->row) &&
	       !json_is_true(json_object_get(offered, "HostAccess"));
}

/* Returns whether it has found that the node cannot reach the pod. */
static bool blame_host_access(const struct diagnosis *d)
{
	const char *no_access =
		d->row->lacks_host_route.v ? problem_text(d->row, PROBLEM_INCOMPLETE) : NULL;

	if (!d->found.is_node.v && !d->found.is_local_pod.v)
		return false;
	if (no_access) /* check_problems() gives the cure */
		report_bad(d->report, "route", NULL, "the node has no route to the pod: %s",
			no_access);
	else if (is_hidden_from_node(d))
		report_bad(d->report, "route",
			is_plain(d)
				? "set hostAccess: true in a macvlan network, or remove interface.plain and call the pod's cluster address"
				: "set hostAccess: true in a macvlan network, or call the pod's cluster address",
			"%s is %s, which cannot reach a macvlan or ipvlan on the node's interface",
			PEER(d),
			d->found.is_node.v ? "the pod's own node" : "a pod of the same node");
	return no_access || is_hidden_from_node(d);
}

static const char *cure_of_missing_router(const struct diagnosis *d)
{
	if (config_refuses_routes(d->row->config))
		return "remove 'routes: []' from the network or the claim, and delete the pod";
	/* found.router is of the other family */
	if (d->found.router || !d->pool || !d->pool->settings)
		return "list the router of the pod's subnet in gateways of the network or pool, which takes one router of each IP family in place of gateway";
	if (config_has_origin(d->row->config, ORIGIN_RANGE))
		return "set the network's gateway to the router of the pod's subnet; with several subnets, set gateway in the pod's range";
	return "set the network's gateway to the router of the pod's subnet";
}

/* The answer of a UDP server that listens on all addresses may take the way of an unbound socket instead. */
static void blame_stray_answers(const struct diagnosis *d, const struct way *out)
{
	const struct way *unbound = d->found.ways->unbound;
	const bool has_router = ip_prefix_from(d->found.router).bits == d->peer->address.bits;
	const bool lacks_route =
		!is_in_subnet(d) && (out->refusal || out->role.v == ROLE_CLUSTER);
	cleanup_free char *by = out->refusal ? NULL : describe_way(out);

	if (is_in_other_subnet(d))
		blame_subnet(d);
	else if (lacks_route && is_plain(d))
		report_bad(d->report, "route",
			unless_explained(d,
				"add the client's subnet to the network, as in routes: [{destination: SUBNET, gateway: ROUTER}], or remove interface.plain"),
			"%s is in another subnet, and with interface.plain the pod has no routing rule that sends the answers by %s",
			PEER(d), d->row->pod_if_name);
	else if (lacks_route && !has_router)
		report_bad(d->report, "route", unless_explained(d, cure_of_missing_router(d)),
			"%s is in another subnet, and the network has no router for the answers",
			PEER(d));
	else if (out->refusal)
		report_bad(d->report, "route",
			unless_explained(d,
				"remove that route or rule in the pod, or exempt the client from it"),
			"the pod %s to %s, so it cannot answer", out->refusal, PEER(d))
			->drops_connection = !unbound || unbound->refusal;
	else
		report_bad(d->report, "route",
			unless_explained(d,
				"exclude the client's subnet from that route in the program that has added it, such as a VPN client"),
			"answers to %s leave %s instead of by %s, where its requests arrive",
			PEER(d), by, d->row->pod_if_name);
}

static void check_inbound_route(const struct diagnosis *d)
{
	const struct connection_ways *w = d->found.ways;
	const bool is_of_cluster = d->found.is_node.v || d->found.is_local_pod.v ||
				   (w->is_in_cluster.v && !is_in_subnet(d));

	if (blame_host_access(d))
		return;
	if (w->out->link && w->out->role.v == ROLE_LOCAL) {
		report_unchecked(d->report, "route",
			"%s is the pod's own address; name the client instead", PEER(d));
		return;
	}
	if (w->out->link && w->out->role.v == ROLE_OWN)
		check_own_way(d, w->out, "answers to");
	else if (w->out->link && (w->out->role.v == ROLE_CLAIMED ||
					 (w->out->role.v == ROLE_CLUSTER && is_of_cluster)))
		report_unchecked(d->report, "route",
			"answers to %s leave by %s, and whether that network delivers them is unknown",
			PEER(d), w->out->link);
	else
		blame_stray_answers(d, w->out);
	check_way_in(d);
	if (is_of_cluster && !d->found.is_node.v)
		report_unchecked(d->report, "route",
			"%s is in the cluster's network, which may give its requests the address of a node",
			PEER(d));
	if (w->unbound && w->unbound->refusal && w->out->link &&
		!(d->found.netns && d->found.netns->listener.v == LISTENER_BOUND))
		report_bad(d->report, "route",
			"bind the server to this interface's address, or give the pod a route to the client",
			"the pod %s to %s for a socket without an address, so a UDP server that listens on all addresses may be unable to answer",
			w->unbound->refusal, PEER(d));
}

/* --- the pod calls the peer --------------------------------------------------------------- */

/* The cluster and the default route stay on the pod's first interface, so that is no fault. */
static void show_other_way(const struct diagnosis *d, const struct connection_ways *w)
{
	cleanup_free char *by = describe_way(w->out);
	const char *why =
		". That is right for the cluster and the internet. For a host behind this network's router, add routes: [{destination: SUBNET, viaRouter: true}]";

	if (w->is_group.v)
		why = ". Hosts of this network get them only if the program chooses the interface, or if the network has discovery: true";
	else if (w->out->role.v == ROLE_ADDED)
		why = ". A program in the pod, such as a VPN client, has added that other interface, and where it leads is unknown";
	else if (d->found.is_node.v || d->found.is_local_pod.v)
		why = ", through the cluster's network";
	else if (w->is_in_cluster.v)
		why = ", through the cluster's network. If the address is a ClusterIP, Cilium may translate it to an endpoint first";
	else if (is_in_subnet(d))
		why = ". That is right for an address of the cluster, as of a load balancer, and with sourceRoutingOnly";
	report_unchecked(d->report, "route",
		"packets to %s leave %s, and not by this interface%s", PEER(d), by, why);
}

/* The node may also have an address on a second adapter in the same LAN, and then answers there. */
static bool is_cut_off_from_node(const struct diagnosis *d, const struct way *out)
{
	return is_plain(d) && d->found.is_node.v && is_hidden_from_node(d) &&
	       out->role.v == ROLE_OWN && !out->gateway && out->next_hop.v != HOP_ANSWERS;
}

/* An IPv6 socket keeps the route that it has got without a source for a while, so a refusal there is not certain. */
static void check_outbound_route(const struct diagnosis *d)
{
	const struct connection_ways *w = d->found.ways;

	if (w->out->refusal && !has_family(d))
		blame_family(d);
	else if (is_in_other_subnet(d))
		blame_subnet(d);
	else if (w->out->refusal)
		report_bad(d->report, "route",
			unless_explained(d,
				"add a route to the network, as in routes: [{destination: SUBNET, viaRouter: true}]. If a program in the pod blocks the destination, as a VPN's kill switch does, exempt the destination there"),
			"the pod %s to %s", w->out->refusal, PEER(d))
			->drops_connection = !ip_prefix_is_v6(&d->peer->address);
	else if (w->out->role.v == ROLE_LOCAL)
		report_good(d->report, "route", "%s is the pod's own address", PEER(d));
	else if (is_cut_off_from_node(d, w->out))
		report_bad(d->report, "route",
			"set hostAccess: true in a macvlan network, or remove interface.plain",
			"%s is the pod's own node. With interface.plain its packets leave by %s, and a macvlan or ipvlan cannot reach its parent",
			PEER(d), d->row->pod_if_name);
	else if (w->out->role.v == ROLE_OWN && w->out->gateway && w->is_in_cluster.v)
		report_unchecked(d->report, "route",
			"%s is an address of the cluster, but packets to it leave by %s through %s. If the pod has set its own default route, it needs a route to the cluster through eth0",
			PEER(d), d->row->pod_if_name, w->out->gateway);
	else if (w->out->role.v == ROLE_OWN)
		check_own_way(d, w->out, "packets to");
	else
		show_other_way(d, w);
	check_way_in(d);
}

/* --- filters ------------------------------------------------------------------------------ */

static bool has_filter_of_pool(const struct diagnosis *d)
{
	if (d->pool)
		return packet_filter_field(&d->pool->packets) != NULL;
	return d->row->filter && d->row->filter->rules.v > 1;
}

/* netnsd numbers the chains of the filters: ingress-1 is the pool's if that has a filter, and otherwise the claim's. */
static void blame_own_filter(
	const struct diagnosis *d, const struct firewall_verdict *v, const char *connection)
{
	const bool is_of_pool = has_filter_of_pool(d) && str_has_suffix(v->chain, "-1"),
		   is_ingress = v->cause.v == DROP_INGRESS;
	const char *cure =
		is_ingress ? "add a rule for this connection to the list ingress of the network"
			   : "add a rule for this connection to the list egress of the network";

	if (!is_of_pool)
		cure = "add a rule for this connection to the parameters in the ResourceClaimTemplate, and create the pod again";
	else if (!d->pool)
		cure = "that network was removed or renamed, and a running pod keeps its filter. Delete the pod, or restore the network and add a rule to it";
	drops(report_bad(d->report, "filter", cure,
		"netclaim's filter drops connections %s: no rule in %s of %s allows them",
		connection, drop_cause_names[v->cause.v],
		is_of_pool ? d->pool_title.s : "the claim"));
}

/* The caller frees the result. */
static char *describe_rule(const struct firewall_verdict *v)
{
	if (!v->handle.set)
		return xasprintf("the policy of the chain %s in the nftables table '%s'",
			v->chain, v->table);
	return xasprintf("the rule with the handle %" PRId64
			 " in the chain %s of the nftables table '%s'",
		v->handle.v, v->chain, v->table);
}

static void blame_firewall(
	const struct diagnosis *d, const struct firewall_verdict *v, const char *connection)
{
	const bool is_netclaims = v->cause.set && !has_difference(d, PART_NFTABLES);
	const char *cure =
		strstr(v->table, " netclaim") && has_difference(d, PART_NFTABLES)
			? NULL
			: "allow them in the pod's firewall; 'nft -a list ruleset' in the pod shows the handles";
	cleanup_free char *rule = describe_rule(v);

	if (is_netclaims && v->cause.v <= DROP_EGRESS)
		blame_own_filter(d, v, connection);
	else if (is_netclaims)
		report_bad(d->report, "filter",
			has_difference(d, PART_LINK)
				? NULL
				: "set antiSpoofing: false in the network, if the pod is a DHCP server or has to send from another address",
			"antiSpoofing drops the pod's packets of connections %s", connection)
			->drops_connection = v->packet.v != PACKET_NEIGHBOR;
	else if (v->packet.v == PACKET_NEIGHBOR)
		report_bad(d->report, "filter", cure,
			"%s drops packets of %s, which connections %s need", rule,
			ip_prefix_is_v6(&d->peer->address) ? "neighbor discovery (ICMPv6)"
							   : "ARP",
			connection);
	else
		drops(report_bad(d->report, "filter", cure, "%s drops the %s of connections %s",
			rule, v->packet.v == PACKET_ANSWER ? "answers" : "requests",
			connection));
}

static void check_firewall(const struct diagnosis *d)
{
	const struct netns_findings *n = d->found.netns;
	const struct firewall_verdict *v = n ? n->firewall : NULL;
	cleanup_free char *connection = diagnosed_peer_describe(d->peer);
	cleanup_free char *rule = v && v->chain ? describe_rule(v) : NULL;

	if (!v)
		report_unchecked(d->report, "filter", "%s",
			!n || n->unread_ruleset ? "the pod's nftables could not be read"
						: "the connection has no route");
	else if (v->fate.v == FATE_DROPPED)
		blame_firewall(d, v, connection);
	else if (v->fate.v == FATE_PASSES)
		report_good(d->report, "filter",
			"the pod's nftables allow connections %s, and their answers",
			connection);
	else if (!d->peer->port)
		report_unchecked(d->report, "filter",
			"the pod's nftables may allow only some connections %s; name a port",
			connection);
	else
		report_unchecked(d->report, "filter",
			"%s has an expression '%s', whose effect on this connection is unknown",
			rule ? rule : "a rule", v->doubt ? v->doubt : "?");
	if (n && n->has_legacy_tables.v)
		report_unchecked(d->report, "filter",
			"the pod also uses iptables-legacy; run 'iptables-legacy-save' there");
	if (d->found.has_xdp.v)
		report_unchecked(d->report, "filter",
			"the interface has an XDP program, which may drop packets");
}

static void check_filter_without_peer(const struct diagnosis *d)
{
	const struct packet_filter *filters[] = {d->pool ? &d->pool->packets : NULL,
		d->row->config ? &d->row->config->packets : NULL};

	for (size_t i = 0; i < ARRAY_SIZE(filters); i++)
		if (filters[i] && filters[i]->egress.v && filters[i]->ingress.v &&
			filters[i]->egress.n + filters[i]->ingress.n == 0)
			report_bad(d->report, "filter", "add rules to its ingress or egress",
				"netclaim's filter of %s allows no connection at all",
				i ? "the claim" : d->pool_title.s);
	if (d->row->filter && !has_bad_check(d, "filter"))
		report_unchecked(d->report, "filter",
			"the interface has a filter, but no connection was named");
}

/* --- the server --------------------------------------------------------------------------- */

/* NAT in the pod may lead a connection to another socket. It makes the filter's verdict uncertain. */
static void check_server(const struct diagnosis *d)
{
	const struct netns_findings *n = d->found.netns;
	const bool may_translate = !n || !n->firewall ||
				   n->firewall->fate.v == FATE_UNCERTAIN ||
				   n->has_legacy_tables.v;
	cleanup_free char *port = xasprintf(
		"%s port %" PRId64, transport_names[d->peer->transport], d->peer->port);
	const char *called = d->found.ways->address;

	if (!n || !n->listener.set)
		report_unchecked(
			d->report, "server", "the kernel has not listed the pod's sockets");
	else if (n->listener.v >= LISTENER_BOUND)
		report_good(d->report, "server", "a program listens on %s", port);
	else if (n->listener.v == LISTENER_NONE)
		report_unchecked(d->report, "server",
			"no program in the pod listens on %s at the moment", port);
	else if (may_translate || config_interface(d->row->config)->vrf)
		report_unchecked(d->report, "server", "a program listens on %s, but not on %s",
			port, called);
	else
		report_bad(d->report, "server",
			"have the program listen on all addresses, such as 0.0.0.0 or ::",
			"a program in the pod listens on %s of %s, but not of %s", port,
			n->listener_address ? n->listener_address : "another interface",
			called);
}

/* --- the connection ----------------------------------------------------------------------- */

void check_connection(const struct diagnosis *d)
{
	const struct connection_ways *w = d->found.ways;

	if (!d->peer->address.bits) {
		check_filter_without_peer(d);
	} else if (!d->shows_connection) {
		return;
	} else if (!w) {
		blame_family(d);
	} else if (w->is_service.v && !d->peer->is_client) {
		report_unchecked(d->report, "route",
			"%s is the ClusterIP of a Service. A pod network such as Cilium may translate it before the pod's routes and filter see it, so run diagnose with the address of the Service's endpoint, too",
			PEER(d));
	} else {
		(d->peer->is_client ? check_inbound_route : check_outbound_route)(d);
		check_firewall(d);
		if (d->peer->is_client && d->peer->port)
			check_server(d);
	}
}
