/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/goals/prepare_after_boot.h"

#include "common/base/log.h"
#include "statd/allocations/addresses.h"
#include "statd/plan/claim_follow.h"
#include "statd/plan/claim_outdated.h"

static bool is_from_boot(const struct plan_item *item)
{
	return item->reuse && row_is_from_boot(item->reuse);
}

/* If its pool is gone, only the row knows the device's parameters and whether it needs a filter. */
static bool can_plan_anew(const struct statd *s, const struct plan *plan)
{
	ARRAY_FOR_EACH (const struct plan_item, item, plan->items, plan->n_items) {
		const char *pool = item->reuse ? item->reuse->logical_pool : NULL;

		if (pool && *pool && !pool_of_row(&s->config.spec, item->reuse))
			return false;
	}
	return true;
}

/* A device that is planned anew joins the first pool that selects it, which must be its old one. */
static bool stays_in_pool(const struct statd *s, const struct plan_item *item)
{
	const struct alloc_row *row = item->reuse;
	const struct pool *pool = pool_resolve(&s->config.spec.pools, item->manager,
		device_row_get(&s->tables, row->device_name)->device, NULL);

	return !row->logical_pool || !*row->logical_pool ||
	       pools_have_same_devices(pool, pool_of_row(&s->config.spec, row));
}

static char *why_address_is_lost(const struct statd *s, const struct alloc_row *row)
{
	cleanup_ip_set struct ip_set lost = row_lost_addresses(s, row);
	char text[IP_TEXT_SIZE];

	return lost.n == 0 ? NULL
			   : xasprintf("its address %s may have gone to another node meanwhile",
				     ip_format(lost.v[0].first, text));
}

/* After a restore of etcd two claims may have one address. The first that is prepared keeps it. */
static char *why_address_is_taken(const struct statd *s, const struct alloc_row *row)
{
	FOR_EACH_ALLOC_ROW (other, &s->tables) {
		const struct rec_ip *address =
			row_is_from_boot(other)
				? NULL
				: rows_shared_address(
					  &s->config.spec.address_pools, row, other);

		if (address)
			return xasprintf(
				"another pod of this node has its address %s", address->text);
	}
	return NULL;
}

/* Why the device cannot be set up as before the boot; NULL if it can. Parents are not compared: the
 * manager always takes the present one. anew: what a new pod would get, or NULL if that is unknown. */
static char *why_planned_anew(
	const struct statd *s, const struct alloc_row *row, const struct plan_item *anew)
{
	char *why = row_outdated_address(&s->config, s->cluster.object.is_operators, row);

	if (!why)
		why = why_address_is_lost(s, row);
	if (!why)
		why = why_address_is_taken(s, row);
	if (!why && anew)
		why = row_outdated_link(&s->tables, row);
	if (!why && anew)
		why = row_outdated_parameter(&s->config, row, anew);
	return why;
}

static void make_stale(
	struct statd *s, struct plan *plan, const struct alloc_row *row, const char *why)
{
	cleanup_free char *note = xasprintf(
		"after the node's reboot, device %s is set up as for a new pod and may get another address: %s",
		row->device_name, why);
	cleanup_buf struct buf key = BUF_INIT;

	strlist_add(&plan->stale, row_key(row, &key));
	LOG(WARN, FIELDS(F("claim", row->claim_uid), F("pod", plan->pod_uid)), "%s", note);
	event_pod(&s->events, row->claim_namespace, plan->pod_name, plan->pod_uid,
		EVENT_PLANNED_ANEW, note);
}

static int review_items(
	struct statd *s, struct plan *plan, const struct plan *anew, struct err *err)
{
	for (size_t i = 0; i < plan->n_items; i++) {
		const struct plan_item *item = &plan->items[i];
		cleanup_free char *why = NULL;

		if (is_from_boot(item))
			why = why_planned_anew(
				s, item->reuse, anew->n_items ? &anew->items[i] : NULL);
		if (!why)
			continue;
		if (!stays_in_pool(s, item))
			return err_set(err, ERR_INVALID,
				"device %s cannot be set up as before the node's reboot, because %s. It has also left %s, so create the pod again",
				item->reuse->device_name, why,
				pool_title_by_name(
					&s->config.spec.pools, item->reuse->logical_pool)
					.s);
		make_stale(s, plan, item->reuse, why);
	}
	return 0;
}

void refusal_after_boot(struct statd *s, const char *claim_uid, struct err *err)
{
	cleanup_strlist struct strlist keys = {0};
	bool has_news = false;

	FOR_EACH_ROW (at, s, ALLOC_BY_CLAIM, claim_uid) {
		const struct alloc_row *row = alloc_row_of(at);
		cleanup_free char *removed = NULL;

		if (!row_is_from_boot(row))
			continue;
		strlist_add(&keys, at->key);
		removed = row_removed_network(&s->config, &s->tables, row);
		if (removed)
			(void)err_set(err, err->kind,
				"%s: add it again or correct its nodeSelector, or delete the pod",
				removed);
	}
	for (size_t i = 0; i < keys.n; i++) {
		struct alloc_row row;

		if (!row_take(s, keys.v[i], &row))
			continue;
		row_set_problem(&row, err->message);
		has_news |= row_put(s, &row);
	}
	if (has_news)
		(void)status_follow_claim(s, claim_uid, STATUS_DELAY_MS);
}

int plan_review_after_boot(
	struct statd *s, const struct plan_rules *rules, struct plan *plan, struct err *err)
{
	struct plan_rules without_rows = *rules;
	bool has_boot_rows = false;
	struct plan anew = {0};
	int rc = 0;

	ARRAY_FOR_EACH (const struct plan_item, item, plan->items, plan->n_items)
		has_boot_rows |= is_from_boot(item);
	if (!has_boot_rows || plan->stale.n > 0)
		return 0;
	without_rows.is_anew = true;
	if (can_plan_anew(s, plan))
		rc = plan_make(&s->tables, &without_rows, plan->claim,
			plan->claim->metadata->uid, &anew, err);
	if (rc == 0)
		rc = review_items(s, plan, &anew, err);
	plan->lacks_cluster_id = anew.lacks_cluster_id;
	plan->lacks_pod = anew.lacks_pod;
	plan_fini(&anew);
	return rc;
}
