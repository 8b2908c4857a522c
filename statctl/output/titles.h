/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The titles of the pools that statd reports, as pool_title() and pool_title_by_name() have them. */

#include "common/wire/api_query.h"
#include "statd/config/title.h"

struct title pool_status_title(const struct pool_status *pool);
struct title pool_status_title_by_name(const struct pools_result *pools, const char *name);
/* The first network of this VF pool, or NULL. */
const struct pool_status *vf_pool_find(const struct pools_result *r, const char *name);
/* The use of the VF pool of a network, as in "8 VFs for 3 networks, and 2 are free". The caller frees it. */
char *vf_pool_describe(const struct pools_result *r, const struct pool_status *one);
