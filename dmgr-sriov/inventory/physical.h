/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Physical functions as devices: a claim gets the whole port, and its virtual functions stay on the host. */

#include "dmgr-sriov/state/context.h"
#include "dmgr-sriov/state/state.h"

/* Whether a claim can have this link. ERR_CONFLICT if the node uses it or that of a virtual function
 * (common/manager/node/node_use.h), or if the link of a virtual function is in another namespace without a claim. ERR_INVALID if
 * it cannot move. */
[[nodiscard]] int physical_check_unused(
	struct sriov *s, const char *pf_addr, const struct link_info *link, struct err *err);
/* Adds to the state what a pod could change and the link's own settings do not have. */
[[nodiscard]] int physical_record(struct sriov *s, const char *pf_name, struct vf_state *state, struct err *err);
/* Restores that, and gives the ports of its virtual functions the settings of port_leave(), whatever a pod has set. */
[[nodiscard]] int physical_restore(struct sriov *s, const struct device_alloc *a, const struct vf_state *state,
	const char *pf_name, struct err *err);
