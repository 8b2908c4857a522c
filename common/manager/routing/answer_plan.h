/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The rules and routes by which a claimed link answers clients behind its router. They are a part of
 * the pod's struct cluster_plan, so link_cluster.h applies them.
 */

#include "common/manager/routing/cluster_plan.h"

/* Whether the answers from this link's addresses may need help. */
bool answer_plan_has_link(const struct claimed_link *link);
/* Adds what all claimed links of a pod need. They have their routers, and cluster_plan_add() has seen them. */
void answer_plan_add(const struct link_cluster *cluster, const struct pod_routing *pod,
	const struct claimed_link *links, size_t n_links, struct cluster_plan *to);
