/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Which link the parentIfName of each entry means now. */

#include "dmgr-macvlan/macvlan.h"

/* Sets m->choices and m->watches_all, and adds a note for each entry without a parent. All links must be watched. Returns
 * 1 if it must be repeated a little later. */
[[nodiscard]] int parent_choices_update(
	struct macvlan *m, struct device_list *inventory, struct err *err);
/* Reports that an entry has no children, because of its parent. Changes *why. */
void parent_lack(struct macvlan *m, struct device_list *inventory,
	const struct macvlan_iface *iface, const char *code, struct err *why);
/* NULL if the configuration has no such group. */
const struct macvlan_iface *iface_of_group(const struct macvlan *m, const char *group);
/* Writes the name of the link on which a child of this group is made now, or "" if there is none. Returns false, and
 * writes nothing, if the configuration has no such group. */
bool parent_of_group(struct macvlan *m, const char *group, char out[static IFNAMSIZ]);
/* Whether the report may change a choice. */
bool parent_choices_see(const struct macvlan *m, const struct link_report *report);

bool link_is_ethernet(const struct link_info *link);
