/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Children of the host's links that are in other network namespaces. The kernel does not show
 * them with their parent. They are found in the namespaces that have a number on the host
 * (`ip netns list-id`), as each has that a veth pair leads to or that a link was moved into.
 */

#include "common/netdev/netlink/nl.h"

/* A Bloom filter of the addresses of one family that a search has seen in other namespaces. */
struct far_addresses {
	uint64_t read_ms; /* when that search began; 0: the filter is incomplete */
	uint8_t bits[1024];
};

struct far_child_search {
	const char *kind;
	struct ip_prefix
		address; /* if it is set, the children with this address are found, of any kind */
	/* With address, and may be NULL. The search reads nothing if an earlier one, which is at most max_age_ms old, has not
	 * seen the address. So many searches at one time read each namespace once. */
	struct far_addresses *seen;
	uint64_t max_age_ms;
	uint64_t max_ms; /* no further namespace is read after this time; 0: no limit */
	/* Returns true to end the search. far_lower of the link is the index of a link of the host. */
	bool (*each)(void *ctx, const struct link_info *link);
	void *ctx;
};

/* host_netns_fd is the namespace of the socket. A namespace that cannot be read is left out. */
[[nodiscard]] int nl_far_child_search(struct nl *host, int host_netns_fd,
	const struct far_child_search *search, struct err *err);
