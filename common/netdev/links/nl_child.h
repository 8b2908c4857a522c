/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Links on top of another one: macvlan, ipvlan and VLAN. Also pairs of veth. */

#include "common/netdev/netlink/nl.h"

struct new_veth {
	const char *peer_name, *peer_mac;
	int peer_netns_fd;
	uint32_t mtu; /* of both ends */
};

struct new_child {
	const char *kind, *name;
	const char *mac; /* NULL: the kernel's choice */
	int parent;      /* index in the namespace of the socket; 0 for a veth */
	int netns_fd;    /* where it is created; -1: beside its parent */
	int ifindex;
	uint32_t group;
	uint32_t mode;  /* MACVLAN_MODE_* or IPVLAN_MODE_* (linux/if_link.h) */
	uint16_t flags; /* IPVLAN_F_* */
	uint16_t vlan;
	const struct strlist *sources; /* MAC addresses for MACVLAN_MODE_SOURCE */
	struct new_veth veth;
};

/* It is down. The kernel loads the module for its kind if necessary. */
[[nodiscard]] int nl_child_add(struct nl *nl, const struct new_child *child, struct err *err);

#define BURSTS_PER_S  100
#define QUEUED_BURSTS 5

/* The bytes that a limited link sends at once. The bucket must hold a whole frame, or tbf drops each. */
static inline uint32_t nl_rate_burst(const struct link_info *link, uint64_t bits_per_s)
{
	const uint64_t frames = 2 * ((uint64_t)link->numbers[LINK_MTU] + ETH_HLEN);

	return (uint32_t)MIN(MAX(bits_per_s / 8 / BURSTS_PER_S, frames),
		(uint64_t)INT32_MAX / QUEUED_BURSTS);
}

/* Replaces the link's queueing discipline by one that sends no more than this. */
[[nodiscard]] int nl_link_limit_rate(
	struct nl *nl, const struct link_info *link, uint64_t bits_per_s, struct err *err);
/* Fails unless the link has that kind of queueing discipline. */
[[nodiscard]] int nl_link_check_rate_limit(
	struct nl *nl, const struct link_info *link, struct err *err);
