/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Writes the inventories of the managers into the devices table; nothing else writes
 * devices. */

#include "statd/tables/schema.h"

/* Replaces the manager's devices in the table by `list`, its complete inventory, in one
 * transaction. Allocations are not changed. A device is omitted, with an error in the log, if
 * it has no name, a name that occurred before in the list, or the name of another manager's
 * device. Completes schema_initializer(manager). */
void inventory_report(struct tables *tables, const struct manager_type *manager,
	const struct device_list *list);
