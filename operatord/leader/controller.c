/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/leader/controller.h"

#include <assert.h>

#include "common/base/daemon.h"
#include "common/base/log.h"
#include "common/metrics/metric_text.h"

#define SETTLE_MS 5 /* events that come together are one run */
#define PAGE_SIZE 250

bool controller_is_synced(const struct controller *c)
{
	for (size_t i = 0; i < c->ops->n_sources; i++)
		if (!c->watches[i].is_synced)
			return false;
	return true;
}

/* --- running the writer ------------------------------------------------------------------- */

static void on_run(uv_timer_t *timer);

static void run_at(struct controller *c, uint64_t at)
{
	const uint64_t now = now_ms();

	if (at >= c->run_ms || c->stopping)
		return;
	c->run_ms = at;
	uv_update_time(c->run.loop);
	/* at least 1 ms: libuv before 1.45 would run a timer of 0 again without polling */
	(void)uv_timer_start(&c->run, on_run, at > now ? at - now : 1, 0);
}

static void run_soon(struct controller *c)
{
	if (c->ops->has_queue(c->ctx) && c->election.held)
		run_at(c, now_ms() + SETTLE_MS);
}

static void on_run(uv_timer_t *timer)
{
	struct controller *c = timer->data;

	c->run_ms = UINT64_MAX;
	if (!controller_is_synced(c))
		return;
	if (c->ops->has_queue(c->ctx) && now_ms() < c->not_before_ms)
		run_at(c, c->not_before_ms);
	else
		run_at(c, c->ops->run(c->ctx));
}

/* 403 and 500 may come from a quota or webhook of one namespace. */
bool controller_back_off(
	struct controller *c, const struct kube_error *error, const char *message)
{
	const uint64_t now = now_ms();

	if (error->status != 0 && error->status != 401 && error->status != 429 &&
		error->status != 503)
		return false;
	kube_log_retry(c->kube, error, message);
	if (now >= c->not_before_ms) /* else it is one of several that failed together */
		c->not_before_ms = now + kube_backoff_ms(c->attempts++, error->retry_after_ms);
	return true;
}

/* --- watches ------------------------------------------------------------------------------ */

static void on_list_begin(void *ctx)
{
	const struct controller_watch *watch = ctx;

	watch->controller->ops->begin(watch->controller->ctx, watch->source);
}

static void on_object(void *ctx, enum kube_event event, const json_t *object)
{
	const struct controller_watch *watch = ctx;

	watch->controller->ops->event(watch->controller->ctx, watch->source, event, object);
	run_soon(watch->controller);
}

static void on_list_end(void *ctx, const char *resource_version)
{
	struct controller_watch *watch = ctx;
	struct controller *c = watch->controller;
	const bool was_synced = controller_is_synced(c);

	watch->is_synced = true;
	c->ops->synced(c->ctx, watch->source, resource_version);
	if (!was_synced && controller_is_synced(c))
		LOG(INFO, NO_FIELDS, "%s", c->ops->synced_message);
	run_soon(c);
}

static void on_watch_failed(void *ctx, const struct kube_error *error, uint64_t retry_ms UNUSED)
{
	const struct controller_watch *watch = ctx;

	kube_log_retry(watch->controller->kube, error, "cannot watch; retrying");
}

static const struct kube_watch_ops controller_watch_ops = {
	.begin = on_list_begin,
	.event = on_object,
	.synced = on_list_end,
	.failed = on_watch_failed,
};

/* --- leadership and stopping -------------------------------------------------------------- */

static void resign_when_idle(struct controller *c)
{
	if (!c->stopping || c->resigned || c->n_calls > 0)
		return;
	c->resigned = true;
	election_resign(&c->election);
}

static void controller_close(struct controller *c)
{
	election_close(&c->election);
	for (size_t i = 0; i < c->ops->n_sources; i++)
		kube_watch_free(c->watches[i].watch);
	metrics_endpoint_close(c->metrics);
	uv_close((uv_handle_t *)&c->run, NULL);
	kube_free(c->kube);
}

void controller_call_ended(struct controller *c)
{
	run_soon(c);
	resign_when_idle(c);
}

static void on_leader_changed(void *ctx)
{
	struct controller *c = ctx;

	if (c->resigned) {
		if (!c->election.resigning)
			controller_close(c);
		return;
	}
	if (!election_holds(&c->election))
		c->ops->cancel(c->ctx);
	daemon_status(
		election_holds(&c->election) ? "leader" : "another operator is the leader");
	run_soon(c);
	resign_when_idle(c);
}

void controller_stop(void *ctx)
{
	struct controller *c = ctx;

	c->stopping = true;
	(void)uv_timer_stop(&c->run);
	resign_when_idle(c);
}

/* --- starting ----------------------------------------------------------------------------- */

static void controller_scrape(void *ctx, const struct process_figures *process, struct buf *out)
{
	const struct controller *c = ctx;

	c->ops->scrape(c->ctx, out);
	metric_put_single(out, "process_cpu_seconds_total", METRIC_COUNTER,
		"Processor time of operatord, of user and system.", process->cpu_seconds);
	metric_put_single(out, "process_resident_memory_bytes", METRIC_GAUGE,
		"Resident memory of operatord.", process->resident_bytes);
}

void controller_start(struct controller *c, uv_loop_t *loop,
	const struct controller_setup *setup, const struct controller_ops *ops, void *ctx)
{
	struct err err;

	assert(ops->n_sources <= CONTROLLER_MAX_SOURCES);
	*c = (struct controller){.ops = ops,
		.ctx = ctx,
		.kube = kube_new(loop, setup->access, &err),
		.metrics = setup->metrics,
		.run_ms = UINT64_MAX};
	if (!c->kube) {
		LOG(ERROR, FIELDS(F("err", err.message)), "cannot use the API server");
		abort(); /* the access was checked */
	}
	(void)uv_timer_init(loop, &c->run);
	c->run.data = c;
	election_init(&c->election, loop, c->kube, setup->lease_namespace, ops->lease_name,
		setup->lease_s, on_leader_changed, c);
	for (size_t i = 0; i < ops->n_sources; i++) {
		const struct controller_source *source = &ops->sources[i];
		struct controller_watch *watch = &c->watches[i];

		*watch = (struct controller_watch){.controller = c, .source = i};
		watch->watch = kube_watch_new(c->kube, source->path, source->query, PAGE_SIZE,
			&controller_watch_ops, watch);
		kube_watch_set_mask(watch->watch, source->mask);
	}
	metrics_endpoint_start(c->metrics, loop, controller_scrape, c);
}

void controller_fini(struct controller *c)
{
	election_fini(&c->election);
}
