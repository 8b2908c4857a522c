/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The rules and routes that keep a pod's traffic with its node and its cluster on the pod's own
 * interface, which is called eth0 here, although the routes of a claimed link cover these
 * destinations. Nothing here changes the kernel: link_cluster.h does that.
 */

#include "common/manager/origin/link_origin.h"
#include "common/manager/routing/node_reach.h"
#include "common/netdev/links/nl_route.h"
#include "common/netdev/links/nl_rule.h"
#include "common/netdev/links/pod_marks.h"
#include "common/parameters/link_options.h"
#include "common/wire/api_device.h"

/* The length of the pods' subnet in the usual installations of Calico, Cilium, flannel and k3s. */
#define GUESSED_LENGTH_IPV4 16
#define GUESSED_LENGTH_IPV6 48

/* What a link's routes may take away. All borrowed. */
struct link_cluster {
	const struct node_net *node; /* up to date; NULL: nothing is kept */
	struct nl *host;
	const struct strlist *subnets; /* of pods and Services */
	bool guesses_pods;             /* subnets does not have those of the pods */
	const struct strlist
		*service_addresses; /* spans of load balancer and external addresses */
	bool has_nodes; /* service_addresses includes the nodes and the API server */
	struct strlist
		node_addresses; /* otherwise these spans have them, for links without RDMA */
};

/* Whether a link may need a rule. Asks nothing of the kernel. */
bool link_cluster_is_touched(const struct link_cluster *c, const struct device_config *config);
/* A hash of the node's addresses on which a link's rules depend; with config NULL, of all. */
uint64_t link_cluster_hash(const struct node_net *node, const struct device_config *config);

/* What a pod has. */
struct pod_routing {
	struct nl *nl;
	bool v6;                  /* the family that is planned */
	struct rule_list rules;   /* netclaim's, of that family */
	struct route_list routes; /* as pod_routes.h has collected them */
	struct link_list marked;  /* the links of claims */
};

/* A link that is up, and has its addresses, routes and rules. */
struct claimed_link {
	const struct link_info *info;
	const struct device_config *config;
	const struct link_origin *origin; /* has the routes that it inherits; NULL: unknown */
	struct neighbor_list neighbors;
	struct address_list addresses;
	bool overlaps; /* cluster_plan_add() has found that it may share peers with eth0, in this family */
	struct link_route router; /* link_router_route() for the family that is planned */
	bool takes_default; /* cluster_plan_add() has found that its default route comes before that of eth0 */
	struct udp_answers *answers; /* the plans add its addresses; may be NULL */
};

/* For one family, in the order in which the kernel must have them. */
struct cluster_plan {
	struct rule_list rules;
	struct route_list routes;
	struct ip_prefix pod_address; /* of eth0; none if no link needs a rule for it */
	bool has_one_address;         /* eth0 has no other */
	int eth0;                     /* its index; 0 if no link overlaps with it */
	uint32_t eth0_group; /* its IFLA_GROUP, which the caller of answer_plan_add() reads */
	bool lacks_rules;    /* answer_plan_add() has left some out */
};

/* If false, cluster_plan_add() adds nothing for the link, whatever routes the pod's own network has. */
bool cluster_plan_may_add(const struct link_cluster *cluster, const struct claimed_link *link);
/* Adds what one link needs. */
[[nodiscard]] int cluster_plan_add(const struct link_cluster *cluster,
	const struct pod_routing *pod, struct claimed_link *link, struct cluster_plan *to,
	struct err *err);
/* This route of a plan in the list, or NULL. */
const struct link_route *cluster_plan_find_route(
	const struct route_list *routes, const struct link_route *route);
/* These add nothing twice. The rule needs its priority, and is put where the kernel would put it. */
void cluster_plan_add_route(struct cluster_plan *plan, struct link_route route);
void cluster_plan_add_rule(struct cluster_plan *plan, bool v6, struct link_rule rule);
