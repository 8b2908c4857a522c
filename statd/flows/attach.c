/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Attaching a pod's devices to its sandbox.
 *
 *	LOCK ─▶ LEAVE old ─▶ SOCKET ─▶ CHECK names ─▶ RECORD ─▶ per device: ATTACH ─▶ SYSCTL ─▶ UP ─▶ RECORD ─▶ answer
 *	  │                                │                        │  ▲         │        │
 *	  └ another pod has it             │            missing:  RECOVER      │        │
 *	                                   ▼                        ▼            ▼        ▼
 *	                              answer with the error ◀──────────────── UNDO ×m
 *
 * Some of a device is known only when it is attached, as its addresses, or the number of a leased queue. draplugind
 * writes the claim's files anew before the answer, and so before a container reads them (TELL, tell.c). Where they
 * already have all of it, as mostly after a restart, nothing is called.
 *
 * All or nothing: if one device fails, the devices that this call has attached are detached
 * again, and the reply is the error. If a manager does not answer in time, it may still attach
 * the device later. The device therefore counts as attached and is detached when the manager
 * has completed the call; the reply does not wait for that. A device that was attached before,
 * like all after a restart of statd, stays, because the pod may be using it.
 *
 * Before a device moves, its name in the pod is checked, including alternative names. Links
 * with the mark of the pod's own claims are ignored, because an interrupted attach may have
 * moved them already. A second call for the same sandbox finds all rows attached and does
 * nothing; only a row with a problem, whose device could not be detached, is attached again. If
 * devices are attached to another sandbox of the pod, which was replaced and whose end is
 * reported late or never, they are detached from that one first.
 *
 * Before the first device moves, the namespace is saved, all rows name the sandbox, and the
 * records are written: if the process ends after that, it is known where each device may be.
 *
 * attach_rows.c determines the devices, attach_names.c checks their names; attach_device.c has the steps for one device.
 */
#include <linux/nsfs.h>
#include <sched.h>
#include <string.h>
#include <sys/ioctl.h>

#include "common/base/log.h"
#include "common/wire/claim_files.h"
#include "statd/claims/claim.h"
#include "statd/flows/attach_device.h"
#include "statd/flows/attach_names.h"
#include "statd/flows/attach_rows.h"
#include "statd/flows/pod_sockets.h"

#define MAX_CLAIMS 256 /* in a reply: api.c */

struct attach {
	struct statd *s;
	struct rpc_call *call;
	char *pod_uid, *sandbox_id;
	char *pod_namespace, *pod_name; /* NULL: unknown */
	struct strlist claims;          /* of its containers: api.h, struct pod_ref */
	int netns_fd;
	struct pod_sockets sockets;
	struct attach_names names;
	struct locks locks;
	unsigned rounds;      /* attempts to take the locks */
	struct strlist keys;  /* rows to be attached, in the order of their keys */
	struct strlist moved; /* rows that this call has attached */
	size_t n_there;       /* devices in the sandbox, including those */
	size_t at;
	struct attach_device device; /* the current one */
	bool recorded;               /* the rows name the sandbox */
	size_t n_told;               /* rows whose claims have their files */
	bool cannot_tell;            /* the others are not waited for then: the runtime waits for us */
	struct strlist changed;      /* claims whose status changes */
	struct err err;
};

static void on_locked(void *ctx);
static void attach_next(struct attach *a);
static void tell_next(struct attach *a);

static void send_pod_event(const struct attach *a, enum event_reason reason, const char *note)
{
	event_pod(&a->s->events, a->pod_namespace, a->pod_name, a->pod_uid, reason, note);
}

/* Saves the record of each claim in the rows once. */
static int save_records(const struct attach *a, struct err *err)
{
	struct strlist saved = {0};
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < a->keys.n; i++) {
		const struct alloc_row *row = table_get(a->s->tables.allocations, a->keys.v[i]);

		if (!row || strlist_has(&saved, row->claim_uid))
			continue;
		strlist_add(&saved, row->claim_uid);
		rc = record_save(a->s, row->claim_uid, err);
	}
	strlist_fini(&saved);
	return rc;
}

/* Removes the sandbox from rows whose device was not moved. The row of the device that failed
 * gets the error as its problem. */
static void settle_rows(struct attach *a)
{
	struct err err;

	if (!a->recorded && a->err.kind != ERR_NONE && a->at < a->keys.n)
		row_set_problem(a->s, a->keys.v[a->at], &a->err);
	if (!a->recorded)
		return;
	for (size_t i = 0; i < a->keys.n; i++) {
		struct alloc_row row;

		if (!row_take(a->s, a->keys.v[i], &row))
			continue;
		if (str_equal(row.problem, ALLOC_BEING_ATTACHED)) {
			free(take_ptr(row.sandbox_id));
			free(take_ptr(row.pod_if_name));
			free(take_ptr(row.problem));
		}
		if (a->err.kind != ERR_NONE && i == a->at) {
			cleanup_free char *before = row.problem;

			row.problem = xstrdup(a->err.message);
			str_sanitize(row.problem);
			if (!str_equal(before, row.problem) && !strlist_has(&a->changed, row.claim_uid))
				strlist_add(&a->changed, row.claim_uid);
		}
		row_put(a->s, &row);
	}
	if (save_records(a, &err) < 0)
		LOG(ERROR, FIELDS(F("pod", a->pod_uid), F("err", err.message)),
			"the record of a claim is not up to date");
}

/* Lists the claims of which the pod has all devices. nrihookd then needs no call for a
 * container with such a claim. */
static void list_claims(const struct attach *a, struct strlist *ret)
{
	const struct table_row *at =
		table_index_first(a->s->tables.allocations, ALLOC_BY_POD, a->pod_uid);

	for (; at && ret->n < MAX_CLAIMS; at = table_index_next(at, ALLOC_BY_POD)) {
		const struct alloc_row *row = alloc_row_of(at);
		cleanup_free char *claim = claim_files_dir(
			row->claim_namespace, row->claim_name, row->claim_uid);

		if (!strlist_has(ret, claim))
			strlist_add(ret, claim);
	}
}

/* The claims' status. Not before the files are written: it writes the record, too. */
static void follow_changes(const struct attach *a)
{
	for (size_t i = 0; i < a->changed.n; i++) {
		const struct table_row *at = table_index_first(
			a->s->tables.allocations, ALLOC_BY_CLAIM, a->changed.v[i]);
		const struct alloc_row *row = alloc_row_of(at);

		status_follow_rows(a->s,
			&(struct claim_ref){row->claim_namespace, row->claim_name, row->claim_uid},
			STATUS_DELAY_MS);
	}
}

static void attach_end(struct attach *a)
{
	struct statd *s = a->s;
	char count[16];

	settle_rows(a);
	if (a->err.kind != ERR_NONE) {
		LOG(ERROR,
			FIELDS(F("pod", a->pod_uid), F("sandbox", a->sandbox_id),
				F("err", a->err.message)),
			"devices not attached");
		send_pod_event(a, EVENT_ATTACH_FAILED, a->err.message);
		history_error(&s->history,
			&(struct history_entry){.namespace = a->pod_namespace,
				.pod_name = a->pod_name,
				.pod_uid = a->pod_uid},
			a->err.message);
		if (a->call)
			rpc_reply_err(a->call, &a->err);
	} else {
		struct pod_attach_result result = {.devices = {(int64_t)a->n_there, true}};

		list_claims(a, &result.claims);
		(void)snprintf(count, sizeof(count), "%zu", a->keys.n);
		if (a->keys.n)
			LOG(INFO,
				FIELDS(F("pod", a->pod_uid), F("sandbox", a->sandbox_id),
					F("devices", count)),
				"devices attached");
		if (a->moved.n && strlist_has(&s->late, a->sandbox_id))
			send_pod_event(a, EVENT_ATTACHED_LATE,
				"containers of this pod were running before its device was attached");
		strlist_remove(&s->late, a->sandbox_id);
		rpc_reply(a->call, &result, NULL);
		strlist_fini(&result.claims);
	}
	follow_changes(a);
	sandbox_drop_unused(s, a->sandbox_id);
	locks_release(&a->locks);
	pod_sockets_close(&a->sockets);
	close_fd(&a->netns_fd);
	strlist_fini(&a->claims);
	strlist_fini(&a->keys);
	strlist_fini(&a->moved);
	strlist_fini(&a->changed);
	free(a->pod_uid);
	free(a->sandbox_id);
	free(a->pod_namespace);
	free(a->pod_name);
	free(a);
	statd_job_end(s);
}

/* --- UNDO --------------------------------------------------------------------------------- */

static void on_undone(void *ctx, const struct err *err)
{
	struct attach *a = ctx;

	if (err)
		LOG(WARN, FIELDS(F("pod", a->pod_uid), F("err", err->message)),
			"a device that was attached before the failure stays in the sandbox");
	attach_end(a);
}

/* what: the step that failed; NULL: the message names it. */
static void attach_fail(struct attach *a, const struct err *err, const char *what)
{
	struct strlist keys = a->moved;

	a->err = *err;
	if (what)
		(void)err_wrap(&a->err, "%s", what);
	a->moved = (struct strlist){0};
	if (err->kind == ERR_DEADLINE && a->call) {
		rpc_reply_err(a->call, &a->err);
		a->call = NULL;
	}
	if (keys.n == 0)
		attach_end(a);
	else
		detach_rows(a->s, a->sandbox_id, &keys, on_undone, a);
}

/* --- ATTACH ------------------------------------------------------------------------------- */

static void note_changes(struct attach *a)
{
	const struct alloc_row *row = table_get(a->s->tables.allocations, a->device.key);

	if ((a->device.changed || a->device.is_news) && !strlist_has(&a->changed, row->claim_uid))
		strlist_add(&a->changed, row->claim_uid);
	if (a->device.changed && row->note)
		send_pod_event(a, EVENT_ATTACH_INCOMPLETE, row->note);
}

static void on_device_done(void *ctx, const struct err *err)
{
	struct attach *a = ctx;

	if (a->device.moved)
		strlist_add(&a->moved, a->device.key);
	a->n_there += a->device.is_there;
	note_changes(a);
	if (err) {
		attach_fail(a, err, NULL);
		return;
	}
	dhcp_keep(a->s, a->device.key);
	a->at++;
	attach_next(a);
}

static void attach_next(struct attach *a)
{
	if (a->at == a->keys.n) {
		tell_next(a);
		return;
	}
	a->device = (struct attach_device){
		.s = a->s,
		.key = a->keys.v[a->at],
		.pod_uid = a->pod_uid,
		.pod_name = a->pod_name,
		.sandbox_id = a->sandbox_id,
		.done = on_device_done,
		.ctx = a,
	};
	pod_sockets_get(&a->sockets, table_get(a->s->tables.allocations, a->device.key),
		a->device.fds);
	attach_device_start(&a->device);
}

/* --- TELL --------------------------------------------------------------------------------- */

/* So the next attach does not take them for done. */
static void set_problem_of_claim(const struct attach *a, const char *claim_uid, const struct err *err)
{
	for (size_t i = 0; i < a->keys.n; i++) {
		const struct alloc_row *row = table_get(a->s->tables.allocations, a->keys.v[i]);

		if (row && strcmp(row->claim_uid, claim_uid) == 0)
			row_set_problem(a->s, a->keys.v[i], err);
	}
}

/* Of a queue they have the number that a program in the container needs. */
static bool needs_files(const struct alloc_row *row)
{
	return manager_type_parse(row->manager)->has_lease;
}

static void on_told(void *ctx, const struct err *err)
{
	struct attach *a = ctx;
	const struct alloc_row *row = table_get(a->s->tables.allocations, a->keys.v[a->n_told]);
	cleanup_free char *claim_uid = xstrdup(row->claim_uid);
	struct err wrapped;

	if (err && needs_files(row)) {
		wrapped = *err;
		(void)err_wrap(&wrapped, "writing the files of the claim's containers");
		set_problem_of_claim(a, claim_uid, &wrapped);
		attach_fail(a, &wrapped, NULL);
		return;
	}
	a->cannot_tell |= err != NULL;
	if (err)
		LOG(WARN, FIELDS(F("claim", claim_uid), F("pod", a->pod_uid), F("err", err->message)),
			"the metadata of the pod's containers lacks the addresses of their interfaces");
	a->n_told++;
	tell_next(a);
}

static void tell_next(struct attach *a)
{
	for (; a->n_told < a->keys.n; a->n_told++) {
		const struct alloc_row *row = table_get(a->s->tables.allocations, a->keys.v[a->n_told]);

		if (!row_files_are_due(a->s, row) || (a->cannot_tell && !needs_files(row)))
			continue;
		claim_tell(a->s, row->claim_uid, on_told, a);
		return;
	}
	attach_end(a);
}

/* --- RECORD ------------------------------------------------------------------------------- */

static void record_intent(struct attach *a)
{
	struct err err;

	a->recorded = true;
	for (size_t i = 0; i < a->keys.n; i++) {
		struct alloc_row row;

		/* a device that may already be in the sandbox keeps its state */
		if (!row_take(a->s, a->keys.v[i], &row))
			continue;
		if (!row_is_in_a_sandbox(&row))
			row_enter_sandbox(&row, a->sandbox_id,
				plan_if_name(row.config, row.prepared), ALLOC_BEING_ATTACHED);
		row_put(a->s, &row);
	}
	if (save_records(a, &err) < 0)
		attach_fail(a, &err, NULL);
	else
		attach_next(a);
}

/* --- SOCKET, CHECK ------------------------------------------------------------------------ */

static void on_names_checked(void *ctx, const struct err *err)
{
	struct attach *a = ctx;

	if (err)
		attach_fail(a, err, NULL);
	else
		record_intent(a);
}

static void on_sockets(void *ctx, const struct err *err)
{
	struct attach *a = ctx;

	if (err) {
		attach_fail(a, err, "opening a socket in the pod's namespace");
		return;
	}
	a->names = (struct attach_names){
		.s = a->s,
		.keys = &a->keys,
		.sandbox_id = a->sandbox_id,
		.sockets = &a->sockets,
		.done = on_names_checked,
		.ctx = a,
	};
	attach_names_check(&a->names);
}

/* --- LEAVE -------------------------------------------------------------------------------- */

static void leave_next(struct attach *a);

static void on_left(void *ctx, const struct err *err)
{
	struct attach *a = ctx;

	if (err)
		attach_fail(a, err, NULL);
	else
		leave_next(a);
}

static void leave_next(struct attach *a)
{
	const struct table *table = a->s->tables.allocations;
	const struct table_row *row = table_index_first(table, ALLOC_BY_POD, a->pod_uid);
	cleanup_free char *old = NULL;
	struct strlist keys = {0};

	for (; row; row = table_index_next(row, ALLOC_BY_POD)) {
		const struct alloc_row *r = alloc_row_of(row);

		if (!r->sandbox_id || strcmp(r->sandbox_id, a->sandbox_id) == 0)
			continue;
		if (old && strcmp(old, r->sandbox_id) != 0)
			continue;
		if (!old)
			old = xstrdup(r->sandbox_id);
		strlist_add(&keys, row->key);
	}
	if (!old) {
		pod_sockets_open(&a->sockets, a->netns_fd, &a->keys, on_sockets, a);
		return;
	}
	LOG(INFO, FIELDS(F("pod", a->pod_uid), F("sandbox", old)),
		"a new sandbox replaces this one; detaching its devices first");
	detach_rows(a->s, old, &keys, on_left, a);
}

/* --- LOCK --------------------------------------------------------------------------------- */

#define MAX_ROUNDS 16

static struct attach_pod pod_of(const struct attach *a)
{
	return (struct attach_pod){
		.s = a->s,
		.uid = a->pod_uid,
		.name = a->pod_name,
		.sandbox_id = a->sandbox_id,
		.claims = &a->claims,
		.netns_fd = a->netns_fd,
	};
}

static void take_locks(struct attach *a)
{
	const struct attach_pod pod = pod_of(a);

	attach_rows_add_locks(&pod, &a->locks);
	locks_take(a->s->locks, &a->locks, on_locked, a);
}

/* An attach that waits for other locks has no place in the queue of its pod. When its caller gives up, the sandbox's detach may
 * overtake it, and nothing would follow to detach the devices. */
static int check_not_overtaken(const struct attach *a, struct err *err)
{
	const bool is_awaited = rpc_call_is_local(a->call) || (rpc_call_conn(a->call) && rpc_call_left_ms(a->call) > 0);

	if (!is_awaited && (a->locks.names.n > 1 || a->rounds > 0))
		return err_set(err, ERR_DEADLINE, "waited too long for another pod of the claim");
	return 0;
}

static void on_locked(void *ctx)
{
	struct attach *a = ctx;
	const struct attach_pod pod = pod_of(a);
	struct err err;

	if (!attach_rows_are_locked(&pod, &a->locks)) {
		locks_release(&a->locks);
		if (++a->rounds < MAX_ROUNDS) {
			take_locks(a);
			return;
		}
		(void)err_set(&err, ERR_BUSY, "the pod's allocations keep changing");
		attach_fail(a, &err, NULL);
		return;
	}
	if (check_not_overtaken(a, &err) < 0 || attach_rows_collect(&pod, &a->keys, &a->n_there, &err) < 0 ||
		(a->keys.n > 0 &&
			sandbox_put(&a->s->sandboxes, a->sandbox_id, a->netns_fd, &err) < 0))
		attach_fail(a, &err, NULL);
	else if (a->keys.n == 0)
		attach_end(a);
	else
		leave_next(a);
}

static int check_netns(int fd, struct err *err)
{
	int type = ioctl(fd, NS_GET_NSTYPE);

	if (type < 0)
		return err_set(err, ERR_INVALID,
			"the descriptor in the call is not a namespace");
	if (type != CLONE_NEWNET)
		return err_set(err, ERR_INVALID,
			"the descriptor in the call is not a network namespace");
	return 0;
}

void attach_start(
	struct statd *s, struct rpc_call *call, const struct pod_attach *pod, int *netns_fd)
{
	struct attach *a;
	struct err err;

	if (check_netns(*netns_fd, &err) < 0) {
		rpc_reply_err(call, &err);
		return;
	}
	a = xcalloc(1, sizeof(*a));
	*a = (struct attach){.s = s, .call = call, .netns_fd = take_fd(netns_fd)};
	pod_sockets_init(&a->sockets, s);
	a->pod_uid = xstrdup(pod->pod_uid);
	a->sandbox_id = xstrdup(pod->sandbox_id);
	a->pod_namespace = xstrdup_opt(pod->pod_namespace);
	a->pod_name = xstrdup_opt(pod->pod_name);
	for (size_t i = 0; i < pod->claims.n; i++)
		strlist_add(&a->claims, pod->claims.v[i]);
	statd_job_begin(s);
	take_locks(a);
}
