/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Whose address a static address is according to the node's configuration. That also protects a host that is off. */

#include "statd/config/config.h"

/* Returns a clause like "it is the gateway of network lan", which the caller frees, or NULL if the address is free for the
 * row. A free address in the range of the row's own network is. */
char *address_configured_holder(const struct node_config *config, const struct alloc_row *row,
	const struct rec_ip *address);
/* Whether the pool's ranges have the address, also outside the node's own part of them. */
bool address_is_in_ranges(
	const struct node_config *config, const struct address_pool *pool, struct ip ip);
