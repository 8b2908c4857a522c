/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The kernel deletes the routes, neighbors and IPv6 addresses of a link that goes down, and keeps no record of that. A
 * link that has such settings therefore gets a canary: a route in a table that no rule leads to. If the canary is
 * missing, the link was down. If only other routes are missing, the pod has deleted them on purpose.
 */

#include "common/netdev/netlink/nl.h"
#include "common/parameters/link_options.h"

enum canary {
	CANARY_UNKNOWN, /* no link of the pod ever had one, as under netclaim 0.5; or the pod cannot be read */
	CANARY_PRESENT,
	CANARY_MISSING,
};

/* Whether the link has settings that the kernel deletes when it goes down, and is not plain. config may be NULL. */
bool link_needs_canary(const struct device_config *config);
enum canary link_canary_read(struct nl *pod, int ifindex);
/* The link must be up. It is no error if the canary is already there, or already gone. */
[[nodiscard]] int link_canary_add(struct nl *pod, int ifindex, struct err *err);
[[nodiscard]] int link_canary_remove(struct nl *pod, int ifindex, struct err *err);
