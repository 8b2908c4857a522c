/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The step that has netnsd write a link's sysctls, and those of its pod's tables that are not in force (statd/upkeep/tables.h).
 *
 *	ATTACH, down ─▶ APPLY ─▶ UP ─▶ APPLY ─▶ PROBE ─▶ APPLY
 *
 * The first call precedes all traffic. The later ones have the tables of the whole pod, and the addresses that the kernel has
 * given the link. A member of a bond comes up when it joins, so it gets its filter before its ATTACH.
 *
 * If a filter fails, a link that is not up yet stays down, and the attach fails. A running pod keeps its earlier tables, and has
 * a problem until a retry succeeds. It gets its tables also if the record cannot be written. A pod starts on a kernel that
 * lacks what the other tables need; statd tries those again when it restarts, or when the configuration changes.
 *
 * The step has the manager's lane, so that an attach overtakes the updates of all other pods.
 */
#include "statd/steps/steps.h"

#include "common/base/log.h"
#include "statd/addresses/link_sysctls.h"
#include "statd/claims/claim_bond.h"
#include "statd/observer/observer.h"
#include "statd/upkeep/follow.h"
#include "statd/upkeep/tables.h"

#define SETTING_FILTER   "setting its filter"
/* The chains of these tables are attached to the link itself. */
#define TABLES_WITH_HOOK (TABLE_BIT(POD_TABLE_GUARD) | TABLE_BIT(POD_TABLE_FRAMES))

static void set_problem(
	struct goal *g, struct allocation *a, enum problem_kind kind, const char *text)
{
	struct alloc_row row;

	if (str_equal(problem_text(allocation_row(g, a), kind), text))
		return;
	allocation_take(g, a, &row);
	(void)problem_set(&row, kind, text);
	(void)allocation_put(g, a, &row);
	allocation_changes_status(a, STATUS_DELAY_MS);
}

/* --- failures ----------------------------------------------------------------------------- */

static void lacks_pool(struct goal *g, struct allocation *a)
{
	const struct title title = pool_title_by_name(
		&g->s->config.spec.pools, allocation_row(g, a)->logical_pool);
	struct err err;

	(void)err_set(&err, ERR_INVALID,
		"%s had a filter, and is no longer in the configuration: restore the %s, or delete the pod",
		title.s, title.noun);
	link_step_failed(g, a, PROBLEM_FILTER, &err, SETTING_FILTER, false);
}

/* The qdisc limits all other traffic, so a node that cannot do this still serves the claim. */
static void lacks_bandwidth_limit(struct goal *g, struct allocation *a, const struct err *err)
{
	cleanup_free char *note = xasprintf(
		"the booked bandwidth is not enforced for packet sockets: %s", err->message);

	if (problem_find(allocation_row(g, a), PROBLEM_INCOMPLETE))
		return;
	set_problem(g, a, PROBLEM_INCOMPLETE, note);
	a->is_incomplete = true;
}

/* why NULL: the pod has these tables. */
static void set_unguarded(struct goal *g, struct allocation *a, const char *why)
{
	struct alloc_row row;

	if (str_equal(allocation_row(g, a)->unguarded, why))
		return;
	allocation_take(g, a, &row);
	str_replace(&row.unguarded, why);
	if (why)
		LOG(INFO,
			FIELDS(F("claim", row.claim_uid), F("device", row.device_name),
				F("err", why)),
			"the pod's frames are not checked");
	(void)allocation_put(g, a, &row);
}

static void lacks_table_of_pod(
	struct goal *g, struct allocation *a, enum pod_table_kind kind, const struct err *err)
{
	const struct alloc_row *row = allocation_row(g, a);
	cleanup_free char *text = xasprintf("%s: %s",
		kind == POD_TABLE_ANSWERS
			? "a UDP server that listens on all addresses may answer from the wrong one"
			: "other hosts may reach the address of eth0 through it",
		err->message);

	if (str_equal(problem_text(row, PROBLEM_UDP_ANSWERS), text))
		return;
	row_report_note(g->s, row, EVENT_ATTACH_INCOMPLETE, text);
	set_problem(g, a, PROBLEM_UDP_ANSWERS, text);
}

/* --- the answer --------------------------------------------------------------------------- */

/* What the answers to one call have shown so far. */
struct failures {
	bool of_filter, of_hook, of_pod;
};

static void table_failed(struct goal *g, struct allocation *a, enum pod_table_kind kind,
	const struct err *err, struct failures *so_far)
{
	const struct alloc_row *row = allocation_row(g, a);
	const bool is_of_link = TABLE_BIT(kind) & TABLES_OF_LINK;
	const bool is_unasked = kind == POD_TABLE_GUARD && a->applying.digests[kind] &&
				!filter_of_row(row).anti_spoofing.set;
	const bool guards = is_unasked && bond_first_row(&g->s->tables, row)->is_guarded.v;
	const bool limits = is_unasked && filter_bandwidth(row).set;
	/* a link that has gone sends nothing, and its repair sets the tables again */
	const bool does_without = (guards || kind == POD_TABLE_FRAMES) &&
				  (err->kind == ERR_INVALID || err->kind == ERR_NOT_FOUND);

	if (err->kind != ERR_INVALID && a->stage == LINK_IN_USE && !does_without)
		a->claim->chores |= DUE(STEP_APPLY);
	if (does_without) {
		so_far->of_hook = true;
		set_unguarded(g, a, err->message);
		if (limits)
			lacks_bandwidth_limit(g, a, err);
	} else if (is_unasked && !guards) {
		lacks_bandwidth_limit(g, a, err);
	} else if (is_of_link && !so_far->of_filter) {
		so_far->of_filter = true;
		link_step_failed(g, a, PROBLEM_FILTER, err, SETTING_FILTER, true);
	} else if (!is_of_link && !so_far->of_pod && tables_concerning(row) & TABLE_BIT(kind)) {
		so_far->of_pod = true;
		lacks_table_of_pod(g, a, kind, err);
		if (err->kind != ERR_INVALID)
			a->claim->chores |= DUE(STEP_APPLY);
	}
}

static void end_problems(struct goal *g, struct allocation *a, const struct failures *failures)
{
	if (!failures->of_filter)
		set_problem(g, a, PROBLEM_FILTER, NULL);
	if (!failures->of_pod && a->stage >= LINK_UP)
		set_problem(g, a, PROBLEM_UDP_ANSWERS, NULL);
	if (!failures->of_filter && !failures->of_pod && a->stage == LINK_IN_USE)
		observer_see_tables_set(g, a);
}

static void take_sysctls(struct goal *g, struct allocation *a, const struct err *err)
{
	if (err)
		link_step_failed(
			g, a, PROBLEM_OUTDATED, err, "failed to apply sysctl settings", true);
	else
		link_change_done(g, a);
}

/* netnsd may be the last daemon to start. Its silence is a problem only for a table that the pod is known to lack. */
static void take_no_answer(struct goal *g, struct allocation *a, const struct err *err)
{
	const struct applying *sent = &a->applying;
	struct failures failures = {};

	if (a->stage != LINK_IN_USE) {
		link_step_failed(g, a, PROBLEM_FILTER, err,
			sent->kinds & TABLES_OF_LINK ? SETTING_FILTER
			: sent->has_sysctls          ? "failed to apply sysctl settings"
						     : "setting its rules for UDP",
			true);
		return;
	}
	a->claim->chores |= DUE(STEP_APPLY);
	if (sent->has_sysctls)
		take_sysctls(g, a, err);
	for (enum pod_table_kind kind = 0; kind < POD_TABLE_MAX; kind++)
		if (sent->outdated & TABLE_BIT(kind))
			table_failed(g, a, kind, err, &failures);
}

static void on_applied(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct netns_applied *r = result;
	struct failures failures = {.of_filter = a->applying.is_unfit};
	struct err why;
	size_t at = 0;

	if (!err && r->tables.n != (size_t)__builtin_popcount(a->applying.kinds)) {
		(void)err_set(&why, ERR_INTERNAL, "netnsd has answered for other tables");
		err = &why;
	}
	if (err) {
		take_no_answer(g, a, err);
		return;
	}
	if (a->applying.has_sysctls)
		take_sysctls(g, a, part_error(r->sysctls, &why));
	for (enum pod_table_kind kind = 0; kind < POD_TABLE_MAX && !a->has_failed; kind++) {
		const struct part_applied *part =
			a->applying.kinds & TABLE_BIT(kind) ? &r->tables.v[at++] : NULL;

		if (part_error(part, &why)) {
			table_failed(g, a, kind, &why, &failures);
		} else if (part && part->is_missing.v && kind != POD_TABLE_FRAMES) {
			failures.of_filter = true;
			lacks_pool(g, a);
		} else if (part) {
			table_confirm(
				g->s, allocation_row(g, a), kind, a->applying.digests[kind]);
		}
	}
	if (a->has_failed)
		return;
	if (!failures.of_hook && a->applying.kinds & TABLES_WITH_HOOK)
		set_unguarded(g, a, NULL);
	end_problems(g, a, &failures);
}

/* --- the request -------------------------------------------------------------------------- */

/* A running pod gets only those that have changed. Those of IPv6 may exist only after its update. */
static void list_sysctls(
	const struct goal *g, const struct allocation *a, struct netns_sysctl *to)
{
	const struct alloc_row *row = allocation_row(g, a);
	const bool is_new = a->stage == LINK_DOWN;
	bool has_reset = false;

	if (!is_new && (a->stage != LINK_IN_USE || a->due & DUE(STEP_UPDATE) ||
			       !row_needs_attach(row)))
		return;
	for (size_t i = 0; row->change && i < row->change->sysctls.n; i++) {
		has_reset |= !row->change->sysctls.v[i].value;
		if (!is_new || !row->change->sysctls.v[i].value)
			LIST_ADD(&to->settings, row->change->sysctls.v[i]);
	}
	if (is_new)
		link_sysctls(row, to);
	if (is_new || has_reset)
		link_sysctls_beside_siblings(&g->s->tables, row, to);
	LIST_FOR_EACH (const struct sysctl_setting, setting, &to->settings)
		if (str_equal(setting->leaf, "forwarding") &&
			pod_stops_ipv6_forwarding(&g->s->tables, row))
			to->stops_ipv6_forwarding = (struct rec_bool){true, true};
}

/* Returns whether the link can have its own tables. Otherwise the step has failed. */
static bool check_filter(struct goal *g, struct allocation *a, const struct pod_description *d)
{
	struct err err;

	if (d->tables[POD_TABLE_FILTER].is_kept.v && !link_was_in_use(a) && !a->was_there)
		lacks_pool(g, a);
	else if (filter_fits_row(&g->s->config.spec.pools, allocation_row(g, a), &err) < 0)
		link_step_failed(g, a, PROBLEM_FILTER, &err, SETTING_FILTER, false);
	else
		return true;
	return false;
}

static void choose_tables(struct goal *g, struct allocation *a, struct pod_description *d)
{
	static const unsigned of_stage[] = {[LINK_UNSEEN] = TABLE_BIT(POD_TABLE_FILTER),
		[LINK_DOWN] = TABLES_OF_LINK,
		[LINK_UP] = ALL_TABLES,
		[LINK_IN_USE] = ALL_TABLES};
	const struct table_states states = tables_compare(g->s, allocation_row(g, a), d);
	struct applying *to = &a->applying;

	to->kinds = states.lacking & of_stage[a->stage];
	/* the pod may have removed its tables while it lacked the link */
	for (enum pod_table_kind kind = 0; a->stage <= LINK_DOWN && kind < POD_TABLE_MAX;
		kind++)
		to->kinds |= d->digests[kind] ? TABLE_BIT(kind) & of_stage[a->stage] : 0;
	for (enum pod_table_kind kind = 0; a->stage == LINK_DOWN && kind < POD_TABLE_MAX;
		kind++)
		if (d->digests[kind] && TABLE_BIT(kind) & TABLES_WITH_HOOK)
			d->tables[kind].is_new = (struct rec_bool){true, true};
	to->outdated = to->kinds & (states.outdated | (a->has_new_filter ? TABLES_OF_LINK : 0));
	memcpy(to->digests, d->digests, sizeof(to->digests));
}

void step_apply(struct goal *g, struct allocation *a)
{
	cleanup_pod_description struct pod_description d;
	struct netns_sysctl sysctls = {};
	struct pod_table room[POD_TABLE_MAX];
	struct netns_apply request = {};
	struct applying *sent = &a->applying;
	int fds[2];

	pod_describe(&g->s->config.spec.pools, &g->s->tables, allocation_row(g, a), false, &d);
	choose_tables(g, a, &d);
	sent->is_unfit = !check_filter(g, a, &d);
	if (a->has_failed)
		return;
	/* a problem has replaced the row, and with it the filters that d has borrowed */
	if (sent->is_unfit)
		sent->kinds &= ~TABLES_OF_LINK;
	allocation_fds(g, a, fds);
	list_sysctls(g, a, &sysctls);
	sysctls.if_name = allocation_row(g, a)->pod_if_name;
	sent->has_sysctls = sysctls.settings.n > 0;
	request.sysctls = sent->has_sysctls ? &sysctls : NULL;
	request.tables = pod_tables_of(&d, sent->kinds, room);
	if (fds[0] >= 0 && (request.sysctls || sent->kinds)) {
		tables_send(g->s, allocation_row(g, a), &d, sent->kinds);
		goal_call(g, PEER_NETNSD, API_NETNS_APPLY, &request, fds, on_applied);
	} else {
		end_problems(g, a, &(struct failures){.of_filter = sent->is_unfit});
	}
	free(sysctls.settings.v);
}

/* --- after the link has left -------------------------------------------------------------- */

static void on_removed(
	void *ctx UNUSED, const struct err *err, const void *result UNUSED, int *fds UNUSED)
{
	if (err)
		LOG(WARN, FIELDS(F("err", err->message)),
			"a device's nftables tables stay in the namespace of its command");
}

/* netnsd makes its changes in order, so the next device there need not wait for the answer. */
void tables_remove(struct goal *g, const struct alloc_row *row)
{
	const int netns_fd = sandbox_netns(&g->s->sandboxes, row->sandbox_id);
	struct rpc_conn *netnsd = peer_conn(&g->s->peers, PEER_NETNSD);
	cleanup_pod_description struct pod_description d = {};
	struct pod_table room[POD_TABLE_MAX];
	unsigned kinds;

	if (netns_fd < 0 || !netnsd || !row_is_of_command(g->s, row))
		return;
	pod_describe(&g->s->config.spec.pools, &g->s->tables, row, true, &d);
	kinds = tables_compare(g->s, row, &d).lacking;
	if (!kinds)
		return;
	tables_send(g->s, row, &d, kinds);
	/* so that the watch goes on looking for those of the remaining links */
	table_confirm(g->s, row, POD_TABLE_ANSWERS, d.digests[POD_TABLE_ANSWERS]);
	table_confirm(g->s, row, POD_TABLE_FENCE, d.digests[POD_TABLE_FENCE]);
	(void)rpc_start(g->s->loop, netnsd, API_NETNS_APPLY,
		&(struct netns_apply){.tables = pod_tables_of(&d, kinds, room)}, &netns_fd, 0,
		on_removed, NULL);
}
