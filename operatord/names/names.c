/* SPDX-License-Identifier: Apache-2.0 */
/*
 *	watches ─▶ names_world ─▶ queue ─▶ names_writer ─▶ API server ─▶ watches
 *	                                        ▲
 *	election ───────────────────────────────┘ only the leader plans and writes
 *
 * Every replica keeps its world and its queue, so a new leader lists nothing. No timer runs for the
 * slices while the queue is empty.
 */
#include "operatord/names/names.h"

#include "common/base/daemon.h"
#include "common/base/log.h"
#include "operatord/names/scrape.h"

#define LEASE_NAME "netclaim-names"
#define SETTLE_MS  5 /* events that come together are one run */
#define PAGE_SIZE  250

static const struct source {
	const char *path, *query;
	const struct json_mask *mask;
} sources[NAMES_SOURCES] = {
	[NAMES_SERVICES] = {"/api/v1/services", NULL, &names_service_mask},
	/* those on a node that have not finished */
	[NAMES_PODS] = {"/api/v1/pods",
		"fieldSelector=spec.nodeName!%3D,status.phase!%3DSucceeded,status.phase!%3DFailed",
		&names_pod_mask},
	[NAMES_CLAIMS] = {"/apis/resource.k8s.io/v1/resourceclaims", NULL, &names_claim_mask},
	[NAMES_SLICES] = {"/apis/discovery.k8s.io/v1/endpointslices",
		"labelSelector=" SLICE_MANAGER_LABEL "%3D" SLICE_MANAGER, &names_slice_mask},
};

/* --- running the writer ------------------------------------------------------------------- */

static void on_run(uv_timer_t *timer);

static void run_at(struct names *n, uint64_t at)
{
	const uint64_t now = now_ms();

	if (at >= n->run_ms || n->stopping)
		return;
	n->run_ms = at;
	uv_update_time(n->run.loop);
	/* at least 1 ms: libuv before 1.45 would run a timer of 0 again without polling */
	(void)uv_timer_start(&n->run, on_run, at > now ? at - now : 1, 0);
}

static void run_soon(struct names *n)
{
	if (n->world.queue && n->election.held)
		run_at(n, now_ms() + SETTLE_MS);
}

static void on_run(uv_timer_t *timer)
{
	struct names *n = timer->data;

	n->run_ms = UINT64_MAX;
	if (names_world_is_synced(&n->world))
		run_at(n, names_writer_run(&n->writer));
}

/* --- watches ------------------------------------------------------------------------------ */

static void on_list_begin(void *ctx)
{
	const struct names_watch *watch = ctx;

	names_world_begin(&watch->names->world, watch->source);
}

static void on_object(void *ctx, enum kube_event event, const json_t *object)
{
	const struct names_watch *watch = ctx;

	names_world_event(&watch->names->world, watch->source, event, object);
	run_soon(watch->names);
}

static void on_list_end(void *ctx, const char *resource_version)
{
	const struct names_watch *watch = ctx;
	struct names *n = watch->names;
	const bool was_synced = names_world_is_synced(&n->world);

	names_world_synced(&n->world, watch->source, resource_version);
	if (!was_synced && names_world_is_synced(&n->world))
		LOG(INFO, NO_FIELDS, "Services, pods, claims and EndpointSlices are known");
	run_soon(n);
}

static void on_watch_failed(void *ctx, const struct kube_error *error, uint64_t retry_ms UNUSED)
{
	const struct names_watch *watch = ctx;

	kube_log_retry(watch->names->kube, error, "cannot watch; retrying");
}

static const struct kube_watch_ops names_watch_ops = {
	.begin = on_list_begin,
	.event = on_object,
	.synced = on_list_end,
	.failed = on_watch_failed,
};

/* --- leadership and stopping -------------------------------------------------------------- */

static void resign_when_idle(struct names *n)
{
	if (!n->stopping || n->resigned || n->writer.n_calls > 0)
		return;
	n->resigned = true;
	election_resign(&n->election);
}

static void names_close(struct names *n)
{
	election_close(&n->election);
	for (int i = 0; i < NAMES_SOURCES; i++)
		kube_watch_free(n->watches[i].watch);
	metrics_endpoint_close(n->metrics);
	uv_close((uv_handle_t *)&n->run, NULL);
	kube_free(n->kube);
}

static void on_call_ended(void *ctx)
{
	run_soon(ctx);
	resign_when_idle(ctx);
}

static void on_leader_changed(void *ctx)
{
	struct names *n = ctx;

	if (n->resigned) {
		if (!n->election.resigning)
			names_close(n);
		return;
	}
	if (!election_holds(&n->election))
		names_writer_cancel(&n->writer);
	daemon_status(
		election_holds(&n->election) ? "leader" : "another operator is the leader");
	run_soon(n);
	resign_when_idle(n);
}

void names_stop(void *ctx)
{
	struct names *n = ctx;

	n->stopping = true;
	(void)uv_timer_stop(&n->run);
	resign_when_idle(n);
}

/* --- starting ----------------------------------------------------------------------------- */

void names_start(struct names *n, uv_loop_t *loop, const struct names_setup *setup)
{
	struct err err;

	*n = (struct names){.kube = kube_new(loop, setup->access, &err),
		.metrics = setup->metrics,
		.world.driver = setup->driver,
		.run_ms = UINT64_MAX};
	if (!n->kube) {
		LOG(ERROR, FIELDS(F("err", err.message)), "cannot use the API server");
		abort(); /* the access was checked */
	}
	(void)uv_timer_init(loop, &n->run);
	n->run.data = n;
	election_init(&n->election, loop, n->kube, setup->lease_namespace, LEASE_NAME,
		setup->lease_s, on_leader_changed, n);
	n->writer = (struct names_writer){.kube = n->kube,
		.world = &n->world,
		.election = &n->election,
		.ended = on_call_ended,
		.ctx = n};
	for (int i = 0; i < NAMES_SOURCES; i++) {
		struct names_watch *watch = &n->watches[i];

		*watch = (struct names_watch){.names = n, .source = (enum names_source)i};
		watch->watch = kube_watch_new(n->kube, sources[i].path, sources[i].query,
			PAGE_SIZE, &names_watch_ops, watch);
		kube_watch_set_mask(watch->watch, sources[i].mask);
	}
	metrics_endpoint_start(n->metrics, loop, names_scrape, &n->writer);
}

void names_fini(struct names *n)
{
	names_world_fini(&n->world);
	election_fini(&n->election);
}
