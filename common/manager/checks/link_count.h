/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The counters of links in pods. They are read by the host's socket, so no namespace is entered or kept. */

#include "common/manager/link/link_move.h"

/* Where the pod's link of this name is; the caller frees it. NULL if that cannot be found out. */
struct link_place *link_place_of(const struct link_ends *ends, const char *name);

/* Reads the link. ERR_NOT_FOUND: it is not there any more. */
[[nodiscard]] int link_at_place(struct nl *host, const struct link_place *place,
	struct link_info *ret, struct err *err);

/* Adds that link's addresses, as an attach reports them. */
[[nodiscard]] int link_addresses_at_place(
	struct nl *host, const struct link_place *place, struct strlist *to, struct err *err);

/* Sets ret->counters and ret->carrier, or ret->problem. */
void link_count(struct nl *host, const struct link_place *place, struct device_traffic *ret);

/* The caller frees the result. */
struct counters *counters_of(const struct rtnl_link_stats64 *stats);
