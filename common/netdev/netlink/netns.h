/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Checks descriptors of network namespaces, and of sockets inside them.
 *
 * The daemons pass namespaces to each other as descriptors. A daemon checks each one that it
 * receives, so that a peer which sends a file, a socket of another kind or the host's own
 * namespace gets an error.
 */

#include "common/base/err.h"

/* Opens the namespace of this process, for `own` below. Returns the descriptor, or -1. */
[[nodiscard]] int netns_open_own(struct err *err);

/* Returns 0 if fd is a network namespace other than own; else ERR_INVALID. */
[[nodiscard]] int netns_check(int fd, int own, struct err *err);

/* Returns 0 if fd is a raw netlink socket of this protocol (NETLINK_ROUTE, ...) in another
 * namespace than own, and in that of netns_fd unless netns_fd is -1; else ERR_INVALID. Needs
 * CAP_NET_ADMIN over that namespace, like any use of such a socket: without it err->sys is EPERM. */
[[nodiscard]] int netns_check_socket(int fd, int protocol, int netns_fd, int own, struct err *err);
