/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/checks/router_watch.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/rtnetlink.h>
#include <sys/socket.h>
#include <utlist.h>

#include "common/manager/origin/link_mark.h"
#include "common/manager/routing/link_canary.h"
#include "common/manager/routing/link_rules.h"
#include "common/netdev/links/nl_route.h"

#define MAX_DROPPED_REPORTS 4096 /* more than a socket holds; a pod can go on causing them */

struct router_watch {
	struct router_watch *next;
	struct router_watches *owner;
	uv_poll_t poll;
	int fd;
	char *device, *share_id;
};

static struct router_watch *find_router_watch(
	const struct router_watches *watches, const struct device_alloc *a)
{
	struct router_watch *w = watches->all;

	while (w &&
		!(str_equal(w->device, a->device->name) && str_equal(w->share_id, a->share_id)))
		w = w->next;
	return w;
}

bool router_watch_runs(const struct router_watches *watches, const struct device_alloc *a)
{
	return find_router_watch(watches, a) != NULL;
}

bool router_watch_is_missing(const struct router_watches *watches, const struct device_alloc *a)
{
	const struct router_watch *each;
	int n;

	if ((!config_has_addresses(a->config) && !link_needs_canary(a->config)) ||
		find_router_watch(watches, a))
		return false;
	LL_COUNT(watches->all, each, n);
	/* links that ignore IPv6 routers may use only half of the watches, because they need them less */
	return n < MAX_ROUTER_WATCHES / (config_takes_advertisements(a->config) ? 1 : 2);
}

static void router_watch_free(uv_handle_t *poll)
{
	struct router_watch *w = poll->data;

	free(w->device);
	free(w->share_id);
	free(w);
}

static void router_watch_close(struct router_watch *w)
{
	LL_DELETE(w->owner->all, w);
	uv_close((uv_handle_t *)&w->poll, router_watch_free);
	close_fd(&w->fd);
}

void router_watch_stop(struct router_watches *watches, const struct device_alloc *a)
{
	struct router_watch *w;

	while ((w = a ? find_router_watch(watches, a) : watches->all))
		router_watch_close(w);
}

static void on_route_report(uv_poll_t *poll, int status UNUSED, int events UNUSED)
{
	struct router_watch *w = poll->data;

	(void)uv_poll_stop(poll);
	w->owner->changed(w->owner->ctx, w->device);
}

/* A new address shows by its local route, and a link that comes up by its broadcast or multicast route. The reports of addresses
 * would come with each advertisement. The filter also passes the replies to requests on this socket. */
[[nodiscard]] static int subscribe_to_routes(int fd, struct err *err)
{
	struct sock_filter program[] = {
		BPF_STMT(BPF_LD | BPF_H | BPF_ABS, offsetof(struct nlmsghdr, nlmsg_type)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, htons(NLMSG_ERROR), 8, 0),
		BPF_STMT(BPF_LD | BPF_H | BPF_ABS, offsetof(struct nlmsghdr, nlmsg_flags)),
		BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, htons(NLM_F_MULTI), 6, 0),
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS,
			NLMSG_HDRLEN + offsetof(struct rtmsg, rtm_protocol)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, RTPROT_RA, 4, 0),
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS,
			NLMSG_HDRLEN + offsetof(struct rtmsg, rtm_type)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, RTN_BROADCAST, 2, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, RTN_MULTICAST, 1, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, RTN_LOCAL, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	const struct sock_fprog filter = {ARRAY_SIZE(program), program};
	const int ipv4 = RTNLGRP_IPV4_ROUTE, ipv6 = RTNLGRP_IPV6_ROUTE;

	if (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) < 0 ||
		setsockopt(fd, SOL_NETLINK, NETLINK_ADD_MEMBERSHIP, &ipv4, sizeof(ipv4)) < 0 ||
		setsockopt(fd, SOL_NETLINK, NETLINK_ADD_MEMBERSHIP, &ipv6, sizeof(ipv6)) < 0)
		return err_errno(err, errno, "asking for reports of routes");
	return 0;
}

static bool is_up_with_mark(const void *mark, const struct link_info *link)
{
	return link->up && link_mark_is(link->alias, mark);
}

/* The device's link may be a member of a bond, and the bond then has the canary. */
static bool lacks_canary(struct nl *pod, const struct device_alloc *a)
{
	cleanup_link_list struct link_list links = {};
	char mark[LINK_MARK_SIZE];
	struct err err;

	link_mark_format(a, mark);
	if (nl_link_find_all(pod, is_up_with_mark, mark, &links, &err) < 0)
		return true;
	LIST_FOR_EACH (const struct link_info, link, &links) {
		const int ifindex = config_is_member(a->config) && link->master
					    ? (int)link->master
					    : link->ifindex;

		if (link_canary_read(pod, ifindex) == CANARY_MISSING)
			return true;
	}
	return false;
}

/* Whether the pod may have changed while nothing watched it: it has an IPv6 router or the rules for one, or a link was
 * down. Also true if the pod cannot be read. */
static bool may_have_changed(int fd, const struct device_alloc *a)
{
	const struct route_filter of_routers = {AF_INET6, .proto = RTPROT_RA};
	cleanup_route_list struct route_list advertised = {};
	cleanup_rule_list struct rule_list ipv6 = {};
	cleanup_nl struct nl pod = {};
	struct err err;

	if (config_interface(a->config)->addressing.v == ADDRESSING_SLAAC ||
		nl_init(&pod, fd, &err) < 0 ||
		nl_rule_find(&pod, AF_INET6, rule_has_table_of_link, &ipv6, &err) < 0 ||
		ipv6.n > 0 || nl_route_find(&pod, &of_routers, &advertised, &err) < 0)
		return true;
	return advertised.n > 0 || link_has_lost_its_table(&pod, 0) ||
	       (link_needs_canary(a->config) && lacks_canary(&pod, a));
}

bool router_watch_take_update(struct router_watches *watches, const struct device_alloc *a)
{
	struct router_watch *w = find_router_watch(watches, a);

	if (!w || uv_is_active((uv_handle_t *)&w->poll))
		return false;
	for (int n = 0; n < MAX_DROPPED_REPORTS; n++)
		if (recv(w->fd, NULL, 0, MSG_DONTWAIT | MSG_TRUNC) < 0 && errno != ENOBUFS)
			break;
	(void)uv_poll_start(&w->poll, UV_READABLE, on_route_report);
	return may_have_changed(w->fd, a);
}

int router_watch_start(struct router_watches *watches, uv_loop_t *loop,
	const struct device_alloc *a, int fd, struct err *err)
{
	cleanup_free struct router_watch *w = NEW(struct router_watch, .owner = watches);
	cleanup_close int own = fd;
	int rc;

	if (subscribe_to_routes(own, err) < 0)
		return -1;
	if ((rc = uv_poll_init(loop, &w->poll, own)) < 0)
		return err_errno(err, -rc, "watching its routers");
	w->poll.data = w;
	w->fd = take_fd(&own);
	w->device = xstrdup(a->device->name);
	w->share_id = xstrdup_opt(a->share_id);
	w->next = watches->all;
	watches->all = take_ptr(w);
	return 0;
}
