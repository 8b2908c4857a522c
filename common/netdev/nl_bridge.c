/* SPDX-License-Identifier: Apache-2.0 */
/* The messages are those of br_fill_ifinfo(), net/bridge/br_netlink.c. */
#include "common/netdev/nl_bridge.h"

#include <linux/if_bridge.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <string.h>

#include "common/netdev/nl_internal.h"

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
	struct bridge_port port = {0};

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
	return (struct bridge_port){0};
}
