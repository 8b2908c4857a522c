/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Changes of interfaces' queues and RSS tables, as by `ethtool -L` and `-X`, which are no changes of the link. */

#include "common/netdev/netlink/nl_generic.h"

/* A socket that the kernel's reports come to. generic: a generic netlink socket. *ret: the family of ethtool. */
int channels_open(struct nl *generic, struct nl_family *ret, struct err *err);
/* Reads all; returns whether there were any. */
bool channels_drain(int fd);
