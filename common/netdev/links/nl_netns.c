/* SPDX-License-Identifier: Apache-2.0 */
#include "common/netdev/links/nl_netns.h"

#include <errno.h>
#include <linux/net_namespace.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>

#include "common/netdev/netlink/nl_internal.h"

static int on_id(struct nl_msg *msg, void *ctx)
{
	const struct nlattr *id =
		nlmsg_find_attr(nlmsg_hdr(msg), sizeof(struct rtgenmsg), NETNSA_NSID);

	if (id && nla_len(id) == sizeof(int32_t))
		*(int *)ctx = nla_get_s32(id);
	return NL_OK;
}

int nl_netns_id(struct nl *host, int netns_fd, int seen_from, int *ret, struct err *err)
{
	const struct rtgenmsg head = {};
	struct nl_msg *msg = nl_request(RTM_GETNSID, 0, &head, sizeof(head));

	*ret = NETNS_NO_ID;
	nl_put_u32(msg, NETNSA_FD, (uint32_t)netns_fd);
	if (seen_from != NETNS_NO_ID)
		nl_put_u32(msg, NETNSA_TARGET_NSID, (uint32_t)seen_from);
	return nl_ask(host, msg, on_id, ret, err);
}

/* The kernel may have numbered it meanwhile. */
int nl_netns_number(struct nl *host, int netns_fd, int *ret, struct err *err)
{
	const struct rtgenmsg head = {};
	struct nl_msg *msg;

	if (nl_netns_id(host, netns_fd, NETNS_NO_ID, ret, err) < 0 || *ret != NETNS_NO_ID)
		return *ret != NETNS_NO_ID ? 0 : -1;
	msg = nl_request(RTM_NEWNSID, 0, &head, sizeof(head));
	nl_put_u32(msg, NETNSA_FD, (uint32_t)netns_fd);
	nl_put_u32(msg, NETNSA_NSID, (uint32_t)NETNS_NO_ID);
	if (nl_command(host, msg, err) < 0 && err->sys != EEXIST)
		return -1;
	return nl_netns_id(host, netns_fd, NETNS_NO_ID, ret, err);
}
