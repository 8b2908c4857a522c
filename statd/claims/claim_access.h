/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The driver of a claim's device, and what its containers get of it (common/wire/access.h). The pool's settings are copied into
 * the parameters at the prepare, so a later change of the pool does not concern a prepared claim.
 */

#include "statd/claims/claim.h"

/* Adds the settings of the device's pool, which may be NULL, to item->config. Refuses a driver that it does not allow. */
[[nodiscard]] int plan_settle_access(const struct pool *pool, struct plan_item *item,
	const struct device *device, struct err *err);

/* NULL: its containers get nothing but the metadata file. The caller owns it. */
struct device_access *row_access(const struct alloc_row *row);
