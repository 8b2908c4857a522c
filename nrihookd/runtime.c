/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A connection that ends is routine: the runtime restarts, loses patience with a slow answer,
 * or was not running yet. Each end leads to the next try, first after 50 ms and then at growing
 * distances up to a second, because a pod that starts while nobody listens starts without its
 * devices, until the next list of sandboxes makes up for it.
 *
 * connect(2) succeeds as soon as the runtime listens, and it serves its plugins one after
 * another; so a registration may take a while, and half a minute without one is taken for a
 * hang. After that there is no such limit: the list of sandboxes is sent when no pod is being
 * worked on, which a long stop can put off for minutes.
 *
 * The same trouble is logged once, not at every try.
 */
#include "nrihookd/runtime.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "nrihookd/connector.h"

#define AWAIT_MS       200 /* how exactly the time of the list's arrival is known */
#define RETRY_FIRST_MS 50
#define RETRY_LAST_MS  1000
#define REGISTER_MS    30000
#define READ_BYTES     65536
#define MAX_UNSENT     (1u << 20) /* bytes of answers that the runtime does not read */

static void set_state(struct runtime *r, enum runtime_state state)
{
	r->state = state;
	r->events->changed(r->ctx);
}

/* --- a try -------------------------------------------------------------------------------- */

/* In their order. */
static void begin_try(struct runtime *r);
static void on_connected(uv_poll_t *answer, int status, int events);
static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *bytes);
static void flush(struct runtime *r);
static void end_try(struct runtime *r, enum log_level level, const char *reason);

static void on_register_timeout(uv_timer_t *timer)
{
	end_try(timer->data, LOG_WARN, "it does not answer the registration");
}

/* At a boot the runtime may start later. statd warns if it stays away. */
static void not_connected(struct runtime *r, struct err *err)
{
	const bool is_absent = err->sys == ENOENT || err->sys == ECONNREFUSED;

	(void)err_wrap(err, "%s", r->socket_path);
	end_try(r, is_absent ? LOG_INFO : LOG_WARN, err->message);
	if (err->kind == ERR_CONFLICT)
		r->events->shut_out(r->ctx, err);
}

static void begin_try(struct runtime *r)
{
	struct err err = ERR_INIT;

	r->pipe = xcalloc(1, sizeof(*r->pipe));
	(void)uv_pipe_init(r->loop, r->pipe, 0);
	r->pipe->data = r;
	r->awaiting_ms = 0;
	r->list_was_late = false;
	nri_start(&r->nri, &r->events->nri, r->ctx, r->plugin_name, r->index);
	(void)uv_timer_start(&r->timer, on_register_timeout, REGISTER_MS, 0);
	if (connector_ask(r->connector, &err) < 0)
		not_connected(r, &err);
	else
		r->n_asked++;
}

/* For all connections: what is read is used up at once. Pages that nothing was read into take no memory. */
static void on_alloc(uv_handle_t *handle UNUSED, size_t suggested UNUSED, uv_buf_t *ret)
{
	static char in[READ_BYTES];

	*ret = uv_buf_init(in, sizeof(in));
}

/* Nothing to read: the runtime has not sent its list yet, and the time for the answer has not begun. */
static void on_await(uv_timer_t *timer)
{
	struct runtime *r = timer->data;
	struct pollfd in = {.events = POLLIN};

	if (r->pipe && uv_fileno((uv_handle_t *)r->pipe, &in.fd) == 0 && poll(&in, 1, 0) == 0)
		r->awaiting_ms = now_ms();
}

/* Of several connections the last one counts: the tries of the others have ended. */
static void on_connected(uv_poll_t *answer, int status UNUSED, int events UNUSED)
{
	struct runtime *r = answer->data;
	cleanup_close int fd = -1;
	struct err err = ERR_INIT;
	const int got = connector_take(r->connector, &fd, &err);

	if (got > 0)
		return;
	if (err.kind == ERR_CONFLICT) { /* asked or not, and there is no other answer */
		(void)uv_poll_stop(answer);
		if (!r->stopping)
			not_connected(r, &err);
		return;
	}
	if (--r->n_asked > 0 || !r->pipe || r->stopping)
		return;
	if (got < 0) {
		not_connected(r, &err);
		return;
	}
	(void)uv_pipe_open(r->pipe, take_fd(&fd));
	/* Configure may come before the answer to our registration */
	(void)uv_read_start((uv_stream_t *)r->pipe, on_alloc, on_read);
	flush(r);
}

static void on_registered(struct runtime *r)
{
	r->retry_ms = RETRY_FIRST_MS;
	r->problem[0] = '\0';
	set_state(r, RUNTIME_REGISTERED);
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *bytes)
{
	struct runtime *r = stream->data;
	struct err err = ERR_INIT;
	int fed;

	if (!r || n == 0)
		return;
	if (n < 0) {
		end_try(r, LOG_WARN,
			n == UV_EOF ? "it closed the connection" : uv_strerror((int)n));
		return;
	}
	fed = nri_feed(&r->nri, bytes->base, (size_t)n, &err);
	if (r->nri.configured && !r->awaiting_ms)
		r->awaiting_ms = now_ms();
	flush(r);
	if (r->nri.synced)
		(void)uv_timer_stop(&r->timer);
	else if (r->nri.registered && r->nri.configured && !uv_timer_get_repeat(&r->timer))
		(void)uv_timer_start(&r->timer, on_await, AWAIT_MS, AWAIT_MS);
	if (fed == 0 && r->list_was_late)
		fed = err_set(&err, ERR_DEADLINE, "its list of sandboxes was answered too late");
	else if (r->nri.synced && r->state != RUNTIME_REGISTERED)
		on_registered(r);
	if (fed == 0 && stream->write_queue_size > MAX_UNSENT)
		fed = err_set(&err, ERR_INTERNAL, "it does not read our answers");
	if (fed < 0)
		end_try(r, LOG_WARN, err.message);
}

struct write {
	uv_write_t req; /* first: it is freed by it */
	char *data;
};

static void on_written(uv_write_t *req, int status)
{
	struct runtime *r = req->handle->data;
	struct write *write = (void *)req;

	free(write->data);
	free(write);
	if (status < 0 && r)
		end_try(r, LOG_WARN, uv_strerror(status));
}

/* Sends what has collected. Never ends the connection, so it may be called while bytes are
 * read. */
static void flush(struct runtime *r)
{
	const size_t len = r->nri.out.len;
	struct write *write;
	uv_buf_t bytes;

	/* before it is connected, what waits is the registration */
	if (!r->pipe || !uv_is_writable((uv_stream_t *)r->pipe) || len == 0)
		return;
	write = NEW(struct write, .data = buf_take(&r->nri.out));
	bytes = uv_buf_init(write->data, (unsigned)len);
	if (uv_write(&write->req, (uv_stream_t *)r->pipe, &bytes, 1, on_written) == 0)
		return;
	/* a socket that cannot be written to ends the reading side as well */
	free(write->data);
	free(write);
}

static void on_pipe_closed(uv_handle_t *pipe)
{
	free(pipe);
}

static void close_pipe(struct runtime *r)
{
	uv_pipe_t *pipe = take_ptr(r->pipe);

	if (!pipe)
		return;
	pipe->data = NULL;
	uv_close((uv_handle_t *)pipe, on_pipe_closed);
}

static void on_retry(uv_timer_t *timer)
{
	begin_try(timer->data);
}

/* Several plugins that lost the same runtime need not come back at the same instant. */
static uint64_t with_jitter(uint64_t ms)
{
	return ms + ms * (now_ns() % 256) / 1024;
}

/* level: of the message, if the plugin was not registered. */
static void end_try(struct runtime *r, enum log_level level, const char *reason)
{
	const bool was_registered = r->state == RUNTIME_REGISTERED;
	const bool is_new = !str_equal(r->problem, reason);

	if (r->stopping)
		return;
	if (was_registered)
		LOG(WARN, FIELDS(F("err", reason)), "lost the container runtime");
	else if (is_new)
		log_record(level, FIELDS(F("err", reason)),
			"cannot register with the container runtime; trying until it works");
	(void)snprintf(r->problem, sizeof(r->problem), "%s", reason);
	close_pipe(r);
	(void)uv_timer_start(&r->timer, on_retry, with_jitter(r->retry_ms), 0);
	r->retry_ms = MIN(r->retry_ms * 2, RETRY_LAST_MS);
	if (is_new || was_registered)
		set_state(r, RUNTIME_CONNECTING);
}

/* --- for the owner ------------------------------------------------------------------------ */

int runtime_init(struct runtime *r, uv_loop_t *loop, const char *socket_path, int connector,
	const char *index, const struct runtime_events *events, void *ctx, struct err *err)
{
	if (strlen(index) != 2 || strspn(index, "0123456789") != 2)
		return err_set(err, ERR_INVALID, "index '%s': two digits are needed", index);
	*r = (struct runtime){
		.loop = loop,
		.socket_path = socket_path,
		.connector = connector,
		.index = index,
		.events = events,
		.ctx = ctx,
		.retry_ms = RETRY_FIRST_MS,
	};
	(void)uv_timer_init(loop, &r->timer);
	if (uv_poll_init(loop, &r->answer, connector) < 0)
		out_of_memory();
	r->timer.data = r->answer.data = r;
	(void)uv_poll_start(&r->answer, UV_READABLE, on_connected);
	return 0;
}

void runtime_start(struct runtime *r, const char *plugin_name)
{
	if (r->stopping || str_equal(r->plugin_name, plugin_name))
		return;
	str_replace(&r->plugin_name, plugin_name);
	close_pipe(r);
	set_state(r, RUNTIME_CONNECTING);
	begin_try(r);
}

/* The list has no time of its own, so what counts is the time since the runtime was able to send it. */
bool runtime_answer_list(struct runtime *r)
{
	const uint64_t timeout_ms = r->nri.list_timeout_ms;

	flush(r);
	r->list_was_late = timeout_ms && r->awaiting_ms && now_ms() - r->awaiting_ms > timeout_ms;
	return !r->list_was_late;
}

void runtime_stop(struct runtime *r)
{
	r->stopping = true;
	(void)uv_timer_stop(&r->timer);
	if (r->pipe)
		(void)uv_read_stop((uv_stream_t *)r->pipe);
	set_state(r, RUNTIME_STOPPING);
}

void runtime_close(struct runtime *r)
{
	close_pipe(r);
	uv_close((uv_handle_t *)&r->timer, NULL);
	uv_close((uv_handle_t *)&r->answer, NULL);
	nri_fini(&r->nri);
	free(take_ptr(r->plugin_name));
}

void runtime_reply(struct runtime *r, uint64_t ticket, const struct err *err)
{
	nri_reply(&r->nri, ticket, err);
	flush(r);
}
