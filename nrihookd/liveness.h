/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A socket on which the event loop answers each connection with one byte. The runtime starts no container of the node while a
 * connected plugin is silent, so a liveness probe must end an nrihookd that hangs. Under systemd the watchdog does that.
 */

#include "common/base/listener.h"

/* Returns the listening socket. Call it before the process is confined. */
[[nodiscard]] int liveness_open(const char *path, struct err *err);
/* Takes fd. */
struct listener *liveness_serve(uv_loop_t *loop, int *fd);
/* Waits for the answer of the process that serves the socket, for as long as that takes. */
[[nodiscard]] int liveness_ask(const char *path, struct err *err);
