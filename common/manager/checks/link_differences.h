/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Compares a link in a running pod with its description: its settings, routes, rules and neighbors. What the pod has added
 * is no difference. Nothing is changed.
 */

#include "common/manager/checks/inspection.h"

/* The request must have a description. addresses: those that the link has. A failure is one of the findings. */
void link_differences_find(const struct link_inspection *k, const struct link_info *link,
	const struct address_list *addresses, struct link_findings *to);
