/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Decides whether a link has lost its address by accident, or its pod has taken the link over. */

#include "common/netdev/netlink/nl.h"

/* What netclaim has given a link. */
struct link_as_given {
	const char *name;
	const char *mac; /* NULL: it may change */
	bool is_promiscuous;
	bool lacks_arp;
	const struct address_list *addresses;
};

/* Adds the given addresses that the link lacks. Adds none if there is a sign that the pod has removed them on purpose, or if
 * the pod cannot be read. The caller judges the link's master. */
void link_list_lost_addresses(struct nl *pod, const struct link_info *link,
	const struct link_as_given *given, struct address_list *to);
