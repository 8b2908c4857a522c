/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/relay/own_pods.h"

#include <poll.h>

#include "common/kube/objects/node_config.h"
#include "common/record/json_member.h"
#include "statctl/relay/relay.h"

#define PAUSE_MS       250
#define EVENTS_MS      2000  /* most pods run by then, and their Events are not read */
#define UNSCHEDULED_MS 15000 /* the scheduler may have to learn of the claim first */
#define TOUCH_MS       4000  /* between two wakings of a kubelet */
#define REATTACH_MS    20000 /* a kubelet makes a new sandbox within its period of 10 to 15 s */
#define START_MS       90000 /* a node may have to pull the image */

JSON_MASK(pod_metadata_mask, {"name", NULL}, {"uid", NULL});
JSON_MASK(pod_status_mask, {"phase", NULL}, {"message", NULL}, {"conditions", NULL},
	{"containerStatuses", NULL});
JSON_MASK(pod_mask, {"metadata", &pod_metadata_mask}, {"status", &pod_status_mask});
JSON_MASK(pods_mask, {"items", &pod_mask});
JSON_MASK(event_mask, {"involvedObject", NULL}, {"reason", NULL}, {"message", NULL});

static const json_t *find_own_pod(const json_t *pods, unsigned number)
{
	cleanup_free char *suffix = xasprintf("-%u", number);

	JSON_FOR_EACH (pod, json_object_get(pods, "items"))
		if (str_has_suffix(object_name(pod), suffix))
			return pod;
	return NULL;
}

/* The message of the pod's Event with the first of these reasons that it has, or NULL. The claim has the pod's name. */
static const char *find_event(
	const json_t *events, const json_t *pod, const char *const *reasons)
{
	for (; *reasons; reasons++)
		JSON_FOR_EACH (event, events)
			if (str_equal(text_at(event, "reason"), *reasons) &&
				str_equal(text_at(json_object_get(event, "involvedObject"),
						  "name"),
					object_name(pod)))
				return text_at(event, "message");
	return NULL;
}

/* Returns NULL while the pod may still start. The caller frees the result. */
static char *why_not_started(
	struct own_pod *own, const json_t *pod, const json_t *events, uint64_t waited_ms)
{
	static const char *const refusals[] = {"PrepareFailed", NULL};
	static const char *const failed_attaches[] = {"AttachFailed", NULL};
	static const char *const delays[] = {"PrepareWaiting", "FailedPrepareDynamicResources",
		"FailedCreatePodSandBox", "Failed", NULL};
	static const char *const hopeless[] = {"ImagePullBackOff", "InvalidImageName",
		"ErrImageNeverPull", "CreateContainerError"};
	const json_t *status = json_object_get(pod, "status"),
		     *scheduled = find_condition(status, "PodScheduled");
	const json_t *state = json_object_get(
		json_array_get(json_object_get(status, "containerStatuses"), 0), "state");
	const json_t *waiting = json_object_get(state, "waiting"),
		     *ended = json_object_get(state, "terminated");
	const char *event = find_event(events, pod, refusals);

	if (!pod)
		return xstrdup("the pod was deleted");
	if (event)
		return xstrdup(event);
	/* On a busy node an attach can miss its deadline, and succeed in the next sandbox. */
	event = find_event(events, pod, failed_attaches);
	if (event && !own->attach_ends_ms)
		own->attach_ends_ms = waited_ms + REATTACH_MS;
	if (event && waited_ms >= MIN(own->attach_ends_ms, (uint64_t)START_MS))
		return xstrdup(event);
	if (ended || str_equal(text_at(status, "phase"), "Failed"))
		return xasprintf("the pod has ended: %s",
			*text_at(ended, "message") ? text_at(ended, "message")
			: *text_at(status, "message")
				? text_at(status, "message")
				: "check that its image is that of netclaim, for this node's architecture");
	if (str_is_one_of(text_at(waiting, "reason"), hopeless, ARRAY_SIZE(hopeless)))
		return xasprintf(
			"%s: %s", text_at(waiting, "reason"), text_at(waiting, "message"));
	if (waited_ms >= UNSCHEDULED_MS && str_equal(text_at(scheduled, "status"), "False"))
		return xasprintf("the pod is not scheduled: %s", text_at(scheduled, "message"));
	if (waited_ms < START_MS)
		return NULL;
	event = find_event(events, pod, delays);
	return xasprintf("the pod has not started within %d s%s%s", START_MS / 1000,
		event ? ": " : "", event ? event : "");
}

/* A kubelet may ask for a new pod's claim before the API server knows that this node may read it. Its next try comes a
 * minute later, or when the pod changes, and can be too early again. */
static void wake_kubelet(
	struct own_pod *own, const json_t *pod, const json_t *events, uint64_t waited_ms)
{
	static const char *const reasons[] = {"FailedPrepareDynamicResources", NULL};
	const char *event = find_event(events, pod, reasons);
	cleanup_buf struct buf reply = BUF_INIT;
	struct err ignored;

	if (waited_ms < own->next_touch_ms || !event || !strstr(event, "no relationship found"))
		return;
	own->next_touch_ms = waited_ms + TOUCH_MS;
	relay_send("touch %u %u", own->number, ++own->n_touches);
	(void)relay_receive(&reply, &ignored);
}

struct own_events {
	const json_t *pods;
	json_t *kept;
};

/* The namespace may have any number of other Events. */
static void keep_own_event(void *ctx, const json_t *event)
{
	const char *subject = text_at(json_object_get(event, "involvedObject"), "name");
	const struct own_events *own = ctx;

	JSON_FOR_EACH (pod, json_object_get(own->pods, "items"))
		if (str_equal(object_name(pod), subject))
			(void)json_array_append_new(own->kept, json_shared(event));
}

/* The caller owns the result. */
static json_t *receive_own_events(const json_t *pods)
{
	struct own_events own = {pods, json_array()};
	struct relay_list list = {.mask = &event_mask, .each = keep_own_event, .ctx = &own};

	relay_receive_page(&list);
	relay_lists_fini(&list, 1);
	return own.kept;
}

/* Returns the number of pods that may still start. */
static size_t look_at_pods(struct own_pod *const *pods, size_t n, uint64_t waited_ms)
{
	json_auto_t *found = NULL, *events = NULL;
	struct err err;
	size_t n_open = 0;

	relay_send("pods");
	if (waited_ms >= EVENTS_MS)
		relay_send("events");
	found = relay_receive_json(&pods_mask, &err);
	if (waited_ms >= EVENTS_MS)
		events = receive_own_events(found);
	for (size_t i = 0; i < n; i++) {
		const json_t *pod = find_own_pod(found, pods[i]->number);

		if (pods[i]->runs || pods[i]->failure)
			continue;
		pods[i]->runs =
			str_equal(text_at(json_object_get(pod, "status"), "phase"), "Running");
		if (!pods[i]->runs)
			pods[i]->failure =
				found ? why_not_started(pods[i], pod, events, waited_ms)
				      : xstrdup(err.message);
		if (pods[i]->runs || pods[i]->failure)
			continue;
		wake_kubelet(pods[i], pod, events, waited_ms);
		n_open++;
	}
	return n_open;
}

void own_pods_start(struct own_pod *const *pods, size_t n)
{
	static unsigned last_number;
	uint64_t began_ms;
	size_t n_open = 0;
	struct err err;

	for (size_t i = 0; i < n; i++) {
		pods[i]->number = ++last_number;
		if (pods[i]->class)
			relay_send("test-pod %u %s %s", pods[i]->number, pods[i]->node,
				pods[i]->class);
		else
			relay_send("plan-pod %u %s", pods[i]->number, pods[i]->node);
	}
	for (size_t i = 0; i < n; i++) {
		cleanup_buf struct buf reply = BUF_INIT;

		if (relay_receive(&reply, &err) < 0)
			pods[i]->failure =
				xasprintf("the pod cannot be created: %s", err.message);
		n_open += !pods[i]->failure;
	}
	began_ms = now_ms();
	while (n_open > 0) {
		relay_progress("waiting for %zu pod%s to start", n_open, plural(n_open));
		(void)poll(NULL, 0, PAUSE_MS);
		n_open = look_at_pods(pods, n, now_ms() - began_ms);
	}
}

void own_pods_ask(struct own_pod *const *pods, const json_t *const *requests, size_t n)
{
	struct err err;

	for (size_t i = 0; i < n; i++) {
		cleanup_free char *text = requests[i]
						  ? allocated(json_dumps(requests[i],
							    JSON_COMPACT | JSON_ENSURE_ASCII))
						  : NULL;

		if (text && !pods[i]->failure)
			relay_send("ask %u %s", pods[i]->number, text);
	}
	for (size_t i = 0; i < n; i++) {
		if (!requests[i] || pods[i]->failure)
			continue;
		json_decref(pods[i]->answer);
		pods[i]->answer = relay_receive_json(NULL, &err);
		if (!pods[i]->answer)
			pods[i]->failure =
				xasprintf("statctl has failed in the pod: %s", err.message);
	}
}

void own_pods_delete(void)
{
	cleanup_buf struct buf reply = BUF_INIT;
	struct err err;

	relay_progress("deleting the pods");
	relay_send("clean");
	if (relay_receive(&reply, &err) < 0)
		relay_progress("the pods are not gone yet: %s", err.message);
}

void own_pod_fini(struct own_pod *pod)
{
	free(pod->class);
	free(pod->failure);
	json_decref(pod->answer);
}
