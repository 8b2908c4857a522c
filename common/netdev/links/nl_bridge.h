/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The ports of a bridge, and their VLANs as `bridge vlan` shows them. */

#include "common/netdev/netlink/nl.h"

/* How the bridge's own interface, or one of its ports, treats one VLAN. */
struct bridge_port {
	int ifindex;
	uint16_t
		pvid; /* the VLAN of the untagged frames that enter by it; 0: they are dropped */
	bool is_member, is_untagged;
};

LIST_TYPE(bridge_ports, struct bridge_port);
#define cleanup_bridge_ports __attribute__((cleanup(bridge_ports_fini)))

/* Lists the bridge and its ports. *ret is zeroed. */
[[nodiscard]] int nl_bridge_ports(
	struct nl *nl, int bridge, uint16_t vlan, struct bridge_ports *ret, struct err *err);
/* All zero if the list does not have the link. */
struct bridge_port bridge_port_find(const struct bridge_ports *ports, int ifindex);

/* Makes a port an untagged member of this VLAN, which its untagged frames enter. */
[[nodiscard]] int nl_bridge_port_set_pvid(
	struct nl *nl, int port, uint16_t vlan, struct err *err);
[[nodiscard]] int nl_bridge_port_del_vlan(
	struct nl *nl, int port, uint16_t vlan, struct err *err);

/* Returns 1 if it has a port, otherwise 0. */
[[nodiscard]] int nl_bridge_has_ports(
	struct nl *nl, const struct link_info *bridge, struct err *err);
/* Makes a bridge keep its present MTU, whatever ports it gets or loses. */
[[nodiscard]] int nl_bridge_fix_mtu(
	struct nl *nl, const struct link_info *bridge, struct err *err);
