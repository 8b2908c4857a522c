/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A kubelet takes a device's health for unknown when the driver has not repeated it in time, and as soon as the
 * stream ends. So the stream outlives a restart of statd, and what is known from before it stays valid for
 * TIMEOUT_S.
 *
 * A kubelet that does not read gets nothing more until it does, so at most one report waits for each.
 */
#include "draplugind/health.h"

#include <assert.h>

#include "common/base/log.h"
#include "common/wire/api.h"
#include "proto/health.pb.h"

#define TIMEOUT_S   120
#define REPEAT_MS   40000
#define BUSY_MS     1000 /* until a kubelet that has not read all is tried again */
#define MAX_DEVICES 1000 /* of a message: with the longest texts 1.4 MB, and a kubelet takes 4 MiB */

static void fill(const struct health *h, const struct device_health *from, health_device_health_t *to)
{
	*to = (health_device_health_t){
		.has_device = true,
		.device = {.pool_name = h->pool, .device_name = (char *)(uintptr_t)from->name},
		.health = from->faults ? HEALTH_HEALTH_STATUS_UNHEALTHY
				       : HEALTH_HEALTH_STATUS_HEALTHY,
		.last_updated_time = wall_ms() / 1000,
		.health_check_timeout_seconds = TIMEOUT_S,
		.message = (char *)(uintptr_t)from->faults,
	};
}

/* Returns whether the watcher takes messages. */
static bool send_all(const struct health *h, const struct devices_health *known, struct grpc_call *call)
{
	cleanup_free health_device_health_t *devices = xcalloc(MAX_DEVICES, sizeof(*devices));
	const bool is_ready = grpc_has_read(call);

	for (size_t at = 0; is_ready && at < known->devices.n; at += MAX_DEVICES) {
		const size_t n = MIN(known->devices.n - at, (size_t)MAX_DEVICES);
		const health_node_watch_resources_response_t response = {
			.devices = devices, .devices_count = (pb_size_t)n};

		for (size_t i = 0; i < n; i++)
			fill(h, &known->devices.v[at + i], &devices[i]);
		grpc_send(call, &response);
	}
	if (is_ready)
		grpc_flush(call);
	return is_ready;
}

static void unpack_known(const struct health *h, struct devices_health *ret)
{
	struct err err;
	const int rc = rec_from_packed(&rec_devices_health, h->known, ret, &err);

	assert(rc == 0); /* it was accepted once */
	(void)rc;
}

static void on_timer(uv_timer_t *timer);

static void report(struct health *h)
{
	struct devices_health known = {};
	bool all = true;

	if (!h->is_current || h->n_watchers == 0) {
		(void)uv_timer_stop(&h->timer);
		return;
	}
	unpack_known(h, &known);
	/* backwards: sending may find that a stream has ended, and the last watcher takes its place */
	for (size_t i = h->n_watchers; i-- > 0;)
		all &= send_all(h, &known, h->watchers[i]);
	rec_fini(&rec_devices_health, &known);
	(void)uv_timer_start(&h->timer, on_timer, all ? REPEAT_MS : BUSY_MS, 0);
}

static void on_timer(uv_timer_t *timer)
{
	report(timer->data);
}

/* --- watchers ----------------------------------------------------------------------------- */

void health_watch(struct health *h, struct grpc_call *call)
{
	if (h->n_watchers == HEALTH_MAX_WATCHERS) {
		grpc_reply_error(call, GRPC_RESOURCE_EXHAUSTED, "too many watch the devices' health");
		return;
	}
	LOG(DEBUG, NO_FIELDS, "the kubelet watches the health of devices");
	h->watchers[h->n_watchers++] = call;
	/* later: the first message may end the stream, and this is called from inside it */
	if (h->is_current)
		(void)uv_timer_start(&h->timer, on_timer, 0, 0);
}

void health_unwatch(struct health *h, const struct grpc_call *call)
{
	for (size_t i = 0; i < h->n_watchers; i++)
		if (h->watchers[i] == call) {
			h->watchers[i] = h->watchers[--h->n_watchers];
			return;
		}
}

/* --- life --------------------------------------------------------------------------------- */

void health_init(struct health *h, uv_loop_t *loop, const char *node_name)
{
	*h = (struct health){.pool = xstrdup(node_name)};
	(void)uv_timer_init(loop, &h->timer);
	h->timer.data = h;
}

void health_update(struct health *h, const struct devices_health *devices)
{
	free(h->known);
	h->known = rec_packed(&rec_devices_health, devices);
	h->is_current = true;
	if (!uv_is_closing((uv_handle_t *)&h->timer))
		(void)uv_timer_start(&h->timer, on_timer, 0, 0);
}

void health_lost(struct health *h)
{
	h->is_current = false;
}

void health_close(struct health *h)
{
	uv_close((uv_handle_t *)&h->timer, NULL);
}

void health_fini(struct health *h)
{
	free(h->known);
	free(h->pool);
}
