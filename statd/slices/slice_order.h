/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Orders the devices of a node's ResourceSlices, so that the scheduler soon finds a free device of
 * any pool. Pure functions.
 */

#include <stddef.h>

struct order_device {
	const char *pool;
	bool is_taken; /* a claim has it, so the scheduler skips it at no cost */
	size_t slice;
};

/*
 * devices are in the order of their names, each with its present slice. Writes their indexes to
 * ret_order in the order in which they are published, slice by slice. Moves them to other slices if
 * that makes the scheduler much faster, and then returns true.
 * is_sorted: the scheduler reads a node's slices in the order of their names.
 */
bool slice_order(struct order_device *devices, size_t n, bool is_sorted, size_t *ret_order);
