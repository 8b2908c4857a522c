/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Keeps a pod's traffic with its node and its cluster on the pod's own interface, which is called
 * eth0 here, although the routes of a claimed link cover these destinations.
 */

#include "common/manager/node_reach.h"
#include "common/wire/api.h"

/* IFLA_GROUP of a claimed link in a pod, if it is a bond or has addresses or routes: "ncbo" */
#define LINK_GROUP_CLAIMED 0x6e63626f

/* What a link's routes may take away. All borrowed. */
struct link_cluster {
	const struct node_net *node; /* up to date; NULL: nothing is kept */
	struct nl *host;
	const struct link_parent *parent; /* NULL: the link is no child */
	const struct strlist *subnets;    /* of pods and Services */
	bool guesses_pods;                /* subnets does not have those of the pods */
};

/* Whether link_cluster_keep() may have something to add. Asks nothing of the kernel. */
bool link_cluster_is_touched(const struct link_cluster *c, const struct device_config *config);
/* The link is up, and has its addresses, routes and rules. Can be repeated. */
int link_cluster_keep(struct nl *pod, int ifindex, const struct link_cluster *c,
	const struct device_config *config, struct err *err);
/* Removes all that link_cluster_keep() has added, unless the pod still has a claimed link. */
int link_cluster_clean(struct nl *pod, struct err *err);
