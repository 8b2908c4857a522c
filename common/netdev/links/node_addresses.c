/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Messages are read here, because libnl-route 3.7 does not know nexthop objects, and its cache
 * would hold all routes of a router at once.
 */
#include "common/netdev/links/node_addresses.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/if_addr.h>
#include <linux/nexthop.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <sys/socket.h>

#include "common/netdev/netlink/nl_internal.h"
#include "common/netdev/links/nl_route.h"
#include "common/netdev/netlink/reports.h"

struct reader {
	node_address_fn *each;
	void *ctx;
	bool is_removed;
};

/* --- messages ----------------------------------------------------------------------------- */

static bool is_loopback(const struct ip_prefix *ip)
{
	static const struct ip_prefix v6 = {.bytes[15] = 1, .bits = 128};

	return ip_prefix_is_v6(ip) ? ip_address_equal(ip, &v6) : ip->bytes[0] == 127;
}

static void report(const struct reader *r, enum node_address_kind kind, struct ip_prefix prefix,
	int ifindex)
{
	if (prefix.bits && !ip_prefix_is_link_local(&prefix) && !is_loopback(&prefix))
		r->each(r->ctx, &(struct node_address){.kind = kind,
					.prefix = prefix,
					.ifindex = ifindex,
					.is_removed = r->is_removed});
}

static void read_address(const struct reader *r, struct nlmsghdr *h)
{
	struct link_address a;
	const int ifindex = nl_address_read(h, &a);

	if (!ifindex)
		return;
	report(r, NODE_OWN, a.local, ifindex);
	report(r, NODE_NEXT_HOP, ip_prefix_host(&a.peer), 0);
}

static void read_next_hop(const struct reader *r, const struct route_reader *hop)
{
	const struct link_route *route = &hop->route;
	const struct ip_prefix *to = &route->destination;

	report(r, NODE_NEXT_HOP, route->gateway, 0);
	if (route->ifindex <= 0 || route->type != RTN_UNICAST || route->table == RT_TABLE_LOCAL)
		return;
	if (to->length <= DEFAULT_ROUTE_MAX_LEN)
		r->each(r->ctx, &(struct node_address){.kind = NODE_DEFAULT,
					.prefix.bits = to->bits,
					.ifindex = route->ifindex,
					.is_removed = r->is_removed,
					.gateway = route->gateway,
					.metric = route->metric,
					.is_of_main_table = route->table == RT_TABLE_MAIN});
	else if (!route->gateway.bits && !hop->is_multipath && to->length < to->bits)
		report(r, NODE_ON_LINK, *to, route->ifindex);
}

static void read_route(const struct reader *r, struct nlmsghdr *h)
{
	struct route_reader hop;

	for (bool more = route_reader_init(&hop, h); more; more = route_reader_next(&hop))
		read_next_hop(r, &hop);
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
		report(r, NODE_NEXT_HOP,
			nl_ip_or_none(nlmsg_find_attr(h, sizeof(struct nhmsg), NHA_GATEWAY)),
			0);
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

		/* nothing is undone: what an interrupted listing has found was true a moment ago */
		if (nl_collect(nl, msg, on_listed, &r, &r, 0, err) < 0)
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

int node_addresses_watch_own(int fd, struct err *err)
{
	struct sock_filter program[] = {
		BPF_STMT(BPF_LD | BPF_H | BPF_ABS, offsetof(struct nlmsghdr, nlmsg_type)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, htons(RTM_NEWADDR), 5, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, htons(RTM_DELADDR), 4, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, htons(RTM_NEWROUTE), 1, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, htons(RTM_DELROUTE), 0, 5),
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS,
			NLMSG_HDRLEN + offsetof(struct rtmsg, rtm_dst_len)),
		BPF_JUMP(BPF_JMP | BPF_JGT | BPF_K, DEFAULT_ROUTE_MAX_LEN, 3, 2),
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS,
			NLMSG_HDRLEN + offsetof(struct ifaddrmsg, ifa_scope)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, RT_SCOPE_LINK, 1, 0),
		BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	const struct sock_fprog filter = {ARRAY_SIZE(program), program};

	if (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) < 0)
		return err_errno(err, errno, "filtering the reports of addresses");
	return node_addresses_watch(fd, err);
}

static void on_report(void *reader, void *messages, size_t len)
{
	const struct reader *r = reader;

	node_addresses_parse(messages, len, r->each, r->ctx);
}

bool node_addresses_drain(int fd, node_address_fn *each, void *ctx)
{
	return reports_drain(fd, on_report, &(struct reader){.each = each, .ctx = ctx});
}
