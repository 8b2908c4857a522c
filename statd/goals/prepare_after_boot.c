/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/goals/prepare_after_boot.h"

#include "common/base/log.h"
#include "statd/allocations/addresses.h"
#include "statd/plan/claim_after_boot.h"
#include "statd/plan/claim_outdated.h"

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

static char *why_address_is_gone(void *ctx, const struct alloc_row *row)
{
	char *why = why_address_is_lost(ctx, row);

	return why ? why : why_address_is_taken(ctx, row);
}

static void report_stale(
	void *ctx, const struct plan *plan, const struct alloc_row *row, const char *why)
{
	cleanup_free char *note = xasprintf(
		"after the node's reboot, device %s is set up as for a new pod and may get another address: %s",
		row->device_name, why);
	struct statd *s = ctx;

	LOG(WARN, FIELDS(F("claim", row->claim_uid), F("pod", plan->pod_uid)), "%s", note);
	event_pod(&s->events, row->claim_namespace, plan->pod_name, plan->pod_uid,
		EVENT_PLANNED_ANEW, note);
}

void refusal_after_boot(struct statd *s, const char *claim_uid, struct err *err)
{
	cleanup_strlist struct strlist keys = {};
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
	const struct boot_review review = {.config = &s->config,
		.tables = &s->tables,
		.is_from_boot = row_is_from_boot,
		.why_address_is_gone = why_address_is_gone,
		.on_stale = report_stale,
		.ctx = s};

	return plan_review_boot_rows(&review, rules, plan, err);
}
