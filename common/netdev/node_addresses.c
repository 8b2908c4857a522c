/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Messages are read here, because libnl-route 3.7 does not know nexthop objects, and its cache
 * would hold all routes of a router at once.
 */
#include "common/netdev/node_addresses.h"

#include <linux/if_addr.h>
#include <linux/nexthop.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <string.h>
#include <sys/socket.h>

#include "common/netdev/nl_internal.h"
#include "common/netdev/nl_route.h"
#include "common/netdev/reports.h"

#define REPORT_SIZE 8192 /* a route with some 250 next hops */

struct reader {
	node_address_fn *each;
	void *ctx;
	bool is_removed;
	void *buffer; /* of node_addresses_drain() */
};

/* --- messages ----------------------------------------------------------------------------- */

/* The size of the attribute decides the family. */
static void report(const struct reader *r, const struct nlattr *attr, int length, int ifindex)
{
	struct node_address a = {.kind = ifindex ? NODE_OWN : NODE_NEXT_HOP,
		.ifindex = ifindex,
		.is_removed = r->is_removed};

	if (!attr || (nla_len(attr) != 4 && nla_len(attr) != 16))
		return;
	nl_format_address(a.text, nla_len(attr) == 4 ? AF_INET : AF_INET6, attr, length);
	if (!address_is_link_local(a.text) && !str_has_prefix(a.text, "127.") &&
		!str_has_prefix(a.text, "::1/"))
		r->each(r->ctx, &a);
}

/* With a peer, the length is that of the peer's subnet: ip-address(8). */
static void read_address(const struct reader *r, struct nlmsghdr *h)
{
	const struct ifaddrmsg *body = nlmsg_data(h);
	struct nlattr *local, *peer;

	if (!nlmsg_valid_hdr(h, sizeof(*body)) || (int)body->ifa_index <= 0)
		return;
	local = nlmsg_find_attr(h, sizeof(*body), IFA_LOCAL);
	peer = nlmsg_find_attr(h, sizeof(*body), IFA_ADDRESS);
	if (local && peer && nla_memcmp(local, nla_data(peer), (size_t)nla_len(peer)) != 0) {
		report(r, local, 8 * nla_len(local), (int)body->ifa_index);
		report(r, peer, -1, 0);
	} else {
		report(r, local ? local : peer, body->ifa_prefixlen, (int)body->ifa_index);
	}
}

/* RTA_VIA is a struct rtvia: a family of two bytes, and an address of IPv6 for a route of IPv4. */
static void read_gateway(const struct reader *r, struct nlattr *attrs, int len)
{
	const struct nlattr *via = nla_find(attrs, len, RTA_VIA);
	struct {
		struct nlattr head;
		uint8_t bytes[16];
	} address = {.head.nla_len = sizeof(address)};

	report(r, nla_find(attrs, len, RTA_GATEWAY), -1, 0);
	if (!via || nla_len(via) != sizeof(uint16_t) + sizeof(address.bytes))
		return;
	memcpy(address.bytes, (const char *)nla_data(via) + sizeof(uint16_t),
		sizeof(address.bytes));
	report(r, &address.head, -1, 0);
}

static void read_destination(
	const struct reader *r, struct nlmsghdr *h, int ifindex, bool has_gateway)
{
	const struct rtmsg *body = nlmsg_data(h);
	const bool v6 = body->rtm_family == AF_INET6;
	struct node_address a = {
		.kind = NODE_DEFAULT, .ifindex = ifindex, .is_removed = r->is_removed};

	if (ifindex <= 0 || body->rtm_type != RTN_UNICAST || body->rtm_table == RT_TABLE_LOCAL)
		return;
	if (body->rtm_dst_len <= DEFAULT_ROUTE_MAX_LEN) {
		(void)snprintf(a.text, sizeof(a.text), "%s/0", v6 ? "::" : "0.0.0.0");
	} else if (!has_gateway && body->rtm_dst_len < (v6 ? 128 : 32)) {
		a.kind = NODE_ON_LINK;
		nl_format_address(a.text, v6 ? AF_INET6 : AF_INET,
			nlmsg_find_attr(h, sizeof(*body), RTA_DST), body->rtm_dst_len);
	}
	if (*a.text && !address_is_link_local(a.text))
		r->each(r->ctx, &a);
}

static void read_route(const struct reader *r, struct nlmsghdr *h)
{
	const int size = sizeof(struct rtmsg), hop_size = sizeof(struct rtnexthop);
	struct nlattr *hops;

	if (!nlmsg_valid_hdr(h, size))
		return;
	read_gateway(r, nlmsg_attrdata(h, size), nlmsg_attrlen(h, size));
	read_destination(r, h, (int)nl_u32_or_0(nlmsg_find_attr(h, size, RTA_OIF)),
		nlmsg_find_attr(h, size, RTA_GATEWAY) || nlmsg_find_attr(h, size, RTA_VIA));
	hops = nlmsg_find_attr(h, size, RTA_MULTIPATH);
	for (int at = 0; hops && nla_len(hops) - at >= hop_size;) {
		struct rtnexthop *hop = (void *)((char *)nla_data(hops) + at);

		if (hop->rtnh_len < hop_size || hop->rtnh_len > nla_len(hops) - at)
			return;
		read_gateway(r, (void *)(hop + 1), hop->rtnh_len - hop_size);
		read_destination(r, h, hop->rtnh_ifindex, true);
		at += (hop->rtnh_len + 3) / 4 * 4;
	}
}

static void read_message(struct reader *r, struct nlmsghdr *h)
{
	const int type = h->nlmsg_type;

	r->is_removed = type == RTM_DELADDR || type == RTM_DELROUTE || type == RTM_DELNEXTHOP;
	if (type == RTM_NEWADDR || type == RTM_DELADDR)
		read_address(r, h);
	else if (type == RTM_NEWROUTE || type == RTM_DELROUTE)
		read_route(r, h);
	else if ((type == RTM_NEWNEXTHOP || type == RTM_DELNEXTHOP) &&
		 nlmsg_valid_hdr(h, sizeof(struct nhmsg)))
		report(r, nlmsg_find_attr(h, sizeof(struct nhmsg), NHA_GATEWAY), -1, 0);
}

void node_addresses_parse(void *messages, size_t len, node_address_fn *each, void *ctx)
{
	struct reader r = {.each = each, .ctx = ctx};
	int left = (int)len;

	for (struct nlmsghdr *h = messages; nlmsg_ok(h, left); h = nlmsg_next(h, &left))
		read_message(&r, h);
}

/* --- listing ------------------------------------------------------------------------------ */

static int on_listed(struct nl_msg *msg, void *reader)
{
	read_message(reader, nlmsg_hdr(msg));
	return NL_OK;
}

/* What an interrupted listing has found was true a moment ago. */
static void keep_listed(void *reader UNUSED)
{
}

int node_addresses_list(struct nl *nl, node_address_fn *each, void *ctx, struct err *err)
{
	static const struct {
		int type;
		uint8_t family;
		size_t size;
		const char *what;
	} lists[] = {
		{RTM_GETADDR, AF_UNSPEC, sizeof(struct ifaddrmsg), "addresses"},
		{RTM_GETROUTE, AF_INET, sizeof(struct rtmsg), "routes of IPv4"},
		{RTM_GETROUTE, AF_INET6, sizeof(struct rtmsg), "routes of IPv6"},
		{RTM_GETNEXTHOP, AF_UNSPEC, sizeof(struct nhmsg), "nexthop objects"},
	};
	struct reader r = {.each = each, .ctx = ctx};

	for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
		/* the longest of the headers, which all begin with the family */
		const struct rtmsg body = {.rtm_family = lists[i].family};
		struct nl_msg *msg =
			nl_request(lists[i].type, NLM_F_DUMP, &body, lists[i].size);

		if (nl_collect(nl, msg, on_listed, keep_listed, &r, err) < 0)
			return err_wrap(err, "listing the node's %s", lists[i].what);
	}
	return 0;
}

/* --- reports ------------------------------------------------------------------------------ */

int node_addresses_watch(int fd, struct err *err)
{
	static const unsigned groups[] = {RTNLGRP_IPV4_IFADDR, RTNLGRP_IPV6_IFADDR,
		RTNLGRP_IPV4_ROUTE, RTNLGRP_IPV6_ROUTE, RTNLGRP_NEXTHOP};
	uint32_t all = 0;

	for (size_t i = 0; i < ARRAY_SIZE(groups); i++)
		all |= 1u << (groups[i] - 1);
	return reports_join(fd, all, "reports of addresses", err);
}

static void on_report(void *reader, size_t len)
{
	const struct reader *r = reader;

	node_addresses_parse(r->buffer, len, r->each, r->ctx);
}

bool node_addresses_drain(int fd, node_address_fn *each, void *ctx)
{
	uint32_t buffer[REPORT_SIZE / sizeof(uint32_t)];
	struct reader r = {.each = each, .ctx = ctx, .buffer = buffer};

	return reports_drain(fd, buffer, sizeof(buffer), on_report, &r);
}
