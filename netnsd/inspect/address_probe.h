/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Has a link in a running pod ask whether another host has its addresses. The kernel cannot do that for an address that is
 * in use, so this needs packet sockets and CAP_NET_RAW.
 */

#include <linux/if_ether.h>
#include <poll.h>

#include "common/netdev/netlink/nl.h"
#include "netnsd/kernel/inquiry.h"

enum probe_socket { PROBE_IPV4, PROBE_IPV6, PROBE_PARENT, PROBE_SOCKET_MAX };

/* For a child of netnsd, whose exit frees it. */
struct prober {
	struct pollfd sockets[PROBE_SOCKET_MAX]; /* -1: not needed */
	int ifindex;
	uint8_t mac[ETH_ALEN];
	bool sends_by_parent; /* ARP probes, with the parent's MAC address; set it before prober_bind() */
	struct strlist addresses;
	struct strmap answers;
};
#define PROBER_INIT                                                                            \
	{                                                                                      \
		.sockets = { {.fd = -1}, {.fd = -1}, {.fd = -1} }                              \
	}

/* Opens the sockets for the families of these addresses. Only this and the next function need CAP_NET_RAW. */
int prober_open(struct prober *p, const struct strlist *addresses, struct err *err);
/* Call this in the node's namespace for sends_by_parent, and for an ipvlan, whose parent gets the answers to its ARP probes. */
void prober_open_on_parent(struct prober *p);
/* Chooses the link, and some of the addresses. */
int prober_bind(struct prober *p, const struct link_info *link, const struct strlist *addresses,
	struct err *err);
/* Sends one probe for each address. */
int prober_send(const struct prober *p, struct err *err);
/* Collects answers until now_ms() is end_ms. */
void prober_listen(struct prober *p, uint64_t end_ms);
/* Adds address -> MAC address for each answer. Linux answers ARP on all its links, so those of the pod's own are left out. */
void prober_take_answers(const struct prober *p, struct nl *pod, struct strmap *to);

/* The context is a struct netns_probe, and the result a struct device_ask_result. It takes PROBE_LISTEN_MS. */
inquiry_job address_probe;
