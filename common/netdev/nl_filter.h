/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Filters the frames of a link with classic BPF, which needs only CAP_NET_ADMIN: tc-bpf(8). */

#include <linux/filter.h>

#include "common/netdev/nl.h"

/* Runs the program for each frame that the link receives or sends. It reads the frame from its
 * Ethernet header on, and returns TC_ACT_OK or TC_ACT_SHOT (linux/pkt_cls.h). Can be repeated.
 * The kernel needs sch_ingress and cls_bpf. */
int nl_filter_set(struct nl *nl, int ifindex, const struct sock_filter *program, uint16_t n,
	struct err *err);
