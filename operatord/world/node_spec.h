/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The spec of a ClusterConfig, and what each node gets of it: the networks that select the node, and
 * its own part of the ranges.
 */

#include "common/base/hash.h"
#include "common/kube/documents/json_hash.h"
#include "common/kube/objects/selector.h"
#include "common/record/ip_set.h"
#include "operatord/world/protections.h"

/* An entry of spec.networks. */
struct network_entry {
	const char *name;
	const char *address_pool; /* the one that it names, or else its own name */
	size_t first;             /* index of the first entry with this name */
	struct selector selector;
	bool is_invalid; /* the selector is invalid, and matches no node */
};

/* The addresses of one family in one address pool, which the nodes share. */
struct supply {
	const char *pool; /* its name; the two supplies of one pool have the same pointer */
	const struct network_entry *entry; /* NULL for a pool of spec.addressPools */
	uint32_t space;                    /* in which its addresses are */
	bool is_v6;
	bool is_fixed; /* it is a network's only address of this family */
	struct ip_set configured;
	struct ip_set ranges; /* configured, without the fixed addresses of other networks */
	uint64_t per_node;    /* 0: as many as a node needs */

	/* results of the division */
	bool is_due;       /* it is in the division's scope */
	bool is_contended; /* it is scarce, or pods wait for it; then each division includes it */
	uint64_t n_free, n_retired;
	size_t n_short;         /* nodes that need addresses, and get none */
	const char *short_node; /* one of them; valid until the next event */
	char *shortage; /* who has the addresses, while n_short > 0 and none is unused; else NULL */
};

/* The spec for all nodes that get the same entries of spec.networks, and the same variant of a newer spec. */
struct variant {
	UT_hash_handle
		hh; /* by has_entry, which is followed by the hash of the newer variant */
	const struct node_spec *spec;
	bool *has_entry, *has_supply; /* by the indexes of the spec's arrays */
	char *text;                   /* JSON, with the whole ranges */
	uint64_t hash;                /* of text */
	json_t *tree; /* with an address pool for each supply; NULL if it has no supply */
	struct ip_set ranges;           /* of its supplies */
	char *annotation;               /* ANNOTATION_RANGES; NULL if it has no supply */
	uint64_t annotation_hash;       /* services_hash() of that */
	char *mistake;                  /* why every node would refuse it, or NULL */
	json_t *next_hops;              /* next_hops_of_spec() */
	struct protections protections; /* of the newer variant */
};

/* Returns why a node would refuse this spec, which the caller frees, or NULL. */
typedef char *spec_check_fn(const json_t *spec);

struct node_spec {
	char *text;    /* JSON */
	json_t *tree;  /* NULL without networks and supplies, which point into it */
	char *invalid; /* what is wrong with a network's nodeSelector, or NULL */
	struct network_entry *entries;
	size_t n_entries;
	struct supply *supplies;
	size_t n_supplies;
	struct ip_set ranges;   /* of all supplies */
	struct ip_set reserved; /* for StatefulSets: in no node's part */
	struct ip_set fixed;    /* the addresses of the supplies with is_fixed */
	bool has_spaces;        /* a supply has an address space of its own */
	bool nodes_via_eth0, is_also_for_rdma;
	spec_check_fn *check; /* NULL: no variant has a mistake */
	struct node_spec
		*newer; /* of a fallback: the spec whose protections its variants keep */
	struct variant *variants;
};

/* spec may be NULL. */
void node_spec_init(struct node_spec *s, const json_t *spec);
void node_spec_fini(struct node_spec *s);
/* Sets the ranges of the supplies, given the fixed addresses of all ClusterConfigs. Frees all variants. */
void node_spec_set_fixed(struct node_spec *s, const struct ip_set *fixed);

bool network_entry_selects(const struct network_entry *entry, const struct labels *labels);
/* The variant for a node with these labels, owned by s. Of each name it has the first entry that matches. */
const struct variant *node_spec_variant(struct node_spec *s, const struct labels *labels);
/* supply must be one of the variant's spec. */
bool variant_has_supply(const struct variant *v, const struct supply *supply);

/* The spec of a node that has this part. The caller owns the result, and must not change it. */
json_t *variant_render(const struct variant *v, const struct ip_set *part);
uint64_t variant_hash(const struct variant *v, const struct ip_set *part);
