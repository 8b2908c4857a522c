/* SPDX-License-Identifier: Apache-2.0 */
/*
 *	create the pair, down ─▶ fix the bridge's address and MTU ─▶ master ─▶ VLAN ─▶ up
 *
 * A port is up only when all else is set, and the same steps repair one. They leave the pod's end alone,
 * which may be a port of a guest's bridge by then.
 *
 * The port's name is derived from the allocation, and the pod's end is found by the port. The pod cannot
 * change either, and its eth0, usually a veth as well, is never mistaken for the child.
 *
 * Unless they were set, a bridge has the lowest MAC address and the lowest MTU of its ports, and without
 * ports no address and the MTU 1500 (br_stp_recalculate_bridge_id() and br_mtu_auto_adjust(), net/bridge/).
 * So a port has the highest unicast address and the bridge's MTU. That is not enough for the first port.
 */
#include "dmgr-macvlan/bridge_port.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/siphash.h"
#include "common/netdev/links/nl_bridge.h"
#include "common/netdev/links/nl_neighbor.h"
#include "common/netdev/links/nl_netns.h"

#define PORT_MAC "fe:ff:ff:ff:ff:ff"

int bridge_check(const struct link_info *parent, int vlan, struct err *err)
{
	if (!str_equal(parent->kind, "bridge"))
		return err_set(err, ERR_CONFLICT,
			"is no Linux bridge: make a bridge the parent, or use the type macvlan");
	if (vlan && !parent->filters_vlans)
		return err_set(err, ERR_CONFLICT,
			"does not filter VLANs, so its ports cannot be in VLAN %d: give the bridge vlan_filtering 1 (CONFIG_BRIDGE_VLAN_FILTERING), or remove vlan",
			vlan);
	if (str_equal(parent->mac, VF_NO_MAC))
		return err_set(err, ERR_CONFLICT,
			"has no MAC address since its last port has left, and would take that of a pod's port: give it one");
	return 0;
}

/* --- finding ------------------------------------------------------------------------------ */

static void port_name(const char *mark, char out[static IFNAMSIZ])
{
	(void)snprintf(
		out, IFNAMSIZ, "ncb%012" PRIx64, siphash_stable(mark, strlen(mark)) >> 16);
}

int bridge_port_get(struct nl *host, const char *mark, struct link_info *ret, struct err *err)
{
	char name[IFNAMSIZ];

	port_name(mark, name);
	if (nl_link_get(host, name, ret, err) < 0)
		return -1;
	return str_equal(ret->kind, "veth")
		       ? 0
		       : err_set(err, ERR_NOT_FOUND, "%s is no veth", name);
}

int bridge_port_find_end(
	const struct link_ends *ends, const char *mark, struct link_info *ret, struct err *err)
{
	cleanup_link_info struct link_info port = {};
	int netns_id;

	if (bridge_port_get(ends->host, mark, &port, err) < 0 ||
		nl_netns_number(ends->host, ends->pod_netns_fd, &netns_id, err) < 0)
		return -1;
	if (!port.far_lower || port.far_netns_id != netns_id)
		return err_set(
			err, ERR_NOT_FOUND, "the other end of %s is not in the pod", port.name);
	return nl_link_get_by_index(ends->pod, (int)port.far_lower, ret, err);
}

/* --- creating and deleting ---------------------------------------------------------------- */

int bridge_port_delete(struct macvlan *m, const char *mark, struct err *err)
{
	cleanup_link_info struct link_info port = {};

	if (bridge_port_get(&m->host.nl, mark, &port, err) == 0 &&
		nl_link_del(&m->host.nl, port.ifindex, err) == 0)
		return 0;
	return err->kind == ERR_NOT_FOUND ? 1 : -1;
}

int bridge_port_describe(struct macvlan *m, const char *mark, const struct link_info *bridge,
	char name[static IFNAMSIZ], struct new_child *child, struct err *err)
{
	port_name(mark, name);
	child->parent = 0;
	child->veth = (struct new_veth){.peer_name = name,
		.peer_mac = PORT_MAC,
		.peer_netns_fd = m->host.netns_fd,
		.mtu = bridge->numbers[LINK_MTU]};
	return MIN(bridge_port_delete(m, mark, err), 0);
}

/* --- examining ---------------------------------------------------------------------------- */

/* A bridge that is renamed keeps its ports. */
static bool is_own_bridge(const struct child *c, const struct link_info *master)
{
	return master->ifindex == c->parent_ifindex || str_equal(master->name, c->parent) ||
	       strlist_has(&master->altnames, c->parent);
}

[[nodiscard]] static int read_vlans(struct nl *host, const struct link_info *port, int bridge,
	int vlan, struct bridge_port *ret, struct err *err)
{
	cleanup_bridge_ports struct bridge_ports all = {};

	if (nl_bridge_ports(host, bridge, (uint16_t)vlan, &all, err) < 0)
		return -1;
	*ret = bridge_port_find(&all, port->ifindex);
	return 0;
}

/* A port may have further VLANs from an administrator. */
int bridge_port_examine(struct nl *host, const struct child *c, const struct link_info *port,
	struct link_info *ret_bridge, const char **ret_why, struct err *err)
{
	struct bridge_port vlans = {};

	if (port->master &&
		nl_link_get_by_index(host, (int)port->master, ret_bridge, err) < 0 &&
		err->kind != ERR_NOT_FOUND)
		return -1;
	if (c->vlan && ret_bridge->filters_vlans &&
		read_vlans(host, port, ret_bridge->ifindex, c->vlan, &vlans, err) < 0)
		return -1;
	if (!ret_bridge->ifindex || !is_own_bridge(c, ret_bridge))
		*ret_why = "was removed from the bridge";
	else if (c->vlan && (vlans.pvid != c->vlan || !vlans.is_untagged))
		*ret_why = "has lost its VLAN";
	else if (!port->up)
		*ret_why = "is down";
	else
		return 0;
	return 1;
}

/* --- joining ------------------------------------------------------------------------------ */

/* When its address is set, a link loses its neighbors, also the permanent ones. */
[[nodiscard]] static int fix_address(
	struct nl *host, const struct link_info *bridge, struct err *err)
{
	cleanup_neighbor_list struct neighbor_list neighbors = {};

	if (nl_neighbor_list_permanent(host, bridge->ifindex, &neighbors, err) < 0 ||
		nl_link_set_mac(host, bridge->ifindex, bridge->mac, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_neighbor, neighbor, &neighbors)
		if (nl_neighbor_set(host, bridge->ifindex, neighbor, err) < 0)
			return -1;
	return 0;
}

/* A bridge with ports is left to follow them, since its owner may rely on that. */
[[nodiscard]] static int fix_empty_bridge(
	struct nl *host, const struct link_info *bridge, struct err *err)
{
	const int has_ports = nl_bridge_has_ports(host, bridge, err);

	if (has_ports != 0)
		return MIN(has_ports, 0);
	if (bridge->numbers[LINK_MTU] != ETH_DATA_LEN &&
		nl_bridge_fix_mtu(host, bridge, err) < 0)
		return -1;
	return fix_address(host, bridge, err);
}

/* A new port is in the bridge's default VLAN, if there is one. */
[[nodiscard]] static int set_vlan(struct nl *host, const struct link_info *port,
	const struct link_info *bridge, int vlan, struct err *err)
{
	struct bridge_port now;

	if (!bridge->filters_vlans)
		return 0;
	if (read_vlans(host, port, bridge->ifindex, vlan, &now, err) < 0)
		return -1;
	if (!vlan && !now.pvid)
		return err_set(err, ERR_CONFLICT,
			"the bridge has no default VLAN, and would drop all frames: set vlan");
	if (!vlan)
		return 0;
	if (now.pvid && now.pvid != vlan &&
		nl_bridge_port_del_vlan(host, port->ifindex, now.pvid, err) < 0)
		return -1;
	return nl_bridge_port_set_pvid(host, port->ifindex, (uint16_t)vlan, err);
}

/* Without an IPv6 address of its own the port sends nothing to the pod. Its alias is for administrators, and
 * no mark: a link with a mark on the host is a device that has left its pod. */
int bridge_port_join(struct nl *host, const struct manager_device *d,
	const struct link_info *port, const struct link_info *bridge, struct err *err)
{
	cleanup_free char *alias =
		xasprintf("netclaim port of device %s, claim %s", d->name, d->alloc->claim_uid);
	const struct child_state *s = d->state;
	const int ifindex = port->ifindex;

	if ((port->up && nl_link_set_up(host, ifindex, false, err) < 0) ||
		(port->numbers[LINK_MTU] != bridge->numbers[LINK_MTU] &&
			nl_link_set_number(
				host, ifindex, LINK_MTU, bridge->numbers[LINK_MTU], err) < 0) ||
		(port->addr_gen_mode >= 0 && nl_link_set_addr_gen_mode(host, ifindex,
						     IN6_ADDR_GEN_MODE_NONE, err) < 0) ||
		fix_empty_bridge(host, bridge, err) < 0 ||
		nl_link_set_master(host, ifindex, bridge->ifindex, err) < 0 ||
		set_vlan(host, port, bridge, (int)s->vlan.v, err) < 0)
		return -1;
	return nl_link_set_alias_and_up(host, ifindex, alias, err);
}

/* A port's MTU is never lowered, or it would hold the bridge's MTU down when the uplink's rises again. */
int bridge_port_raise_mtu(struct nl *host, const struct link_info *port,
	const struct link_info *bridge, struct err *err)
{
	const uint32_t mtu = bridge->numbers[LINK_MTU];

	return port->numbers[LINK_MTU] < mtu
		       ? nl_link_set_number(host, port->ifindex, LINK_MTU, mtu, err)
		       : 0;
}
