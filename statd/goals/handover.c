/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a manager and statd tell each other of prepared devices, outside of any goal.
 *
 * A manager that connects receives all its rows before any other call, and returns the devices with
 * names and attributes: a row from a claim's status has only the manager's state. If it cannot
 * restore a device, the row stays, with the reason: a row is deleted only after its device was freed.
 * It also says which links it has seen in their sandboxes; these need no attach (attach_rows.c).
 */
#include "statd/goals/handover.h"

#include "common/base/log.h"
#include "statd/allocations/given_files.h"
#include "statd/goals/audit.h"
#include "statd/observer/observer.h"
#include "statd/upkeep/settle.h"

struct handover {
	struct statd *s;
	enum peer_role manager;
	struct strlist keys; /* of the rows that were sent, in order */
};

/* problem NULL: the device is restored. The failure of a step stays in the row. */
static void set_restore_problem(struct alloc_row *row, const char *problem)
{
	if (!problem_find(row, PROBLEM_FAILED))
		(void)problem_set(row, PROBLEM_NOT_RESTORED, problem);
}

static void note_in_place(struct statd *s, const char *key, const struct alloc_row *row,
	const struct restore_verdict *v)
{
	if (v->if_name && row->state.v == STATE_ATTACHED &&
		sandbox_netns(&s->sandboxes, row->sandbox_id) < 0 &&
		str_equal(v->if_name, row->pod_if_name) && str_equal(v->mac, row->mac) &&
		strlist_has_same(&v->addresses, &row->addresses))
		strlist_add_once(&sandbox_get(&s->sandboxes, row->sandbox_id)->in_place, key);
}

static void apply_verdict(struct statd *s, const char *key, const struct restore_verdict *v)
{
	struct alloc_row row;

	if (!row_take(s, key, &row))
		return;
	if (v->device) {
		const struct rec_bool observe = row.prepared->observe;

		rec_fini(&rec_device, row.prepared);
		rec_copy(&rec_device, row.prepared, v->device);
		row.prepared->observe = observe; /* still to be done, or never */
		set_restore_problem(&row, NULL);
		note_in_place(s, key, &row, v);
		/* without the namespace, the runtime's attach does that */
		if (row_is_attached(s, &row, row.sandbox_id))
			observer_resume(s, key);
	} else {
		struct err problem;

		(void)err_set(&problem, ERR_INTERNAL, "its manager cannot restore it: %s",
			v->error ? v->error : "no reason given");
		set_restore_problem(&row, problem.message);
		metrics_difference(&s->metrics, DIFFERENCE_NOT_RESTORED);
		LOG(ERROR,
			FIELDS(F("claim", row.claim_uid), F("device", row.device_name),
				F("err", v->error)),
			"failed to restore allocated device");
	}
	if (row_is_unfinished(&row) || row.is_cut_off.set)
		(void)settle_soon(s, row.claim_uid);
	if (!row_is_unfinished(&row) &&
		(row_needs_repair(&row) || problem_find(&row, PROBLEM_IMPAIRED)))
		settle_suspect(s, row.claim_uid,
			key); /* its manager may find nothing wrong any more */
	(void)row_put(s, &row);
}

/* Disconnects the manager. It reconnects and receives its devices again. */
static void start_over(struct statd *s, enum peer_role manager, const char *why)
{
	struct rpc_conn *conn = peer_conn(&s->peers, manager);

	if (conn)
		rpc_conn_close(conn, why);
}

static void on_handed_over(
	void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	const struct restore_result *r = result;
	struct handover *h = ctx;

	if (h->s->stopping) {
		LOG(DEBUG, NO_FIELDS, "the next statd restores the manager's devices");
	} else if (err) {
		LOG(ERROR,
			FIELDS(F("manager", manager_types[h->manager]->name),
				F("err", err->message)),
			"the manager did not restore its prepared devices");
		/* without them it must not be used */
		start_over(h->s, h->manager, "device.restore failed");
	} else if (r->verdicts.n != h->keys.n) {
		LOG(ERROR, FIELDS(F("manager", manager_types[h->manager]->name)),
			"the manager's answer to device.restore has another number of devices");
		start_over(h->s, h->manager, "invalid answer to device.restore");
	} else {
		db_begin(h->s->tables.db);
		for (size_t i = 0; i < h->keys.n; i++)
			apply_verdict(h->s, h->keys.v[i], &r->verdicts.v[i]);
		db_commit(h->s->tables.db);
		audit_manager(h->s, h->manager);
		retries_wake(&h->s->goals.retries, WAKE_PEER);
	}
	strlist_fini(&h->keys);
	free(h);
}

void handover_start(struct statd *s, enum peer_role manager)
{
	struct handover *h = NEW(struct handover, .s = s, .manager = manager);
	struct alloc_list list = {};

	list.allocations.v =
		xcalloc(table_count(s->tables.allocations), sizeof(*list.allocations.v));
	TABLE_FOR_EACH (row, s->tables.allocations) {
		const struct alloc_row *a = alloc_row_of(row);

		if (manager_type_parse(a->manager) != manager_types[manager])
			continue;
		list.allocations.v[list.allocations.n++] = row_alloc_with_place(a);
		strlist_add(&h->keys, row->key);
	}
	(void)rpc_start(s->loop, peer_conn(&s->peers, manager), API_DEVICE_RESTORE, &list, NULL,
		0, on_handed_over, h);
	free(list.allocations.v);
}

void handover_appeared(struct statd *s, enum peer_role manager, const char *device)
{
	const struct table_row *at =
		table_index_first(s->tables.allocations, ALLOC_BY_DEVICE, device);

	if (!at && s->audited[manager])
		audit_manager(s, manager);
	else if (at && row_is_in_a_sandbox(alloc_row_of(at)) &&
		 str_equal(alloc_row_of(at)->manager, manager_types[manager]->name))
		settle_appeared(s, at);
}

void handover_suspects(struct statd *s, enum peer_role manager, const char *device)
{
	FOR_EACH_ROW (at, s, ALLOC_BY_DEVICE, device)
		if (str_equal(alloc_row_of(at)->manager, manager_types[manager]->name))
			settle_suspect(s, alloc_row_of(at)->claim_uid, at->key);
}
