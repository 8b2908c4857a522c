/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The titles of the pools that statd reports, as pool_title() and pool_title_by_name() have them. */

#include "common/wire/api_query.h"
#include "statd/config/title.h"

struct title pool_status_title(const struct pool_status *pool);
struct title pool_status_title_by_name(const struct pools_result *pools, const char *name);
