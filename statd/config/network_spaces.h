/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Networks in different address spaces may give out the same address, so the node must keep them apart. */

#include "statd/config/networks.h"

/* Refuses two such networks with a common subnet if they are on one link, or if both have hostAccess. *at is then the
 * index of the later one, and *field the name of its field. */
[[nodiscard]] int networks_check_spaces(const struct network_list *networks,
	const struct address_pool_list *pools, size_t *at, const char **field, struct err *err);
/* An earlier network that has a common subnet with network `at` in another space, and whose parent may be the same
 * interface under another spelling, which only a node can tell. NULL: there is none. */
const struct network *networks_find_space_rival(
	const struct network_list *networks, const struct address_pool_list *pools, size_t at);
