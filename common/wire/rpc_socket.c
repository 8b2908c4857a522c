/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How connections come about: a listening socket that checks who connects, and a client that
 * keeps one connection alive.
 *
 * Who may do what is decided three times: by the socket's mode and group, by the peer's
 * credentials on accept, and by the method table of the socket. A refusal is logged with the
 * credentials.
 */
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>
#include <utlist.h>

#include "common/base/listener.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/wire/rpc.h"
#include "common/wire/rpc_internal.h"

#define BACKLOG        64
#define RETRY_FIRST_MS 5 /* at a start all daemons come within some milliseconds */
#define RETRY_LAST_MS  1000
#define FAILURES_TO_WARN 3
/* A connection that lived as long as this was of use, and the pauses after it begin anew. One that
 * ends earlier, whatever for, is not tried at once again: what ended it is likely to end the
 * next one, too. */
#define USEFUL_MS 5000
/* A manager sends nothing while it serves a call. If its inventory fits into the socket, statd reads it in that time. The
 * kernel limits this to net.core.wmem_max and doubles it: socket(7). */
#define SEND_BUFFER (1 << 20)

static bool is_listed(const struct rpc_listen *def, const struct rpc_peer *peer)
{
	if (def->any_uid)
		return true;
	for (size_t i = 0; i < def->n_uids; i++)
		if (def->uids[i] == peer->uid)
			return true;
	return false;
}

static bool may_connect(const struct rpc_listen *def, const struct rpc_peer *peer)
{
	return peer->uid == 0 || peer->uid == getuid() || is_listed(def, peer);
}

/* --- listening ---------------------------------------------------------------------------- */

[[nodiscard]] static int remove_stale(const struct sockaddr_un *address, struct err *err)
{
	cleanup_close int fd = -1;
	const int is_served = socket_remove_stale(address, &fd, err);
	struct rpc_peer peer;

	if (is_served <= 0)
		return is_served;
	if (rpc_peer_of(fd, &peer, err) < 0)
		return -1;
	return err_set(err, ERR_CONFLICT,
		"%s: process %d serves it; end that, or use another directory",
		address->sun_path, (int)peer.pid);
}

/* Root without CAP_CHOWN, as under systemd, can create a file in any group, but not change the
 * group of one. */
static int bind_in_group(int fd, const struct sockaddr_un *address, gid_t group)
{
	const gid_t own = getegid();
	const bool changed = group != (gid_t)-1 && setegid(group) == 0;
	const int r = bind(fd, (const struct sockaddr *)address, sizeof(*address));

	if (changed && setegid(own) < 0)
		return -1;
	return r;
}

int rpc_bind(const char *path, gid_t group, struct err *err)
{
	cleanup_close int fd = -1;
	struct sockaddr_un address;
	mode_t mask;
	int r;

	if (socket_address(path, &address, err) < 0 || remove_stale(&address, err) < 0)
		return -1;
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0)
		return err_errno(err, errno, "%s: making a socket", path);
	mask = umask(0177); /* no other user can connect before the group is set */
	r = bind_in_group(fd, &address, group);
	(void)umask(mask);
	if (r < 0)
		return err_errno(err, errno, "%s: binding", path);
	if (lchown(path, (uid_t)-1, group) < 0)
		return err_errno(
			err, errno, "%s: changing its group to %u", path, (unsigned)group);
	if (chmod(path, 0660) < 0)
		return err_errno(err, errno, "%s: setting its mode", path);
	return take_fd(&fd);
}

/* The kernel keeps who called listen(2) last, and shows that to who connects. */
int rpc_admit(int fd, struct err *err)
{
	return listen(fd, BACKLOG) < 0 ? err_errno(err, errno, "listening") : 0;
}

struct server_conn {
	struct server_conn *prev, *next;
	struct rpc_conn *conn;
	struct rpc_server *server;
};

struct rpc_server {
	uv_loop_t *loop;
	struct listener *listener;
	const struct rpc_listen *def;
	void *ctx;
	struct server_conn *conns;
	size_t n_conns;
};

static void server_conn_free(struct server_conn *c)
{
	DL_DELETE(c->server->conns, c);
	c->server->n_conns--;
	free(c);
}

static void on_conn_end(void *owner, struct rpc_conn *conn UNUSED)
{
	server_conn_free(owner);
}

static void refuse(const struct rpc_server *s, const struct rpc_peer *peer, const char *why)
{
	char pid[16], uid[16];

	(void)snprintf(pid, sizeof(pid), "%d", (int)peer->pid);
	(void)snprintf(uid, sizeof(uid), "%u", (unsigned)peer->uid);
	LOG(WARN,
		FIELDS(F("socket", s->def->name), F("pid", pid), F("uid", uid), F("err", why)),
		"refusing a connection");
}

/* A user that takes all there are shuts the others out, root among them. */
static bool has_enough(const struct rpc_server *s, const struct rpc_peer *peer)
{
	size_t n = 0;

	if (s->def->max_conns_of_uid == 0 || peer->uid == 0)
		return false;
	for (const struct server_conn *c = s->conns; c; c = c->next)
		n += rpc_conn_peer(c->conn)->uid == peer->uid;
	return n >= s->def->max_conns_of_uid;
}

static void on_accepted(void *ctx, int *fd)
{
	struct rpc_server *s = ctx;
	struct server_conn *c;
	struct rpc_peer peer = {};
	struct err err;
	char uid[16];

	if (rpc_peer_of(*fd, &peer, &err) < 0)
		return;
	if (!may_connect(s->def, &peer)) {
		refuse(s, &peer, "its user is not allowed on this socket");
		return;
	}
	if (s->n_conns >= s->def->max_conns) {
		refuse(s, &peer, "the socket has reached its limit of connections");
		return;
	}
	if (has_enough(s, &peer)) {
		refuse(s, &peer, "its user has reached the limit of connections");
		return;
	}
	c = NEW(struct server_conn, .server = s);
	DL_PREPEND(s->conns, c);
	s->n_conns++;
	c->conn = rpc_conn_new(s->loop, fd, s->def, s->ctx, on_conn_end, c);
	(void)snprintf(uid, sizeof(uid), "%u", (unsigned)peer.uid);
	LOG(DEBUG,
		FIELDS(F("socket", s->def->name), F("peer", rpc_conn_name(c->conn)),
			F("uid", uid)),
		"connected");
	if (s->def->events.on_open)
		s->def->events.on_open(s->ctx, c->conn);
}

struct rpc_server *rpc_server_new(
	uv_loop_t *loop, int *fd, const struct rpc_listen *def, void *ctx)
{
	struct rpc_server *s = NEW(struct rpc_server, .loop = loop, .def = def, .ctx = ctx);

	if (!rpc_takes_fds(def))
		rpc_refuse_fds(*fd);
	s->listener = listener_new(loop, fd, def->name, on_accepted, s);
	return s;
}

void rpc_server_free(struct rpc_server *s)
{
	if (!s)
		return;
	while (s->conns) {
		struct rpc_conn *conn = s->conns->conn;

		server_conn_free(s->conns);
		rpc_conn_free(conn);
	}
	listener_free(s->listener);
	free(s);
}

/* --- connecting --------------------------------------------------------------------------- */

struct rpc_client {
	uv_loop_t *loop;
	uv_timer_t retry;
	char *path;
	const struct rpc_listen *def;
	void *ctx;
	struct rpc_conn *conn;
	uint64_t retry_ms, connected_ms;
	char *failure;       /* the last one: each reason is logged once, not at each attempt */
	uint64_t n_failures; /* in a row, with that reason */
};

[[nodiscard]] static int client_connect(const char *path, const struct rpc_listen *def, struct err *err)
{
	cleanup_close int fd = -1;
	struct sockaddr_un address;
	struct rpc_peer peer = {};

	if (socket_address(path, &address, err) < 0)
		return -1;
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0)
		return err_errno(err, errno, "making a socket");
	if (!rpc_takes_fds(def))
		rpc_refuse_fds(fd);
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &(const int){SEND_BUFFER}, sizeof(int));
	if (connect(fd, (const struct sockaddr *)&address, sizeof(address)) < 0)
		return err_errno(err, errno, "%s", path);
	if (rpc_peer_of(fd, &peer, err) < 0)
		return -1;
	if (!is_listed(def, &peer))
		return err_set(err, ERR_CONFLICT, "%s: is served by user %u, which is not trusted",
			path, (unsigned)peer.uid);
	return take_fd(&fd);
}

static void on_retry(uv_timer_t *timer);

/* The next pause is longer by 1/divisor. */
static void retry_later(struct rpc_client *c, unsigned divisor)
{
	(void)uv_timer_start(&c->retry, on_retry, c->retry_ms, 0);
	c->retry_ms = MIN(c->retry_ms + c->retry_ms / divisor, RETRY_LAST_MS);
}

static void on_client_end(void *owner, struct rpc_conn *conn UNUSED)
{
	struct rpc_client *c = owner;

	c->conn = NULL;
	if (uv_now(c->loop) - c->connected_ms >= USEFUL_MS)
		c->retry_ms = RETRY_FIRST_MS;
	retry_later(c, 1);
}

/* Daemons start in any order, so a server that does not listen yet is no fault; if it cannot start, it logs that
 * itself. Another failure is one if it lasts: a new socket gets its group and mode after it appears. */
static void log_unreachable(struct rpc_client *c, const struct err *err)
{
	const bool is_absent = err->sys == ENOENT || err->sys == ECONNREFUSED;

	if (!str_equal(c->failure, err->message))
		c->n_failures = 0;
	str_replace(&c->failure, err->message);
	if (++c->n_failures == (is_absent ? 1 : FAILURES_TO_WARN))
		log_record(is_absent ? LOG_INFO : LOG_WARN, FIELDS(F("err", err->message)),
			"cannot reach %s; retrying until it works", c->def->name);
}

static void on_retry(uv_timer_t *timer)
{
	struct rpc_client *c = timer->data;
	struct err err = ERR_INIT;
	int fd = client_connect(c->path, c->def, &err);

	if (fd < 0) {
		log_unreachable(c, &err);
		retry_later(c, 5); /* slowly: this costs the server nothing, and its start waits for us */
		return;
	}
	free(take_ptr(c->failure));
	c->connected_ms = uv_now(c->loop);
	c->conn = rpc_conn_new(c->loop, &fd, c->def, c->ctx, on_client_end, c);
	rpc_conn_set_name(c->conn, c->def->name);
	if (c->def->events.on_open)
		c->def->events.on_open(c->ctx, c->conn);
}

struct rpc_client *rpc_client_new(
	uv_loop_t *loop, const char *path, const struct rpc_listen *def, void *ctx)
{
	struct rpc_client *c = NEW(struct rpc_client, .loop = loop,
		.path = xstrdup(path),
		.def = def,
		.ctx = ctx,
		.retry_ms = RETRY_FIRST_MS);

	(void)uv_timer_init(loop, &c->retry);
	c->retry.data = c;
	(void)uv_timer_start(&c->retry, on_retry, 0, 0);
	return c;
}

struct rpc_conn *rpc_client_conn(const struct rpc_client *c)
{
	return c->conn;
}

static void client_closed(uv_handle_t *handle)
{
	struct rpc_client *c = handle->data;

	free(c->path);
	free(c->failure);
	free(c);
}

void rpc_client_free(struct rpc_client *c)
{
	if (!c)
		return;
	if (c->conn)
		rpc_conn_free(c->conn);
	c->conn = NULL;
	uv_close((uv_handle_t *)&c->retry, client_closed);
}

static void on_single_end(void *owner UNUSED, struct rpc_conn *conn UNUSED)
{
}

struct rpc_conn *rpc_connect(uv_loop_t *loop, const char *path, const struct rpc_listen *def,
	void *ctx, struct err *err)
{
	int fd = client_connect(path, def, err);
	struct rpc_conn *conn;

	if (fd < 0)
		return NULL;
	conn = rpc_conn_new(loop, &fd, def, ctx, on_single_end, NULL);
	rpc_conn_set_name(conn, def->name);
	return conn;
}

void rpc_disconnect(struct rpc_conn *conn)
{
	rpc_conn_free(conn);
}
