/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Notices that a pod's advertised IPv6 router or its IPv6 addresses have changed, for a link whose answers
 * depend on them (answer_plan.h). Each watch is a socket in the pod, as in link_watch.h.
 *
 * A watch ends at its first report, and makes the device a suspect. statd then starts a new watch, and has the
 * link updated. So no change is missed, no report is parsed, and suspects.h slows a pod that causes many.
 */

#include <uv.h>

#include "common/wire/api.h"

#define MAX_ROUTER_WATCHES 512 /* a manager needs a descriptor for each */

struct router_watches {
	struct router_watch *all;
	void (*changed)(void *ctx, const char *device);
	void *ctx;
};

/* Whether the link needs a watch, has none, and there is room for one. */
bool router_watch_is_missing(
	const struct router_watches *watches, const struct device_alloc *a);
/* Takes the descriptor, of rtnetlink in the pod, also if it fails. */
int router_watch_start(struct router_watches *watches, uv_loop_t *loop,
	const struct device_alloc *a, int fd, struct err *err);
/* a NULL: all watches. */
void router_watch_stop(struct router_watches *watches, const struct device_alloc *a);
