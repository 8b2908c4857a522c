/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/proving/pod_probe.h"

#include <fcntl.h>
#include <netinet/ip.h>
#include <poll.h>

#include "common/netdev/links/nl_neighbor.h"
#include "common/netdev/links/nl_route.h"
#include "statctl/proving/ping.h"

#define MARK_PREFIX "netclaim:" /* of the link's alias: common/manager/origin/link_mark.h */

#define LINK_WAIT_MS 10000 /* after a timeout of the runtime's hook, the device comes late */
#define POLL_MS      100
#define SETTLE_MS    1000 /* for the addresses and routes of a link that came late */
#define FIRST_TRIES  15   /* a switch or a VF may need a moment for a new MAC address */
#define CONFIRM_MS                                                                             \
	7000 /* the kernel asks a neighbor that has made itself known only after 5 s */
#define NEIGHBOR_TRIES 8 /* for a host that has answered ARP */
#define LATER_TRIES    3 /* for a host that has answered a ping */
#define SEARCH_TRIES   2

/* --- one host ----------------------------------------------------------------------------- */

/* A pod has this sysctl from its manifest. The namespace of a command does not, but the command is root. */
static void allow_ping_sockets(void)
{
	static const char all_groups[] = "0 2147483647";
	cleanup_close int fd =
		open("/proc/sys/net/ipv4/ping_group_range", O_WRONLY | O_CLOEXEC);

	if (fd >= 0)
		(void)!write(fd, all_groups, strlen(all_groups));
}

static uint32_t find_largest(struct pinging *p, uint32_t mtu)
{
	uint32_t passes = SMALL_PACKET, is_lost = mtu;

	if (ping_answers(p, mtu, LATER_TRIES))
		return mtu;
	if (mtu > ETH_DATA_LEN && ping_answers(p, ETH_DATA_LEN, SEARCH_TRIES))
		passes = ETH_DATA_LEN;
	while (is_lost - passes > 1) {
		const uint32_t size = passes + (is_lost - passes) / 2;

		*(ping_answers(p, size, SEARCH_TRIES) ? &passes : &is_lost) = size;
	}
	return passes;
}

[[nodiscard]] static int probe_host(struct nl *nl, const struct link_info *link,
	const char *address, bool tries_full_size, struct probed_hosts *to, struct err *err)
{
	const uint64_t end_ms = now_ms() + CONFIRM_MS;
	struct pinging p = {.host = ip_prefix_from(address), .ifindex = link->ifindex};
	struct neighbor_entry entry = {};
	struct probed_host host = {.is_neighbor.set = true, .answers.set = true};
	struct err ignored;

	if (ping_open(&p, err) < 0) {
		allow_ping_sockets();
		if (ping_open(&p, err) < 0)
			return -1;
	}
	for (int i = 0; !host.answers.v && !host.is_neighbor.v && !p.is_filtered &&
			(i < FIRST_TRIES || (*entry.mac && now_ms() < end_ms));
		i++) {
		host.answers.v = ping_answers(&p, SMALL_PACKET, 1);
		host.is_neighbor.v =
			nl_neighbor_get(nl, link->ifindex, &p.host, &entry, &ignored) == 0 &&
			entry.is_reachable;
	}
	if (!host.answers.v && host.is_neighbor.v && !p.is_filtered) {
		host.answers.v = ping_answers(&p, SMALL_PACKET, NEIGHBOR_TRIES);
		if (!host.answers.v) /* to compare with a node that may send no ping */
			host.refuses_udp =
				(struct rec_bool){ping_closed_port(&p, LATER_TRIES), true};
	}
	if (host.answers.v && tries_full_size)
		host.largest = (struct rec_int){
			find_largest(&p, MIN(link->numbers[LINK_MTU], (uint32_t)IP_MAXPACKET)),
			true};
	host.is_filtered = (struct rec_bool){p.is_filtered, true};
	host.address = xstrdup(address);
	LIST_ADD(to, host);
	ping_close(&p);
	return 0;
}

/* --- the interface ------------------------------------------------------------------------ */

static bool is_claimed_link(const void *ctx UNUSED, const struct link_info *link)
{
	return str_has_prefix(link->alias, MARK_PREFIX);
}

static bool lacks_carrier(const struct link_info *link)
{
	return link->up && !(link->flags & LINK_CARRIER);
}

/* Returns once the pod has its link with a carrier, or when the time for either is over. */
static void await_link(struct nl *nl)
{
	const uint64_t began_ms = now_ms();
	bool is_late = false;

	for (;;) {
		cleanup_link_info struct link_info link = {};
		const uint64_t waited_ms = now_ms() - began_ms;
		struct err none;
		const bool exists = nl_link_find(nl, is_claimed_link, NULL, &link, &none) == 0;

		if (exists && is_late) {
			is_late = false;
			(void)poll(NULL, 0, SETTLE_MS);
			continue;
		}
		if (exists ? !lacks_carrier(&link) || waited_ms >= CARRIER_WAIT_S * 1000ULL
			   : waited_ms >= LINK_WAIT_MS)
			return;
		is_late = !exists;
		(void)poll(NULL, 0, POLL_MS);
	}
}

/* The routes for answers to other subnets are in tables of their own, and may be the only ones with a router. */
[[nodiscard]] static int list_routers(
	struct nl *nl, int ifindex, struct strlist *to, struct err *err)
{
	cleanup_route_list struct route_list routes = {};

	if (nl_route_find(nl, &(struct route_filter){.family = AF_INET, .ifindex = ifindex},
		    &routes, err) < 0)
		return -1;
	(void)nl_route_find(nl, &(struct route_filter){.family = AF_INET6, .ifindex = ifindex},
		&routes, err); /* the kernel may lack IPv6 */
	LIST_FOR_EACH (const struct link_route, route, &routes)
		if (route->gateway.bits)
			strlist_add_once(to, ip_address_text(&route->gateway).s);
	return 0;
}

[[nodiscard]] static int describe_link(
	struct nl *nl, const struct link_info *link, struct probed_link *ret, struct err *err)
{
	cleanup_address_list struct address_list addresses = {};

	if (nl_address_list_all(nl, link->ifindex, &addresses, err) < 0)
		return -1;
	ret->mtu = (struct rec_int){link->numbers[LINK_MTU], true};
	ret->has_carrier = (struct rec_bool){link->up && !lacks_carrier(link), link->up};
	LIST_FOR_EACH (const struct link_address, address, &addresses)
		if (ip_prefix_is_link_local(&address->local))
			str_replace(&ret->link_local, ip_prefix_text(&address->local).s);
		else
			strlist_add(&ret->addresses, ip_prefix_text(&address->local).s);
	return 0;
}

[[nodiscard]] static int probe_link(struct nl *nl, const struct link_info *link,
	const struct probe_request *request, struct probed_link *ret, struct err *err)
{
	const bool has_peers = request->peers.n > 0;
	cleanup_strlist struct strlist routers = {};
	const struct strlist *hosts = has_peers ? &request->peers : &routers;

	if (describe_link(nl, link, ret, err) < 0)
		return -1;
	if (!has_peers && !lacks_carrier(link) &&
		list_routers(nl, link->ifindex, &routers, err) < 0)
		return -1;
	for (size_t i = 0; i < MIN(hosts->n, (size_t)MAX_PROBED_HOSTS); i++)
		if (probe_host(nl, link, hosts->v[i], has_peers || request->full_size.v,
			    &ret->hosts, err) < 0)
			return -1;
	return 0;
}

int pod_probe(const struct probe_request *request, struct probed_link *ret, struct err *err)
{
	cleanup_link_list struct link_list links = {};
	cleanup_nl struct nl nl = {};

	if (nl_init(&nl, -1, err) < 0)
		return -1;
	if (request->awaits_link.v)
		await_link(&nl);
	if (nl_link_find_all(&nl, is_claimed_link, NULL, &links, err) < 0)
		return -1;
	return links.n > 0 ? probe_link(&nl, &links.v[0], request, ret, err) : 0;
}
