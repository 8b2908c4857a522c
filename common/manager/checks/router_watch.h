/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Notices that a pod's advertised IPv6 router or its addresses have changed, or that it has set a link up again. The link's
 * answers depend on these (answer_plan.h), and the claim's status has advertised addresses. Each watch is a socket in the pod,
 * as in link_watch.h.
 *
 * A watch pauses at its first report, and has statd verify the device (suspects.h). That drops the reports. If the link may have
 * changed, it is updated. So no report is parsed, and suspects.h slows a pod that causes many.
 */

#include <uv.h>

#include "common/wire/api_device.h"

#define MAX_ROUTER_WATCHES 512 /* max_fds of a manager has room for these */

struct router_watches {
	struct router_watch *all;
	void (*changed)(void *ctx, const char *device);
	void *ctx;
};

bool router_watch_runs(const struct router_watches *watches, const struct device_alloc *a);
/* Whether the link needs a watch, has none, and there is room for one. */
bool router_watch_is_missing(
	const struct router_watches *watches, const struct device_alloc *a);
/* Takes the descriptor, of rtnetlink in the pod, also if it fails. */
[[nodiscard]] int router_watch_start(struct router_watches *watches, uv_loop_t *loop,
	const struct device_alloc *a, int fd, struct err *err);
/* Continues a watch that is new or has paused. Returns whether the link needs an update. */
bool router_watch_take_update(struct router_watches *watches, const struct device_alloc *a);
/* a NULL: all watches. */
void router_watch_stop(struct router_watches *watches, const struct device_alloc *a);
