/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The numbers by which one network namespace knows others, for nl_look_into(). A number does not keep
 * its namespace alive, and is given to another one after that has ended. */

#include "common/netdev/netlink/nl.h"

#define NETNS_NO_ID (-1)

/* Reads the number of a namespace in the host's, or in the one that has the number seen_from there.
 * NETNS_NO_ID: it has none. */
[[nodiscard]] int nl_netns_id(
	struct nl *host, int netns_fd, int seen_from, int *ret, struct err *err);
/* Reads its number in the host's, and gives it one if necessary. */
[[nodiscard]] int nl_netns_number(struct nl *host, int netns_fd, int *ret, struct err *err);
