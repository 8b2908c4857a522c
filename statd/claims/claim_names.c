/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/claims/claim_names.h"

#include <string.h>

#include "statd/claims/claim_internal.h"

/* Later items of the claim have no parameters yet. */
static bool is_taken(const struct tables *tables, const struct plan *plan, const char *name)
{
	FOR_EACH_ALLOC_ROW_WITH (row, tables, ALLOC_BY_POD, plan->pod_uid)
		if (strcmp(row->claim_uid, plan->claim->metadata->uid) != 0 &&
			str_equal(row_if_name(row), name))
			return true;
	ARRAY_FOR_EACH (const struct plan_item, item, plan->items, plan->n_items)
		if (str_equal(item->reuse ? row_if_name(item->reuse) : item->config.pod_if_name,
			    name))
			return true;
	return false;
}

void plan_number_name(const struct tables *tables, struct plan *plan, struct plan_item *item)
{
	const char *pattern = item->config.pod_if_name,
		   *mark = pattern ? strstr(pattern, "%d") : NULL;
	char *name = NULL;

	if (!mark)
		return;
	for (const struct plan_item *other = plan->items; !name && other < item; other++)
		if (item->config.bond && other->config.bond &&
			str_equal(other->name_pattern, pattern))
			name = xstrdup(other->config.pod_if_name);
	for (unsigned n = 1; !name; n++) {
		name = xasprintf(
			"%.*s%u%s", (int)(mark - pattern), pattern, n, mark + strlen("%d"));
		if (is_taken(tables, plan, name))
			free(take_ptr(name));
	}
	item->name_pattern = item->config.pod_if_name;
	item->config.pod_if_name = name;
}
