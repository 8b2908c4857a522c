/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps that move a device into a sandbox.
 *
 *	CHECK ─▶ BEGIN ─▶ ATTACH ─▶ SYSCTL ─▶ UP ─▶ PROBE (step_probe.c)
 *	                   ▲  │ missing
 *	                   │  ▼
 *	                  RECOVER
 *
 * Before a device moves, its manager checks its name in the pod, including alternative names. Links
 * with the mark of the pod's own claims are ignored, because an interrupted attach may have moved
 * them already. A device without sysctls is up when it is attached. A device with sysctls stays
 * down until they are set, so that it is never active with other settings. Each link with addresses has some.
 * step_filter.c adds the steps for packet filters.
 */
#include "statd/goals/steps.h"

#include <string.h>

#include "common/base/log.h"
#include "statd/claims/claim_bond.h"
#include "statd/claims/claim_limits.h"
#include "statd/claims/link_sysctls.h"

/* --- CHECK, BEGIN ------------------------------------------------------------------------- */

static void on_checked(struct goal *g, struct allocation *a UNUSED, const struct err *err,
	const void *result UNUSED, int *fds UNUSED)
{
	struct err wrapped;

	if (!err)
		return;
	wrapped = *err;
	(void)err_wrap(&wrapped, g->is_unsure || err->kind == ERR_UNAVAILABLE
					 ? "checking the names of the pod's interfaces"
					 : NAMES_ARE_INVALID);
	goal_fail(g, &wrapped);
}

/* A bond that exists is not checked: it has no mark before its first member has joined. */
static void add_names(const struct goal *g, const struct alloc_row *row, struct strlist *to)
{
	const char *name = plan_if_name(row->config, row->prepared);
	const struct table_row *at = NULL;
	char member[BOND_NAME_SIZE];

	if (config_is_member(row->config))
		strlist_add(to, config_member_name(row->config, member));
	while ((at = bond_next_row(&g->s->tables, row, at)))
		if (str_equal(alloc_row_of(at)->sandbox_id, g->sandbox->id) ||
			strlist_has(to, name))
			return;
	strlist_add(to, name);
}

/* One call checks all devices of the same manager. */
void step_check(struct goal *g, struct allocation *first)
{
	const enum peer_role manager = allocation_manager(g, first);
	struct name_list request = {0};
	int fds[2];

	FOR_EACH_ALLOCATION (a, g) {
		const struct alloc_row *row = allocation_row(g, a);

		if (a == first ||
			(a->due & DUE(STEP_CHECK) && allocation_manager(g, a) == manager)) {
			add_names(g, row, &request.names);
			a->due &= ~DUE(STEP_CHECK);
		}
		strlist_add_once(&request.claim_uids, row->claim_uid);
	}
	allocation_fds(g, first, fds);
	goal_call(g, manager, API_DEVICE_CHECK, &request, &fds[1], on_checked);
	strlist_fini(&request.names);
	strlist_fini(&request.claim_uids);
}

/* The rules that steer the pod's traffic are made of these, and found again by them. */
static void take_pod_ips(struct alloc_row *row, const struct strlist *ips)
{
	struct strlist *own = &config_learnt(row->config)->pod_ips;

	if (row_is_in_a_sandbox(row) && own->n > 0)
		return;
	strlist_fini(own);
	strlist_add_all(own, ips);
}

/* All rows name the sandbox, and are recorded so, before the first device moves. */
void step_begin_attach(struct goal *g, struct allocation *a)
{
	struct alloc_row row;

	allocation_take(g, a, &row);
	if (config_steers(row.config))
		take_pod_ips(&row, g->pod_ips);
	if (!row_is_in_a_sandbox(&row))
		row_set_sandbox(&row, g->sandbox->id, plan_if_name(row.config, row.prepared));
	row.state.v = STATE_ATTACHING;
	(void)allocation_put(g, a, &row);
	a->due |= filter_steps(g->s, allocation_row(g, a)) & DUE(STEP_FILTER);
}

/* --- ATTACH, UP --------------------------------------------------------------------------- */

/* A pod that runs already may have changed what its claim does not set. The caller frees the array. */
static struct netns_sysctl sysctls_of(const struct goal *g, const struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	struct netns_sysctl sysctls = {.if_name = row->pod_if_name};

	link_sysctls(row->config, a->before != STATE_ATTACHED || !a->was_there,
		limits_refuse_routers(&g->s->config.spec.pools, row), &sysctls);
	return sysctls;
}

static bool has_sysctls(const struct goal *g, const struct allocation *a)
{
	const struct netns_sysctl sysctls = sysctls_of(g, a);

	free(sysctls.settings.v);
	return sysctls.settings.n > 0;
}

/* Takes the addresses of the interface. Returns whether the claim's status changes. */
static bool take_network(struct alloc_row *row, const struct device_attach_result *r)
{
	cleanup_free char *before = NULL, *now = NULL;

	if (row->attached_ms.set && str_equal(row->mac, r->mac) &&
		strlist_has_same(&row->addresses, &r->addresses))
		return false;
	before = row_network(row);
	if (!row->attached_ms.set)
		row->attached_ms = (struct rec_int){wall_ms(), true};
	str_replace(&row->mac, r->mac);
	strlist_fini(&row->addresses);
	strlist_add_all(&row->addresses, &r->addresses);
	now = row_network(row);
	/* the files may have what was in an earlier sandbox */
	if (row->has_left.v || strcmp(before, now) != 0)
		row->files_due = (struct rec_bool){true, true};
	return true;
}

/* Takes what the manager knows of the device only now. A manager does not repeat its note when the
 * call is repeated, unless it returns the device. Returns whether the claim's status changes. */
static bool take_device(struct alloc_row *row, const struct device_attach_result *r)
{
	const bool is_other =
		r->device && !packed_equal(row->prepared_device, r->device->state);
	const bool has_news =
		(r->device || r->note) && problem_set(row, PROBLEM_INCOMPLETE, r->note);

	if (is_other)
		row->files_due = (struct rec_bool){true, true};
	if (r->device)
		row_set_prepared(row, r->device);
	return is_other || has_news;
}

/* The place of a link that the pod has had is not replaced: the pod could choose what is found now. */
static void take_link(struct alloc_row *row, const struct device_attach_result *r)
{
	if (!r->link || (row->link && r->was_there.v))
		return;
	row_set_link(row, r->link);
}

/* is_down: the link gets its addresses by a later call. */
static void take_answer(struct goal *g, struct allocation *a,
	const struct device_attach_result *r, bool is_down)
{
	struct alloc_row row;
	bool is_other;

	filter_follow_addresses(g, a, &r->addresses);
	allocation_take(g, a, &row);
	row_set_sandbox(&row, g->sandbox->id, r->if_name);
	take_link(&row, r);
	is_other = take_device(&row, r);
	if (((!is_down || row.attached_ms.set) && take_network(&row, r)) || is_other)
		allocation_changes_status(a, STATUS_DELAY_MS);
	a->is_incomplete |= is_other && r->device && problem_find(&row, PROBLEM_INCOMPLETE);
	if (row.attached_ms.set)
		row.has_left = (struct rec_bool){0};
	if (row.files_due.v && !row_is_of_command(g->s, &row))
		a->due |= DUE(STEP_FILES);
	(void)allocation_put(g, a, &row);
}

void attach_take_addresses(
	struct goal *g, struct allocation *a, const struct strlist *addresses)
{
	const struct alloc_row *row = allocation_row(g, a);
	cleanup_free char *if_name = xstrdup(row->pod_if_name), *mac = xstrdup_opt(row->mac);

	if (!strlist_has_all(&row->addresses, addresses) && row_checks_sources(g->s, row))
		a->due |= DUE(STEP_GUARD);
	take_answer(g, a,
		&(struct device_attach_result){
			.if_name = if_name, .mac = mac, .addresses = *addresses},
		false);
}

/* No object of the API has the subnet of all pods. */
static void add_cluster(const struct statd *s, struct device_attach *to)
{
	const struct strlist *configured = &s->config.spec.cluster_subnets;
	const struct strlist *services = &s->service_subnets.subnets;

	strlist_add_all(&to->cluster_subnets, configured);
	strlist_add_all(&to->cluster_subnets, services);
	to->guess_pods = (struct rec_bool){configured->n == 0, configured->n == 0};
}

static void call_attach(
	struct goal *g, struct allocation *a, bool keep_down, step_answer_fn *on_answer)
{
	const struct alloc_row *row = allocation_row(g, a);
	/* its manager then finds the link there, even if the pod has changed its name and mark */
	const bool may_be_there = a->was_there || a->is_there;
	struct device_alloc alloc = row_alloc(row);
	struct device_attach request = {
		.allocation = &alloc,
		.if_name = plan_if_name(row->config, row->prepared),
		.sandbox_id = g->sandbox->id,
		.keep_down = {keep_down, keep_down},
		.may_be_there = {may_be_there, may_be_there},
	};
	int fds[2];

	if (config_has_routing(row->config))
		add_cluster(g->s, &request);
	allocation_fds(g, a, fds);
	goal_call(g, allocation_manager(g, a), API_DEVICE_ATTACH, &request, fds, on_answer);
	strlist_fini(&request.cluster_subnets);
}

static void link_is_missing(struct goal *g, struct allocation *a, const struct err *err)
{
	const struct alloc_row *row = allocation_row(g, a);

	if (a->is_recovered || !*row->pod_uid) {
		attach_failed(g, a, err, "still not found after re-creating it on demand");
		return;
	}
	LOG(INFO, FIELDS(F("claim", row->claim_uid), F("device", row->device_name)),
		"allocated device link not found; re-creating on demand");
	a->due |= DUE(STEP_RECOVER) | DUE(STEP_ATTACH);
}

/* A device that was in the sandbox before stays if the goal fails: the pod may be using it. */
static void on_attached(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct device_attach_result *r = result;

	if (err && err->kind == ERR_NOT_FOUND) {
		link_is_missing(g, a, err);
		return;
	}
	a->is_there = !err || g->is_unsure;
	a->is_moved = a->is_there && !a->was_there && (err || !r->was_there.v);
	if (err) {
		attach_failed(g, a, err, NULL);
		return;
	}
	if (!str_equal(allocation_row(g, a)->mac, r->mac) &&
		row_checks_sources(g->s, allocation_row(g, a)))
		a->due |= DUE(STEP_GUARD);
	take_answer(g, a, r, a->is_kept_down && !r->was_there.v);
	/* an interrupted attach may have left it down */
	a->is_new_link = !r->was_there.v || a->before != STATE_ATTACHED;
	a->due |= filter_steps(g->s, allocation_row(g, a)) & DUE(STEP_GUARD);
	if (has_sysctls(g, a))
		a->due |= DUE(STEP_SYSCTL);
	if (a->is_new_link && row_has_guard(g->s, allocation_row(g, a)))
		a->due |= DUE(STEP_GUARD);
	if (a->is_new_link && a->is_kept_down)
		a->due |= DUE(STEP_UP);
}

void step_attach(struct goal *g, struct allocation *a)
{
	a->is_kept_down = has_sysctls(g, a) || row_has_guard(g->s, allocation_row(g, a));
	call_attach(g, a, a->is_kept_down, on_attached);
}

static void on_up(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	if (err) {
		attach_failed(g, a, err, NULL);
		return;
	}
	take_answer(g, a, result, false);
	if (row_checks_sources(g->s, allocation_row(g, a)))
		a->due |= DUE(STEP_GUARD);
	if (config_has_addresses(allocation_row(g, a)->config))
		probe_begin(g, a);
}

void step_up(struct goal *g, struct allocation *a)
{
	call_attach(g, a, false, on_up);
}

/* --- SYSCTL ------------------------------------------------------------------------------- */

static void on_sysctls_set(struct goal *g, struct allocation *a, const struct err *err,
	const void *result UNUSED, int *fds UNUSED)
{
	if (err)
		attach_failed(g, a, err, "failed to apply sysctl settings");
}

void step_sysctl(struct goal *g, struct allocation *a)
{
	const struct netns_sysctl request = sysctls_of(g, a);

	goal_call(g, PEER_NETNSD, API_NETNS_SYSCTL, &request, &g->sandbox->netns_fd,
		on_sysctls_set);
	free(request.settings.v);
}
