/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The manager's interface exists only while a child in its VLAN is prepared, so a manager without
 * allocations leaves nothing behind. Its group, which the kernel sets when it creates the link, shows
 * that it is ours.
 *
 * It must not connect the node to the VLAN. Its sysctls are the node's defaults, which may accept
 * router advertisements, and this process cannot write those of IPv6. A filter that drops frames would
 * take them from the children, too. So the filter only declares them to be for another host, which
 * ARP, IPv4 and IPv6 drop. macvlan decides that anew for each frame that it takes
 * (macvlan_handle_frame(), drivers/net/macvlan.c), and ipvlan for multicast
 * (ipvlan_process_multicast(), drivers/net/ipvlan/ipvlan_core.c). What ipvlan leaves of unicast meets
 * a link that answers no ARP request and has a reverse path filter. It still takes ARP replies, because
 * the answers to the ipvlans' probes arrive there (link_ask.c).
 *
 * A packet socket still receives such frames, and the node's network manager may run a DHCP client on
 * the link. A second filter therefore drops what the node itself sends there.
 */
#include "dmgr-macvlan/vlan_link.h"

#include <errno.h>
#include <linux/if_packet.h>
#include <linux/pkt_cls.h>
#include <string.h>

#include "common/netdev/links/nl_child.h"
#include "common/netdev/links/nl_filter.h"
#include "dmgr-macvlan/node_links.h"
#include "dmgr-macvlan/own_link.h"

#define GROUP_VLAN_LINKS 0x6e636c76 /* "nclv" */

bool vlan_link_is_own(const struct link_info *link)
{
	return link->vlan && link->numbers[LINK_GROUP] == GROUP_VLAN_LINKS;
}

const struct link_info *vlan_link_find(
	const struct link_list *links, int parent_ifindex, int vlan)
{
	LIST_FOR_EACH (const struct link_info, link, links)
		if (link->lower == (uint32_t)parent_ifindex && link->vlan == vlan &&
			!link->is_8021ad)
			return link;
	return NULL;
}

int vlan_link_get(
	struct nl *host, int parent_ifindex, int vlan, struct link_info *ret, struct err *err)
{
	cleanup_link_list struct link_list links = {};
	const struct link_info *link;

	if (nl_link_list_kind(host, "vlan", &links, err) < 0)
		return -1;
	link = vlan_link_find(&links, parent_ifindex, vlan);
	return link ? nl_link_get_by_index(host, link->ifindex, ret, err)
		    : err_set(err, ERR_NOT_FOUND, "it has no interface for VLAN %d", vlan);
}

/* --- the manager's own -------------------------------------------------------------------- */

/* In mode source the kernel does not take back the filter's verdict, in mode passthru a child changes the link below it, and
 * in the modes of layer 3 the node routes for the children. */
[[nodiscard]] static int check_mode(const struct child_state *s, struct err *err)
{
	if (!s->mode.set || !(s->mode.v == MODE_SOURCE || s->mode.v == MODE_PASSTHRU ||
				    s->mode.v > MODE_L2))
		return 0;
	return err_set(err, ERR_CONFLICT,
		"in mode %s the node must have an interface for VLAN %d",
		child_mode_names[s->mode.v], (int)s->vlan.v);
}

int vlan_link_check(struct nl *host, const struct link_list *links,
	const struct link_info *parent, const struct child_state *s, struct err *err)
{
	if (check_mode(s, err) < 0)
		return -1;
	return vlan_link_find(links, parent->ifindex, (int)s->vlan.v)
		       ? 0
		       : node_vlan_check(host, links, parent, (uint16_t)s->vlan.v, err);
}

/* A network manager that creates its interface again would fail if ours had taken the VLAN meanwhile. */
[[nodiscard]] static int create_vlan_link(struct macvlan *m, const struct link_info *parent,
	const struct child_state *s, struct err *err)
{
	cleanup_link_list struct link_list links = {};
	char name[IFNAMSIZ];
	const struct new_child child = {
		.kind = "vlan",
		.name = name,
		.parent = parent->ifindex,
		.netns_fd = -1,
		.group = GROUP_VLAN_LINKS,
		.vlan = (uint16_t)s->vlan.v,
	};

	if (s->on_node_vlan.v)
		return err_set(err, ERR_CONFLICT, "the node's interface for VLAN %u has gone",
			child.vlan);
	if (node_vlans_read(&m->host.nl, &links, err) < 0 ||
		vlan_link_check(&m->host.nl, &links, parent, s, err) < 0)
		return -1;
	(void)snprintf(name, sizeof(name), "ncv%x.%u", (unsigned)parent->ifindex & 0xfffffffu,
		child.vlan & 0xfffu);
	m->host.is_changed = true; /* the next inventory deletes it if the child is refused */
	if (nl_child_add(&m->host.nl, &child, err) == 0)
		return 0;
	if (err->sys == EOPNOTSUPP && strstr(err->message, "Unknown device type"))
		return err_set(err, ERR_INVALID,
			"the node's kernel has no vlan: run 'modprobe 8021q'");
	if (err->sys == EEXIST)
		return err_set(err, ERR_CONFLICT,
			"VLAN %u exists already in another namespace, or the name '%s' is taken",
			child.vlan, name);
	return -1;
}

[[nodiscard]] static int filter_received(
	struct nl *host, int ifindex, enum child_type type, struct err *err)
{
	static const struct sock_filter all[] = {BPF_STMT(BPF_RET | BPF_K, UINT32_MAX)};
	static const struct sock_filter multicast[] = {
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, offsetof(struct ethhdr, h_dest)),
		BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, 0x01, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};

	return type == CHILD_IPVLAN
		       ? nl_filter_disown(host, ifindex, multicast, ARRAY_SIZE(multicast), err)
		       : nl_filter_disown(host, ifindex, all, ARRAY_SIZE(all), err);
}

/* Drops frames from the VLAN interface's own MAC address. Only the node sends these, because each macvlan has another one. */
[[nodiscard]] static int filter_sent_beside_macvlans(
	struct nl *host, const struct link_info *link, struct err *err)
{
	uint8_t mac[LINK_MAC_SIZE / 3] = {};

	(void)nl_parse_mac(link->mac, mac);
	const uint32_t head = (uint32_t)mac[0] << 24 | (uint32_t)mac[1] << 16 |
			      (uint32_t)mac[2] << 8 | mac[3];
	const struct sock_filter program[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct ethhdr, h_source)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, head, 0, 3),
		BPF_STMT(BPF_LD | BPF_H | BPF_ABS, offsetof(struct ethhdr, h_source) + 4),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (uint32_t)mac[4] << 8 | mac[5], 0, 1),
		BPF_STMT(BPF_RET | BPF_K, TC_ACT_SHOT),
		BPF_STMT(BPF_RET | BPF_K, (uint32_t)TC_ACT_UNSPEC),
	};

	return nl_filter_sent(host, link->ifindex, program, ARRAY_SIZE(program), err);
}

/* Drops the node's multicast and broadcast frames, so that it finds no DHCP server and no router. The children
 * have the same MAC address as the node, so the filter looks at the packet type: the node's frames have
 * PACKET_HOST, and ipvlan_process_multicast() gives those of a child another type. */
[[nodiscard]] static int filter_sent_beside_ipvlans(
	struct nl *host, int ifindex, struct err *err)
{
	static const struct sock_filter program[] = {
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, offsetof(struct ethhdr, h_dest)),
		BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, 0x01, 0, 3),
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)(SKF_AD_OFF + SKF_AD_PKTTYPE)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, PACKET_HOST, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, TC_ACT_SHOT),
		BPF_STMT(BPF_RET | BPF_K, (uint32_t)TC_ACT_UNSPEC),
	};

	return nl_filter_sent(host, ifindex, program, ARRAY_SIZE(program), err);
}

[[nodiscard]] static int set_filters(
	struct nl *host, const struct link_info *link, enum child_type type, struct err *err)
{
	if (filter_received(host, link->ifindex, type, err) < 0)
		return -1;
	return type == CHILD_IPVLAN ? filter_sent_beside_ipvlans(host, link->ifindex, err)
				    : filter_sent_beside_macvlans(host, link, err);
}

/* Fixes the VLAN interface's MAC address, which otherwise follows the parent's. After such a change, the node's DHCP
 * requests would pass until the filter is renewed. An ipvlan needs the parent's MAC address, and its filter ignores it. */
[[nodiscard]] static int keep_mac(
	struct nl *host, const struct link_info *link, enum child_type type, struct err *err)
{
	return type == CHILD_IPVLAN ? 0 : nl_link_set_mac(host, link->ifindex, link->mac, err);
}

/* Below macvlans, NOARP is set last and shows that the settings before it are made. Below ipvlans, NOARP would drop the ARP
 * replies. Making a setting again would cause a report of the link, and so another inventory. */
static bool has_settings(const struct link_info *link, enum child_type type)
{
	if (link->flags & IFF_NOARP)
		return type != CHILD_IPVLAN;
	return type == CHILD_IPVLAN && link->filters_ipv4 &&
	       (link->addr_gen_mode < 0 || link->addr_gen_mode == IN6_ADDR_GEN_MODE_NONE);
}

/* The link goes down and up with its parent. */
[[nodiscard]] static int complete_vlan_link(struct nl *host, const struct link_info *parent,
	struct link_info *link, enum child_type type, struct err *err)
{
	const unsigned no_arp = type == CHILD_IPVLAN ? 0 : IFF_NOARP;

	if (set_filters(host, link, type, err) < 0 ||
		own_link_raise_mtu(host, parent, link, err) < 0)
		return -1;
	if (!has_settings(link, type) &&
		((link->addr_gen_mode >= 0 && nl_link_set_addr_gen_mode(host, link->ifindex,
						      IN6_ADDR_GEN_MODE_NONE, err) < 0) ||
			nl_filter_ipv4(host, link->ifindex, err) < 0 ||
			keep_mac(host, link, type, err) < 0 ||
			nl_link_set_flags(host, link->ifindex,
				(link->flags & LINK_FLAGS & ~(unsigned)IFF_NOARP) | no_arp,
				err) < 0))
		return -1;
	return link->up || !parent->up ? 0 : nl_link_set_up(host, link->ifindex, true, err);
}

int vlan_link_try(struct nl *nl, const struct link_info *parent, const char *name,
	enum child_type type, struct err *err)
{
	cleanup_link_info struct link_info link = {};

	return nl_link_get(nl, name, &link, err) < 0
		       ? -1
		       : complete_vlan_link(nl, parent, &link, type, err);
}

int vlan_link_open(struct macvlan *m, const struct link_info *parent,
	const struct child_state *s, struct link_info *ret, struct err *err)
{
	cleanup_link_info struct link_info link = {};
	struct nl *host = &m->host.nl;
	const int vlan = (int)s->vlan.v;

	if (vlan_link_get(host, parent->ifindex, vlan, &link, err) < 0 &&
		(err->kind != ERR_NOT_FOUND || create_vlan_link(m, parent, s, err) < 0 ||
			vlan_link_get(host, parent->ifindex, vlan, &link, err) < 0))
		return -1;
	if (vlan_link_is_own(&link) &&
		(check_mode(s, err) < 0 ||
			complete_vlan_link(host, parent, &link, s->type.v, err) < 0))
		return -1;
	return nl_link_get_by_index(host, link.ifindex, ret, err);
}

/* The parent of a child in a pod may have been renamed. */
static struct child *find_user(
	struct macvlan *m, const struct link_info *parent, const struct link_info *link)
{
	LIST_FOR_EACH (struct child, c, &m->children)
		if (c->is_on_vlan && c->vlan == link->vlan &&
			(c->parent_ifindex == link->ifindex ||
				strcmp(c->parent, parent->name) == 0 ||
				strlist_has(&parent->altnames, c->parent)))
			return c;
	return NULL;
}

[[nodiscard]] static int tidy_vlan_link(
	struct macvlan *m, struct link_info *link, struct err *err)
{
	cleanup_link_info struct link_info parent = {};
	struct child *user;

	if (link->lower &&
		nl_link_get_by_index(&m->host.nl, (int)link->lower, &parent, err) < 0)
		return -1;
	user = find_user(m, &parent, link);
	if (!user)
		return nl_link_del(&m->host.nl, link->ifindex, err);
	if (!parent.up || (link->up && link->numbers[LINK_MTU] >= parent.numbers[LINK_MTU] &&
				  strcmp(user->filtered_mac, link->mac) == 0))
		return 0;
	if (complete_vlan_link(&m->host.nl, &parent, link, user->type, err) < 0)
		return -1;
	(void)snprintf(user->filtered_mac, sizeof(user->filtered_mac), "%.17s", link->mac);
	return 0;
}

/* Its children in pods go with a link, so none is deleted before statd has named them. */
int vlan_links_tidy(struct macvlan *m, struct err *err)
{
	cleanup_link_list struct link_list links = {};

	if (m->is_restored && nl_link_list_kind(&m->host.nl, "vlan", &links, err) < 0)
		return -1;
	LIST_FOR_EACH (struct link_info, link, &links)
		if (vlan_link_is_own(link) && tidy_vlan_link(m, link, err) < 0 &&
			err->kind != ERR_NOT_FOUND)
			return err_wrap(err, "VLAN interface %s", link->name);
	return 0;
}
