/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Checks of the result, with the code by which a node and `statctl check` read a configuration. */

#include "statctl/convert/networks.h"
#include "statd/config/config.h"

/* Adds an error if a node would refuse the definition's network. */
void verify_network(const struct section *config);
/* Adds a remark to each definition whose network a node would refuse beside the others. entries is
 * from vf_networks_complete(). */
void verify_networks(struct converted_networks *all, const json_t *entries);
/* The configuration of a node that has only this network, with a parent in place of a placeholder. */
[[nodiscard]] int verify_decode(
	const json_t *network, struct node_config *ret, struct err *err);
