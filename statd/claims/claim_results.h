/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Which devices of one node the scheduler has allocated to a claim. Unlike a plan, these functions
 * check nothing else of the claim. */

#include "statd/claims/claim.h"

void claim_list_devices(const struct claim *claim, const char *driver_name,
	const char *node_name, struct strlist *ret);
/* Whether the claim has the device, or the share, of this row. */
bool claim_has_device(const struct claim *claim, const char *driver_name, const char *node_name,
	const struct alloc_row *row);
