/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps that set a device up on the host, and free it.
 *
 * Settings that cannot be read after a setup are read and recorded before it (device.observe).
 * After each setup the record is written with the data to restore the device. A manager answers that
 * a call is unfinished to have more recorded, or while a driver is slow: the call is then repeated,
 * after pauses in which the manager serves other pods.
 *
 * A device is releasing in the record before it is freed: after a restart, a device whose settings
 * may be restored already does not count as prepared. Its row is deleted together with its part of
 * the record. Until the record is written no other claim gets the device, because a restart would
 * find it in two records. Freeing a device twice changes nothing. A free that fails may have undone
 * a part, so the device stays releasing.
 */
#include "statd/steps/steps.h"

#include "statd/allocations/addresses.h"
#include "statd/allocations/given_files.h"

#define REPEAT_MS 30000 /* claim.prepare and claim.unprepare have 40 s */

int step_repeat(struct goal *g, struct allocation *a, const char *unfinished, struct err *err)
{
	const bool was_repeating = a->is_repeating;

	a->is_repeating = false;
	if (!unfinished)
		return 0;
	if (!was_repeating)
		a->wait_ms = now_ms();
	if (now_ms() - a->wait_ms >= REPEAT_MS)
		return err_set(err, ERR_BUSY, "after %d s it still waits for %s",
			REPEAT_MS / 1000, unfinished);
	a->is_repeating = true;
	a->due |= DUE(g->now.step) | (was_repeating ? DUE(STEP_PAUSE) : 0);
	return 1;
}

static void call_manager(
	struct goal *g, struct allocation *a, enum api_method method, step_answer_fn *on_answer)
{
	struct device_alloc alloc = row_alloc(allocation_row(g, a));

	if (method == API_DEVICE_SETUP || method == API_DEVICE_RECOVER)
		given_files_of_others(g->s, allocation_row(g, a), &alloc.taken_files);
	goal_call(g, allocation_manager(g, a), method, &alloc, NULL, on_answer);
	file_numbers_fini(&alloc.taken_files);
}

/* --- setting up --------------------------------------------------------------------------- */

/* Returns 1 if the call is repeated. */
[[nodiscard]] static int take_device(struct goal *g, struct allocation *a,
	const struct device_result *result, struct err *err)
{
	struct alloc_row row;

	allocation_take(g, a, &row);
	row_set_prepared(&row, result->device);
	if (!row_needs_attach(&row)) /* else no container starts before step_rdma() */
		row_take_files(g, a, &row, &result->files);
	if (result->note && problem_set(&row, PROBLEM_INCOMPLETE, result->note))
		event_pod(&g->s->events, row.claim_namespace, row.pod_name, row.pod_uid,
			EVENT_ATTACH_INCOMPLETE, result->note);
	(void)allocation_put(g, a, &row);
	return step_repeat(g, a, result->unfinished, err);
}

static void on_prepared(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	struct err wrapped;

	/* a manager that reports a failure has undone the work of that call */
	if (g->now.step == STEP_SETUP && (!err || g->is_unsure))
		a->is_touched = true;
	if (err)
		wrapped = *err;
	else if (take_device(g, a, result, &wrapped) >= 0)
		return;
	a->is_repeating = false;
	advise_on_parameter(g, a, &wrapped);
	(void)err_locate(&wrapped, "preparing device %s", allocation_row(g, a)->device_name);
	goal_fail(g, &wrapped);
}

void step_observe(struct goal *g, struct allocation *a)
{
	call_manager(g, a, API_DEVICE_OBSERVE, on_prepared);
}

void step_setup(struct goal *g, struct allocation *a)
{
	call_manager(g, a, API_DEVICE_SETUP, on_prepared);
}

static void on_recovered(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	struct err wrapped;

	a->is_recovered |= !err;
	if (err)
		wrapped = *err;
	else if (take_device(g, a, result, &wrapped) >= 0)
		return;
	(void)err_locate(
		&wrapped, "creating device %s again", allocation_row(g, a)->device_name);
	a->has_failed = true;
	if (a->aim == AIM_KEEP) /* its steps do not end with a failure */
		a->aim = AIM_NONE;
	goal_fail(g, &wrapped);
}

void step_recover(struct goal *g, struct allocation *a)
{
	call_manager(g, a, API_DEVICE_RECOVER, on_recovered);
}

/* --- freeing ------------------------------------------------------------------------------ */

/* Nothing was changed: the device belongs to its claim as before, unless it was not usable then either. */
static enum allocation_state state_if_kept(const struct allocation *a)
{
	return state_is_unfinished(a->before) ? STATE_RELEASING : a->before;
}

void step_begin_free(struct goal *g, struct allocation *first UNUSED)
{
	bool was_usable = false;
	struct err err;

	FOR_EACH_ALLOCATION (a, g) {
		struct alloc_row row;

		if (a->aim != AIM_FREE || allocation_row(g, a)->state.v == STATE_RELEASING)
			continue;
		allocation_take(g, a, &row);
		a->before = row.state.v;
		was_usable |= !row_is_unfinished(&row);
		row.state.v = STATE_RELEASING;
		row_set_problem(&row, NULL);
		(void)allocation_put(g, a, &row);
	}
	if (!was_usable || goal_record(g, &err) == 0)
		return;
	goal_fail(g, &err);
	FOR_EACH_ALLOCATION (a, g) {
		if (a->aim != AIM_FREE)
			continue;
		allocation_set_state(g, a, state_if_kept(a));
		a->aim = AIM_NONE;
	}
}

static void on_freed(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct device_free_result *r = result;
	const bool has_begun = a->is_repeating;
	const struct learnt *learnt = learnt_of(allocation_row(g, a)->config);
	struct alloc_row row;
	struct err wrapped;

	a->is_touched |= !err;
	if (err)
		wrapped = *err;
	else if (step_repeat(g, a, r->unfinished, &wrapped) >= 0)
		return;
	/* a lease that was given back, or is no longer renewed, takes a new prepare */
	a->can_stay = !g->is_unsure && !has_begun &&
		      !(learnt->lease && !allocation_row(g, a)->leased);
	allocation_take(g, a, &row);
	(void)err_wrap(&wrapped, "device %s", row.device_name);
	row_set_problem(&row, wrapped.message);
	row_set_not_clean(&row, &wrapped);
	if (a->can_stay && a->before == STATE_HELD)
		row.state.v = STATE_HELD;
	(void)allocation_put(g, a, &row);
	if (!state_is_unfinished(a->before))
		allocation_changes_status(a, STATUS_DELAY_MS);
	a->aim = AIM_NONE;
	goal_fail(g, &wrapped);
}

void step_free(struct goal *g, struct allocation *a)
{
	call_manager(g, a, API_DEVICE_FREE, on_freed);
}

/* Inserts a deleted row again. Takes its members. */
static void put_back(struct statd *s, struct alloc_row *row, const struct err *why)
{
	struct err ignored; /* its key was free a moment ago */

	row_set_problem(row, why->message);
	(void)table_insert(s->tables.allocations, row, &ignored);
}

/* Updates the marks of a deleted row's pods. Takes its members. */
static void forget(struct statd *s, struct alloc_row *row)
{
	record_check_pod(s, row->pod_uid);
	for (size_t i = 0; i < row->pods.n; i++)
		record_check_pod(s, row->pods.v[i]);
	rec_fini(&rec_alloc_row, row);
}

/* Runs in one iteration of the loop, so no other goal sees the rows deleted while they are still in
 * the record. */
void step_delete(struct goal *g, struct allocation *first)
{
	cleanup_free struct alloc_row *rows = xcalloc(g->allocations.n, sizeof(*rows));
	bool was_in_status = false, was_freed = false;
	struct node_claim *claim = first->claim;
	struct statd *s = g->s;
	struct claim_ref ref;
	struct err err;
	size_t n = 0;
	int rc;

	db_begin(s->tables.db);
	FOR_EACH_ALLOCATION (a, g) {
		if (a->aim != AIM_FREE)
			continue;
		row_remember_addresses(s, allocation_row(g, a));
		allocation_take(g, a, &rows[n++]);
		(void)table_delete(s->tables.allocations, a->key);
		a->aim = AIM_NONE;
		was_in_status |= !a->is_new;
		was_freed |= a->is_touched;
	}
	ref = row_claim(&rows[0]);
	if (g->type->deleted && !goal_has_failed(g))
		g->type->deleted(g);
	else if (was_in_status)
		status_follow_rows(s, &ref, STATUS_DELAY_MS);
	claim->is_record_due = true;
	rc = goal_record(g, &err);
	if (rc < 0) {
		(void)err_wrap(&err, "the devices are free, but stay held");
		goal_fail(g, &err);
	}
	for (size_t i = 0; i < n; i++)
		if (rc < 0)
			put_back(s, &rows[i], &err);
		else
			forget(s, &rows[i]);
	db_commit(s->tables.db);
	addresses_keep(s);
	if (was_freed && rc == 0)
		retries_wake(&s->goals.retries, WAKE_DEVICE);
}
