/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Asks a pod's kernel for the routes of one connection, in both directions. No packet is sent. */

#include "common/manager/checks/inspection.h"

/* Sets the findings about the request's destination. addresses: those that the link has. */
[[nodiscard]] int link_ways_find(const struct link_inspection *k, const struct link_info *link,
	const struct address_list *addresses, struct link_findings *to, struct err *err);
