/* SPDX-License-Identifier: Apache-2.0 */
/* Not libmicrohttpd: its constructor initialises GnuTLS, which takes 128 KiB of the heap even if nobody asks for metrics. */
/*
 * A connection:
 *
 *	READ request ─▶ WAIT for its page ─▶ WRITE answer ─▶ shut down ─▶ DRAIN until the client closes
 *
 * Closing a socket with unread data resets the connection, and then the client may lose the
 * answer. So what the client still sends is read and discarded, up to a limit.
 */
#include "common/metrics/http.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <utlist.h>

#include "common/base/listener.h"
#include "common/wire/rpc.h"

#define DEADLINE_MS 10000
#define MAX_DRAINED (64u << 10)
#define UNIX_PREFIX "unix:"

enum conn_state { CONN_READ, CONN_WAIT, CONN_WRITE, CONN_DRAIN };

struct http_conn {
	struct http_conn *prev, *next;
	struct http_server *server;
	uv_poll_t poll;
	uv_timer_t deadline;
	int open_handles;
	int fd;
	enum conn_state state;
	size_t n_in; /* bytes of the request; while draining, discarded bytes */
	const struct http_page *page; /* that it waits for */
	struct buf out;
	size_t written;
	char in[HTTP_MAX_REQUEST];
};

struct http_server {
	uv_loop_t *loop;
	struct listener *listener;
	const struct http_page *pages;
	void *ctx;
	struct http_conn *conns; /* the oldest first */
	size_t n_conns;
};

static void on_event(uv_poll_t *poll, int status, int events);

/* --- the end of a connection -------------------------------------------------------------- */

static void on_handle_closed(uv_handle_t *handle)
{
	struct http_conn *c = handle->data;

	if (--c->open_handles > 0)
		return;
	buf_fini(&c->out);
	free(c);
}

static void conn_close(struct http_conn *c)
{
	DL_DELETE(c->server->conns, c);
	c->server->n_conns--;
	(void)uv_poll_stop(&c->poll);
	close_fd(&c->fd);
	uv_close((uv_handle_t *)&c->poll, on_handle_closed);
	uv_close((uv_handle_t *)&c->deadline, on_handle_closed);
}

static void on_deadline(uv_timer_t *timer)
{
	conn_close(timer->data);
}

/* --- the answer --------------------------------------------------------------------------- */

static const char *reason_of(int status)
{
	switch (status) {
	case 200: return "OK";
	case 404: return "Not Found";
	case 405: return "Method Not Allowed";
	case 431: return "Request Header Fields Too Large";
	default: return "Bad Request";
	}
}

static const struct http_page *find_page(
	const struct http_server *s, const char *path, size_t len)
{
	for (const struct http_page *p = s->pages; p->path; p++)
		if (strlen(p->path) == len && memcmp(p->path, path, len) == 0)
			return p;
	return NULL;
}

static void begin_answer(struct http_conn *c, int status, const char *content_type, const struct buf *body)
{
	buf_printf(&c->out,
		"HTTP/1.1 %d %s\r\nContent-Type: %s\r\nContent-Length: %zu\r\n%sConnection: close\r\n\r\n",
		status, reason_of(status), content_type, body->len, status == 405 ? "Allow: GET\r\n" : "");
	buf_put(&c->out, body->data, body->len);
	c->state = CONN_WRITE;
	(void)uv_poll_start(&c->poll, UV_WRITABLE, on_event);
}

static void refuse(struct http_conn *c, int status)
{
	cleanup_buf struct buf body = BUF_INIT;

	buf_printf(&body, "%s\n", reason_of(status));
	begin_answer(c, status, "text/plain", &body);
}

void http_server_answer(struct http_server *s, const struct http_page *page)
{
	cleanup_buf struct buf body = BUF_INIT;
	bool is_written = false;

	for (struct http_conn *c = s->conns; c; c = c->next) {
		if (c->state != CONN_WAIT || c->page != page)
			continue;
		if (!is_written)
			page->write(s->ctx, &body);
		is_written = true;
		begin_answer(c, 200, page->content_type, &body);
	}
}

static void write_more(struct http_conn *c)
{
	const ssize_t n = send(
		c->fd, c->out.data + c->written, c->out.len - c->written, MSG_NOSIGNAL);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n < 0) {
		conn_close(c);
		return;
	}
	c->written += (size_t)n;
	if (c->written < c->out.len)
		return;
	buf_fini(&c->out);
	(void)shutdown(c->fd, SHUT_WR);
	c->state = CONN_DRAIN;
	c->n_in = 0;
	(void)uv_poll_start(&c->poll, UV_READABLE, on_event);
}

/* --- the request -------------------------------------------------------------------------- */

static void read_more(struct http_conn *c)
{
	const ssize_t n = recv(c->fd, c->in + c->n_in, sizeof(c->in) - c->n_in, 0);
	const struct http_page *page = NULL;
	const char *path;
	size_t len;
	int status;

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n <= 0) {
		conn_close(c);
		return;
	}
	c->n_in += (size_t)n;
	status = http_request_read(c->in, c->n_in, &path, &len);
	if (status == 0)
		return;
	if (status == 200 && !(page = find_page(c->server, path, len)))
		status = 404;
	if (!page) {
		refuse(c, status);
		return;
	}
	c->state = CONN_WAIT;
	c->page = page;
	(void)uv_poll_stop(&c->poll);
	if (page->collect)
		page->collect(c->server->ctx);
	else
		http_server_answer(c->server, page);
}

static void drain(struct http_conn *c)
{
	const ssize_t n = recv(c->fd, c->in, sizeof(c->in), 0);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n > 0)
		c->n_in += (size_t)n;
	if (n <= 0 || c->n_in > MAX_DRAINED)
		conn_close(c);
}

static void on_event(uv_poll_t *poll, int status, int events UNUSED)
{
	struct http_conn *c = poll->data;

	if (status < 0) {
		conn_close(c);
		return;
	}
	switch (c->state) {
	case CONN_READ: read_more(c); break;
	case CONN_WAIT: break;
	case CONN_WRITE: write_more(c); break;
	case CONN_DRAIN: drain(c); break;
	}
}

static void on_accepted(void *ctx, int *fd)
{
	struct http_server *s = ctx;
	struct http_conn *c = NEW(struct http_conn, .server = s, .open_handles = 2);

	if (s->n_conns == HTTP_MAX_CONNS)
		conn_close(s->conns);
	c->fd = take_fd(fd);
	c->poll.data = c->deadline.data = c;
	if (uv_poll_init(s->loop, &c->poll, c->fd) < 0)
		out_of_memory();
	(void)uv_timer_init(s->loop, &c->deadline);
	DL_APPEND(s->conns, c);
	s->n_conns++;
	(void)uv_timer_start(&c->deadline, on_deadline, DEADLINE_MS, 0);
	(void)uv_poll_start(&c->poll, UV_READABLE, on_event);
}

/* --- the server --------------------------------------------------------------------------- */

struct http_server *http_server_new(
	uv_loop_t *loop, int *fd, const struct http_page *pages, void *ctx)
{
	struct http_server *s = NEW(struct http_server,
		.loop = loop, .pages = pages, .ctx = ctx);

	s->listener = listener_new(loop, fd, "metrics", on_accepted, s);
	return s;
}

void http_server_free(struct http_server *s)
{
	if (!s)
		return;
	while (s->conns)
		conn_close(s->conns);
	listener_free(s->listener);
	free(s);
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

	*ret = (union ip_address){};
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

[[nodiscard]] static int bind_tcp(const char *text, struct err *err)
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
