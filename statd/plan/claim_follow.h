/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The description of a device in its pod: the parameters that a new pod with the same claim would
 * get now, apart from those that a running pod keeps. These are pure functions of an allocation and
 * the configuration. The device's manager adds what depends on the node.
 */

#include "statd/addresses/claim_routes.h"
#include "statd/config/config.h"

#define PATH_ROUTES "routes"

/* NULL: the configuration no longer has it. */
const struct pool *pool_of_row(
	const struct node_config_spec *spec, const struct alloc_row *row);
struct address_source source_of_row(
	const struct node_config_spec *spec, const struct alloc_row *row);

/* Writes the description to *ret, for rec_fini(). After a failure err names what the device cannot
 * get, and *ret has the other changes: all but the routes, all but the MTU, or none. */
[[nodiscard]] int follow_describe(const struct node_config_spec *spec,
	const struct alloc_row *row, struct device_config *ret, struct err *err);

/* Moves *config into the row, and adds the differences to row->change. */
void follow_change(struct alloc_row *row, struct device_config *config);
/* Adds all IPv6 sysctls of the link to row->change. */
void follow_ipv6_reset(struct alloc_row *row);
/* Adds the sysctls to row->change by which netclaim turns off forwarding and unasked IPv6. */
void follow_protections(struct alloc_row *row);
/* row->change, which is created if there is none. */
struct link_change *row_change(struct alloc_row *row);
