/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/allocations/persist.h"

#include "common/base/log.h"
#include "statd/claims/claim.h"
#include "statd/allocations/monitor.h"
#include "statd/allocations/rows.h"

#define SPACE_PAUSE_MS 2000

/* --- the record --------------------------------------------------------------------------- */

/* Fills the record, which borrows everything but the lists themselves from the rows. */
static void collect_rows(const struct statd *s, const char *claim_uid, struct claim_record *ret)
{
	const struct table_row *at =
		table_index_first(s->tables.monitors, MONITOR_BY_CLAIM, claim_uid);

	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_CLAIM, claim_uid) {
		struct alloc_row saved = *row;

		saved.problem = NULL; /* it follows from the list */
		LIST_ADD(&ret->devices, saved);
	}
	for (; at; at = table_index_next(at, MONITOR_BY_CLAIM))
		LIST_ADD(&ret->monitors, *monitor_row_of(at));
}

[[nodiscard]] static int write_or_remove(
	struct statd *s, struct claim_record *record, struct err *err)
{
	const struct claim_ref *due = status_queue_due(&s->status, record->uid);

	record->status_due = (struct rec_bool){due != NULL, due != NULL};
	if (record->devices.n > 0) {
		record->namespace = record->devices.v[0].claim_namespace;
		record->name = record->devices.v[0].claim_name;
	} else if (record->monitors.n > 0) {
		record->namespace = record->monitors.v[0].claim_namespace;
		record->name = record->monitors.v[0].claim_name;
	} else if (due) {
		record->namespace = due->namespace;
		record->name = due->name;
	} else {
		return records_remove(&s->records, record->uid, err);
	}
	return records_write(&s->records, record, err);
}

static void watch_space(struct statd *s);

static void on_space_due(struct retry *retry)
{
	struct statd *s = container_of(retry, struct statd, space_retry);
	cleanup_strlist struct strlist uids = {};
	struct err ignored;

	strlist_add_all(&uids, &s->unrecorded);
	for (size_t i = 0; i < uids.n; i++)
		if (record_write(s, uids.v[i], &ignored) < 0)
			break;
	config_status_changed(&s->cluster.status);
	watch_space(s);
}

/* The node's condition shows a full state directory, and records catch up with their rows when there is room again. The kernel
 * does not report that. */
static void watch_space(struct statd *s)
{
	struct err err;

	if (s->space_retry.is_waiting ||
		(s->unrecorded.n == 0 && records_check_space(&s->records, &err) == 0))
		return;
	s->space_retry.run = on_space_due;
	retry_in(&s->goals.retries, &s->space_retry, SPACE_PAUSE_MS);
}

int record_write(struct statd *s, const char *claim_uid, struct err *err)
{
	struct claim_record record = {
		.version = {RECORD_VERSION, true}, .uid = (char *)(uintptr_t)claim_uid};
	int rc;

	collect_rows(s, claim_uid, &record);
	rc = write_or_remove(s, &record, err);
	free(record.devices.v);
	free(record.monitors.v);
	strlist_remove(&s->unrecorded, claim_uid);
	if (rc == 0) {
		strlist_remove(&s->broken, claim_uid);
		return 0;
	}
	strlist_add(
		&s->unrecorded, claim_uid); /* last, so that it does not hold up the others */
	watch_space(s);
	return -1;
}

void record_write_or_log(struct statd *s, const char *claim_uid)
{
	struct err err;

	if (record_write(s, claim_uid, &err) < 0)
		LOG(ERROR, FIELDS(F("claim", claim_uid), F("err", err.message)),
			"the record of a claim is not up to date");
}

/* --- the marks of pods -------------------------------------------------------------------- */

/* nrihookd asks about the pods that are marked. Those whose devices Multus attaches start
 * without statd. */
int record_mark_pods(struct statd *s, const char *claim_uid, struct err *err)
{
	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_CLAIM, claim_uid) {
		if (row->multus)
			continue;
		if (*row->pod_uid && records_pod_add(&s->records, row->pod_uid, err) < 0)
			return -1;
		for (size_t j = 0; j < row->pods.n; j++)
			if (records_pod_add(&s->records, row->pods.v[j], err) < 0)
				return -1;
	}
	return 0;
}

/* Few rows name no pod: those of a claim that was restored from a status with several
 * consumers. */
static bool pod_has_marking_rows(const struct statd *s, const char *pod_uid)
{
	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_POD, pod_uid)
		if (!row->multus)
			return true;
	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_POD, POD_UNKNOWN)
		if (!row->multus && strlist_has(&row->pods, pod_uid))
			return true;
	return false;
}

void record_check_pod(struct statd *s, const char *pod_uid)
{
	if (*pod_uid && s->broken.n == 0 && !pod_has_marking_rows(s, pod_uid))
		records_pod_remove(&s->records, pod_uid);
}

static bool keep_pod(void *ctx, const char *pod_uid)
{
	const struct statd *s = ctx;

	return pod_has_marking_rows(s, pod_uid);
}

/* While a record cannot be read, each mark may belong to one of its pods, so none is
 * removed. */
void record_prune_pods(struct statd *s)
{
	if (s->broken.n == 0)
		records_pods_prune(&s->records, keep_pod, s);
}

/* --- the status --------------------------------------------------------------------------- */

void status_follow_rows(struct statd *s, const struct claim_ref *claim, unsigned delay_ms)
{
	cleanup_free const struct alloc_row **rows = NULL;
	const char *driver = s->config.spec.driver_name;
	json_t *devices;
	struct err err;
	size_t n = 0;

	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_CLAIM, claim->uid) {
		if (row_is_unfinished(row))
			continue;
		rows = xrealloc(rows, n + 1, sizeof(*rows));
		rows[n++] = row;
	}
	if (n == 0 && !claim_has_monitors(s, claim->uid)) {
		status_queue_remove(&s->status, claim);
	} else if (claim_status_entries(rows, n, driver, wall_ms(), &devices, &err) == 0) {
		monitor_status_entries(&s->tables, claim->uid, driver, devices);
		status_queue_write(&s->status, claim, NULL, devices, delay_ms, NULL, NULL);
	} else {
		LOG(ERROR, FIELDS(F("claim", claim->uid), F("err", err.message)),
			"claim status cannot be written");
	}
}

bool status_follow_claim(struct statd *s, const char *claim_uid, unsigned delay_ms)
{
	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_CLAIM, claim_uid) {
		const struct claim_ref claim = row_claim(row);

		/* a device whose free has failed loses the entry that calls it ready */
		if (row_is_unfinished(row) && !problem_find(row, PROBLEM_FAILED))
			continue;
		status_follow_rows(s, &claim, delay_ms);
		return true;
	}
	return false;
}
