/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The rules of policy routing that a claim asks for. They are the pod's namespace's and outlive the link there. */

#include "common/netdev/links/nl_rule.h"
#include "common/parameters/link_options.h"

/* Of the routes and rules that are added for a claim: RTPROT_* of a number that iproute2's rt_protos does not name. */
#define LINK_PROTO    110
#define SOURCE_PROTO  (LINK_PROTO + 1) /* of the rules of interface.sourceRouting */
#define CLUSTER_PROTO (LINK_PROTO + 2) /* cluster_plan.h */

/* Routing tables. A link's own table has one of the first two numbers plus the link's index. */
#define SOURCE_TABLES  10000      /* of interface.sourceRouting: above those of VRFs */
#define ANSWER_TABLES  2120000000 /* answer_plan.h */
#define CLUSTER_TABLE  2110000000 /* far from those that people and other programs choose */
#define SERVICES_TABLE 2110000001

#define PRIORITY_MAIN 32766 /* of the main table's rule: fib_default_rules_init(), net/ipv4/fib_rules.c */

/* Adds a rule unless the pod has it. Without a priority it gets the next free one before the main table's. */
int link_rule_add(struct nl *pod, struct link_rule *want, struct err *err);
/* if_name is the link's name in the pod. A rule that exists is not added again. */
int link_rules_add(struct nl *pod, const struct device_config *config, const char *if_name, struct err *err);
/* Removes those that link_rules_add() has added for these parameters. */
int link_rules_remove(struct nl *pod, const struct rule_option *rules, size_t n, const char *if_name, struct err *err);
