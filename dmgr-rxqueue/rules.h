/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* An adapter's n-tuple rules, which send chosen packets to a queue: `ethtool -N`. */

#include "common/netdev/netlink/nl.h"
#include "common/record/check.h"
#include "common/parameters/link_options.h"

/* Packets to one address. */
struct flow {
	struct ip_prefix address;
	uint8_t protocol; /* IPPROTO_TCP or IPPROTO_UDP; 0: all, and there is no port */
	uint16_t port;
};

/* What a claim steers to its queue. */
struct flows {
	struct flow v[MAX_POD_IPS];
	size_t n;
};

#define RULE_NO_QUEUE UINT32_MAX

struct rule {
	uint32_t location;
	uint32_t queue; /* RULE_NO_QUEUE: it drops, or leads to a virtual function */
	bool spreads;   /* the entries of the table of an RSS context are added to queue */
	uint32_t context;
	bool is_flow; /* it matches that and nothing else, and does not spread */
	struct flow flow;
};
bool rule_matches(const struct rule *rule, const struct flow *flow);
/* Whether it is the rule that sends one of the flows to this queue. */
bool rule_steers(const struct rule *rule, const struct flows *flows, uint32_t queue);

struct rules {
	struct nl *nl;
	const char *if_name;
	struct rule *v;
	size_t n;
	uint32_t size;      /* of the table */
	bool driver_places; /* it chooses the location of a new rule */
};
void rules_fini(struct rules *rules);
#define cleanup_rules __attribute__((cleanup(rules_fini)))

/* Returns 1 if the adapter takes rules now, 0 if not, -1 if that cannot be read. Unless it is 1, err says why. */
[[nodiscard]] int rules_are_on(struct nl *nl, const char *if_name, struct err *err);
/* *ret is zeroed. An adapter without rules has none. Both arguments are borrowed. */
[[nodiscard]] int rules_read(
	struct nl *nl, const char *if_name, struct rules *ret, struct err *err);
/* Adds one to the adapter, in a free location, and at the end of the list. */
[[nodiscard]] int rules_add(
	struct rules *rules, const struct flow *flow, uint32_t queue, struct err *err);
/* From the adapter; the list stays. */
[[nodiscard]] int rules_delete(
	const struct rules *rules, const struct rule *rule, struct err *err);
