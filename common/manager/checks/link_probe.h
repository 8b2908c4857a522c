/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Whether a link that is up in a pod can be used yet. Nothing here waits: statd asks again. */

#include "common/netdev/netlink/nl.h"
#include "common/wire/api_manager.h"

/* Fills *ret with what the link still waits for, and with its addresses. If it waits for nothing,
 * announces these addresses to its neighbors. ERR_CONFLICT: another host has one of them. */
[[nodiscard]] int link_probe(struct nl *pod, const struct device_probe *probe,
	struct device_probe_result *ret, struct err *err);

/* Has the kernel announce the link's addresses, and forget the neighbors that it has resolved. Their entries have the header of
 * a frame, with the link's own MAC address. Programs in the pod see an event of the link. */
[[nodiscard]] int link_announce(struct nl *pod, const struct link_info *link, struct err *err);
