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

/* --- tables ------------------------------------------------------------------------------- */

static RECORD(rec_bridged, struct netns_bridged, "bridged frames", NULL,
	"a link that must carry no frames of a bridge in the pod",
	REC_INT(struct netns_bridged, ifindex, "ifIndex", REC_REQUIRED, 1, INT32_MAX,
		"of the link"),
	REC_STR(struct netns_bridged, guest_mac, "guestMAC", REC_OPTIONAL, 0, check_mac,
		"the link does carry the frames that come from this address, and all that arrive"));

static RECORD(rec_filter, struct netns_filter, "filter", NULL,
	"the connections that a device allows",
	REC_STRLIST(struct netns_filter, links, "links", REC_REQUIRED, BOND_MAX_MEMBERS + 1,
		check_kernel_if_name,
		"whose packets are filtered: the device's link, or a bond and its members"),
	REC_STRLIST(struct netns_filter, addresses, "addresses", REC_OPTIONAL,
		2 * MAX_LINK_ADDRESSES, NULL,
		"its own: ingress holds for them on the pod's other links, too"),
	REC_RECS(struct netns_filter, filters, "filters", REC_OPTIONAL, NETNS_MAX_FILTERS,
		struct packet_filter, &rec_packet_filter,
		"a connection must pass all of them"));

static RECORD(rec_guard, struct netns_guard, "guard", NULL, "what a link or a bond may send",
	REC_INT(struct netns_guard, ifindex, "ifIndex", REC_OPTIONAL, 1, INT32_MAX,
		"of the link; unset: it is found by its name"),
	REC_BOOL(struct netns_guard, anti_spoofing, "antiSpoofing", REC_OPTIONAL,
		"it sends only from its own addresses"),
	REC_BOOL(struct netns_guard, is_default, "default", REC_OPTIONAL,
		"antiSpoofing also passes the addresses of eth0, and the frames of a bridge in the pod"),
	REC_STRLIST(struct netns_guard, addresses, "addresses", REC_OPTIONAL, NETNS_MAX_SOURCES,
		NULL, "its own, beside its link-local and SLAAC addresses"),
	REC_STR(struct netns_guard, guest_mac, "guestMAC", REC_OPTIONAL, 0, check_mac,
		"one more of its own, which the link may have given to a guest"),
	REC_BOOL(struct netns_guard, autoconf, "autoconf", REC_OPTIONAL,
		"it may get addresses in the prefixes that routers advertise"),
	REC_INT(struct netns_guard, bits_per_s, "bandwidth", REC_OPTIONAL, 8, MAX_ANY_INT,
		"bits per second; unset: no limit"),
	REC_STR(struct netns_guard, only_mac, "onlyMAC", REC_OPTIONAL, 0, check_mac,
		"the source of the frames that antiSpoofing does not examine"));

static RECORD(rec_fence, struct netns_fence, "fence", NULL,
	"what keeps a pod from being a router",
	REC_STRLIST(struct netns_fence, not_forwarding, "notForwarding", REC_OPTIONAL,
		MAX_FENCED_LINKS, check_kernel_if_name, "links that forward nothing"),
	REC_STRLIST(struct netns_fence, not_for_eth0, "notForEth0", REC_OPTIONAL,
		MAX_FENCED_LINKS, check_kernel_if_name,
		"links that take nothing for the addresses of eth0"));

static const char *const pod_table_kind_names[] = {[POD_TABLE_BRIDGED] = "bridged",
	[POD_TABLE_FILTER] = "filter",
	[POD_TABLE_GUARD] = "guard",
	[POD_TABLE_FRAMES] = "frames",
	[POD_TABLE_ANSWERS] = "answers",
	[POD_TABLE_FENCE] = "fence",
	NULL};

[[nodiscard]] static int check_pod_table(const void *rec, struct err *err)
{
	const struct pod_table *t = rec;
	const void *const members[] = {
		t->bridged, t->filter, t->guard, t->frames, t->answers, t->fence};

	for (enum pod_table_kind kind = 0; kind < POD_TABLE_MAX; kind++)
		if (members[kind] && kind != t->kind.v)
			return err_field(err, "%s: is for another kind of table",
				pod_table_kind_names[kind]);
	if ((t->kind.v < POD_TABLE_ANSWERS) != (t->link != NULL))
		return err_field(
			err, "link: %s", t->link ? "is not for this kind" : "is missing");
	return 0;
}

#define RULES(member, type, desc)                                                              \
	REC_SUB(struct pod_table, member, #member, REC_OPTIONAL, type, &desc, "its rules")

RECORD(rec_pod_table, struct pod_table, "table", check_pod_table,
	"one of netclaim's nftables tables; it is absent if it has no rules and is not kept",
	REC_ENUM(struct pod_table, kind, "kind", REC_REQUIRED, enum pod_table_kind,
		pod_table_kind_names, "names the field with its rules"),
	REC_STR(struct pod_table, link, "link", REC_OPTIONAL, MAX_IF_NAME, check_kernel_if_name,
		"whose name the table has; answers and fence are for the whole pod"),
	REC_BOOL(struct pod_table, is_kept, "kept", REC_OPTIONAL,
		"its rules are unknown, and stay as they are"),
	REC_BOOL(struct pod_table, is_new, "new", REC_OPTIONAL,
		"the link has just entered the pod, so the table is written in any case"),
	RULES(bridged, struct netns_bridged, rec_bridged),
	RULES(filter, struct netns_filter, rec_filter),
	RULES(guard, struct netns_guard, rec_guard),
	RULES(frames, struct netns_filter, rec_filter),
	RULES(answers, struct udp_answers, rec_udp_answers),
	RULES(fence, struct netns_fence, rec_fence));

RECORD(rec_netns_apply, struct netns_apply, "description", NULL,
	"what a pod is to have for one link",
	REC_SUB(struct netns_apply, sysctls, "sysctls", REC_OPTIONAL, struct netns_sysctl,
		&rec_netns_sysctl, "written first"),
	REC_RECS(struct netns_apply, tables, "tables", REC_OPTIONAL, POD_TABLE_MAX,
		struct pod_table, &rec_pod_table,
		"each is written unless the pod has its digest"));

static RECORD(rec_part_applied, struct part_applied, "outcome", NULL,
	"of one part of a description",
	REC_STR(struct part_applied, code, "code", REC_OPTIONAL, MAX_WORD, NULL,
		"of the error; unset: the part is in force"),
	REC_STR(struct part_applied, message, "message", REC_OPTIONAL, MAX_ERROR, NULL,
		"of the error"),
	REC_BOOL(struct part_applied, is_missing, "missing", REC_OPTIONAL,
		"the pod lacks the table that was to be kept"));

RECORD(rec_netns_applied, struct netns_applied, "outcomes", NULL,
	"a failure stops no other part",
	REC_SUB(struct netns_applied, sysctls, "sysctls", REC_OPTIONAL, struct part_applied,
		&rec_part_applied, "unset: they are written"),
	REC_RECS(struct netns_applied, tables, "tables", REC_OPTIONAL, POD_TABLE_MAX,
		struct part_applied, &rec_part_applied, "one each, in order"));

struct err *part_error(const struct part_applied *part, struct err *to)
{
	if (!part || !part->code)
		return NULL;
	(void)err_set(to, err_kind_parse(part->code), "%s", part->message ? part->message : "");
	return to;
}

#define DROPS(cause, name, doc)                                                                \
	REC_INT(struct drops, v[cause], name, REC_OPTIONAL, 0, MAX_ANY_INT, doc)

RECORD(rec_drops, struct drops, "drops", NULL, "packets that a device's filter has dropped",
	DROPS(DROP_INGRESS, "ingress", "received, and not allowed by ingress"),
	DROPS(DROP_EGRESS, "egress", "to be sent, and not allowed by egress"),
	DROPS(DROP_SPOOFING, "spoofing", "to be sent, and not allowed by antiSpoofing"),
	DROPS(DROP_BANDWIDTH, "bandwidth", "to be sent beyond the booked bandwidth"),
	DROPS(DROP_BRIDGED, "bridged",
		"from or to a bridge in the pod, which no filter can examine"));
