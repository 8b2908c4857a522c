/* SPDX-License-Identifier: Apache-2.0 */
/* The messages are those of br_fill_ifinfo(), net/bridge/br_netlink.c. */
#include "common/netdev/links/nl_bridge.h"

#include <linux/if_bridge.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <netlink/errno.h>
#include <string.h>

#include "common/netdev/netlink/nl_internal.h"

struct port_search {
	int bridge;
	uint16_t vlan;
	struct bridge_ports *found;
};

static void read_vlans(const struct nlattr *spec, uint16_t vlan, struct bridge_port *to)
{
	struct bridge_vlan_info info;
	struct nlattr *attr;
	uint16_t first = 0;
	int left;

	nla_for_each_nested(attr, spec, left)
	{
		if (nla_type(attr) != IFLA_BRIDGE_VLAN_INFO ||
			nla_len(attr) < (int)sizeof(info))
			continue;
		memcpy(&info, nla_data(attr), sizeof(info));
		if (!(info.flags & BRIDGE_VLAN_INFO_RANGE_END))
			first = info.vid;
		if (info.flags & BRIDGE_VLAN_INFO_PVID)
			to->pvid = info.vid;
		if (first <= vlan && vlan <= info.vid) {
			to->is_member = true;
			to->is_untagged = info.flags & BRIDGE_VLAN_INFO_UNTAGGED;
		}
	}
}

static int on_port(struct nl_msg *msg, void *ctx)
{
	const struct ifinfomsg *body = nlmsg_data(nlmsg_hdr(msg));
	struct nlattr *attrs[IFLA_MAX + 1];
	const struct port_search *s = ctx;
	struct bridge_port port = {};

	if (nlmsg_parse(nlmsg_hdr(msg), sizeof(*body), attrs, IFLA_MAX, NULL) < 0 ||
		!attrs[IFLA_AF_SPEC] ||
		(body->ifi_index != s->bridge &&
			nl_u32_or_0(attrs[IFLA_MASTER]) != (uint32_t)s->bridge))
		return NL_OK;
	port.ifindex = body->ifi_index;
	read_vlans(attrs[IFLA_AF_SPEC], s->vlan, &port);
	LIST_ADD(s->found, port);
	return NL_OK;
}

int nl_bridge_ports(
	struct nl *nl, int bridge, uint16_t vlan, struct bridge_ports *ret, struct err *err)
{
	const struct ifinfomsg body = {.ifi_family = AF_BRIDGE};
	struct nl_msg *msg = nl_request(RTM_GETLINK, NLM_F_DUMP, &body, sizeof(body));
	struct port_search s = {bridge, vlan, ret};

	nl_put_u32(msg, IFLA_EXT_MASK, RTEXT_FILTER_BRVLAN_COMPRESSED);
	if (nl_collect(nl, msg, on_port, &s, &ret->n, sizeof(ret->n), err) < 0)
		return err_wrap(err, "listing the VLANs of bridge %d", bridge);
	return 0;
}

struct bridge_port bridge_port_find(const struct bridge_ports *ports, int ifindex)
{
	for (size_t i = 0; i < ports->n; i++)
		if (ports->v[i].ifindex == ifindex)
			return ports->v[i];
	return (struct bridge_port){};
}

static struct nl_msg *vlan_request(int type, int port, struct bridge_vlan_info info)
{
	const struct ifinfomsg body = {.ifi_family = AF_BRIDGE, .ifi_index = port};
	struct nl_msg *msg = nl_request(type, 0, &body, sizeof(body));
	struct nlattr *spec = nl_nest(msg, IFLA_AF_SPEC);

	nl_put(msg, IFLA_BRIDGE_VLAN_INFO, &info, sizeof(info));
	(void)nla_nest_end(msg, spec);
	return msg;
}

int nl_bridge_port_set_pvid(struct nl *nl, int port, uint16_t vlan, struct err *err)
{
	const struct bridge_vlan_info info = {
		.flags = BRIDGE_VLAN_INFO_PVID | BRIDGE_VLAN_INFO_UNTAGGED, .vid = vlan};

	return NL_APPLY(nl, vlan_request(RTM_SETLINK, port, info), err,
		"adding the port to VLAN %u", vlan);
}

int nl_bridge_port_del_vlan(struct nl *nl, int port, uint16_t vlan, struct err *err)
{
	const struct bridge_vlan_info info = {.vid = vlan};

	return NL_APPLY(nl, vlan_request(RTM_DELLINK, port, info), err,
		"removing the port from VLAN %u", vlan);
}

int nl_bridge_has_ports(struct nl *nl, const struct link_info *bridge, struct err *err)
{
	cleanup_link_info struct link_info port = {};

	if (nl_link_find(nl, link_is_port_of, bridge, &port, err) == 0)
		return 1;
	return err->kind == ERR_NOT_FOUND ? 0 : -1;
}

/*
 * Only a change marks the MTU as set (br_change_mtu(), net/bridge/br_device.c), so it rises by one and
 * returns. Lowering it would also lower the links on top of it. Both requests are in one datagram, which the
 * kernel completes even if this process is killed. They have no answer, so the MTU is set once more.
 */
int nl_bridge_fix_mtu(struct nl *nl, const struct link_info *bridge, struct err *err)
{
	const uint32_t mtu = bridge->numbers[LINK_MTU];
	struct {
		struct nlmsghdr head;
		struct ifinfomsg body;
		struct nlattr attr;
		uint32_t mtu;
	} both[2] = {{
		.head = {.nlmsg_len = sizeof(both[0]),
			.nlmsg_type = RTM_SETLINK,
			.nlmsg_flags = NLM_F_REQUEST},
		.body = {.ifi_index = bridge->ifindex},
		.attr = {.nla_len = sizeof(struct nlattr) + sizeof(mtu), .nla_type = IFLA_MTU},
		.mtu = mtu < ETH_MAX_MTU ? mtu + 1 : mtu - 1,
	}};
	int rc;

	both[1] = both[0];
	both[1].mtu = mtu;
	rc = nl_sendto(nl->sock, both, sizeof(both));
	if (rc < 0)
		return err_set(
			err, ERR_INTERNAL, "fixing the bridge's MTU: %s", nl_geterror(rc));
	return nl_link_set_number(nl, bridge->ifindex, LINK_MTU, mtu, err);
}
