/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * An order of a table's rows: by a string in their records, then by their keys. Rows are
 * borrowed, and their records must not change while they are in it.
 */

#include <stddef.h>
#include <stdint.h>

/* A row keeps its address as long as its key is in the table. key and rec stay valid until the
 * row is updated or deleted, and then until that transaction's watchers have been called. */
struct table_row {
	const char *key;
	const void *rec;
	uint64_t revision; /* of its last change */
};

struct row_order {
	/* NULL: order by keys only. A row whose value is NULL is not in the order. */
	const char *(*value)(const void *rec);
	const struct table_row **v;
	size_t n, max;
	size_t hint; /* position of the last result, where a walk continues */
};

void row_order_insert(struct row_order *order, const struct table_row *row);
void row_order_remove(struct row_order *order, const struct table_row *row);
/* The first row that is not before this value and key, or NULL. For an order by keys only,
 * value is "". */
const struct table_row *row_order_find(
	const struct row_order *order, const char *value, const char *key);
/* The row after this one, which must be in the order; NULL after the last. */
const struct table_row *row_order_next(struct row_order *order, const struct table_row *row);
