/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The calls of one connection: ours, which wait for answers, and the peer's, which wait for ours.
 *
 * A message is read into what it says, its record included, and its bytes are gone before anybody
 * acts on it. When a connection ends, calls of ours fail, calls of the peer's lose their connection,
 * and its owner is notified.
 *
 * A call of ours that timed out or was cancelled stays in the table, without a callback, until
 * its answer comes: the answer may carry descriptors, and how many is known only from the
 * method.
 */
#include "common/wire/rpc.h"

#include <poll.h>
#include <string.h>
/* ids are our own and count up: they spread by themselves */
#define HASH_FUNCTION(key, len, hash) memcpy(&(hash), key, len)
#include <uthash.h>
#include <utlist.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/wire/rpc_internal.h"

#define MAX_UNREAD (2 * RPC_MAX_MESSAGE) /* bytes that a peer has not read yet */

struct rpc_pending {
	uv_timer_t timer; /* the deadline; or 0, when it failed before it began */
	struct rpc_conn *conn;
	uint32_t id;
	enum api_method method;
	rpc_done_cb *cb; /* NULL: cancelled */
	void *ctx;
	struct err *refused; /* why it was not sent */
	UT_hash_handle hh;
};

struct rpc_call {
	struct rpc_call *prev, *next;
	struct rpc_conn *conn;
	const struct rpc_listen *def; /* of conn, which may be gone */
	void *ctx;
	uint32_t id;
	enum api_method method;
	uint64_t begun_ns;
	uint64_t deadline_ms; /* CLOCK_MONOTONIC: until when the caller waits */
	void *request;        /* NULL: it is not valid */
	struct rpc_local *local; /* NULL: it is a peer's */
};

struct rpc_conn {
	struct rpc_stream stream;
	const struct rpc_listen *def;
	void *ctx;
	void (*on_end)(void *owner, struct rpc_conn *conn);
	void *owner;
	struct rpc_peer peer;

	struct rpc_pending *pending;
	struct rpc_call *calls;
	size_t n_calls;
	uint32_t last_id;
};

/* --- small things ------------------------------------------------------------------------- */

const struct rpc_peer *rpc_conn_peer(const struct rpc_conn *conn)
{
	return &conn->peer;
}

void rpc_conn_set_name(struct rpc_conn *conn, const char *name)
{
	(void)snprintf(conn->stream.name, sizeof(conn->stream.name), "%s", name);
}

const char *rpc_conn_name(const struct rpc_conn *conn)
{
	return conn->stream.name;
}

size_t rpc_conn_pending(const struct rpc_conn *conn)
{
	return HASH_COUNT(conn->pending);
}

bool rpc_conn_is_alive(const struct rpc_conn *conn)
{
	struct pollfd other = {.fd = conn->stream.fd};

	return !conn->stream.broken && (poll(&other, 1, 0) == 0 || !(other.revents & (POLLHUP | POLLERR)));
}

struct rpc_conn *rpc_call_conn(const struct rpc_call *call)
{
	return call->conn;
}

bool rpc_call_is_local(const struct rpc_call *call)
{
	return call->local != NULL;
}

enum api_method rpc_call_method(const struct rpc_call *call)
{
	return call->method;
}

uint64_t rpc_call_left_ms(const struct rpc_call *call)
{
	uint64_t now = now_ms();

	return call->deadline_ms > now ? call->deadline_ms - now : 0;
}

bool rpc_takes_fds(const struct rpc_listen *def)
{
	for (size_t i = 0; i < def->n_services; i++)
		if (api_method_info(def->services[i].method)->request_fds > 0)
			return true;
	return def->answers_have_fds;
}

static void record_free(const struct rec_desc *desc, void *rec)
{
	if (rec)
		rec_fini(desc, rec);
	free(rec);
}

/* NULL: err says why. */
static void *read_record(const struct rec_desc *desc, const msgpack_object *at, struct err *err)
{
	void *rec = xcalloc(1, desc->size);

	if (rec_unpack(desc, at, rec, err) == 0)
		return rec;
	free(rec);
	return NULL;
}

/* --- our calls ---------------------------------------------------------------------------- */

static void on_pending_closed(uv_handle_t *handle)
{
	struct rpc_pending *p = container_of((uv_timer_t *)(void *)handle, struct rpc_pending, timer);

	free(p->refused);
	free(p);
}

static void pending_free(struct rpc_pending *p)
{
	if (p->conn)
		HASH_DEL(p->conn->pending, p);
	p->conn = NULL;
	uv_close((uv_handle_t *)&p->timer, on_pending_closed);
}

/* Calls back with a failure, at most once; the entry stays for its late answer. */
static void pending_fail(struct rpc_pending *p, const struct err *err)
{
	int fds[RPC_MAX_FDS] = {-1, -1, -1, -1};
	rpc_done_cb *cb = p->cb;

	p->cb = NULL;
	(void)uv_timer_stop(&p->timer);
	if (cb)
		cb(p->ctx, err, NULL, fds);
}

static void on_pending_timer(uv_timer_t *timer)
{
	struct rpc_pending *p = container_of(timer, struct rpc_pending, timer);
	struct err err;

	if (p->refused) {
		pending_fail(p, p->refused);
		pending_free(p);
		return;
	}
	(void)err_set(&err, ERR_DEADLINE, "%s did not answer %s in time", rpc_conn_name(p->conn),
		api_method_info(p->method)->name);
	pending_fail(p, &err);
}

/* An id that no call of ours has, answered or not. */
static uint32_t new_id(struct rpc_conn *conn)
{
	struct rpc_pending *p;

	do {
		conn->last_id++;
		HASH_FIND(hh, conn->pending, &conn->last_id, sizeof(conn->last_id), p);
	} while (p);
	return conn->last_id;
}

static struct rpc_pending *refuse_later(struct rpc_pending *p, const struct err *why)
{
	p->refused = xmemdup(why, sizeof(*why));
	(void)uv_timer_start(&p->timer, on_pending_timer, 0, 0);
	return p;
}

struct rpc_pending *rpc_start(uv_loop_t *loop, struct rpc_conn *conn, enum api_method method,
	const void *request, const int *fds, uint64_t deadline_ms, rpc_done_cb *cb, void *ctx)
{
	const struct api_method_info *info = api_method_info(method);
	struct rpc_pending *p = NEW(struct rpc_pending, .method = method, .cb = cb, .ctx = ctx);
	cleanup_buf struct buf message = BUF_INIT;
	struct err err;

	(void)uv_timer_init(loop, &p->timer);
	if (!conn || conn->stream.broken || HASH_COUNT(conn->pending) >= RPC_MAX_CALLS) {
		(void)err_set(&err, ERR_UNAVAILABLE, "no process that serves %s is connected", info->name);
		return refuse_later(p, &err);
	}
	p->id = new_id(conn);
	if (!deadline_ms)
		deadline_ms = info->deadline_ms;
	if (rpc_put_request(&message, method, p->id, request, now_ms() + deadline_ms, &err) < 0) {
		(void)err_wrap(&err, "%s cannot be sent", info->name);
		return refuse_later(p, &err);
	}
	p->conn = conn;
	HASH_ADD(hh, conn->pending, id, sizeof(p->id), p);
	(void)uv_timer_start(&p->timer, on_pending_timer, deadline_ms, 0);
	rpc_stream_send(&conn->stream, &message, fds, info->request_fds);
	return p;
}

static void on_refused(struct rpc_stream *stream, struct buf *message, const struct err *why)
{
	struct rpc_conn *conn = container_of(stream, struct rpc_conn, stream);
	struct rpc_pending *p;
	cleanup_mp_doc struct mp_doc doc = {};
	struct rpc_message m = {};

	(void)rpc_message_read(mp_open(&doc, message->data, message->len), &m);
	message->len = 0;
	if (m.type == RPC_RESPONSE) {
		rpc_put_error(message, m.id, why);
		return;
	}
	HASH_FIND(hh, conn->pending, &m.id, sizeof(m.id), p);
	if (p) { /* else the peer has answered it before it was sent */
		HASH_DEL(conn->pending, p);
		p->conn = NULL;
		(void)refuse_later(p, why);
	}
}

void rpc_cancel(struct rpc_pending *p)
{
	p->cb = NULL;
	(void)uv_timer_stop(&p->timer);
	if (!p->conn)
		pending_free(p);
}

void rpc_notify(struct rpc_conn *conn, enum api_method method, const void *params)
{
	cleanup_buf struct buf message = BUF_INIT;
	struct err err;

	if (!conn)
		return;
	if (rpc_put_notification(&message, method, params, &err) == 0)
		rpc_stream_send(&conn->stream, &message, NULL, 0);
	else
		LOG(ERROR,
			FIELDS(F("peer", rpc_conn_name(conn)), F("method", api_method_info(method)->name),
				F("err", err.message)),
			"a notification cannot be sent");
}

static void on_response(struct rpc_conn *conn, const struct rpc_message *m)
{
	const struct api_method_info *info;
	int fds[RPC_MAX_FDS];
	struct rpc_pending *p;
	void *result = NULL;
	struct err err;

	HASH_FIND(hh, conn->pending, &m->id, sizeof(m->id), p);
	if (!p) {
		rpc_stream_fail(&conn->stream, "it answers a call that was never made");
		return;
	}
	info = api_method_info(p->method);
	if (m->is_error) {
		rpc_message_read_error(m, &err);
	} else if (!(result = read_record(info->result, m->body, &err))) {
		(void)err_wrap(&err, "answer of %s to %s", rpc_conn_name(conn), info->name);
		err.kind = ERR_INTERNAL;
	}
	if (rpc_stream_take(&conn->stream, m->is_error ? 0 : info->result_fds, fds) == 0) {
		/* out of the table first: the callback may end the connection, and that fails all in it */
		HASH_DEL(conn->pending, p);
		p->conn = NULL;
		if (!result)
			pending_fail(p, &err);
		else if (p->cb)
			p->cb(p->ctx, NULL, result, fds);
		rpc_close_received(fds, RPC_MAX_FDS);
		pending_free(p);
	}
	record_free(info->result, result);
}

/* --- the peer's calls --------------------------------------------------------------------- */

static const struct rpc_service *find_service(const struct rpc_conn *conn, enum api_method method)
{
	for (size_t i = 0; i < conn->def->n_services; i++)
		if (conn->def->services[i].method == method)
			return &conn->def->services[i];
	return NULL;
}

static void *read_request(const struct rpc_message *m, struct err *err)
{
	const struct api_method_info *info = api_method_info(m->method);

	/* a call that came as a notification would be answered, and a notification that came as a call never */
	if ((m->type == RPC_NOTIFICATION) != !info->result)
		(void)err_set(err, ERR_INVALID,
			info->result ? "is a call, and came as a notification"
				     : "is a notification, and came as a call");
	else if (m->n_params > 2)
		(void)err_set(err, ERR_INVALID,
			"params must be an array of one map, and perhaps one about the call");
	else
		return read_record(info->request, m->body, err);
	return NULL;
}

/* It has no request if that is not valid, and err says why. */
static struct rpc_call *call_new(struct rpc_conn *conn, const struct rpc_message *m, struct err *err)
{
	/* what the caller says, and never longer than the method's own time */
	struct rpc_call *call = NEW(struct rpc_call, .conn = conn,
		.def = conn->def,
		.ctx = conn->ctx,
		.begun_ns = now_ns(),
		.id = m->id,
		.method = m->method,
		.deadline_ms = MIN(m->deadline_ms, now_ms() + api_method_info(m->method)->deadline_ms),
		.request = read_request(m, err));

	DL_PREPEND(conn->calls, call);
	conn->n_calls++;
	return call;
}

struct rpc_call *rpc_call_local(
	uv_loop_t *loop, enum api_method method, rpc_done_cb *cb, void *ctx)
{
	return NEW(struct rpc_call, .method = method,
		.deadline_ms = now_ms() + api_method_info(method)->deadline_ms,
		.local = rpc_local_new(loop, method, cb, ctx));
}

void rpc_call_drop(struct rpc_call *call)
{
	struct rpc_conn *conn = call->conn;
	struct err err;

	if (call->local) {
		(void)err_set(&err, ERR_UNAVAILABLE, "the process is stopping");
		rpc_local_answer(call->local, NULL, &err);
	}
	if (conn) {
		DL_DELETE(conn->calls, call);
		conn->n_calls--;
	}
	record_free(api_method_info(call->method)->request, call->request);
	free(call);
}

static void report_answer(const struct rpc_call *call, enum err_kind result)
{
	if (call->def && call->def->events.on_answered)
		call->def->events.on_answered(
			call->ctx, call->method, result, now_ns() - call->begun_ns);
}

static void send_error(struct rpc_conn *conn, uint32_t id, const struct err *err)
{
	cleanup_buf struct buf message = BUF_INIT;

	rpc_put_error(&message, id, err);
	rpc_stream_send(&conn->stream, &message, NULL, 0);
}

void rpc_reply(struct rpc_call *call, const void *result, const int *fds)
{
	const struct api_method_info *info = api_method_info(call->method);
	cleanup_buf struct buf message = BUF_INIT;
	struct err err;

	if (call->local)
		rpc_local_answer(take_ptr(call->local), result, NULL);
	if (call->conn) {
		if (rpc_put_result(&message, call->method, call->id, result, &err) == 0) {
			rpc_stream_send(&call->conn->stream, &message, fds, info->result_fds);
		} else {
			(void)err_wrap(&err, "the answer to %s cannot be sent", info->name);
			err.kind = ERR_INTERNAL;
			send_error(call->conn, call->id, &err);
		}
	}
	report_answer(call, ERR_NONE);
	rpc_call_drop(call);
}

void rpc_reply_err(struct rpc_call *call, const struct err *err)
{
	if (call->local)
		rpc_local_answer(take_ptr(call->local), NULL, err);
	if (call->conn)
		send_error(call->conn, call->id, err);
	report_answer(call, err->kind);
	rpc_call_drop(call);
}

void rpc_refuse(struct rpc_call *call, enum err_kind kind, const char *fmt, ...)
{
	struct err err;
	va_list ap;

	va_start(ap, fmt);
	(void)err_vset(&err, kind, fmt, ap);
	va_end(ap);
	rpc_reply_err(call, &err);
}

/* err has why the request is not valid, if it is not. */
[[nodiscard]] static int check_request(const struct rpc_call *call, int first_fd, struct err *err)
{
	if (call->conn->n_calls > RPC_MAX_CALLS)
		return err_set(err, ERR_BUSY, "%d calls are not answered yet", RPC_MAX_CALLS);
	if (first_fd >= 0 && rpc_few_fds_left(first_fd))
		return err_set(err, ERR_BUSY, "too many descriptors are in use");
	return call->request ? 0 : err_wrap(err, "%s", api_method_info(call->method)->name);
}

static void on_unknown(struct rpc_conn *conn, const struct rpc_message *m)
{
	int none[RPC_MAX_FDS];
	struct err err;

	(void)rpc_stream_take(&conn->stream, 0, none);
	if (m->type == RPC_NOTIFICATION) {
		LOG(DEBUG, FIELDS(F("peer", rpc_conn_name(conn)), F("method", m->name)),
			"ignoring an unknown notification");
		return;
	}
	(void)err_set(&err, ERR_NOT_FOUND, "there is no method %s on this socket", m->name);
	send_error(conn, m->id, &err);
}

static void on_request(struct rpc_conn *conn, const struct rpc_message *m, rpc_handler *handle)
{
	struct err err;
	struct rpc_call *call = call_new(conn, m, &err);
	int fds[RPC_MAX_FDS];

	if (rpc_stream_take(&conn->stream, api_method_info(m->method)->request_fds, fds) < 0) {
		rpc_call_drop(call);
		return;
	}
	if (check_request(call, fds[0], &err) == 0)
		handle(conn->ctx, call, call->request, fds);
	else
		rpc_reply_err(call, &err);
	rpc_close_received(fds, RPC_MAX_FDS);
}

static void on_notification(struct rpc_conn *conn, const struct rpc_message *m, rpc_handler *handle)
{
	struct err err;
	struct rpc_call *call = call_new(conn, m, &err);
	int fds[RPC_MAX_FDS];

	(void)rpc_stream_take(&conn->stream, 0, fds);
	if (call->request)
		handle(conn->ctx, call, call->request, fds);
	else
		rpc_stream_fail(&conn->stream, "%s: %s", api_method_info(m->method)->name, err.message);
	rpc_call_drop(call);
}

/* --- connections -------------------------------------------------------------------------- */

static void on_message(struct rpc_stream *stream, const msgpack_object *message)
{
	struct rpc_conn *conn = container_of(stream, struct rpc_conn, stream);
	const struct rpc_service *service;
	struct rpc_message m;

	if (rpc_message_read(message, &m) < 0) {
		rpc_stream_fail(stream, "a message is not MessagePack-RPC");
		return;
	}
	if (m.type == RPC_RESPONSE) {
		on_response(conn, &m);
		return;
	}
	service = find_service(conn, m.method);
	if (!service)
		on_unknown(conn, &m);
	else if (m.type == RPC_REQUEST)
		on_request(conn, &m, service->handle);
	else
		on_notification(conn, &m, service->handle);
}

static void fail_pending(struct rpc_conn *conn)
{
	struct rpc_pending *p, *tmp;

	HASH_ITER (hh, conn->pending, p, tmp) {
		struct err err;

		(void)err_set(&err, ERR_UNAVAILABLE, "%s disconnected during %s: %s", rpc_conn_name(conn),
			api_method_info(p->method)->name, conn->stream.reason);
		pending_fail(p, &err);
		pending_free(p);
	}
}

static void conn_end(struct rpc_conn *conn)
{
	for (struct rpc_call *call = take_ptr(conn->calls); call; call = call->next)
		call->conn = NULL;
	fail_pending(conn);
	rpc_stream_fini(&conn->stream);
}

static void on_broken(struct rpc_stream *stream)
{
	struct rpc_conn *conn = container_of(stream, struct rpc_conn, stream);

	if (conn->def->events.on_close)
		conn->def->events.on_close(conn->ctx, conn, stream->reason);
	conn->on_end(conn->owner, conn);
	conn_end(conn);
}

static void on_closed(struct rpc_stream *stream)
{
	free(container_of(stream, struct rpc_conn, stream));
}

void rpc_conn_close(struct rpc_conn *conn, const char *reason)
{
	rpc_stream_break(&conn->stream, reason);
}

void rpc_conn_free(struct rpc_conn *conn)
{
	rpc_stream_break(&conn->stream, "shutting down");
	conn_end(conn);
}

struct rpc_conn *rpc_conn_new(uv_loop_t *loop, int *fd, const struct rpc_listen *def, void *ctx,
	void (*on_end)(void *owner, struct rpc_conn *conn), void *owner)
{
	struct rpc_conn *conn = xcalloc(1, sizeof(*conn));
	struct err ignored;

	*conn = (struct rpc_conn){.def = def,
		.ctx = ctx,
		.on_end = on_end,
		.owner = owner,
		.stream = {.on_message = on_message,
			.on_refused = on_refused,
			.on_broken = on_broken,
			.on_closed = on_closed,
			.max_message = def->max_message ? def->max_message : RPC_MAX_MESSAGE,
			.max_unread = def->max_unread ? def->max_unread : MAX_UNREAD,
			.takes_fds = rpc_takes_fds(def)}};
	(void)rpc_peer_of(*fd, &conn->peer, &ignored);
	(void)snprintf(conn->stream.name, sizeof(conn->stream.name), "pid %d", (int)conn->peer.pid);
	rpc_stream_init(&conn->stream, loop, fd);
	return conn;
}
