/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Keeps two pods from having one MAC address on one port of an adapter, in one VLAN. */

#include "statd/claims/claim.h"

/* Refuses the item's MAC address if another pod has it: ERR_CONFLICT, or ERR_BUSY if that pod's device
 * is being prepared or freed. Call it when the item has its parameters. device: from the inventory. */
[[nodiscard]] int plan_check_mac(const struct plan *plan, const struct plan_rules *rules,
	const struct tables *tables, const struct plan_item *item, const struct device *device,
	struct err *err);
