/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Finds out whether the node can still use the API server. No pod with a claim starts without it.
 *
 * A failed call proves little: the server may be restarting. An open watch proves nothing either,
 * because it outlasts its token. So some time after a failure, statd sends one request of its
 * own. If that fails too, the node is degraded until such a request succeeds.
 */

#include "common/kube/kube.h"

struct api_health {
	struct kube *kube; /* borrowed; NULL: it is not open */
	char *path, *query;
	uv_timer_t timer;
	struct kube_call *call;
	char *failure; /* why the server cannot be used; NULL: it can */
};

/* Takes path and query, which name a GET that the node is allowed. query may be NULL. */
void api_health_open(
	struct api_health *h, uv_loop_t *loop, struct kube *kube, char *path, char *query);
void api_health_close(struct api_health *h);
