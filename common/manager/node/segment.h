/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Which links of the host are in one layer-2 network, as far as the host's own links show it.
 * Two adapters on one switch, the ends of a veth pair and the ports of Open vSwitch are not known
 * to be.
 */

#include "common/netdev/netlink/nl.h"

/* Whether the host's link `ifindex` is in the same layer-2 network as a device that is on the
 * host's link `uplink`, in VLAN `vlan` (0: untagged). False if one of the links is missing, and
 * for a VRF. It takes one request if `ifindex` is the uplink. */
[[nodiscard]] int segment_is_shared(struct nl *host, int ifindex, const char *uplink,
	uint16_t vlan, bool *ret, struct err *err);

/* Whether the frames of `link` pass through the link `lower` with the one tag `vlan`. */
[[nodiscard]] int segment_is_above(struct nl *host, const struct link_info *link, int lower,
	uint16_t vlan, bool *ret, struct err *err);
