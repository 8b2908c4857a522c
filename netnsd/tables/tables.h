/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * netclaim's nftables tables in a pod. A device can have four, whose names end in that of its link, and the pod has two. The functions are
 * for a child in the pod's namespace (inquiry.h).
 */

#include "common/netdev/netlink/nl.h"
#include "netnsd/kernel/ruleset.h"
#include "netnsd/tables/nft.h"

/* Priorities of chains: linux/netfilter_ipv4.h. */
#define BEFORE_CONNTRACK (-350)
#define AFTER_FILTERS    200

#define ANSWER_TABLE "netclaim"
#define LINK_TABLE   "netclaim-"
/* These are too long to be LINK_TABLE with a link's name. */
#define FRAMES_TABLE "netclaim-packet-sockets-"
#define FENCE_TABLE  "netclaim-pod-is-no-router"

/* The result borrows `name`. */
struct object_name pod_table_id(const struct pod_table *t, char name[static NFT_NAME_SIZE]);
/* As nft_open(). */
[[nodiscard]] int pod_table_open(struct nft *ret, const struct pod_table *t, struct err *err);
/* Gives the pod the table, or removes it. Returns 1 if the pod lacks a table that is kept. */
[[nodiscard]] int pod_table_set(const struct pod_table *t, struct err *err);

/* Replaces the rules of an opened table of one kind. */
typedef int table_set_fn(struct nft *nft, const struct pod_table *t, struct err *err);
table_set_fn
	bridged_table_set; /* family bridge: which frames of a bridge in the pod a link carries */
table_set_fn
	filter_table_set; /* inet: which connections are allowed; the links need not exist yet */
table_set_fn guard_table_set; /* netdev: which frames a link may send */
table_set_fn
	frames_table_set; /* netdev: egress for the frames that have passed no hook of inet */
table_set_fn
	answer_table_set; /* inet: the source and the link of answers; the sets keep their flows */
table_set_fn fence_table_set; /* inet: what the pod's links must not forward or take */

struct eth0 {
	bool exists;
	struct ip_prefix addresses[2]; /* of IPv4 and IPv6; each may be none */
};
/* Of the link that the cluster's network has given the pod. */
[[nodiscard]] int eth0_read(struct nl *nl, struct eth0 *ret, struct err *err);

/* The name of the set of the clients that have called this address. The caller frees it. */
char *answer_set_name(const char *address);
