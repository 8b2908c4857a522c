/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The spec of a ClusterConfig, and what each node gets of it: the same, but for its own part of the ranges. */

#include <jansson.h>

#include "common/record/ip_set.h"

/* The addresses of one family in one address pool, which the nodes share. */
struct supply {
	const char *pool; /* its name */
	bool is_v6;
	struct ip_set ranges;
	uint64_t per_node; /* 0: as many as a node needs */

	/* results of the division */
	uint64_t n_free, n_retired;
	size_t n_short;         /* nodes that need addresses, and get none */
	const char *short_node; /* one of them; valid until the next event */
};

struct node_spec {
	char *text;             /* JSON */
	uint64_t hash;          /* of that */
	struct ip_set reserved; /* for StatefulSets: in no node's part */
	/* the rest is zero if there is nothing to divide */
	json_t *tree;
	struct supply *supplies;
	size_t n_supplies;
	struct ip_set ranges; /* of all supplies */
};

/* spec may be NULL. */
void node_spec_init(struct node_spec *s, const json_t *spec);
void node_spec_fini(struct node_spec *s);

/* The spec of a node that has this part, as JSON text; the caller's. */
char *node_spec_text(const struct node_spec *s, const struct ip_set *part);
uint64_t node_spec_hash(const struct node_spec *s, const struct ip_set *part);

/* Of JSON, whatever the order of its members. 0 for NULL. */
uint64_t json_hash(const json_t *value);
