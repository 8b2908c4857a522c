/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-rxqueue/channels.h"

#include <errno.h>
#include <linux/ethtool_netlink.h>
#include <linux/genetlink.h>
#include <netlink/attr.h>
#include <sys/socket.h>

#include "common/netdev/nl_generic.h"
#include "common/netdev/reports.h"

#define WHAT	      "reports of changed queues"
#define MESSAGE_BYTES 4096
#define MSG_RSS_SET 48 /* ETHTOOL_MSG_RSS_SET, which came with the reports of RSS */

static int on_family(struct nl_msg *msg, void *ctx)
{
	const struct nlattr *groups = nl_generic_find(msg, CTRL_ATTR_MCAST_GROUPS), *group;
	struct ethtool_family *ret = ctx;
	int left;

	ret->family = nl_generic_family_id(msg);
	ret->reports_rss = nl_generic_has_command(msg, MSG_RSS_SET);
	if (!groups)
		return NL_OK;
	nla_for_each_nested(group, groups, left)
	{
		const struct nlattr *name = nl_generic_find_in(group, CTRL_ATTR_MCAST_GRP_NAME);

		if (name && nla_strcmp(name, ETHTOOL_MCGRP_MONITOR_NAME) == 0)
			(void)nl_generic_u32(nl_generic_find_in(group, CTRL_ATTR_MCAST_GRP_ID), &ret->monitor);
	}
	return NL_OK;
}

int channels_open(struct nl *generic, struct ethtool_family *ret, struct err *err)
{
	struct nl_answer a = {.on_message = on_family, .ctx = ret};
	cleanup_close int fd = reports_open(NETLINK_GENERIC, WHAT, err);

	if (fd < 0 || nl_generic_ask_family(generic, ETHTOOL_GENL_NAME, &a, err) < 0 ||
		reports_join(fd, 0, WHAT, err) < 0)
		return -1;
	if (setsockopt(fd, SOL_NETLINK, NETLINK_ADD_MEMBERSHIP, &ret->monitor, sizeof(ret->monitor)) < 0)
		return err_errno(err, errno, "joining the group for " WHAT);
	return take_fd(&fd);
}

static void on_report(void *ctx, size_t len UNUSED)
{
	*(bool *)ctx = true;
}

bool channels_drain(int fd)
{
	char message[MESSAGE_BYTES];
	bool any = false;

	return !reports_drain(fd, message, sizeof(message), on_report, &any) || any;
}
