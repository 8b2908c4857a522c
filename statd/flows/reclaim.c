/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Handles a device's link that appeared on the host. When a namespace ends, the kernel returns
 * its links with the settings that they had in the pod. The runtime may report the end of the
 * sandbox late or never.
 *
 *	LOCK pod ─▶ the row still names a sandbox: RECLAIM ─▶ RECORD
 *	no row:    the manager searches for leftovers (audit.c)
 *
 * A link also appears when statd has just detached it. Then its row names no sandbox any more
 * when this flow gets the lock.
 */
#include <string.h>

#include "common/base/log.h"
#include "statd/flows/flows.h"

struct appeared {
	struct statd *s;
	enum peer_role manager;
	char *key, *pod_uid;
	struct lock lock;
};

static void on_locked(void *ctx);

static void appeared_end(struct appeared *a)
{
	struct statd *s = a->s;

	lock_release(s->locks, &a->lock);
	free(a->key);
	free(a->pod_uid);
	free(a);
	statd_job_end(s);
}

void device_appeared(struct statd *s, enum peer_role manager, const char *device)
{
	const struct table_row *at =
		table_index_first(s->tables.allocations, ALLOC_BY_DEVICE, device);
	struct appeared *a;

	if (!at && s->audited[manager]) {
		audit_manager(s, manager);
		return;
	}
	if (!at || !row_is_in_a_sandbox(alloc_row_of(at)) ||
		!str_equal(alloc_row_of(at)->manager, manager_types[manager]->name))
		return;
	a = xcalloc(1, sizeof(*a));
	a->s = s;
	a->manager = manager;
	a->key = xstrdup(at->key);
	a->pod_uid = xstrdup(alloc_row_of(at)->pod_uid);
	statd_job_begin(s);
	lock_take(s->locks, &a->lock, "pod", a->pod_uid, on_locked, a);
}

/* Checked again under the lock, because a row whose pod is unknown may change under another
 * pod's lock. */
static bool is_to_be_reclaimed(const struct appeared *a)
{
	const struct alloc_row *row = table_get(a->s->tables.allocations, a->key);

	return row && row_is_in_a_sandbox(row) && str_equal(row->pod_uid, a->pod_uid);
}

static void reclaim_again(struct statd *s, const char *key)
{
	const struct alloc_row *row = table_get(s->tables.allocations, key);

	if (row)
		device_appeared(s, peer_role_of_manager(row->manager), row->device_name);
}

static void on_reclaimed(void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	const struct device_reclaim_result *r = result;
	struct appeared *a = ctx;
	struct alloc_row row;

	if (err && err->kind == ERR_DEADLINE)
		repeat_later(a->s, a->manager, reclaim_again, a->key);
	/* ERR_BUSY: the device is in the sandbox, and another link has appeared */
	if (!err && !r->not_found.v && is_to_be_reclaimed(a) && row_take(a->s, a->key, &row)) {
		cleanup_free char *uid = xstrdup(row.claim_uid),
				  *sandbox_id = xstrdup(row.sandbox_id);

		LOG(WARN, FIELDS(F("claim", uid), F("device", row.device_name)),
			"the kernel has returned the device to the host, because its sandbox has ended");
		row_leave_sandbox(&row);
		row_put(a->s, &row);
		sandbox_drop_unused(a->s, sandbox_id);
		status_follow_detach(a->s, uid);
	}
	appeared_end(a);
}

static void on_locked(void *ctx)
{
	struct appeared *a = ctx;
	const struct alloc_row *row = table_get(a->s->tables.allocations, a->key);
	struct device_alloc alloc;

	if (!is_to_be_reclaimed(a)) {
		appeared_end(a);
		return;
	}
	alloc = row_alloc(row);
	(void)rpc_start(a->s->loop, statd_manager(a->s, manager_type_parse(row->manager)),
		API_DEVICE_RECLAIM, &alloc, NULL, 0, on_reclaimed, a);
}
