/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `statctl diagnose`: why a pod has no traffic. Each check prints a line, from the cable up to the filter. A fault
 * of a lower layer explains those above it, so the first one of a device is named as its likely cause.
 */
#include <inttypes.h>
#include <linux/ipv6.h>
#include <stdarg.h>
#include <string.h>

#include "common/record/json_member.h"
#include "statctl/commands/commands.h"
#include "statctl/commands/diagnose_peer.h"
#include "statctl/output/output.h"

/* Of one device. */
struct diagnosis {
	const struct alloc_row *row;
	const struct pool_status *pool;  /* may be NULL */
	const struct device_row *device; /* likewise */
	bool has_dhcp_client;            /* ipam-dhcp is connected */
	const struct diagnosed_peer *peer;
	bool is_peer_on_node; /* a device of this node has the peer's address */
	struct link_findings found;
	bool is_checked; /* found is set */
	char *cause;
	const char *cure;
};

__attribute__((format(printf, 4, 5))) static void blame(
	struct diagnosis *d, const char *label, const char *cure, const char *format, ...)
{
	char text[2 * ERR_MESSAGE_MAX];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	output_field(label, TINT_BAD, "%s", text);
	if (d->cause)
		return;
	d->cause = xstrdup(text);
	d->cure = cure;
}

/* --- the link ----------------------------------------------------------------------------- */

/* Returns whether the other checks make sense. */
static bool check_link(struct diagnosis *d)
{
	const char *fault = problem_text(d->row, PROBLEM_NO_CARRIER);
	const char *failure = problem_text(d->row, PROBLEM_FAILED);

	if (problem_find(d->row, PROBLEM_LOST))
		blame(d, "link",
			"bring its parent or adapter back; netclaim then repairs the pod by itself",
			"the pod has lost the device: %s", problem_text(d->row, PROBLEM_LOST));
	else if (alloc_state(d->row) != ALLOC_ATTACHED)
		blame(d, "link",
			"run 'explain' instead of 'diagnose' to see what the pod waits for",
			"the device is not in the pod%s%s", failure ? ": " : " yet",
			failure ? failure : "");
	else if (!d->found.is_up.set)
		blame(d, "link", "delete the pod",
			"a process in the pod has deleted the interface, or moved it away");
	else if (!d->found.is_up.v && !fault)
		blame(d, "link", "set it up in the pod, or delete the pod",
			"a process in the pod has set the interface down");
	else if (!d->found.has_carrier.v)
		blame(d, "link",
			"check that the node's interface is up, its cable, and its port on the switch",
			"%s", fault ? fault : "the interface has no carrier");
	else if (d->found.is_stp_blocked.v)
		blame(d, "link", ADVICE_STP, STP_BLOCKS);
	else
		output_field("link", TINT_GOOD, "is up and has a carrier");
	return !d->cause;
}

/* Returns the MTU that netclaim has given the link; 0: it is unknown. */
static int64_t given_mtu(const struct alloc_row *row)
{
	const struct rec_int wanted = config_interface(row->config)->mtu;
	const struct learnt *learnt = row->config ? row->config->learnt : NULL;
	const int64_t of_parent = row->view ? row->view->mtu.v : 0;

	if (config_is_member(row->config) || problem_find(row, PROBLEM_OUTDATED))
		return 0;
	if (wanted.set)
		return wanted.v;
	return learnt && learnt->mtu.set ? MIN(learnt->mtu.v, of_parent) : of_parent;
}

static void check_guests(struct diagnosis *d)
{
	if (d->row->filter && alloc_row_is_on_bridge(d->row))
		blame(d, "guests",
			"use a network without ingress, egress and antiSpoofing for guests",
			"the interface is a port of a bridge in the pod, and netclaim drops the frames of that bridge, because its filter cannot examine them");
	else
		output_field("guests", TINT_NONE,
			"the interface is a port of a bridge in the pod; check addresses and routes in the guest");
}

/* --- addresses ---------------------------------------------------------------------------- */

static void check_lease(struct diagnosis *d)
{
	const char *lost = problem_text(d->row, PROBLEM_NO_LEASE);
	const char *problem = lost ? lost : problem_text(d->row, PROBLEM_NOT_RENEWED);
	const struct learnt *learnt = d->row->config ? d->row->config->learnt : NULL;
	const int64_t left_s = learnt && learnt->lease_end.set
				       ? MAX(learnt->lease_end.v - wall_ms() / 1000, 0)
				       : INT32_MAX;

	if (!d->row->leased)
		return;
	if (problem && !d->has_dhcp_client)
		blame(d, "lease",
			"run ipam-dhcp on the node (the chart value ipamDhcp.enabled), or delete the pod",
			"%s", problem);
	else if (problem)
		blame(d, "lease",
			"check that the DHCP server runs; if it has given the address to another host, delete the pod",
			"%s", problem);
	if (lost)
		return;
	if (left_s >= INT32_MAX)
		output_field("lease", TINT_GOOD, "has no known end");
	else
		output_field(problem ? "" : "lease", problem ? TINT_BAD : TINT_GOOD,
			"ends in %" PRId64 " min %" PRId64 " s%s", left_s / 60, left_s % 60,
			problem ? "" : ", and is renewed before that");
}

static void check_addresses(struct diagnosis *d)
{
	const struct interface_options *options = config_interface(d->row->config);

	LIST_FOR_EACH (const struct address_option, option, &options->addresses) {
		const struct ip_prefix address = option->address->prefix;

		/* A small MTU makes the kernel remove IPv6 addresses. A later check names that cause. */
		if (ip_prefix_is_v6(&address) && d->found.mtu.set &&
			d->found.mtu.v < IPV6_MIN_MTU &&
			(problem_find(d->row, PROBLEM_IMPAIRED) ||
				d->found.mtu.v < given_mtu(d->row)))
			continue;
		if (!option->peer && !option->valid_lifetime.set &&
			!config_withholds(d->row->config, option->address) &&
			!strlist_has(&d->found.addresses, ip_prefix_text(&address).s))
			blame(d, "address", "add it again, or delete the pod",
				"a process in the pod has removed the address %s",
				option->address->text);
	}
	for (size_t i = 0; i < d->found.addresses.n; i++)
		output_field(i ? "" : "address", TINT_NONE, "%s", d->found.addresses.v[i]);
	LIST_FOR_EACH (const struct strmap_entry, rival, &d->found.rivals)
		blame(d, "conflict",
			d->row->leased
				? "give that host another address, or take this address out of the DHCP server's range and delete the pod"
				: "give that host another address, or add this address to 'exclude' of the network and delete the pod",
			"the host %s also has the address %s", rival->value, rival->key);
}

/* --- the router --------------------------------------------------------------------------- */

#define CHECK_VLAN                                                                             \
	"check the network's vlan and gateway, and that the node's port on the switch carries that VLAN with tags"

static void check_router(struct diagnosis *d)
{
	const struct link_findings *f = &d->found;
	const int64_t of_host = alloc_row_host_vlan(d->row);
	const int64_t vlan =
		d->row->config && d->row->config->vlan.v ? d->row->config->vlan.v : of_host;

	if (!f->router && d->row->config && config_refuses_routes(d->row->config))
		output_field(
			"router", TINT_NONE, "none is used, because the list routes is empty");
	else if (!f->router)
		output_field("router", TINT_NONE, "none is known");
	else if (!f->router_answers.set)
		output_field("router", TINT_NONE, "%s, which has a static neighbor entry",
			f->router);
	else if (f->router_answers.v)
		output_field("router", TINT_GOOD, "%s answers", f->router);
	else if (f->lacks_uplink.v)
		blame(d, "router", ADVICE_UPLINK,
			LACKS_UPLINK ", so the router %s does not answer", f->router);
	else if (vlan)
		blame(d, "router", of_host ? CHECK_VLAN ". " ADVICE_VLAN_BYPASS : CHECK_VLAN,
			"the router %s does not answer in VLAN %" PRId64 "%s", f->router, vlan,
			f->router_answers_node.v
				? ", but it answers the node outside of that VLAN"
				: "");
	else if (f->router_answers_node.v && !d->row->prepared->shares_mac.v)
		blame(d, "router",
			"let the node's port use further MAC addresses (vSphere: forged transmits and MAC learning; Hyper-V: MAC address spoofing; OpenStack: allowed address pairs), or give all networks of this parent the type ipvlan and delete their pods",
			"the router %s answers the node but not the pod, so a hypervisor or switch probably drops frames with the pod's MAC address",
			f->router);
	else if (f->router_answers_node.v)
		blame(d, "router",
			"assign the pod's address to the node's port in the cloud or on the switch, and check the network's parent",
			"the router %s answers the node but not the pod, so a cloud or switch probably drops packets from the pod's address",
			f->router);
	else
		blame(d, "router",
			"check the network's gateway or the router that its DHCP server names, the router itself, and that the network uses the right adapter of the node (its parent)",
			"the router %s %s", f->router,
			f->router_answers_node.set ? "answers neither the pod nor the node"
						   : "does not answer");
}

/* --- one connection ----------------------------------------------------------------------- */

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

/* hostAccess follows the configuration, so only the device's row has it. */
static bool is_hidden_from_node(const struct diagnosis *d)
{
	json_auto_t *prepared = packed_open(d->row->prepared_device);
	json_auto_t *offered = d->device ? packed_open(d->device->dev) : NULL;

	return str_equal(d->row->manager, "macvlan") &&
	       !str_equal(text_at(prepared, "Type"), "vlan") &&
	       !alloc_row_is_on_bridge(d->row) &&
	       !json_is_true(json_object_get(offered, "HostAccess"));
}

static void blame_family(struct diagnosis *d)
{
	const char *family = ip_prefix_is_v6(&d->peer->address) ? "IPv6" : "IPv4";

	blame(d, "route", "give the network a subnet of that family, and delete the pod",
		"the interface has no %s address", family);
}

/* The peer is another host of the parent's LAN, and the pod has neither that subnet nor a router. */
static bool is_in_other_subnet(const struct diagnosis *d)
{
	const struct ip_prefix of_node = ip_prefix_from(d->found.other_subnet);

	return of_node.bits && ip_prefix_has(&of_node, &d->peer->address) &&
	       !d->found.is_node.v && !d->found.router_answers.v && !d->found.route_is_own.v;
}

static void blame_subnet(struct diagnosis *d)
{
	blame(d, "route",
		"if the pod should be a host of that LAN, correct the network's subnet and delete the pod",
		"%s is in the subnet %s of the parent's LAN, but the pod's address is not, so this interface does not carry their packets",
		ip_address_text(&d->peer->address).s, d->found.other_subnet);
}

static void check_way_back(struct diagnosis *d)
{
	const struct ip_text address = ip_address_text(&d->peer->address);
	const char *no_access =
		d->row->lacks_host_route.v ? problem_text(d->row, PROBLEM_INCOMPLETE) : NULL;
	const struct link_findings *f = &d->found;

	if (!has_family(d))
		blame_family(d);
	else if ((f->is_node.v || f->is_local_pod.v) && no_access)
		blame(d, "route",
			"remove the cause that is named above, or call the pod's cluster address",
			"the node has no route to the pod: %s", no_access);
	else if ((f->is_node.v || f->is_local_pod.v) && is_hidden_from_node(d))
		blame(d, "route",
			"set hostAccess: true in a macvlan network, or call the pod's cluster address",
			"%s is %s, which cannot reach a macvlan or ipvlan on the node's interface",
			address.s,
			f->is_node.v ? "the pod's own node" : "a pod of the same node");
	else if (is_in_subnet(d) || f->route_is_own.v || f->is_node.v || f->is_local_pod.v)
		output_field(
			"route", TINT_GOOD, "answers to %s leave by this interface", address.s);
	else if (is_in_other_subnet(d))
		blame_subnet(d);
	else if (f->router)
		output_field("route", TINT_GOOD, "answers to %s go by the router", address.s);
	else if (!ip_prefix_is_v6(&d->peer->address))
		blame(d, "route", "set the network's gateway",
			"%s is in another subnet, and the network has no router for the answers",
			address.s);
}

static bool is_multicast(const struct ip_prefix *address)
{
	const struct ip_prefix groups =
		ip_prefix_from(ip_prefix_is_v6(address) ? "ff00::/8" : "224.0.0.0/4");

	return ip_prefix_has(&groups, address);
}

/* The cluster and the default route stay on the pod's first interface, so that is no fault. */
static void show_other_way(const struct diagnosis *d, bool by_other)
{
	const struct link_findings *f = &d->found;
	const struct ip_text address = ip_address_text(&d->peer->address);

	if (str_equal(f->route_link, "lo")) {
		output_field("route", TINT_NONE, "%s is the pod's own address", address.s);
		return;
	}
	output_field("route", TINT_NONE, "to %s by %s, and not by this interface", address.s,
		f->route_link);
	if (by_other || f->is_node.v || f->is_local_pod.v)
		return;
	if (is_multicast(&d->peer->address))
		output_field(
			"", TINT_NONE, "a program must choose the interface for its multicast");
	else if (is_in_subnet(d))
		output_field("", TINT_NONE,
			"that is right for an address of the cluster, as of a load balancer, and with sourceRoutingOnly");
	else
		output_field("", TINT_NONE,
			"that is right for the cluster and the internet. For a host behind this network's router, add routes: [{destination: SUBNET, viaRouter: true}]");
}

/* by_other: another device of the pod has the route. */
static void check_way_out(struct diagnosis *d, bool by_other)
{
	const struct ip_text address = ip_address_text(&d->peer->address);
	const struct link_findings *f = &d->found;

	if (!f->route_link && !has_family(d))
		blame_family(d);
	else if (!by_other && is_in_other_subnet(d))
		blame_subnet(d);
	else if (!f->route_link)
		blame(d, "route",
			"add a route to the network, as in routes: [{destination: SUBNET, viaRouter: true}]",
			"the pod has no route to %s", address.s);
	else if (!f->route_is_own.v)
		show_other_way(d, by_other);
	else if (f->next_hop_is_silent.v)
		blame(d, "route",
			f->other_subnet && !f->router_answers.v
				? "check the network's subnet, which is not the node's, and that this host is switched on"
				: "check that this host is switched on, and in the pod's VLAN",
			"the pod has looked for %s by ARP or neighbor discovery, and no host has answered",
			f->route_gateway ? f->route_gateway : address.s);
	else
		output_field("route", TINT_GOOD,
			"to %s by this interface%s%s; diagnose sends no packet to that address",
			address.s, f->route_gateway ? ", via " : "",
			f->route_gateway ? f->route_gateway : "");
}

static void check_filter(
	struct diagnosis *d, const char *owner, const struct packet_filter *filter)
{
	const struct diagnosed_peer *peer = d->peer;
	const char *list = peer->is_client ? "ingress" : "egress";
	cleanup_free char *connection = NULL;

	if (!packet_filter_field(filter))
		return;
	if (!peer->address.bits && filter->egress.v && filter->ingress.v &&
		filter->egress.n + filter->ingress.n == 0) {
		blame(d, "filter", "add rules to its ingress or egress",
			"netclaim's filter of %s allows no connection at all", owner);
	} else if (!peer->address.bits) {
		output_field("filter", TINT_NONE,
			"%s has a filter; to check it, add 'to ADDRESS:PORT' or 'from ADDRESS:PORT'",
			owner);
	} else if (peer->is_client || d->found.route_is_own.v) {
		connection = diagnosed_peer_describe(peer);
		if (diagnosed_peer_passes(peer, filter))
			output_field("filter", TINT_GOOD, "%s allows connections %s%s", owner,
				connection,
				peer->port ? ""
					   : " on at least one port; name a port to check it");
		else
			blame(d, "filter",
				peer->is_client ? "allow this connection in that ingress"
						: "allow this connection in that egress",
				"netclaim's filter drops connections %s: no rule in %s of %s allows them",
				connection, list, owner);
	}
}

/* --- settings ----------------------------------------------------------------------------- */

static void check_mtu(struct diagnosis *d)
{
	const struct rec_int mtu = d->found.mtu;

	if (mtu.set && mtu.v < given_mtu(d->row))
		blame(d, "mtu", "delete the pod, unless it has lowered the MTU on purpose",
			"the interface has the MTU %" PRId64 " instead of %" PRId64
			", so large packets may be lost. A process in the pod has lowered it, or the parent's MTU fell while netclaim was not running",
			mtu.v, given_mtu(d->row));
	else if (mtu.set)
		output_field("mtu", TINT_NONE, "%" PRId64, mtu.v);
}

/* Reports the problems of the claim's status that no other check covers. */
static void check_problems(struct diagnosis *d)
{
	static const enum problem_kind kinds[] = {
		PROBLEM_IMPAIRED, PROBLEM_FILTER, PROBLEM_OUTDATED, PROBLEM_UDP_ANSWERS};
	const char *note = problem_text(d->row, PROBLEM_INCOMPLETE);

	ARRAY_FOR_EACH (const enum problem_kind, kind, kinds, ARRAY_SIZE(kinds))
		if (problem_find(d->row, *kind))
			blame(d, "problem",
				"remove the cause that is named above; netclaim then updates the pod by itself",
				"%s", problem_text(d->row, *kind));
	if (note)
		output_field("note", TINT_NONE, "%s", note);
}

/* --- a pod -------------------------------------------------------------------------------- */

static void show_diagnosis(struct diagnosis *d, bool is_routed)
{
	const struct alloc_row *row = d->row;
	cleanup_free char *pool = d->pool ? xasprintf("pool %s", d->pool->name) : NULL;

	output_line(TINT_HEAD, "device %s%s%s", row->device_name,
		row->pod_if_name ? " as " : "", row->pod_if_name ? row->pod_if_name : "");
	if (!d->is_checked && !problem_find(row, PROBLEM_LOST) &&
		(alloc_state(row) == ALLOC_ATTACHED || alloc_state(row) == ALLOC_MULTUS ||
			!row->prepared->if_name || config_driver(row->config))) {
		output_field("link", TINT_NONE,
			"netclaim gives the pod no interface of this device to check");
		return;
	}
	if (!check_link(d))
		return;
	if (alloc_row_is_on_bridge(row))
		output_field("bridge", TINT_NONE,
			"with br_netfilter the node's FORWARD chain filters its IP packets, which is not checked here");
	if (d->found.is_bridged.v) {
		check_guests(d);
		return;
	}
	check_lease(d);
	check_addresses(d);
	check_router(d);
	if (d->found.lacks_uplink.v && d->found.route_is_own.v && !d->found.is_node.v &&
		!d->is_peer_on_node)
		blame(d, "route", ADVICE_UPLINK, LACKS_UPLINK ", so no packet reaches %s",
			ip_address_text(&d->peer->address).s);
	else if (d->peer->address.bits && d->peer->is_client)
		check_way_back(d);
	else if (d->peer->address.bits)
		check_way_out(d, is_routed);
	if (d->pool)
		check_filter(d, pool, &d->pool->packets);
	if (row->config)
		check_filter(d, "the claim", &row->config->packets);
	check_mtu(d);
}

static int inspect_device(struct statctl *s, struct diagnosis *d, struct err *err)
{
	const struct ip_text address = ip_address_text(&d->peer->address);
	const struct diagnose_request request = {d->row->claim_uid, d->row->device_name,
		d->row->share_id, d->peer->address.bits ? address.s : NULL};

	if (alloc_state(d->row) != ALLOC_ATTACHED || str_equal(d->row->manager, "rxQueue"))
		return 0;
	output_progress("asking the router and other hosts");
	d->is_checked = statctl_call(s, API_DIAGNOSE, &request, &d->found, err) == 0;
	output_progress_end();
	return d->is_checked ? 0 : err_wrap(err, "checking device %s", d->row->device_name);
}

/* Names what is often a mistake, but may be meant: a network can be private to its pods or to its node. */
static void show_doubts(const struct diagnosis *d)
{
	if (d->found.other_subnet && !d->found.router_answers.v && !d->found.is_bridged.v)
		output_line(TINT_NONE,
			"The node has the subnet %s on the parent of %s, but the pod's address is in another subnet. If the pod should reach the hosts of that LAN, correct the network's subnet and delete the pod.",
			d->found.other_subnet, d->row->pod_if_name);
	if (d->found.lacks_uplink.v)
		output_line(TINT_NONE,
			"%s reaches only this node and its pods, because " LACKS_UPLINK
			". If it should reach other hosts, " ADVICE_UPLINK ".",
			d->row->pod_if_name);
}

static int show_causes(const struct diagnosis *all, size_t n)
{
	int status = 0;

	output_blank();
	ARRAY_FOR_EACH (const struct diagnosis, d, all, n)
		show_doubts(d);
	ARRAY_FOR_EACH (const struct diagnosis, d, all, n) {
		if (!d->cause)
			continue;
		output_line(TINT_BAD, "Likely cause%s%s: %s.", n > 1 ? " for " : "",
			n > 1 ? d->row->device_name : "", d->cause);
		output_line(TINT_NONE, "Cure: %s.", d->cure);
		status = EXIT_DEGRADED;
	}
	if (status == 0 && !all->peer->address.bits)
		output_line(TINT_NONE,
			"Routes and packet filters were not checked: add 'to ADDRESS:PORT' or 'from ADDRESS:PORT'.");
	if (status == 0)
		output_line(TINT_GOOD, "No fault was found.");
	return status;
}

static bool is_named_by(const struct alloc_row *row, const char *name)
{
	return filter_object(name, row->claim_namespace, row->pod_name, row->pod_uid) ||
	       filter_object(name, row->claim_namespace, row->claim_name, row->claim_uid) ||
	       str_equal(name, row->device_name);
}

static bool rows_have_address(
	const struct table_list_result *rows, const struct ip_prefix *address)
{
	LIST_FOR_EACH (const struct alloc_row, row, &rows->allocations)
		for (size_t i = 0; i < row->addresses.n; i++) {
			const struct ip_prefix own = ip_prefix_from(row->addresses.v[i]);

			if (ip_address_equal(&own, address))
				return true;
		}
	return false;
}

struct node_facts {
	struct table_list_result rows, devices;
	struct pools_result pools;
	struct status_result status;
};

static int diagnose_rows(struct statctl *s, const char *name, const struct diagnosed_peer *peer,
	const struct node_facts *node, struct err *err)
{
	const struct table_list_result *rows = &node->rows;
	const struct status_peer *dhcp = LIST_FIND(&node->status.peers, role, "ipam-dhcp");
	cleanup_free struct diagnosis *all = xcalloc(rows->allocations.n + 1, sizeof(*all));
	bool is_routed = false;
	int status = 0;
	size_t n = 0;

	LIST_FOR_EACH (const struct alloc_row, row, &rows->allocations) {
		if (status < 0 || !is_named_by(row, name))
			continue;
		all[n] = (struct diagnosis){.row = row,
			.peer = peer,
			.is_peer_on_node = rows_have_address(rows, &peer->address),
			.device = LIST_FIND(&node->devices.devices, name, row->device_name),
			.has_dhcp_client = dhcp && !str_equal(dhcp->state, "missing")};
		if (row->logical_pool)
			all[n].pool = LIST_FIND(&node->pools.pools, name, row->logical_pool);
		status = inspect_device(s, &all[n], err);
		is_routed |= all[n++].found.route_is_own.v;
	}
	if (n == 0)
		return err_set(err, ERR_NOT_FOUND,
			"no pod, command or claim named %.64s has a device on this node; 'explain %.64s' shows whether it waits for one",
			name, name);
	for (size_t i = 0; status == 0 && i < n; i++) {
		show_diagnosis(&all[i], is_routed);
		check_problems(&all[i]);
	}
	if (status == 0)
		status = show_causes(all, n);
	for (size_t i = 0; i < n; i++) {
		rec_fini(api_method_info(API_DIAGNOSE)->result, &all[i].found);
		free(all[i].cause);
	}
	return status;
}

int run_diagnose(struct statctl *s, const struct request *request, struct err *err)
{
	const struct table_list allocations = {TABLE_ALLOCATIONS}, devices = {TABLE_DEVICES};
	struct node_facts node = {0};
	struct diagnosed_peer peer;
	int status = -1;

	if (!request->operands[0]) {
		(void)err_set(err, ERR_INVALID,
			"diagnose needs the name of a pod, command, claim or device");
		return RUN_USAGE;
	}
	if (diagnosed_peer_parse(request->operands + 1, &peer, err) < 0)
		return RUN_USAGE;
	if (statctl_call(s, API_TABLE_LIST, &allocations, &node.rows, err) == 0 &&
		statctl_call(s, API_TABLE_LIST, &devices, &node.devices, err) == 0 &&
		statctl_call(s, API_POOLS, NULL, &node.pools, err) == 0 &&
		statctl_call(s, API_STATUS, NULL, &node.status, err) == 0)
		status = diagnose_rows(s, request->operands[0], &peer, &node, err);
	rec_fini(api_method_info(API_TABLE_LIST)->result, &node.rows);
	rec_fini(api_method_info(API_TABLE_LIST)->result, &node.devices);
	rec_fini(api_method_info(API_POOLS)->result, &node.pools);
	rec_fini(api_method_info(API_STATUS)->result, &node.status);
	return status;
}
