/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/origin/link_net.h"

#define ADDRESS_SIZE 64 /* of a text in a record */

/* --- the records -------------------------------------------------------------------------- */

RECORD(rec_origin_address, struct origin_address, "address", NULL, "an address of a link",
	REC_STR(struct origin_address, local, "Local", REC_REQUIRED, ADDRESS_SIZE - 1, NULL,
		"address, with its prefix length if there is no peer"),
	REC_STR(struct origin_address, peer, "Peer", REC_OPTIONAL, ADDRESS_SIZE - 1, NULL,
		"address at the other end, with its prefix length"),
	REC_STR(struct origin_address, broadcast, "Broadcast", REC_OPTIONAL, ADDRESS_SIZE - 1,
		NULL, "of IPv4"),
	REC_STR(struct origin_address, label, "Label", REC_OPTIONAL, ADDRESS_LABEL_SIZE - 1,
		NULL, "of IPv4"),
	REC_INT(struct origin_address, flags, "Flags", REC_OPTIONAL, 0, UINT32_MAX,
		"IFA_F_* (linux/if_addr.h)"),
	REC_INT(struct origin_address, metric, "Metric", REC_OPTIONAL, 0, UINT32_MAX,
		"of its route"),
	REC_INT(struct origin_address, scope, "Scope", REC_OPTIONAL, 0, UINT8_MAX,
		"RT_SCOPE_* (linux/rtnetlink.h)"),
	REC_INT(struct origin_address, proto, "Proto", REC_OPTIONAL, 0, UINT8_MAX,
		"IFAPROT_* (linux/if_addr.h)"));

#define METRIC(which_, name_)                                                                  \
	REC_INT(struct origin_route, metrics[which_], name_, REC_OPTIONAL, 0, UINT32_MAX,      \
		"RTAX_* (linux/rtnetlink.h)")

RECORD(rec_origin_route, struct origin_route, "route", NULL, "a route by a link",
	REC_STR(struct origin_route, destination, "Destination", REC_REQUIRED, ADDRESS_SIZE - 1,
		NULL, "subnet"),
	REC_STR(struct origin_route, gateway, "Gateway", REC_OPTIONAL, ADDRESS_SIZE - 1, NULL,
		"next hop"),
	REC_STR(struct origin_route, source, "Source", REC_OPTIONAL, ADDRESS_SIZE - 1, NULL,
		"preferred source address"),
	REC_INT(struct origin_route, table, "Table", REC_OPTIONAL, 0, UINT32_MAX,
		"unset: the main table"),
	REC_INT(struct origin_route, metric, "Metric", REC_OPTIONAL, 0, UINT32_MAX, "priority"),
	REC_INT(struct origin_route, scope, "Scope", REC_OPTIONAL, 0, UINT8_MAX,
		"RT_SCOPE_* (linux/rtnetlink.h)"),
	REC_INT(struct origin_route, proto, "Proto", REC_OPTIONAL, 0, UINT8_MAX,
		"RTPROT_* (linux/rtnetlink.h); unset: boot"),
	REC_INT(struct origin_route, type, "Type", REC_OPTIONAL, 0, UINT8_MAX,
		"RTN_* (linux/rtnetlink.h); unset: unicast"),
	REC_INT(struct origin_route, tos, "TOS", REC_OPTIONAL, 0, UINT8_MAX, "of IPv4"),
	REC_INT(struct origin_route, pref, "Pref", REC_OPTIONAL, 0, UINT8_MAX,
		"preference, of IPv6"),
	REC_BOOL(struct origin_route, on_link, "OnLink", REC_OPTIONAL,
		"the gateway is on the link even if no subnet has it"),
	METRIC(RTAX_LOCK, "Lock"),
	METRIC(RTAX_MTU, "MTU"),
	METRIC(RTAX_WINDOW, "Window"),
	METRIC(RTAX_RTT, "RTT"),
	METRIC(RTAX_RTTVAR, "RTTVar"),
	METRIC(RTAX_SSTHRESH, "SSThresh"),
	METRIC(RTAX_CWND, "CWnd"),
	METRIC(RTAX_ADVMSS, "AdvMSS"),
	METRIC(RTAX_REORDERING, "Reordering"),
	METRIC(RTAX_HOPLIMIT, "HopLimit"),
	METRIC(RTAX_INITCWND, "InitCWnd"),
	METRIC(RTAX_FEATURES, "Features"),
	METRIC(RTAX_RTO_MIN, "RTOMin"),
	METRIC(RTAX_INITRWND, "InitRWnd"),
	METRIC(RTAX_QUICKACK, "QuickACK"),
	METRIC(RTAX_FASTOPEN_NO_COOKIE, "FastOpenNoCookie"));

RECORD(rec_origin_neighbor, struct origin_neighbor, "neighbor", NULL,
	"a permanent neighbor of a link",
	REC_STR(struct origin_neighbor, address, "Address", REC_REQUIRED, ADDRESS_SIZE - 1, NULL,
		"IP address"),
	REC_STR(struct origin_neighbor, mac, "MAC", REC_OPTIONAL, LINK_MAC_SIZE - 1, NULL,
		"its link-layer address; unset: a proxy"),
	REC_INT(struct origin_neighbor, flags, "Flags", REC_OPTIONAL, 0, UINT8_MAX,
		"NTF_* (linux/neighbour.h)"),
	REC_INT(struct origin_neighbor, proto, "Proto", REC_OPTIONAL, 0, UINT8_MAX,
		"RTPROT_* (linux/rtnetlink.h)"));

/* --- from and to the kernel's ------------------------------------------------------------- */

struct rec_int int_unless(int64_t v, int64_t unset)
{
	return (struct rec_int){.v = v == unset ? 0 : v, .set = v != unset};
}

static uint32_t int_or(const struct rec_int *i, uint32_t unset)
{
	return i->set ? (uint32_t)i->v : unset;
}

char *dup_unless_empty(const char *text)
{
	return *text ? xstrdup(text) : NULL;
}

static void copy_text(char *to, size_t size, const char *from)
{
	(void)snprintf(to, size, "%s", from ? from : "");
}

/* Returns false if there is a text, and it is no address. */
static bool parse_optional(const char *text, struct ip_prefix *ret)
{
	return ip_prefix_parse(text, ret) || !text || !*text;
}

void origin_address_set(struct origin_address *to, const struct link_address *from)
{
	*to = (struct origin_address){
		.local = xstrdup(from->peer.bits ? ip_address_text(&from->local).s : ip_prefix_text(&from->local).s),
		.peer = dup_unless_empty(ip_prefix_text(&from->peer).s),
		.broadcast = dup_unless_empty(ip_address_text(&from->broadcast).s),
		.label = dup_unless_empty(from->label),
		.flags = int_unless(from->flags, 0),
		.metric = int_unless(from->metric, 0),
		.scope = int_unless(from->scope, 0),
		.proto = int_unless(from->proto, 0),
	};
}

void origin_address_get(const struct origin_address *from, struct link_address *to)
{
	*to = (struct link_address){
		.flags = (uint32_t)from->flags.v,
		.metric = (uint32_t)from->metric.v,
		.scope = (uint8_t)from->scope.v,
		.proto = (uint8_t)from->proto.v,
	};
	if (parse_optional(from->peer, &to->peer) && parse_optional(from->broadcast, &to->broadcast))
		to->local = ip_prefix_from(from->local);
	copy_text(to->label, sizeof(to->label), from->label);
}

void origin_route_set(struct origin_route *to, const struct link_route *from)
{
	*to = (struct origin_route){
		.destination = xstrdup(ip_prefix_text(&from->destination).s),
		.gateway = dup_unless_empty(ip_address_text(&from->gateway).s),
		.source = dup_unless_empty(ip_address_text(&from->source).s),
		.table = int_unless(from->table, RT_TABLE_MAIN),
		.metric = int_unless(from->metric, 0),
		.scope = int_unless(from->scope, 0),
		.proto = int_unless(from->proto, RTPROT_BOOT),
		.type = int_unless(from->type, RTN_UNICAST),
		.tos = int_unless(from->tos, 0),
		.pref = int_unless(from->pref, 0),
		.on_link = {.v = from->on_link, .set = from->on_link},
	};
	for (int i = 0; i <= RTAX_MAX; i++)
		to->metrics[i] = int_unless(from->metrics[i], 0);
}

void origin_route_get(const struct origin_route *from, int ifindex, struct link_route *to)
{
	*to = (struct link_route){
		.table = int_or(&from->table, RT_TABLE_MAIN),
		.metric = (uint32_t)from->metric.v,
		.scope = (uint8_t)from->scope.v,
		.proto = (uint8_t)int_or(&from->proto, RTPROT_BOOT),
		.type = (uint8_t)int_or(&from->type, RTN_UNICAST),
		.tos = (uint8_t)from->tos.v,
		.pref = (uint8_t)from->pref.v,
		.on_link = from->on_link.v,
		.ifindex = ifindex,
	};
	for (int i = 0; i <= RTAX_MAX; i++)
		to->metrics[i] = (uint32_t)from->metrics[i].v;
	if (parse_optional(from->gateway, &to->gateway) && parse_optional(from->source, &to->source))
		to->destination = ip_prefix_from(from->destination);
}

void origin_neighbor_set(struct origin_neighbor *to, const struct link_neighbor *from)
{
	*to = (struct origin_neighbor){
		.address = xstrdup(ip_address_text(&from->address).s),
		.mac = dup_unless_empty(from->mac),
		.flags = int_unless(from->flags, 0),
		.proto = int_unless(from->proto, 0),
	};
}

void origin_neighbor_get(const struct origin_neighbor *from, struct link_neighbor *to)
{
	*to = (struct link_neighbor){
		.flags = (uint8_t)from->flags.v, .proto = (uint8_t)from->proto.v};
	to->address = ip_prefix_from(from->address);
	copy_text(to->mac, sizeof(to->mac), from->mac);
}

bool route_is_of_the_kernel(const struct link_route *route)
{
	return route->proto == RTPROT_KERNEL || route->proto == RTPROT_REDIRECT ||
	       route->proto == RTPROT_RA;
}
