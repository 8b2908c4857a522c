/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The scheduler sends a pod to any node whose slices have a free device, and the pod stays there.
 * The kubelet therefore deletes a driver's slices when the driver has been unreachable for 30 s
 * (pkg/kubelet/cm/dra/plugin/dra_plugin_manager.go). statd runs apart from draplugind and would
 * create them again, so it applies the same rule, and extends it to nrihookd.
 *
 * A draplugind that is about to stop reports "draining". The devices are then withdrawn at once,
 * so that new pods wait in the scheduler, which retries when the slices change.
 *
 * After a start nothing is published until the fronts have registered or that time has passed. So a
 * restart leaves existing slices alone, and a node that cannot serve never attracts a pod. draplugind
 * registers before statd is ready, so the slices of a statd that stays unready for that time are emptied, too.
 *
 * Without an API server there is no scheduler, and netclaim-run needs neither front.
 */
#include "statd/offer/offer.h"

#include "statd/slices/publish.h"

#define NEVER UINT64_MAX

/* Returns when the front will have been away for too long; NEVER: it is registered. */
static uint64_t watch_front(const struct statd *s, enum peer_role role, uint64_t *away_ms)
{
	const uint64_t limit_ms = (uint64_t)s->options->withdraw_after_s * 1000;
	const struct peer *front = &s->peers.peer[role];

	if (limit_ms == 0 || s->options->claims_dir)
		return NEVER;
	if (peer_is_draining(front))
		*away_ms = now_ms();
	else if (peer_is_registered(front))
		*away_ms = 0;
	else if (!*away_ms)
		*away_ms = now_ms() + limit_ms;
	return *away_ms ? *away_ms : NEVER;
}

static void on_timer(uv_timer_t *timer)
{
	offer_update(timer->data);
}

static void open_publisher(struct statd *s)
{
	if (s->offer.is_open || !s->sink)
		return;
	s->offer.is_open = true;
	publisher_open(&s->publisher, s->sink);
}

static void wait_until_ready(struct statd *s)
{
	const uint64_t limit_ms = (uint64_t)s->options->withdraw_after_s * 1000;
	struct offer *o = &s->offer;

	if (limit_ms == 0 || s->options->claims_dir || !s->sink)
		return;
	if (!o->unready_ms)
		o->unready_ms = now_ms() + limit_ms;
	if (now_ms() < o->unready_ms) {
		(void)uv_timer_start(&o->timer, on_timer, o->unready_ms - now_ms(), 0);
		return;
	}
	publisher_withhold(&s->publisher, PUBLISH_NOT_READY, false);
	open_publisher(s);
}

void offer_update(struct statd *s)
{
	struct offer *o = &s->offer;
	uint64_t kubelet_ms, runtime_ms, now, next_ms;

	if (!s->ready && !s->stopping)
		wait_until_ready(s);
	if (!s->ready || s->stopping)
		return;
	kubelet_ms = watch_front(s, PEER_DRAPLUGIND, &o->kubelet_away_ms);
	runtime_ms = watch_front(s, PEER_NRIHOOKD, &o->runtime_away_ms);
	now = now_ms();
	publisher_withhold(&s->publisher, now >= kubelet_ms ? PUBLISH_NO_KUBELET : NULL,
		now >= runtime_ms);
	next_ms = MIN(
		kubelet_ms > now ? kubelet_ms : NEVER, runtime_ms > now ? runtime_ms : NEVER);
	if (next_ms == NEVER)
		(void)uv_timer_stop(&o->timer);
	else
		(void)uv_timer_start(&o->timer, on_timer, next_ms - now, 0);
	if (next_ms == NEVER || (kubelet_ms == NEVER && !publish_needs_runtime(&s->tables)))
		open_publisher(s);
}

void offer_init(struct statd *s)
{
	(void)uv_timer_init(s->loop, &s->offer.timer);
	s->offer.timer.data = s;
}

void offer_close(struct statd *s)
{
	uv_close((uv_handle_t *)&s->offer.timer, NULL);
}
