/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The VRF of a pod that a claim asks for. Several links may be its ports. */

#include "common/netdev/netlink/nl.h"
#include "common/parameters/link_options.h"

/* Makes the link a port of this VRF, which is made if the pod has none of this name. The link must be down. ERR_CONFLICT:
 * the pod's VRF has another table, or the name is another link's. */
[[nodiscard]] int link_vrf_join(struct nl *pod, const struct link_info *link, const struct vrf_option *vrf, struct err *err);
[[nodiscard]] int link_vrf_table(struct nl *pod, const struct vrf_option *vrf, uint32_t *ret, struct err *err);
/* Deletes the VRF if link_vrf_join() has made it and it has no ports. */
[[nodiscard]] int link_vrf_drop(struct nl *pod, const struct vrf_option *vrf, struct err *err);
