/* SPDX-License-Identifier: Apache-2.0 */
#include "common/kube/kube_event.h"

#include <inttypes.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/kube/kube_internal.h"

#define MAX_QUEUED      128
#define MAX_NAME_PREFIX 237 /* a name has at most 253 bytes, of which the suffix takes 16 */
#define MAX_RETRIES                                                                            \
	120 /* the retries take about an hour; the API server keeps Events that long */
#define NS_IN_MS 1000000

/* The client chooses the name, so that a retry after a lost answer creates no second Event. As in Kubernetes' own
 * Events, the suffix is the time in nanoseconds, so that a list sorted by name is chronological. A counter fills the
 * digits below a millisecond. */
static char *make_name(const char *object_name, int64_t time_ms)
{
	static unsigned n_made;
	cleanup_free char *prefix = xasprintf("%s.", object_name);

	return xasprintf("%.*s%016" PRIx64, MAX_NAME_PREFIX, prefix,
		(uint64_t)time_ms * NS_IN_MS + n_made++ % NS_IN_MS);
}

static json_t *make_object(const struct event *event)
{
	const char *namespace = event->namespace ? event->namespace : "default";
	const int64_t time_ms = wall_ms();
	cleanup_free char *name = make_name(event->name, time_ms), *micro = NULL;
	char now[RFC3339_SIZE];

	(void)rfc3339_format(time_ms, true, now);
	micro = xasprintf("%.*s000Z", (int)strlen(now) - 1, now); /* MicroTime has six digits */
	return json_pack("{ss ss s{ss ss} ss ss ss ss ss ss ss s{ss ss ss* ss ss}}",
		"apiVersion", "events.k8s.io/v1", "kind", "Event", "metadata", "name", name,
		"namespace", namespace, "eventTime", micro, "type",
		event->is_warning ? "Warning" : "Normal", "reason", event->reason, "action",
		event->action, "note", event->note, "reportingController", event->controller,
		"reportingInstance", event->instance, "regarding", "apiVersion",
		event->api_version, "kind", event->kind, "namespace", event->namespace, "name",
		event->name, "uid", event->uid);
}

static struct kube_call *create_object(
	struct kube *kube, const json_t *object, kube_cb *cb, void *ctx)
{
	const json_t *namespace =
		json_object_get(json_object_get(object, "metadata"), "namespace");
	cleanup_free char *path = kube_path(
		"events.k8s.io/v1", json_string_value(namespace), "events", NULL, NULL);

	return kube_create(kube, path, object, cb, ctx);
}

struct kube_call *event_send(
	struct kube *kube, const struct event *event, kube_cb *cb, void *ctx)
{
	json_auto_t *object = make_object(event);

	return create_object(kube, object, cb, ctx);
}

/* --- the queue ---------------------------------------------------------------------------- */

static kube_cb on_event_sent;

static void send_first(struct event_queue *queue)
{
	const json_t *first = json_array_get(queue->objects, 0);

	if (!first || queue->is_sending || queue->kube->closing)
		return;
	(void)uv_timer_stop(&queue->retry);
	queue->is_sending = true;
	(void)create_object(queue->kube, first, on_event_sent, queue);
}

static void on_retry(uv_timer_t *timer)
{
	send_first(timer->data);
}

/* Status 401 can follow an outage during which the token has expired. Status 500 is not retried: a broken webhook
 * of one namespace can cause it, and must not hold up the other Events. */
static bool is_transient(const struct kube_error *error)
{
	return error->status == 0 || error->status == 401 || error->status == 429 ||
	       error->status > 500;
}

static void on_event_sent(
	void *ctx, const struct kube_error *error, const json_t *object UNUSED)
{
	struct event_queue *queue = ctx;

	queue->is_sending = false;
	if (error)
		LOG(DEBUG, FIELDS(F("err", error->err.message)),
			"the API server did not accept an event");
	if (error && is_transient(error) && queue->n_failures < MAX_RETRIES) {
		(void)uv_timer_start(&queue->retry, on_retry,
			kube_backoff_ms(queue->n_failures++, error->retry_after_ms), 0);
		return;
	}
	queue->n_failures = 0;
	(void)json_array_remove(queue->objects, 0);
	send_first(queue);
}

static struct event_queue *queue_of(struct kube *kube)
{
	if (!kube->events) {
		kube->events = NEW(struct event_queue, .kube = kube, .objects = json_array());
		kube->events->retry.data = kube->events;
		(void)uv_timer_init(kube->loop, &kube->events->retry);
	}
	return kube->events;
}

void event_enqueue(struct kube *kube, const struct event *event)
{
	struct event_queue *queue = queue_of(kube);

	/* drops the second oldest Event, because the oldest may be on its way to the server */
	if (json_array_size(queue->objects) == MAX_QUEUED)
		(void)json_array_remove(queue->objects, 1);
	(void)json_array_append_new(queue->objects, make_object(event));
	send_first(queue);
}
