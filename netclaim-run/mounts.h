/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "common/base/err.h"

/* Gives this process a mount namespace in which it sees its network as under `ip netns exec`: /sys is that of its network
 * namespace, and the files of /etc/netns/NAME are in /etc. resolver: the text of /etc/resolv.conf, unless that
 * directory has one. Both may be NULL. */
[[nodiscard]] int mounts_follow_network(
	const char *netns_name, const char *resolver, struct err *err);
