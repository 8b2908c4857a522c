/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The host's own macvlan on a parent with hostAccess, by which the node reaches the children. */

#include "common/netdev/netlink/nl.h"

void host_link_name(int parent_ifindex, char out[static IFNAMSIZ]);
/* ERR_NOT_FOUND: the parent has none. Call link_info_fini() for *ret, also after a failure. */
[[nodiscard]] int host_link_get(
	struct nl *host, int parent_ifindex, struct link_info *ret, struct err *err);
/* The same, but creates the link if it is missing, gives it the parent's MTU, and sets it up if
 * it is down. With renews_filter the filter of a link that seems complete is set again. */
[[nodiscard]] int host_link_open(struct nl *host, const struct link_info *parent,
	bool renews_filter, struct link_info *ret, struct err *err);
/* Deletes the links that have none of these names. That takes some 20 ms for each. */
[[nodiscard]] int host_links_delete_others(
	struct nl *host, const struct strlist *names, struct err *err);
