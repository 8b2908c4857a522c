/* SPDX-License-Identifier: Apache-2.0 */
#include "common/kube/kube_event.h"

#include "common/base/log.h"
#include "common/base/util.h"

static void on_event_sent(
	void *ctx UNUSED, const struct kube_error *error, const json_t *object UNUSED)
{
	if (error)
		LOG(DEBUG, FIELDS(F("err", error->err.message)),
			"the API server did not accept an event");
}

struct kube_call *event_send(
	struct kube *kube, const struct event *event, kube_cb *cb, void *ctx)
{
	const char *namespace = event->namespace ? event->namespace : "default";
	cleanup_free char *path =
		kube_path("events.k8s.io/v1", namespace, "events", NULL, NULL);
	cleanup_free char *micro = NULL;
	json_auto_t *object = NULL;
	char now[RFC3339_SIZE];

	(void)rfc3339_format(wall_ms(), true, now);
	micro = xasprintf("%.*s000Z", (int)strlen(now) - 1, now); /* MicroTime has six digits */
	object = json_pack("{ss ss s{ss+ ss} ss ss ss ss ss ss ss s{ss ss ss* ss ss}}",
		"apiVersion", "events.k8s.io/v1", "kind", "Event", "metadata", "generateName",
		event->name, "-", "namespace", namespace, "eventTime", micro, "type",
		event->is_warning ? "Warning" : "Normal", "reason", event->reason, "action",
		event->action, "note", event->note, "reportingController", event->controller,
		"reportingInstance", event->instance, "regarding", "apiVersion",
		event->api_version, "kind", event->kind, "namespace", event->namespace, "name",
		event->name, "uid", event->uid);
	return kube_create(kube, path, object, cb ? cb : on_event_sent, ctx);
}
