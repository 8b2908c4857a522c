/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "statd/claims/claim.h"

/* If the item's podIfName has %d, replaces that by the lowest number from 1 with which no other device
 * of the pod has the name. The members of a bond get one number. */
void plan_number_name(const struct tables *tables, struct plan *plan, struct plan_item *item);
