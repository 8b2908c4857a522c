/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Netlink sockets for the kernel's notifications, of any family (netlink(7)). */

#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"

/* Opens a non-blocking socket without groups. what: for error messages. */
[[nodiscard]] int reports_open(int protocol, const char *what, struct err *err);
/* Subscribes to these groups, one bit each. */
[[nodiscard]] int reports_join(int fd, uint32_t groups, const char *what, struct err *err);
/* Whether a message has arrived, or was dropped, since the last reports_drain(). */
bool reports_are_waiting(int fd);
/* Calls each for every message from the kernel that has arrived. It is aligned as a struct nlmsghdr,
 * and followed by a NUL. Messages from other processes are dropped. Returns false if the kernel has
 * dropped messages, or if one was too large. Does nothing if fd is -1. */
bool reports_drain(int fd, void (*each)(void *ctx, void *message, size_t len), void *ctx);
