/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Neighbors of a link, over rtnetlink: permanent ones, and those that the kernel resolves. */

#include "common/netdev/netlink/nl.h"

struct link_neighbor {
	struct ip_prefix address;
	char mac[LINK_MAC_SIZE];    /* "" for a proxy: the link answers for the address */
	uint8_t flags;              /* NTF_* (linux/neighbour.h) */
	uint8_t proto;              /* RTPROT_* */
};

LIST_TYPE(neighbor_list, struct link_neighbor);
#define cleanup_neighbor_list __attribute__((cleanup(neighbor_list_fini)))

#define MAX_LISTED_NEIGHBORS 256

/* Lists those of a link that do not age, and its proxies: the first MAX_LISTED_NEIGHBORS. *ret is zeroed. */
[[nodiscard]] int nl_neighbor_list(struct nl *nl, int ifindex, struct neighbor_list *ret, struct err *err);
/* The same without proxies and without a limit, so it is not for a pod's namespace. */
[[nodiscard]] int nl_neighbor_list_permanent(struct nl *nl, int ifindex, struct neighbor_list *ret, struct err *err);
/* Replaces another entry for the address. The link must be up: its neighbors are lost when it goes down. */
[[nodiscard]] int nl_neighbor_set(struct nl *nl, int ifindex, const struct link_neighbor *neighbor, struct err *err);
/* Deletes the entry for its address, also one that the kernel has resolved. It is no error if there is none. */
[[nodiscard]] int nl_neighbor_remove(struct nl *nl, int ifindex, const struct link_neighbor *neighbor, struct err *err);

/* Looks for a neighbor with this MAC address on any link; by its link-local address only if it is a router. Returns the link's index, or 0 if there is none. */
[[nodiscard]] int nl_neighbor_find(struct nl *nl, const char *mac, struct ip_prefix *ret, struct err *err);

/* What the neighbor table has for one address. */
struct neighbor_entry {
	bool exists;
	bool is_static;          /* an administrator or a daemon has made it, and the kernel does not age it */
	bool is_reachable;       /* its host has answered lately */
	bool is_incomplete;      /* the kernel is asking all hosts for it */
	bool is_failed;          /* the kernel has had no answer */
	uint64_t confirmed_ms;   /* how long ago the host last answered, or a connection through it made progress */
	uint64_t updated_ms;     /* how long ago its state changed */
	char mac[LINK_MAC_SIZE]; /* "": it is not resolved */
};
[[nodiscard]] int nl_neighbor_get(struct nl *nl, int ifindex, const struct ip_prefix *address, struct neighbor_entry *ret, struct err *err);

/* A host that the kernel has heard from within this time is not asked. */
#define NEIGHBOR_FRESH_MS 5000
bool neighbor_entry_is_confirmed(const struct neighbor_entry *entry, uint64_t within_ms);
bool neighbor_entry_has_failed(const struct neighbor_entry *entry, uint64_t within_ms);

/* Traffic depends on an entry that has a MAC address, so the next two functions leave such an entry alone. */

/* Has the kernel send one ARP request or neighbor solicitation to all hosts, and keep the answer. */
[[nodiscard]] int nl_neighbor_solicit(struct nl *nl, int ifindex, const struct ip_prefix *address, struct err *err);
[[nodiscard]] int nl_neighbor_forget_unresolved(struct nl *nl, int ifindex, const struct ip_prefix *address, struct err *err);
/* Does to an entry what a packet for its host would do. The kernel verifies a stale entry some seconds later. */
[[nodiscard]] int nl_neighbor_use(struct nl *nl, int ifindex, const struct ip_prefix *address, struct err *err);
/* For an address without an entry: makes one without sending anything. The kernel fills it when an answer arrives. */
[[nodiscard]] int nl_neighbor_expect(struct nl *nl, int ifindex, const struct ip_prefix *address, struct err *err);
/* Replaces the entry, and has the kernel ask this host by unicast. Only for a namespace without traffic. */
[[nodiscard]] int nl_neighbor_probe(struct nl *nl, int ifindex, const struct link_neighbor *neighbor, struct err *err);
