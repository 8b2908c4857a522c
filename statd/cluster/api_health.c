/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/cluster/api_health.h"

#include "common/base/log.h"

#define PATIENCE_MS 15000 /* longer than an API server needs to restart */
#define AGAIN_MS    5000

static void on_timer(uv_timer_t *timer);

static void on_answer(void *ctx, const struct kube_error *error, const json_t *object UNUSED)
{
	struct api_health *h = ctx;
	const bool has_failed = kube_error_is_trouble(error);

	h->call = NULL;
	if (has_failed && !h->failure)
		LOG(ERROR, FIELDS(F("err", error->err.message)),
			"cannot use the API server; running pods keep their devices, and new pods wait");
	else if (!has_failed && h->failure)
		LOG(INFO, NO_FIELDS, "the API server can be used again");
	str_replace(&h->failure, has_failed ? error->err.message : NULL);
	if (has_failed)
		(void)uv_timer_start(&h->timer, on_timer, AGAIN_MS + kube_list_jitter_ms(), 0);
}

JSON_MASK(kind_mask, {"kind", NULL});

static void on_timer(uv_timer_t *timer)
{
	struct api_health *h = timer->data;
	const struct kube_request request = {
		.method = "GET", .path = h->path, .query = h->query, .mask = &kind_mask};

	h->call = kube_start(h->kube, &request, on_answer, h);
}

static void on_trouble(void *ctx)
{
	struct api_health *h = ctx;

	if (!h->call && !uv_is_active((const uv_handle_t *)&h->timer))
		(void)uv_timer_start(
			&h->timer, on_timer, PATIENCE_MS + kube_list_jitter_ms(), 0);
}

void api_health_open(
	struct api_health *h, uv_loop_t *loop, struct kube *kube, char *path, char *query)
{
	*h = (struct api_health){.kube = kube};
	h->path = path;
	h->query = query;
	(void)uv_timer_init(loop, &h->timer);
	h->timer.data = h;
	kube_on_trouble(kube, on_trouble, h);
}

void api_health_close(struct api_health *h)
{
	if (!h->kube)
		return;
	kube_on_trouble(take_ptr(h->kube), NULL, NULL);
	kube_cancel(take_ptr(h->call));
	uv_close((uv_handle_t *)&h->timer, NULL);
	free(take_ptr(h->path));
	free(take_ptr(h->query));
	free(take_ptr(h->failure));
}
