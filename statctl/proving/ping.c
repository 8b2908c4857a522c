/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/proving/ping.h"

#include <errno.h>
#include <netinet/icmp6.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/ip_icmp.h>
#include <poll.h>
#include <string.h>

#include "common/base/util.h"

#define CLOSED_PORT 33434 /* the first one of traceroute */

union socket_address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

static union socket_address address_of_host(const struct pinging *p, uint16_t port)
{
	union socket_address to;

	memset(&to, 0, sizeof(to));
	if (ip_prefix_is_v6(&p->host)) {
		to.v6.sin6_family = AF_INET6;
		to.v6.sin6_port = htons(port);
		memcpy(&to.v6.sin6_addr, p->host.bytes, sizeof(to.v6.sin6_addr));
	} else {
		to.v4.sin_family = AF_INET;
		to.v4.sin_port = htons(port);
		memcpy(&to.v4.sin_addr, p->host.bytes, sizeof(to.v4.sin_addr));
	}
	return to;
}

static int bind_to_link(int fd, const struct pinging *p)
{
	return setsockopt(fd, SOL_SOCKET, SO_BINDTOIFINDEX, &p->ifindex, sizeof(p->ifindex));
}

int ping_open(struct pinging *p, struct err *err)
{
	const bool is_v6 = ip_prefix_is_v6(&p->host);
	const int family = ip_prefix_family(&p->host),
		  protocol = is_v6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP, probe = IP_PMTUDISC_PROBE;

	p->fd = socket(family, SOCK_DGRAM | SOCK_CLOEXEC, protocol);
	p->is_raw = p->fd < 0 && p->may_be_raw;
	if (p->is_raw)
		p->fd = socket(family, SOCK_RAW | SOCK_CLOEXEC, protocol);
	if (p->fd >= 0 && bind_to_link(p->fd, p) == 0 &&
		setsockopt(p->fd, is_v6 ? SOL_IPV6 : SOL_IP,
			is_v6 ? IPV6_MTU_DISCOVER : IP_MTU_DISCOVER, &probe,
			sizeof(probe)) == 0)
		return 0;
	(void)err_errno(err, errno, "opening a socket for pings");
	ping_close(p);
	return -1;
}

void ping_close(struct pinging *p)
{
	close_fd(&p->fd);
}

/* The headers of an echo are alike in both families. Only a raw socket of IPv4 uses the checksum, to which the zeros of the
 * payload add nothing (RFC 1071). */
static void send_echo(struct pinging *p, size_t len)
{
	const union socket_address to = address_of_host(p, 0);
	cleanup_free struct icmphdr *echo = xcalloc(1, len);
	uint32_t sum;

	echo->type = ip_prefix_is_v6(&p->host) ? ICMP6_ECHO_REQUEST : ICMP_ECHO;
	echo->un.echo.sequence = htons(++p->sequence);
	sum = ((uint32_t)echo->type << 8) + p->sequence;
	echo->checksum = htons((uint16_t)~(sum + (sum >> 16)));
	if (sendto(p->fd, echo, len, 0, &to.any, sizeof(to)) < 0)
		p->is_filtered |= errno == EPERM;
}

/* An answer of this size counts, also a late one to an earlier request. A raw socket gets all ICMP packets of the link, those of
 * IPv4 with their header. */
static bool receive_echo(const struct pinging *p, size_t len)
{
	const bool is_v6 = ip_prefix_is_v6(&p->host);
	const size_t at = p->is_raw && !is_v6 ? sizeof(struct iphdr) : 0;
	cleanup_free uint8_t *packet =
		xcalloc(1, at + len + 1); /* a ping socket ignores MSG_TRUNC */
	union socket_address from;
	socklen_t from_len = sizeof(from);

	memset(&from, 0, sizeof(from));
	if (recvfrom(p->fd, packet, at + len + 1, MSG_DONTWAIT, &from.any, &from_len) !=
		(ssize_t)(at + len))
		return false;
	if (!p->is_raw)
		return true;
	if (is_v6)
		return packet[at] == ICMP6_ECHO_REPLY &&
		       memcmp(&from.v6.sin6_addr, p->host.bytes, sizeof(from.v6.sin6_addr)) ==
			       0;
	return packet[at] == ICMP_ECHOREPLY &&
	       memcmp(&from.v4.sin_addr, p->host.bytes, sizeof(from.v4.sin_addr)) == 0;
}

bool ping_answers(struct pinging *p, uint32_t size, int tries)
{
	const size_t len = size - (ip_prefix_is_v6(&p->host) ? sizeof(struct ip6_hdr)
							     : sizeof(struct iphdr));

	while (tries-- > 0) {
		uint64_t end_ms;

		send_echo(p, len);
		end_ms = now_ms() + PING_WAIT_MS;
		for (uint64_t now = now_ms(); now < end_ms; now = now_ms())
			if (poll(&(struct pollfd){.fd = p->fd, .events = POLLIN}, 1,
				    (int)(end_ms - now)) > 0 &&
				receive_echo(p, len))
				return true;
	}
	return false;
}

bool ping_closed_port(const struct pinging *p, int tries)
{
	const union socket_address to = address_of_host(p, CLOSED_PORT);
	cleanup_close int fd = socket(to.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	char byte = 0;

	if (fd < 0 || bind_to_link(fd, p) < 0 || connect(fd, &to.any, sizeof(to)) < 0)
		return false;
	while (tries-- > 0) {
		if (send(fd, &byte, 1, 0) < 0)
			return errno == ECONNREFUSED;
		if (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, PING_WAIT_MS) > 0)
			return recv(fd, &byte, 1, MSG_DONTWAIT) < 0 && errno == ECONNREFUSED;
	}
	return false;
}
