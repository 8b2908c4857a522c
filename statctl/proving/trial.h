/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* One pod of `test`: whether it may start, which pod it pings, and what was observed. Pure functions. */

#include "common/wire/api_query.h"
#include "statctl/proving/observations.h"
#include "statctl/relay/own_pods.h"

#define SKIPPED_FIXED "it has a fixed address, which a test never takes"

/* What the test needs to know of a network's settings on one node. */
struct network_traits {
	char *address_source; /* the network or address pool that has its addresses */
	bool has_fixed_address, allows_namespace;
	bool has_no_interface; /* as for DPDK */
	bool is_within_node;   /* pods of two nodes are not neighbors */
	bool is_on_bridge, shares_mac, has_vlan, is_leased, has_ingress, has_egress;
};

struct trial {
	char *network;
	struct network_traits traits;
	char *skipped; /* why no pod is started; NULL: one is */
	bool is_unavailable; /* skipped is a failure: the node should offer the network, or no node does */
	struct own_pod pod;
	bool has_answered;           /* link is set */
	struct probed_link link;     /* with the pod's routers */
	const struct trial *peer;    /* which it has pinged */
	struct probed_link to_peer;  /* the result of that */
	const char *why_no_peer;     /* static */
	const struct pod_view *view; /* borrowed; NULL: the node has not looked at the pod */
};

/* What a pod of the test may take. */
struct trial_budget {
	int64_t n_free_addresses;
	bool takes_last_device;
	const char *namespace;
};

/* Sets up *ret from the network's entry in that node's pools, which may be NULL. node and namespace are borrowed. */
void trial_init(struct trial *ret, const char *network, const char *node,
	const struct pool_status *pool, const char *namespace);
/* Sets skipped if no pod can start, or if it would take what a workload may need. */
void trial_admit(
	struct trial *trial, const struct pool_status *pool, const struct trial_budget *budget);
void trial_fini(struct trial *trial);

/* Chooses the peer of all[at] among the trials of the same network, and adds the addresses at which it is pinged. */
void trial_choose_peer(struct trial *all, size_t n, size_t at, struct strlist *ret);

static inline bool trial_lacks_carrier(const struct trial *trial)
{
	return trial->link.has_carrier.set && !trial->link.has_carrier.v;
}
