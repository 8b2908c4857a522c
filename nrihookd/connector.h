/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A child that connects to the runtime's NRI socket for a parent that may not.
 *
 * Runtimes keep that socket in a directory of root's with mode 0700, beside others that make
 * their clients root. So the child is forked while nrihookd is root and stays root, without any
 * capability. It connects to the one socket that it was started for, makes sure that its own
 * user listens there, and hands the connection over. It reads and writes nothing on it, and no
 * message of the parent's names another socket. See common/base/child.h for its end.
 */

#include "common/base/privileges.h"

extern const struct privileges connector_privileges;

/* To be called while the process is privileged and has one thread. Returns the socket to the
 * child, or -1. */
[[nodiscard]] int connector_start(const char *socket_path, struct err *err);

/* Asks for a connection. Answers come in the order of the requests, and are there when the
 * socket is readable. */
[[nodiscard]] int connector_ask(int connector, struct err *err);
/* 0: *ret_fd is the connection, the caller's; 1: there is no answer yet; -1: there is no
 * connection. With ERR_CONFLICT there will be none before nrihookd is started anew;
 * connector_ask() has the same. */
[[nodiscard]] int connector_take(int connector, int *ret_fd, struct err *err);
