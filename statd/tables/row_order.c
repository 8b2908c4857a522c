/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A sorted array of pointers with binary search. Inserting a row moves the pointers after it,
 * which takes a few microseconds for ten thousand rows.
 */
#include "statd/tables/row_order.h"

#include <assert.h>
#include <string.h>

#include "common/base/util.h"

static const char *value_of(const struct row_order *o, const struct table_row *row)
{
	return o->value ? o->value(row->rec) : "";
}

/* The position of the first row that is not before this value and key. */
static size_t find(const struct row_order *o, const char *value, const char *key)
{
	size_t low = 0, high = o->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		int before = strcmp(value_of(o, o->v[middle]), value);

		if (before == 0)
			before = strcmp(o->v[middle]->key, key);
		if (before < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* The position of a row that is in the order. */
static size_t place(struct row_order *o, const struct table_row *row)
{
	if (o->hint >= o->n || o->v[o->hint] != row)
		o->hint = find(o, value_of(o, row), row->key);
	assert(o->hint < o->n && o->v[o->hint] == row);
	return o->hint;
}

void row_order_insert(struct row_order *o, const struct table_row *row)
{
	const char *value = value_of(o, row);
	size_t at;

	if (!value)
		return;
	o->v = array_grown(o->v, o->n, &o->max, sizeof(*o->v));
	at = find(o, value, row->key);
	memmove(&o->v[at + 1], &o->v[at], (o->n - at) * sizeof(*o->v));
	o->v[at] = row;
	o->n++;
}

void row_order_remove(struct row_order *o, const struct table_row *row)
{
	size_t at;

	if (!value_of(o, row))
		return;
	at = place(o, row);
	o->n--;
	memmove(&o->v[at], &o->v[at + 1], (o->n - at) * sizeof(*o->v));
}

const struct table_row *row_order_find(
	const struct row_order *o, const char *value, const char *key)
{
	size_t at = find(o, value, key);

	return at < o->n ? o->v[at] : NULL;
}

const struct table_row *row_order_next(struct row_order *o, const struct table_row *row)
{
	size_t next = place(o, row) + 1;

	if (next == o->n)
		return NULL;
	o->hint = next;
	return o->v[next];
}
