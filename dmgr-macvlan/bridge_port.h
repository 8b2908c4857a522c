/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A child of the type bridge is a veth pair. One end is in the pod. The other end, the port, stays on
 * the host and belongs to the parent, which is a bridge of the node.
 */

#include "common/netdev/nl_child.h"
#include "dmgr-macvlan/macvlan.h"

/* Refuses a parent that cannot have a port in this VLAN, or with vlan 0 any port. */
int bridge_check(const struct link_info *parent, int vlan, struct err *err);

/* Makes *child a pair with a port for this bridge. name receives the port's name, and *child borrows it.
 * Deletes the port that the allocation has from an earlier sandbox. */
int bridge_port_describe(struct macvlan *m, const char *mark, const struct link_info *bridge,
	char name[static IFNAMSIZ], struct new_child *child, struct err *err);
/* Reads the other end of the child's port. ERR_NOT_FOUND: there is no port, or that end is not in this pod. */
int bridge_port_find_end(
	const struct link_ends *ends, const char *mark, struct link_info *ret, struct err *err);
/* Makes the port a working port of its bridge, and sets c->parent_ifindex. Changes nothing if it is one. */
int bridge_port_connect(struct macvlan *m, struct manager_device *d, struct child *c,
	struct link_info *ret_bridge, struct err *err);
/* Deletes both ends. Returns 1 if there is no port. */
int bridge_port_delete(struct macvlan *m, const char *mark, struct err *err);

/* Returns 1 if the port does not work, with the cause in *ret_why, which is static. If it works, sets
 * c->parent_ifindex. The kernel reports changes of the port from now on. */
int bridge_port_examine(
	struct macvlan *m, struct child *c, const char **ret_why, struct err *err);
/* The same, and sets a port down that does not work. Returns whether it works. */
bool bridge_port_watch(struct macvlan *m, struct child *c);
