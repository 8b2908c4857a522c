/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Shared by the files of the RPC. Each uses only those after it:
 *
 *	rpc_socket.c    listening and connecting
 *	rpc.c           calls in both directions
 *	rpc_local.c     calls of this process to itself
 *	rpc_message.c   the content of messages
 *	rpc_stream.c    messages and descriptors on one socket
 */

#include "common/record/mp.h"
#include "common/wire/rpc.h"

/* --- rpc.c -------------------------------------------------------------------------------- */

/* Takes ownership of *fd, which must be connected. on_end() notifies the owner of the end, after
 * on_close of the events. */
struct rpc_conn *rpc_conn_new(uv_loop_t *loop, int *fd, const struct rpc_listen *def, void *ctx,
	void (*on_end)(void *owner, struct rpc_conn *conn), void *owner);
/* Frees the connection at once, without calling on_close or on_end(). */
void rpc_conn_free(struct rpc_conn *conn);
/* Whether a peer may send descriptors on a connection of this kind. */
bool rpc_takes_fds(const struct rpc_listen *def);

/* --- rpc_local.c -------------------------------------------------------------------------- */

struct rpc_local;
struct rpc_local *rpc_local_new(
	uv_loop_t *loop, enum api_method method, rpc_done_cb *cb, void *ctx);
/* Gives the result, or err if that is not NULL, later, and frees it. */
void rpc_local_answer(struct rpc_local *l, const void *result, const struct err *err);

/* --- rpc_message.c ------------------------------------------------------------------------ */

enum rpc_type { RPC_REQUEST = 0, RPC_RESPONSE = 1, RPC_NOTIFICATION = 2 };

/* A parsed message. Its record is still encoded; the method determines its type. */
struct rpc_message {
	enum rpc_type type;
	uint32_t id; /* of a request and its response */
	/* of a request or notification */
	char name[65];          /* as much of it as is repeated to its sender */
	enum api_method method; /* API_METHOD_MAX: there is none of this name */
	size_t n_params;
	uint64_t deadline_ms; /* CLOCK_MONOTONIC; UINT64_MAX: not said */
	/* of a response */
	bool is_error;

	const msgpack_object *body; /* the first of params or an empty map; the result or the error */
};

/* Parses a value that has passed the checks of mp.h. Returns -1 if it is not MessagePack-RPC. */
int rpc_message_read(const msgpack_object *list, struct rpc_message *ret);
/* Reads the error of a response. */
void rpc_message_read_error(const struct rpc_message *m, struct err *ret);

/* Each appends a complete message. Returns -1 if the peer would disconnect because of it. */
[[nodiscard]] int rpc_put_request(struct buf *out, enum api_method method, uint32_t id, const void *request,
	uint64_t deadline_ms, struct err *err);
[[nodiscard]] int rpc_put_notification(struct buf *out, enum api_method method, const void *params, struct err *err);
[[nodiscard]] int rpc_put_result(struct buf *out, enum api_method method, uint32_t id, const void *result, struct err *err);
void rpc_put_error(struct buf *out, uint32_t id, const struct err *error);

/* --- rpc_stream.c ------------------------------------------------------------------------- */

#define RPC_MAX_QUEUED_FDS 16 /* a burst of requests with two each */

/* A part of its owner's struct, who sets the first ones before rpc_stream_init(). */
struct rpc_stream {
	/* A whole message that passed the gates: rpc_stream_take() it before acting on it. */
	void (*on_message)(struct rpc_stream *s, const msgpack_object *message);
	/* The kernel refuses the descriptors of a message, which is emptied or replaced by one without. */
	void (*on_refused)(struct rpc_stream *s, struct buf *message, const struct err *why);
	void (*on_broken)(struct rpc_stream *s); /* reason says why: rpc_stream_fini() it */
	void (*on_closed)(struct rpc_stream *s); /* after rpc_stream_fini(): its memory may go */
	size_t max_message, max_unread;          /* as in struct rpc_listen */
	bool takes_fds;
	char name[64]; /* of the peer, for logs */

	int fd;
	bool broken;
	char reason[ERR_MESSAGE_MAX];

	/* the rest is rpc_stream.c's own */
	uv_poll_t poll;
	int watched; /* UV_READABLE and so on */
	uv_timer_t end_timer;
	uv_timer_t message_timer; /* runs while a message has begun and is not there whole */
	int open_handles;

	struct buf in;
	struct mp_scan scan;
	struct mp_doc message; /* at the front of `in`, once it is whole */
	int in_fds[RPC_MAX_QUEUED_FDS];
	size_t n_in_fds;

	struct out_message *out_head, **out_tail;
	size_t out_bytes;
};

/* Takes *fd, connected. */
void rpc_stream_init(struct rpc_stream *s, uv_loop_t *loop, int *fd);
void rpc_stream_fini(struct rpc_stream *s);
/* Nothing is read or sent any more, and on_broken is called later; the first reason counts. */
void rpc_stream_break(struct rpc_stream *s, const char *reason);
/* The same, and logs it: the peer does what it may not. */
void rpc_stream_fail(struct rpc_stream *s, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Takes off the message at hand: its bytes are gone, and the n descriptors that came with it are the
 * caller's, for rpc_close_received(); the rest of fds is -1. -1: they did not come, and it is broken. */
int rpc_stream_take(struct rpc_stream *s, size_t n, int fds[static RPC_MAX_FDS]);
/* Takes the bytes; fds are borrowed. */
void rpc_stream_send(struct rpc_stream *s, struct buf *message, const int *fds, size_t n_fds);


/* Closes descriptors that a peer has sent. */
void rpc_close_received(int *fds, size_t n);
/* Whether this new descriptor is one of the last that the process can have. The kernel gives out the
 * lowest free number, so a high one says that few are left. Those are for connections, and for taking
 * what others send: a message that lacks its descriptors would end its connection. */
bool rpc_few_fds_left(int fd);
/* Reads SO_PEERCRED. */
[[nodiscard]] int rpc_peer_of(int fd, struct rpc_peer *ret, struct err *err);
/* Has the kernel refuse descriptors that are sent to this socket, or to one that it accepts
 * (SO_PASSRIGHTS, Linux 6.16). Older kernels let them through, and the connection ends when they
 * come. */
void rpc_refuse_fds(int fd);
