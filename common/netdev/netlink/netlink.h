/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Netlink sockets that accept messages from the kernel only.
 *
 * All sockets in a pod's namespace are opened here, and all sockets through which links are read
 * and changed.
 */

#include "common/base/err.h"

/* Opens a raw netlink socket of this protocol (NETLINK_ROUTE, ...) in the namespace of this
 * process, bound, with an empty queue. Returns the descriptor, or -1. Never blocks. */
[[nodiscard]] int netlink_open(int protocol, struct err *err);

/* Does the same for a socket that another process has opened. Messages in its queue are dropped. */
[[nodiscard]] int netlink_connect(int fd, struct err *err);
