/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The nodeSelector of a network. A ClusterConfig may have several entries of one name in
 * spec.networks. A node gets at most one of them, and never sees a selector.
 */

#include "common/kube/objects/selector.h"

/* Parses the nodeSelector of an entry: labels as in a pod, a LabelSelector, or both. Without a
 * nodeSelector the result matches all nodes. After ERR_INVALID *ret is empty. */
[[nodiscard]] int network_selector_init(
	struct selector *ret, const json_t *network, struct err *err);

/* Refuses networks of one vfPool that have different nodeSelectors: the scheduler sees only the VF pool, so it would place
 * a pod on a node without its network. *ret_at is then the index of an entry that err is about. */
[[nodiscard]] int networks_check_vf_pool_nodes(
	const json_t *networks, size_t *ret_at, struct err *err);

/* Adds the names of the address pools that these networks or pools refer to, as keys, and "" if one refers to none. */
void add_address_pool_references(json_t *names, const json_t *list);

/* The spec of a node that gets the entries whose element of is_chosen is true, in the order in which their names first occur. If the node lacks a
 * network whose addresses its other networks or pools use, it gets the address pool of that
 * network's first entry. The caller owns the result, which shares what is unchanged with spec. */
json_t *spec_with_networks(const json_t *spec, const bool *is_chosen);
