/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/checks/link_watch.h"

#include <errno.h>
#include <linux/rtnetlink.h>
#include <sys/socket.h>
#include <utlist.h>

#include "common/manager/inventory/damper.h"
#include "common/manager/inventory/device_list.h"
#include "common/manager/checks/link_count.h"
#include "common/netdev/links/link_reports.h"

#define MAX_WATCHES 32 /* each takes one of a manager's descriptors */

struct link_watch {
	struct link_watch *next;
	struct link_watches *owner;
	uv_poll_t poll;
	int fd;
	int64_t netns_id, ifindex;
	bool has_carrier;
	struct damper carrier;
	char *device;
};

static struct link_watch *find_watch(const struct link_watches *watches, const char *device)
{
	struct link_watch *w = watches->all;

	while (w && !str_equal(w->device, device))
		w = w->next;
	return w;
}

static void see_flags(struct link_watch *w, unsigned flags)
{
	w->has_carrier = link_has_carrier(flags);
	if (damper_event(&w->carrier, w->has_carrier, now_ms()))
		w->owner->changed(w->owner->ctx);
}

static void on_link_report(void *watch, const struct link_report *report)
{
	struct link_watch *w = watch;

	if (!report->is_of_routes && report->ifindex == w->ifindex)
		see_flags(w, report->is_gone ? 0 : report->flags);
}

/* A socket that has overflowed has an error, at which libuv stops. A link that changes so often is
 * reported again. */
static void on_readable(uv_poll_t *poll, int status, int events UNUSED)
{
	struct link_watch *w = poll->data;

	(void)link_reports_drain(w->fd, on_link_report, w);
	if (status < 0)
		(void)uv_poll_start(poll, UV_READABLE, on_readable);
}

static void on_closed(uv_handle_t *poll)
{
	struct link_watch *w = poll->data;

	free(w->device);
	free(w);
}

void link_watch_stop(struct link_watches *watches, const char *device)
{
	struct link_watch *w;

	while ((w = device ? find_watch(watches, device) : watches->all)) {
		if (w->carrier.is_bad && device)
			watches->changed(watches->ctx);
		LL_DELETE(watches->all, w);
		uv_close((uv_handle_t *)&w->poll, on_closed);
		close_fd(&w->fd);
	}
}

[[nodiscard]] static int subscribe(int fd, int ifindex, struct err *err)
{
	const int group = RTNLGRP_LINK;

	link_reports_watch(fd, &ifindex, 1);
	if (setsockopt(fd, SOL_NETLINK, NETLINK_ADD_MEMBERSHIP, &group, sizeof(group)) < 0)
		return err_errno(err, errno, "asking for reports of links");
	return 0;
}

int link_watch_start(struct link_watches *watches, uv_loop_t *loop, struct nl *host,
	const struct device_alloc *a, int fd, struct err *err)
{
	cleanup_link_info struct link_info link = {};
	cleanup_free struct link_watch *w = NULL;
	cleanup_close int own = fd;
	struct link_watch *each;
	int n, rc;

	link_watch_stop(watches, a->device->name);
	LL_COUNT(watches->all, each, n);
	if (!a->link || n == MAX_WATCHES)
		return err_set(err, ERR_INVALID,
			"its link is unknown, or %d are watched already", MAX_WATCHES);
	if (subscribe(own, (int)a->link->ifindex.v, err) < 0 ||
		link_at_place(host, a->link, &link, err) < 0)
		return -1;
	w = NEW(struct link_watch, .owner = watches, .netns_id = a->link->netns_id.v,
		.ifindex = link.ifindex);
	if ((rc = uv_poll_init(loop, &w->poll, own)) < 0)
		return err_errno(err, -rc, "watching its link");
	w->poll.data = w;
	w->fd = take_fd(&own);
	w->device = xstrdup(a->device->name);
	(void)uv_poll_start(&w->poll, UV_READABLE, on_readable);
	/* a port that has just been brought up needs some seconds */
	(void)damper_event(&w->carrier, true, now_ms());
	see_flags(w, link.flags);
	watches->changed(watches->ctx);
	w->next = watches->all;
	watches->all = take_ptr(w);
	return 0;
}

bool link_is_watched(
	const struct link_watches *watches, const char *device, const struct link_place *place)
{
	const struct link_watch *w = find_watch(watches, device);

	return w &&
	       (!place || (w->netns_id == place->netns_id.v && w->ifindex == place->ifindex.v));
}

bool link_watches_look(struct link_watches *watches, struct device_list *inventory)
{
	bool again = false;

	for (size_t i = 0; watches->all && i < inventory->devices.n; i++) {
		struct device *device = &inventory->devices.v[i];
		struct link_watch *w = find_watch(watches, device->name);

		if (!w)
			continue;
		again |= damper_look(&w->carrier, w->has_carrier, now_ms());
		if (w->carrier.is_bad)
			device_add_fault(device, FAULT_NO_CARRIER, "its link in the pod %s",
				damper_carrier_text(&w->carrier));
	}
	return again;
}
