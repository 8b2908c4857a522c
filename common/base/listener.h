/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A listening socket that accepts connections on an event loop.
 *
 * If descriptors or memory run out, connections wait in the socket's backlog and are accepted a
 * little later. The loop accepts a few connections at a time and serves other handles in
 * between.
 */

#include <sys/un.h>
#include <uv.h>

#include "common/base/err.h"

struct listener;

/* Receives a new connection. *fd is non-blocking, and is closed afterwards unless the callback
 * takes it. */
typedef void listener_cb(void *ctx, int *fd);

/* Takes ownership of fd. name is for logs and is borrowed. */
struct listener *listener_new(
	uv_loop_t *loop, int *fd, const char *name, listener_cb *accepted, void *ctx);
/* Closes the socket; the callback is not called any more. listener may be NULL. */
void listener_free(struct listener *listener);

[[nodiscard]] int socket_address(const char *path, struct sockaddr_un *ret, struct err *err);
/* Removes a socket whose process has ended, to make room for a new one. One that is served stays: then it
 * returns 1, and *ret_fd, which the caller closes, is the socket that has reached it. */
[[nodiscard]] int socket_remove_stale(const struct sockaddr_un *address, int *ret_fd, struct err *err);
