/* SPDX-License-Identifier: Apache-2.0 */
#include "netnsd/inspect/ask.h"

#include <errno.h>
#include <linux/filter.h>
#include <linux/if_packet.h>
#include <linux/rtnetlink.h>
#include <netinet/icmp6.h>
#include <netinet/ip6.h>
#include <poll.h>

#include "netnsd/inspect/ask_kernel.h"
#include "netnsd/inspect/neighbor_packets.h"
#include "netnsd/inspect/pod_stack.h"

enum ask_socket { SOCKET_ARP, SOCKET_IPV6, SOCKET_PARENT, SOCKET_MAX };

/* The child's exit frees it. */
struct asking {
	const struct netns_ask *request;
	bool is_on_node;
	int packet_list_fd;
	struct pollfd sockets[SOCKET_MAX]; /* -1: not needed, or not allowed */
	struct link_info link;
	struct address_list addresses;
	uint8_t mac[LINK_MAC_SIZE / 3];
	struct netns_answers *found;
};

/* The job changes its own copy of the struct. */
static struct asking *asking_of(const void *ctx)
{
	return *(struct asking *const *)ctx;
}

static enum ask_socket socket_of(const struct probe_packet *packet)
{
	return strchr(packet->address, ':') ? SOCKET_IPV6 : SOCKET_ARP;
}

/* --- sockets ------------------------------------------------------------------------------ */

/* A socket receives nothing until it is bound. The answer to an ipvlan's ARP probe goes to its parent. */
static void open_sockets(const void *ctx, bool is_inside)
{
	struct asking *k = asking_of(ctx);
	const bool uses_parent = k->request->shares_mac.v || k->request->spares_siblings.v;

	LIST_FOR_EACH (const struct probe_packet, packet, &k->request->packets) {
		struct pollfd *p = &k->sockets[is_inside ? socket_of(packet) : SOCKET_PARENT];

		if (p->fd < 0 &&
			(is_inside || (uses_parent && packet->kind.v == PROBE_ADDRESS &&
					      socket_of(packet) == SOCKET_ARP)))
			*p = (struct pollfd){
				.fd = socket(AF_PACKET,
					SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0),
				.events = POLLIN};
	}
}

static int pass_only_advertisements(int fd)
{
	struct sock_filter program[] = {
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, offsetof(struct ip6_hdr, ip6_nxt)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, IPPROTO_ICMPV6, 0, 3),
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, sizeof(struct ip6_hdr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ND_NEIGHBOR_ADVERT, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, NEIGHBOR_PACKET_MAX),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	const struct sock_fprog filter = {ARRAY_SIZE(program), program};

	return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter));
}

static struct sockaddr_ll socket_address(const struct asking *k, enum ask_socket which)
{
	return (struct sockaddr_ll){.sll_family = AF_PACKET,
		.sll_protocol = htons(which == SOCKET_IPV6 ? ETH_P_IPV6 : ETH_P_ARP),
		.sll_ifindex =
			which == SOCKET_PARENT ? (int)k->link.far_lower : k->link.ifindex,
		.sll_halen = ETH_ALEN};
}

[[nodiscard]] static int bind_sockets(struct asking *k, struct err *err)
{
	if (!k->link.far_lower ||
		(!str_equal(k->link.kind, "macvlan") && !str_equal(k->link.kind, "ipvlan")))
		k->sockets[SOCKET_PARENT].fd = -1; /* closing it would wait for the kernel */
	for (enum ask_socket which = 0; which < SOCKET_MAX; which++) {
		const struct sockaddr_ll own = socket_address(k, which);
		const int fd = k->sockets[which].fd;

		if (fd >= 0 &&
			((which == SOCKET_IPV6 && pass_only_advertisements(fd) < 0) ||
				bind(fd, (const struct sockaddr *)&own, sizeof(own)) < 0))
			return err_errno(err, errno, "opening a packet socket");
	}
	return 0;
}

/* --- sending ------------------------------------------------------------------------------ */

/* In IPv6 a pod asks from its link-local address, which is never in dispute. Otherwise the target's subnet comes first. */
static struct ip_prefix source_of_question(
	const struct asking *k, const struct ip_prefix *target)
{
	struct ip_prefix best = {};

	LIST_FOR_EACH (const struct link_address, a, &k->addresses) {
		if (a->local.bits != target->bits || a->is_tentative || a->is_duplicate)
			continue;
		if (ip_prefix_is_link_local(&a->local) && !k->is_on_node)
			return a->local;
		if (!best.bits ||
			(ip_prefix_has(&a->local, target) && !ip_prefix_has(&best, target)))
			best = a->local;
	}
	return best;
}

/* Returns false if the link has no address for this packet. IPv6 has no unicast from the unspecified address. */
static bool choose_source(
	const struct asking *k, const struct probe_packet *packet, struct neighbor_request *r)
{
	const bool is_v6 = ip_prefix_is_v6(&r->target);

	if (packet->kind.v == PROBE_ANNOUNCEMENT) {
		r->source = r->target;
		return address_list_find(&k->addresses, &r->target) != NULL;
	}
	if (packet->kind.v == PROBE_ADDRESS && !(is_v6 && r->target_mac))
		return true;
	r->source = source_of_question(k, &r->target);
	if (packet->kind.v == PROBE_ADDRESS)
		return ip_prefix_is_link_local(&r->source);
	return r->source.bits || (k->is_on_node && !(is_v6 && r->target_mac));
}

/* The kernel copies a macvlan's broadcast to all its siblings, but not that of the parent. */
static bool is_sent_by_parent(
	const struct asking *k, const struct probe_packet *packet, struct sockaddr_ll *ret)
{
	socklen_t size = sizeof(*ret);

	return k->request->spares_siblings.v && packet->kind.v == PROBE_ADDRESS &&
	       socket_of(packet) == SOCKET_ARP && str_equal(k->link.kind, "macvlan") &&
	       getsockname(k->sockets[SOCKET_PARENT].fd, (struct sockaddr *)ret, &size) == 0 &&
	       ret->sll_halen == ETH_ALEN;
}

/* A frame that the pod's own filter drops is as good as unanswered. */
[[nodiscard]] static int send_packet(
	struct asking *k, const struct probe_packet *packet, struct err *err)
{
	struct sockaddr_ll parent = {}, to;
	const enum ask_socket which =
		is_sent_by_parent(k, packet, &parent) ? SOCKET_PARENT : socket_of(packet);
	uint8_t target_mac[LINK_MAC_SIZE / 3];
	struct neighbor_request request = {.target = ip_prefix_from(packet->address),
		.source_mac = which == SOCKET_PARENT ? parent.sll_addr : k->mac,
		.target_mac = packet->mac && nl_parse_mac(packet->mac, target_mac) == ETH_ALEN
				      ? target_mac
				      : NULL};
	struct neighbor_packet built;

	if (!choose_source(k, packet, &request)) {
		strlist_add(&k->found->unasked, packet->address);
		return 0;
	}
	built = neighbor_packet_build(&request);
	to = socket_address(k, which);
	memcpy(to.sll_addr, built.destination, ETH_ALEN);
	if (sendto(k->sockets[which].fd, built.bytes, built.size, 0,
		    (const struct sockaddr *)&to, sizeof(to)) < 0 &&
		(errno != ENOBUFS || packet->kind.v != PROBE_QUESTION))
		return err_set(err, ERR_UNAVAILABLE,
			"the interface does not send the probe: %s", strerror(errno));
	k->found->n_sent.v++;
	return 0;
}

/* --- listening ---------------------------------------------------------------------------- */

static void take_claim(struct asking *k, const struct neighbor_claim *claim,
	const uint8_t sender[static ETH_ALEN], struct nl *nl)
{
	const uint8_t *m = claim->has_mac ? claim->mac : sender;
	cleanup_free char *mac =
		xasprintf("%02x:%02x:%02x:%02x:%02x:%02x", m[0], m[1], m[2], m[3], m[4], m[5]);

	LIST_FOR_EACH (const struct probe_packet, packet, &k->request->packets) {
		const struct ip_prefix asked = ip_prefix_from(packet->address);
		/* a host's own request also shows that it has an address: RFC 5227, 2.4 */
		const bool counts =
			packet->kind.v == PROBE_ADDRESS
				? claim->is_answer || !packet->mac
				: packet->kind.v == PROBE_QUESTION && claim->is_answer;

		/* Linux answers ARP on all its links, so the pod's own links are no rivals */
		if (counts && ip_address_equal(&asked, &claim->address) &&
			(packet->kind.v == PROBE_QUESTION || !nl_has_link_with_mac(nl, mac)))
			strmap_set(&k->found->answers, packet->address,
				packet->mac && !claim->has_mac ? packet->mac : mac);
	}
}

static void read_packet(struct asking *k, enum ask_socket which, struct nl *nl)
{
	uint8_t bytes[NEIGHBOR_PACKET_MAX];
	struct sockaddr_ll from = {};
	socklen_t size = sizeof(from);
	const ssize_t n = recvfrom(
		k->sockets[which].fd, bytes, sizeof(bytes), 0, (struct sockaddr *)&from, &size);
	struct neighbor_claim claim;

	if (n > 0 && from.sll_pkttype != PACKET_OTHERHOST &&
		(which == SOCKET_PARENT || from.sll_ifindex == k->link.ifindex) &&
		memcmp(from.sll_addr, k->mac, ETH_ALEN) != 0 &&
		neighbor_packet_parse(which == SOCKET_IPV6, bytes, (size_t)n, &claim))
		take_claim(k, &claim, from.sll_addr, nl);
}

static void listen_until(struct asking *k, uint64_t end_ms, struct nl *nl)
{
	for (uint64_t now = now_ms(); now < end_ms && probe_awaits_answer(k->request, k->found);
		now = now_ms()) {
		if (poll(k->sockets, ARRAY_SIZE(k->sockets), (int)(end_ms - now)) <= 0)
			continue;
		for (enum ask_socket which = 0; which < SOCKET_MAX; which++)
			if (k->sockets[which].revents)
				read_packet(k, which, nl);
	}
}

/* --- the job ------------------------------------------------------------------------------ */

[[nodiscard]] static int ask_by_sockets(struct asking *k, struct nl *nl, struct err *err)
{
	uint64_t sent_ms;

	if (inquiry_drop_privileges(err) < 0 || bind_sockets(k, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct probe_packet, packet, &k->request->packets)
		if (send_packet(k, packet, err) < 0)
			return -1;
	sent_ms = now_ms();
	listen_until(k, sent_ms + (uint64_t)k->request->listen_ms.v, nl);
	k->found->listened_ms = (struct rec_int){(int64_t)(now_ms() - sent_ms), true};
	return 0;
}

[[nodiscard]] static int ask(const void *ctx, void *result, struct err *err)
{
	struct asking *k = asking_of(ctx);
	const struct netns_ask *r = k->request;
	cleanup_nl struct nl nl = {};

	k->found = result;
	k->found->n_sent.set = true;
	if (!r->ifindex.set && !r->if_name)
		return err_set(err, ERR_INVALID, "ifName: is missing");
	if (nl_init(&nl, -1, err) < 0 ||
		(r->ifindex.set ? nl_link_get_by_index(&nl, (int)r->ifindex.v, &k->link, err)
				: nl_link_get(&nl, r->if_name, &k->link, err)) < 0 ||
		nl_address_list_all(&nl, k->link.ifindex, &k->addresses, err) < 0)
		return -1;
	if (r->spares_stack.v && pod_has_stack(k->packet_list_fd, k->link.ifindex))
		k->found->has_stack = (struct rec_bool){true, true};
	if (k->found->has_stack.v || r->packets.n == 0)
		return 0;
	if (k->sockets[socket_of(&r->packets.v[0])].fd < 0)
		k->found->why_unasked = xstrdup(
			"netnsd cannot open a packet socket, for which it needs the capability NET_RAW");
	else if (nl_parse_mac(k->link.mac, k->mac) != ETH_ALEN)
		k->found->why_unasked = xstrdup("the interface is not an Ethernet interface");
	else
		return ask_by_sockets(k, &nl, err);
	return ask_kernel(&(struct kernel_asking){&nl, k->link.ifindex, &k->addresses, r,
				  k->is_on_node, k->found},
		err);
}

void ask_start(struct inquiries *all, struct rpc_call *call, int netns_fd,
	const struct netns_ask *request, int packet_list_fd)
{
	struct asking asking = {.request = request,
		.is_on_node = rpc_call_method(call) == API_NETNS_ASK_NODE,
		.packet_list_fd = packet_list_fd,
		.sockets = {{.fd = -1}, {.fd = -1}, {.fd = -1}}};

	inquiry_start(all, call,
		&(struct inquiry_order){.netns_fd = netns_fd,
			.job = ask,
			.ctx = &(struct asking *){&asking},
			.fds = {packet_list_fd},
			.open = open_sockets});
}
