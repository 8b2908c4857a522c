/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Answers of the kernel to requests for links, what belongs to them and their drivers' settings, in the place of what its socket would bring. The
 * input is one datagram; a message in it whose sequence number is 0 answers our request.
 */
#include "common/netdev/ethtool/ethtool_set.h"
#include "common/netdev/links/nl_neighbor.h"
#include "common/netdev/links/nl_route.h"
#include "common/netdev/links/nl_rule.h"
#include "tests/fuzz/fuzz.h"
#include "tests/netlink_peer.h"

static struct nl nl;

static void set_up(void)
{
	struct err err = ERR_INIT;

	assert(nl_init(&nl, -1, &err) == 0);
	netlink_peer_adopt(&nl);
}

static void check_link(const struct link_info *link)
{
	assert(memchr(link->name, '\0', sizeof(link->name)));
	assert(memchr(link->kind, '\0', sizeof(link->kind)));
	assert(memchr(link->mac, '\0', sizeof(link->mac)));
	assert(memchr(link->alias, '\0', sizeof(link->alias)));
	assert(memchr(link->parent, '\0', sizeof(link->parent)));
	for (size_t i = 0; i < link->altnames.n; i++)
		assert(strlen(link->altnames.v[i]) < LINK_ALTNAME_SIZE);
}

static bool is_up(const void *ctx UNUSED, const struct link_info *link)
{
	check_link(link);
	return link->up;
}

static void check_text(const char *text, size_t size)
{
	assert(memchr(text, '\0', size));
}

/* What else the kernel lists of a link, and the rules of a namespace. */
static void list_all(const struct datagram *answer)
{
	cleanup_address_list struct address_list addresses = {};
	cleanup_route_list struct route_list routes = {};
	cleanup_neighbor_list struct neighbor_list neighbors = {};
	cleanup_rule_list struct rule_list rules = {};
	struct err err = ERR_INIT;

	netlink_peer.next = answer;
	(void)nl_address_list_all(&nl, 7, &addresses, &err);
	for (size_t i = 0; i < addresses.n; i++)
		assert(*ip_prefix_text(&addresses.v[i].local).s);
	netlink_peer.next = answer;
	(void)nl_route_list(&nl, 7, &routes, &err);
	for (size_t i = 0; i < routes.n; i++)
		assert(*ip_prefix_text(&routes.v[i].destination).s);
	netlink_peer.next = answer;
	(void)nl_neighbor_list(&nl, 7, &neighbors, &err);
	for (size_t i = 0; i < neighbors.n; i++)
		check_text(neighbors.v[i].mac, sizeof(neighbors.v[i].mac));
	netlink_peer.next = answer;
	(void)nl_rule_list(&nl, AF_INET, 0, &rules, &err);
	for (size_t i = 0; i < rules.n; i++)
		check_text(rules.v[i].incoming, sizeof(rules.v[i].incoming));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct datagram answer[] = {{data, size}, {}};
	struct ethtool_link eth7 = {.nl = &nl, .family = 20, .name = "eth7"};
	struct ethtool_bits bits;
	struct link_info link;
	struct vf_port port;
	struct vf_stats_list ports;
	struct rtnl_link_stats64 stats;
	struct err err = ERR_INIT;

	if (!nl.sock)
		set_up();
	netlink_peer.next = answer;
	if (nl_link_get(&nl, "eth7", &link, &err) == 0)
		check_link(&link);
	link_info_fini(&link);
	netlink_peer.next = answer;
	(void)nl_link_find(&nl, is_up, NULL, &link, &err);
	link_info_fini(&link);
	netlink_peer.next = answer;
	(void)nl_link_set_number(&nl, 7, LINK_MTU, 1400, &err);
	list_all((const struct datagram[]){{data, size}, {data, size}, {}});
	netlink_peer.next = answer;
	(void)nl_vf_get(&nl, "eth7", 1, &port, &err);
	netlink_peer.next = answer;
	(void)nl_vf_count(&nl, "eth7", &ports, &err);
	free(ports.v);
	netlink_peer.next = answer;
	(void)nl_link_count(&nl, 7, &link, &stats, &err);
	link_info_fini(&link);
	netlink_peer.next = answer;
	(void)ethtool_read_bits(&eth7, size % 2, &bits, &err);
	return 0;
}
