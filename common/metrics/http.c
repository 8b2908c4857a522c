/* SPDX-License-Identifier: Apache-2.0 */
/* libmicrohttpd without a thread or a listening socket: the loop watches its epoll descriptor, and accepts for it. */
#include "common/metrics/http.h"

#include <arpa/inet.h>
#include <errno.h>
#include <microhttpd.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <utlist.h>

#include "common/base/listener.h"
#include "common/wire/rpc.h"

#define IDLE_S      10u
#define UNIX_PREFIX "unix:"

struct http_conn {
	struct http_conn *prev, *next;
	struct MHD_Connection *connection;
	const struct http_page *awaited; /* it is suspended meanwhile */
	struct MHD_Response *response;   /* of that page */
	bool is_evicted;
};

struct http_server {
	struct MHD_Daemon *daemon;
	struct listener *listener;
	uv_poll_t poll;
	uv_timer_t timer;
	uv_idle_t again; /* a timer of 0 ms could keep the loop from its other work */
	int open_handles;
	const struct http_page *pages;
	void *ctx;
	struct http_conn *conns; /* the oldest first */
};

/* --- the loop ----------------------------------------------------------------------------- */

static void run(struct http_server *s);

static void on_timer(uv_timer_t *timer)
{
	run(timer->data);
}

static void on_again(uv_idle_t *again)
{
	run(again->data);
}

static void on_event(uv_poll_t *poll, int status UNUSED, int events UNUSED)
{
	run(poll->data);
}

static void run(struct http_server *s)
{
	MHD_UNSIGNED_LONG_LONG timeout_ms;

	(void)uv_timer_stop(&s->timer);
	(void)uv_idle_stop(&s->again);
	(void)MHD_run(s->daemon);
	if (MHD_get_timeout(s->daemon, &timeout_ms) != MHD_YES)
		return;
	if (timeout_ms == 0)
		(void)uv_idle_start(&s->again, on_again);
	else
		(void)uv_timer_start(&s->timer, on_timer, timeout_ms, 0);
}

/* --- answers ------------------------------------------------------------------------------ */

static struct MHD_Response *response_of(const char *content_type, char *body, size_t len)
{
	struct MHD_Response *response = MHD_create_response_from_buffer(len, body, MHD_RESPMEM_MUST_COPY);

	if (!response)
		out_of_memory();
	(void)MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, content_type);
	(void)MHD_add_response_header(response, MHD_HTTP_HEADER_CONNECTION, "close");
	return response;
}

static enum MHD_Result respond(struct MHD_Connection *connection, unsigned status, struct MHD_Response *response)
{
	const enum MHD_Result result = MHD_queue_response(connection, status, response);

	MHD_destroy_response(response);
	return result;
}

static enum MHD_Result refuse(struct MHD_Connection *connection, unsigned status)
{
	cleanup_free char *text = xasprintf("%s\n", MHD_get_reason_phrase_for(status));
	struct MHD_Response *response = response_of("text/plain", text, strlen(text));

	(void)MHD_add_response_header(response, MHD_HTTP_HEADER_ALLOW, MHD_HTTP_METHOD_GET);
	return respond(connection, status, response);
}

void http_server_answer(struct http_server *s, const struct http_page *page)
{
	cleanup_buf struct buf body = BUF_INIT;
	bool is_written = false;

	for (struct http_conn *c = s->conns; c; c = c->next) {
		if (c->awaited != page)
			continue;
		if (!is_written)
			page->write(s->ctx, &body);
		is_written = true;
		c->awaited = NULL;
		c->response = response_of(page->content_type, body.data, body.len);
		MHD_resume_connection(c->connection);
	}
	(void)uv_idle_start(&s->again, on_again); /* MHD_get_timeout() does not count resumed connections */
}

/* It is called again when the connection is resumed. */
static enum MHD_Result on_request(void *ctx, struct MHD_Connection *connection, const char *path, const char *method,
	const char *version UNUSED, const char *upload UNUSED, size_t *upload_size UNUSED, void **request UNUSED)
{
	struct http_server *s = ctx;
	struct http_conn *c = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
	const struct http_page *page = s->pages;

	if (c->response)
		return respond(connection, MHD_HTTP_OK, take_ptr(c->response));
	if (strcmp(method, MHD_HTTP_METHOD_GET) != 0)
		return refuse(connection, MHD_HTTP_METHOD_NOT_ALLOWED);
	while (page->path && strcmp(page->path, path) != 0)
		page++;
	if (!page->path)
		return refuse(connection, MHD_HTTP_NOT_FOUND);
	c->awaited = page;
	MHD_suspend_connection(connection);
	if (page->collect)
		page->collect(s->ctx);
	else
		http_server_answer(s, page);
	return MHD_YES;
}

/* --- connections -------------------------------------------------------------------------- */

static void on_connection(void *ctx, struct MHD_Connection *connection, void **own, enum MHD_ConnectionNotificationCode code)
{
	struct http_server *s = ctx;
	struct http_conn *c = *own;

	if (code == MHD_CONNECTION_NOTIFY_STARTED) {
		*own = c = NEW(struct http_conn, .connection = connection);
		DL_APPEND(s->conns, c);
		return;
	}
	DL_DELETE(s->conns, c);
	if (c->response)
		MHD_destroy_response(c->response);
	free(c);
}

/* At its own limit libmicrohttpd refuses new clients, so idle ones could keep the kubelet's probes out. */
static void make_room(struct http_server *s)
{
	struct http_conn *oldest = NULL;
	size_t n = 0;

	for (struct http_conn *c = s->conns; c; c = c->next)
		if (!c->is_evicted && n++ == 0)
			oldest = c;
	if (n < HTTP_MAX_CONNS)
		return;
	oldest->is_evicted = true;
	(void)shutdown(MHD_get_connection_info(oldest->connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd, SHUT_RDWR);
}

static void on_accepted(void *ctx, int *fd)
{
	const struct sockaddr anyone = {.sa_family = AF_UNIX}; /* no limit depends on the address */
	struct http_server *s = ctx;

	make_room(s);
	(void)MHD_add_connection(s->daemon, take_fd(fd), &anyone, sizeof(anyone));
	run(s);
}

/* --- the server --------------------------------------------------------------------------- */

struct http_server *http_server_new(
	uv_loop_t *loop, int *fd, const struct http_page *pages, void *ctx)
{
	struct http_server *s = NEW(struct http_server, .pages = pages, .ctx = ctx, .open_handles = 3);

	s->daemon = MHD_start_daemon(MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME, 0, NULL, NULL, on_request, s,
		MHD_OPTION_NOTIFY_CONNECTION, on_connection, s, MHD_OPTION_CONNECTION_TIMEOUT, IDLE_S,
		MHD_OPTION_CONNECTION_LIMIT, 4u * HTTP_MAX_CONNS, /* an evicted one stays until its page is there */
		MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)HTTP_MAX_REQUEST, MHD_OPTION_END);
	if (!s->daemon || uv_poll_init(loop, &s->poll, MHD_get_daemon_info(s->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd) < 0)
		out_of_memory();
	(void)uv_timer_init(loop, &s->timer);
	(void)uv_idle_init(loop, &s->again);
	s->poll.data = s->timer.data = s->again.data = s;
	(void)uv_poll_start(&s->poll, UV_READABLE, on_event);
	s->listener = listener_new(loop, fd, "metrics", on_accepted, s);
	return s;
}

static void on_handle_closed(uv_handle_t *handle)
{
	struct http_server *s = handle->data;

	if (--s->open_handles == 0)
		free(s);
}

void http_server_free(struct http_server *s)
{
	if (!s)
		return;
	listener_free(s->listener);
	uv_close((uv_handle_t *)&s->poll, on_handle_closed);
	uv_close((uv_handle_t *)&s->timer, on_handle_closed);
	uv_close((uv_handle_t *)&s->again, on_handle_closed);
	for (struct http_conn *c = s->conns; c; c = c->next)
		if (c->awaited) /* libmicrohttpd aborts if it is stopped with a suspended connection */
			MHD_resume_connection(c->connection);
	MHD_stop_daemon(s->daemon);
}

/* --- listening ---------------------------------------------------------------------------- */

union ip_address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

/* Returns the size of the address, or 0. There is no default for the host: it decides who can
 * connect. */
static socklen_t parse_address(const char *text, union ip_address *ret)
{
	const char *colon = strrchr(text, ':');
	const bool is_v6 = *text == '[' && colon && colon > text && colon[-1] == ']';
	cleanup_free char *host = NULL;
	int64_t port;

	*ret = (union ip_address){0};
	if (!colon || parse_i64(colon + 1, 1, UINT16_MAX, &port) < 0)
		return 0;
	host = is_v6 ? xmemdup0(text + 1, (size_t)(colon - text) - 2)
		     : xmemdup0(text, (size_t)(colon - text));
	if (is_v6) {
		ret->v6.sin6_family = AF_INET6;
		ret->v6.sin6_port = htons((uint16_t)port);
		return inet_pton(AF_INET6, host, &ret->v6.sin6_addr) == 1 ? sizeof(ret->v6) : 0;
	}
	ret->v4.sin_family = AF_INET;
	ret->v4.sin_port = htons((uint16_t)port);
	return inet_pton(AF_INET, host, &ret->v4.sin_addr) == 1 ? sizeof(ret->v4) : 0;
}

static int tcp_socket(const union ip_address *address)
{
	return socket(address->any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
}

static bool is_any_ipv6(const union ip_address *address)
{
	return address->any.sa_family == AF_INET6 && IN6_IS_ADDR_UNSPECIFIED(&address->v6.sin6_addr);
}

static int bind_tcp(const char *text, struct err *err)
{
	union ip_address address;
	socklen_t size = parse_address(text, &address);
	cleanup_close int fd = -1;
	const int on = 1;

	if (size == 0)
		return err_set(err, ERR_INVALID,
			"\"%s\" is no address: use ADDRESS:PORT, [ADDRESS]:PORT for IPv6, or unix:PATH; the address is a number",
			text);
	fd = tcp_socket(&address);
	if (fd < 0 && errno == EAFNOSUPPORT && is_any_ipv6(&address)) {
		address = (union ip_address){.v4 = {.sin_family = AF_INET, .sin_port = address.v6.sin6_port}};
		size = sizeof(address.v4);
		fd = tcp_socket(&address);
	}
	if (fd < 0)
		return err_errno(err, errno, "%s: making a socket", text);
	/* a restart need not wait for the end of old connections */
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (bind(fd, &address.any, size) < 0)
		return err_errno(err, errno, "%s: binding", text);
	return take_fd(&fd);
}

int http_listen(const char *address, gid_t group, struct err *err)
{
	cleanup_close int fd = str_has_prefix(address, UNIX_PREFIX)
				       ? rpc_bind(address + strlen(UNIX_PREFIX), group, err)
				       : bind_tcp(address, err);

	if (fd < 0)
		return -1;
	if (listen(fd, HTTP_MAX_CONNS) < 0)
		return err_errno(err, errno, "%s: listening", address);
	return take_fd(&fd);
}
