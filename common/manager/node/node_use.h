/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Whether the node uses a link for its own network. A manager offers no such link, and checks again when a claim is
 * prepared: a pod that got the link would cut the node off.
 *
 * The node uses a link that is a port of a bridge, bond or VRF, that has another link on top of it, or that a default route
 * leads over. A default route counts in the main table, and in another one that a rule selects for more than the link's own
 * addresses; clouds give each further interface a table for those alone. Addresses and other routes do not count here: they are
 * restored after the claim, and dmgr-sriov/inventory/nics.h decides on the addresses of a whole NIC. A link on top that is in another network namespace is not found, because the kernel does not show it.
 */

#include "common/netdev/netlink/nl.h"

/* The links of the host that are on top of another one. Zeroed, it has none. */
struct uppers {
	struct link_list links; /* sorted by the index of the lower link */
};

bool link_is_upper(const struct link_info *link);
/* Takes a list of such links, for a caller that lists the host's links itself. */
struct uppers uppers_of(struct link_list links);
/* Lists all links of the host. Call uppers_fini() for *ret, also after a failure. */
[[nodiscard]] int uppers_read(struct nl *host, struct uppers *ret, struct err *err);
void uppers_fini(struct uppers *uppers);
#define cleanup_uppers __attribute__((cleanup(uppers_fini)))

/* ERR_CONFLICT if the node uses the link: "the node uses it: <subject> has a default route". */
[[nodiscard]] int node_use_check(struct nl *host, const struct uppers *uppers,
	const struct link_info *link, const char *subject, struct err *err);
