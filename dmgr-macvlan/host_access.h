/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* hostAccess: the node reaches the macvlan children of a parent by their addresses. */

#include "common/netdev/links/nl_neighbor.h"
#include "dmgr-macvlan/macvlan.h"

/* Sets has_access of the child, by its entry in the present configuration. */
void host_access_choose(const struct macvlan *m, struct child *child);
/* Gives the child the addresses of its allocation. Those of its link are the pod's to change. */
void host_access_take_addresses(struct child *child, const struct device_config *config);

/* The child's link is up in its pod, or will be. Gives the node its routes, and adds the neighbors that
 * the pod needs. Returns a note, which the caller frees, if the node cannot reach it; the pod starts anyway. */
char *host_access_attach(struct macvlan *m, struct child *child,
	const struct device_config *config, struct neighbor_list *to);
/* Removes the routes to the child. A failure is logged, and the next inventory repeats it. */
void host_access_detach(struct macvlan *m, struct child *child);
/* Whether a prepared child needs the host's macvlan on this parent. */
bool host_access_is_needed(const struct macvlan *m, const char *parent);

/* Deletes the host's macvlans that are not needed. As manager_ops.tidy. */
[[nodiscard]] int host_access_tidy(void *ctx, struct err *err);
/* The same, and completes the others and their routes. What fails becomes a note of the inventory.
 * Returns whether it must be repeated. */
bool host_access_converge(struct macvlan *m, struct device_list *inventory);
