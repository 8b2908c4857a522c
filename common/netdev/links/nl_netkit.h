/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* netkit devices in single mode (Linux 7.1 and later): they have no peer, and only hold leases of receive queues. */

#include "common/netdev/netlink/nl.h"

#define NETKIT_MAX_RX_QUEUES 1024 /* netkit_alloc(), drivers/net/netkit.c */

/* Creates the device in the namespace netns_fd, up, in one request. It can lease rx_queues - 1 queues.
 * ERR_CONFLICT: a link there has the name. EOPNOTSUPP in err->sys: the kernel has no netkit. */
[[nodiscard]] int nl_netkit_add_single(
	struct nl *nl, const char *name, int netns_fd, uint32_t rx_queues, struct err *err);
