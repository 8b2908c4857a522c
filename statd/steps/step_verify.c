/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps that compare an allocation with the kernel, when its manager suspects a change.
 *
 *	VERIFY ─▶ LOOK_FOR, which restores a link that has appeared on the host ─▶ MEND ─▶ WATCH ─▶ FILES
 *
 * A device that is lost goes to the state from which all is done again: attaching, or held if it is
 * in no sandbox. A goal of its own repairs it (repair.c), so the status is written before that waits.
 *
 * A link on the host is no proof that its sandbox has ended: a driver that is bound again makes its
 * new link there. Only the runtime ends a sandbox.
 */
#include "statd/steps/steps.h"

#include "common/base/log.h"
#include "common/record/check.h"
#include "statd/allocations/given_files.h"
#include "statd/observer/observer.h"
#include "statd/plan/claim_follow.h"
#include "statd/plan/claim_outdated.h"
#include "statd/probes/probes.h"
#include "statd/upkeep/findings.h"
#include "statd/upkeep/follow.h"

static void tell(
	struct goal *g, const struct alloc_row *row, enum event_reason reason, const char *note)
{
	log_record(event_is_recovery(reason) ? LOG_INFO : LOG_WARN,
		FIELDS(F("claim", row->claim_uid), F("pod", row->pod_uid),
			F("device", row->device_name)),
		"%s", note);
	/* without its namespace the sandbox may have ended; if not, its attach reports the cause */
	if (!row_is_in_a_sandbox(row) || sandbox_netns(&g->s->sandboxes, row->sandbox_id) >= 0)
		event_pod(&g->s->events, row->claim_namespace, row->pod_name, row->pod_uid,
			reason, note);
}

static void report_restart(struct goal *g, const struct alloc_row *row)
{
	cleanup_free char *note = row_note(row, RESTART_NEEDED_TEXT);

	tell(g, row, EVENT_RESTART_NEEDED, note);
}

void row_take_files(struct goal *g, struct allocation *a, struct alloc_row *row,
	const struct file_numbers *files)
{
	if (!row_give_files(g->s, row, files))
		return;
	allocation_changes_status(a, STATUS_DELAY_MS);
	if (!problem_find(row, PROBLEM_LOST))
		report_restart(g, row);
}

/* The repair of another claim may have waited for this one's files. */
void row_end_loss(struct goal *g, struct allocation *a, struct alloc_row *row)
{
	cleanup_free char *note = NULL;

	if (!problem_set(row, PROBLEM_LOST, NULL))
		return;
	note = xasprintf("the pod has device %s again", row->device_name);
	if (problem_find(row, PROBLEM_RESTART_NEEDED))
		report_restart(g, row);
	else
		tell(g, row, EVENT_DEVICE_REPAIRED, note);
	allocation_changes_status(a, STATUS_DELAY_MS);
	if (row->files.n > 0)
		retries_wake(&g->s->goals.retries, WAKE_DEVICE);
}

/* The numbers in the names of device files change with the driver. */
static void put_with_files(struct goal *g, struct allocation *a, struct alloc_row *row)
{
	const bool has_files = device_has_files(row->prepared) && !row_is_of_command(g->s, row);

	if (has_files)
		row_outdate_files(row);
	(void)allocation_put(g, a, row);
	if (has_files)
		files_write_soon(g, a);
}

/* The addresses of a member are those of its bond, which goes on with the others. */
void allocation_set_lost(struct goal *g, struct allocation *a, const char *why)
{
	struct alloc_row row;

	allocation_take(g, a, &row);
	if (!problem_find(&row, PROBLEM_LOST)) {
		cleanup_free char *note =
			xasprintf("the pod has lost device %s: %s", row.device_name, why);

		tell(g, &row, EVENT_DEVICE_LOST, note);
		metrics_difference(&g->s->metrics, DIFFERENCE_LOST_DEVICE);
	}
	if (problem_set(&row, PROBLEM_LOST, why))
		(void)problem_set(&row, PROBLEM_FAILED, NULL);
	(void)problem_set(&row, PROBLEM_IMPAIRED, NULL);
	(void)problem_set(&row, PROBLEM_OUTDATED, NULL);
	row.state.v = a->before = row_is_in_a_sandbox(&row) ? STATE_ATTACHING : STATE_HELD;
	row.attached_ms = (struct rec_int){};
	if (!config_is_member(row.config))
		strlist_fini(&row.addresses);
	if (allocation_put(g, a, &row))
		allocation_changes_status(a, STATUS_DELAY_MS);
}

static void set_impaired(struct goal *g, struct allocation *a, const char *why)
{
	struct alloc_row row;

	allocation_take(g, a, &row);
	if (why && !problem_find(&row, PROBLEM_IMPAIRED)) {
		cleanup_free char *note = row_note(&row, why);

		tell(g, &row, EVENT_DEVICE_IMPAIRED, note);
	} else if (!why && problem_find(&row, PROBLEM_IMPAIRED)) {
		cleanup_free char *note = row_note(&row, "the device is no longer impaired");

		tell(g, &row, EVENT_NETWORK_RECOVERED, note);
	}
	if (problem_set(&row, PROBLEM_IMPAIRED, why))
		allocation_changes_status(a, STATUS_DELAY_MS);
	put_with_files(g, a, &row);
}

/* A question without an answer is asked again. A manager that has ended suspects anew when it starts. */
static void ask_again(struct allocation *a, struct strlist *list, const struct err *err)
{
	if (err->kind != ERR_UNAVAILABLE && !strlist_has(list, a->key))
		strlist_add(list, a->key);
}

void allocation_set_repairable(struct allocation *a, bool is_repairable)
{
	strlist_remove(&a->claim->returned, a->key);
	if (is_repairable) {
		strlist_add(&a->claim->returned, a->key);
		a->claim->is_repair_due = true;
	}
}

/* If the manager is busy, that was another link, and the device is still in its sandbox. */
static void on_looked_for(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct device_reclaim_result *reclaimed = result;

	if (err && err->kind == ERR_DEADLINE)
		ask_again(a, &a->claim->appeared, err);
	if (err || reclaimed->not_found.v)
		return;
	allocation_set_lost(g, a, "its link is on the host, not in the pod");
	allocation_set_repairable(a, true);
}

void step_look_for(struct goal *g, struct allocation *a)
{
	const struct device_alloc alloc = row_alloc(allocation_row(g, a));

	goal_call(g, allocation_manager(g, a), API_DEVICE_RECLAIM, &alloc, NULL, on_looked_for);
}

/* Without the sandbox's namespace, as after a restart, the runtime's attach applies the change. */
static void follow_node(struct goal *g, struct allocation *a)
{
	link_add_change(g, a, CHANGE_NODE);
	if (row_is_attached(g->s, allocation_row(g, a), allocation_sandbox(g, a)))
		link_reach(g, a, LINK_IN_USE);
}

/* Whether an address has come or gone. Addresses that the pod has added itself are known from row->answers. */
static bool addresses_differ(const struct alloc_row *row, const struct strlist *present)
{
	for (size_t i = 0; i < present->n; i++) {
		const struct ip_prefix address = ip_prefix_from(present->v[i]);

		if (!strlist_has(&row->addresses, present->v[i]) &&
			!(row->answers && strlist_has(&row->answers->addresses,
						  ip_address_text(&address).s)))
			return true;
	}
	return !strlist_has_all(present, &row->addresses);
}

/* Whether a repair that has failed has no better chance now. Its own attach makes the manager suspect the link, and
 * that must not start the next try. */
static bool is_like_last_try(
	const struct goal *g, const struct allocation *a, const struct device_verdict *verdict)
{
	return strlist_has(&a->claim->returned, a->key) && !verdict->lost &&
	       !verdict->is_back.v &&
	       str_equal(
		       verdict->impaired, problem_text(allocation_row(g, a), PROBLEM_IMPAIRED));
}

static void on_verified(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct device_verdict *verdict = result;
	const char *sandbox_id;

	if (err) {
		LOG(DEBUG, FIELDS(F("claim", a->claim->uid), F("err", err->message)),
			"a device cannot be verified yet");
		ask_again(a,
			a->due & DUE(STEP_LOOK_FOR) ? &a->claim->appeared : &a->claim->suspects,
			err);
	}
	if (err || !verdict->is_back.v) /* the node may use that link */
		a->due &= ~DUE(STEP_LOOK_FOR);
	if (err || is_like_last_try(g, a, verdict))
		return;
	if (verdict->lost)
		allocation_set_lost(g, a, verdict->lost);
	set_impaired(g, a, verdict->lost ? NULL : verdict->impaired);
	if (verdict->is_ipv6_reset.v)
		link_add_change(g, a, CHANGE_IPV6_RESET);
	if (verdict->lost || verdict->is_back.v || row_needs_repair(allocation_row(g, a)))
		allocation_set_repairable(a, !verdict->lost || verdict->is_back.v);
	else if (verdict->is_outdated.v || verdict->is_ipv6_reset.v ||
		 (verdict->link &&
			 addresses_differ(allocation_row(g, a), &verdict->link->addresses)))
		follow_node(g, a);
	if (verdict->port && !row_needs_repair(allocation_row(g, a)))
		observer_report(g, a, SUBJECT_PORT, judge_port(verdict->port));
	if (verdict->has_new_path.v && row_can_be_inspected(g->s, allocation_row(g, a)))
		probes_announce(g->s, a->key, URGENCY_NETWORK, true);
	if (row_runs_on_outdated_child(&g->s->tables, allocation_row(g, a)))
		a->claim->chores |= DUE(STEP_UPDATE);
	sandbox_id = allocation_sandbox(g, a);
	if (verdict->wants_watch.v && sandbox_id &&
		sandbox_netns(&g->s->sandboxes, sandbox_id) >= 0)
		a->due |= DUE(STEP_WATCH);
}

void step_verify(struct goal *g, struct allocation *a)
{
	const struct device_alloc alloc = row_alloc_with_place(allocation_row(g, a));

	goal_call(g, allocation_manager(g, a), API_DEVICE_VERIFY, &alloc, NULL, on_verified);
}

/* An adapter that is being reset is no reason to use up the tries. */
static void on_mended(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct port_state *before = result;

	if (err && err->kind != ERR_BUSY && g->silent == PEER_NONE) {
		observer_report(g, a, SUBJECT_PORT,
			(struct link_check){
				CHECK_BAD, CAUSE_IRREPARABLE, .why = xstrdup(err->message)});
		return;
	}
	if (err || !before->difference)
		observer_report(
			g, a, SUBJECT_PORT, (struct link_check){.cause = CAUSE_NOT_REPAIRED});
	if (err)
		strlist_add_once(&a->claim->suspects, a->key);
	else
		observer_report(g, a, SUBJECT_PORT, (struct link_check){.result = CHECK_GOOD});
}

void step_mend(struct goal *g, struct allocation *a)
{
	const struct device_alloc alloc = row_alloc_with_place(allocation_row(g, a));

	goal_call(g, allocation_manager(g, a), API_DEVICE_MEND, &alloc, NULL, on_mended);
}

void watch_failed(struct goal *g, struct allocation *a, const struct err *err)
{
	if (g->silent != PEER_NONE)
		strlist_add(&a->claim->suspects, a->key);
	else
		LOG(WARN,
			FIELDS(F("device", allocation_row(g, a)->device_name),
				F("err", err->message)),
			"cannot watch the device's carrier or routers");
}

static void on_watched(struct goal *g, struct allocation *a, const struct err *err,
	const void *result UNUSED, int *fds UNUSED)
{
	goal_close_sockets(g); /* that one is the manager's now */
	if (err)
		watch_failed(g, a, err);
}

void step_watch(struct goal *g, struct allocation *a)
{
	const struct device_alloc alloc = row_alloc_with_place(allocation_row(g, a));
	int fds[2];

	allocation_fds(g, a, fds);
	goal_call(g, allocation_manager(g, a), API_DEVICE_WATCH, &alloc, &fds[1], on_watched);
}

/* After a recover outside of a prepare. */
void step_resume(struct goal *g, struct allocation *a)
{
	struct alloc_row row;

	allocation_take(g, a, &row);
	row.state.v = a->before = STATE_PREPARED;
	if (allocation_row(g, a)->state.v == STATE_HELD)
		row_set_problem(&row, NULL);
	allocation_changes_status(a, STATUS_DELAY_MS);
	row_end_loss(g, a, &row);
	put_with_files(g, a, &row);
}
