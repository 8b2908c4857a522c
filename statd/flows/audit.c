/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds and frees leftovers: devices that a manager has prepared for a claim without a row.
 *
 * statd records what it does for a claim before it does it. So leftovers exist only if the
 * records were lost with the state directory, or if the kernel returned a device that was not
 * visible before. The manager's mark on a device names the claim. The manager lists the devices
 * with marks of unknown claims, and statd has them freed: before the first claim is served,
 * whenever the manager connects, and when an unknown link appears on the host.
 *
 * A claim that is being prepared has rows, and this is checked again right before each free. A
 * manager handles one call after the other: a setup that was sent before the free is known
 * here, and one that is sent later creates the device again. A claim with an unreadable record
 * counts as known. While the store has an unreadable claim, nothing is freed, because the
 * device may belong to it.
 *
 * An unprepare of a claim without rows runs an audit for that claim with all managers.
 */
#include <string.h>

#include "common/base/log.h"
#include "statd/flows/flows.h"

struct audit {
	struct statd *s;
	enum peer_role manager;
	struct device_audit_result found; /* own copy */
	size_t at;
	bool is_repeated; /* after another connection of the manager */
	bool was_late;    /* the manager has not answered a call in time */
	/* for an audit of one claim; otherwise claim_uid is NULL */
	char *claim_uid;
	struct err err; /* all failures */
	void (*done)(void *ctx, const struct err *err);
	void *ctx;
};

static void audit_next_manager(struct audit *a);

static void known_claims(const struct statd *s, struct strlist *ret)
{
	const struct table_row *row = table_first(s->tables.allocations);

	/* rows are sorted by device, not by claim, so a UID may occur several times */
	for (; row; row = table_next(row))
		strlist_add(ret, alloc_row_of(row)->claim_uid);
	for (size_t i = 0; i < s->broken.n; i++)
		strlist_add(ret, s->broken.v[i]);
}

static void audit_again(struct statd *s, const char *manager)
{
	const enum peer_role role = peer_role_of_manager(manager);

	if (s->audited[role])
		audit_manager(s, role);
}

static void failed(struct audit *a, const struct err *err)
{
	err_join(&a->err, err);
	a->was_late |= err->kind == ERR_DEADLINE;
}

static void audit_end(struct audit *a)
{
	struct statd *s = a->s;

	rec_fini(api_method_info(API_DEVICE_AUDIT)->result, &a->found);
	a->at = 0;
	if (a->claim_uid) {
		a->manager++;
		audit_next_manager(a);
		return;
	}
	if (!a->is_repeated)
		s->audited[a->manager] = true;
	if (a->was_late)
		repeat_later(s, a->manager, audit_again, manager_types[a->manager]->name);
	free(a);
	s->life->check_ready(s);
	statd_job_end(s);
}

static void free_next(struct audit *a);

static void on_freed(
	void *ctx, const struct err *err, const void *result UNUSED, int *fds UNUSED)
{
	struct audit *a = ctx;
	const struct device_alloc *leftover = &a->found.leftovers.v[a->at++];

	if (err)
		LOG(ERROR,
			FIELDS(F("claim", leftover->claim_uid),
				F("device", leftover->device->name), F("err", err->message)),
			"a leftover could not be freed; check the device on the host");
	if (err)
		failed(a, err);
	free_next(a);
}

static bool is_known(const struct statd *s, const char *claim_uid)
{
	return strlist_has(&s->broken, claim_uid) ||
	       table_index_first(s->tables.allocations, ALLOC_BY_CLAIM, claim_uid);
}

/* A mark is no evidence against a row: the pod that has the device may have written it. */
static bool is_held_by_another(struct statd *s, const struct device_alloc *leftover)
{
	const struct table_row *at = table_index_first(
		s->tables.allocations, ALLOC_BY_DEVICE, leftover->device->name);

	for (; at; at = table_index_next(at, ALLOC_BY_DEVICE)) {
		const struct alloc_row *row = alloc_row_of(at);

		if (strcmp(row->claim_uid, leftover->claim_uid) == 0 ||
			!str_equal(row->share_id ? row->share_id : "",
				leftover->share_id ? leftover->share_id : ""))
			continue;
		metrics_difference(&s->metrics, DIFFERENCE_OTHER_MARK);
		LOG(WARN, FIELDS(F("claim", row->claim_uid), F("device", row->device_name)),
			"the device has the mark of another claim, %s, which is ignored",
			leftover->claim_uid);
		return true;
	}
	return false;
}

/* Whether the leftover is to be freed. */
static bool is_wanted(const struct audit *a, const struct device_alloc *leftover)
{
	if (is_held_by_another(a->s, leftover))
		return false;
	if (a->claim_uid)
		return strcmp(leftover->claim_uid, a->claim_uid) == 0;
	if (is_known(a->s, leftover->claim_uid))
		return false;
	if (!a->s->has_unreadable)
		return true;
	LOG(WARN, FIELDS(F("claim", leftover->claim_uid), F("device", leftover->device->name)),
		"keeping a device of an unknown claim, because the store has a claim that cannot be read");
	return false;
}

/* name: namespace/name */
static void send_claim_event(struct statd *s, const struct device_alloc *leftover, const char *name)
{
	cleanup_free char *namespace = xstrdup(name);
	char *slash = strchr(namespace, '/');
	cleanup_free char *note = xasprintf("its preparation was interrupted; freeing its leftover device %s",
		leftover->device->name);
	const struct claim_ref ref = {namespace, slash + 1, leftover->claim_uid};

	*slash = '\0';
	event_claim(&s->events, &ref, EVENT_LEFTOVER_FREED, note);
}

static void report_leftover(struct statd *s, const struct device_alloc *leftover)
{
	const char *claim = strmap_get(&s->unprepared, leftover->claim_uid);

	metrics_difference(&s->metrics, DIFFERENCE_LEFTOVER);
	if (claim) {
		send_claim_event(s, leftover, claim);
		LOG(WARN,
			FIELDS(F("claim", leftover->claim_uid),
				F("device", leftover->device->name)),
			"claim %s was being prepared when the driver ended; freeing its device",
			claim);
	} else {
		LOG(WARN,
			FIELDS(F("claim", leftover->claim_uid),
				F("device", leftover->device->name)),
			"freeing a device of an unknown claim");
	}
}

static void free_next(struct audit *a)
{
	for (; a->at < a->found.leftovers.n; a->at++) {
		const struct device_alloc *leftover = &a->found.leftovers.v[a->at];

		if (!is_wanted(a, leftover))
			continue;
		report_leftover(a->s, leftover);
		(void)rpc_start(a->s->loop, peer_conn(&a->s->peers, a->manager),
			API_DEVICE_FREE, leftover, NULL, 0, on_freed, a);
		return;
	}
	audit_end(a);
}

static void on_audited(void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	struct audit *a = ctx;

	if (err)
		LOG(ERROR,
			FIELDS(F("manager", manager_types[a->manager]->name),
				F("err", err->message)),
			"the manager could not search for leftovers");
	if (err && !a->claim_uid && err->kind == ERR_BUSY && peer_conn(&a->s->peers, a->manager)) {
		/* the links changed all the time; it reconnects, and is asked again */
		a->is_repeated = true;
		rpc_conn_close(peer_conn(&a->s->peers, a->manager), "device.audit failed");
	}
	if (err)
		failed(a, err);
	else
		rec_copy(api_method_info(API_DEVICE_AUDIT)->result, &a->found, result);
	free_next(a);
}

static void ask(struct audit *a, const struct device_audit *request)
{
	(void)rpc_start(a->s->loop, peer_conn(&a->s->peers, a->manager), API_DEVICE_AUDIT,
		request, NULL, 0, on_audited, a);
}

void audit_manager(struct statd *s, enum peer_role manager)
{
	struct audit *a = xcalloc(1, sizeof(*a));
	struct device_audit request = {0};

	a->s = s;
	a->manager = manager;
	known_claims(s, &request.claim_uids);
	statd_job_begin(s);
	ask(a, &request);
	strlist_fini(&request.claim_uids);
}

static void audit_next_manager(struct audit *a)
{
	void (*done)(void *ctx, const struct err *err) = a->done;
	struct device_audit request = {0};
	struct err err = a->err;
	void *ctx = a->ctx;

	while (manager_types[a->manager] &&
		!config_section(&a->s->config, manager_types[a->manager]))
		a->manager++;
	if (manager_types[a->manager]) {
		known_claims(a->s, &request.claim_uids);
		strlist_remove(&request.claim_uids, a->claim_uid);
		ask(a, &request);
		strlist_fini(&request.claim_uids);
		return;
	}
	free(a->claim_uid);
	free(a);
	done(ctx, err.kind != ERR_NONE ? &err : NULL);
}

void audit_claim(struct statd *s, const char *claim_uid,
	void (*done)(void *ctx, const struct err *err), void *ctx)
{
	struct audit *a = xcalloc(1, sizeof(*a));

	*a = (struct audit){.s = s, .done = done, .ctx = ctx};
	a->claim_uid = xstrdup(claim_uid);
	audit_next_manager(a);
}

bool audit_complete(const struct statd *s)
{
	for (int m = 0; manager_types[m]; m++)
		if (config_section(&s->config, manager_types[m]) && !s->audited[m])
			return false;
	return true;
}
