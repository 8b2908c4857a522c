/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/plan/claim_after_boot.h"

#include "statd/plan/claim_follow.h"
#include "statd/plan/claim_outdated.h"

static bool item_is_from_boot(const struct boot_review *r, const struct plan_item *item)
{
	return item->reuse && (!r->is_from_boot || r->is_from_boot(item->reuse));
}

/* If its pool is gone, only the row knows the device's parameters and whether it needs a filter. */
static bool can_plan_anew(const struct boot_review *r, const struct plan *plan)
{
	ARRAY_FOR_EACH (const struct plan_item, item, plan->items, plan->n_items) {
		const char *pool = item->reuse ? item->reuse->logical_pool : NULL;

		if (pool && *pool && !pool_of_row(&r->config->spec, item->reuse))
			return false;
	}
	return true;
}

bool row_stays_in_pool(const struct node_config_spec *spec, const struct tables *tables,
	const struct alloc_row *row)
{
	const struct pool *pool = pool_resolve(&spec->pools, manager_type_parse(row->manager),
		device_row_get(tables, row->device_name)->device, NULL);

	return !row->logical_pool || !*row->logical_pool ||
	       pools_have_same_devices(pool, pool_of_row(spec, row));
}

/* Why the device cannot be set up as before the boot; NULL if it can. Parents are not compared: the
 * manager always takes the present one. anew: what a new pod would get, or NULL if that is unknown. */
static char *why_planned_anew(
	const struct boot_review *r, const struct alloc_row *row, const struct plan_item *anew)
{
	char *why = row_outdated_address(r->config, row);

	if (!why && r->why_address_is_gone)
		why = r->why_address_is_gone(r->ctx, row);
	if (!why && anew)
		why = row_outdated_link(r->tables, row);
	if (!why && anew)
		why = row_outdated_parameter(r->config, row, anew);
	return why;
}

[[nodiscard]] static int review_items(const struct boot_review *r, struct plan *plan,
	const struct plan *anew, struct err *err)
{
	for (size_t i = 0; i < plan->n_items; i++) {
		const struct alloc_row *row = plan->items[i].reuse;
		cleanup_buf struct buf key = BUF_INIT;
		cleanup_free char *why = NULL;

		if (item_is_from_boot(r, &plan->items[i]))
			why = why_planned_anew(r, row, anew->n_items ? &anew->items[i] : NULL);
		if (!why)
			continue;
		if (!row_stays_in_pool(&r->config->spec, r->tables, row))
			return err_set(err, ERR_INVALID,
				"device %s cannot be set up as before the node's reboot, because %s. It has also left %s, so create the pod again",
				row->device_name, why,
				pool_title_by_name(&r->config->spec.pools, row->logical_pool)
					.s);
		schema_alloc_key(row->logical_pool, row->device_name, row->share_id, &key);
		strlist_add(&plan->stale, key.data);
		if (r->on_stale)
			r->on_stale(r->ctx, plan, row, why);
	}
	return 0;
}

int plan_review_boot_rows(const struct boot_review *review, const struct plan_rules *rules,
	struct plan *plan, struct err *err)
{
	struct plan_rules without_rows = *rules;
	bool has_boot_rows = false;
	struct plan anew = {};
	int rc = 0;

	ARRAY_FOR_EACH (const struct plan_item, item, plan->items, plan->n_items)
		has_boot_rows |= item_is_from_boot(review, item);
	if (!has_boot_rows || plan->stale.n > 0)
		return 0;
	without_rows.is_anew = true;
	if (can_plan_anew(review, plan))
		rc = plan_make(review->tables, &without_rows, plan->claim,
			plan->claim->metadata->uid, &anew, err);
	if (rc == 0)
		rc = review_items(review, plan, &anew, err);
	plan->lacks_cluster_id = anew.lacks_cluster_id;
	plan->lacks_pod = anew.lacks_pod;
	plan_fini(&anew);
	return rc;
}
