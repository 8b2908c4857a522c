/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Common to the two links that the manager creates on the host: host_link.h and vlan_link.h. Both
 * must have no IPv6 address, and both have the flag NOARP only when they are completely set up.
 * A VLAN interface below ipvlans never has that flag.
 */

#include "common/netdev/netlink/nl.h"

/* Raises the link's MTU to the parent's, because the kernel only lowers it. Updates *link. The link
 * may be down and without NOARP afterwards, and the caller must then set it up again. */
[[nodiscard]] int own_link_raise_mtu(struct nl *host, const struct link_info *parent,
	struct link_info *link, struct err *err);
