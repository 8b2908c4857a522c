/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The links on top of a parent that no claim has made, and that a new child must leave as they are. */

#include "common/manager/manager.h"
#include "dmgr-macvlan/state.h"

/* An ipvlan interface of the node or of another program. */
struct node_ipvlan {
	char name[IFNAMSIZ]; /* "": there is none */
	bool is_far;         /* in another network namespace */
	enum child_mode mode;
	enum ipvlan_flag flag;
};

/* Finds an interface whose mode and flag would become those of this ipvlan child. It may find none
 * if the parent has the child's mode and flag already. */
[[nodiscard]] int node_ipvlan_find(struct manager_host *host, const struct link_info *parent,
	const struct child_state *child, struct node_ipvlan *ret, struct err *err);

/* ERR_CONFLICT if the child would change an ipvlan interface, or take a VLAN from the node. */
[[nodiscard]] int node_links_check(struct manager_host *host, const struct link_info *parent,
	const struct child_state *child, struct err *err);

/* Lists the node's links that add VLAN tags, for node_vlan_check(). *ret is zeroed. */
[[nodiscard]] int node_vlans_read(struct nl *host, struct link_list *ret, struct err *err);
/* ERR_CONFLICT if one of these links has this VLAN of the parent. */
[[nodiscard]] int node_vlan_check(struct nl *host, const struct link_list *links,
	const struct link_info *parent, uint16_t vlan, struct err *err);
/* Adds to the refusal of a VLAN interface what the configuration can do about it. Returns -1. */
[[nodiscard]] int vlan_name_ways(struct err *err);
