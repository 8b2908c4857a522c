/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The kernel drops in a socket filter what is about other links, before this process would be
 * woken: a node's links change with every pod.
 */
#include "common/netdev/links/link_reports.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/if_addr.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <netlink/msg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "common/base/log.h"
#include "common/netdev/netlink/nl_internal.h"
#include "common/netdev/links/nl_route.h"
#include "common/netdev/netlink/reports.h"

#define MAX_RANGES 200 /* of indexes in the filter, which older kernels limit to 20 KiB */

#define WHAT "reports of links"

#define GROUP(number_) (1u << ((number_) - 1))

int link_reports_open(bool with_routes, struct err *err)
{
	const uint32_t of_routes = GROUP(RTNLGRP_IPV4_ROUTE) | GROUP(RTNLGRP_IPV6_ROUTE) |
				   GROUP(RTNLGRP_IPV4_IFADDR) | GROUP(RTNLGRP_IPV6_IFADDR) |
				   GROUP(RTNLGRP_IPV4_RULE) | GROUP(RTNLGRP_IPV6_RULE) |
				   GROUP(RTNLGRP_NEXTHOP);
	cleanup_close int fd = reports_open(NETLINK_ROUTE, WHAT, err);

	if (fd < 0)
		return -1;
	link_reports_watch(fd, NULL, 0);
	if (reports_join(fd, GROUP(RTNLGRP_LINK) | (with_routes ? of_routes : 0), WHAT, err) <
		0)
		return -1;
	return take_fd(&fd);
}

struct filter {
	struct sock_filter v[3 * MAX_RANGES + 32];
	unsigned short n;
};

#define PASS UINT32_MAX
#define DROP 0

static void put(struct filter *f, uint16_t code, uint32_t k, uint8_t if_true, uint8_t if_false)
{
	f->v[f->n++] = (struct sock_filter)BPF_JUMP(code, k, if_true, if_false);
}

/* Ends with the routes, rules and nexthops decided, and goes on for links and addresses. A filter reads the byte order of the
 * network, and a message has that of the host. */
static void put_types(struct filter *f)
{
	const uint16_t equals = BPF_JMP | BPF_JEQ | BPF_K;

	put(f, BPF_LD | BPF_H | BPF_ABS, offsetof(struct nlmsghdr, nlmsg_type), 0, 0);
	put(f, equals, htons(RTM_DELLINK), 9, 0);
	put(f, equals, htons(RTM_NEWLINK), 8, 0);
	put(f, equals, htons(RTM_DELADDR), 7, 0);
	put(f, equals, htons(RTM_NEWADDR), 6, 0);
	put(f, equals, htons(RTM_NEWROUTE), 1, 0);
	put(f, equals, htons(RTM_DELROUTE), 0, 2);
	put(f, BPF_LD | BPF_B | BPF_ABS, NLMSG_HDRLEN + offsetof(struct rtmsg, rtm_dst_len), 0,
		0);
	put(f, BPF_JMP | BPF_JGT | BPF_K, DEFAULT_ROUTE_MAX_LEN, 1, 0);
	put(f, BPF_RET | BPF_K, PASS, 0, 0);
	put(f, BPF_RET | BPF_K, DROP, 0, 0);
}

static_assert(offsetof(struct ifinfomsg, ifi_index) == offsetof(struct ifaddrmsg, ifa_index),
	"one place for both");

/* Loads the link's index as a number, byte by byte from the most significant one. */
static void put_index(struct filter *f)
{
	const uint32_t at = NLMSG_HDRLEN + offsetof(struct ifinfomsg, ifi_index);

	for (uint32_t i = 0; i < 4; i++) {
		if (i > 0) {
			put(f, BPF_ALU | BPF_LSH | BPF_K, 8, 0, 0);
			put(f, BPF_MISC | BPF_TAX, 0, 0, 0);
		}
		put(f, BPF_LD | BPF_B | BPF_ABS, at + (htonl(1) == 1 ? i : 3 - i), 0, 0);
		if (i > 0)
			put(f, BPF_ALU | BPF_OR | BPF_X, 0, 0, 0);
	}
}

/* The links of an adapter's functions mostly have consecutive indexes. The last range covers all that are left. */
static void put_ranges(struct filter *f, const int *sorted, size_t n)
{
	for (size_t first = 0, last = 0, ranges = 1; first < n; first = ++last, ranges++) {
		while (last + 1 < n &&
			(ranges == MAX_RANGES || sorted[last + 1] - sorted[last] <= 1))
			last++;
		put(f, BPF_JMP | BPF_JGE | BPF_K, (uint32_t)sorted[first], 0, 2);
		put(f, BPF_JMP | BPF_JGT | BPF_K, (uint32_t)sorted[last], 1, 0);
		put(f, BPF_RET | BPF_K, PASS, 0, 0);
	}
	put(f, BPF_RET | BPF_K, DROP, 0, 0);
}

static int compare_indexes(const void *a, const void *b)
{
	return *(const int *)a - *(const int *)b;
}

static void attach_filter(int fd, struct filter *filter)
{
	const struct sock_fprog program = {.len = filter->n, .filter = filter->v};

	if (fd >= 0 &&
		setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program)) < 0)
		LOG(WARN, FIELDS(F("err", strerror(errno))),
			"changes of links are detected with a delay");
}

void link_reports_watch_all(int fd)
{
	struct filter filter = {};

	put_types(&filter);
	put(&filter, BPF_RET | BPF_K, PASS, 0, 0);
	attach_filter(fd, &filter);
}

void link_reports_watch(int fd, const int *ifindexes, size_t n)
{
	cleanup_free int *sorted = xcalloc(n + 1, sizeof(*sorted));
	struct filter filter = {};

	if (n)
		memcpy(sorted, ifindexes, n * sizeof(*sorted));
	qsort(sorted, n, sizeof(*sorted), compare_indexes);
	put_types(&filter);
	put_index(&filter);
	put_ranges(&filter, sorted, n);
	attach_filter(fd, &filter);
}

void link_reports_watch_routes(int fd, bool is_on)
{
	static const int groups[] = {
		RTNLGRP_IPV4_ROUTE, RTNLGRP_IPV6_ROUTE, RTNLGRP_IPV4_IFADDR};
	const int option = is_on ? NETLINK_ADD_MEMBERSHIP : NETLINK_DROP_MEMBERSHIP;

	for (size_t i = 0; i < ARRAY_SIZE(groups); i++)
		if (setsockopt(fd, SOL_NETLINK, option, &groups[i], sizeof(groups[i])) < 0)
			LOG(WARN, FIELDS(F("err", strerror(errno))),
				"cannot choose the reports of default routes");
}

static bool is_of_vlan(const struct nlattr *info)
{
	const struct nlattr *kind = nl_find_in(info, IFLA_INFO_KIND);

	return kind && nla_strcmp(kind, "vlan") == 0;
}

/* The kernel removes the IPv4 routes of an address with it, and does not report them. An address also decides whether
 * a rule is the link's own. */
static bool read_routing(const struct nlmsghdr *header, struct link_report *ret)
{
	const struct ifaddrmsg *address = nlmsg_data(header);

	ret->is_of_routes = true;
	switch (header->nlmsg_type) {
	case RTM_NEWROUTE:
	case RTM_DELROUTE:
	case RTM_NEWRULE:
	case RTM_DELRULE:
	case RTM_NEWNEXTHOP:
	case RTM_DELNEXTHOP: return true;
	case RTM_NEWADDR:
	case RTM_DELADDR:
		ret->lost_address = header->nlmsg_type == RTM_DELADDR;
		ret->ifindex =
			nlmsg_valid_hdr(header, sizeof(*address)) ? (int)address->ifa_index : 0;
		ret->has_new_address = ret->ifindex && !ret->lost_address &&
				       address->ifa_scope < RT_SCOPE_LINK;
		return ret->ifindex != 0;
	default: return false;
	}
}

bool link_report_read(const void *message, size_t len, struct link_report *ret)
{
	struct nlattr *attrs[IFLA_MAX + 1];
	struct nlmsghdr *header = (struct nlmsghdr *)(uintptr_t)message;
	const struct ifinfomsg *body;

	*ret = (struct link_report){.mtu = -1};
	if (!nlmsg_ok(header, (int)len))
		return false;
	ret->is_gone = header->nlmsg_type == RTM_DELLINK;
	if (header->nlmsg_type != RTM_NEWLINK && !ret->is_gone)
		return read_routing(header, ret);
	if (nlmsg_parse(header, sizeof(*body), attrs, IFLA_MAX, NULL) < 0)
		return false;
	body = nlmsg_data(header);
	if (attrs[IFLA_IFNAME])
		(void)nla_strlcpy(ret->name, attrs[IFLA_IFNAME], sizeof(ret->name));
	ret->has_master = attrs[IFLA_MASTER];
	ret->has_new_path =
		attrs[IFLA_EVENT] && nla_get_u32(attrs[IFLA_EVENT]) == IFLA_EVENT_IGMP_RESEND;
	ret->is_vlan = is_of_vlan(attrs[IFLA_LINKINFO]);
	nl_format_mac(ret->mac, attrs[IFLA_ADDRESS]);
	ret->ifindex = body->ifi_index;
	ret->flags = body->ifi_flags;
	if (attrs[IFLA_MTU] && nla_len(attrs[IFLA_MTU]) >= (int)sizeof(uint32_t))
		ret->mtu = nla_get_u32(attrs[IFLA_MTU]);
	nl_read_altnames(&ret->altnames, attrs[IFLA_PROP_LIST]);
	return true;
}

bool link_has_carrier(unsigned flags)
{
	return !(flags & IFF_UP) || (flags & LINK_CARRIER);
}

struct draining {
	void (*each)(void *ctx, const struct link_report *report);
	void *ctx;
};

static void read_message(void *ctx, void *message, size_t len)
{
	struct draining *d = ctx;
	struct link_report report;

	if (!link_report_read(message, len, &report))
		return;
	d->each(d->ctx, &report);
	strlist_fini(&report.altnames);
}

bool link_reports_drain(
	int fd, void (*each)(void *ctx, const struct link_report *report), void *ctx)
{
	struct draining d = {.each = each, .ctx = ctx};

	return reports_drain(fd, read_message, &d);
}
