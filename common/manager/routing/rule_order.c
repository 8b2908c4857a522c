/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/routing/rule_order.h"

#include "common/manager/routing/link_rules.h"

bool rule_is_arranged(const struct link_rule *rule)
{
	return rule->proto == CLUSTER_PROTO || rule->priority == PRIORITY_OWN;
}

static void add_first_group(
	const struct rule_list *planned, uint32_t priority, struct rule_list *to)
{
	LIST_FOR_EACH (const struct link_rule, rule, planned) {
		struct link_rule placed = *rule;

		placed.priority = priority;
		placed.mask = priority == PRIORITY_OWN ? 0 : UINT32_MAX;
		if (rule->priority == PRIORITY_BEFORE_CLAIMS)
			LIST_ADD(to, placed);
	}
}

/* A kill may have left a rule twice. */
static void add_group(const struct rule_list *from, uint8_t proto, struct rule_list *to)
{
	LIST_FOR_EACH (const struct link_rule, rule, from)
		if (rule->proto == proto && rule->priority == PRIORITY_OWN &&
			!rule_list_has(to, rule))
			LIST_ADD(to, *rule);
}

void rules_arrange(struct rule_list *planned, const struct rule_list *present)
{
	struct rule_list all = {};
	uint32_t lowest = PRIORITY_OWN;

	LIST_FOR_EACH (const struct link_rule, rule, present)
		if (rule->proto == LINK_PROTO)
			lowest = MIN(lowest, MAX(rule->priority, 2u));
	if (lowest < PRIORITY_OWN)
		add_first_group(planned, lowest - 1, &all);
	add_first_group(planned, PRIORITY_OWN, &all);
	add_group(present, LINK_PROTO, &all);
	add_group(present, SOURCE_PROTO, &all);
	add_group(planned, CLUSTER_PROTO, &all);
	rule_list_fini(planned);
	*planned = all;
}
