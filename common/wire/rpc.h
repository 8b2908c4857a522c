/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * MessagePack-RPC over stream Unix sockets, with file descriptors.
 *
 * Messages follow the MessagePack-RPC specification: request [0, id, method, params], response
 * [1, id, error, result], notification [2, method, params]. params is an array with one map,
 * result is a map, error is nil or {code, message} with a code from err.h. Both sides can make
 * calls. A second map in params has data about the call: deadlineMs is the time on
 * CLOCK_MONOTONIC until which the caller waits, so that a late server does not work for nothing.
 *
 * The table in api.h declares the params, result, deadline and descriptors of each method.
 * Requests are checked against it before a handler receives them, and replies before the caller
 * does. A peer that violates the protocol is disconnected and the reason is logged; the process
 * continues.
 *
 * Each socket has limits for its peers: the size of a message, the time in which it must arrive,
 * connections, and descriptors. Descriptors are accepted only where a method declares them. If
 * this process has few left, such a call is answered with busy. So is one whose descriptors the
 * kernel refuses to pass on.
 *
 * Everything runs on one libuv loop. Callbacks are never called from inside the function that
 * started the work.
 */

#include <stdint.h>
#include <sys/types.h>
#include <uv.h>

#include "common/base/err.h"
#include "common/wire/api.h"

#define RPC_MAX_MESSAGE (16u << 20) /* bytes; the largest inventory is much smaller */
#define RPC_MAX_FDS     4
/* Limit of unanswered requests on a connection; further ones are answered with busy. 500 pods may
 * start at once. */
#define RPC_MAX_CALLS   2048
/* Time from the first to the last byte of a message; the largest needs milliseconds. */
#define RPC_MESSAGE_MS  30000

struct rpc_conn;
struct rpc_call; /* a request from the peer that must be answered */

/* Serves one method. request is decoded and valid, and borrowed until the call is answered. So are
 * fds; the handler can take one by setting it to -1. The call must be answered exactly once, now or
 * later, with rpc_reply() or rpc_reply_err(). The call of a notification ends with the handler. */
typedef void rpc_handler(void *ctx, struct rpc_call *call, const void *request, int *fds);

struct rpc_service {
	enum api_method method;
	rpc_handler *handle;
};

/* result is decoded and valid, and borrowed for the callback; or it is NULL and err has the reason.
 * The callback can take a descriptor of fds by setting it to -1; the others are closed. */
typedef void rpc_done_cb(void *ctx, const struct err *err, const void *result, int *fds);

/* --- answering ---------------------------------------------------------------------------- */

struct rpc_conn *rpc_call_conn(const struct rpc_call *call); /* NULL after the peer has disconnected */
bool rpc_call_is_local(const struct rpc_call *call); /* from rpc_call_local() */
enum api_method rpc_call_method(const struct rpc_call *call);
/* The time in ms that the caller will still wait, according to the method's deadline. */
uint64_t rpc_call_left_ms(const struct rpc_call *call);
/* result is of the method's type. fds has as many descriptors as the method declares; the caller
 * keeps them. Both functions free the call, and do nothing else if the peer has disconnected. */
void rpc_reply(struct rpc_call *call, const void *result, const int *fds);
void rpc_reply_err(struct rpc_call *call, const struct err *err);
/* rpc_reply_err() with a new error. */
void rpc_refuse(struct rpc_call *call, enum err_kind kind, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/* Frees the call without an answer. The caller gets an error when the connection ends. */
void rpc_call_drop(struct rpc_call *call);

/* A call of this process to itself, so that a goal that answers a peer can also be a part of other
 * work. It has no connection, and its answer has no descriptors. cb is called once, as by rpc_start(),
 * or with ERR_UNAVAILABLE if the call is dropped. */
struct rpc_call *rpc_call_local(
	uv_loop_t *loop, enum api_method method, rpc_done_cb *cb, void *ctx);

/* --- calling ------------------------------------------------------------------------------ */

/* Starts a call. A request that the peer would disconnect for (text that is not UTF-8, or too many
 * bytes) is not sent: cb receives ERR_INVALID, and the message names the field. Such a notification
 * is logged; instead of such a reply the caller receives ERR_INTERNAL. deadline_ms 0 means the
 * method's deadline. If the peer disconnects cb receives ERR_UNAVAILABLE at once; at the deadline
 * ERR_DEADLINE, and a late answer is dropped. The returned token can be used for rpc_cancel() until
 * cb is called; after a cancel cb is never called. fds are borrowed for this function. conn may be
 * NULL: then cb receives ERR_UNAVAILABLE. */
struct rpc_pending *rpc_start(uv_loop_t *loop, struct rpc_conn *conn, enum api_method method,
	const void *request, const int *fds, uint64_t deadline_ms, rpc_done_cb *cb, void *ctx);
void rpc_cancel(struct rpc_pending *pending);
/* A notification: no answer, no descriptors. */
void rpc_notify(struct rpc_conn *conn, enum api_method method, const void *params);

/* --- connections -------------------------------------------------------------------------- */

struct rpc_peer {
	pid_t pid; /* for logs only: a pid may be reused */
	uid_t uid;
	gid_t gid;
};
const struct rpc_peer *rpc_conn_peer(const struct rpc_conn *conn);
/* A name for logs: the manager's type or the program's name, when it is known. */
void rpc_conn_set_name(struct rpc_conn *conn, const char *name);
const char *rpc_conn_name(const struct rpc_conn *conn);
/* The number of our calls that the peer has not answered, including cancelled ones. */
size_t rpc_conn_pending(const struct rpc_conn *conn);
/* Ends the connection later: first on_close is called, then our calls fail with ERR_UNAVAILABLE,
 * and the peer's calls lose their conn. */
void rpc_conn_close(struct rpc_conn *conn, const char *reason);
/* Whether the peer still has the connection open. Its end may not have been read yet. */
bool rpc_conn_is_alive(const struct rpc_conn *conn);

struct rpc_events {
	void (*on_open)(void *ctx, struct rpc_conn *conn);
	void (*on_close)(void *ctx, struct rpc_conn *conn, const char *reason);
	/* A call of a peer is answered, ERR_NONE: with a result. Also called if the peer has
	 * disconnected meanwhile, so ctx must outlive its calls. */
	void (*on_answered)(
		void *ctx, enum api_method method, enum err_kind result, uint64_t took_ns);
};

/* Whether this kernel refuses descriptors on sockets that declare none. Older kernels deliver them,
 * and then the connection is closed. */
bool rpc_can_refuse_fds(void);

/* --- listening ---------------------------------------------------------------------------- */

struct rpc_server;

/* Services and limits of a socket. uids: users who can connect in addition to root and our own. */
struct rpc_listen {
	const char *name;
	const struct rpc_service *services;
	size_t n_services;
	const uid_t *uids;
	size_t n_uids;
	bool any_uid; /* only the mode and group of the socket decide */
	size_t max_conns;
	size_t max_conns_of_uid; /* connections of one user other than root; 0: no limit */
	size_t max_message;      /* largest message from a peer in bytes; 0: RPC_MAX_MESSAGE */
	size_t max_unread; /* limit of memory in bytes for messages that the peer has not read; a
			    * single message may be larger; 0: the size of two largest messages */
	bool answers_have_fds;   /* answers to our calls may have descriptors */
	struct rpc_events events;
};

/* Creates a socket at path, with mode 0660, our own user and this group. Removes a stale one;
 * ERR_CONFLICT: a process serves it. For the privileged phase of a start. Returns the descriptor or
 * -1. */
[[nodiscard]] int rpc_bind(const char *path, gid_t group, struct err *err);
/* Lets peers connect to this socket, or to one that systemd has passed. They see the present user
 * of this process as the server, so call it after a change of user. */
[[nodiscard]] int rpc_admit(int fd, struct err *err);
/* Takes ownership of fd, which must be listening. def is borrowed and must stay valid. */
struct rpc_server *rpc_server_new(
	uv_loop_t *loop, int *fd, const struct rpc_listen *def, void *ctx);
void rpc_server_free(struct rpc_server *server); /* closes its connections */

/* --- connecting --------------------------------------------------------------------------- */

struct rpc_client;

/* Keeps a connection to path: connects, and after a loss or refusal retries after 5 ms. The pause grows to at most 1 s:
 * by a fifth after a refusal, to twice as much after a loss. Only a connection that lasted 5 s resets it, so that a peer which
 * closes each connection is not called endlessly. services are the methods that the peer can call.
 * def->uids are the only users that the server may have. */
struct rpc_client *rpc_client_new(
	uv_loop_t *loop, const char *path, const struct rpc_listen *def, void *ctx);
/* The connection, or NULL if there is none. */
struct rpc_conn *rpc_client_conn(const struct rpc_client *client);
void rpc_client_free(struct rpc_client *client);

/* Connects once. The caller owns the connection: it ends by itself after a failure and on_close, or
 * with rpc_disconnect(). Returns NULL on failure; err->sys has the errno. */
struct rpc_conn *rpc_connect(uv_loop_t *loop, const char *path, const struct rpc_listen *def,
	void *ctx, struct err *err);
/* Ends the connection without on_close. */
void rpc_disconnect(struct rpc_conn *conn);
