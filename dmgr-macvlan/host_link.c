/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The link has no address and takes no part in ARP or neighbor discovery, so other hosts never
 * learn its MAC address. Its sysctls are the node's defaults, which may accept router
 * advertisements, and a network manager may start DHCP on it. A filter therefore lets only unicast
 * IP pass, in both directions.
 *
 * The group, which the kernel sets when it creates the link, shows that the link is ours. A
 * network manager may set it up at any time. So NOARP, which is set after the filter, shows that the
 * link is complete.
 */
#include "dmgr-macvlan/host_link.h"

#include <linux/pkt_cls.h>
#include <netinet/ip6.h>
#include <string.h>

#include "common/base/siphash.h"
#include "common/netdev/links/nl_child.h"
#include "common/netdev/links/nl_filter.h"
#include "dmgr-macvlan/own_link.h"

#define GROUP_HOST_LINKS 0x6e636c68 /* "nclh" */

/* Router advertisements and redirects must have a link-local source: RFC 4861, 6.1.2 and 8.1. A
 * program that reads beyond the end of a frame returns TC_ACT_OK; IP drops such a frame. */
static const struct sock_filter only_unicast_ip[] = {
	BPF_STMT(BPF_LD | BPF_B | BPF_ABS, offsetof(struct ethhdr, h_dest)),
	BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, 0x01, 7, 0), /* multicast or broadcast */
	BPF_STMT(BPF_LD | BPF_H | BPF_ABS, offsetof(struct ethhdr, h_proto)),
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ETH_P_IP, 4, 0),
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ETH_P_IPV6, 0, 4),
	BPF_STMT(BPF_LD | BPF_H | BPF_ABS, ETH_HLEN + offsetof(struct ip6_hdr, ip6_src)),
	BPF_STMT(BPF_ALU | BPF_AND | BPF_K, 0xffc0),
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0xfe80, 1, 0),
	BPF_STMT(BPF_RET | BPF_K, TC_ACT_OK),
	BPF_STMT(BPF_RET | BPF_K, TC_ACT_SHOT),
};

void host_link_name(int parent_ifindex, char out[static IFNAMSIZ])
{
	(void)snprintf(out, IFNAMSIZ, "nchost%x", (unsigned)parent_ifindex);
}

static bool is_host_link(const struct link_info *link)
{
	return link->numbers[LINK_GROUP] == GROUP_HOST_LINKS &&
	       str_equal(link->kind, "macvlan");
}

int host_link_get(struct nl *host, int parent_ifindex, struct link_info *ret, struct err *err)
{
	char name[IFNAMSIZ];

	host_link_name(parent_ifindex, name);
	if (nl_link_get(host, name, ret, err) < 0)
		return -1;
	if (!is_host_link(ret))
		return err_set(
			err, ERR_CONFLICT, "another program has made the interface '%s'", name);
	return 0;
}

/* Running pods know the MAC address, so a link that is created again gets the same. The index is
 * in it because VLAN interfaces have the address of their adapter. */
[[nodiscard]] static int create_host_link(
	struct nl *host, const struct link_info *parent, struct err *err)
{
	static const uint8_t key[SIPHASH_KEY_SIZE] = {};
	cleanup_free char *seed = xasprintf("%s %d", parent->mac, parent->ifindex);
	const uint64_t hash = siphash24(key, seed, strlen(seed));
	char name[IFNAMSIZ], mac[VF_MAC_SIZE];
	const struct new_child child = {
		.kind = "macvlan",
		.name = name,
		.mac = mac,
		.parent = parent->ifindex,
		.netns_fd = -1,
		.group = GROUP_HOST_LINKS,
		.mode = MACVLAN_MODE_BRIDGE,
		.sources = &(const struct strlist){},
	};

	host_link_name(parent->ifindex, name);
	(void)snprintf(mac, sizeof(mac), "02:%02x:%02x:%02x:%02x:%02x", (uint8_t)(hash >> 32),
		(uint8_t)(hash >> 24), (uint8_t)(hash >> 16), (uint8_t)(hash >> 8),
		(uint8_t)hash);
	return nl_child_add(host, &child, err);
}

[[nodiscard]] static int set_filter(
	struct nl *host, const struct link_info *link, struct err *err)
{
	const uint16_t n = ARRAY_SIZE(only_unicast_ip);

	if (nl_filter_received(host, link->ifindex, only_unicast_ip, n, err) < 0)
		return -1;
	return nl_filter_sent(host, link->ifindex, only_unicast_ip, n, err);
}

[[nodiscard]] static int complete_host_link(
	struct nl *host, const struct link_info *link, struct err *err)
{
	const bool has_ipv6 = link->addr_gen_mode >= 0;

	if ((has_ipv6 && nl_link_set_addr_gen_mode(
				 host, link->ifindex, IN6_ADDR_GEN_MODE_NONE, err) < 0) ||
		set_filter(host, link, err) < 0 ||
		nl_link_set_flags(host, link->ifindex, IFF_NOARP, err) < 0)
		return -1;
	return nl_link_set_up(host, link->ifindex, true, err);
}

int host_link_open(struct nl *host, const struct link_info *parent, bool renews_filter,
	struct link_info *ret, struct err *err)
{
	if (host_link_get(host, parent->ifindex, ret, err) < 0 &&
		(err->kind != ERR_NOT_FOUND || create_host_link(host, parent, err) < 0 ||
			host_link_get(host, parent->ifindex, ret, err) < 0))
		return -1;
	if (own_link_raise_mtu(host, parent, ret, err) < 0)
		return -1;
	if (!ret->up || !(ret->flags & IFF_NOARP))
		return complete_host_link(host, ret, err);
	return renews_filter ? set_filter(host, ret, err) : 0;
}

int host_links_delete_others(struct nl *host, const struct strlist *names, struct err *err)
{
	cleanup_link_list struct link_list links = {};

	if (nl_link_list_kind(host, "macvlan", &links, err) < 0)
		return -1;
	for (size_t i = 0; i < links.n; i++)
		if (is_host_link(&links.v[i]) && !strlist_has(names, links.v[i].name) &&
			nl_link_del(host, links.v[i].ifindex, err) < 0 &&
			err->kind != ERR_NOT_FOUND)
			return -1;
	return 0;
}
