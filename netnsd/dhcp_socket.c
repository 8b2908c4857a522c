/* SPDX-License-Identifier: Apache-2.0 */
#include "netnsd/dhcp_socket.h"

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

/* A packet begins with its IP header: RFC 791, 3.1. */
static struct sock_filter instructions[] = {
	BPF_STMT(BPF_LD | BPF_B | BPF_ABS, 9), /* protocol */
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, IPPROTO_UDP, 0, 6),
	BPF_STMT(BPF_LD | BPF_H | BPF_ABS, 6), /* no first fragment */
	BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, 0x1fff, 4, 0),
	BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, 0), /* length of the header */
	BPF_STMT(BPF_LD | BPF_H | BPF_IND, 2),  /* destination port */
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, CLIENT_PORT, 0, 1),
	BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
	BPF_STMT(BPF_RET | BPF_K, 0),
};

static int set_filter(int fd, struct err *err)
{
	const struct sock_fprog filter = {.len = ARRAY_SIZE(instructions), .filter = instructions};
	const int yes = 1;

	if (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) == 0 &&
		setsockopt(fd, SOL_SOCKET, SO_LOCK_FILTER, &yes, sizeof(yes)) == 0)
		return 0;
	return err_errno(err, errno, "the filter of a packet socket");
}

int dhcp_socket_open(const char *if_name, struct err *err)
{
	/* without a protocol it receives nothing until it is bound */
	cleanup_close int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct sockaddr_ll link = {.sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_IP)};
	struct ifreq interface = {0};

	if (fd < 0) {
		(void)err_errno(err, errno, "opening a packet socket");
		return err->sys == EAFNOSUPPORT ? err_kernel_needs(err, "CONFIG_PACKET") : -1;
	}
	if (set_filter(fd, err) < 0)
		return -1;
	memcpy(interface.ifr_name, if_name, MIN(strlen(if_name), sizeof(interface.ifr_name) - 1));
	if (ioctl(fd, SIOCGIFINDEX, &interface) < 0)
		return err_errno(err, errno, "interface %s", if_name);
	link.sll_ifindex = interface.ifr_ifindex;
	if (bind(fd, (const struct sockaddr *)&link, sizeof(link)) < 0)
		return err_errno(err, errno, "binding a packet socket to %s", if_name);
	return take_fd(&fd);
}
