/* SPDX-License-Identifier: Apache-2.0 */
/* libnl-route builds the request. Its version 3.7 has no settings of a bond, so IFLA_LINKINFO is added to
 * the built message. */
#include "common/netdev/links/nl_bond.h"

#include <errno.h>
#include <netlink/attr.h>
#include <netlink/errno.h>
#include <netlink/route/link.h>

#include "common/netdev/netlink/nl_internal.h"

/* bond_policy, drivers/net/bonding/bond_netlink.c: times have 32 bits, and choices 8. */
static void put_setting(struct nl_msg *msg, const struct bond_setting *s)
{
	if (s->attr == IFLA_BOND_MIIMON || s->attr == IFLA_BOND_UPDELAY ||
		s->attr == IFLA_BOND_DOWNDELAY)
		nl_put_u32(msg, s->attr, s->value);
	else
		nl_put(msg, s->attr, &(uint8_t){(uint8_t)s->value}, sizeof(uint8_t));
}

static void put_settings(struct nl_msg *msg, const struct new_bond *bond)
{
	struct nlattr *info = nl_nest(msg, IFLA_LINKINFO), *data;

	nl_put_text(msg, IFLA_INFO_KIND, LINK_KIND_BOND, LINK_KIND_SIZE);
	data = nl_nest(msg, IFLA_INFO_DATA);
	for (size_t i = 0; i < bond->n_settings; i++)
		put_setting(msg, &bond->settings[i]);
	(void)nla_nest_end(msg, data);
	(void)nla_nest_end(msg, info);
}

int nl_bond_add(struct nl *nl, const struct new_bond *bond, struct err *err)
{
	struct rtnl_link *link = allocated(rtnl_link_alloc());
	struct nl_msg *msg = NULL;
	int rc;

	rtnl_link_set_name(link, bond->name);
	rtnl_link_set_group(link, bond->group);
	if (bond->mtu)
		rtnl_link_set_mtu(link, bond->mtu);
	rc = rtnl_link_build_add_request(
		link, NLM_F_REQUEST | NLM_F_ACK | NLM_F_CREATE | NLM_F_EXCL, &msg);
	rtnl_link_put(link);
	if (rc < 0)
		return err_set(err, ERR_INTERNAL, "building the request: %s", nl_geterror(rc));
	put_settings(msg, bond);
	if (nl_command(nl, msg, err) == 0)
		return 0;
	if (err->sys == EOPNOTSUPP)
		return err_set(err, ERR_INVALID,
			"the node's kernel has no bonds: run 'modprobe bonding max_bonds=0'");
	return err_wrap(err, "creating it");
}
