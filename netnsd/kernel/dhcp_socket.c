/* SPDX-License-Identifier: Apache-2.0 */
#include "netnsd/kernel/dhcp_socket.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "common/base/util.h"

#define CLIENT_PORT 68

/* ip: the offset of the IP header (RFC 791, 3.1). */
[[nodiscard]] static int set_filter(int fd, uint32_t ip, struct err *err)
{
	struct sock_filter instructions[] = {
		BPF_STMT(BPF_LD | BPF_H | BPF_ABS, (uint32_t)(SKF_AD_OFF + SKF_AD_PROTOCOL)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ETH_P_IP, 0, 8),
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, ip + 9), /* protocol */
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, IPPROTO_UDP, 0, 6),
		BPF_STMT(BPF_LD | BPF_H | BPF_ABS, ip + 6), /* no first fragment */
		BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, 0x1fff, 4, 0),
		BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, ip),     /* length of the header */
		BPF_STMT(BPF_LD | BPF_H | BPF_IND, ip + 2), /* destination port */
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, CLIENT_PORT, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	const struct sock_fprog filter = {.len = ARRAY_SIZE(instructions), .filter = instructions};
	const int yes = 1;

	if (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) == 0 &&
		setsockopt(fd, SOL_SOCKET, SO_LOCK_FILTER, &yes, sizeof(yes)) == 0)
		return 0;
	return err_errno(err, errno, "the filter of a packet socket");
}

int dhcp_socket_open(const struct netns_socket *wanted, struct err *err)
{
	const char *if_name = wanted->if_name;
	const bool has_frames = wanted->has_frames.v;
	/* without a protocol it receives nothing until it is bound */
	cleanup_close int fd =
		socket(AF_PACKET, (has_frames ? SOCK_RAW : SOCK_DGRAM) | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct sockaddr_ll link = {
		.sll_family = AF_PACKET, .sll_protocol = htons(has_frames ? ETH_P_ALL : ETH_P_IP)};
	struct ifreq interface = {.ifr_ifindex = (int)wanted->ifindex.v};
	const int yes = 1;

	if (fd < 0) {
		(void)err_errno(err, errno, "opening a packet socket");
		return err->sys == EAFNOSUPPORT ? err_kernel_needs(err, "CONFIG_PACKET") : -1;
	}
	if (set_filter(fd, has_frames ? ETH_HLEN : 0, err) < 0)
		return -1;
	if (has_frames) /* or else the kernel clones each packet that the pod sends */
		(void)setsockopt(fd, SOL_PACKET, PACKET_IGNORE_OUTGOING, &yes, sizeof(yes));
	memcpy(interface.ifr_name, if_name, MIN(strlen(if_name), sizeof(interface.ifr_name) - 1));
	if (!wanted->ifindex.set && ioctl(fd, SIOCGIFINDEX, &interface) < 0)
		return err_errno(err, errno, "interface %s", if_name);
	link.sll_ifindex = interface.ifr_ifindex;
	if (bind(fd, (const struct sockaddr *)&link, sizeof(link)) < 0)
		return err_errno(err, errno, "binding a packet socket to %s", if_name);
	return take_fd(&fd);
}
