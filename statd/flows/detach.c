/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Detaches devices from a sandbox.
 *
 *	detach_rows():  SOCKET ─▶ DETACH ×n ─▶ RECORD ─▶ done
 *	                     └── namespace unknown: RECLAIM ×n
 *	a pod's detach: LOCK pod ─▶ detach_rows() ─▶ answer
 *
 * The namespace is the descriptor that was saved by the attach: when the runtime reports the
 * end of a sandbox, the path may no longer exist. After a restart statd has no descriptor until
 * the sandbox is attached again, and never gets one if the sandbox has ended. In that case the
 * kernel must have returned the device to the host, and its manager restores the settings. If
 * it is not on the host, it is still in a namespace, and the detach fails. A device that is
 * deleted with its namespace does not return. For such a device it matters whether the sandbox
 * has ended, which only the runtime knows: it reports the end, or does not list the sandbox any
 * more.
 *
 * The sandbox ID decides: a late or repeated detach of an old sandbox changes only rows that
 * still name it, never a device of a newer sandbox or claim.
 *
 * A runtime does not wait for a manager or for netnsd: it removes the sandbox, and then only
 * statd's descriptor keeps the namespace alive, with the device up and its addresses in use. So
 * a pod's detach that had no answer is repeated (repeat.c).
 */
#include <string.h>
#include <utlist.h>

#include "common/base/log.h"
#include "statd/claims/claim.h"
#include "statd/flows/flows.h"
#include "statd/flows/pod_sockets.h"

struct detach_rows_job {
	struct statd *s;
	char *sandbox_id;
	struct strlist keys;
	struct strlist claims; /* whose records and status must be written */
	size_t left;           /* keys[left-1] is next */
	bool has_ended;        /* the runtime has reported the end of the sandbox */
	bool is_of_pod;        /* a pod's detach; other flows repeat theirs themselves */
	enum peer_role asked;  /* the last one that was called */
	struct pod_sockets sockets;
	struct err err;
	void (*done)(void *ctx, const struct err *err);
	void *ctx;
};

static void job_end(struct detach_rows_job *j)
{
	void (*done)(void *ctx, const struct err *err) = j->done;
	struct err err = j->err;
	void *ctx = j->ctx;

	sandbox_drop_unused(j->s, j->sandbox_id);
	for (size_t i = 0; i < j->claims.n; i++)
		status_follow_detach(j->s, j->claims.v[i]);
	pod_sockets_close(&j->sockets);
	strlist_fini(&j->keys);
	strlist_fini(&j->claims);
	free(j->sandbox_id);
	free(j);
	done(ctx, err.kind != ERR_NONE ? &err : NULL);
}

static void mark_detached(struct detach_rows_job *j, const char *key)
{
	struct alloc_row row;

	if (!row_take(j->s, key, &row))
		return;
	if (!strlist_has(&j->claims, row.claim_uid))
		strlist_add(&j->claims, row.claim_uid);
	row_leave_sandbox(&row);
	row_put(j->s, &row);
}

static void detach_again(struct statd *s, const char *sandbox_id);

static void failed(struct detach_rows_job *j, const char *key, const struct err *err)
{
	const struct alloc_row *row = table_get(j->s->tables.allocations, key);
	struct err wrapped = *err;

	(void)err_wrap(&wrapped, "detaching device %s", row ? row->device_name : key);
	row_set_problem(j->s, key, &wrapped);
	err_join(&j->err, &wrapped);
	if (j->is_of_pod && (err->kind == ERR_UNAVAILABLE || err->kind == ERR_DEADLINE))
		repeat_later(j->s, j->asked, detach_again, j->sandbox_id);
}

static void job_next(struct detach_rows_job *j);

static void row_done(struct detach_rows_job *j, const struct err *err)
{
	const char *key = j->keys.v[--j->left];

	if (err)
		failed(j, key, err);
	else
		mark_detached(j, key);
	job_next(j);
}

static void on_detached(
	void *ctx, const struct err *err, const void *result UNUSED, int *fds UNUSED)
{
	row_done(ctx, err);
}

static void on_reclaimed(void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	const struct device_reclaim_result *r = result;
	struct detach_rows_job *j = ctx;
	struct err unknown;

	if (err || !r->not_found.v || j->has_ended) {
		row_done(j, err);
		return;
	}
	(void)err_set(&unknown, ERR_BUSY,
		"sandbox %s may still be running: its devices stay held until nrihookd passes its namespace or reports its end",
		j->sandbox_id);
	row_done(j, &unknown);
}

static void call_detach(struct detach_rows_job *j, const struct alloc_row *row)
{
	struct device_alloc alloc = row_alloc(row);
	const char *name =
		row->pod_if_name ? row->pod_if_name : plan_if_name(row->config, row->prepared);
	const struct device_attach a = {.allocation = &alloc,
		.if_name = name ? name : row->device_name,
		.sandbox_id = j->sandbox_id};
	struct rpc_conn *manager = statd_manager(j->s, manager_type_parse(row->manager));
	int fds[2];

	j->asked = peer_role_of_manager(row->manager);
	pod_sockets_get(&j->sockets, row, fds);
	if (fds[0] < 0)
		(void)rpc_start(j->s->loop, manager, API_DEVICE_RECLAIM, &alloc, NULL, 0,
			on_reclaimed, j);
	else
		(void)rpc_start(j->s->loop, manager, API_DEVICE_DETACH, &a, fds, 0,
			on_detached, j);
}

static void job_next(struct detach_rows_job *j)
{
	for (; j->left > 0; j->left--) {
		const struct alloc_row *row =
			table_get(j->s->tables.allocations, j->keys.v[j->left - 1]);

		if (!row || !str_equal(row->sandbox_id, j->sandbox_id))
			continue;
		call_detach(j, row);
		return;
	}
	job_end(j);
}

static void on_sockets(void *ctx, const struct err *err)
{
	struct detach_rows_job *j = ctx;

	if (err) {
		for (size_t i = 0; i < j->keys.n; i++)
			failed(j, j->keys.v[i], err);
		job_end(j);
		return;
	}
	job_next(j);
}

static void start(struct statd *s, const char *sandbox_id, struct strlist *keys, bool is_of_pod,
	void (*done)(void *ctx, const struct err *err), void *ctx)
{
	const int netns_fd = sandbox_netns(&s->sandboxes, sandbox_id);
	struct detach_rows_job *j = xcalloc(1, sizeof(*j));

	*j = (struct detach_rows_job){.s = s,
		.keys = *keys,
		.left = keys->n,
		.has_ended = is_of_pod || (s->has_synced && !strlist_has(&s->live, sandbox_id)),
		.is_of_pod = is_of_pod,
		.asked = PEER_NETNSD,
		.done = done,
		.ctx = ctx};
	*keys = (struct strlist){0};
	j->sandbox_id = xstrdup(sandbox_id);
	pod_sockets_init(&j->sockets, s);
	if (netns_fd < 0)
		job_next(j);
	else
		pod_sockets_open(&j->sockets, netns_fd, &j->keys, on_sockets, j);
}

void detach_rows(struct statd *s, const char *sandbox_id, struct strlist *keys,
	void (*done)(void *ctx, const struct err *err), void *ctx)
{
	start(s, sandbox_id, keys, false, done, ctx);
}

/* --- a pod's detach ----------------------------------------------------------------------- */

struct detach {
	struct statd *s;
	struct rpc_call *call; /* or NULL */
	char *pod_uid, *sandbox_id;
	bool is_repeated;
	struct lock lock;
	struct detach *prev, *next; /* while it has no caller and waits for the lock */
};

static void detach_end(struct detach *d, const struct err *err)
{
	struct statd *s = d->s;
	struct empty none = {0};

	if (err)
		log_record(log_level_of(err),
			FIELDS(F("pod", d->pod_uid), F("sandbox", d->sandbox_id),
				F("err", err->message)),
			"devices not detached from a sandbox that ends; tried again, at the latest when its claim is unprepared");
	if (d->call && err)
		rpc_reply_err(d->call, err);
	else if (d->call)
		rpc_reply(d->call, &none, NULL);
	lock_release(s->locks, &d->lock);
	free(d->pod_uid);
	free(d->sandbox_id);
	free(d);
	statd_job_end(s);
}

static void on_rows_detached(void *ctx, const struct err *err)
{
	struct detach *d = ctx;

	if (!err)
		LOG(INFO, FIELDS(F("pod", d->pod_uid), F("sandbox", d->sandbox_id)),
			"devices detached from a sandbox that ends");
	detach_end(d, err);
}

static bool is_to_be_detached(const struct detach *d, const struct alloc_row *row)
{
	/* a row without a problem was attached again in the meantime */
	if (d->is_repeated && (!row->problem || d->s->stopping))
		return false;
	/* rows whose pod is unknown are also protected by this pod's lock */
	return strcmp(row->pod_uid, d->pod_uid) == 0 || row_may_be_of(row, d->pod_uid);
}

static void on_locked(void *ctx)
{
	struct detach *d = ctx;
	const struct table_row *row = table_index_first(
		d->s->tables.allocations, ALLOC_BY_SANDBOX, d->sandbox_id);
	struct strlist keys = {0};

	if (!d->call)
		DL_DELETE(d->s->waiting_detaches, d);
	for (; row; row = table_index_next(row, ALLOC_BY_SANDBOX))
		if (is_to_be_detached(d, alloc_row_of(row)))
			strlist_add(&keys, row->key);
	if (keys.n == 0)
		detach_end(d, NULL);
	else
		start(d->s, d->sandbox_id, &keys, true, on_rows_detached, d);
}

/* While a manager hangs, each detach holds the pod's lock for a deadline per device. Those without a caller must not
 * pile up in front of the pod's other flows. */
static void replace_waiting(struct detach *d)
{
	struct detach *old;

	DL_FOREACH(d->s->waiting_detaches, old)
	{
		if (strcmp(old->sandbox_id, d->sandbox_id) == 0 && strcmp(old->pod_uid, d->pod_uid) == 0)
			break;
	}
	if (!old)
		return;
	d->is_repeated &= old->is_repeated;
	DL_DELETE(d->s->waiting_detaches, old);
	detach_end(old, NULL);
}

static void detach_begin(struct statd *s, struct rpc_call *call, const struct pod_detach *pod, bool is_repeated)
{
	struct detach *d = xcalloc(1, sizeof(*d));

	*d = (struct detach){.s = s, .call = call, .is_repeated = is_repeated};
	d->pod_uid = xstrdup(pod->pod_uid);
	d->sandbox_id = xstrdup(pod->sandbox_id);
	statd_job_begin(s);
	replace_waiting(d);
	if (!call)
		DL_APPEND(s->waiting_detaches, d);
	lock_take(s->locks, &d->lock, "pod", d->pod_uid, on_locked, d);
}

void detach_start(struct statd *s, struct rpc_call *call, const struct pod_detach *pod)
{
	strlist_remove(&s->live, pod->sandbox_id);
	detach_begin(s, call, pod, false);
}

static void detach_again(struct statd *s, const char *sandbox_id)
{
	const struct table_row *at = table_index_first(s->tables.allocations, ALLOC_BY_SANDBOX, sandbox_id);

	if (strlist_has(&s->live, sandbox_id))
		return;
	/* for each row, because some may not know their pod; those for the same pod replace each other */
	for (; at; at = table_index_next(at, ALLOC_BY_SANDBOX))
		detach_begin(s, NULL, &(struct pod_detach){alloc_row_of(at)->pod_uid, alloc_row_of(at)->sandbox_id}, true);
}

/* --- comparison with the runtime ---------------------------------------------------------- */

static bool lists(const struct pod_sync *pods, const char *sandbox_id)
{
	for (size_t i = 0; i < pods->pods.n; i++)
		if (strcmp(pods->pods.v[i].sandbox_id, sandbox_id) == 0)
			return true;
	return false;
}

static void count_row(const struct statd *s, const struct alloc_row *row,
	const struct pod_ref *pod, bool moving, struct pod_check_result *ret)
{
	if (!row_needs_attach(row))
		return;
	ret->wanted.v++;
	if (!moving && strcmp(row->pod_uid, pod->pod_uid) == 0 && !row->unfinished.v &&
		row_is_attached(s, row, pod->sandbox_id))
		ret->there.v++;
}

/* Counts rows of other pods that may belong to this pod, or to a claim of its container, as
 * missing. */
static void count_others(
	const struct statd *s, const struct pod_ref *pod, struct pod_check_result *ret)
{
	const struct table *table = s->tables.allocations;
	const struct table_row *at = table_index_first(table, ALLOC_BY_POD, POD_UNKNOWN);

	for (; at; at = table_index_next(at, ALLOC_BY_POD))
		if (row_may_be_of(alloc_row_of(at), pod->pod_uid))
			count_row(s, alloc_row_of(at), pod, true, ret);
	for (size_t i = 0; i < pod->claims.n; i++)
		if (!claim_is_of_pod(s, pod->claims.v[i], pod->pod_uid))
			ret->wanted.v++;
}

void pod_check(const struct statd *s, const struct pod_ref *pod, struct pod_check_result *ret)
{
	const struct table_row *row =
		table_index_first(s->tables.allocations, ALLOC_BY_POD, pod->pod_uid);
	/* a row may name the sandbox while the last step of an attach can still fail */
	bool moving = lock_is_held(s->locks, "pod", pod->pod_uid);

	*ret = (struct pod_check_result){.wanted = {0, true}, .there = {0, true}};
	for (; row; row = table_index_next(row, ALLOC_BY_POD))
		count_row(s, alloc_row_of(row), pod, moving, ret);
	count_others(s, pod, ret);
}

/* Whether the sandbox lacks a device that is in no other running sandbox. If a pod has two
 * sandboxes, the one with the device keeps it, because the newer one was attached when it
 * started. */
static bool wants(const struct statd *s, const struct pod_sync *pods, const struct pod_ref *pod)
{
	const struct table_row *at =
		table_index_first(s->tables.allocations, ALLOC_BY_POD, pod->pod_uid);
	struct pod_check_result devices;

	for (; at; at = table_index_next(at, ALLOC_BY_POD)) {
		const struct alloc_row *row = alloc_row_of(at);

		if (row_is_in_a_sandbox(row) && strcmp(row->sandbox_id, pod->sandbox_id) != 0 &&
			lists(pods, row->sandbox_id))
			return false;
	}
	pod_check(s, pod, &devices);
	return devices.there.v < devices.wanted.v;
}

void sync_pods(struct statd *s, const struct pod_sync *pods, struct pod_sync_result *ret)
{
	const struct table_row *row = table_first(s->tables.allocations);
	struct strlist notified = {0};

	s->has_synced = true;
	strlist_fini(&s->live);
	for (; row; row = table_next(row)) {
		const struct alloc_row *a = alloc_row_of(row);
		cleanup_free char *sandbox = NULL;

		if (!a->sandbox_id || dhcp_is_visited(a->sandbox_id))
			continue;
		if (lists(pods, a->sandbox_id) || run_has(s, a)) {
			strlist_add(&s->live, a->sandbox_id);
			continue;
		}
		sandbox = xasprintf("%s/%s", a->pod_uid, a->sandbox_id);
		if (strlist_has(&notified, sandbox))
			continue;
		strlist_add(&notified, sandbox);
		metrics_difference(&s->metrics, DIFFERENCE_ENDED_SANDBOX);
		LOG(WARN, FIELDS(F("pod", a->pod_uid), F("sandbox", a->sandbox_id)),
			"the runtime no longer has this sandbox");
		detach_start(s, NULL, &(struct pod_detach){a->pod_uid, a->sandbox_id});
	}
	strlist_fini(&notified);
	strlist_fini(&s->late);
	for (size_t i = 0; i < pods->pods.n; i++) {
		if (!wants(s, pods, &pods->pods.v[i]))
			continue;
		strlist_add(&ret->sandbox_ids, pods->pods.v[i].sandbox_id);
		strlist_add(&s->late, pods->pods.v[i].sandbox_id);
		metrics_difference(&s->metrics, DIFFERENCE_LATE_SANDBOX);
	}
}
