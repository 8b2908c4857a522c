/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps that move a device into a sandbox.
 *
 *	CHECK ─▶ BEGIN ─▶ ATTACH ─▶ APPLY ─▶ UP ─▶ PROBE (step_probe.c)
 *	                   ▲  │ missing
 *	                   │  ▼
 *	                  RECOVER
 *
 * CHECK is in step_check.c, and APPLY in step_apply.c. A device without sysctls and filter is up when it is attached. Any other
 * stays down until they are set, so that it is never active with other settings. Each link with addresses has sysctls.
 * UP therefore never creates a link: if the link is gone by then, the goal fails and is tried again as a whole.
 *
 * A link that its pod uses gets only what has changed, by UPDATE and APPLY. UPDATE also restores lost addresses.
 *
 * The record must have a change before the link gets it, or the next statd could not undo it. Only the removal of an
 * address without a lease does not wait for that. The next statd sees on the link that it is gone (lease_has_left()).
 */
#include "statd/steps/steps.h"

#include <string.h>

#include "common/base/log.h"
#include "statd/allocations/given_files.h"
#include "statd/plan/claim_follow.h"
#include "statd/addresses/link_sysctls.h"
#include "statd/probes/probes.h"
#include "statd/plan/pod_description.h"
#include "statd/upkeep/follow.h"
#include "statd/observer/inspection.h"
#include "statd/observer/observer.h"
#include "statd/upkeep/routers.h"
#include "statd/upkeep/leases.h"
#include "statd/upkeep/settle.h"

/* --- BEGIN -------------------------------------------------------------------------------- */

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
}

/* --- ATTACH, UP --------------------------------------------------------------------------- */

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
		row_outdate_files(row);
	return true;
}

/* Takes what the manager knows of the device only now. An answer with a note or with the device names
 * all that the pod lacks; any other leaves the note as it is. Returns whether the claim's status changes. */
static bool take_device(struct alloc_row *row, const struct device_attach_result *r)
{
	const bool is_other =
		r->device && !packed_equal(row->prepared_device, r->device->state);
	bool has_news = false;

	if (r->device || r->note) {
		has_news = problem_set(row, PROBLEM_INCOMPLETE, r->note) ||
			   row->is_note_harmless.v != r->is_note_harmless.v;
		row->lacks_host_route = r->lacks_host_route;
		row->is_note_harmless = r->is_note_harmless;
	}
	if (is_other)
		row_outdate_files(row);
	if (r->device)
		row_set_prepared(row, r->device);
	return is_other || has_news;
}

/* A link that the pod has had keeps its place, because the pod could choose what is found now. The place of a
 * lost link is dropped also if the new one is unknown, or else the next verdict would find it missing. */
static bool takes_place(
	const struct goal *g, const struct alloc_row *row, const struct device_attach_result *r)
{
	if (g->now.step == STEP_ATTACH && problem_find(row, PROBLEM_LOST))
		return true;
	return r->link && !(row->link && r->was_there.v);
}

/* Puts the manager's answer into the row, and goes on from this stage. A link that is down gets its
 * addresses by a later call. */
static void take_answer(struct goal *g, struct allocation *a,
	const struct device_attach_result *r, enum link_stage stage)
{
	const bool is_down = stage == LINK_DOWN && !r->was_there.v;
	struct alloc_row row;
	bool is_other;

	allocation_take(g, a, &row);
	if (r->was_there.v && row.mac && r->mac && !str_equal(row.mac, r->mac))
		inspection_see_new_mac(g->s, a->key);
	row_set_sandbox(&row, allocation_sandbox(g, a), r->if_name);
	if (takes_place(g, &row, r))
		row_set_link(&row, r->link);
	if (row.is_bridged.v != r->is_bridged.v && row.leased)
		a->claim->chores |=
			DUE(STEP_RENEW); /* a guest's lease is renewed in another way */
	row.is_bridged = r->is_bridged;
	if (is_down)
		lease_see_new_link(a, &row);
	if (r->answers)
		row_take_answers(&g->s->tables, &row, r->answers);
	is_other = take_device(&row, r);
	if (!is_down && !row.attached_ms.set)
		files_open_gate(g, a, &row);
	if (((!is_down || row.attached_ms.set) && take_network(&row, r)) || is_other)
		allocation_changes_status(a, STATUS_DELAY_MS);
	a->is_incomplete |= is_other && r->device && problem_find(&row, PROBLEM_INCOMPLETE);
	if (row.attached_ms.set)
		row.has_left = (struct rec_bool){};
	/* The IPv6 sysctls become due with this answer: they do not exist until the manager has raised the MTU. */
	if (stage == LINK_IN_USE && row.change &&
		strlist_has(&row.change->paths, CHANGE_IPV6_RESET))
		follow_ipv6_reset(&row);
	/* the MTU is still due if the parent returns to that of the stored view */
	if (r->outdated && r->view && row.view && r->view->mtu.v != row.view->mtu.v)
		strlist_add_once(&row_change(&row)->paths, "interface.mtu");
	if (r->view && !r->outdated && !is_down) {
		free(row.view);
		row.view = xmemdup(r->view, sizeof(*r->view));
	}
	(void)allocation_put(g, a, &row);
	if (lease_report_change(g, a)) /* either address may be that of a Service */
		settle_descriptions(g->s);
	link_reach(g, a, stage);
	files_write_soon(g, a);
}

void attach_take_addresses(
	struct goal *g, struct allocation *a, const struct strlist *addresses)
{
	const struct alloc_row *row = allocation_row(g, a);
	cleanup_free char *if_name = xstrdup(row->pod_if_name), *mac = xstrdup_opt(row->mac);

	take_answer(g, a,
		&(struct device_attach_result){
			.if_name = if_name, .mac = mac, .addresses = *addresses},
		LINK_UP);
}

static bool loses_address(const struct alloc_row *row)
{
	return row->change && strlist_has(&row->change->paths, CHANGE_LEASE) &&
	       config_withholds_lease(row->config);
}

/* Whether the row's change has more than the removal of its leased address. */
static bool change_needs_record(const struct alloc_row *row)
{
	return row->change && row->change->paths.n > (loses_address(row) ? 1 : 0);
}

/* The rest of the change stays in the row. */
static void take_unrecorded(struct goal *g, struct allocation *a)
{
	struct alloc_row row;

	allocation_take(g, a, &row);
	if (loses_address(&row) && !strlist_has(&row.addresses, row.leased))
		strlist_remove(&row.change->paths, CHANGE_LEASE);
	(void)allocation_put(g, a, &row);
}

/* For the answer about a link that is up. */
static void take_change(
	struct goal *g, struct allocation *a, const struct device_attach_result *r)
{
	struct err err;

	if (r->outdated) {
		(void)err_set(&err, ERR_CONFLICT, "%s", r->outdated);
		link_step_failed(g, a, PROBLEM_OUTDATED, &err, NULL, true);
	} else if (a->is_unrecorded) {
		take_unrecorded(g, a);
	} else {
		link_change_done(g, a);
		/* not after a failure: the reading's settle would end the pause before the next try */
		if (a->stage == LINK_IN_USE && a->lost.n == 0)
			observer_see_update(g, a);
	}
}

/* Writes the record before a call to the link of a running pod. If that fails and the change needs the record, the pod has
 * a problem, and calls leave out that part. */
static void record_change(struct goal *g, struct allocation *a)
{
	struct err err;

	a->is_unrecorded =
		goal_record(g, &err) < 0 && change_needs_record(allocation_row(g, a));
	if (a->is_unrecorded)
		link_step_failed(g, a, PROBLEM_OUTDATED, &err, NULL, true);
}

void call_attach(struct goal *g, struct allocation *a, struct device_attach request,
	step_answer_fn *on_answer)
{
	const struct alloc_row *row = allocation_row(g, a);
	/* its manager then finds the link there, even if the pod has changed its name and mark */
	const bool may_be_there = a->was_there || !attach_enters(&request) || a->is_there;
	struct device_alloc alloc = row_alloc(row);
	struct link_change removal = {};
	int fds[2];

	alloc.view = row->view;
	alloc.has_note.v = alloc.has_note.set = problem_find(row, PROBLEM_INCOMPLETE) != NULL;
	request.allocation = &alloc;
	request.if_name = plan_if_name(row->config, row->prepared);
	request.sandbox_id = allocation_sandbox(g, a);
	request.may_be_there = (struct rec_bool){may_be_there, may_be_there};
	request.change = a->is_unrecorded ? NULL : row->change;
	if (a->is_unrecorded && loses_address(row)) {
		strlist_add(&removal.paths, CHANGE_LEASE);
		removal.rules = row->change->rules;
		request.change = &removal;
	}
	if (config_has_routing(row->config) || row->change)
		attach_add_cluster(g->s, row, &request);
	allocation_fds(g, a, fds);
	if (attach_enters(&request))
		given_files_of_others(g->s, row, &alloc.taken_files);
	goal_call(g, allocation_manager(g, a), API_DEVICE_ATTACH, &request, fds, on_answer);
	file_numbers_fini(&alloc.taken_files);
	attach_drop_cluster(&request);
	strlist_fini(&removal.paths);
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
	bool has_lost_lease;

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
	has_lost_lease =
		!r->is_bridged.v && lease_has_left(allocation_row(g, a), &r->addresses);
	/* an interrupted attach may have left it down */
	take_answer(g, a, r,
		r->was_there.v && a->before == STATE_ATTACHED ? LINK_IN_USE
		: a->is_kept_down                             ? LINK_DOWN
							      : LINK_UP);
	if (a->stage != LINK_DOWN)
		take_change(g, a, r);
	if (a->stage == LINK_IN_USE && has_lost_lease)
		lease_end_unrecorded(g, a);
}

void step_attach(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	struct netns_sysctl sysctls = {};
	struct device_attach request = {};
	struct name_list names = {};

	link_sysctls(row, &sysctls);
	free(sysctls.settings.v);
	a->is_kept_down = sysctls.settings.n > 0 ||
			  (row->change && row->change->sysctls.n > 0) || row->filter ||
			  filter_bandwidth(row).set;
	if (a->is_kept_down)
		request.stage = (typeof(request.stage)){ATTACH_DOWN, true};
	if (name_is_checked_by_attach(g, a)) {
		strlist_add(&names.names, plan_if_name(row->config, row->prepared));
		strlist_add(&names.claim_uids, row->claim_uid);
		request.check = &names;
	}
	if (link_was_in_use(a))
		record_change(g, a);
	call_attach(g, a, request, on_attached);
	strlist_fini(&names.names);
	strlist_fini(&names.claim_uids);
}

void attach_take_up(struct goal *g, struct allocation *a, const struct device_attach_result *r)
{
	take_answer(g, a, r, LINK_UP);
	take_change(g, a, r);
}

/* --- UPDATE ------------------------------------------------------------------------------- */

static bool gets_leased_address(const struct alloc_row *row)
{
	return row->change && strlist_has(&row->change->paths, CHANGE_LEASE) &&
	       !config_withholds_lease(row->config) && !row->is_bridged.v;
}

static void take_update(
	struct goal *g, struct allocation *a, const struct device_attach_result *r)
{
	const struct alloc_row *row = allocation_row(g, a);
	const bool announces = a->stage == LINK_IN_USE && gets_leased_address(row);

	/* The watch inspects after a complete change. One that the link has taken only in part stays in the row. */
	if (a->stage == LINK_IN_USE &&
		((row->change && strlist_has(&row->change->paths, CHANGE_ROUTER)) ||
			(r->outdated && routers_await_verdict(row))))
		inspection_soon(g->s, a->key, INSPECT_OUTDATED);
	take_answer(g, a, r, a->stage);
	take_change(g, a, r);
	if (announces)
		probes_announce(g->s, a->key, URGENCY_NETWORK, false);
}

/* r NULL: the call has failed, and the next look begins again. */
static void take_restoration(
	struct goal *g, struct allocation *a, const struct device_attach_result *r)
{
	struct link_check check = {.cause = r ? CAUSE_LEFT_TO_POD : CAUSE_NOT_REPAIRED};

	if (a->lost.n == 0)
		return;
	strlist_fini(&a->lost);
	if (r && r->has_restored.v) {
		check = (struct link_check){.result = CHECK_GOOD};
		probes_announce(g->s, a->key, URGENCY_NETWORK, true);
	} else if (r && r->has_restored.set && r->outdated) {
		check = (struct link_check){
			CHECK_BAD, CAUSE_IRREPARABLE, .why = xstrdup(r->outdated)};
	}
	observer_report(g, a, SUBJECT_ADDRESSES, check);
}

void update_failed(struct goal *g, struct allocation *a, const struct err *err)
{
	if (a->lost.n == 0 || allocation_row(g, a)->change)
		link_step_failed(g, a, PROBLEM_OUTDATED, err, NULL, true);
	take_restoration(g, a, NULL);
}

static void on_updated(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	a->is_there = true;
	if (err && err->kind == ERR_NOT_FOUND)
		strlist_add_once(&a->claim->suspects, a->key);
	if (err) {
		update_failed(g, a, err);
		return;
	}
	take_update(g, a, result);
	take_restoration(g, a, result);
}

/* A link that the pod has set down stays down. The probe announces the leased address of a new link. */
void step_update(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	const bool gets_address = a->stage != LINK_IN_USE && gets_leased_address(row);
	struct device_attach request = {.stage = {ATTACH_UPDATE, true}, .restore = a->lost};
	struct device_probe probe = {};
	struct err err;

	a->due |= DUE_IF(row->change && row->change->sysctls.n > 0, STEP_APPLY);
	if (link_was_in_use(a)) {
		record_change(g, a);
	} else if (goal_record(g, &err) < 0) {
		link_step_failed(g, a, PROBLEM_OUTDATED, &err, NULL, true);
		return;
	}
	if (a->is_unrecorded && !loses_address(allocation_row(g, a))) {
		take_restoration(g, a, NULL);
		return;
	}
	probe.if_name = allocation_row(g, a)->pod_if_name;
	request.probe = gets_address ? &probe : NULL;
	call_attach(g, a, request, on_updated);
}
