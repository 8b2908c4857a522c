/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The addresses of all links of a network namespace, and what its routes in any table show of the
 * networks. Loopback addresses and link-local ones of IPv6 are left out: no pool has them.
 */

#include "common/netdev/netlink/nl.h"

enum node_address_kind {
	NODE_OWN,
	NODE_NEXT_HOP,
	NODE_ON_LINK, /* the destination of a route without a gateway, if it is a subnet */
	NODE_DEFAULT, /* that of a default route */
};

struct node_address {
	enum node_address_kind kind;
	struct ip_prefix prefix; /* a next hop is a single address */
	int ifindex;             /* of the link that has it; 0 for a next hop */
	bool is_removed;         /* in a report: its address or route was deleted */
	/* of NODE_DEFAULT */
	struct ip_prefix gateway; /* may be none */
	uint32_t metric;
	bool is_of_main_table;
};
typedef void node_address_fn(void *ctx, const struct node_address *address);

/* Calls each() for all of them. It may be called several times for the same one. */
[[nodiscard]] int node_addresses_list(
	struct nl *nl, node_address_fn *each, void *ctx, struct err *err);

/* Has the kernel report changes on a socket of reports_open(). */
[[nodiscard]] int node_addresses_watch(int fd, struct err *err);
/* The same only for addresses and default routes, so that the links and routes of pods wake no process. */
[[nodiscard]] int node_addresses_watch_own(int fd, struct err *err);
/* Calls each() for what has changed since the last call. Returns false if reports were lost. */
bool node_addresses_drain(int fd, node_address_fn *each, void *ctx);
/* Calls each() for the addresses in these messages of rtnetlink. */
void node_addresses_parse(void *messages, size_t len, node_address_fn *each, void *ctx);
