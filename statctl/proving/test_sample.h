/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Which nodes of a cluster offer each network, and on which of them `test` tries it. */

#include "statctl/proving/testing.h"

struct tested_node {
	char *name;
	char *driver; /* NULL: it has no configuration */
	int64_t rank; /* a sample has the lowest ranks */
	struct strlist
		pools; /* the networks and pools of its configuration, except those that it lacks */
};

/* The nodes that lack a network for one reason. */
struct lacking_nodes {
	char *reason;
	bool is_lost; /* they offered it until the configuration changed */
	struct strlist names;
};

struct tested_network {
	char *name;
	struct strlist sample, vf_pools;
	struct REC_LIST(struct lacking_nodes) lacking;
	struct strlist
		stranded; /* nodes that lack it or are not selected for it, although their pods use it */
	struct strlist
		unreported; /* nodes that have it in their spec, but not in their status */
	char *why_outdated; /* why a node may not have the latest change; may be NULL */
	/* of the ClusterConfigs */
	bool has_fixed_address;        /* a node gets it as a range of one */
	struct rec_int free_addresses; /* in ranges that the operator divides */
};

struct test_sample {
	const struct test_choice *choice;
	struct REC_LIST(struct tested_node) nodes; /* those that are Ready */
	struct REC_LIST(struct tested_network) networks;
	json_t *node_positions; /* the name of a node -> its index in nodes */
	struct err
		claims_err; /* why the stranded nodes are unknown; ERR_NONE: they are known */
};

/* Reads the cluster through the relay. Only ret->choice is set before. The caller must fini *ret, also after a failure. */
[[nodiscard]] int test_sample_read(struct test_sample *ret, struct err *err);
/* Returns NULL if the node is unknown or not Ready. */
struct tested_node *test_sample_find_node(const struct test_sample *t, const char *name);
void test_sample_fini(struct test_sample *sample);
