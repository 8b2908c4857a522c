/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/tables/overlap.h"

static bool is_part_of(const struct device *part, const struct device *whole)
{
	return str_equal(part->part_of, whole->name);
}

bool devices_overlap(const struct device *a, const struct device *b)
{
	return is_part_of(a, b) || is_part_of(b, a);
}

/* A part that is no longer in the inventory is as it was prepared. */
static const struct device *device_of(const struct tables *tables, const struct alloc_row *row)
{
	const struct device_row *known = device_row_get(tables, row->device_name);

	return known ? known->device : row->prepared;
}

const struct alloc_row *overlap_find_parent(const struct tables *tables, const struct device *child)
{
	const struct device_row *parent;
	const struct table_row *held;

	if (!child->parent)
		return NULL;
	held = table_index_first(tables->allocations, ALLOC_BY_DEVICE, child->parent);
	parent = device_row_get(tables, child->parent);
	if (!held && parent && parent->device->part_of)
		held = table_index_first(tables->allocations, ALLOC_BY_DEVICE, parent->device->part_of);
	return alloc_row_of(held);
}

const struct alloc_row *overlap_find(const struct tables *tables, const struct device *device)
{
	if (device->parent)
		return overlap_find_parent(tables, device);
	if (device->part_of)
		return alloc_row_of(table_index_first(
			tables->allocations, ALLOC_BY_DEVICE, device->part_of));
	if (!device->parts.set)
		return NULL;
	FOR_EACH_ALLOC_ROW (row, tables) {
		const struct device *other = device_of(tables, row);

		if (other && is_part_of(other, device))
			return row;
	}
	return NULL;
}

static const char *child_of(const struct tables *tables, const char *name)
{
	const struct alloc_row *held = alloc_row_of(table_index_first(tables->allocations, ALLOC_BY_PARENT, name));
	const struct device_row *known = device_row_of(table_index_first(tables->devices, DEVICE_BY_PARENT, name));

	return known ? known->name : held ? held->device_name : NULL;
}

const char *overlap_find_child(const struct tables *tables, const struct device *device)
{
	const char *child = child_of(tables, device->name);
	const struct table_row *row = device->parts.set ? table_first(tables->devices) : NULL;

	for (; row && !child; row = table_next(row))
		if (is_part_of(device_row_of(row)->device, device))
			child = child_of(tables, device_row_of(row)->name);
	return child;
}
