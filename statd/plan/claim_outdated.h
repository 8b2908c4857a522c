/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Compares what a running pod keeps on purpose with what a new pod of its network would get:
 * its addresses, its parent, and the parameters that claim_follow.h leaves alone. A running pod
 * is only marked. After a boot no connection is left to protect, so the pod is planned anew.
 *
 * Each function is pure. It returns the difference as a clause that the caller frees, such as
 * "network lan has changed vlan", or NULL if there is none.
 */

#include "statd/claims/claim.h"

char *row_outdated_address(const struct node_config *config, const struct alloc_row *row);
/* described: the parameters that the row is to have. */
char *row_outdated_subnet(const struct node_config *config, const struct alloc_row *row,
	const struct device_config *described);
/* If the pod has an address from a range that is now a gateway, it gets the routed packets of the other pods. */
char *row_has_gateways_address(
	const struct node_config_spec *spec, const struct alloc_row *row);
/* For a link that is created on a parent. */
char *row_outdated_parent(const struct tables *tables, const struct alloc_row *row);
/* Its VLAN, type or mode, if the configuration has chosen them. */
char *row_outdated_link(const struct tables *tables, const struct alloc_row *row);
/* Either of these. */
char *row_outdated_child(const struct tables *tables, const struct alloc_row *row);
/* Whether a VF has another VLAN than its network now. Only a VLAN that is known to be the network's is judged. */
char *row_outdated_vlan_of_vf(const struct node_config_spec *spec, const struct alloc_row *row);
char *row_removed_network(const struct node_config *config, const struct tables *tables,
	const struct alloc_row *row);
bool row_runs_on_outdated_child(const struct tables *tables, const struct alloc_row *row);
/* anew: the plan for the same device, without its row. */
char *row_outdated_parameter(const struct node_config *config, const struct alloc_row *row,
	const struct plan_item *anew);
