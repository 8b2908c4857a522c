/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Pools that take no device of the node, and why. */

#include "statd/node/node.h"

/* The reason, which the caller frees; NULL: the pool takes a device, or the devices are not known
 * yet. */
char *empty_pool_reason(const struct statd *s, const struct pool *pool);
/* Adds a sentence for each such pool. */
void empty_pools_describe(const struct statd *s, struct strlist *to);
/* Call it when devices or pools have changed: logs the reasons that are new, and has the status of
 * the configuration updated. */
void empty_pools_update(struct statd *s);
