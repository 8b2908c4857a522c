/* SPDX-License-Identifier: Apache-2.0 */
/* libnl-genl builds the requests and finds the attributes. Its own lookup of a family is not used, because it reads
 * the answer without the checks of nl_talk(). */
#include "common/netdev/netlink/nl_generic.h"

#include <errno.h>
#include <linux/genetlink.h>
#include <netlink/attr.h>
#include <netlink/genl/genl.h>

#define VERSION 1 /* of every family that is used here */

struct nl_msg *nl_generic_request(uint16_t family, int flags, uint8_t command)
{
	struct nl_msg *msg = nlmsg_alloc();

	if (!msg || !genlmsg_put(msg, NL_AUTO_PORT, NL_AUTO_SEQ, family, 0, flags | NLM_F_REQUEST | NLM_F_ACK,
			    command, VERSION))
		out_of_memory();
	return msg;
}

const struct nlattr *nl_generic_find(struct nl_msg *msg, int attr)
{
	struct nlmsghdr *h = nlmsg_hdr(msg);

	if (!genlmsg_valid_hdr(h, 0))
		return NULL;
	return nla_find(genlmsg_attrdata(genlmsg_hdr(h), 0), genlmsg_attrlen(genlmsg_hdr(h), 0), attr);
}

bool nl_generic_u32(const struct nlattr *attr, uint32_t *ret)
{
	if (!attr || nla_len(attr) != sizeof(*ret))
		return false;
	*ret = nla_get_u32(attr);
	return true;
}

static uint64_t read_commands(const struct nlattr *ops)
{
	const struct nlattr *op;
	uint64_t commands = 0;
	uint32_t id;
	int left;

	nla_for_each_nested(op, ops, left)
		if (nl_generic_u32(nl_find_in(op, CTRL_ATTR_OP_ID), &id) && id < 64)
			commands |= UINT64_C(1) << id;
	return commands;
}

static uint32_t read_monitor(const struct nlattr *groups)
{
	const struct nlattr *group;
	int left;

	nla_for_each_nested(group, groups, left) {
		const struct nlattr *name = nl_find_in(group, CTRL_ATTR_MCAST_GRP_NAME);

		if (name && nla_strcmp(name, "monitor") == 0)
			return nl_u32_or_0(nl_find_in(group, CTRL_ATTR_MCAST_GRP_ID));
	}
	return 0;
}

static int on_family(struct nl_msg *msg, void *ctx)
{
	const struct nlattr *id = nl_generic_find(msg, CTRL_ATTR_FAMILY_ID);
	const struct nlattr *ops = nl_generic_find(msg, CTRL_ATTR_OPS);
	const struct nlattr *groups = nl_generic_find(msg, CTRL_ATTR_MCAST_GROUPS);
	struct nl_family *family = ctx;

	family->id = id && nla_len(id) == sizeof(uint16_t) ? nla_get_u16(id) : 0;
	family->commands = ops ? read_commands(ops) : 0;
	family->monitor = groups ? read_monitor(groups) : 0;
	return NL_OK;
}

int nl_generic_family(struct nl *nl, const char *name, struct nl_family *ret, struct err *err)
{
	struct nl_msg *msg = nl_generic_request(GENL_ID_CTRL, 0, CTRL_CMD_GETFAMILY);

	*ret = (struct nl_family){};
	nl_put_text(msg, CTRL_ATTR_FAMILY_NAME, name, GENL_NAMSIZ);
	if (nl_ask(nl, msg, on_family, ret, err) == 0)
		return 0;
	(void)err_wrap(err, "looking for the netlink family %s", name);
	return err->sys == ENOENT && str_equal(name, "ethtool") ? err_kernel_needs(err, "CONFIG_ETHTOOL_NETLINK") : -1;
}
