/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The runtime's list of sandboxes is the way back after every kind of absence. A runtime sends it on each
 * connection, so it has what started while nobody listened, and lacks what ended. statd gets it then, and
 * again whenever statd was restarted; it takes back the devices of sandboxes that no longer exist,
 * and returns which of the others lack devices. Those are attached late. All others of the list
 * are known to be in order from then on, and their containers can be created whether
 * statd runs or not.
 *
 * What statd answers is true of when it was asked. A sandbox that something was begun for in the
 * meantime goes by the outcome of that. If it lacked devices statd is asked again, because a container may have
 * passed without it.
 */
#include "nrihookd/sync.h"

#include "common/base/log.h"
#include "common/base/util.h"

#define RESYNC_MS 1000 /* after a late attach that had no answer: nobody else asks for it again */

static void on_synced(void *ctx, const struct err *err, const void *result, int *fds);

/* A runtime does not report sandboxes that ended while it was away, but their namespaces end
 * with them. One that cannot be opened for another reason still exists. */
static bool has_ended(const struct sync *s, const struct pod *pod)
{
	struct err err = ERR_INIT;
	cleanup_close int fd = pod_netns_open(s->operations->netns, pod->netns_path, &err);

	return fd < 0 && err.kind == ERR_NOT_FOUND;
}

void sync_pods(struct sync *s)
{
	const struct operations *o = s->operations;
	cleanup_free struct pod_ref *refs = NULL;
	struct pod_sync request = {};

	if (!o->pods.listed || !statd_client_conn(o->statd))
		return;
	/* one at a time: a runtime may send lists faster than statd takes them */
	s->again = s->call != NULL;
	if (s->call)
		return;
	s->begun = o->pods.begun;
	refs = request.pods.v = xcalloc(HASH_COUNT(o->pods.by_id), sizeof(*refs));
	for (struct pod *pod = o->pods.by_id; pod; pod = pod->hh.next) {
		const bool is_sent = pod->live && (pod->lacks_netns || (!pod->host_network && !has_ended(s, pod)));

		pod->asked = is_sent && !pod->ops;
		if (is_sent)
			refs[request.pods.n++] =
				(struct pod_ref){.pod_uid = pod->uid,
					.sandbox_id = pod->sandbox_id,
					.lacks_netns = {pod->lacks_netns, pod->lacks_netns}};
		else if (pod->live && pod->host_network)
			strlist_add(&request.host_pods, pod->uid);
	}
	s->call = rpc_start(
		o->loop, statd_client_conn(o->statd), API_POD_SYNC, &request, NULL, 0, on_synced, s);
	strlist_fini(&request.host_pods);
}

static void on_clock(uv_timer_t *timer)
{
	sync_pods(timer->data);
}

static void sync_later(void *ctx)
{
	struct sync *s = ctx;

	(void)uv_timer_start(&s->clock, on_clock, RESYNC_MS, 0);
}

/* Whether something was begun for another sandbox of its pod before this answer came, and was
 * not done when it was asked for: that one is newer, and a late attach would take the devices
 * from it. */
static bool is_replaced(const struct sync *s, const struct pod *pod, uint64_t begun)
{
	for (const struct pod *other = pod->twin; other != pod; other = other->twin)
		if (other->live && other->begun <= begun && (other->ops || other->begun > s->begun))
			return true;
	return false;
}

/* begun: the last operation that is not of this answer. */
static void attach_late(struct sync *s, const char *sandbox_id, uint64_t begun)
{
	struct pods *pods = &s->operations->pods;
	struct pod *pod = pods_get(pods, sandbox_id);
	struct err err = ERR_INIT;
	struct pod_op *op;

	if (!pod || !pod->live)
		return;
	if (!pod->asked || is_replaced(s, pod, begun)) {
		sync_later(s);
		return;
	}
	pod->devices = DEVICES_MISSING;
	strlist_fini(&pod->claims);
	pod->involved = true;
	op = pods_op_add(pods, pod, POD_OP_LATE, &err);
	if (op)
		operations_start(s->operations, op);
	else
		LOG(ERROR, POD_FIELDS(pod, err.message), "no late attach");
}

/* containerd from 2.3 on reports no namespaces of sandboxes that an earlier release has made. */
static void take_paths(struct sync *s, const struct strmap *paths)
{
	for (size_t i = 0; i < paths->n; i++) {
		struct pod *pod = pods_get(&s->operations->pods, paths->v[i].key);

		if (!pod || !pod->lacks_netns)
			continue;
		pod->netns_path = xstrdup(paths->v[i].value);
		pod->lacks_netns = pod->host_network = false;
	}
}

static void on_synced(void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	const struct pod_sync_result *missing = result;
	struct sync *s = ctx;
	const uint64_t begun = s->operations->pods.begun;

	s->call = NULL;
	if (s->again) {
		sync_pods(s);
		return;
	}
	if (err) {
		/* a statd that comes back gets the list anyway */
		LOG(WARN, FIELDS(F("err", err->message)), "cannot report to statd which pods live");
		sync_later(s);
		return;
	}
	take_paths(s, &missing->netns_paths);
	for (struct pod *pod = s->operations->pods.by_id; pod; pod = pod->hh.next)
		if (pod->asked)
			pod->devices = DEVICES_IN_PLACE;
	for (size_t i = 0; i < missing->sandbox_ids.n; i++)
		attach_late(s, missing->sandbox_ids.v[i], begun);
	/* only an attach compares a sandbox with its annotation */
	HASH_FOR_EACH (struct pod, pod, s->operations->pods.by_id)
		if (pod->asked && pod->networks && pod->devices == DEVICES_IN_PLACE)
			attach_late(s, pod->sandbox_id, begun);
}

void sync_init(struct sync *s, struct operations *operations)
{
	*s = (struct sync){.operations = operations};
	(void)uv_timer_init(operations->loop, &s->clock);
	s->clock.data = s;
	operations->on_unsettled = sync_later;
	operations->unsettled_ctx = s;
}

void sync_close(struct sync *s)
{
	if (s->call)
		rpc_cancel(s->call);
	uv_close((uv_handle_t *)&s->clock, NULL);
}
