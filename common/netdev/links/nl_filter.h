/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Filters the frames of a link with classic BPF, which needs only CAP_NET_ADMIN: tc-bpf(8). */

#include <linux/filter.h>

#include "common/netdev/netlink/nl.h"

/* These run the program for each frame that the link receives, or sends. It reads the frame from its
 * Ethernet header on, and returns TC_ACT_OK or TC_ACT_SHOT (linux/pkt_cls.h). Can be repeated.
 * The kernel needs sch_ingress and cls_bpf. */
[[nodiscard]] int nl_filter_received(struct nl *nl, int ifindex,
	const struct sock_filter *program, uint16_t n, struct err *err);
[[nodiscard]] int nl_filter_sent(struct nl *nl, int ifindex, const struct sock_filter *program,
	uint16_t n, struct err *err);
/* Makes the received frames for which the program returns -1 frames for another host: the node's own
 * protocols drop them. For others it returns 0. Can be repeated. The kernel also needs act_skbedit. */
[[nodiscard]] int nl_filter_disown(struct nl *nl, int ifindex,
	const struct sock_filter *program, uint16_t n, struct err *err);
/* Turns on the reverse path filter of IPv4, with which a link without an address receives no IPv4 packet, and has the link
 * answer no ARP request. */
[[nodiscard]] int nl_filter_ipv4(struct nl *nl, int ifindex, struct err *err);
/* Whether the link's received frames pass a tc filter that is not a BPF program, such as one that redirects them to a guest. */
bool nl_filter_may_redirect(struct nl *nl, int ifindex);
