/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Gives a pod the rules and routes of cluster_plan.h and answer_plan.h for all its claimed links, and removes others. */

#include "common/manager/routing/cluster_plan.h"
#include "common/wire/api_manager.h"

/* For a link that is up, with its addresses, routes, rules and neighbors. `a` has the pod's other links.
 * Can be repeated. On success *answers, which may be NULL before, has what the link needs of netnsd. */
[[nodiscard]] int link_cluster_keep(struct nl *pod, const struct link_cluster *c,
	const struct claimed_link *link, const struct device_attach *a,
	struct udp_answers **answers, struct err *err);
/* What a pod lacks of its plan. */
struct plan_lacks {
	struct rule_list rules;
	struct route_list routes;
	bool is_disordered; /* it has exactly the plan's rules, but in another order */
	bool lacks_group;   /* eth0 is not in LINK_GROUP_ETH0 */
};
/* Finds what link_cluster_keep() would add now, and changes nothing. */
[[nodiscard]] int link_cluster_compare(struct nl *pod, const struct link_cluster *c,
	const struct claimed_link *link, const struct device_attach *a, struct plan_lacks *to,
	struct err *err);
/* Removes all that link_cluster_keep() has added, unless the pod still has a claimed link. */
[[nodiscard]] int link_cluster_clean(struct nl *pod, struct err *err);
