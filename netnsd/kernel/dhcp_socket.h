/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A packet socket for a DHCP client, which cannot use UDP while its link has no address. It receives only IPv4 packets to
 * UDP port 68, and this filter is locked. Its owner can still bind it to another link of the same namespace and send
 * anything there. So there is none in the namespace of the host, which netnsd refuses: the link is in a pod, or in a new
 * namespace that has nothing else.
 *
 * With has_frames it is SOCK_RAW, so that the client can choose its MAC address, and is bound to ETH_P_ALL, because only such
 * a socket sees what a port of a bridge receives.
 */

#include "common/wire/api_netns.h"

/* In the namespace of this process; bound to the interface. Returns the descriptor, or -1. */
[[nodiscard]] int dhcp_socket_open(const struct netns_socket *wanted, struct err *err);
