/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Which packet filter a device is to have, and whether it can. The claim's part is in its
 * parameters and stays. The pool's part follows the configuration.
 */

#include "statd/config/pool.h"
#include "statd/tables/schema.h"

/* Fails if the pool or the parameters ask for a filter that the device's packets would bypass. pool may be NULL. */
[[nodiscard]] int filter_fits(const struct pool *pool, const struct manager_type *manager,
	const struct device *device, const struct device_config *config, bool is_by_multus,
	struct err *err);
[[nodiscard]] int filter_fits_row(
	const struct pool_list *pools, const struct alloc_row *row, struct err *err);

/* Whether the row's pool had a filter and is not configured any more. A sandbox then keeps its tables, and a new
 * one cannot get any. */
bool filter_is_unknown(const struct pool_list *pools, const struct alloc_row *row);

/* The value that row->filter is to have. Its rules are 0 if the pool has gone before the row knew them. */
struct row_filter filter_wanted(const struct pool_list *pools, const struct tables *tables,
	const struct alloc_row *row);
/* row->filter, or an unset one. */
struct row_filter filter_of_row(const struct alloc_row *row);
/* Whether these two differ, or row->is_guarded from guard_wanted(). */
bool filter_is_behind(const struct pool_list *pools, const struct tables *tables,
	const struct alloc_row *row);

/* The bits per second that the row's share has booked; unset: none. */
struct rec_int filter_bandwidth(const struct alloc_row *row);
