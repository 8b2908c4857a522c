/* SPDX-License-Identifier: Apache-2.0 */
#include <inttypes.h>
#include <linux/ipv6.h>

#include "common/record/check.h"
#include "statctl/diagnosis/device_diagnosis.h"

#define MAX_CAUSES_OF_PART 2 /* further differences have the same cure, and are only listed */

/* --- the link ----------------------------------------------------------------------------- */

/* Returns whether the pod has the link, and it is up. */
static bool check_link(const struct diagnosis *d)
{
	const char *fault = problem_text(d->row, PROBLEM_NO_CARRIER);
	const char *failure = problem_text(d->row, PROBLEM_FAILED);
	struct device_report *r = d->report;
	cleanup_free char *of_cable = silence_format_cures(SILENCE_BIT(SILENCE_CABLE));
	struct check *bad = NULL;

	if (problem_find(d->row, PROBLEM_NAME_TAKEN))
		bad = report_bad(r, "link", "create the pod again",
			"the pod lacks the device, because another interface has its name");
	else if (problem_find(d->row, PROBLEM_LOST))
		bad = report_bad(r, "link",
			"bring its parent or adapter back; netclaim then repairs the pod by itself",
			"the pod has lost the device: %s", problem_text(d->row, PROBLEM_LOST));
	else if (!d->is_inspected)
		bad = report_bad(r, "link",
			"run 'explain' instead of 'diagnose' to see what the pod waits for",
			"the device is not in the pod%s%s", failure ? ": " : " yet",
			failure ? failure : "");
	else if (!d->found.is_up.set)
		bad = report_bad(r, "link", "delete the pod",
			"a process in the pod has deleted the interface, or moved it away");
	else if (!d->found.is_up.v && config_interface(d->row->config)->stays_down.v)
		report_unchecked(r, "link",
			"is down, as staysDown asks for, and carries no packet until a program in the pod sets it up");
	else if (!d->found.is_up.v && !fault)
		bad = report_bad(r, "link", "set it up in the pod, or delete the pod",
			"a process in the pod has set the interface down");
	else if (!d->found.has_carrier.v)
		bad = report_bad(r, "link", of_cable, "%s",
			fault ? fault : "the interface has no carrier");
	else if (d->found.is_stp_blocked.v)
		bad = report_bad(r, "link", ADVICE_STP, STP_BLOCKS);
	else
		report_good(r, "link", "is up and has a carrier");
	if (bad)
		bad->drops_connection =
			carries_connection(d) && !d->is_peer_on_node && !d->found.is_node.v;
	return d->found.is_up.v;
}

/* Why the device's port has no carrier; NULL: no such fault is known. The fault of a whole adapter is ignored: it may date from
 * before the claim, because the node cannot see the carrier of an adapter that a program in the pod drives. */
static const char *port_fault(const struct diagnosis *d)
{
	const struct device *device = d->device ? d->device->device : NULL;
	json_auto_t *attributes = packed_open(device ? device->attributes : NULL);

	if (!device ||
		(str_equal(d->row->manager, "sr-iov") && !json_object_get(attributes, "vfID")))
		return NULL;
	LIST_FOR_EACH (const struct device_fault, fault, &d->device->faults)
		if (fault->fault.v == FAULT_NO_CARRIER)
			return fault->message;
	return NULL;
}

/* For a device without an interface. A port with a carrier does not show that the pod's link is up, so the check is never good. */
static void check_port(const struct diagnosis *d)
{
	const struct vf_options *vf = d->row->config ? d->row->config->vf : NULL;
	const char *fault = port_fault(d);
	cleanup_free char *of_cable = silence_format_cures(SILENCE_BIT(SILENCE_CABLE));

	if (!fault)
		report_unchecked(d->report, "link",
			"netclaim gives the pod no interface of this device");
	else if (vf && vf->link_state.v == VF_LINK_ENABLE)
		report_unchecked(d->report, "link",
			"'vf.linkState: enable' keeps the link up, but only for traffic within the adapter, because %s",
			fault);
	else
		report_bad(d->report, "link", of_cable, "%s", fault);
}

/* NULL: the link can ask other hosts. */
static const char *why_mute(const struct diagnosis *d)
{
	if (!d->found.has_carrier.v || d->found.is_stp_blocked.v)
		return "the link passes no frames";
	return d->found.lacks_arp.v ? "the interface does not use ARP" : NULL;
}

/* Returns the MTU that netclaim has given the link; 0: it is unknown. */
static int64_t given_mtu(const struct alloc_row *row)
{
	const struct rec_int wanted = config_interface(row->config)->mtu;
	const struct learnt *learnt = row->config ? row->config->learnt : NULL;
	const int64_t of_parent = row->view ? row->view->mtu.v : 0;

	if (config_is_member(row->config) ||
		(wanted.set && problem_find(row, PROBLEM_OUTDATED)))
		return 0;
	if (wanted.set)
		return wanted.v;
	return learnt && learnt->mtu.set ? MIN(learnt->mtu.v, of_parent) : of_parent;
}

static void check_mtu(const struct diagnosis *d)
{
	const struct learnt *learnt = d->row->config ? d->row->config->learnt : NULL;
	const int64_t mtu = d->found.mtu.v;

	if (mtu < given_mtu(d->row))
		report_bad(d->report, "mtu",
			"delete the pod, unless it has lowered the MTU on purpose",
			"the interface has the MTU %" PRId64 " instead of %" PRId64
			", so large packets may be lost. A process in the pod has lowered it, or the parent's MTU fell while netclaim was not running",
			mtu, given_mtu(d->row));
	else
		report_good(d->report, "mtu", "%" PRId64, mtu);
	if (learnt && learnt->mtu.v > mtu && mtu >= given_mtu(d->row) &&
		!config_interface(d->row->config)->mtu.set)
		strlist_printf(&d->report->hints,
			"The DHCP server names the MTU %" PRId64
			", but %s can have only %" PRId64
			", so large packets of other hosts may be lost. Raise the MTU of the node's adapter.",
			learnt->mtu.v, d->row->pod_if_name, mtu);
}

/* Only a hint, because some drivers pass the longer frames. The attribute maxMTU of a virtual function follows the MTU of its
 * physical function. */
static void hint_at_pf_mtu(const struct diagnosis *d)
{
	const struct device *device = d->device ? d->device->device : NULL;
	json_auto_t *attributes = packed_open(device ? device->attributes : NULL);
	const char *pf = json_string_value(
		json_object_get(json_object_get(attributes, "pfName"), "string"));
	const int64_t limit = json_integer_value(
		json_object_get(json_object_get(attributes, "maxMTU"), "int"));

	if (pf && limit > 0 && d->found.mtu.v > limit)
		strlist_printf(&d->report->hints,
			"%s has the MTU %" PRId64
			", but its physical function %s has only %" PRId64
			", so some adapters lose packets. Run 'ip link set %s mtu %" PRId64
			"' on the node, or lower the network's mtu.",
			d->row->pod_if_name, d->found.mtu.v, pf, limit, pf, d->found.mtu.v);
}

/* macSpoofCheck alone lets a guest's frames pass. */
static bool drops_bridged_frames(const struct alloc_row *row)
{
	return row->filter && alloc_row_is_on_bridge(row) &&
	       (row->filter->rules.set || (row->filter->anti_spoofing.set &&
						  !learnt_of(row->config)->guards_only_mac.v));
}

static void check_guests(const struct diagnosis *d)
{
	if (drops_bridged_frames(d->row))
		report_bad(d->report, "guests",
			"use a network without ingress, egress and antiSpoofing for guests",
			"the interface is a port of a bridge in the pod, and netclaim drops the frames of that bridge, because its filter cannot examine them");
	else
		report_unchecked(d->report, "guests",
			"the interface is a port of a bridge in the pod; check addresses and routes in the guest");
}

/* --- addresses ---------------------------------------------------------------------------- */

static void check_lease(const struct diagnosis *d)
{
	const char *lost = problem_text(d->row, PROBLEM_NO_LEASE);
	const char *problem = lost ? lost : problem_text(d->row, PROBLEM_NOT_RENEWED);
	const struct learnt *learnt = d->row->config ? d->row->config->learnt : NULL;
	const int64_t left_s = learnt && learnt->lease_end.set
				       ? MAX(learnt->lease_end.v - wall_ms() / 1000, 0)
				       : INT32_MAX;
	cleanup_free char *end = left_s >= INT32_MAX
					 ? xstrdup("has no known end")
					 : xasprintf("ends in %" PRId64 " min %" PRId64 " s",
						   left_s / 60, left_s % 60);

	if (!d->row->leased)
		return;
	if (!problem) {
		report_good(d->report, "lease", "%s%s", end,
			left_s >= INT32_MAX ? "" : ", and is renewed before that");
		return;
	}
	report_bad(d->report, "lease",
		d->has_dhcp_client
			? "check that the DHCP server runs, and has an address for this client that no other host uses"
			: "run ipam-dhcp on the node (the chart value ipamDhcp.enabled), or delete the pod",
		"%s", problem);
	if (!lost)
		report_bad(d->report, "lease", NULL, "%s", end);
}

/* A small MTU makes the kernel remove IPv6 addresses and routes. Another check names that cause. */
static bool has_lost_ipv6_by_mtu(const struct diagnosis *d)
{
	return d->found.mtu.v < IPV6_MIN_MTU && config_field_with_ipv6(d->row->config) &&
	       (problem_find(d->row, PROBLEM_IMPAIRED) || d->found.mtu.v < given_mtu(d->row));
}

static void expect_address(const struct diagnosis *d, const struct ip_prefix *address)
{
	const bool is_for_mtu = ip_prefix_is_v6(address) && has_lost_ipv6_by_mtu(d);

	if (is_for_mtu || strlist_has(&d->found.addresses, ip_prefix_text(address).s))
		return;
	if (d->row->change && strlist_has(&d->row->change->paths, CHANGE_LEASE))
		report_bad(d->report, "address", NULL,
			"the pod has not got its leased address %s yet",
			ip_prefix_text(address).s);
	else
		report_bad(d->report, "address",
			"wait two minutes: the watch restores an address that netclaim has chosen. If it stays away, delete the pod, which then gets the address and its routes again",
			"a process in the pod has removed the address %s",
			ip_prefix_text(address).s);
}

static void check_addresses(const struct diagnosis *d)
{
	const struct interface_options *options = config_interface(d->row->config);

	LIST_FOR_EACH (const struct address_option, option, &options->addresses)
		if (!option->peer && !option->valid_lifetime.set &&
			!config_withholds(d->row->config, option->address))
			expect_address(d, &option->address->prefix);
	for (size_t i = 0;
		options->addressing.v == ADDRESSING_INHERIT && i < d->row->addresses.n; i++) {
		const struct ip_prefix inherited = ip_prefix_from(d->row->addresses.v[i]);

		expect_address(d, &inherited);
	}
	if (options->addressing.v == ADDRESSING_INHERIT && d->row->addresses.n == 0 &&
		d->found.addresses.n == 0)
		report_bad(d->report, "address",
			"create the pod again, with 'addressing: DHCP' if the address comes from a DHCP server, or with 'addressing: Unnumbered' if the pod needs none",
			"the interface has no address. Either it had none to inherit, or a process in the pod has removed it. 'addressing: Inherit' copies only permanent addresses, not those with a lifetime, such as a DHCP lease");
	for (size_t i = 0; i < d->found.addresses.n; i++)
		report_good(d->report, "address", "%s", d->found.addresses.v[i]);
}

/* Reports nothing for an interface without a RoCE device. */
static void check_gids(const struct diagnosis *d)
{
	const struct link_findings *f = &d->found;
	json_auto_t *attributes = NULL;

	if (f->with_gid.n + f->without_gid.n == 0 && !f->unread_gids)
		return;
	for (size_t i = 0; i < f->without_gid.n; i++)
		report_bad(d->report, "gid",
			i ? NULL
			  : "give the pod fewer addresses, or lower the count of a macvlan or ipvlan network so that fewer pods share the adapter; then delete the pod",
			"the RDMA device has no RoCE v2 GID for %s, probably because its GID table was full",
			f->without_gid.v[i]);
	if (f->unread_gids) {
		report_unchecked(d->report, "gid", "%s", f->unread_gids);
		return; /* without the hint, because the device may use iWARP, which has no rdmaGIDIndex */
	}
	if (f->without_gid.n == 0)
		report_good(d->report, "gid", "each usable address has a RoCE v2 GID");
	attributes = packed_open(d->row->prepared->attributes);
	if (attributes && d->row->addresses.n > 0 &&
		!json_object_get(attributes, "rdmaGIDIndex"))
		strlist_printf(&d->report->hints,
			"The pod has no rdmaGIDIndex for %s, because netclaim saw no RoCE v2 GID when it attached the device.",
			d->row->pod_if_name);
}

static void check_conflicts(const struct diagnosis *d)
{
	const char *why = why_mute(d) ? why_mute(d) : d->found.unasked;

	LIST_FOR_EACH (const struct strmap_entry, rival, &d->found.rivals)
		report_bad(d->report, "conflict",
			d->row->leased
				? "give that host another address, or take this address out of the DHCP server's range and delete the pod"
				: "give that host another address, or give the pod another one: change its fixed address, or add this one to 'exclude' of the network, and delete the pod",
			"the host %s also has the address %s", rival->value, rival->key);
	if (d->found.rivals.n > 0 || d->found.addresses.n == 0 || d->row->addresses.n == 0)
		return;
	if (why)
		report_unchecked(d->report, "conflict", "%s", why);
	else
		report_good(d->report, "conflict",
			"no other host answers for the addresses that netclaim has given");
}

/* --- the router --------------------------------------------------------------------------- */

/* Whether the pod's own firewall may drop its question for the router, or the answer. */
static bool may_filter_router(const struct diagnosis *d)
{
	const struct netns_findings *n = d->found.netns;

	return n && (is_ipv6(d->found.router) ? n->may_filter_ipv6.v || n->has_legacy_tables.v
					      : n->may_filter_arp.v);
}

static bool may_be_deaf(const struct diagnosis *d)
{
	return has_difference(d, PART_LINK) || has_difference(d, PART_NFTABLES) ||
	       may_filter_router(d);
}

static bool is_router_dead(const struct diagnosis *d)
{
	return d->found.router_answers_node.set && !d->found.router_answers_node.v;
}

static struct check *blame_router(const struct diagnosis *d)
{
	const struct link_findings *f = &d->found;
	const int64_t of_host = alloc_row_host_vlan(d->row);
	const int64_t vlan =
		d->row->config && d->row->config->vlan.v ? d->row->config->vlan.v : of_host;
	const bool is_dead = is_router_dead(d);
	const struct silence_facts facts = silence_facts_of(d, f->router, true);
	cleanup_free char *cures = silence_format_cures(silence_find_causes(&facts));
	struct device_report *r = d->report;

	if (f->lacks_uplink.v)
		return report_bad(r, "router", cures,
			LACKS_UPLINK ", so the router %s does not answer", f->router);
	if (may_filter_router(d) && !is_dead)
		return report_bad(r, "router",
			"have the pod's firewall allow all ARP packets and all ICMPv6 neighbor discovery, and run diagnose again",
			"the router %s does not answer the pod, whose own firewall may drop the question or the answer",
			f->router);
	if (may_be_deaf(d) && !is_dead)
		return report_bad(r, "router",
			has_difference(d, PART_LINK)
				? NULL
				: "restore netclaim's nftables first, because their change may be the reason, and run diagnose again",
			"the router %s does not answer the pod", f->router);
	if (vlan)
		return report_bad(r, "router", cures,
			"the router %s does not answer in VLAN %" PRId64 "%s", f->router, vlan,
			f->router_answers_node.v
				? ", but it answers the node outside of that VLAN"
				: "");
	if (f->router_answers_node.v && !facts.shares_mac)
		return report_bad(r, "router", cures,
			"the router %s answers the node but not the pod, so a hypervisor or switch probably drops frames with the pod's MAC address",
			f->router);
	if (f->router_answers_node.v)
		return report_bad(r, "router", cures,
			"the router %s answers the node but not the pod, so a cloud or switch probably drops packets from the pod's address",
			f->router);
	if (facts.is_outside_subnet)
		return report_bad(r, "router", cures,
			"the router %s does not answer, and the pod's address is outside the subnet %s of the parent's LAN",
			f->router, f->other_subnet);
	return report_bad(r, "router", cures, "the router %s %s", f->router,
		is_dead ? "answers neither the pod nor the node" : "does not answer");
}

/* For statd's verdict on another host than the link's first router. */
static void blame_other_hop(const struct diagnosis *d)
{
	const struct link_findings *f = &d->found;
	const struct next_hop *hop = next_hop_find(&f->next_hops, f->lost_hop);
	const bool is_router = !hop || hop->is_router.v;

	report_bad(d->report, "router",
		is_router ? "check that router, and the network's gateways"
			  : "check that host, and the network's routes",
		"the %s %s has stopped answering%s%s%s", is_router ? "router" : "gateway",
		f->lost_hop, f->router_answers.v ? ", although " : "",
		f->router_answers.v ? f->router : "", f->router_answers.v ? " answers" : "");
}

/* Without a router, only a peer that has answered lately shows that frames pass. */
static void check_router(const struct diagnosis *d)
{
	const struct link_findings *f = &d->found;
	const struct way *out =
		f->ways && f->ways->out->role.v == ROLE_OWN ? f->ways->out : NULL;
	const char *none = d->row->config && config_refuses_routes(d->row->config)
				   ? "none is used, because the list routes is empty"
				   : "none is known";

	if (why_mute(d))
		report_unchecked(d->report, "router", "%s", why_mute(d));
	else if (f->lost_hop && !d->peer->address.bits &&
		 (f->router_answers.v || !f->router_answers.set))
		blame_other_hop(d);
	else if (!f->router && out && out->next_hop.v == HOP_ANSWERS)
		report_good(d->report, "router",
			"%s, but the next hop has answered the pod lately", none);
	else if (!f->router)
		report_unchecked(d->report, "router",
			"%s, so nothing shows that the pod's frames reach other hosts", none);
	else if (f->router_unasked)
		report_unchecked(d->report, "router", "%s was not asked, because %s", f->router,
			f->router_unasked);
	else if (!f->router_answers.set)
		report_unchecked(d->report, "router",
			"%s has a static neighbor entry, so the pod does not ask it",
			f->router);
	else if (f->router_answers.v)
		report_good(d->report, "router", "%s answers", f->router);
	else
		blame_router(d)->drops_connection = out && str_equal(out->gateway, f->router) &&
						    (is_router_dead(d) || !may_be_deaf(d));
}

/* --- the description ---------------------------------------------------------------------- */

/* why_not: why the part was not compared; may be NULL. */
static void check_part(const struct diagnosis *d, enum pod_part part,
	const struct differences *found, const char *why_not)
{
	static const struct {
		const char *name, *good, *cure;
	} parts[PART_MAX] = {
		[PART_LINK] = {"settings", "the interface is as netclaim has set it up",
			"undo that change, or delete the pod"},
		[PART_ROUTING] = {"routing",
			"the pod has all routes, rules and neighbors of netclaim",
			"delete the pod, which then gets all of them again. If a program in the pod manages routes or rules, have it keep those of other programs"},
		[PART_SYSCTLS] = {"sysctls", "have the values that netclaim has set",
			"undo that change, or delete the pod"},
		[PART_NFTABLES] = {"nftables", "netclaim's tables are unchanged",
			"wait two minutes: the watch restores missing tables and flushed chains. If the difference stays, delete the pod, which then gets the tables again. If the pod loads a firewall, have that replace only its own tables instead of running 'flush ruleset'"},
	};
	const char *cure =
		part == PART_ROUTING && has_lost_ipv6_by_mtu(d) ? NULL : parts[part].cure;
	size_t n = 0;

	LIST_FOR_EACH (const struct difference, difference, found)
		if (difference->part.v == part)
			report_bad(d->report, parts[part].name,
				n++ < MAX_CAUSES_OF_PART ? cure : NULL, "%s", difference->text);
	if (why_not)
		report_unchecked(d->report, parts[part].name, "%s", why_not);
	else if (!has_difference(d, part))
		report_good(d->report, parts[part].name, "%s", parts[part].good);
}

/* With Preferred the kernel itself chooses the link's first address, unless a tunnel has the default route. */
static void check_flow_sets(const struct diagnosis *d, const struct netns_findings *n)
{
	const struct ip_prefix crowded = ip_prefix_from(n->crowded_address);
	struct ip_prefix first = {};
	bool is_harmless;

	for (size_t i = 0; i < d->row->addresses.n && first.bits != crowded.bits; i++)
		first = ip_prefix_from(d->row->addresses.v[i]);
	is_harmless =
		config_interface(d->row->config)->default_route.v == DEFAULT_ROUTE_PREFERRED &&
		ip_address_equal(&first, &crowded);
	if (n->crowded_address && !is_harmless)
		report_bad(d->report, "nftables",
			"bind the server to that address, or have it set its source with IP_PKTINFO",
			"the pod's set for the UDP clients of %s is full, so a server that listens on all addresses answers further clients from a wrong address",
			n->crowded_address);
	else if (n->crowded_address || n->has_full_flow_set.v)
		strlist_add(&d->report->hints,
			"The pod's set for flows with hosts behind the router is full. If a VPN in the pod has the default route, further clients behind the router get no answer.");
}

static void check_description(const struct diagnosis *d)
{
	static const struct differences none;
	const struct link_findings *f = &d->found;
	const char *of_netnsd = f->netns ? NULL : f->uninspected;

	if (f->is_changing.v) {
		report_unchecked(d->report, "settings",
			"netclaim has not finished applying a change to the pod");
	} else {
		check_part(d, PART_LINK, &f->differences, NULL);
		check_part(d, PART_ROUTING, &f->differences, f->uncompared);
		check_part(
			d, PART_SYSCTLS, f->netns ? &f->netns->differences : &none, of_netnsd);
	}
	check_part(d, PART_NFTABLES, f->netns ? &f->netns->differences : &none,
		f->netns ? f->netns->unread_ruleset : of_netnsd);
	if (f->netns)
		check_flow_sets(d, f->netns);
}

/* Reports the problems of the claim's status that no other check covers. */
static void check_problems(const struct diagnosis *d)
{
	static const enum problem_kind kinds[] = {
		PROBLEM_IMPAIRED, PROBLEM_FILTER, PROBLEM_OUTDATED, PROBLEM_UDP_ANSWERS};
	const char *note = problem_text(d->row, PROBLEM_INCOMPLETE);

	if (problem_find(d->row, PROBLEM_RESTART_NEEDED))
		report_bad(d->report, "problem", "create the pod again", "%s",
			problem_text(d->row, PROBLEM_RESTART_NEEDED));
	if (problem_find(d->row, PROBLEM_ALTERED))
		report_bad(d->report, "problem",
			"follow the message's advice; then undo the change, wait for netclaim's next try, or delete the pod",
			"%s", problem_text(d->row, PROBLEM_ALTERED));
	ARRAY_FOR_EACH (const enum problem_kind, kind, kinds, ARRAY_SIZE(kinds))
		if (problem_find(d->row, *kind))
			report_bad(d->report, "problem",
				"follow the message's advice, or remove the cause that it names; netclaim then updates the pod by itself",
				"%s", problem_text(d->row, *kind));
	if (note && d->row->lacks_host_route.v)
		report_bad(d->report, "problem",
			"remove the cause that is named above, or remove hostAccess and call the pod's cluster address",
			"the node has no route to the pod: %s", note);
	else if (note)
		strlist_printf(
			&d->report->hints, "Note for %s: %s.", d->row->device_name, note);
}

/* Names what is often a mistake, but may be meant: a network can be private to its pods or to its node. */
static void add_hints(const struct diagnosis *d)
{
	if (d->found.other_subnet && !d->found.router_answers.v && !d->found.is_bridged.v)
		strlist_printf(&d->report->hints,
			"The node has the subnet %s on the parent of %s, but the pod's address is in another subnet. If the pod should reach the hosts of that LAN, correct the network's subnet and delete the pod.",
			d->found.other_subnet, d->row->pod_if_name);
	if (d->found.lacks_uplink.v)
		strlist_printf(&d->report->hints,
			"%s reaches only this node and its pods, because " LACKS_UPLINK
			". If it should reach other hosts, " ADVICE_UPLINK ".",
			d->row->pod_if_name);
}

/* --- a device ----------------------------------------------------------------------------- */

static void check_interface(const struct diagnosis *d)
{
	if (alloc_row_is_on_bridge(d->row))
		report_unchecked(d->report, "bridge",
			"with br_netfilter, the node's FORWARD chain filters the bridge's IP packets");
	check_lease(d);
	hint_at_pf_mtu(d);
	if (d->found.is_bridged.v) {
		check_guests(d);
		return;
	}
	check_addresses(d);
	check_gids(d);
	check_conflicts(d);
	check_mtu(d);
	check_router(d);
	check_description(d);
	check_connection(d);
}

void check_device(const struct diagnosis *d)
{
	d->report->device = d->row->device_name;
	d->report->interface = d->row->pod_if_name;
	if (d->has_no_interface)
		check_port(d);
	else if (check_link(d))
		check_interface(d);
	check_problems(d);
	add_hints(d);
}
