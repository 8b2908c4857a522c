/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The devices that claims see without holding them (statd/claims/claim_monitor.c).
 *
 * They have a table of their own, which no step reads: it exists for the claim's status, for
 * statctl, and so that a claim can be prepared again after its device has disappeared. After a boot
 * the kubelet prepares such a claim again, so its status is not read.
 */
#include "statd/allocations/monitor.h"

#include "common/base/log.h"

/* Takes the row's members. A claim may have two results for one device and request. */
static void insert(struct statd *s, struct monitor_row *row)
{
	struct err ignored;

	(void)table_insert(s->tables.monitors, row, &ignored);
}

void monitors_put(struct statd *s, const struct plan *plan)
{
	db_begin(s->tables.db);
	monitors_drop(s, plan->claim->metadata->uid);
	for (size_t i = 0; i < plan->n_monitors; i++) {
		struct monitor_row row;

		rec_copy(&rec_monitor_row, &row, &plan->monitors[i]);
		if (!row.since_ms.set) {
			row.since_ms = (struct rec_int){(int64_t)wall_ms(), true};
			LOG(INFO,
				FIELDS(F("claim", row.claim_uid), F("device", row.device_name)),
				"the claim sees the device and does not hold it");
		}
		insert(s, &row);
	}
	db_commit(s->tables.db);
}

void monitors_restore(struct statd *s, struct claim_record *record)
{
	for (size_t i = 0; i < record->monitors.n; i++)
		insert(s, &record->monitors.v[i]);
}

void monitors_drop(struct statd *s, const char *claim_uid)
{
	const struct table_row *row;

	while ((row = table_index_first(s->tables.monitors, MONITOR_BY_CLAIM, claim_uid)))
		(void)table_delete(s->tables.monitors, row->key);
}

bool claim_has_monitors(const struct statd *s, const char *claim_uid)
{
	return table_index_first(s->tables.monitors, MONITOR_BY_CLAIM, claim_uid) != NULL;
}
