/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Remembers the last time at which each device was published in a pool with a packet filter.
 *
 * An allocation names a device, but not its logical pool. If the device has left a filtered pool, the
 * scheduler may have chosen it for that pool, unless the claim was created afterwards. The list is saved
 * in the state directory, because on a host a restart applies the configuration. A pool is forgotten when
 * it is configured without a filter.
 */

#include "statd/config/pool.h"
#include "statd/tables/schema.h"

struct filtered_offers {
	int dir_fd;    /* the state directory, borrowed */
	json_t *pools; /* pool -> device -> time in RFC 3339; the owner frees it */
};

void filtered_offers_load(struct filtered_offers *ret, int dir_fd);
/* Adds the offers of the devices table. Once that is published, other offers end at the present time. */
void filtered_offers_update(struct filtered_offers *offers, const struct tables *tables,
	const struct pool_list *pools, bool is_published);
/* A filtered pool other than the present one, for which a claim may have got the device; NULL: none.
 * created is the claim's creationTimestamp, or NULL. */
const char *filtered_offers_find(const struct filtered_offers *offers, const char *device,
	const char *present_pool, const char *created);
