/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/annotation/annotation.h"

#include <utlist.h>

#include "common/metrics/metric_text.h"
#include "operatord/annotation/writer.h"

struct annotation {
	struct controller controller;
	struct annotation_world world;
	struct annotation_writer writer;
};

static const struct controller_source annotation_sources[ANNOTATION_SOURCES] = {
	[ANNOTATION_PODS] = {"/api/v1/pods", CONTROLLER_LIVE_PODS, &status_pod_mask},
	[ANNOTATION_CLAIMS] = {"/apis/resource.k8s.io/v1/resourceclaims", NULL,
		&status_claim_mask},
};

static void annotation_on_begin(void *ctx, size_t source)
{
	struct annotation *a = ctx;

	annotation_world_begin(&a->world, (enum annotation_source)source);
}

static void annotation_on_event(
	void *ctx, size_t source, enum kube_event event, const json_t *object)
{
	struct annotation *a = ctx;

	annotation_world_event(&a->world, (enum annotation_source)source, event, object);
}

static void annotation_on_synced(void *ctx, size_t source, const char *resource_version UNUSED)
{
	struct annotation *a = ctx;

	annotation_world_synced(&a->world, (enum annotation_source)source);
}

static bool annotation_has_queue(const void *ctx)
{
	const struct annotation *a = ctx;

	return a->world.queue != NULL;
}

static uint64_t annotation_on_run(void *ctx)
{
	struct annotation *a = ctx;

	return annotation_writer_run(&a->writer);
}

static void annotation_on_cancel(void *ctx)
{
	struct annotation *a = ctx;

	annotation_writer_cancel(&a->writer);
}

static void annotation_on_scrape(const void *ctx, struct buf *out)
{
	static const struct metric writes = {"netclaim_network_status_writes_total",
		METRIC_COUNTER, {"result"}, "Completed writes of the annotation."};
	const struct annotation *a = ctx;
	const bool is_leader = election_holds(&a->controller.election);
	const struct annotation_pod *pod;
	size_t n_waiting = a->controller.n_calls;

	DL_FOREACH(a->world.queue, pod)
	n_waiting += !pod->is_writing;
	metric_put_single(out, "netclaim_network_status_leader", METRIC_GAUGE,
		"Whether this operator is the one that writes.", is_leader);
	metric_put_single(out, "netclaim_network_status_synced", METRIC_GAUGE,
		"Whether all pods and claims are known.", controller_is_synced(&a->controller));
	/* the others report 0, so that a sum over all operators is right */
	metric_put_single(out, "netclaim_network_status_pods", METRIC_GAUGE,
		"Pods whose networks netclaim attaches by their annotation.",
		is_leader ? HASH_COUNT(a->world.pods) : 0);
	metric_put_single(out, "netclaim_network_status_pods_waiting", METRIC_GAUGE,
		"Pods whose network-status is being compared or written.",
		is_leader ? (double)n_waiting : 0);
	metric_put_head(out, &writes);
	metric_put(out, &writes, VALUES("ok"), (double)a->writer.n_succeeded);
	metric_put(out, &writes, VALUES("conflict"), (double)a->writer.n_conflicts);
	metric_put(out, &writes, VALUES("error"), (double)a->writer.n_failed);
}

static const struct controller_ops annotation_ops = {
	.lease_name = "netclaim-network-status",
	.sources = annotation_sources,
	.n_sources = ANNOTATION_SOURCES,
	.synced_message = "pods and claims are known",
	.begin = annotation_on_begin,
	.event = annotation_on_event,
	.synced = annotation_on_synced,
	.has_queue = annotation_has_queue,
	.run = annotation_on_run,
	.cancel = annotation_on_cancel,
	.scrape = annotation_on_scrape,
};

int annotation_run(struct daemon *daemon, uv_loop_t *loop, const struct controller_setup *setup,
	bool is_without_multus)
{
	struct annotation a = {
		.world = {.driver = setup->driver, .is_without_multus = is_without_multus}};
	int status;

	daemon_init(daemon, loop, controller_stop, &a.controller);
	controller_start(&a.controller, loop, setup, &annotation_ops, &a);
	a.writer = (struct annotation_writer){.controller = &a.controller, .world = &a.world};
	daemon_ready(daemon);
	status = daemon_run(daemon);
	annotation_world_fini(&a.world);
	controller_fini(&a.controller);
	return status;
}
