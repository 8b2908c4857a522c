/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The kernel accepts two kinds of children that harm other links of the parent:
 *
 * - A new ipvlan interface gives its mode and flag to all others, and they keep them when it is
 *   deleted (ipvlan_link_new(), drivers/net/ipvlan/ipvlan_main.c).
 * - A VLAN interface gets the frames of its VLAN before a macvlan or ipvlan does, so a VLAN on top
 *   of one of these gets none (__netif_receive_skb_core(), net/core/dev.c).
 */
#include "dmgr-macvlan/node_links.h"

#include <string.h>

#include "common/manager/node/segment.h"
#include "common/netdev/links/nl_far_child.h"

#define FAR_SEARCH_MS 200 /* enough for thousands of namespaces; a call has 1.5 s */

/* --- ipvlan ------------------------------------------------------------------------------- */

static bool is_ipvlan(const struct link_info *link)
{
	return str_equal(link->kind, "ipvlan") || str_equal(link->kind, "ipvtap");
}

static struct node_ipvlan ipvlan_of(const struct link_info *link, bool is_far)
{
	struct node_ipvlan ipvlan = {
		.is_far = is_far,
		.mode = link->ipvlan_mode == IPVLAN_MODE_L2   ? MODE_L2
			: link->ipvlan_mode == IPVLAN_MODE_L3 ? MODE_L3
							      : MODE_L3S,
		.flag = link->ipvlan_flags & IPVLAN_F_PRIVATE ? IPVLAN_PRIVATE
			: link->ipvlan_flags & IPVLAN_F_VEPA  ? IPVLAN_VEPA
							      : IPVLAN_BRIDGE,
	};

	memcpy(ipvlan.name, link->name, sizeof(ipvlan.name));
	str_sanitize(ipvlan.name);
	return ipvlan;
}

static bool is_like(const struct node_ipvlan *other, const struct child_state *child)
{
	return other->mode == child->mode.v && other->flag == child->flag.v;
}

static bool is_ipvlan_on(const void *parent, const struct link_info *link)
{
	return is_ipvlan(link) &&
	       link->lower == (uint32_t)((const struct link_info *)parent)->ifindex;
}

struct ipvlan_search {
	const struct link_info *parent;
	const struct child_state *child;
	struct node_ipvlan *found;
};

/* A child of another claim is not the node's, but it shows the settings of all. */
static bool on_far_ipvlan(void *ctx, const struct link_info *link)
{
	const struct node_ipvlan other = ipvlan_of(link, true);
	const struct ipvlan_search *s = ctx;

	if (link->far_lower != (uint32_t)s->parent->ifindex)
		return false;
	if (link_is_marked(link))
		return is_like(&other, s->child);
	*s->found = other;
	return true;
}

int node_ipvlan_find(struct manager_host *host, const struct link_info *parent,
	const struct child_state *child, struct node_ipvlan *ret, struct err *err)
{
	struct ipvlan_search s = {parent, child, ret};
	const struct far_child_search search = {
		.kind = "ipvlan", .max_ms = FAR_SEARCH_MS, .each = on_far_ipvlan, .ctx = &s};
	cleanup_link_info struct link_info link = {};

	*ret = (struct node_ipvlan){};
	/* the kernel makes the child of an ipvlan interface its sibling */
	if (is_ipvlan(parent)) {
		*ret = ipvlan_of(parent, false);
		return 0;
	}
	if (nl_link_find(&host->nl, is_ipvlan_on, parent, &link, err) == 0) {
		*ret = ipvlan_of(&link, false);
		return 0;
	}
	return err->kind == ERR_NOT_FOUND
		       ? nl_far_child_search(&host->nl, host->netns_fd, &search, err)
		       : -1;
}

[[nodiscard]] static int check_ipvlan(struct manager_host *host, const struct link_info *parent,
	const struct child_state *child, struct err *err)
{
	struct node_ipvlan other;

	if (node_ipvlan_find(host, parent, child, &other, err) < 0)
		return -1;
	if (!*other.name || is_like(&other, child))
		return 0;
	return err_set(err, ERR_CONFLICT,
		"all its children of ipvlan must have the mode %s and the flag %s (interface '%s' %s)",
		child_mode_names[other.mode], ipvlan_flag_names[other.flag], other.name,
		other.is_far ? "in another network namespace" : "of the node");
}

/* --- VLANs -------------------------------------------------------------------------------- */

static bool adds_tags(const void *ctx UNUSED, const struct link_info *link)
{
	return link->vlan || link->filters_vlans;
}

int node_vlans_read(struct nl *host, struct link_list *ret, struct err *err)
{
	return nl_link_find_all(host, adds_tags, NULL, ret, err);
}

int node_vlan_check(struct nl *host, const struct link_list *links,
	const struct link_info *parent, uint16_t vlan, struct err *err)
{
	bool is_above = false;

	LIST_FOR_EACH (const struct link_info, link, links) {
		if (link->vlan && link->vlan != vlan)
			continue;
		if (segment_is_above(host, link, parent->ifindex, vlan, &is_above, err) < 0)
			return -1;
		if (!is_above)
			continue;
		(void)err_set(err, ERR_CONFLICT,
			"VLAN %u exists already (interface '%s' of the node)", vlan,
			link->name);
		str_sanitize(err->message);
		return -1;
	}
	return 0;
}

int vlan_name_ways(struct err *err)
{
	const struct err what = *err;

	return err_set(err, what.kind,
		"%s; with vlan in the parent's entry many pods share a VLAN, and with \"type: vlan\" beside it a node gets only one",
		what.message);
}

[[nodiscard]] static int check_vlan(
	struct nl *host, const struct link_info *parent, uint16_t vlan, struct err *err)
{
	cleanup_link_list struct link_list links = {};

	if (node_vlans_read(host, &links, err) < 0)
		return -1;
	if (node_vlan_check(host, &links, parent, vlan, err) < 0)
		return err->kind == ERR_CONFLICT ? vlan_name_ways(err) : -1;
	return 0;
}

int node_links_check(struct manager_host *host, const struct link_info *parent,
	const struct child_state *child, struct err *err)
{
	int rc = 0;

	if (child->type.v == CHILD_IPVLAN)
		rc = check_ipvlan(host, parent, child, err);
	else if (child->type.v == CHILD_VLAN)
		rc = check_vlan(&host->nl, parent, (uint16_t)child->vlan.v, err);
	return rc < 0 ? err_wrap(err, "parent %s", child->parent) : 0;
}
