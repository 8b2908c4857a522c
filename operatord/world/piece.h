/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A node's spec is put together from pieces: one for each of its networks, and one for the base,
 * which is a ClusterConfig's spec without the networks. A revision has the pieces of one version of
 * a network or base. A network has several if it has entries for several groups of nodes.
 */

#include "common/kube/objects/selector.h"
#include "common/record/ip_set.h"

struct unit;

/* The addresses of one family in one address pool, which the nodes share. */
struct supply {
	const char *pool; /* its name; the two supplies of one pool have the same pointer */
	const struct piece *piece;
	uint32_t space; /* in which its addresses are */
	bool is_v6;
	bool is_fixed; /* it is a network's only address of this family */
	struct ip_set configured;
	struct ip_set ranges; /* configured, without what piece_leave_out() has left out */
	uint64_t per_node;    /* 0: as many as a node needs */

	/* results of the division */
	bool is_due;       /* it is in the division's scope */
	bool is_contended; /* it is scarce, or pods wait for it; then each division includes it */
	uint64_t n_free, n_retired;
	size_t n_short;         /* nodes that need addresses, and get none */
	const char *short_node; /* one of them; valid until the next event */
	char *shortage; /* who has the addresses, while n_short > 0 and none is unused; else NULL */
};

struct supplies {
	struct supply **v;
	size_t n;
};
/* The body must not change the list. */
#define FOR_EACH_SUPPLY(each, list) FOR_EACH_POINTER (struct supply, each, list)
#define FOR_EACH_POINTER(type, each, list)                                                     \
	for (type *const *each##_at = (list)->v,                                               \
			 *const *each##_end = (list)->n ? each##_at + (list)->n : each##_at,   \
			 *each;                                                                \
		each##_at != each##_end && (each = *each##_at, true); each##_at++)

struct piece {
	struct unit *unit;
	const char *network;      /* NULL for a base */
	const char *address_pool; /* the one that the network names, or else its own name */
	json_t *given;            /* as the administrator wrote it */
	uint64_t id;              /* a hash of that, which is the same in every process */
	struct selector selector;
	bool is_invalid; /* the selector is invalid, and matches no node */

	/* As a NodeConfig has it, but with the whole ranges. */
	json_t *entry; /* of spec.networks, or the spec without its address pools */
	json_t *pools; /* its entries of spec.addressPools */
	json_t *lent;  /* those for a node that lacks the network, and uses its addresses */
	uint64_t entry_hash, pools_settings, lent_settings; /* sums of pool_settings() */

	struct supply *supplies;
	size_t n_supplies;
	struct ip_set reserved;                /* for StatefulSets: in no node's part */
	struct ip_set fixed;                   /* the addresses of the supplies with is_fixed */
	bool nodes_via_eth0, is_also_for_rdma; /* of a base */
};

/* given is an entry of spec.networks, or a spec without that list. It is unchecked. */
struct piece *piece_new(struct unit *unit, const json_t *given, bool is_network);
void piece_free(struct piece *p);
/* Sets the ranges of its supplies, given the fixed and the reserved addresses of all pieces. */
void piece_leave_out(
	struct piece *p, const struct ip_set *fixed, const struct ip_set *reserved);
bool piece_selects(const struct piece *p, const struct labels *labels);
/* One of its address pools as a node with this part gets it. The caller owns the result, and must not change it. */
json_t *piece_render_pool(const struct piece *p, const json_t *pool, const struct ip_set *part);

/* The hashes of an entry of spec.addressPools. The second is the same for any part. */
uint64_t pool_hash(const json_t *pool);
uint64_t pool_settings(const json_t *pool);

struct revision {
	char *text; /* JSON: the list of a network's entries, or a base. NULL if there is no revision */
	struct {
		struct piece **v;
		size_t n;
	} pieces;
	char *invalid; /* what is wrong with a nodeSelector, or NULL */
};

/* Makes the pieces anew if the text differs, and returns whether it does. text may be NULL. */
bool revision_set(struct revision *r, struct unit *unit, const char *text, bool is_network);
/* The first piece that selects these labels, or NULL. */
const struct piece *revision_select(const struct revision *r, const struct labels *labels);
uint64_t lasting_hash_of_text(const char *text); /* 0 for NULL */
