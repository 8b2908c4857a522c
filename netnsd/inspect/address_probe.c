/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The packets are an ARP probe (RFC 5227, 2.1.1) and the solicitation of duplicate address detection (RFC 4862, 5.4.2).
 * Neither has a source address, so no host updates its cache from them, and antiSpoofing lets them pass.
 */
#include "netnsd/inspect/address_probe.h"

#include <errno.h>
#include <linux/filter.h>
#include <linux/if_packet.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netinet/ip6.h>
#include <string.h>

#include "common/wire/api_diagnosis.h"
#include "netnsd/kernel/inside.h"

#define ND_HOP_LIMIT 255

static const uint64_t sending_ms[] = {0, 40, 120};

struct solicitation {
	struct ip6_hdr ip;
	struct nd_neighbor_solicit nd; /* an advertisement has its target at the same place */
};

/* --- sockets ------------------------------------------------------------------------------ */

static int pass_only_advertisements(int fd)
{
	struct sock_filter program[] = {
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, offsetof(struct solicitation, ip.ip6_nxt)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, IPPROTO_ICMPV6, 0, 3),
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, offsetof(struct solicitation, nd)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ND_NEIGHBOR_ADVERT, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, sizeof(struct solicitation)),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	const struct sock_fprog filter = {ARRAY_SIZE(program), program};

	return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter));
}

static struct sockaddr_ll link_address(const struct prober *p, bool is_v6)
{
	return (struct sockaddr_ll){.sll_family = AF_PACKET,
		.sll_protocol = htons(is_v6 ? ETH_P_IPV6 : ETH_P_ARP),
		.sll_ifindex = p->ifindex,
		.sll_halen = ETH_ALEN};
}

/* A socket receives nothing until it is bound. */
static int open_packet_socket(struct prober *p, enum probe_socket which, struct err *err)
{
	const int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0 && (errno == EPERM || errno == EAFNOSUPPORT))
		return err_set(err, ERR_UNAVAILABLE,
			"netnsd cannot open a packet socket, for which it needs the capability NET_RAW");
	if (fd < 0 || (which == PROBE_IPV6 && pass_only_advertisements(fd) < 0))
		return err_errno(err, errno, "opening a packet socket in the pod");
	p->sockets[which] = (struct pollfd){.fd = fd, .events = POLLIN};
	return 0;
}

int prober_open(struct prober *p, const struct strlist *addresses, struct err *err)
{
	for (size_t i = 0; i < addresses->n; i++) {
		const enum probe_socket which =
			strchr(addresses->v[i], ':') ? PROBE_IPV6 : PROBE_IPV4;

		if (p->sockets[which].fd < 0 && open_packet_socket(p, which, err) < 0)
			return -1;
	}
	return 0;
}

void prober_open_on_parent(struct prober *p)
{
	struct err ignored;

	if (p->sockets[PROBE_IPV4].fd >= 0)
		(void)open_packet_socket(p, PROBE_PARENT, &ignored);
}

int prober_bind(struct prober *p, const struct link_info *link, const struct strlist *addresses,
	struct err *err)
{
	uint8_t mac[LINK_MAC_SIZE / 3];

	if (nl_parse_mac(link->mac, mac) != ETH_ALEN)
		return err_set(
			err, ERR_UNAVAILABLE, "the interface is not an Ethernet interface");
	memcpy(p->mac, mac, ETH_ALEN);
	p->ifindex = link->ifindex;
	for (enum probe_socket which = 0; which < PROBE_SOCKET_MAX; which++) {
		struct sockaddr_ll own = link_address(p, which == PROBE_IPV6);

		if (which == PROBE_PARENT)
			own.sll_ifindex = p->sends_by_parent || str_equal(link->kind, "ipvlan")
						  ? (int)link->far_lower
						  : 0;
		if (p->sockets[which].fd >= 0 && own.sll_ifindex != 0 &&
			bind(p->sockets[which].fd, (const struct sockaddr *)&own, sizeof(own)) <
				0)
			return err_errno(err, errno, "opening a packet socket in the pod");
	}
	strlist_add_all(&p->addresses, addresses);
	return 0;
}

/* --- asking ------------------------------------------------------------------------------- */

static ssize_t send_arp_probe(const struct prober *p, const struct ip_prefix *address)
{
	struct ether_arp probe = {.ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN,
					  sizeof(probe.arp_tpa), htons(ARPOP_REQUEST)}};
	struct sockaddr_ll to = link_address(p, false), parent = {0};
	socklen_t size = sizeof(parent);
	const bool is_by_parent = p->sends_by_parent &&
				  getsockname(p->sockets[PROBE_PARENT].fd,
					  (struct sockaddr *)&parent, &size) == 0 &&
				  parent.sll_halen == ETH_ALEN;

	if (is_by_parent)
		to.sll_ifindex = parent.sll_ifindex;
	memcpy(probe.arp_sha, is_by_parent ? parent.sll_addr : p->mac, ETH_ALEN);
	memcpy(probe.arp_tpa, address->bytes, sizeof(probe.arp_tpa));
	memset(to.sll_addr, 0xff, ETH_ALEN);
	return sendto(p->sockets[is_by_parent ? PROBE_PARENT : PROBE_IPV4].fd, &probe,
		sizeof(probe), 0, (const struct sockaddr *)&to, sizeof(to));
}

/* RFC 4443, 2.3. The addresses are the last part of the header, so they and the message are one run of bytes. */
static uint16_t checksum_of(const struct solicitation *s)
{
	const uint8_t *bytes = (const uint8_t *)s;
	uint32_t sum = sizeof(s->nd) + IPPROTO_ICMPV6;

	for (size_t at = offsetof(struct solicitation, ip.ip6_src); at < sizeof(*s); at += 2)
		sum += (uint32_t)bytes[at] << 8 | bytes[at + 1];
	while (sum > UINT16_MAX)
		sum = (sum & UINT16_MAX) + (sum >> 16);
	return htons((uint16_t)~sum);
}

/* To the address's solicited-node group (RFC 4291, 2.7.1), and that group's MAC address (RFC 2464, 7). */
static ssize_t send_solicitation(const struct prober *p, const struct ip_prefix *address)
{
	struct ip_prefix group = ip_prefix_from("ff02::1:ff00:0");
	struct sockaddr_ll to = link_address(p, true);
	struct solicitation s = {0};

	memcpy(group.bytes + 13, address->bytes + 13, 3);
	s.ip.ip6_vfc = 6 << 4;
	s.ip.ip6_plen = htons(sizeof(s.nd));
	s.ip.ip6_nxt = IPPROTO_ICMPV6;
	s.ip.ip6_hlim = ND_HOP_LIMIT;
	memcpy(&s.ip.ip6_dst, group.bytes, sizeof(group.bytes));
	s.nd.nd_ns_type = ND_NEIGHBOR_SOLICIT;
	memcpy(&s.nd.nd_ns_target, address->bytes, sizeof(address->bytes));
	s.nd.nd_ns_cksum = checksum_of(&s);
	to.sll_addr[0] = to.sll_addr[1] = 0x33;
	memcpy(to.sll_addr + 2, group.bytes + 12, 4);
	return sendto(p->sockets[PROBE_IPV6].fd, &s, sizeof(s), 0, (const struct sockaddr *)&to,
		sizeof(to));
}

int prober_send(const struct prober *p, struct err *err)
{
	for (size_t i = 0; i < p->addresses.n; i++) {
		const struct ip_prefix address = ip_prefix_from(p->addresses.v[i]);

		if ((ip_prefix_is_v6(&address) ? send_solicitation : send_arp_probe)(
			    p, &address) < 0)
			return err_errno(
				err, errno, "the pod's interface does not send the probe");
	}
	return 0;
}

/* --- listening ---------------------------------------------------------------------------- */

/* Each ARP packet whose sender has the address counts, also a request: RFC 5227, 2.4. */
static void read_packet(struct prober *p, enum probe_socket which)
{
	const bool is_v6 = which == PROBE_IPV6;
	union {
		struct ether_arp arp;
		struct solicitation v6;
	} packet;
	struct sockaddr_ll from = {0};
	socklen_t size = sizeof(from);
	const ssize_t n = recvfrom(p->sockets[which].fd, &packet, sizeof(packet), 0,
		(struct sockaddr *)&from, &size);
	const void *claimed =
		is_v6 ? (const void *)&packet.v6.nd.nd_ns_target : packet.arp.arp_spa;
	const uint8_t *m = from.sll_addr;
	char mac[3 * ETH_ALEN];

	if (n < (ssize_t)(is_v6 ? sizeof(packet.v6) : sizeof(packet.arp)) ||
		from.sll_pkttype == PACKET_OTHERHOST ||
		(which != PROBE_PARENT && from.sll_ifindex != p->ifindex) ||
		memcmp(m, p->mac, ETH_ALEN) == 0)
		return;
	(void)snprintf(mac, sizeof(mac), "%02x:%02x:%02x:%02x:%02x:%02x", m[0], m[1], m[2],
		m[3], m[4], m[5]);
	for (size_t i = 0; i < p->addresses.n; i++) {
		const struct ip_prefix address = ip_prefix_from(p->addresses.v[i]);

		if (ip_prefix_is_v6(&address) == is_v6 &&
			memcmp(address.bytes, claimed, address.bits / 8) == 0)
			strmap_set(&p->answers, p->addresses.v[i], mac);
	}
}

void prober_listen(struct prober *p, uint64_t end_ms)
{
	for (uint64_t now = now_ms(); now < end_ms; now = now_ms()) {
		if (poll(p->sockets, ARRAY_SIZE(p->sockets), (int)(end_ms - now)) <= 0)
			continue;
		for (enum probe_socket which = 0; which < PROBE_SOCKET_MAX; which++)
			if (p->sockets[which].revents)
				read_packet(p, which);
	}
}

void prober_take_answers(const struct prober *p, struct nl *pod, struct strmap *to)
{
	LIST_FOR_EACH (const struct strmap_entry, answer, &p->answers)
		if (!nl_has_link_with_mac(pod, answer->value))
			strmap_set(to, answer->key, answer->value);
}

int address_probe(const void *ctx, void *result, struct err *err)
{
	const struct netns_probe *request = ctx;
	cleanup_link_info struct link_info link = {0};
	struct prober p = PROBER_INIT;
	cleanup_nl struct nl nl = {0};
	uint64_t start_ms;

	if (prober_open(&p, &request->addresses, err) < 0 ||
		inside_keep_capabilities(0, err) < 0 || nl_init(&nl, -1, err) < 0 ||
		nl_link_get_by_index(&nl, (int)request->ifindex.v, &link, err) < 0 ||
		prober_bind(&p, &link, &request->addresses, err) < 0)
		return -1;
	start_ms = now_ms();
	for (size_t i = 0; i < ARRAY_SIZE(sending_ms); i++) {
		prober_listen(&p, start_ms + sending_ms[i]);
		if (prober_send(&p, err) < 0)
			return -1;
	}
	prober_listen(&p, start_ms + PROBE_LISTEN_MS);
	prober_take_answers(&p, &nl, &((struct device_ask_result *)result)->answers);
	return 0;
}
