/* SPDX-License-Identifier: Apache-2.0 */
/*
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
#include "statd/goals/audit.h"

#include <string.h>

#include "common/base/log.h"

/* --- LEFTOVER ----------------------------------------------------------------------------- */

static bool is_known(const struct statd *s, const char *claim_uid)
{
	return strlist_has(&s->broken, claim_uid) ||
	       table_index_first(s->tables.allocations, ALLOC_BY_CLAIM, claim_uid);
}

/* A mark is no evidence against a row: the pod that has the device may have written it. */
static bool is_held_by_another(struct statd *s, const struct device_alloc *leftover)
{
	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_DEVICE, leftover->device->name) {
		if (strcmp(row->claim_uid, leftover->claim_uid) == 0 ||
			!same_share(row->share_id, leftover->share_id))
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
static bool is_wanted(
	struct statd *s, const struct audit *a, const struct device_alloc *leftover)
{
	if (is_held_by_another(s, leftover))
		return false;
	if (a->claim_uid)
		return strcmp(leftover->claim_uid, a->claim_uid) == 0;
	if (is_known(s, leftover->claim_uid))
		return false;
	if (!s->has_unreadable)
		return true;
	LOG(WARN, FIELDS(F("claim", leftover->claim_uid), F("device", leftover->device->name)),
		"keeping a device of an unknown claim, because the store has a claim that "
		"cannot be read");
	return false;
}

/* name: namespace/name */
static void send_claim_event(
	struct statd *s, const struct device_alloc *leftover, const char *name)
{
	cleanup_free char *namespace = xstrdup(name);
	char *slash = strchr(namespace, '/');
	cleanup_free char *note =
		xasprintf("its preparation was interrupted; freeing its leftover device %s",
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

/* An audit of one claim goes on with the first enabled manager from this one on. */
static void ask_from(struct goal *g, int manager)
{
	while (manager_types[manager] && !config_section(&g->s->config, manager_types[manager]))
		manager++;
	g->audit->manager = (enum peer_role)manager;
	if (manager_types[manager])
		g->due |= DUE(STEP_AUDIT);
}

static void go_on(struct goal *g)
{
	struct audit *a = g->audit;

	if (a->at < a->found.leftovers.n) {
		g->due |= DUE(STEP_LEFTOVER);
		return;
	}
	rec_fini(api_method_info(API_DEVICE_AUDIT)->result, &a->found);
	a->at = 0;
	if (a->claim_uid)
		ask_from(g, (int)a->manager + 1);
}

static void on_freed(struct goal *g, struct allocation *none UNUSED, const struct err *err,
	const void *result UNUSED, int *fds UNUSED)
{
	const struct device_alloc *leftover = &g->audit->found.leftovers.v[g->audit->at - 1];

	if (err) {
		LOG(ERROR,
			FIELDS(F("claim", leftover->claim_uid),
				F("device", leftover->device->name), F("err", err->message)),
			"a leftover could not be freed; check the device on the host");
		goal_fail(g, err);
	}
	go_on(g);
}

void step_leftover(struct goal *g, struct allocation *none UNUSED)
{
	struct audit *a = g->audit;
	const struct device_alloc *leftover = &a->found.leftovers.v[a->at++];

	if (!is_wanted(g->s, a, leftover)) {
		go_on(g);
		return;
	}
	report_leftover(g->s, leftover);
	goal_call(g, a->manager, API_DEVICE_FREE, leftover, NULL, on_freed);
}

/* --- AUDIT -------------------------------------------------------------------------------- */

static void on_audited(struct goal *g, struct allocation *none UNUSED, const struct err *err,
	const void *result, int *fds UNUSED)
{
	struct audit *a = g->audit;

	/* busy: the links changed all the time */
	a->is_complete = !err || (err->kind != ERR_BUSY && err->kind != ERR_UNAVAILABLE);
	if (err) {
		LOG(ERROR,
			FIELDS(F("manager", manager_types[a->manager]->name),
				F("err", err->message)),
			"the manager could not search for leftovers");
		goal_fail(g, err);
	} else {
		rec_copy(api_method_info(API_DEVICE_AUDIT)->result, &a->found, result);
	}
	go_on(g);
}

void step_audit(struct goal *g, struct allocation *none UNUSED)
{
	const struct audit *a = g->audit;
	struct statd *s = g->s;
	struct device_audit request = {};

	if (s->goals.audits[a->manager] == g)
		s->goals.audits[a->manager] = NULL;
	/* rows are sorted by device, not by claim, so a UID may occur several times */
	FOR_EACH_ALLOC_ROW (row, &s->tables)
		strlist_add(&request.claim_uids, row->claim_uid);
	for (size_t i = 0; i < s->broken.n; i++)
		if (!str_equal(s->broken.v[i], a->claim_uid))
			strlist_add(&request.claim_uids, s->broken.v[i]);
	goal_call(g, a->manager, API_DEVICE_AUDIT, &request, NULL, on_audited);
	strlist_fini(&request.claim_uids);
}

void audit_claim(struct goal *g, struct audit *audit, const char *claim_uid)
{
	*audit = (struct audit){.claim_uid = claim_uid};
	g->audit = audit;
	ask_from(g, 0);
}

/* --- the goal of one manager -------------------------------------------------------------- */

struct manager_audit {
	struct goal goal;
	struct audit audit;
};

static void drop(struct retry *retry)
{
	struct manager_audit *m = container_of(retry, struct manager_audit, goal.retry);

	goal_fini(&m->goal);
	free(m);
}

/* A manager that has ended is audited when it connects again. */
static void end(struct goal *g)
{
	struct statd *s = g->s;
	const enum peer_role manager = g->audit->manager;
	const bool is_repeated = (!g->audit->is_complete || g->silent != PEER_NONE) &&
				 peer_conn(&s->peers, manager) && !s->goals.audits[manager];

	s->audited[manager] |= g->audit->is_complete;
	if (is_repeated) {
		s->goals.audits[manager] = g;
		goal_reset(g, DUE(STEP_AUDIT));
		retry_later(&s->goals.retries, &g->retry, manager, RETRY_NO_LIMIT);
	} else {
		drop(&g->retry);
	}
	s->life->check_ready(s);
}

void audit_manager(struct statd *s, enum peer_role manager)
{
	static const struct goal_type type = {.end = end};
	struct goal *waiting = s->goals.audits[manager];
	struct manager_audit *m;

	if (waiting && retry_cancel(&s->goals.retries, &waiting->retry))
		queue_enter(waiting);
	if (waiting)
		return;
	m = xcalloc(1, sizeof(*m));
	goal_init(&m->goal, &type, s, NULL, DUE(STEP_AUDIT));
	m->goal.retry.drop = drop;
	m->goal.audit = &m->audit;
	m->audit.manager = manager;
	s->goals.audits[manager] = &m->goal;
	queue_enter(&m->goal);
}

bool audit_complete(const struct statd *s)
{
	for (int m = 0; manager_types[m]; m++)
		if (config_section(&s->config, manager_types[m]) && !s->audited[m])
			return false;
	return true;
}
