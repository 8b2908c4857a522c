/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/plan/claim_names.h"

#include <string.h>

#include "statd/claims/claim_internal.h"

#define MARK       "%d"
#define MAX_NUMBER 999 /* check_pod_if_name() leaves room for it */

static char *numbered_name(const char *pattern, unsigned n)
{
	const char *mark = strstr(pattern, MARK);

	return mark ? xasprintf("%.*s%u%s", (int)(mark - pattern), pattern, n,
			      mark + strlen(MARK))
		    : xstrdup(pattern);
}

/* The rows of the claim `except` do not count; it may be NULL. */
static bool pod_has_name(
	const struct tables *tables, const char *pod_uid, const char *except, const char *name)
{
	FOR_EACH_ALLOC_ROW_WITH (row, tables, ALLOC_BY_POD, pod_uid)
		if (!str_equal(row->claim_uid, except) && str_equal(row_if_name(row), name))
			return true;
	return false;
}

/* --- at the prepare ----------------------------------------------------------------------- */

static bool plan_has_name(
	const struct tables *tables, const struct plan *plan, const char *name)
{
	ARRAY_FOR_EACH (const struct plan_item, item, plan->items, plan->n_items)
		if (str_equal(item->reuse ? row_if_name(item->reuse) : item->config.pod_if_name,
			    name))
			return true;
	return pod_has_name(tables, plan->pod_uid, plan->claim->metadata->uid, name);
}

static char *choose_name(
	const struct tables *tables, const struct plan *plan, const struct plan_item *item)
{
	const char *pattern = config_name_pattern(&item->config);
	char *name = NULL;

	for (const struct plan_item *other = plan->items; other < item; other++)
		if (item->config.bond && other->config.bond &&
			str_equal(config_name_pattern(&other->config), pattern))
			return xstrdup(other->config.pod_if_name);
	for (unsigned n = 1; !name; n++) {
		name = numbered_name(pattern, n);
		if (plan_has_name(tables, plan, name))
			free(take_ptr(name));
	}
	return name;
}

void plan_number_names(const struct tables *tables, struct plan *plan, struct plan_item *last)
{
	if (config_is_numbered(&last->config))
		str_replace(
			&config_learnt(&last->config)->name_pattern, last->config.pod_if_name);
	for (struct plan_item *item = plan->items; item <= last; item++)
		if (config_name_pattern(&item->config))
			free(take_ptr(item->config.pod_if_name));
	for (struct plan_item *item = plan->items; item <= last; item++)
		if (config_name_pattern(&item->config))
			item->config.pod_if_name = choose_name(tables, plan, item);
}

/* --- at the attach ------------------------------------------------------------------------ */

/* The manager of a receive queue has recorded the name at the prepare, and checks no names. */
bool row_can_renumber(const struct alloc_row *row)
{
	return config_name_pattern(row->config) && !row->multus &&
	       !config_queue(row->config)->netkit.v &&
	       (!row->sandbox_id || !*row->sandbox_id || row_is_unfinished(row));
}

bool row_name_is_contested(const struct tables *tables, const struct alloc_row *row)
{
	return *row->pod_uid &&
	       pod_has_name(tables, row->pod_uid, row->claim_uid, row_if_name(row));
}

char *row_next_name(const struct tables *tables, const struct alloc_row *row)
{
	bool is_higher = false;

	for (unsigned n = 1; n <= MAX_NUMBER; n++) {
		cleanup_free char *name = numbered_name(config_name_pattern(row->config), n);

		if (is_higher && !pod_has_name(tables, row->pod_uid, NULL, name))
			return take_ptr(name);
		is_higher |= str_equal(name, row_if_name(row));
	}
	return NULL;
}
