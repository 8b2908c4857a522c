/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What pools with a plugin and pools with DHCP have in common. */

#include "statd/node.h"

/* The ID of the row's device for ipam-cni and ipam-dhcp, also after a boot. The caller frees it. */
char *row_address_id(const struct alloc_row *row);
/* NULL: the row's parameters name no pool that is configured. */
const struct address_pool *row_address_pool(const struct statd *s, const struct alloc_row *row);
/* Adds the routes, too, unless the claim or its pool has some. Fails if the interface cannot have
 * that many addresses. */
int config_add_addresses(
	struct device_config *config, const struct address_result *result, struct err *err);

struct bare_config {
	struct device_config config;
	struct interface_options interface;
};
/* The parameters of a link as the pod will have it, without those that need an address. The result
 * is in ret, and borrows from config. */
struct device_config *config_without_addresses(
	const struct device_config *config, struct bare_config *ret);

/* Has the addresses of devices without a row given back. */
void addresses_keep(struct statd *s);
/* ipam-dhcp reports that a lease has ended, or that there is one again. */
void addresses_lost(struct statd *s, const struct address_lost *lost);
