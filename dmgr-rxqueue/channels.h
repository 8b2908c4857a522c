/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Changes of interfaces' queues and RSS tables, as by `ethtool -L` and `-X`, which are no changes of the link. */

#include "common/netdev/netlink/nl_generic.h"

#define NO_ETHTOOL "the node's kernel needs CONFIG_ETHTOOL_NETLINK for receive queues"

/* A socket that the kernel's reports come to. generic: a generic netlink socket. *ret: the family of ethtool.
 * If the kernel lacks that family, its id is 0, and no reports come. */
[[nodiscard]] int channels_open(struct nl *generic, struct nl_family *ret, struct err *err);
/* Reads all; returns whether there were any. */
bool channels_drain(int fd);
