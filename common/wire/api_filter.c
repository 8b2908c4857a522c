/* SPDX-License-Identifier: Apache-2.0 */
/* The records of the tables of nftables: between statd and netnsd, and in the rows of allocations. */
#include "common/wire/api_internal.h"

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

#define UNBRIDGED(type_)                                                                       \
	REC_INT(type_, unbridged, "unbridgedIfIndex", REC_OPTIONAL, 0, INT32_MAX,              \
		"the link that must carry no frames of a bridge in the pod; 0: none; unset: no change")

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
		NULL, "its own, beside those that it has now"),
	REC_BOOL(struct netns_guard, autoconf, "autoconf", REC_OPTIONAL,
		"it may get addresses in the prefixes that routers advertise"),
	REC_INT(struct netns_guard, bits_per_s, "bandwidth", REC_OPTIONAL, 8, MAX_ANY_INT,
		"bits per second; unset: no limit"),
	UNBRIDGED(struct netns_guard));

RECORD(rec_netns_drops, struct netns_drops, "tables", NULL, "whose drops are wanted",
	LINK_NAME(
		struct netns_drops, filter, "filter", REC_OPTIONAL, "name, as in netns.filter"),
	LINK_NAME(
		struct netns_drops, guard, "guard", REC_OPTIONAL, "ifName, as in netns.guard"));

#define DROPS(cause, name, doc)                                                                \
	REC_INT(struct drops, v[cause], name, REC_OPTIONAL, 0, MAX_ANY_INT, doc)

RECORD(rec_drops, struct drops, "drops", NULL, "packets that a device's filter has dropped",
	DROPS(DROP_INGRESS, "ingress", "received, and not allowed by ingress"),
	DROPS(DROP_EGRESS, "egress", "to be sent, and not allowed by egress"),
	DROPS(DROP_SPOOFING, "spoofing", "to be sent, and not allowed by antiSpoofing"),
	DROPS(DROP_BANDWIDTH, "bandwidth", "to be sent beyond the booked bandwidth"),
	DROPS(DROP_BRIDGED, "bridged",
		"from or to a bridge in the pod, which no filter can examine"));

RECORD(rec_row_filter, struct row_filter, "filter in force", NULL,
	"the tables of an allocation in its sandbox",
	REC_INT(struct row_filter, rules, "Rules", REC_OPTIONAL, 0, MAX_ANY_INT,
		"hash of the pool's ingress and egress, or 1 for the claim's alone; 0: uncertain; unset: none"),
	REC_INT(struct row_filter, anti_spoofing, "AntiSpoofing", REC_OPTIONAL, 0, 1,
		"1: in force; 0: uncertain; unset: none"));

RECORD(rec_udp_answers, struct udp_answers, "UDP answers", NULL,
	"the addresses that UDP servers are to answer from",
	REC_STRLIST(struct udp_answers, addresses, "addresses", REC_OPTIONAL,
		MAX_ANSWER_ADDRESSES, check_ip_address, "of the pod; unset: none"),
	REC_STRMAP(struct udp_answers, links, "links", REC_OPTIONAL, MAX_ANSWER_ADDRESSES, NULL,
		"address -> the link whose multicasts and broadcasts are answered from it"),
	REC_BOOL(struct udp_answers, is_due, "due", REC_OPTIONAL,
		"the rules in the sandbox may differ from this list"));
