/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Links as the kernel shows them over rtnetlink.
 *
 * Messages are read here rather than through libnl-route's link objects, which know nothing of
 * alternative names and turn every errno into one of a few codes of their own.
 */
#include <arpa/inet.h>
#include <assert.h>
#include <linux/if_bridge.h>
#include <linux/if_link.h>
#include <linux/ip.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <netlink/errno.h>
#include <string.h>

#include "common/netdev/netlink/nl_internal.h"

/* IFLA_GSO_IPV4_MAX_SIZE and its like, of Linux 6.3 (linux/if_link.h) */
#define ATTR_GSO_IPV4_MAX_SIZE 63
#define ATTR_GRO_IPV4_MAX_SIZE 64
#define ATTR_NETNS_IMMUTABLE   67 /* of Linux 6.15 */
#define ATTR_MAX               ATTR_NETNS_IMMUTABLE
static_assert(ATTR_MAX >= IFLA_AF_SPEC && ATTR_MAX >= IFLA_GRO_MAX_SIZE, "one table for all");

void link_info_fini(struct link_info *link)
{
	strlist_fini(&link->altnames);
}

void link_list_fini(struct link_list *list)
{
	for (size_t i = 0; i < list->n; i++)
		link_info_fini(&list->v[i]);
	free(list->v);
	*list = (struct link_list){};
}

/* --- one link ----------------------------------------------------------------------------- */

static void copy_text(char *to, size_t size, const struct nlattr *attr)
{
	if (attr)
		(void)nla_strlcpy(to, attr, size);
}

void nl_format_mac(char out[static LINK_MAC_SIZE], const struct nlattr *attr)
{
	static const char digits[] = "0123456789abcdef";
	const uint8_t *bytes;
	size_t len;

	if (!attr)
		return;
	bytes = nla_data(attr);
	len = MIN((size_t)nla_len(attr), (size_t)LINK_MAC_SIZE / 3);
	/* with snprintf() this is most of the time that reading a link takes */
	for (size_t i = 0; i < len; i++) {
		*out++ = digits[bytes[i] >> 4];
		*out++ = digits[bytes[i] & 0xf];
		*out++ = i + 1 < len ? ':' : '\0';
	}
}

static void read_switch_id(char out[static LINK_SWITCH_SIZE], const struct nlattr *attr)
{
	const uint8_t *bytes = attr ? nla_data(attr) : NULL;
	const int len = attr ? MIN(nla_len(attr), (LINK_SWITCH_SIZE - 1) / 2) : 0;

	for (int i = 0; i < len; i++)
		(void)snprintf(out + 2 * i, 3, "%02x", bytes[i]);
}

/* An attribute of IFLA_INFO_DATA with one or two bytes; 0 if there is none. */
static uint16_t read_short(const struct nlattr *data, int type)
{
	const struct nlattr *attr = nl_find_in(data, type);

	return attr && nla_len(attr) >= (int)sizeof(uint16_t) ? nla_get_u16(attr) : nl_u8_or_0(attr);
}

static enum port_block read_port_block(const struct nlattr *linkinfo)
{
	const struct nlattr *kind = nl_find_in(linkinfo, IFLA_INFO_SLAVE_KIND);
	const struct nlattr *data = nl_find_in(linkinfo, IFLA_INFO_SLAVE_DATA);
	uint8_t state;

	if (!kind || nla_strcmp(kind, "bridge") != 0)
		return PORT_NOT_BLOCKED;
	state = nl_u8_or_0(nl_find_in(data, IFLA_BRPORT_STATE));
	if (state == BR_STATE_DISABLED)
		return PORT_DISABLED;
	return state == BR_STATE_FORWARDING ? PORT_NOT_BLOCKED : PORT_BLOCKED_BY_STP;
}

static void read_kind(struct link_info *ret, const struct nlattr *linkinfo)
{
	const struct nlattr *data = nl_find_in(linkinfo, IFLA_INFO_DATA);

	copy_text(ret->kind, sizeof(ret->kind), nl_find_in(linkinfo, IFLA_INFO_KIND));
	if (strcmp(ret->kind, "vlan") == 0) {
		ret->vlan = read_short(data, IFLA_VLAN_ID);
		ret->is_8021ad = read_short(data, IFLA_VLAN_PROTOCOL) == htons(ETH_P_8021AD);
	} else if (strcmp(ret->kind, "bridge") == 0) {
		ret->filters_vlans = read_short(data, IFLA_BR_VLAN_FILTERING);
		ret->is_8021ad = read_short(data, IFLA_BR_VLAN_PROTOCOL) == htons(ETH_P_8021AD);
	} else if (strcmp(ret->kind, "ipvlan") == 0 || strcmp(ret->kind, "ipvtap") == 0) {
		ret->ipvlan_mode = read_short(data, IFLA_IPVLAN_MODE);
		ret->ipvlan_flags = read_short(data, IFLA_IPVLAN_FLAGS);
	} else if (strcmp(ret->kind, LINK_KIND_VRF) == 0) {
		ret->vrf_table = nl_u32_or_0(nl_find_in(data, IFLA_VRF_TABLE));
	} else if (strcmp(ret->kind, LINK_KIND_NETKIT) == 0) {
		ret->is_single_netkit = nl_u32_or_0(nl_find_in(data, ATTR_NETKIT_PAIRING)) == NETKIT_PAIRING_SINGLE;
	} else if (strcmp(ret->kind, "vxlan") == 0) { /* it has no IFLA_LINK */
		ret->lower = nl_u32_or_0(nl_find_in(data, IFLA_VXLAN_LINK));
	}
}

void nl_read_altnames(struct strlist *out, const struct nlattr *list)
{
	char altname[LINK_ALTNAME_SIZE];
	struct nlattr *attr;
	int left;

	if (!list)
		return;
	nla_for_each_nested(attr, list, left) if (nla_type(attr) == IFLA_ALT_IFNAME)
	{
		copy_text(altname, sizeof(altname), attr);
		strlist_add(out, altname);
	}
}

const struct nl_number nl_numbers[LINK_NUMBER_MAX] = {
	[LINK_MTU] = {"mtu", IFLA_MTU, false},
	[LINK_TX_QUEUE_LEN] = {"txqlen", IFLA_TXQLEN, false},
	[LINK_GROUP] = {"group", IFLA_GROUP, false},
	[LINK_GSO_MAX_SIZE] = {"gso_max_size", IFLA_GSO_MAX_SIZE, false},
	[LINK_GSO_MAX_SEGS] = {"gso_max_segs", IFLA_GSO_MAX_SEGS, false},
	[LINK_GRO_MAX_SIZE] = {"gro_max_size", IFLA_GRO_MAX_SIZE, false},
	[LINK_GSO_IPV4_MAX_SIZE] = {"gso_ipv4_max_size", ATTR_GSO_IPV4_MAX_SIZE, false},
	[LINK_GRO_IPV4_MAX_SIZE] = {"gro_ipv4_max_size", ATTR_GRO_IPV4_MAX_SIZE, false},
	[LINK_MODE] = {"mode", IFLA_LINKMODE, true},
	[LINK_PROTO_DOWN] = {"protodown", IFLA_PROTO_DOWN, true},
};

const char *link_number_name(enum link_number which)
{
	return nl_numbers[which].name;
}

static void read_numbers(struct link_info *ret, struct nlattr **attrs)
{
	for (int i = 0; i < LINK_NUMBER_MAX; i++) {
		const struct nlattr *attr = attrs[nl_numbers[i].attr];

		if (!attr || nla_len(attr) < (nl_numbers[i].is_byte ? 1 : 4))
			continue;
		ret->numbers[i] = nl_numbers[i].is_byte ? nla_get_u8(attr) : nla_get_u32(attr);
		ret->known |= 1u << i;
	}
}

const struct nl_xdp_mode nl_xdp_modes[LINK_XDP_MAX] = {
	[LINK_XDP_GENERIC] = {"generic", IFLA_XDP_SKB_PROG_ID, XDP_FLAGS_SKB_MODE},
	[LINK_XDP_DRIVER] = {"driver", IFLA_XDP_DRV_PROG_ID, XDP_FLAGS_DRV_MODE},
	[LINK_XDP_OFFLOAD] = {"offloaded", IFLA_XDP_HW_PROG_ID, XDP_FLAGS_HW_MODE},
};

static int read_addr_gen_mode(const struct nlattr *spec)
{
	const struct nlattr *mode = nl_find_in(nl_find_in(spec, AF_INET6), IFLA_INET6_ADDR_GEN_MODE);

	return mode && nla_len(mode) >= 1 ? nla_get_u8(mode) : -1;
}

/* The kernel reports these settings as an array, which begins with the number 1. */
static bool read_filters_ipv4(const struct nlattr *spec)
{
	const struct nlattr *settings = nl_find_in(nl_find_in(spec, AF_INET), IFLA_INET_CONF);
	uint32_t values[IPV4_DEVCONF_ARP_IGNORE] = {};

	(void)nla_memcpy(values, settings, sizeof(values));
	return values[IPV4_DEVCONF_RP_FILTER - 1] && values[IPV4_DEVCONF_ARP_IGNORE - 1] == ARP_IGNORE_ALL;
}

static int read_link(struct nl_msg *msg, struct link_info *ret)
{
	struct nlattr *attrs[ATTR_MAX + 1];
	const struct ifinfomsg *body = nlmsg_data(nlmsg_hdr(msg));

	*ret = (struct link_info){};
	if (nlmsg_hdr(msg)->nlmsg_type != RTM_NEWLINK ||
		nlmsg_parse(nlmsg_hdr(msg), sizeof(*body), attrs, ATTR_MAX, NULL) < 0)
		return -1;
	ret->ifindex = body->ifi_index;
	ret->flags = body->ifi_flags;
	ret->up = body->ifi_flags & IFF_UP;
	copy_text(ret->name, sizeof(ret->name), attrs[IFLA_IFNAME]);
	copy_text(ret->alias, sizeof(ret->alias), attrs[IFLA_IFALIAS]);
	copy_text(ret->parent, sizeof(ret->parent), attrs[IFLA_PARENT_DEV_NAME]);
	read_kind(ret, attrs[IFLA_LINKINFO]);
	ret->port_block = read_port_block(attrs[IFLA_LINKINFO]);
	nl_format_mac(ret->mac, attrs[IFLA_ADDRESS]);
	nl_format_mac(ret->broadcast, attrs[IFLA_BROADCAST]);
	for (int i = 0; i < LINK_XDP_MAX; i++)
		ret->xdp[i] = nl_u32_or_0(nl_find_in(attrs[IFLA_XDP], nl_xdp_modes[i].id_attr));
	read_numbers(ret, attrs);
	ret->max_mtu = nl_u32_or_0(attrs[IFLA_MAX_MTU]);
	ret->master = nl_u32_or_0(attrs[IFLA_MASTER]);
	if (attrs[IFLA_LINK_NETNSID]) {
		ret->lower = 0;
		ret->far_lower = nl_u32_or_0(attrs[IFLA_LINK]);
	} else if (attrs[IFLA_LINK]) {
		ret->lower = nl_u32_or_0(attrs[IFLA_LINK]);
	}
	ret->far_netns_id = (int)nl_u32_or_0(attrs[IFLA_LINK_NETNSID]);
	ret->is_immovable = nl_u8_or_0(attrs[ATTR_NETNS_IMMUTABLE]);
	ret->rx_queues = nl_u32_or_0(attrs[IFLA_NUM_RX_QUEUES]);
	ret->tx_queues = nl_u32_or_0(attrs[IFLA_NUM_TX_QUEUES]);
	read_switch_id(ret->switch_id, attrs[IFLA_PHYS_SWITCH_ID]);
	copy_text(ret->port_name, sizeof(ret->port_name), attrs[IFLA_PHYS_PORT_NAME]);
	ret->addr_gen_mode = read_addr_gen_mode(attrs[IFLA_AF_SPEC]);
	ret->filters_ipv4 = read_filters_ipv4(attrs[IFLA_AF_SPEC]);
	nl_read_altnames(&ret->altnames, attrs[IFLA_PROP_LIST]);
	return 0;
}

/* --- lookup ------------------------------------------------------------------------------- */

/* Of the links that an answer brings, the first max that match. */
struct harvest {
	struct link_list links;
	size_t max, allocated;
	bool (*match)(const void *ctx, const struct link_info *link); /* NULL: any */
	const void *match_ctx;
	struct rtnl_link_stats64 *stats; /* of the last of them; NULL: they are not asked for */
};

/* The struct has grown with the kernel's versions. */
static void read_stats(struct nl_msg *msg, struct rtnl_link_stats64 *ret)
{
	const struct nlattr *attr = nlmsg_find_attr(nlmsg_hdr(msg), sizeof(struct ifinfomsg), IFLA_STATS64);

	if (attr)
		memcpy(ret, nla_data(attr), MIN((size_t)nla_len(attr), sizeof(*ret)));
}

static int on_link(struct nl_msg *msg, void *arg)
{
	struct link_info link;
	struct harvest *h = arg;

	if (h->links.n == h->max || read_link(msg, &link) < 0)
		return NL_OK;
	if (h->match && !h->match(h->match_ctx, &link)) {
		link_info_fini(&link);
		return NL_OK;
	}
	if (h->stats)
		read_stats(msg, h->stats);
	h->links.v = h->max == 1 ? xcalloc(1, sizeof(link))
				 : array_grown(h->links.v, h->links.n, &h->allocated, sizeof(link));
	h->links.v[h->links.n++] = link;
	return NL_OK;
}

/* Moves the only link of a list out of it. */
static struct link_info take_link(struct link_list *list)
{
	struct link_info link = list->v[0];

	assert(list->n == 1);
	list->n = 0;
	link_list_fini(list);
	return link;
}

/* Takes msg, which says of which link. */
[[nodiscard]] static int get_link(struct nl *nl, struct nl_msg *msg, struct link_info *ret, struct rtnl_link_stats64 *stats,
	struct err *err)
{
	struct harvest h = {.max = 1, .stats = stats};
	int rc;

	*ret = (struct link_info){};
	nl_put_u32(msg, IFLA_EXT_MASK, stats ? 0 : RTEXT_FILTER_SKIP_STATS);
	nl_put_netns(nl, msg, IFLA_TARGET_NETNSID);
	rc = nl_ask(nl, msg, on_link, &h, err);
	if (rc == 0 && h.links.n == 1) {
		*ret = take_link(&h.links);
		return 0;
	}
	link_list_fini(&h.links);
	return rc < 0 ? -1 : err_set(err, ERR_INTERNAL, "no answer");
}

int nl_link_get(struct nl *nl, const char *name, struct link_info *ret, struct err *err)
{
	struct nl_msg *msg = nl_link_request(RTM_GETLINK, 0, 0);

	/* by either attribute a link is found under any of its names */
	if (strlen(name) < IFNAMSIZ)
		nl_put_text(msg, IFLA_IFNAME, name, IFNAMSIZ);
	else
		nl_put_text(msg, IFLA_ALT_IFNAME, name, LINK_ALTNAME_SIZE);
	if (get_link(nl, msg, ret, NULL, err) < 0)
		return err_wrap(err, "looking up link '%s'", name);
	return 0;
}

int nl_link_get_by_index(struct nl *nl, int ifindex, struct link_info *ret, struct err *err)
{
	struct nl_msg *msg = nl_link_request(RTM_GETLINK, 0, ifindex);

	if (get_link(nl, msg, ret, NULL, err) < 0)
		return err_wrap(err, "looking up link %d", ifindex);
	return 0;
}

int nl_link_count(struct nl *nl, int ifindex, struct link_info *ret, struct rtnl_link_stats64 *ret_stats,
	struct err *err)
{
	*ret_stats = (struct rtnl_link_stats64){};
	if (get_link(nl, nl_link_request(RTM_GETLINK, 0, ifindex), ret, ret_stats, err) < 0)
		return err_wrap(err, "reading the counters of link %d", ifindex);
	return 0;
}

/* As nl_talk(), and -NLE_DUMP_INTR when links changed meanwhile and one may have been missed. */
[[nodiscard]] static int dump(struct nl *nl, const char *kind, struct nl_answer *a, struct err *err)
{
	cleanup_nl_msg struct nl_msg *msg = nl_link_request(RTM_GETLINK, NLM_F_DUMP, 0);

	nl_put_u32(msg, IFLA_EXT_MASK, RTEXT_FILTER_SKIP_STATS);
	nl_put_netns(nl, msg, IFLA_TARGET_NETNSID);
	if (kind) {
		struct nlattr *info = nl_nest(msg, IFLA_LINKINFO);

		nl_put_text(msg, IFLA_INFO_KIND, kind, LINK_KIND_SIZE);
		(void)nla_nest_end(msg, info);
	}
	return nl_talk(nl, msg, a, err);
}

/* The first max links that match, into *ret. kind is NULL, or that of all links that can match. */
[[nodiscard]] static int list(struct nl *nl, const char *kind, size_t max,
	bool (*match)(const void *ctx, const struct link_info *link), const void *ctx, struct link_list *ret, struct err *err)
{
	const int tries = nl->is_pods ? NL_POD_DUMP_TRIES : NL_DUMP_TRIES;
	const uint64_t end_ms = nl->is_pods ? now_ms() + NL_POD_DUMP_MS : 0;

	for (int i = 0; i < tries; i++) {
		struct harvest h = {.max = max, .match = match, .match_ctx = ctx};
		struct nl_answer a = {.on_message = on_link, .ctx = &h, .end_ms = end_ms};
		int rc = dump(nl, kind, &a, err);

		if (rc == 0 || (rc == -NLE_DUMP_INTR && h.links.n == max)) {
			*ret = h.links;
			return 0;
		}
		link_list_fini(&h.links);
		if (rc != -NLE_DUMP_INTR)
			return err_wrap(err, "listing links");
	}
	return err_set(err, ERR_BUSY, "listing links: they changed during each of %d tries", tries);
}

int nl_link_find(struct nl *nl, bool (*match)(const void *ctx, const struct link_info *link),
	const void *ctx, struct link_info *ret, struct err *err)
{
	struct link_list found = {};

	*ret = (struct link_info){};
	if (list(nl, NULL, 1, match, ctx, &found, err) < 0)
		return -1;
	if (found.n == 0)
		return err_set(err, ERR_NOT_FOUND, "no such link");
	*ret = take_link(&found);
	return 0;
}

int nl_link_find_all(struct nl *nl, bool (*match)(const void *ctx, const struct link_info *link),
	const void *ctx, struct link_list *ret, struct err *err)
{
	return list(nl, NULL, SIZE_MAX, match, ctx, ret, err);
}

bool link_is_port_of(const void *master, const struct link_info *link)
{
	return link->master == (uint32_t)((const struct link_info *)master)->ifindex;
}

/* The kernel lists all links if the module of the kind is not loaded. */
static bool has_kind(const void *kind, const struct link_info *link)
{
	return strcmp(link->kind, kind) == 0;
}

int nl_link_list_kind(struct nl *nl, const char *kind, struct link_list *ret, struct err *err)
{
	return list(nl, kind, SIZE_MAX, has_kind, kind, ret, err);
}

static bool has_mac(const void *mac, const struct link_info *link)
{
	return strcasecmp(link->mac, mac) == 0;
}

bool nl_has_link_with_mac(struct nl *nl, const char *mac)
{
	cleanup_link_info struct link_info link = {};
	struct err none;

	return nl_link_find(nl, has_mac, mac, &link, &none) == 0;
}
