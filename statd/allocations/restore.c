/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Restores the allocations table at startup.
 *
 *	RECORDS ─┬─ complete for this boot ─────────────────────────────▶ serve
 *	         └─ none yet, or some unreadable: claims' STATUS ─▶ RECORDS ─▶ serve
 *
 * Every device that was prepared in this boot has a record, whatever happened to the claim
 * object since. On the first start after a boot, or after an update from a driver without
 * records, statd takes what is prepared from the claims' status and records it. From then on a
 * status without a record means that the claim was unprepared. An unreadable record is
 * reported; its claim's devices in the kernel stay held, and its status is used instead.
 *
 * The claims are read before a manager can connect, so that no allocated device appears to be
 * free. They are read one at a time: a thousand claims as trees would need more memory than the
 * rest of the process. If the store cannot be read, statd retries from the beginning, because
 * without its allocations it would give out devices twice. A single invalid claim is reported,
 * and the others are restored.
 *
 * A command of netclaim-run ends with the boot, unlike a pod, so the first start after a boot does
 * not restore its claim. run.c removes that claim.
 *
 * An allocation from a claim's status is only held: after a boot its setup is lost. Allocations that
 * were being set up or freed are freed when their manager has connected (handover.c).
 */
#include "statd/allocations/restore.h"

#include "common/base/log.h"
#include "common/kube/kube.h"
#include "statd/plan/claim_adopt.h"
#include "statd/allocations/monitor.h"
#include "statd/allocations/persist.h"
#include "statd/allocations/rows.h"

static void on_retry(struct retry *retry);
static void list_claims(struct statd *s);
static void restore_end(struct statd *s);

/* --- the node's records ------------------------------------------------------------------- */

static void load_row(struct alloc_row *row)
{
	/* Only the statd that has set it knew which part to check. The watch finds what is still lacking. */
	(void)problem_set(row, PROBLEM_ALTERED, NULL);
	problems_show_failure(row);
	if (!row->problem &&
		(row->state.v == STATE_ATTACHING || row->state.v == STATE_DETACHING))
		row_set_problem(row, "the driver ended while attaching or detaching it");
	/* The pod may have started since, unless it needs an attach for that, which the record would show. */
	if (!row_is_from_boot(row) || !row_needs_attach(row))
		row->pod_absent = (struct rec_bool){};
}

/* Deletes an unfinished row for the same device, because a prepared one has precedence. */
static void make_way_for(struct statd *s, const struct alloc_row *row)
{
	cleanup_buf struct buf key = BUF_INIT;
	const struct alloc_row *there = table_get(s->tables.allocations, row_key(row, &key));

	if (there && row_is_unfinished(there) && !row_is_unfinished(row))
		(void)table_delete(s->tables.allocations, key.data);
}

static void insert_recorded(struct statd *s, const char *claim_uid, struct alloc_row *row)
{
	struct err err;

	make_way_for(s, row);
	if (table_insert(s->tables.allocations, row, &err) == 0)
		return;
	metrics_difference(&s->metrics, DIFFERENCE_HELD_TWICE);
	LOG(ERROR, FIELDS(F("claim", claim_uid), F("err", err.message)),
		"two records contain this device; the first one is used");
}

static void on_record(void *ctx, struct claim_record *record)
{
	const struct claim_ref ref = {record->namespace, record->name, record->uid};
	bool is_status_due = record->status_due.v, is_interrupted = false;
	struct statd *s = ctx;

	monitors_restore(s, record);
	LIST_FOR_EACH (struct alloc_row, row, &record->devices) {
		load_row(row);
		if (record->is_migrated)
			row_adopt(&s->config.spec, row);
		is_interrupted |= row_is_unfinished(row);
		is_status_due |= row->state.v == STATE_RELEASING;
		insert_recorded(s, record->uid, row);
	}
	if (is_interrupted)
		metrics_difference(&s->metrics, DIFFERENCE_INTERRUPTED);
	if (is_status_due)
		status_follow_rows(s, &ref, STATUS_DELAY_MS);
	rec_fini(&rec_claim_record, record);
}

static void on_broken(
	void *ctx, const char *uid, const struct strlist *devices, const struct err *err)
{
	struct statd *s = ctx;

	for (size_t i = 0; i < devices->n; i++)
		strmap_put(&s->broken_devices, devices->v[i], uid);

	metrics_difference(&s->metrics, DIFFERENCE_BAD_RECORD);
	LOG(ERROR, FIELDS(F("claim", uid), F("err", err->message)),
		"a record cannot be read; its devices stay held, and the claim's status is "
		"used instead");
	strlist_add(&s->broken, uid);
}

static const struct records_visitor visitor = {.record = on_record, .broken = on_broken};

void restore_begin(struct statd *s)
{
	struct err err;
	int rc;

	if (s->store->ops->add_claim &&
		remembered_load(&s->address_turns.remembered, store_dir_fd(s->store), &err) < 0)
		LOG(WARN, FIELDS(F("err", err.message)),
			"cannot read the addresses that commands had; those that do not run now may get others");
	if (s->options->claims_dir &&
		known_routers_load(&s->watch.known, store_dir_fd(s->store), &err) < 0)
		LOG(WARN, FIELDS(F("err", err.message)),
			"cannot read which routers have answered; one that is dead now is not reported");
	db_begin(s->tables.db);
	rc = records_read(&s->records, &visitor, s, &err);
	db_commit(s->tables.db);
	if (rc < 0) {
		LOG(ERROR, FIELDS(F("err", err.message)),
			"the records of this node cannot be read");
		daemon_fail(&s->daemon);
		return;
	}
	if (s->records.complete && s->broken.n == 0) {
		statd_job_begin(s);
		restore_end(s);
		return;
	}
	/* an installation starts statd on all nodes at once */
	s->restore_retry.run = on_retry;
	retry_in(&s->goals.retries, &s->restore_retry,
		s->options->claims_dir ? 0 : kube_first_list_pause_ms(s->cluster.kube));
}

/* --- the claims' status ------------------------------------------------------------------- */

static void on_retry(struct retry *retry)
{
	list_claims(container_of(retry, struct statd, restore_retry));
}

static void add_row(void *ctx, struct alloc_row *row)
{
	struct statd *s = ctx;
	cleanup_free char *claim = xstrdup(row->claim_uid), *device = xstrdup(row->device_name);
	struct err err;

	row->prepared = xcalloc(1, sizeof(*row->prepared));
	row->prepared->name = xstrdup(row->device_name);
	row->prepared->state = packed_copy(row->prepared_device);
	row_enter_state(row, STATE_HELD);
	row_adopt(&s->config.spec, row);
	strlist_add(&s->from_status, claim);
	if (table_insert(s->tables.allocations, row, &err) == 0) {
		LOG(DEBUG, FIELDS(F("claim", claim), F("device", device)),
			"allocation device restored");
		return;
	}
	metrics_difference(&s->metrics, DIFFERENCE_HELD_TWICE);
	LOG(ERROR, FIELDS(F("claim", claim), F("device", device), F("err", err.message)),
		"two claims have this device in their status; the first one is used");
}

static void log_failure(void *ctx UNUSED, const struct err *err)
{
	LOG(ERROR, FIELDS(F("err", err->message)), "failed to restore allocated device");
}

/* A record has precedence over the status. */
static bool is_to_be_restored(const struct statd *s, const char *uid)
{
	if (strlist_has(&s->broken, uid))
		return true;
	return !s->records.complete && !records_has(&s->records, uid);
}

static void on_unreadable(void *ctx, const char *text)
{
	struct statd *s = ctx;

	LOG(ERROR, FIELDS(F("err", text)),
		"a claim cannot be read; devices of unknown claims stay held");
	s->has_unreadable = true;
}

struct ended_command {
	const struct node_config_spec *spec;
	struct remembered had;
};

static void remember_row(void *ctx, struct alloc_row *row)
{
	struct ended_command *command = ctx;

	row_adopt(command->spec, row);
	remembered_add_row(&command->had, row, false);
	rec_fini(&rec_alloc_row, row);
}

static bool is_of_ended_command(const struct statd *s, const struct claim *claim)
{
	return !s->is_restart && s->store->ops->add_claim &&
	       str_equal(claim->metadata->namespace, RUN_NAMESPACE) &&
	       !records_has(&s->records, claim->metadata->uid);
}

/* Without a file of names, only the status of a command's claim has its addresses. */
static void remember_from_status(struct statd *s, const struct claim *claim)
{
	struct ended_command command = {.spec = &s->config.spec};

	if (s->address_turns.remembered.saved)
		return;
	(void)claim_restore(claim, s->config.spec.driver_name, &s->config, remember_row,
		log_failure, &command);
	remembered_update(&s->address_turns.remembered, &command.had);
	remembered_fini(&command.had);
}

static void restore_claim(struct statd *s, const json_t *object)
{
	struct claim claim = {};
	struct err err;

	if (claim_decode(object, &claim, &err) < 0) {
		on_unreadable(s, err.message);
		return;
	}
	if (is_of_ended_command(s, &claim)) {
		remember_from_status(s, &claim);
	} else if (is_to_be_restored(s, claim.metadata->uid) &&
		   claim_restore(&claim, s->config.spec.driver_name, &s->config, add_row,
			   log_failure, s)) {
		cleanup_free char *name =
			xasprintf("%s/%s", claim.metadata->namespace, claim.metadata->name);

		strmap_put(&s->unprepared, claim.metadata->uid, name);
	}
	rec_fini(&rec_claim, &claim);
}

static void on_claim(void *ctx, const json_t *object)
{
	struct statd *s = ctx;

	db_begin(s->tables.db);
	restore_claim(s, object);
	db_commit(s->tables.db);
}

static void on_problem(void *ctx UNUSED, const char *text)
{
	LOG(WARN, FIELDS(F("err", text)), "an object in the store cannot be restored");
}

static void retry_listing(struct statd *s, const struct err *err)
{
	cleanup_free char *what =
		xasprintf("the claims, which cannot be read: %s", err->message);

	if (s->stopping)
		return;
	LOG(ERROR, FIELDS(F("err", err->message)),
		"cannot read the claims; retrying until it works");
	statd_wait_for(s, what);
	retry_later(&s->goals.retries, &s->restore_retry, PEER_NONE, RETRY_NO_LIMIT);
}

/* Writes the records before anything is served, so that a later start finds all of them. */
static void record_restored(struct statd *s)
{
	struct err err;

	for (size_t i = 0; i < s->from_status.n; i++)
		if (record_mark_pods(s, s->from_status.v[i], &err) < 0 ||
			record_write(s, s->from_status.v[i], &err) < 0)
			LOG(ERROR,
				FIELDS(F("claim", s->from_status.v[i]), F("err", err.message)),
				"the record of a claim is not up to date");
	strlist_fini(&s->from_status);
	if (records_set_complete(&s->records, &err) < 0)
		LOG(ERROR, FIELDS(F("err", err.message)),
			"the next start will read the claims' status again");
}

static void on_listed(void *ctx, const struct err *err)
{
	struct statd *s = ctx;

	if (err) {
		retry_listing(s, err);
		statd_job_end(s);
		return;
	}
	record_restored(s);
	restore_end(s);
}

static const struct store_listing listing = {
	.claim = on_claim,
	.unreadable = on_unreadable,
	.problem = on_problem,
	.done = on_listed,
};

/* Deletes the rows of a listing that failed half way. */
static void forget_rows(struct statd *s)
{
	db_begin(s->tables.db);
	for (size_t i = 0; i < s->from_status.n; i++) {
		const struct table_row *row;

		while ((row = table_index_first(
				s->tables.allocations, ALLOC_BY_CLAIM, s->from_status.v[i])))
			(void)table_delete(s->tables.allocations, row->key);
	}
	db_commit(s->tables.db);
	strlist_fini(&s->from_status);
	strmap_fini(&s->unprepared);
	s->has_unreadable = false;
}

static void list_claims(struct statd *s)
{
	forget_rows(s);
	statd_job_begin(s);
	s->store->ops->list(s->store, &listing, s);
}

static void restore_end(struct statd *s)
{
	char count[16];

	record_prune_pods(s);
	db_begin(s->tables.db);
	table_initialized(s->tables.allocations, INITIALIZER_RESTORE);
	db_commit(s->tables.db);
	(void)snprintf(count, sizeof(count), "%zu", table_count(s->tables.allocations));
	LOG(INFO, FIELDS(F("allocations", count)), "restored what was prepared");
	s->life->restored(s);
	statd_job_end(s);
}
