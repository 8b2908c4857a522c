/* SPDX-License-Identifier: Apache-2.0 */
/*
 * libcurl on libuv: a set for curl's sockets, one timer for all that it waits for.
 *
 * curl must not be called from its own callbacks. Those here only remember what it wants; what
 * its user does goes on in progress(), when curl has returned.
 */
#include "common/kube/curl_uv.h"

#include <assert.h>

#include "common/base/util.h"
#include "common/kube/socket_set.h"

struct curl_uv {
	uv_loop_t *loop;
	CURLM *multi;
	uv_timer_t timer, drain;
	int n_timers; /* that are not closed yet */
	struct socket_set *sockets;
	void (*progress)(void *ctx);
	void *ctx;
};

/* What fails in these calls is a mistake of ours, or memory. */
static void must(CURLMcode code)
{
	assert(code == CURLM_OK);
	(void)code;
}

static void act(struct curl_uv *c, curl_socket_t fd, int events)
{
	int running;

	must(curl_multi_socket_action(c->multi, fd, events, &running));
	c->progress(c->ctx);
}

static void on_socket_ready(void *ctx, int fd, bool readable, bool writable)
{
	act(ctx, fd, (readable ? CURL_CSELECT_IN : 0) | (writable ? CURL_CSELECT_OUT : 0));
}

static void on_timer(uv_timer_t *timer)
{
	act(timer->data, CURL_SOCKET_TIMEOUT, 0);
}

static int on_curl_socket(
	CURL *easy UNUSED, curl_socket_t fd, int what, void *ctx, void *of_socket UNUSED)
{
	const struct curl_uv *c = ctx;
	const bool both = what == CURL_POLL_INOUT;

	socket_set_watch(
		c->sockets, fd, both || what == CURL_POLL_IN, both || what == CURL_POLL_OUT);
	return 0;
}

static int on_curl_timer(CURLM *multi UNUSED, long timeout_ms, void *ctx)
{
	struct curl_uv *c = ctx;

	if (timeout_ms < 0)
		return uv_timer_stop(&c->timer);
	/* the loop's idea of now is that of its last round */
	uv_update_time(c->loop);
	return uv_timer_start(&c->timer, on_timer, (uint64_t)timeout_ms, 0);
}

/* The function is deprecated, and the only one that runs a transfer for which curl has no event. */
static void on_drain(uv_timer_t *timer)
{
	struct curl_uv *c = timer->data;
	int running;

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
	must(curl_multi_socket_all(c->multi, &running));
#pragma GCC diagnostic pop
	c->progress(c->ctx);
}

void curl_uv_drain_soon(struct curl_uv *c)
{
	if (curl_version_info(CURLVERSION_NOW)->version_num < CURL_VERSION_BITS(8, 1, 0))
		(void)uv_timer_start(&c->drain, on_drain, 1, 0);
}

CURLM *curl_uv_multi(const struct curl_uv *c)
{
	return c->multi;
}

struct curl_uv *curl_uv_new(uv_loop_t *loop, void (*progress)(void *ctx), void *ctx)
{
	struct curl_uv *c = NEW(struct curl_uv, .loop = loop, .progress = progress, .ctx = ctx);

	c->multi = allocated(curl_multi_init());
	c->sockets = socket_set_new(loop, on_socket_ready, c);
	c->timer.data = c->drain.data = c;
	c->n_timers = 2;
	(void)uv_timer_init(loop, &c->timer);
	(void)uv_timer_init(loop, &c->drain);
	must(curl_multi_setopt(c->multi, CURLMOPT_SOCKETFUNCTION, on_curl_socket));
	must(curl_multi_setopt(c->multi, CURLMOPT_SOCKETDATA, c));
	must(curl_multi_setopt(c->multi, CURLMOPT_TIMERFUNCTION, on_curl_timer));
	must(curl_multi_setopt(c->multi, CURLMOPT_TIMERDATA, c));
	return c;
}

static void on_closed(uv_handle_t *handle)
{
	struct curl_uv *c = handle->data;

	if (--c->n_timers == 0)
		free(c);
}

void curl_uv_free(struct curl_uv *c)
{
	must(curl_multi_cleanup(c->multi)); /* closes the connections, through our callbacks */
	socket_set_free(c->sockets);
	uv_close((uv_handle_t *)&c->timer, on_closed);
	uv_close((uv_handle_t *)&c->drain, on_closed);
}
