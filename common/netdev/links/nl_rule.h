/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Rules of policy routing, over rtnetlink. They belong to a network namespace, not to a link. */

#include <linux/fib_rules.h>

#include "common/netdev/netlink/nl.h"

struct link_rule {
	int family; /* AF_INET or AF_INET6 */
	uint32_t priority;
	struct ip_prefix source, destination; /* subnets; none or /0: any */
	uint32_t mark, mask;     /* mask 0: any */
	char incoming[IFNAMSIZ]; /* name of the link that a packet comes in by; "": any */
	char outgoing[IFNAMSIZ]; /* name of the link that a socket is bound to; "": any */
	uint32_t table;          /* 0: that of the packet's VRF */
	uint8_t proto;           /* RTPROT_* of the program that has added it */
	bool is_inverted;        /* it applies to the packets that do not match; only listed */
	uint8_t ip_proto;          /* IPPROTO_*; 0: any */
	struct fib_rule_port_range ports; /* of the destination; 0 to 0: any */
	struct fib_rule_port_range source_ports;
	uint32_t suppressed_group; /* a route by a link of this IFLA_GROUP counts as none; 0: no group */
	uint32_t least_length;     /* a route with a shorter prefix counts as none */
	bool finds_source; /* IPv6: a lookup without a source matches if the route found would give it this source */
};

/* Also true for a rule as it was added and the same rule as it is listed. */
bool link_rule_equal(const struct link_rule *a, const struct link_rule *b);

LIST_TYPE(rule_list, struct link_rule);
#define cleanup_rule_list __attribute__((cleanup(rule_list_fini)))

bool rule_list_has(const struct rule_list *rules, const struct link_rule *wanted);

#define MAX_LISTED_RULES 1024

/* Lists the rules of this family that look into a table, the first MAX_LISTED_RULES. proto: only those with this number;
 * 0: all. *ret is zeroed. */
[[nodiscard]] int nl_rule_list(struct nl *nl, int family, uint8_t proto, struct rule_list *ret, struct err *err);
/* The same for the rules for which match() returns true. Fails if there are more than MAX_LISTED_RULES. */
[[nodiscard]] int nl_rule_find(struct nl *nl, int family, bool (*match)(const struct link_rule *rule), struct rule_list *ret, struct err *err);
/* Whether the error means that the kernel has no rules of this family, as with ipv6.disable=1. It lists none then. */
bool nl_lacks_rules(const struct err *err);
/* ERR_CONFLICT: there is the same rule. */
[[nodiscard]] int nl_rule_add(struct nl *nl, const struct link_rule *rule, struct err *err);
/* Adds it behind all rules of its priority, also if there is the same rule. */
[[nodiscard]] int nl_rule_append(struct nl *nl, const struct link_rule *rule, struct err *err);
/* Deletes the first rule that has all that this one sets. */
[[nodiscard]] int nl_rule_del(struct nl *nl, const struct link_rule *rule, struct err *err);
