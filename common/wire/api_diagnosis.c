/* SPDX-License-Identifier: Apache-2.0 */
#include "common/wire/api_diagnosis.h"

#include <stdarg.h>

#include "common/wire/api_internal.h"

#define MAX_NAME 128 /* bytes of the name of a table, chain or expression */

#define REASON(type, member, name, doc)                                                        \
	REC_STR(type, member, name, REC_OPTIONAL, REC_MAX_TEXT, NULL, doc)
#define DIFFERENCES(type)                                                                      \
	REC_RECS(type, differences, "differences", REC_OPTIONAL, PART_MAX *MAX_DIFFERENCES,    \
		struct difference, &rec_difference,                                            \
		"between the pod and its description; at most 8 of each part")

RECORD(rec_connection, struct connection, "connection", NULL, "between the pod and a peer",
	REC_BOOL(struct connection, is_inbound, "inbound", REC_OPTIONAL,
		"the peer is the client"),
	REC_ENUM(struct connection, protocol, "protocol", REC_OPTIONAL, enum transport,
		transport_names, "of the port"),
	REC_INT(struct connection, port, "port", REC_OPTIONAL, 1, UINT16_MAX,
		"of the server; unset: any"));

/* --- differences from the description ----------------------------------------------------- */

static const char *const pod_part_names[] = {[PART_LINK] = "link",
	[PART_ROUTING] = "routing",
	[PART_SYSCTLS] = "sysctls",
	[PART_NFTABLES] = "nftables",
	NULL};

static RECORD(rec_difference, struct difference, "difference", NULL,
	"one object that is not as netclaim has set it",
	REC_ENUM(struct difference, part, "part", REC_REQUIRED, enum pod_part, pod_part_names,
		"of the pod"),
	REC_STR(struct difference, text, "message", REC_REQUIRED, REC_MAX_TEXT, NULL,
		"names the object"));

void difference_add(struct differences *to, enum pod_part part, const char *format, ...)
{
	char text[ERR_MESSAGE_MAX];
	size_t n = 0;
	va_list args;

	LIST_FOR_EACH (const struct difference, other, to)
		n += other->part.v == part;
	if (n == MAX_DIFFERENCES)
		return;
	va_start(args, format);
	(void)vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	str_sanitize(text);
	LIST_ADD(to, (struct difference){{part, true}, xstrdup(text)});
}

/* --- the kernel's routes for a connection ------------------------------------------------- */

static const char *const link_role_names[] = {[ROLE_OWN] = "own",
	[ROLE_CLAIMED] = "claimed",
	[ROLE_CLUSTER] = "cluster",
	[ROLE_LOCAL] = "loopback",
	[ROLE_ADDED] = "added",
	NULL};
static const char *const hop_state_names[] = {[HOP_UNKNOWN] = "unknown",
	[HOP_ANSWERS] = "answers",
	[HOP_SILENT] = "silent",
	[HOP_STATIC] = "static",
	NULL};

static RECORD(rec_way, struct way, "way", NULL,
	"the kernel's route for one direction of a connection",
	REC_STR(struct way, link, "link", REC_OPTIONAL, MAX_WORD, NULL,
		"by which the packets leave or arrive"),
	REC_STR(struct way, mac, "mac", REC_OPTIONAL, REC_MAX_TEXT, NULL, "of that link"),
	REC_INT(struct way, ifindex, "ifIndex", REC_OPTIONAL, 1, INT32_MAX, "of that link"),
	REC_ENUM(struct way, role, "role", REC_OPTIONAL, enum link_role, link_role_names,
		"of that link in the pod"),
	REC_STR(struct way, gateway, "gateway", REC_OPTIONAL, 0, check_ip_address,
		"of the route"),
	REC_INT(struct way, table, "table", REC_OPTIONAL, 0, UINT32_MAX, "that has the route"),
	REC_ENUM(struct way, next_hop, "nextHop", REC_OPTIONAL, enum hop_state, hop_state_names,
		"what the pod's neighbor table has of the gateway, or else of the peer"),
	REASON(struct way, refusal, "refusal", "why the kernel does not route these packets"));

static RECORD(rec_ways, struct connection_ways, "ways", NULL,
	"the kernel's routes for a connection",
	REC_STR(struct connection_ways, address, "address", REC_OPTIONAL, 0, check_ip_address,
		"at the pod's end; unset: the kernel has chosen none"),
	REC_SUB(struct connection_ways, out, "out", REC_REQUIRED, struct way, &rec_way,
		"of the packets that the pod sends"),
	REC_SUB(struct connection_ways, in, "in", REC_OPTIONAL, struct way, &rec_way,
		"of the peer's packets"),
	REC_SUB(struct connection_ways, unbound, "unbound", REC_OPTIONAL, struct way, &rec_way,
		"that the answer of a UDP server takes first, if the server leaves the source to the kernel"),
	REC_BOOL(struct connection_ways, is_group, "group", REC_OPTIONAL,
		"the peer is a multicast or broadcast address"),
	REC_BOOL(struct connection_ways, is_in_cluster, "inCluster", REC_OPTIONAL,
		"the peer is in a subnet of pods or Services"),
	REC_BOOL(struct connection_ways, is_service, "service", REC_OPTIONAL,
		"the peer is an address of a Service"));

/* --- netns.read --------------------------------------------------------------------------- */

#define MAX_POD_TABLES (POD_TABLE_MAX * MAX_POD_DEVICES)

static RECORD(rec_netns_inspect, struct netns_inspect, "diagnosis", NULL,
	"what a link should have, and a connection",
	REC_SUB(struct netns_inspect, sysctls, "sysctls", REC_OPTIONAL, struct netns_sysctl,
		&rec_netns_sysctl, "as in netns.apply"),
	REC_STR(struct netns_inspect, peer, "peer", REC_OPTIONAL, 0, check_ip_address,
		"of the connection; no packet is sent there"),
	REC_SUB(struct netns_inspect, connection, "connection", REC_OPTIONAL, struct connection,
		&rec_connection, "for which the pod's rules are evaluated"),
	REC_SUB(struct netns_inspect, ways, "ways", REC_OPTIONAL, struct connection_ways,
		&rec_ways, "of the connection"));

RECORD(rec_netns_read, struct netns_read, "reading", NULL, "what is read of a pod",
	REC_RECS(struct netns_read, tables, "tables", REC_OPTIONAL, MAX_POD_TABLES,
		struct pod_table, &rec_pod_table,
		"that the pod should have; only a diagnosis needs their rules"),
	REC_BOOL(struct netns_read, counts_drops, "drops", REC_OPTIONAL,
		"reads the counters of these tables instead"),
	REC_BOOL(struct netns_read, counts_links, "links", REC_OPTIONAL,
		"counts the interfaces of other programs"),
	REC_SUB(struct netns_read, inspect, "diagnosis", REC_OPTIONAL, struct netns_inspect,
		&rec_netns_inspect,
		"compares rules and sysctls, and evaluates all rules for a connection"));

static RECORD(rec_table_index, struct table_index, "table", NULL, "one of the request",
	REC_INT(struct table_index, at, "at", REC_REQUIRED, 0, MAX_POD_TABLES, "its place"));

static const char *const fate_names[] = {[FATE_PASSES] = "passes",
	[FATE_UNCERTAIN] = "uncertain",
	[FATE_DROPPED] = "dropped",
	NULL};
static const char *const packet_purpose_names[] = {[PACKET_REQUEST] = "request",
	[PACKET_ANSWER] = "answer",
	[PACKET_NEIGHBOR] = "neighbor",
	NULL};
static const char *const listener_names[] = {[LISTENER_NONE] = "none",
	[LISTENER_ELSEWHERE] = "elsewhere",
	[LISTENER_BOUND] = "bound",
	[LISTENER_WILDCARD] = "wildcard",
	NULL};

static RECORD(rec_firewall_verdict, struct firewall_verdict, "verdict", NULL,
	"what all nftables of a pod do with a connection",
	REC_ENUM(struct firewall_verdict, fate, "fate", REC_REQUIRED, enum fate, fate_names,
		"of the connection"),
	REC_ENUM(struct firewall_verdict, packet, "packet", REC_OPTIONAL, enum packet_purpose,
		packet_purpose_names,
		"that does not pass for certain; neighbor: ARP or neighbor discovery"),
	REC_STR(struct firewall_verdict, table, "table", REC_OPTIONAL, MAX_NAME, NULL,
		"that decides, with its family"),
	REC_STR(struct firewall_verdict, chain, "chain", REC_OPTIONAL, MAX_NAME, NULL,
		"that decides"),
	REC_INT(struct firewall_verdict, handle, "handle", REC_OPTIONAL, 0, INT64_MAX,
		"of the rule that decides; unset: the chain's policy does"),
	REC_ENUM(struct firewall_verdict, cause, "counter", REC_OPTIONAL, enum drop_cause,
		drop_cause_names, "of that rule, if it is one of netclaim's"),
	REC_STR(struct firewall_verdict, doubt, "expression", REC_OPTIONAL, MAX_NAME, NULL,
		"the kind of expression whose result is unknown"));

RECORD(rec_netns_findings, struct netns_findings, "namespace findings", NULL,
	"a pod's sysctls, nftables and sockets",
	REC_RECS(struct netns_findings, missing, "missing", REC_OPTIONAL, MAX_POD_TABLES,
		struct table_index, &rec_table_index,
		"the tables that the pod has removed or flushed"),
	REC_SUB(struct netns_findings, drops, "drops", REC_OPTIONAL, struct drops, &rec_drops,
		"of the tables"),
	REC_INT(struct netns_findings, n_links, "links", REC_OPTIONAL, 0, MAX_ANY_INT,
		"of other programs, with the pod's first interface"),
	DIFFERENCES(struct netns_findings),
	REASON(struct netns_findings, unread_ruleset, "nftablesNotChecked",
		"why nftables could not be read"),
	REC_SUB(struct netns_findings, firewall, "firewall", REC_OPTIONAL,
		struct firewall_verdict, &rec_firewall_verdict, "for the connection"),
	REC_STR(struct netns_findings, crowded_address, "crowdedAddress", REC_OPTIONAL,
		MAX_LABEL, check_ip_address,
		"the set of the UDP clients that have called this address is full"),
	REC_BOOL(struct netns_findings, has_full_flow_set, "hasFullFlowSet", REC_OPTIONAL,
		"a set of flows with hosts behind the router is full"),
	REC_BOOL(struct netns_findings, has_legacy_tables, "iptablesLegacy", REC_OPTIONAL,
		"the pod has tables of iptables-legacy, which are not evaluated"),
	REC_BOOL(struct netns_findings, may_filter_arp, "mayFilterARP", REC_OPTIONAL,
		"a base chain of the pod's own sees ARP packets"),
	REC_BOOL(struct netns_findings, may_filter_ipv6, "mayFilterIPv6", REC_OPTIONAL,
		"one sees IPv6 packets"),
	REC_ENUM(struct netns_findings, listener, "listener", REC_OPTIONAL, enum listener,
		listener_names,
		"the pod's socket for the port of an inbound connection; unset: unknown"),
	REC_STR(struct netns_findings, listener_address, "listenerAddress", REC_OPTIONAL, 0,
		check_ip_address,
		"of a socket that listens elsewhere; unset: it is bound to another link"));

/* --- netns.ask and netns.node.ask ---------------------------------------------------------- */

[[nodiscard]] static int check_host_address(const char *text, struct err *err)
{
	return (strchr(text, '/') ? check_ip_prefix : check_ip_address)(text, err);
}

static const char *const probe_kind_names[] = {[PROBE_ADDRESS] = "probe",
	[PROBE_QUESTION] = "question",
	[PROBE_ANNOUNCEMENT] = "announcement",
	NULL};
static RECORD(rec_probe_packet, struct probe_packet, "packet", NULL,
	"of ARP or neighbor discovery",
	REC_ENUM(struct probe_packet, kind, "kind", REC_REQUIRED, enum probe_kind,
		probe_kind_names,
		"a probe is from no address of the claim, and a question from the link's address"),
	REC_STR(struct probe_packet, address, "address", REC_REQUIRED, 0, check_host_address,
		"that is asked for or announced"),
	REC_STR(struct probe_packet, mac, "mac", REC_OPTIONAL, MAX_MAC, NULL,
		"of the host that is asked; unset: all hosts are"));

RECORD(rec_netns_ask, struct netns_ask, "packets", NULL, "what a link sends",
	REC_INT(struct netns_ask, ifindex, "ifIndex", REC_OPTIONAL, 1, INT32_MAX,
		"of the link in the namespace; unset: it is found by its name"),
	REC_STR(struct netns_ask, if_name, "ifName", REC_OPTIONAL, 0, check_kernel_if_name,
		"of the link"),
	REC_RECS(struct netns_ask, packets, "packets", REC_OPTIONAL, MAX_LINK_ADDRESSES,
		struct probe_packet, &rec_probe_packet, "each is sent once"),
	REC_INT(struct netns_ask, listen_ms, "listenMilliseconds", REC_OPTIONAL, 0,
		MAX_PROBE_LISTEN_MS, "how long a missing answer is waited for"),
	REC_BOOL(struct netns_ask, shares_mac, "sharesMAC", REC_OPTIONAL,
		"the link has the MAC address of its parent, which therefore gets the answers to an ARP probe"),
	REC_BOOL(struct netns_ask, spares_siblings, "sparesSiblings", REC_OPTIONAL,
		"the parent of a macvlan sends the ARP probes, so that its other macvlans get no copy"),
	REC_BOOL(struct netns_ask, spares_stack, "sparesStack", REC_OPTIONAL,
		"send nothing if a packet socket receives all frames of the link"),
	REC_BOOL(struct netns_ask, trusts_entries, "trustsEntries", REC_OPTIONAL,
		"without packet sockets, a neighbor entry of the node counts as an answer"));

RECORD(rec_netns_answers, struct netns_answers, "answers", NULL, "the hosts that have answered",
	REC_STRMAP(struct netns_answers, answers, "answers", REC_OPTIONAL, MAX_LINK_ADDRESSES,
		check_host_address, "address -> MAC address of the host that has it"),
	REC_STRLIST(struct netns_answers, unasked, "unasked", REC_OPTIONAL, MAX_LINK_ADDRESSES,
		check_host_address, "the addresses whose packets the link cannot send"),
	REASON(struct netns_answers, why_unasked, "cause",
		"why the link has no packet sockets"),
	REC_INT(struct netns_answers, n_sent, "sent", REC_OPTIONAL, 0, MAX_LINK_ADDRESSES,
		"the number of packets"),
	REC_INT(struct netns_answers, listened_ms, "listenedMilliseconds", REC_OPTIONAL, 0,
		INT32_MAX, "since the last packet"),
	REC_BOOL(struct netns_answers, has_stack, "stack", REC_OPTIONAL,
		"a program reads all frames of the link, so nothing was sent"));

bool probe_awaits_answer(const struct netns_ask *request, const struct netns_answers *found)
{
	LIST_FOR_EACH (const struct probe_packet, packet, &request->packets)
		if (packet->kind.v != PROBE_ANNOUNCEMENT &&
			!strmap_get(&found->answers, packet->address) &&
			!strlist_has(&found->unasked, packet->address))
			return true;
	return false;
}

/* --- device.read -------------------------------------------------------------------------- */

RECORD(rec_device_read, struct device_read, "reading", NULL,
	"what is read of a link in its pod",
	REC_SUB(struct device_read, allocation, "allocation", REC_REQUIRED, struct device_alloc,
		&rec_device_alloc, "whose link is checked"),
	REC_STR(struct device_read, if_name, "ifName", REC_REQUIRED, 0, check_kernel_if_name,
		"its name in the pod"),
	REC_INT(struct device_read, confirmed_ms, "confirmedMilliseconds", REC_OPTIONAL, 0,
		INT32_MAX,
		"a next hop answers if the kernel has confirmed it within this time"),
	REC_INT(struct device_read, failed_ms, "failedMilliseconds", REC_OPTIONAL, 0, INT32_MAX,
		"it does not if the kernel has asked it in vain within this time"),
	REC_BOOL(struct device_read, has_silence, "silence", REC_OPTIONAL,
		"a next hop has not answered, so the causes of that are looked for"),
	REC_BOOL(struct device_read, reads_children, "children", REC_OPTIONAL,
		"looks for the link's addresses on other programs' ipvlans of its parent"),
	REC_BOOL(struct device_read, reads_macvlans, "macvlans", REC_OPTIONAL,
		"the same for macvlans, which is slow"),
	REC_STR(struct device_read, destination, "destination", REC_OPTIONAL, 0,
		check_ip_address, "whose route is looked up; no packet is sent there"),
	REC_SUB(struct device_read, connection, "connection", REC_OPTIONAL, struct connection,
		&rec_connection, "with the destination"),
	REC_SUB(struct device_read, description, "description", REC_OPTIONAL,
		struct device_attach, &rec_device_attach,
		"the request of an update, with which the pod is compared; nothing is changed"),
	REC_STR(struct device_read, mac, "mac", REC_OPTIONAL, REC_MAX_TEXT, NULL,
		"that the link had when netclaim last read it"));

RECORD(rec_link_findings, struct link_findings, "findings", NULL,
	"a link in its pod, as it is now",
	REC_BOOL(struct link_findings, is_up, "up", REC_OPTIONAL,
		"unset: the pod does not have the link"),
	REC_BOOL(struct link_findings, has_carrier, "carrier", REC_OPTIONAL, "of the link"),
	REC_BOOL(struct link_findings, is_bridged, "bridged", REC_OPTIONAL,
		"the link is a port of a bridge in the pod, so no host was asked"),
	REC_BOOL(struct link_findings, is_stp_blocked, "stpBlocked", REC_OPTIONAL,
		"STP blocks the link's port on the node's bridge, so the router and the addresses were not checked"),
	REC_BOOL(struct link_findings, lacks_uplink, "lacksUplink", REC_OPTIONAL,
		"on the node's bridge, only the ports of pods have a carrier"),
	REC_STRLIST(struct link_findings, addresses, "ips", REC_OPTIONAL, MAX_LINK_ADDRESSES,
		check_ip_prefix, "of the link"),
	REC_BOOL(struct link_findings, lacks_address, "lacksAddress", REC_OPTIONAL,
		"one that netclaim has given is not on the link"),
	REC_STRLIST(struct link_findings, lost, "lostIPs", REC_OPTIONAL, MAX_LINK_ADDRESSES,
		check_ip_prefix,
		"those addresses, unless the pod seems to have taken the link over"),
	REC_BOOL(struct link_findings, is_port, "port", REC_OPTIONAL,
		"the link is a port of a bridge, bond or VRF in the pod"),
	REC_BOOL(struct link_findings, has_old_copy, "oldCopy", REC_OPTIONAL,
		"a route of eth0 has changed since netclaim has copied it"),
	REC_BOOL(struct link_findings, has_altered_port, "alteredPort", REC_OPTIONAL,
		"a program on the node has changed the port of the VF"),
	REC_STR(struct link_findings, lost_hop, "lostHop", REC_OPTIONAL, 0, check_ip_address,
		"a router or gateway whose silence is a fault"),
	REC_INT(struct link_findings, mtu, "mtu", REC_OPTIONAL, 0, UINT32_MAX, "of the link"),
	REC_STR(struct link_findings, other_subnet, "otherSubnet", REC_OPTIONAL, 0,
		check_ip_prefix,
		"a subnet of the node on the link's parent; unset: the link is in such a subnet, or there is none"),
	REC_STRMAP(struct link_findings, rivals, "rivals", REC_OPTIONAL, MAX_LINK_ADDRESSES,
		check_ip_prefix, "address -> MAC address of another host that has it"),
	REC_STR(struct link_findings, router, "router", REC_OPTIONAL, 0, check_ip_address,
		"of the link's network"),
	REC_BOOL(struct link_findings, router_answers, "routerAnswers", REC_OPTIONAL,
		"the pod; unset: it was not asked"),
	REC_BOOL(struct link_findings, router_answers_node, "routerAnswersNode", REC_OPTIONAL,
		"unset: the node has not asked it"),
	REC_RECS(struct link_findings, next_hops, "nextHops", REC_OPTIONAL, MAX_NEXT_HOPS,
		struct next_hop, &rec_next_hop,
		"the router of each IP family and the gateways of the link's routes, unless they have static neighbor entries"),
	REC_BOOL(struct link_findings, is_intercepted, "intercepted", REC_OPTIONAL,
		"a program in the pod may take the answers of next hops before the kernel reads them"),
	REC_BOOL(struct link_findings, route_is_own, "routeIsOwn", REC_OPTIONAL,
		"the pod sends to the destination by this link"),
	REC_BOOL(struct link_findings, is_node, "destinationIsNode", REC_OPTIONAL,
		"the destination is an address of the node"),
	REC_BOOL(struct link_findings, is_local_pod, "destinationIsLocalPod", REC_OPTIONAL,
		"the destination is another pod of the node, by the node's routes"),
	REC_INT(struct link_findings, ifindex, "ifIndex", REC_OPTIONAL, 1, INT32_MAX,
		"of the link"),
	REC_BOOL(struct link_findings, lacks_arp, "noARP", REC_OPTIONAL,
		"the link uses neither ARP nor neighbor discovery, so no host was asked"),
	REC_BOOL(struct link_findings, has_xdp, "xdp", REC_OPTIONAL,
		"the link has an XDP program"),
	REC_INT(struct link_findings, node_ifindex, "nodeIfIndex", REC_OPTIONAL, 1, INT32_MAX,
		"of the node's link in the router's subnet; unset: the node does not ask the router"),
	REASON(struct link_findings, router_unasked, "routerNotChecked",
		"why the router could not be asked"),
	REASON(struct link_findings, unasked, "rivalsNotChecked",
		"why other hosts could not be asked for all addresses"),
	REC_SUB(struct link_findings, ways, "ways", REC_OPTIONAL, struct connection_ways,
		&rec_ways,
		"of the connection; unset: the link has no address of the destination's family"),
	REC_BOOL(struct link_findings, is_changing, "changing", REC_OPTIONAL,
		"the description has changed, and the pod does not have all of that change yet"),
	DIFFERENCES(struct link_findings),
	REASON(struct link_findings, uncompared, "routingNotChecked",
		"why routes, rules and neighbors could not be compared"),
	REC_SUB(struct link_findings, netns, "namespace", REC_OPTIONAL, struct netns_findings,
		&rec_netns_findings, "what netnsd has found"),
	REASON(struct link_findings, uninspected, "namespaceNotChecked",
		"why netnsd has found nothing"),
	REC_STRLIST(struct link_findings, with_gid, "ipsWithGID", REC_OPTIONAL,
		MAX_LINK_ADDRESSES, check_ip_prefix,
		"the addresses that have a GID on the pod's RoCE device"),
	REC_STRLIST(struct link_findings, without_gid, "ipsWithoutGID", REC_OPTIONAL,
		MAX_LINK_ADDRESSES, check_ip_prefix,
		"the addresses that have no GID on the pod's RoCE device"),
	REASON(struct link_findings, unread_gids, "gidsNotChecked",
		"why the GIDs could not be read"));
