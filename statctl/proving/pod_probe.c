/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/proving/pod_probe.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/icmp6.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/ip_icmp.h>
#include <poll.h>

#include "common/netdev/links/nl_neighbor.h"
#include "common/netdev/links/nl_route.h"
#include "common/record/json_member.h"

#define MARK_PREFIX "netclaim:" /* of the link's alias: common/manager/origin/link_mark.h */

#define MAX_HOSTS   4
#define WAIT_MS     200 /* for one answer */
#define FIRST_TRIES 15  /* a switch or a VF may need a moment for a new MAC address */
#define CONFIRM_MS                                                                             \
	7000 /* the kernel asks a neighbor that has made itself known only after 5 s */
#define LATER_TRIES  3 /* once the host is known to exist */
#define SEARCH_TRIES 2
#define SMALL_PACKET 68 /* every link carries it */

struct pinging {
	int fd;
	struct ip_prefix host;
	uint16_t sequence;
	bool is_filtered;
};

/* --- pings -------------------------------------------------------------------------------- */

/* A pod has this sysctl from its manifest. The namespace of a command does not, but the command is root. */
static void allow_ping_sockets(void)
{
	static const char all_groups[] = "0 2147483647";
	cleanup_close int fd =
		open("/proc/sys/net/ipv4/ping_group_range", O_WRONLY | O_CLOEXEC);

	if (fd >= 0)
		(void)!write(fd, all_groups, strlen(all_groups));
}

/* The socket is bound to the link, and neither fragments a packet nor follows a path's MTU. */
static int open_pinging(const struct link_info *link, struct pinging *p, struct err *err)
{
	const bool is_v6 = ip_prefix_is_v6(&p->host);
	const int family = ip_prefix_family(&p->host),
		  protocol = is_v6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP, probe = IP_PMTUDISC_PROBE;

	p->fd = socket(family, SOCK_DGRAM | SOCK_CLOEXEC, protocol);
	if (p->fd < 0 && errno == EACCES) {
		allow_ping_sockets();
		p->fd = socket(family, SOCK_DGRAM | SOCK_CLOEXEC, protocol);
	}
	if (p->fd < 0 ||
		setsockopt(p->fd, SOL_SOCKET, SO_BINDTOIFINDEX, &link->ifindex,
			sizeof(link->ifindex)) < 0 ||
		setsockopt(p->fd, is_v6 ? SOL_IPV6 : SOL_IP,
			is_v6 ? IPV6_MTU_DISCOVER : IP_MTU_DISCOVER, &probe, sizeof(probe)) < 0)
		return err_errno(err, errno, "opening a socket for pings");
	return 0;
}

/* size is that of the IP packet. The headers of an echo request are alike in both families. */
static bool ping_once(struct pinging *p, uint32_t size)
{
	const bool is_v6 = ip_prefix_is_v6(&p->host);
	const size_t len = size - (is_v6 ? sizeof(struct ip6_hdr) : sizeof(struct iphdr));
	cleanup_free struct icmphdr *packet = xcalloc(1, len);
	struct sockaddr_in6 to_v6 = {.sin6_family = AF_INET6};
	struct sockaddr_in to_v4 = {.sin_family = AF_INET};
	const uint64_t end_ms = now_ms() + WAIT_MS;

	memcpy(&to_v4.sin_addr, p->host.bytes, sizeof(to_v4.sin_addr));
	memcpy(&to_v6.sin6_addr, p->host.bytes, sizeof(to_v6.sin6_addr));
	packet->type = is_v6 ? ICMP6_ECHO_REQUEST : ICMP_ECHO;
	packet->un.echo.sequence = htons(++p->sequence);
	if (sendto(p->fd, packet, len, 0,
		    is_v6 ? (struct sockaddr *)&to_v6 : (struct sockaddr *)&to_v4,
		    is_v6 ? sizeof(to_v6) : sizeof(to_v4)) < 0)
		p->is_filtered |= errno == EPERM;
	/* an answer of this size counts, also a late one to an earlier request */
	for (uint64_t now = now_ms(); now < end_ms; now = now_ms())
		if (poll(&(struct pollfd){p->fd, POLLIN, 0}, 1, (int)(end_ms - now)) > 0 &&
			recv(p->fd, packet, len, MSG_DONTWAIT | MSG_TRUNC) == (ssize_t)len)
			return true;
	return false;
}

static bool ping(struct pinging *p, uint32_t size, int tries)
{
	while (tries-- > 0)
		if (ping_once(p, size))
			return true;
	return false;
}

static uint32_t find_largest(struct pinging *p, uint32_t mtu)
{
	uint32_t passes = SMALL_PACKET, is_lost = mtu;

	if (ping(p, mtu, LATER_TRIES))
		return mtu;
	if (mtu > ETH_DATA_LEN && ping(p, ETH_DATA_LEN, SEARCH_TRIES))
		passes = ETH_DATA_LEN;
	while (is_lost - passes > 1) {
		const uint32_t size = passes + (is_lost - passes) / 2;

		*(ping(p, size, SEARCH_TRIES) ? &passes : &is_lost) = size;
	}
	return passes;
}

/* Many routers answer ARP but no ping. */
static json_t *probe_host(struct nl *nl, const struct link_info *link,
	const struct ip_prefix *host, bool tries_full_size, struct err *err)
{
	const uint64_t end_ms = now_ms() + CONFIRM_MS;
	struct pinging p = {.host = *host};
	struct neighbor_entry entry = {0};
	struct err ignored;
	bool answers = false, is_known = false;
	json_t *result = NULL;

	if (open_pinging(link, &p, err) == 0) {
		for (int i = 0; !answers && !is_known && !p.is_filtered &&
				(i < FIRST_TRIES || (*entry.mac && now_ms() < end_ms));
			i++) {
			answers = ping_once(&p, SMALL_PACKET);
			is_known = nl_neighbor_get(nl, link->ifindex, host, &entry, &ignored) ==
					   0 &&
				   entry.is_reachable;
		}
		answers = answers || (is_known && ping(&p, SMALL_PACKET, LATER_TRIES));
		result = json_pack("{ss sb sb sb so*}", "address", ip_address_text(host).s,
			"isNeighbor", is_known, "answers", answers, "isFiltered", p.is_filtered,
			"largest",
			answers && tries_full_size
				? json_integer(find_largest(&p,
					  MIN(link->numbers[LINK_MTU], (uint32_t)IP_MAXPACKET)))
				: NULL);
	}
	close_fd(&p.fd);
	return result;
}

/* --- the interface ------------------------------------------------------------------------ */

static bool is_claimed_link(const void *ctx UNUSED, const struct link_info *link)
{
	return str_has_prefix(link->alias, MARK_PREFIX);
}

/* The routes for answers to other subnets are in tables of their own, and may be the only ones with a router. */
static int list_routers(struct nl *nl, int ifindex, struct strlist *to, struct err *err)
{
	cleanup_route_list struct route_list routes = {0};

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

static json_t *describe_link(struct nl *nl, const struct link_info *link, struct err *err)
{
	cleanup_address_list struct address_list addresses = {0};
	json_t *result;

	if (nl_address_list_all(nl, link->ifindex, &addresses, err) < 0)
		return NULL;
	result = json_pack(
		"{si s[] s[]}", "mtu", (int)link->numbers[LINK_MTU], "addresses", "hosts");
	LIST_FOR_EACH (const struct link_address, address, &addresses)
		if (ip_prefix_is_link_local(&address->local))
			(void)json_object_set_new(result, "linkLocal",
				json_string(ip_prefix_text(&address->local).s));
		else
			(void)json_array_append_new(json_object_get(result, "addresses"),
				json_string(ip_prefix_text(&address->local).s));
	return result;
}

static json_t *probe_link(
	struct nl *nl, const struct link_info *link, const json_t *request, struct err *err)
{
	const json_t *peers = json_object_get(request, "peers");
	json_auto_t *result = describe_link(nl, link, err);
	cleanup_strlist struct strlist hosts = {0};
	struct ip_prefix host;

	if (!result || (!peers && list_routers(nl, link->ifindex, &hosts, err) < 0))
		return NULL;
	JSON_FOR_EACH (peer, peers)
		strlist_add(&hosts, json_is_string(peer) ? json_string_value(peer) : "");
	for (size_t i = 0; i < MIN(hosts.n, (size_t)MAX_HOSTS); i++) {
		if (!ip_prefix_parse(hosts.v[i], &host)) {
			(void)err_set(err, ERR_INVALID, "peers[%zu]: is not an IP address", i);
			return NULL;
		}
		if (json_array_append_new(json_object_get(result, "hosts"),
			    probe_host(nl, link, &host,
				    peers || json_is_true(json_object_get(request, "fullSize")),
				    err)) < 0)
			return NULL;
	}
	return take_ptr(result);
}

json_t *pod_probe(const json_t *request, struct err *err)
{
	cleanup_link_list struct link_list links = {0};
	cleanup_nl struct nl nl = {0};

	if (nl_init(&nl, -1, err) < 0 ||
		nl_link_find_all(&nl, is_claimed_link, NULL, &links, err) < 0)
		return NULL;
	return links.n > 0 ? probe_link(&nl, &links.v[0], request, err) : json_object();
}
