/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Asks one host for an IP packet. Each try blocks for up to PING_WAIT_MS. */

#include "common/base/err.h"
#include "common/base/ip.h"

#define PING_WAIT_MS 200
#define SMALL_PACKET 68 /* every link carries it */

struct pinging {
	struct ip_prefix host;
	int ifindex;     /* by which the packets leave; 0: any */
	bool may_be_raw; /* without ping sockets, try CAP_NET_RAW */
	/* results */
	bool is_filtered; /* the sender's own filter has refused a ping */
	/* private */
	int fd;
	bool is_raw;
	uint16_t sequence;
};

/* Needs the sysctl ping_group_range, or may_be_raw. The socket neither fragments a packet nor follows a path's MTU. */
[[nodiscard]] int ping_open(struct pinging *p, struct err *err);
void ping_close(struct pinging *p);
/* size is that of the IP packet. */
bool ping_answers(struct pinging *p, uint32_t size, int tries);
/* Whether the host reports a closed UDP port. It needs neither ping_open() nor a privilege. */
bool ping_closed_port(const struct pinging *p, int tries);
