/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The carrier of links in pods that have no port on the host, as whole NICs. The kernel reports it
 * only in the pod's namespace, so each has a socket there. That keeps the namespace alive: it is
 * closed when the link leaves, and when statd, which would say so, has gone.
 */

#include <uv.h>

#include "common/netdev/netlink/nl.h"
#include "common/wire/api_manager.h"

struct link_watches {
	struct link_watch *all;
	void (*changed)(void *ctx); /* the inventory must be made anew */
	void *ctx;
};

/* Takes the descriptor, of rtnetlink in the pod, also if it fails. Replaces a watch of this device. */
[[nodiscard]] int link_watch_start(struct link_watches *watches, uv_loop_t *loop,
	struct nl *host, const struct device_alloc *a, int fd, struct err *err);
/* place NULL: wherever its link is. */
bool link_is_watched(
	const struct link_watches *watches, const char *device, const struct link_place *place);
/* device NULL: all of them. */
void link_watch_stop(struct link_watches *watches, const char *device);
/* Adds the fault no-carrier. Returns whether the inventory must be made again a little later. */
bool link_watches_look(struct link_watches *watches, struct device_list *inventory);
