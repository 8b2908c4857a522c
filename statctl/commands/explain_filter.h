/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The lines of `statctl explain` about packet filters. */

#include "common/wire/api_query.h"

void explain_filter_of_pool(const struct pool_status *pool);
/* The filters of the allocation's pool and claim, and whether they are set. */
void explain_filter_of_row(const struct alloc_row *row, const struct pools_result *pools);
