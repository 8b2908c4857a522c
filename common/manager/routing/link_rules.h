/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The rules of policy routing that a claim asks for. They are the pod's namespace's and outlive the link there. */

#include "common/netdev/links/nl_route.h"
#include "common/netdev/links/nl_rule.h"
#include "common/netdev/links/pod_marks.h"
#include "common/parameters/link_options.h"

/* Of the routes and rules that are added for a claim: RTPROT_* of a number that iproute2's rt_protos does not name. */
#define LINK_PROTO    110
#define SOURCE_PROTO  (LINK_PROTO + 1) /* of the rules of interface.sourceRouting */
#define CLUSTER_PROTO (LINK_PROTO + 2) /* cluster_plan.h */

/* Routing tables. A link's own table has one of the first two numbers plus the link's index. */
#define SOURCE_TABLES  10000      /* of interface.sourceRouting: above those of VRFs */
#define ANSWER_TABLES  2120000000 /* answer_plan.h */
#define SERVICES_TABLE (CLUSTER_TABLE + 1)
#define CANARY_TABLE   2110000002 /* link_canary.h */

/* Added to the metric of a default route in these tables. Some programs read all tables, and take the default
 * route with the lowest metric for the one in use. */
#define OWN_TABLE_METRIC 1000000
/* The metric of the routes that cluster_plan.h adds to other tables. A claim's route to the same destination wins. */
#define CLUSTER_METRIC   65535
#define IPV6_METRIC      1024 /* the kernel changes a metric of 0 to this: IP6_RT_PRIO_USER */

#define PRIORITY_MAIN 32766 /* of the main table's rule: fib_default_rules_init(), net/ipv4/fib_rules.c */
#define PRIORITY_OWN  (PRIORITY_MAIN - 1) /* of netclaim's rules: rule_order.h */
/* Only in a plan: the rule must precede those of the claims. */
#define PRIORITY_BEFORE_CLAIMS (PRIORITY_OWN - 1)

/* A route with a shorter prefix is a default route, or a part of one: OpenVPN adds ::/3, 2000::/4, 3000::/4 and fc00::/7. */
static inline uint32_t least_specific_length(bool v6)
{
	return (v6 ? 7 : DEFAULT_ROUTE_MAX_LEN) + 1;
}

static inline uint32_t metric_in_own_table(uint32_t metric)
{
	return OWN_TABLE_METRIC + MIN(metric, UINT32_MAX / 2);
}

/* Whether netclaim has added it for cluster_plan.h or answer_plan.h. The protocol alone does not show that: keepalived
 * 2.0 uses the same number. */
bool rule_is_planned(const struct link_rule *rule);
bool route_is_planned(const struct link_route *route);

/* Whether the rule leads to one of the tables that belong to a link. */
bool rule_has_table_of_link(const struct link_rule *rule);
/* Whether the link's rules lead to a table of its own that is empty, as it is after the link was down. ifindex 0: any link.
 * false if the pod cannot be read. */
bool link_has_lost_its_table(struct nl *pod, int ifindex);

/* Adds a rule unless the pod has it. Without a priority it comes last before the main table's. */
[[nodiscard]] int link_rule_add(struct nl *pod, struct link_rule *want, struct err *err);
/* if_name is the link's name in the pod. A rule that exists is not added again. */
[[nodiscard]] int link_rules_add(struct nl *pod, const struct device_config *config, const char *if_name, struct err *err);
/* Appends the rules that link_rules_add() would add now. */
[[nodiscard]] int link_rules_list_missing(struct nl *pod, const struct device_config *config, const char *if_name, struct rule_list *to,
	struct err *err);
/* Removes those that link_rules_add() has added for these parameters. */
[[nodiscard]] int link_rules_remove(struct nl *pod, const struct rule_option *rules, size_t n, const char *if_name, struct err *err);
