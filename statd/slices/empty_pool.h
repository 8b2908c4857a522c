/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "statd/config/config.h"
#include "statd/tables/schema.h"

/* Why a pool takes no device of the table, which the caller frees; NULL if it takes one. */
char *pool_why_without_devices(
	const struct node_config *config, const struct tables *tables, const struct pool *pool);
