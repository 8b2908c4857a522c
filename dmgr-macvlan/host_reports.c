/* SPDX-License-Identifier: Apache-2.0 */
/* The socket is in the kernel's groups only while a parent is watched, so a node without
 * hostAccess is not woken by the links and routes of its pods. */
#include "dmgr-macvlan/host_reports.h"

#include <errno.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/socket.h>
#include <string.h>
#include <sys/socket.h>

#include "common/base/log.h"
#include "common/netdev/netlink/reports.h"

#define WHAT "reports of addresses and routes"

struct watched_parent {
	int parent, link;
};

int host_reports_open(struct host_reports *reports, struct err *err)
{
	reports->fd = reports_open(NETLINK_ROUTE, WHAT, err);
	return reports->fd < 0 ? -1 : reports_join(reports->fd, 0, WHAT, err);
}

void host_reports_fini(struct host_reports *reports)
{
	close_fd(&reports->fd);
	free(take_ptr(reports->v));
	reports->n = 0;
}

static void set_membership(int fd, int option)
{
	static const int groups[] = {RTNLGRP_LINK, RTNLGRP_IPV4_IFADDR, RTNLGRP_IPV6_IFADDR,
		RTNLGRP_IPV4_ROUTE, RTNLGRP_IPV6_ROUTE};

	for (size_t i = 0; i < ARRAY_SIZE(groups); i++)
		if (setsockopt(fd, SOL_NETLINK, option, &groups[i], sizeof(groups[i])) < 0)
			LOG(WARN, FIELDS(F("err", strerror(errno))), "cannot choose the " WHAT);
}

void host_reports_watch(struct host_reports *reports, int parent, int link)
{
	size_t at = 0;

	if (reports->n == 0)
		set_membership(reports->fd, NETLINK_ADD_MEMBERSHIP);
	while (at < reports->n && reports->v[at].parent != parent)
		at++;
	if (at == reports->n)
		reports->v = xrealloc(reports->v, ++reports->n, sizeof(*reports->v));
	reports->v[at] = (struct watched_parent){parent, link};
}

void host_reports_clear(struct host_reports *reports)
{
	if (reports->n)
		set_membership(reports->fd, NETLINK_DROP_MEMBERSHIP);
	reports->n = 0;
}

/* The kernel reports a parent whenever it gets or loses a child. parents.c reads those reports. */
static bool is_watched(const struct host_reports *reports, int ifindex, bool or_parent)
{
	for (size_t i = 0; i < reports->n; i++)
		if (ifindex == reports->v[i].link ||
			(or_parent && ifindex == reports->v[i].parent))
			return true;
	return false;
}

static bool is_change(
	const struct host_reports *reports, struct nlmsghdr *header, uint32_t own_port)
{
	const struct ifinfomsg *link = nlmsg_data(header);
	const struct ifaddrmsg *address = nlmsg_data(header);
	const struct nlattr *oif;

	switch (header->nlmsg_type) {
	case RTM_NEWLINK:
	case RTM_DELLINK:
		return nlmsg_valid_hdr(header, sizeof(*link)) &&
		       is_watched(reports, link->ifi_index, false);
	case RTM_NEWADDR:
	case RTM_DELADDR:
		return nlmsg_valid_hdr(header, sizeof(*address)) &&
		       is_watched(reports, (int)address->ifa_index, true);
	case RTM_NEWROUTE:
	case RTM_DELROUTE:
		if (header->nlmsg_pid == own_port ||
			!nlmsg_valid_hdr(header, sizeof(struct rtmsg)))
			return false;
		oif = nlmsg_find_attr(header, sizeof(struct rtmsg), RTA_OIF);
		return oif ? is_watched(reports, (int)nla_get_u32(oif), true)
			   : nlmsg_find_attr(header, sizeof(struct rtmsg), RTA_MULTIPATH) !=
				       NULL;
	default: return false;
	}
}

struct host_draining {
	const struct host_reports *reports;
	uint32_t own_port;
	bool is_changed;
};

static void on_host_report(void *ctx, void *message, size_t len)
{
	struct host_draining *d = ctx;

	if (nlmsg_ok(message, (int)len))
		d->is_changed |= is_change(d->reports, message, d->own_port);
}

bool host_reports_drain(struct host_reports *reports, const struct nl *own)
{
	struct host_draining d = {
		.reports = reports, .own_port = nl_socket_get_local_port(own->sock)};

	return !reports_drain(reports->fd, on_host_report, &d) || d.is_changed;
}
