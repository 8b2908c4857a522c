/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Which link the parentIfName of each entry means now. A prepared child keeps the name that was chosen for it. */

#include "dmgr-macvlan/macvlan.h"

/* Sets m->choices and m->watches_all, and adds a note for each entry without a parent. All links must be watched. Returns
 * 1 if it must be repeated a little later. */
int parent_choices_update(struct macvlan *m, struct device_list *inventory, struct err *err);
/* Whether the report may change a choice. */
bool parent_choices_see(const struct macvlan *m, const struct link_report *report);

bool link_is_ethernet(const struct link_info *link);
