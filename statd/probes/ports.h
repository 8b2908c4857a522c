/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The node's ports, each with its budgets of ARP and neighbor discovery packets. A switch with ARP inspection turns a port off
 * above 15 packets a second, and many routers drop the excess. Such a switch accepts only leased addresses, so a pod's start
 * waits for a budget only on a port that has a DHCP network. The budgets have 14 packets together.
 */

#include "statd/node/node.h"
#include "statd/probes/budget.h"

enum port_budget {
	BUDGET_UNASKED, /* all that netclaim sends for running pods by itself */
	BUDGET_ASKED,   /* the probes before a pod's start, and those of a diagnosis */
	BUDGET_ANNOUNCE, /* the announcement of a new link, which must not wait behind those probes */
	BUDGET_LEASE, /* a new lease, because its server soon asks the pod for its MAC address */
	BUDGET_MAX,
};

enum probe_urgency {
	URGENCY_DIAGNOSIS, /* a user waits for the result */
	URGENCY_NETWORK,   /* the answer concerns all pods of a network */
	URGENCY_POD,
	URGENCY_ROUTINE,
	URGENCY_MAX,
};

struct probe_port {
	struct probe_port *next;
	struct statd *s;
	char *name;
	struct budget budgets[BUDGET_MAX];
	bool has_dhcp;
	uint64_t devices_revision; /* for which has_dhcp was found out */
	/* of probes.c */
	struct probe_order *orders; /* the most urgent first */
	struct shared_hop *hops;
	uint64_t served_ms[URGENCY_MAX]; /* when an order of this urgency last sent a packet */
	struct retry alarm;
};

/* That of the row's parent or PF, or of a whole adapter. It lasts until ports_close(). */
struct probe_port *port_of_row(struct statd *s, const struct alloc_row *row);
/* Whether the start of the row's pod waits for the budgets. */
bool port_limits_starts(struct statd *s, const struct alloc_row *row);
/* For packets that a goal has sent. Returns now_ms() at which they may leave. */
uint64_t port_reserve(
	struct statd *s, const struct alloc_row *row, enum port_budget which, unsigned n);
void ports_close(struct statd *s);
