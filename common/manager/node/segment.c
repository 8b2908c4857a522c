/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A frame that a link sends goes down through VLAN interfaces, macvlan, ipvlan, bridges, bonds
 * and teams. Its path is the list of the links that it passes, each with the tags that the frame
 * has there. Two links are in one network if their paths have a step in common.
 */
#include "common/manager/node/segment.h"

#include "common/netdev/links/nl_bridge.h"

#define MAX_DEPTH 8 /* of links on top of each other: MAX_NEST_DEV, linux/netdevice.h */

/* The tags of a frame are one number, with the outermost tag in the lowest bits. */
#define TAG_BITS   16
#define TAG_VLAN   0x0fffu
#define TAG_8021AD 0x1000u

struct step {
	int ifindex;
	uint64_t tags;
};

struct path {
	struct nl *host;
	struct step *v;
	size_t n;
};

static void path_fini(struct path *path)
{
	free(path->v);
}
#define cleanup_path __attribute__((cleanup(path_fini)))

static bool path_has(const struct path *path, struct step step)
{
	for (size_t i = 0; i < path->n; i++)
		if (path->v[i].ifindex == step.ifindex && path->v[i].tags == step.tags)
			return true;
	return false;
}

static uint64_t add_tag(uint64_t tags, const struct link_info *by, uint16_t vlan)
{
	return vlan ? tags << TAG_BITS | (by->is_8021ad ? TAG_8021AD : 0) | vlan : tags;
}

static bool has_lower(const struct link_info *link)
{
	static const char *const kinds[] = {"vlan", "macvlan", "macvtap", "ipvlan", "ipvtap"};

	return link->lower != 0 && str_is_one_of(link->kind, kinds, ARRAY_SIZE(kinds));
}

static bool has_ports(const struct link_info *link)
{
	return str_equal(link->kind, "bridge") || str_equal(link->kind, "bond") ||
	       str_equal(link->kind, "team");
}

/* Finds the VLAN that a filtering bridge gives a frame of its own interface, and takes that tag
 * from *tags. *ret_ports is for this VLAN, and stays empty if the bridge drops the frame. */
[[nodiscard]] static int enter_bridge(struct nl *host, const struct link_info *bridge,
	uint64_t *tags, uint16_t *ret_vlan, struct bridge_ports *ret_ports, struct err *err)
{
	if (*tags && ((*tags & TAG_8021AD) != 0) == bridge->is_8021ad) {
		*ret_vlan = *tags & TAG_VLAN;
		*tags >>= TAG_BITS;
	} else {
		cleanup_bridge_ports struct bridge_ports any = {};

		if (nl_bridge_ports(host, bridge->ifindex, 0, &any, err) < 0)
			return -1;
		*ret_vlan = bridge_port_find(&any, bridge->ifindex).pvid;
	}
	if (nl_bridge_ports(host, bridge->ifindex, *ret_vlan, ret_ports, err) < 0)
		return -1;
	if (!bridge_port_find(ret_ports, bridge->ifindex).is_member)
		bridge_ports_fini(ret_ports);
	return 0;
}

[[nodiscard]] static int follow(struct path *path, const struct link_info *link, uint64_t tags,
	int depth, struct err *err);

/* NOLINTNEXTLINE(misc-no-recursion): to MAX_DEPTH */
[[nodiscard]] static int follow_ports(struct path *path, const struct link_info *master,
	uint64_t tags, int depth, struct err *err)
{
	cleanup_bridge_ports struct bridge_ports filter = {};
	cleanup_link_list struct link_list ports = {};
	uint16_t vlan = 0;

	if (nl_link_find_all(path->host, link_is_port_of, master, &ports, err) < 0 ||
		(master->filters_vlans &&
			enter_bridge(path->host, master, &tags, &vlan, &filter, err) < 0))
		return -1;
	for (size_t i = 0; i < ports.n; i++) {
		const struct bridge_port port = bridge_port_find(&filter, ports.v[i].ifindex);
		const uint64_t sent = port.is_untagged ? tags : add_tag(tags, master, vlan);

		if ((!master->filters_vlans || port.is_member) &&
			follow(path, &ports.v[i], sent, depth + 1, err) < 0)
			return -1;
	}
	return 0;
}

/* NOLINTNEXTLINE(misc-no-recursion): to MAX_DEPTH */
static int follow(struct path *path, const struct link_info *link, uint64_t tags, int depth,
	struct err *err)
{
	cleanup_link_info struct link_info lower = {};

	LIST_ADD(path, (struct step){link->ifindex, tags});
	/* the second: another tag would not fit */
	if (depth == MAX_DEPTH || tags >> (64 - TAG_BITS))
		return 0;
	if (has_ports(link))
		return follow_ports(path, link, tags, depth, err);
	if (!has_lower(link))
		return 0;
	if (nl_link_get_by_index(path->host, (int)link->lower, &lower, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 0 : -1;
	return follow(path, &lower, add_tag(tags, link, link->vlan), depth + 1, err);
}

int segment_is_shared(struct nl *host, int ifindex, const char *uplink, uint16_t vlan,
	bool *ret, struct err *err)
{
	cleanup_link_info struct link_info link = {}, below_device = {};
	cleanup_path struct path of_link = {.host = host}, of_device = {.host = host};

	*ret = false;
	if (nl_link_get(host, uplink, &below_device, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 0 : -1;
	if (below_device.ifindex == ifindex && !(vlan && below_device.filters_vlans)) {
		*ret = !vlan && !below_device.vrf_table;
		return 0;
	}
	if (nl_link_get_by_index(host, ifindex, &link, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 0 : -1;
	if (follow(&of_link, &link, 0, 0, err) < 0 ||
		follow(&of_device, &below_device, vlan, 0, err) < 0)
		return -1;
	for (size_t i = 0; !*ret && i < of_device.n; i++)
		*ret = path_has(&of_link, of_device.v[i]);
	return 0;
}

int segment_is_above(struct nl *host, const struct link_info *link, int lower, uint16_t vlan,
	bool *ret, struct err *err)
{
	cleanup_path struct path path = {.host = host};

	if (follow(&path, link, 0, 0, err) < 0)
		return -1;
	*ret = path_has(&path, (struct step){lower, vlan});
	return 0;
}
