/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/names/names.h"

#include "operatord/names/scrape.h"

struct names {
	struct controller controller;
	struct names_world world;
	struct names_writer writer;
};

static const struct controller_source names_sources[NAMES_SOURCES] = {
	[NAMES_SERVICES] = {"/api/v1/services", NULL, &names_service_mask},
	[NAMES_PODS] = {"/api/v1/pods", CONTROLLER_LIVE_PODS, &names_pod_mask},
	[NAMES_CLAIMS] = {"/apis/resource.k8s.io/v1/resourceclaims", NULL, &names_claim_mask},
	[NAMES_SLICES] = {"/apis/discovery.k8s.io/v1/endpointslices",
		"labelSelector=" SLICE_MANAGER_LABEL "%3D" SLICE_MANAGER, &names_slice_mask},
};

static void names_on_begin(void *ctx, size_t source)
{
	struct names *n = ctx;

	names_world_begin(&n->world, (enum names_source)source);
}

static void names_on_event(
	void *ctx, size_t source, enum kube_event event, const json_t *object)
{
	struct names *n = ctx;

	names_world_event(&n->world, (enum names_source)source, event, object);
}

static void names_on_synced(void *ctx, size_t source, const char *resource_version)
{
	struct names *n = ctx;

	names_world_synced(&n->world, (enum names_source)source, resource_version);
}

static bool names_has_queue(const void *ctx)
{
	const struct names *n = ctx;

	return n->world.queue != NULL;
}

static uint64_t names_on_run(void *ctx)
{
	struct names *n = ctx;

	return names_writer_run(&n->writer);
}

static void names_on_cancel(void *ctx)
{
	struct names *n = ctx;

	names_writer_cancel(&n->writer);
}

static void names_on_scrape(const void *ctx, struct buf *out)
{
	const struct names *n = ctx;

	names_scrape(&n->writer, out);
}

static const struct controller_ops names_ops = {
	.lease_name = "netclaim-names",
	.sources = names_sources,
	.n_sources = NAMES_SOURCES,
	.synced_message = "Services, pods, claims and EndpointSlices are known",
	.begin = names_on_begin,
	.event = names_on_event,
	.synced = names_on_synced,
	.has_queue = names_has_queue,
	.run = names_on_run,
	.cancel = names_on_cancel,
	.scrape = names_on_scrape,
};

int names_run(struct daemon *daemon, uv_loop_t *loop, const struct controller_setup *setup)
{
	struct names n = {.world.driver = setup->driver};
	int status;

	daemon_init(daemon, loop, controller_stop, &n.controller);
	controller_start(&n.controller, loop, setup, &names_ops, &n);
	n.writer = (struct names_writer){.controller = &n.controller, .world = &n.world};
	daemon_ready(daemon);
	status = daemon_run(daemon);
	names_world_fini(&n.world);
	controller_fini(&n.controller);
	return status;
}
