/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The sysctls of a link in a pod: those of its claim, those that its addresses need, and those that a new namespace must
 * not inherit from the node. */

#include "common/wire/api_netns.h"
#include "statd/tables/schema.h"

/* Whether the claim gives the link addresses of IPv6, or may do so. */
bool link_needs_ipv6(const struct device_config *c);

/* Whether netclaim puts the row's interface into a pod, and that interface leads to other hosts. A dummy leads nowhere, and
 * the first member of a bond stands for the bond. */
bool link_is_wired(const struct alloc_row *row);
/* Whether its sysctl autoconf is 0 by default. */
bool link_refuses_autoconf(const struct device_config *config);

/* Of two rows with parameters: they are of one pool, or of one parent, and in one VLAN. */
bool links_share_wire(const struct alloc_row *a, const struct alloc_row *b);

/* Fills ret->settings, in the order in which they must be written. The caller frees the array; its
 * texts are borrowed. */
void link_sysctls(const struct alloc_row *row, struct netns_sysctl *ret);
/* Appends those that the link needs if its pod has another one on the same LAN. The row is one of the tables. */
void link_sysctls_beside_siblings(
	const struct tables *tables, const struct alloc_row *row, struct netns_sysctl *to);
