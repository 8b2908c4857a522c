/* SPDX-License-Identifier: Apache-2.0 */
/*
 * libnl-route builds the request for a link. Its version 3.7 has neither the flags of ipvlan nor rates above 17 Gbit/s, so
 * IFLA_LINKINFO of ipvlan is added to the built message, and the request for tbf is made by hand. IFLA_LINKINFO of veth
 * is added likewise, because libnl-route keeps the two ends in objects that refer to each other.
 */
#include "common/netdev/links/nl_child.h"

#include <linux/if_link.h>
#include <linux/pkt_sched.h>
#include <linux/rtnetlink.h>
#include <linux/veth.h>
#include <netlink/attr.h>
#include <netlink/errno.h>
#include <netlink/route/link.h>
#include <netlink/route/link/macvlan.h>
#include <netlink/route/link/vlan.h>
#include <string.h>

#include "common/netdev/netlink/nl_internal.h"

static struct nl_addr *address_of(const char *mac)
{
	uint8_t bytes[LINK_MAC_SIZE / 3];
	const size_t len = nl_parse_mac(mac, bytes);

	return allocated(nl_addr_build(AF_LLC, bytes, len));
}

/* These return an error of libnl. */

static int describe_macvlan(struct rtnl_link *link, const struct new_child *child)
{
	int rc = rtnl_link_set_type(link, child->kind);

	if (rc == 0)
		rc = rtnl_link_macvlan_set_mode(link, child->mode);
	if (rc == 0 && child->sources->n)
		rc = rtnl_link_macvlan_set_macmode(link, MACVLAN_MACADDR_SET);
	for (size_t i = 0; rc == 0 && i < child->sources->n; i++) {
		cleanup_nl_addr struct nl_addr *source = address_of(child->sources->v[i]);

		rc = rtnl_link_macvlan_add_macaddr(link, source);
	}
	return rc;
}

static int describe(struct rtnl_link *link, const struct new_child *child)
{
	cleanup_nl_addr struct nl_addr *mac = child->mac ? address_of(child->mac) : NULL;
	int rc;

	rtnl_link_set_name(link, child->name);
	rtnl_link_set_ifindex(link, child->ifindex);
	if (child->parent)
		rtnl_link_set_link(link, child->parent);
	if (child->group)
		rtnl_link_set_group(link, child->group);
	if (child->netns_fd >= 0)
		rtnl_link_set_ns_fd(link, child->netns_fd);
	if (mac)
		rtnl_link_set_addr(link, mac);
	if (strcmp(child->kind, "macvlan") == 0)
		return describe_macvlan(link, child);
	if (strcmp(child->kind, "vlan") != 0)
		return 0;
	rc = rtnl_link_set_type(link, child->kind);
	return rc < 0 ? rc : rtnl_link_vlan_set_id(link, child->vlan);
}

static void put_ipvlan(struct nl_msg *msg, const struct new_child *child)
{
	const uint16_t mode = (uint16_t)child->mode;
	struct nlattr *info = nl_nest(msg, IFLA_LINKINFO), *data;

	nl_put_text(msg, IFLA_INFO_KIND, child->kind, LINK_KIND_SIZE);
	data = nl_nest(msg, IFLA_INFO_DATA);
	nl_put(msg, IFLA_IPVLAN_MODE, &mode, sizeof(mode));
	nl_put(msg, IFLA_IPVLAN_FLAGS, &child->flags, sizeof(child->flags));
	(void)nla_nest_end(msg, data);
	(void)nla_nest_end(msg, info);
}

static void put_veth(struct nl_msg *msg, const struct new_veth *veth)
{
	uint8_t mac[LINK_MAC_SIZE / 3];
	struct nlattr *info, *data, *peer;

	nl_put_u32(msg, IFLA_MTU, veth->mtu);
	info = nl_nest(msg, IFLA_LINKINFO);
	nl_put_text(msg, IFLA_INFO_KIND, "veth", LINK_KIND_SIZE);
	data = nl_nest(msg, IFLA_INFO_DATA);
	peer = nl_nest(msg, VETH_INFO_PEER);
	(void)nlmsg_append(msg, &(struct ifinfomsg){}, sizeof(struct ifinfomsg), NLMSG_ALIGNTO);
	nl_put_text(msg, IFLA_IFNAME, veth->peer_name, IFNAMSIZ);
	nl_put(msg, IFLA_ADDRESS, mac, nl_parse_mac(veth->peer_mac, mac));
	nl_put_u32(msg, IFLA_MTU, veth->mtu);
	nl_put_u32(msg, IFLA_NET_NS_FD, (uint32_t)veth->peer_netns_fd);
	(void)nla_nest_end(msg, peer);
	(void)nla_nest_end(msg, data);
	(void)nla_nest_end(msg, info);
}

int nl_child_add(struct nl *nl, const struct new_child *child, struct err *err)
{
	struct rtnl_link *link = allocated(rtnl_link_alloc());
	struct nl_msg *msg = NULL;
	int rc;

	rc = describe(link, child);
	if (rc == 0)
		rc = rtnl_link_build_add_request(
			link, NLM_F_REQUEST | NLM_F_ACK | NLM_F_CREATE | NLM_F_EXCL, &msg);
	rtnl_link_put(link);
	if (rc < 0)
		return err_set(err, ERR_INTERNAL, "building the request: %s", nl_geterror(rc));
	if (strcmp(child->kind, "ipvlan") == 0)
		put_ipvlan(msg, child);
	else if (strcmp(child->kind, "veth") == 0)
		put_veth(msg, &child->veth);
	return NL_APPLY(nl, msg, err, "adding %s link '%s'", child->kind, child->name);
}

int nl_link_limit_rate(
	struct nl *nl, const struct link_info *link, uint64_t bits_per_s, struct err *err)
{
	const uint64_t rate = bits_per_s / 8;
	const uint32_t burst = nl_rate_burst(link, bits_per_s);
	const struct tcmsg body = {.tcm_ifindex = link->ifindex, .tcm_parent = TC_H_ROOT};
	const struct tc_tbf_qopt options = {
		.rate = {.linklayer = TC_LINKLAYER_ETHERNET,
			.rate = (uint32_t)MIN(rate, (uint64_t)UINT32_MAX)},
		.limit = burst * QUEUED_BURSTS,
	};
	struct nl_msg *msg =
		nl_request(RTM_NEWQDISC, NLM_F_CREATE | NLM_F_REPLACE, &body, sizeof(body));
	struct nlattr *nest;

	nl_put_text(msg, TCA_KIND, "tbf", IFNAMSIZ);
	nest = nl_nest(msg, TCA_OPTIONS);
	nl_put(msg, TCA_TBF_PARMS, &options, sizeof(options));
	nl_put(msg, TCA_TBF_RATE64, &rate, sizeof(rate));
	nl_put_u32(msg, TCA_TBF_BURST, burst);
	(void)nla_nest_end(msg, nest);
	return NL_APPLY(nl, msg, err, "limiting the rate");
}

static int on_limited_link(struct nl_msg *msg, void *ctx)
{
	const struct nlattr *qdisc =
		nlmsg_find_attr(nlmsg_hdr(msg), sizeof(struct ifinfomsg), IFLA_QDISC);
	bool *is_limited = ctx;

	*is_limited = qdisc && nla_strcmp(qdisc, "tbf") == 0;
	return NL_OK;
}

int nl_link_check_rate_limit(struct nl *nl, const struct link_info *link, struct err *err)
{
	bool is_limited = false;

	if (nl_ask(nl, nl_link_request(RTM_GETLINK, 0, link->ifindex), on_limited_link,
		    &is_limited, err) < 0)
		return err_wrap(err, "reading the qdisc");
	return is_limited ? 0 : err_set(err, ERR_CONFLICT, "the interface has no tbf qdisc");
}
