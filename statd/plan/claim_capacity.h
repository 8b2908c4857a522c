/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The capacity that an allocation has of a device which several claims share. */

#include "statd/claims/claim.h"

/* Checks what the scheduler has decided for plan->items[at]: each value is one that the device's request policy allows, and all
 * shares together have at most what there is. ERR_BUSY: other shares still have too much. */
[[nodiscard]] int capacity_check(const struct tables *tables, const struct plan *plan, size_t at,
	const struct device *device, struct err *err);

/* Decides as the scheduler would what a claim with these requests consumes: an object, the caller's. NULL: the device lacks such
 * a capacity, or has too little left. */
json_t *capacity_book(const struct tables *tables, const struct device *device, const struct strmap *requests);
/* How many claims can have the device at once. */
int64_t capacity_count_shares(const struct device *device);
