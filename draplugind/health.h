/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The health service: NodeWatchResources, of v1 and v1alpha1. Each kubelet that watches gets the health of all
 * devices, again after each change, and from time to time, because what it has expires.
 */

#include <uv.h>

#include "common/wire/api_front.h"
#include "draplugind/grpc.h"

#define HEALTH_MAX_WATCHERS 16 /* a kubelet has one, and after a restart another */

struct health {
	uv_timer_t timer;
	char *pool; /* of all devices: the node */
	struct packed *known; /* a struct devices_health, in a third of its memory; NULL: none yet */
	bool is_current; /* statd has reported `known`, and is still connected */
	struct grpc_call *watchers[HEALTH_MAX_WATCHERS];
	size_t n_watchers;
};

void health_init(struct health *h, uv_loop_t *loop, const char *node_name);
void health_update(struct health *h, const struct devices_health *devices);
/* statd is away: what is known is not repeated, and expires if that lasts. */
void health_lost(struct health *h);
void health_close(struct health *h);
/* After the loop is empty. */
void health_fini(struct health *h);

/* For the table of methods. */
void health_watch(struct health *h, struct grpc_call *call);
void health_unwatch(struct health *h, const struct grpc_call *call);
