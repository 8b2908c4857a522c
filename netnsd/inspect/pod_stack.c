/* SPDX-License-Identifier: Apache-2.0 */
#include "netnsd/inspect/pod_stack.h"

#include <linux/if_ether.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/util.h"

#define MAX_LIST_BYTES (1u << 20)

/* "sk RefCnt Type Proto Iface ...": packet_seq_show(), net/packet/af_packet.c. */
static bool is_socket_of_stack(char *line, int ifindex)
{
	char *rest = NULL;
	const char *protocol = strtok_r(line, " ", &rest), *link;

	for (int i = 0; protocol && i < 3; i++)
		protocol = strtok_r(NULL, " ", &rest);
	link = protocol ? strtok_r(NULL, " ", &rest) : NULL;
	return link && strtol(protocol, NULL, 16) == ETH_P_ALL &&
	       strtol(link, NULL, 10) == ifindex;
}

bool pod_has_stack(int fd, int ifindex)
{
	cleanup_free char *list = xcalloc(1, MAX_LIST_BYTES + 1);
	char *rest = NULL;
	size_t size = 0;
	ssize_t n = 0;

	while (fd >= 0 && size < MAX_LIST_BYTES &&
		(n = read(fd, list + size, MAX_LIST_BYTES - size)) > 0)
		size += (size_t)n;
	if (n != 0)
		return true;
	for (char *line = strtok_r(list, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest))
		if (is_socket_of_stack(line, ifindex))
			return true;
	return false;
}
