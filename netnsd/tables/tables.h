/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The tables of nftables in a pod. A device can have three, all named netclaim-<link>. The
 * functions are jobs for a child in the pod's namespace (inquiry.h). Each call replaces its table's
 * rules, or removes the table if the request asks for nothing.
 */

#include "common/wire/api_netns.h"
#include "netnsd/kernel/inquiry.h"

/* Priorities of chains: linux/netfilter_ipv4.h. */
#define BEFORE_CONNTRACK (-350)
#define AFTER_FILTERS    200

/* Family inet: which connections are allowed. The request is a struct netns_filter. The links need
 * not exist yet. */
inquiry_job filter_table_set;

/* Family netdev: which frames a link may send. The request is a struct netns_guard. The kernel may
 * remove the chains with the link. */
inquiry_job guard_table_set;
/* Only a table for antiSpoofing has these chains. The first has the same name in all releases. The second is renamed
 * when the rules change, like ANSWER_TABLE_CHAIN below. */
#define GUARD_ARP_CHAIN   "arp-sender"
#define GUARD_TABLE_CHAIN "ipv4-sender"

/* Family bridge: the link with this index carries no frames of a bridge in the pod. A part of both jobs above.
 * The index 0 removes the table, and without one nothing is done. With guest_mac, the link
 * only refuses to send frames from other addresses. */
[[nodiscard]] int bridged_table_set(
	const char *link, struct rec_int ifindex, const char *guest_mac, struct err *err);

/* Family inet, named netclaim, for all devices of the pod: the source and the link of answers. The request is a
 * struct udp_answers. The sets keep their flows. */
inquiry_job answer_table_set;
/* A chain that this table always has. A release that changes the table's rules renames the chain, so that netns.verify finds
 * the tables of earlier releases, and statd sets them again. */
#define ANSWER_TABLE_CHAIN "corrected"
/* The name of the set of the clients that have called this address. The caller frees it. */
char *answer_set_name(const char *address);
/* Family inet, for all devices of the pod: what its links must not forward or take. The request is a struct udp_answers. */
inquiry_job fence_table_set;
/* It stands in that table's name in place of a link, and is too long for one. */
#define FENCE_TABLE "pod-is-no-router"
/* For a struct netns_verify. ERR_NOT_FOUND: a table is missing. ERR_CONFLICT: one has the rules of an earlier release. */
inquiry_job tables_verify;
