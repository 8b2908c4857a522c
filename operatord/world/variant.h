/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A variant is the spec of all nodes that get the same pieces. It has one slot for each unit of the
 * nodes' configuration: first the base, then the networks in the order in which a node gets them.
 */

#include "common/base/hash.h"
#include "operatord/world/piece.h"

/* What a node is to get of a revision. */
struct choice {
	const struct piece *piece; /* NULL if no entry selects the node */
	const struct piece
		*lender; /* then the first entry, whose addresses other networks may use */
};
struct choice choice_of(const struct revision *r, const struct labels *labels);

struct slot {
	const struct piece *piece; /* NULL if the node gets nothing */
	bool is_lent;              /* it gets only the address pool */
	bool is_pool_of_base;      /* the base has an address pool with the network's name */
	uint64_t settings; /* a hash of what it gets, the same for any part; 0 for nothing */
};

/* Returns why a node would refuse this spec, or NULL. *ret_network then gets the name of the network
 * that this is about, or NULL. The caller frees both. */
typedef char *spec_check_fn(const json_t *spec, char **ret_network);

struct variant {
	UT_hash_handle hh; /* by choices */
	struct choice *choices;
	struct slot *slots;
	size_t n_slots;
	size_t n_own;   /* slots before those of Network objects */
	uint64_t names; /* a hash of the names of all slots, in their order */
	json_t *given;  /* the spec as the administrator wrote it */
	struct supplies supplies;
	bool has_spaces; /* a supply has an address space of its own */

	/* variant_update_ranges() */
	struct ip_set ranges;
	char *annotation;         /* ANNOTATION_RANGES; NULL if it has no supply */
	uint64_t annotation_hash; /* services_hash() of that */

	/* computed when they are first needed */
	bool is_checked;
	char *mistake, *faulty_network; /* the results of spec_check_fn */
	json_t *next_hops;
	json_t *valid_mixes; /* cells.c */
};

/* The variants of one configuration. */
struct variants {
	struct variant *table;
	size_t n_slots, n_own;
	uint64_t names;
};

/* Finds or makes the variant with these n_slots choices. */
struct variant *variant_get(struct variants *all, const struct choice *choices);
/* The same for the choices of v with one of them replaced. */
struct variant *variant_with(
	struct variants *all, const struct variant *v, size_t slot, struct choice choice);
void variants_clear(struct variants *all);
/* Follows a change of the ranges of its supplies. */
void variant_update_ranges(struct variant *v);

/* Why every node would refuse it, or NULL. check may be NULL. */
const char *variant_mistake(struct variant *v, spec_check_fn *check);
/* next_hops_of_spec() */
const json_t *variant_next_hops(struct variant *v);
bool variant_has_address_pool(const struct variant *v, const char *name);

/* The spec of a node that has this part. The caller owns the result, and must not change its entries. */
json_t *variant_render(const struct variant *v, const struct ip_set *part);
/* The sum of json_hash() of a slot's entry and of pool_hash() of its address pools in that spec. */
uint64_t slot_hash(const struct slot *slot, const struct ip_set *part);
/* Sets a list of the spec, or removes it if it is empty. Takes list. */
void spec_set_list(json_t *spec, const char *name, json_t *list);
