/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The sockets of a library that opens and closes them by itself, on the loop. */

#include <uv.h>

struct socket_set;

/* One that is ready, or has an error, which the library finds out by using it. The set may be freed. */
typedef void socket_ready_cb(void *ctx, int fd, bool readable, bool writable);

/* NULL when no descriptor is left. Such a set can be used, and nothing is ever ready in it. */
struct socket_set *socket_set_new(uv_loop_t *loop, socket_ready_cb *ready, void *ctx);
/* Waits for this from now on; for neither: the set forgets the socket. One that is closed is forgotten
 * by itself. */
void socket_set_watch(struct socket_set *set, int fd, bool readable, bool writable);
/* Nothing is called any more; the handle on the loop closes later by itself. */
void socket_set_free(struct socket_set *set);
