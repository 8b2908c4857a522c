/* SPDX-License-Identifier: Apache-2.0 */
#include "common/wire/api_netns.h"

#include "common/wire/api_internal.h"

const char *const netns_protocol_names[] = {[NETNS_ROUTE] = "route",
	[NETNS_GENERIC] = "generic",
	[NETNS_DHCP] = "dhcp",
	[NETNS_RDMA] = "rdma",
	NULL};

FIELDS_OF(netns_socket_fields){
	REC_ENUM(struct netns_socket, protocol, "protocol", REC_REQUIRED, enum netns_protocol,
		netns_protocol_names, "route, generic or RDMA netlink, or packets for DHCP"),
	REC_STR(struct netns_socket, if_name, "ifName", REC_OPTIONAL, 0, check_kernel_if_name,
		"interface in the namespace; only for dhcp"),
	REC_INT(struct netns_socket, ifindex, "ifIndex", REC_OPTIONAL, 1, INT32_MAX,
		"of that interface, which may have another name by now"),
	REC_BOOL(struct netns_socket, has_frames, "frames", REC_OPTIONAL,
		"the socket has whole Ethernet frames, also those for a guest behind the interface"),
};

[[nodiscard]] static int check_netns_socket(const void *rec, struct err *err)
{
	const struct netns_socket *s = rec;

	if ((s->protocol.v == NETNS_DHCP) == (s->if_name != NULL))
		return 0;
	return err_set(
		err, ERR_INVALID, "ifName: %s", s->if_name ? "is only for dhcp" : "is missing");
}
REC_DESC(rec_netns_socket, struct netns_socket, "socket", netns_socket_fields,
	check_netns_socket, "which socket to open");

RECORD(rec_netns_rdma, struct netns_rdma, "RDMA device", NULL, "an RDMA device in a namespace",
	REC_INT(struct netns_rdma, index, "index", REC_REQUIRED, 0, UINT32_MAX,
		"of the RDMA device"));

RECORD(rec_netns_sysctl, struct netns_sysctl, "settings", NULL, "sysctls of one interface",
	REC_STR(struct netns_sysctl, if_name, "ifName", REC_REQUIRED, 0, check_kernel_if_name,
		"interface in the namespace"),
	REC_RECS(struct netns_sysctl, settings, "settings", REC_REQUIRED, 0,
		struct sysctl_setting, &rec_sysctl_setting, "applied in this order"),
	REC_BOOL(struct netns_sysctl, stops_ipv6_forwarding, "stopsIPv6Forwarding",
		REC_OPTIONAL, "also sets net.ipv6.conf.all.forwarding to 0"));

const char *const drop_cause_names[] = {
	[DROP_INGRESS] = "ingress",
	[DROP_EGRESS] = "egress",
	[DROP_SPOOFING] = "spoofing",
	[DROP_BANDWIDTH] = "bandwidth",
	[DROP_BRIDGED] = "bridged",
	NULL,
};

#define LINK_NAME(s, member, name, flags, doc)                                                 \
	REC_STR(s, member, name, flags, MAX_IF_NAME, check_kernel_if_name, doc)

#define UNBRIDGED(type_)                                                                                 \
	REC_INT(type_, unbridged, "unbridgedIfIndex", REC_OPTIONAL, 0, INT32_MAX,                        \
		"the link that must carry no frames of a bridge in the pod; 0: none; unset: no change"), \
		REC_STR(type_, guest_mac, "guestMAC", REC_OPTIONAL, 0, check_mac,                        \
			"that link does carry the frames that come from this address, and all that arrive")

RECORD(rec_netns_filter, struct netns_filter, "filter", NULL,
	"the connections that a device allows",
	LINK_NAME(struct netns_filter, name, "name", REC_REQUIRED, "of the device's own link"),
	REC_STRLIST(struct netns_filter, links, "links", REC_REQUIRED, BOND_MAX_MEMBERS + 1,
		check_kernel_if_name,
		"whose packets are filtered: that link, or a bond and its members"),
	REC_STRLIST(struct netns_filter, addresses, "addresses", REC_OPTIONAL,
		2 * MAX_LINK_ADDRESSES, NULL,
		"its own: ingress holds for them on the pod's other links, too"),
	REC_RECS(struct netns_filter, filters, "filters", REC_OPTIONAL, NETNS_MAX_FILTERS,
		struct packet_filter, &rec_packet_filter,
		"a connection must pass all of them; unset: the device has no filter"),
	UNBRIDGED(struct netns_filter));

RECORD(rec_netns_guard, struct netns_guard, "guard", NULL, "what a link may send",
	LINK_NAME(struct netns_guard, if_name, "ifName", REC_REQUIRED,
		"of the link, or of a bond"),
	REC_BOOL(struct netns_guard, anti_spoofing, "antiSpoofing", REC_OPTIONAL,
		"it sends only from its own addresses"),
	REC_STRLIST(struct netns_guard, addresses, "addresses", REC_OPTIONAL, NETNS_MAX_SOURCES,
		NULL, "its own, beside its link-local and SLAAC addresses"),
	REC_BOOL(struct netns_guard, autoconf, "autoconf", REC_OPTIONAL,
		"it may get addresses in the prefixes that routers advertise"),
	REC_INT(struct netns_guard, bits_per_s, "bandwidth", REC_OPTIONAL, 8, MAX_ANY_INT,
		"bits per second; unset: no limit"),
	REC_STR(struct netns_guard, only_mac, "onlyMAC", REC_OPTIONAL, 0, check_mac,
		"antiSpoofing checks nothing but that a frame has this source"),
	UNBRIDGED(struct netns_guard));

RECORD(rec_netns_drops, struct netns_drops, "tables", NULL, "whose drops are wanted",
	LINK_NAME(
		struct netns_drops, filter, "filter", REC_OPTIONAL, "name, as in netns.filter"),
	LINK_NAME(
		struct netns_drops, guard, "guard", REC_OPTIONAL, "ifName, as in netns.guard"));

RECORD(rec_netns_count, struct netns_count, "interfaces", NULL, "of other programs",
	REC_INT(struct netns_count, links, "links", REC_REQUIRED, 0, MAX_ANY_INT,
		"their number, with the pod's first interface"));

RECORD(rec_netns_verify, struct netns_verify, "expected tables", NULL,
	"that netclaim has set in a pod",
	LINK_NAME(struct netns_verify, filter, "filter", REC_OPTIONAL,
		"name, as in netns.filter"),
	LINK_NAME(
		struct netns_verify, guard, "guard", REC_OPTIONAL, "ifName, as in netns.guard"),
	REC_BOOL(struct netns_verify, answers, "answers", REC_OPTIONAL,
		"the table of netns.answers"),
	REC_BOOL(struct netns_verify, fence, "fence", REC_OPTIONAL,
		"the table for notForwarding of netns.answers"));

#define DROPS(cause, name, doc)                                                                \
	REC_INT(struct drops, v[cause], name, REC_OPTIONAL, 0, MAX_ANY_INT, doc)

RECORD(rec_drops, struct drops, "drops", NULL, "packets that a device's filter has dropped",
	DROPS(DROP_INGRESS, "ingress", "received, and not allowed by ingress"),
	DROPS(DROP_EGRESS, "egress", "to be sent, and not allowed by egress"),
	DROPS(DROP_SPOOFING, "spoofing", "to be sent, and not allowed by antiSpoofing"),
	DROPS(DROP_BANDWIDTH, "bandwidth", "to be sent beyond the booked bandwidth"),
	DROPS(DROP_BRIDGED, "bridged",
		"from or to a bridge in the pod, which no filter can examine"));
