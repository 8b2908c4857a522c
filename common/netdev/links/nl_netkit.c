/* SPDX-License-Identifier: Apache-2.0 */
/* The request is built by hand, because libnl-route 3.7 does not know netkit. */
#include "common/netdev/links/nl_netkit.h"

#include <linux/rtnetlink.h>
#include <netlink/attr.h>

#include "common/netdev/netlink/nl_internal.h"

int nl_netkit_add_single(
	struct nl *nl, const char *name, int netns_fd, uint32_t rx_queues, struct err *err)
{
	const struct ifinfomsg body = {.ifi_change = IFF_UP, .ifi_flags = IFF_UP};
	struct nl_msg *msg =
		nl_request(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, &body, sizeof(body));
	struct nlattr *info, *data;

	nl_put_text(msg, IFLA_IFNAME, name, IFNAMSIZ);
	nl_put_u32(msg, IFLA_NET_NS_FD, (uint32_t)netns_fd);
	nl_put_u32(msg, IFLA_NUM_RX_QUEUES, rx_queues);
	info = nl_nest(msg, IFLA_LINKINFO);
	nl_put_text(msg, IFLA_INFO_KIND, LINK_KIND_NETKIT, LINK_KIND_SIZE);
	data = nl_nest(msg, IFLA_INFO_DATA);
	nl_put_u32(msg, ATTR_NETKIT_MODE, NETKIT_MODE_L2);
	nl_put_u32(msg, ATTR_NETKIT_PAIRING, NETKIT_PAIRING_SINGLE);
	(void)nla_nest_end(msg, data);
	(void)nla_nest_end(msg, info);
	return NL_APPLY(nl, msg, err, "adding netkit link '%s'", name);
}
