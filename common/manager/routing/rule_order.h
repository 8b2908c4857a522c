/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The order of netclaim's routing rules in a pod. A service mesh needs its rule for a mark in front of them, and may add it
 * at any time with the fixed priority 32764. So all have PRIORITY_OWN, and the kernel keeps them in the order of their arrival:
 *
 *	planned, with PRIORITY_BEFORE_CLAIMS ─▶ of the claims ─▶ of sourceRouting ─▶ planned, with PRIORITY_OWN
 *
 * If a claim gives a rule a lower priority, the first group must precede that rule too. It does so only for packets without
 * a mark.
 */

#include "common/netdev/links/nl_rule.h"

/* Turns the rules of a plan into the list that the pod must have. present: netclaim's rules in the pod, of that family. */
void rules_arrange(struct rule_list *planned, const struct rule_list *present);
/* Whether that list includes such a rule of the pod. */
bool rule_is_arranged(const struct link_rule *rule);
