/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The VLAN interface below the children of an entry with `vlan`: the node's, or else one of this manager. */

#include "dmgr-macvlan/macvlan.h"

bool vlan_link_is_own(const struct link_info *link);
/* The interface of this VLAN directly on the parent, whoever has made it. Borrowed; NULL: the list has none. */
const struct link_info *vlan_link_find(
	const struct link_list *links, int parent_ifindex, int vlan);
/* The same from the kernel, or ERR_NOT_FOUND. Call link_info_fini() for *ret, also after a failure. */
[[nodiscard]] int vlan_link_get(
	struct nl *host, int parent_ifindex, int vlan, struct link_info *ret, struct err *err);

/* For a parent on which the node has no such interface: refuses a child that cannot be on one of this manager. links are those of
 * node_vlans_read(). */
[[nodiscard]] int vlan_link_check(struct nl *host, const struct link_list *links,
	const struct link_info *parent, const struct child_state *s, struct err *err);
/* Returns the node's interface as it is, or creates and completes the manager's. *ret as above. */
[[nodiscard]] int vlan_link_open(struct macvlan *m, const struct link_info *parent,
	const struct child_state *s, struct link_info *ret, struct err *err);

/* Deletes the manager's interfaces that no prepared child needs, and brings up the others. */
[[nodiscard]] int vlan_links_tidy(struct macvlan *m, struct err *err);

/* Gives a VLAN interface in another namespace the settings and filters of the manager's own, to see whether the kernel has them. */
[[nodiscard]] int vlan_link_try(struct nl *nl, const struct link_info *parent, const char *name,
	enum child_type type, struct err *err);
