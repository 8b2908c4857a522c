/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Events (events.k8s.io/v1), which `kubectl describe` shows with their object. */

#include "common/kube/kube.h"

struct event {
	const char *api_version, *kind, *name, *uid; /* of the object */
	const char *namespace; /* NULL: it has none, and the Event is in "default" */
	const char *controller, *instance; /* the program that reports it, and which process */
	bool is_warning;
	const char *reason, *action;
	const char *note; /* UTF-8, at most 1 KiB */
};

/* Sends the Event after those that were queued before it. While the API server is unreachable or overloaded, the
 * client keeps a limited number of Events and retries. An Event that the server refuses is only logged. */
void event_enqueue(struct kube *kube, const struct event *event);
/* Makes a single attempt, for a caller that handles failures itself. */
struct kube_call *event_send(
	struct kube *kube, const struct event *event, kube_cb *cb, void *ctx);
