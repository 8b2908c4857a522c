/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A child of the type bridge is a veth pair. One end is in the pod. The other end, the port, stays on
 * the host and belongs to the parent, which is a bridge of the node.
 */

#include "common/netdev/links/nl_child.h"
#include "dmgr-macvlan/macvlan.h"

/* Refuses a parent that cannot have a port in this VLAN, or with vlan 0 any port. */
[[nodiscard]] int bridge_check(const struct link_info *parent, int vlan, struct err *err);

/* Makes *child a pair with a port for this bridge. name receives the port's name, and *child borrows it.
 * Deletes the port that the allocation has from an earlier sandbox. */
[[nodiscard]] int bridge_port_describe(struct macvlan *m, const char *mark,
	const struct link_info *bridge, char name[static IFNAMSIZ], struct new_child *child,
	struct err *err);
/* Reads the other end of the child's port. ERR_NOT_FOUND: there is no port, or that end is not in this pod. */
[[nodiscard]] int bridge_port_find_end(
	const struct link_ends *ends, const char *mark, struct link_info *ret, struct err *err);
/* Deletes both ends. Returns 1 if there is no port. */
[[nodiscard]] int bridge_port_delete(struct macvlan *m, const char *mark, struct err *err);

/* Reads the port of the allocation with this mark. */
[[nodiscard]] int bridge_port_get(
	struct nl *host, const char *mark, struct link_info *ret, struct err *err);
/* Returns 0 and its bridge if the port works. Otherwise 1, and in *ret_why a static text like "is down". */
[[nodiscard]] int bridge_port_examine(struct nl *host, const struct child *c,
	const struct link_info *port, struct link_info *ret_bridge, const char **ret_why,
	struct err *err);
/* Makes it a working port of this bridge, in the child's VLAN. After a failure it is down. */
[[nodiscard]] int bridge_port_join(struct nl *host, const struct manager_device *d,
	const struct link_info *port, const struct link_info *bridge, struct err *err);
/* Gives a working port the MTU of its bridge, if that is larger. */
[[nodiscard]] int bridge_port_raise_mtu(struct nl *host, const struct link_info *port,
	const struct link_info *bridge, struct err *err);
