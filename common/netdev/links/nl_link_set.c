/* SPDX-License-Identifier: Apache-2.0 */
/* Links made, changed, moved and deleted over rtnetlink, a request each. */
#include <assert.h>
#include <errno.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <string.h>

#include "common/netdev/netlink/nl_internal.h"

/* Creates a request that sets those flags of a link which are in the mask. */
static struct nl_msg *change_flags(int ifindex, unsigned mask, unsigned flags)
{
	const struct ifinfomsg body = {.ifi_index = ifindex, .ifi_change = mask, .ifi_flags = flags & mask};

	return nl_request(RTM_SETLINK, 0, &body, sizeof(body));
}

int nl_link_add(struct nl *nl, const char *name, const char *kind, const char *mac, uint32_t group, struct err *err)
{
	struct nl_msg *msg = nl_link_request(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, 0);
	uint8_t bytes[LINK_MAC_SIZE / 3];
	struct nlattr *info;

	nl_put_text(msg, IFLA_IFNAME, name, IFNAMSIZ);
	info = nl_nest(msg, IFLA_LINKINFO);
	nl_put_text(msg, IFLA_INFO_KIND, kind, LINK_KIND_SIZE);
	(void)nla_nest_end(msg, info);
	if (mac)
		nl_put(msg, IFLA_ADDRESS, bytes, nl_parse_mac(mac, bytes));
	if (group)
		nl_put_u32(msg, IFLA_GROUP, group);
	if (nl_command(nl, msg, err) == 0)
		return 0;
	if (err->sys == EOPNOTSUPP && strcmp(kind, "dummy") == 0)
		(void)err_kernel_needs(err, "the module dummy (CONFIG_DUMMY)");
	return err_wrap(err, "adding %s link '%s'", kind, name);
}

int nl_link_add_vrf(struct nl *nl, const char *name, uint32_t table, uint32_t group, struct err *err)
{
	const struct ifinfomsg body = {.ifi_change = IFF_UP, .ifi_flags = IFF_UP};
	struct nl_msg *msg = nl_request(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, &body, sizeof(body));
	struct nlattr *info, *data;

	nl_put_text(msg, IFLA_IFNAME, name, IFNAMSIZ);
	nl_put_u32(msg, IFLA_GROUP, group);
	info = nl_nest(msg, IFLA_LINKINFO);
	nl_put_text(msg, IFLA_INFO_KIND, LINK_KIND_VRF, LINK_KIND_SIZE);
	data = nl_nest(msg, IFLA_INFO_DATA);
	nl_put_u32(msg, IFLA_VRF_TABLE, table);
	(void)nla_nest_end(msg, data);
	(void)nla_nest_end(msg, info);
	if (nl_command(nl, msg, err) == 0)
		return 0;
	if (err->sys == EOPNOTSUPP)
		(void)err_kernel_needs(err, "the module vrf (CONFIG_NET_VRF)");
	return err_wrap(err, "adding VRF '%s' with table %u", name, table);
}

int nl_link_del(struct nl *nl, int ifindex, struct err *err)
{
	struct nl_msg *msg = nl_link_request(RTM_DELLINK, 0, ifindex);

	nl_put_netns(nl, msg, IFLA_TARGET_NETNSID);
	return NL_APPLY(nl, msg, err, "deleting link %d", ifindex);
}

int nl_link_del_group(struct nl *nl, uint32_t group, struct err *err)
{
	struct nl_msg *msg = nl_link_request(RTM_DELLINK, 0, 0);

	assert(group != 0);
	nl_put_u32(msg, IFLA_GROUP, group);
	return NL_APPLY(nl, msg, err, "deleting the links of group %u", group);
}

int nl_link_set_name(struct nl *nl, int ifindex, const char *name, struct err *err)
{
	struct nl_msg *msg = nl_change(ifindex);

	nl_put_text(msg, IFLA_IFNAME, name, IFNAMSIZ);
	return NL_APPLY(nl, msg, err, "renaming link %d to '%s'", ifindex, name);
}

/* Without its NUL: an empty one removes the alias (net/core/dev.c). */
static void put_alias(struct nl_msg *msg, const char *alias)
{
	assert(strlen(alias) < LINK_ALIAS_SIZE);
	nl_put(msg, IFLA_IFALIAS, alias, strlen(alias));
}

int nl_link_set_alias(struct nl *nl, int ifindex, const char *alias, struct err *err)
{
	struct nl_msg *msg = nl_change(ifindex);

	put_alias(msg, alias);
	return NL_APPLY(nl, msg, err, "setting the alias of link %d", ifindex);
}

int nl_link_set_alias_and_group(
	struct nl *nl, int ifindex, const char *alias, uint32_t group, struct err *err)
{
	struct nl_msg *msg = nl_change(ifindex);

	put_alias(msg, alias);
	nl_put_u32(msg, IFLA_GROUP, group);
	return NL_APPLY(nl, msg, err, "setting alias and group of link %d", ifindex);
}

/* A link with reasons to be down cannot be set otherwise (do_set_proto_down(),
 * net/core/rtnetlink.c). */
static void put_no_reasons(struct nl_msg *msg)
{
	struct nlattr *reasons = nl_nest(msg, IFLA_PROTO_DOWN_REASON);

	nl_put_u32(msg, IFLA_PROTO_DOWN_REASON_MASK, UINT32_MAX);
	nl_put_u32(msg, IFLA_PROTO_DOWN_REASON_VALUE, 0);
	(void)nla_nest_end(msg, reasons);
}

int nl_link_set_number(struct nl *nl, int ifindex, enum link_number which, uint32_t value, struct err *err)
{
	struct nl_msg *msg = nl_change(ifindex);
	const uint8_t byte = (uint8_t)value;

	if (nl_numbers[which].is_byte)
		nl_put(msg, nl_numbers[which].attr, &byte, sizeof(byte));
	else
		nl_put_u32(msg, nl_numbers[which].attr, value);
	if (which == LINK_PROTO_DOWN)
		put_no_reasons(msg);
	return NL_APPLY(nl, msg, err,
		"setting %s of link %d to %u", nl_numbers[which].name, ifindex, value);
}

int nl_link_set_flags(struct nl *nl, int ifindex, unsigned flags, struct err *err)
{
	return NL_APPLY(nl, change_flags(ifindex, LINK_FLAGS, flags), err, "setting the flags of link %d to 0x%x", ifindex, flags);
}

int nl_link_set_addr_gen_mode(struct nl *nl, int ifindex, int mode, struct err *err)
{
	struct nl_msg *msg = nl_change(ifindex);
	const uint8_t value = (uint8_t)mode;
	struct nlattr *spec, *inet6;

	spec = nl_nest(msg, IFLA_AF_SPEC);
	inet6 = nl_nest(msg, AF_INET6);
	nl_put(msg, IFLA_INET6_ADDR_GEN_MODE, &value, sizeof(value));
	(void)nla_nest_end(msg, inet6);
	(void)nla_nest_end(msg, spec);
	return NL_APPLY(nl, msg, err, "setting addrgenmode of link %d to %d", ifindex, mode);
}

size_t nl_parse_mac(const char *mac, uint8_t out[static LINK_MAC_SIZE / 3])
{
	return parse_hex_pairs(mac, out, LINK_MAC_SIZE / 3);
}

[[nodiscard]] static int set_address(
	struct nl *nl, int ifindex, int attr, const char *what, const char *mac, struct err *err)
{
	uint8_t bytes[LINK_MAC_SIZE / 3];
	size_t len = nl_parse_mac(mac, bytes);
	struct nl_msg *msg;

	if (len == 0)
		return err_set(err, ERR_INVALID, "'%s' is not a link-layer address", mac);
	msg = nl_change(ifindex);
	nl_put(msg, attr, bytes, len);
	return NL_APPLY(nl, msg, err, "setting the %s of link %d to %s", what, ifindex, mac);
}

int nl_link_set_mac(struct nl *nl, int ifindex, const char *mac, struct err *err)
{
	return set_address(nl, ifindex, IFLA_ADDRESS, "address", mac, err);
}

int nl_link_set_broadcast(struct nl *nl, int ifindex, const char *mac, struct err *err)
{
	return set_address(nl, ifindex, IFLA_BROADCAST, "broadcast address", mac, err);
}

int nl_link_detach_xdp(struct nl *nl, int ifindex, enum link_xdp which, struct err *err)
{
	struct nl_msg *msg = nl_change(ifindex);
	struct nlattr *xdp = nl_nest(msg, IFLA_XDP);
	const int32_t no_program = -1;

	nl_put(msg, IFLA_XDP_FD, &no_program, sizeof(no_program));
	nl_put_u32(msg, IFLA_XDP_FLAGS, nl_xdp_modes[which].flag);
	(void)nla_nest_end(msg, xdp);
	return NL_APPLY(nl, msg, err,
		"detaching the %s XDP program of link %d", nl_xdp_modes[which].name, ifindex);
}

int nl_link_set_master(struct nl *nl, int ifindex, int master, struct err *err)
{
	struct nl_msg *msg = nl_change(ifindex);

	nl_put_u32(msg, IFLA_MASTER, (uint32_t)master);
	return NL_APPLY(nl, msg, err, "making link %d a port of link %d", ifindex, master);
}

int nl_link_set_up(struct nl *nl, int ifindex, bool up, struct err *err)
{
	return NL_APPLY(nl, change_flags(ifindex, IFF_UP, up ? IFF_UP : 0), err, "setting link %d %s", ifindex, up ? "up" : "down");
}

int nl_link_set_alias_and_up(struct nl *nl, int ifindex, const char *alias, struct err *err)
{
	struct nl_msg *msg = change_flags(ifindex, IFF_UP, IFF_UP);

	put_alias(msg, alias);
	return NL_APPLY(nl, msg, err, "setting link %d up", ifindex);
}

static struct nl_msg *change_altname(int type, int flags, int ifindex, const char *altname)
{
	struct nl_msg *msg = nl_link_request(type, flags, ifindex);
	struct nlattr *list = nl_nest(msg, IFLA_PROP_LIST);

	nl_put_text(msg, IFLA_ALT_IFNAME, altname, LINK_ALTNAME_SIZE);
	(void)nla_nest_end(msg, list);
	return msg;
}

int nl_link_add_altname(struct nl *nl, int ifindex, const char *altname, struct err *err)
{
	return NL_APPLY(nl, change_altname(RTM_NEWLINKPROP, NLM_F_CREATE | NLM_F_EXCL, ifindex, altname), err,
		"adding alternative name '%s' to link %d", altname, ifindex);
}

int nl_link_del_altname(struct nl *nl, int ifindex, const char *altname, struct err *err)
{
	return NL_APPLY(nl, change_altname(RTM_DELLINKPROP, 0, ifindex, altname), err,
		"removing alternative name '%s' of link %d", altname, ifindex);
}

static void put_move(struct nl_msg *msg, int netns_fd, const char *name)
{
	nl_put(msg, IFLA_NET_NS_FD, &netns_fd, sizeof(netns_fd));
	nl_put_text(msg, IFLA_IFNAME, name, IFNAMSIZ);
}

int nl_link_move(
	struct nl *nl, int ifindex, int netns_fd, const char *name, int want_ifindex, struct err *err)
{
	struct nl_msg *msg = nl_change(ifindex);

	put_move(msg, netns_fd, name);
	if (want_ifindex > 0)
		nl_put_u32(msg, IFLA_NEW_IFINDEX, (uint32_t)want_ifindex);
	return NL_APPLY(nl, msg, err, "moving link %d as '%s'", ifindex, name);
}

int nl_link_move_up(struct nl *nl, int ifindex, int netns_fd, const char *name, struct err *err)
{
	struct nl_msg *msg = change_flags(ifindex, IFF_UP, IFF_UP);

	put_move(msg, netns_fd, name);
	return NL_APPLY(nl, msg, err, "moving link %d as '%s'", ifindex, name);
}
