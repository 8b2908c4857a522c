/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The receive queues of an interface, by the generic netlink family "netdev", which lists them since Linux 6.8
 * (Documentation/netlink/specs/netdev.yaml).
 */

#include "common/netdev/netlink/nl.h"

#define QUEUES_MAX 4096 /* of a link: rtnl_create_link(), net/core/rtnetlink.c */
#define NO_LEASES "this kernel leases no queues: Linux 7.1 or later is needed"

struct queue_set {
	uint8_t bits[QUEUES_MAX / 8];
	unsigned n;
};
void queue_set_add(struct queue_set *set, unsigned queue);
bool queue_set_has(const struct queue_set *set, unsigned queue);

struct queues {
	struct nl nl;
	uint16_t family; /* 0: this kernel does not have it */
	bool can_lease;  /* queue-create, of Linux 7.1 and later */
};

/* The interface of a pod that has leased a queue. */
struct queue_lease {
	int ifindex; /* 0: the queue is not leased */
	int netns_id; /* of its namespace, as the host numbers them (RTM_GETNSID); -1: the host's own */
	unsigned queue; /* its number there */
};

/* The active receive queues of an interface, 0 to n - 1. */
struct queue_list {
	struct queue_lease *leases; /* of each queue */
	unsigned n;
};

[[nodiscard]] int queues_open(struct queues *q, struct err *err);
[[nodiscard]] int queues_find_family(struct queues *q, struct err *err); /* a part of it, for tests */
/* *ret is zeroed. An interface that is down has none. */
[[nodiscard]] int queues_list(struct queues *q, int ifindex, struct queue_list *ret, struct err *err);
void queue_list_fini(struct queue_list *list);
#define cleanup_queue_list __attribute__((cleanup(queue_list_fini)))

/* Leases a queue of the host's interface to the one with lease->ifindex in the namespace of the socket pod, where
 * the host has the number host_id, and sets lease->queue. The lease ends with that interface, not before. */
[[nodiscard]] int queues_lease(const struct queues *q, struct nl *pod, int host_id, int ifindex, unsigned queue,
	struct queue_lease *lease, struct err *err);
