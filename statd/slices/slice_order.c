/* SPDX-License-Identifier: Apache-2.0 */
/*
 * For each pod and each node that it tries, the scheduler evaluates the class for one free device
 * after the other until one fits. So a pool costs as much as there are free devices ahead of its
 * first free one. The pools therefore take turns: a-0, b-0, a-1, b-1.
 *
 * From Kubernetes 1.36 the scheduler reads the slices by name. A pool's first slices then fill up,
 * and its next free device is ever further back. So a pool gets more turns for each device that
 * claims have, and its devices move forward.
 *
 * An older scheduler reads the slices in random order. There each slice gets the same share of
 * each pool, and allocations change nothing.
 *
 * To move a device, statd must write all slices of the node. So devices stay where they are until
 * a pool has become expensive. A pool that fills alone causes one move.
 */
#include "statd/slices/slice_order.h"

#include "common/record/rec.h"
#include "statd/slices/slice_limits.h"

/* With many pools, a pool is expensive when its first free device is so many turns back. */
#define MAX_TURNS       9
#define TURNS_PER_CLAIM 2

struct pool_count {
	const char *name;
	size_t n, n_taken;
};

/* A device while the devices are sorted: by slice, then by rank / weight, then by name. */
struct place {
	size_t index, pool, slice;
	size_t rank, weight;
	bool is_taken;
};

struct ordering {
	struct place *places;
	size_t n;
	struct REC_LIST(struct pool_count) pools;
};

static int compare_places(const void *a, const void *b)
{
	const struct place *x = a, *y = b;
	const size_t turn_x = x->rank * y->weight, turn_y = y->rank * x->weight;

	if (x->slice != y->slice)
		return x->slice < y->slice ? -1 : 1;
	if (turn_x != turn_y)
		return turn_x < turn_y ? -1 : 1;
	return (x->index > y->index) - (x->index < y->index);
}

static int compare_indexes(const void *a, const void *b)
{
	const struct place *x = a, *y = b;

	return (x->index > y->index) - (x->index < y->index);
}

/* Searches from the end, because the devices of a pool usually follow each other. */
static size_t count_in_pool(struct ordering *o, const char *name, bool is_taken)
{
	size_t at = o->pools.n;

	while (at > 0 && !str_equal(o->pools.v[at - 1].name, name))
		at--;
	if (at == 0) {
		LIST_ADD(&o->pools, (struct pool_count){.name = name});
		at = o->pools.n;
	}
	o->pools.v[at - 1].n++;
	o->pools.v[at - 1].n_taken += is_taken;
	return at - 1;
}

/* Spreads each pool evenly through each slice. The result depends only on which devices the slice
 * has, so that an allocation does not change a slice. The places must be in the order of names. */
static void interleave_in_slices(struct ordering *o)
{
	cleanup_free size_t *counts =
		xcalloc((o->n / SLICE_MAX_DEVICES + 1) * o->pools.n, sizeof(*counts));

	ARRAY_FOR_EACH (struct place, p, o->places, o->n)
		p->rank = counts[p->slice * o->pools.n + p->pool]++;
	ARRAY_FOR_EACH (struct place, p, o->places, o->n)
		p->weight = counts[p->slice * o->pools.n + p->pool];
	qsort(o->places, o->n, sizeof(*o->places), compare_places);
}

/* The most free devices that are ahead of any pool's first free device. */
static size_t highest_cost(const struct ordering *o)
{
	cleanup_free bool *is_found = xcalloc(o->pools.n, sizeof(*is_found));
	size_t n_free = 0, highest = 0;

	ARRAY_FOR_EACH (const struct place, p, o->places, o->n) {
		if (p->is_taken)
			continue;
		if (!is_found[p->pool])
			highest = n_free;
		is_found[p->pool] = true;
		n_free++;
	}
	return highest;
}

/* Taken devices come first, where they are found again when their pods have ended. */
static void choose_slices(struct ordering *o, bool is_sorted)
{
	cleanup_free size_t *ranks = xcalloc(o->pools.n, sizeof(*ranks));

	qsort(o->places, o->n, sizeof(*o->places), compare_indexes);
	ARRAY_FOR_EACH (struct place, p, o->places, o->n) {
		const struct pool_count *pool = &o->pools.v[p->pool];

		p->slice = !p->is_taken;
		p->rank = p->is_taken ? 0 : ranks[p->pool]++;
		p->weight = is_sorted ? TURNS_PER_CLAIM * pool->n_taken + 1 : pool->n;
	}
	qsort(o->places, o->n, sizeof(*o->places), compare_places);
	for (size_t i = 0; i < o->n; i++)
		o->places[i].slice = i / SLICE_MAX_DEVICES;
	qsort(o->places, o->n, sizeof(*o->places), compare_indexes);
}

static void write_order(const struct ordering *o, struct order_device *devices, size_t *order)
{
	for (size_t i = 0; i < o->n; i++) {
		order[i] = o->places[i].index;
		devices[order[i]].slice = o->places[i].slice;
	}
}

static bool improve(
	struct ordering *o, struct order_device *devices, bool is_sorted, size_t *order)
{
	size_t cost;

	interleave_in_slices(o);
	write_order(o, devices, order);
	cost = highest_cost(o);
	if (cost < MAX((size_t)SLICE_MAX_DEVICES, MAX_TURNS * o->pools.n))
		return false;
	choose_slices(o, is_sorted);
	interleave_in_slices(o);
	if (highest_cost(o) >= cost - cost / 4)
		return false;
	write_order(o, devices, order);
	return true;
}

bool slice_order(struct order_device *devices, size_t n, bool is_sorted, size_t *ret_order)
{
	struct ordering o = {.places = xcalloc(n + 1, sizeof(*o.places)), .n = n};
	bool has_moved = false;

	for (size_t i = 0; i < n; i++) {
		const bool is_taken = is_sorted && devices[i].is_taken;

		o.places[i] = (struct place){.index = i,
			.pool = count_in_pool(&o, devices[i].pool, is_taken),
			.slice = devices[i].slice,
			.is_taken = is_taken};
		ret_order[i] = i;
	}
	if (n > SLICE_MAX_DEVICES && o.pools.n > 1)
		has_moved = improve(&o, devices, is_sorted, ret_order);
	free(o.places);
	free(o.pools.v);
	return has_moved;
}
