/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A configuration need not be compared with nodes that lack a label which it requires. So there
 * is an index from each hash in a requirement In or Exists to the nodes that have it:
 *
 *	terms    hash of "rack=17"   hash of "rack=18"   hash of "gpu"   …
 *	            │                   │
 *	nodes    [ 3  8  9  12        4  7                …              ]
 *
 * and a configuration is compared with the nodes of that requirement for which there are
 * fewest. A node has one value for a key, so it is there once for all values of a requirement.
 */
#include "operatord/world/plan.h"

#include <string.h>

#include "common/base/util.h"

struct term {
	uint64_t hash; /* first: compared as such */
	size_t n, begin; /* its nodes in index.nodes */
};

/* Most labels of a node are in no selector. A bit for the lowest bits of each term's hash rules
 * them out without a search. */
#define FILTER_BITS 65536

struct index {
	struct term *terms; /* sorted */
	size_t n_terms;
	size_t *nodes;
	uint64_t filter[FILTER_BITS / 64];
};

/* --- the index ---------------------------------------------------------------------------- */

static int compare_terms(const void *a, const void *b)
{
	const struct term *x = a, *y = b;

	return (x->hash > y->hash) - (x->hash < y->hash);
}

static struct term *find_term(const struct index *index, uint64_t hash)
{
	const struct term wanted = {.hash = hash};
	const uint64_t word = index->filter[hash % FILTER_BITS / 64];

	return index->terms && (word >> hash % 64 & 1)
		       ? bsearch(&wanted, index->terms, index->n_terms, sizeof(wanted),
			compare_terms)
		       : NULL;
}

/* An empty one if there is none. */
static const struct term *nodes_of(const struct index *index, uint64_t hash)
{
	static const struct term none;
	const struct term *term = find_term(index, hash);

	return term ? term : &none;
}

/* The hashes of a requirement that a node must have one of. 0: it need not have any. */
static size_t positive(const struct requirement *r, const uint64_t **ret)
{
	const bool exists = r->operator == SELECTOR_EXISTS;

	*ret = exists ? &r->key : r->pairs;
	return exists ? 1 : r->operator == SELECTOR_IN ? r->n_pairs : 0;
}

static void add_terms(struct index *index, const struct selector *selector)
{
	const uint64_t *hashes;

	for (size_t r = 0; selector && r < selector->n; r++) {
		const size_t n = positive(&selector->v[r], &hashes);

		if (n == 0)
			continue;
		index->terms = xrealloc(index->terms, index->n_terms + n, sizeof(*index->terms));
		for (size_t i = 0; i < n; i++)
			index->terms[index->n_terms++] = (struct term){.hash = hashes[i]};
	}
}

static void sort_terms(struct index *index)
{
	size_t n = 0;

	if (index->n_terms == 0)
		return;
	qsort(index->terms, index->n_terms, sizeof(*index->terms), compare_terms);
	for (size_t i = 0; i < index->n_terms; i++) {
		const uint64_t hash = index->terms[i].hash;

		index->filter[hash % FILTER_BITS / 64] |= UINT64_C(1) << hash % 64;
		if (n == 0 || hash != index->terms[n - 1].hash)
			index->terms[n++] = index->terms[i];
	}
	index->n_terms = n;
}

/* A node that has a term. */
struct hit {
	size_t term, node;
};
struct hits {
	struct hit *v;
	size_t n, room;
};

static void add_hit(struct index *index, uint64_t hash, size_t node, struct hits *hits)
{
	struct term *term = find_term(index, hash);

	if (!term)
		return;
	hits->v = array_grown(hits->v, hits->n, &hits->room, sizeof(*hits->v));
	hits->v[hits->n++] = (struct hit){.term = (size_t)(term - index->terms), .node = node};
	term->n++;
}

/* The nodes' labels are looked through once: those of thousands are in no processor's cache. */
static void index_init(struct index *index, const struct plan_node *nodes, size_t n_nodes,
	const struct plan_config *configs, size_t n_configs)
{
	struct hits hits = {};
	size_t total = 0;

	*index = (struct index){};
	for (size_t c = 0; c < n_configs; c++)
		add_terms(index, configs[c].selector);
	sort_terms(index);
	for (size_t i = 0; i < n_nodes; i++)
		for (size_t l = 0; l < nodes[i].labels->n; l++) {
			add_hit(index, nodes[i].labels->v[l].key, i, &hits);
			add_hit(index, nodes[i].labels->v[l].pair, i, &hits);
		}
	for (size_t t = 0; t < index->n_terms; t++) {
		index->terms[t].begin = total;
		total += index->terms[t].n;
		index->terms[t].n = 0;
	}
	index->nodes = xcalloc(total + 1, sizeof(*index->nodes));
	for (size_t i = 0; i < hits.n; i++) {
		struct term *term = &index->terms[hits.v[i].term];

		index->nodes[term->begin + term->n++] = hits.v[i].node;
	}
	free(hits.v);
}

/* --- one configuration -------------------------------------------------------------------- */

struct turn {
	struct plan_node *nodes;
	struct plan_config *config;
	size_t *found; /* the first config->n_nodes are its nodes so far */
};

/* Returns false if the configuration is conflicting. */
static bool consider(const struct turn *turn, size_t node)
{
	struct plan_config *config = turn->config;

	if (!selector_matches(config->selector, turn->nodes[node].labels))
		return true;
	if (turn->nodes[node].owner != PLAN_NONE)
		config->contested = node;
	else
		turn->found[config->n_nodes++] = node;
	return config->contested == PLAN_NONE;
}

static size_t count_candidates(const struct index *index, const struct requirement *r)
{
	const uint64_t *hashes;
	const size_t n = positive(r, &hashes);
	size_t total = 0;

	for (size_t i = 0; i < n; i++)
		total += nodes_of(index, hashes[i])->n;
	return n == 0 ? SIZE_MAX : total;
}

/* The requirement with the fewest nodes; NULL: all nodes are candidates. */
static const struct requirement *choose(const struct index *index,
	const struct selector *selector)
{
	const struct requirement *best = NULL;
	size_t fewest = SIZE_MAX;

	for (size_t r = 0; r < selector->n; r++) {
		const size_t n = count_candidates(index, &selector->v[r]);

		if (n < fewest)
			best = &selector->v[r];
		fewest = MIN(n, fewest);
	}
	return best;
}

static void consider_term(const struct turn *turn, const struct index *index,
	const struct term *term)
{
	for (size_t i = 0; i < term->n; i++)
		if (!consider(turn, index->nodes[term->begin + i]))
			return;
}

static void take_turn(const struct turn *turn, const struct index *index, size_t n_nodes,
	size_t self)
{
	struct plan_config *config = turn->config;
	const struct requirement *r = choose(index, config->selector);
	const uint64_t *hashes;
	const size_t n = r ? positive(r, &hashes) : 0;

	for (size_t i = 0; i < n && config->contested == PLAN_NONE; i++)
		consider_term(turn, index, nodes_of(index, hashes[i]));
	for (size_t i = 0; !r && i < n_nodes && consider(turn, i); i++)
		;
	if (config->contested != PLAN_NONE)
		config->n_nodes = 0;
	for (size_t i = 0; i < config->n_nodes; i++)
		turn->nodes[turn->found[i]].owner = self;
}

/* --- all ---------------------------------------------------------------------------------- */

static int compare_age(const void *a, const void *b)
{
	const struct plan_config *x = *(struct plan_config *const *)a;
	const struct plan_config *y = *(struct plan_config *const *)b;
	const int by_time = strcmp(x->created, y->created);

	return by_time ? by_time : strcmp(x->name, y->name);
}

void plan_owners(struct plan_node *nodes, size_t n_nodes, struct plan_config *configs,
	size_t n_configs)
{
	cleanup_free struct plan_config **order = xcalloc(n_configs + 1, sizeof(struct plan_config *));
	struct turn turn = {.nodes = nodes, .found = xcalloc(n_nodes + 1, sizeof(size_t))};
	struct index index;

	for (size_t i = 0; i < n_nodes; i++)
		nodes[i].owner = PLAN_NONE;
	for (size_t c = 0; c < n_configs; c++) {
		configs[c].n_nodes = 0;
		configs[c].contested = PLAN_NONE;
		order[c] = &configs[c];
	}
	qsort(order, n_configs, sizeof(struct plan_config *), compare_age);
	index_init(&index, nodes, n_nodes, configs, n_configs);
	for (size_t c = 0; c < n_configs; c++) {
		turn.config = order[c];
		if (turn.config->selector)
			take_turn(&turn, &index, n_nodes, (size_t)(turn.config - configs));
	}
	free(index.terms);
	free(index.nodes);
	free(turn.found);
}
