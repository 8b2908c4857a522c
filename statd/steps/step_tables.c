/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The step that looks for netclaim's nftables in a running pod, after a restart, after each update of its link, and when the
 * watch misses one. A program that loads its own firewall usually begins with `flush ruleset`.
 *
 * If a table is missing, or has the rules of an earlier release, all tables of the device are set again. Otherwise
 * nothing is written, so the tables keep the flows that they have recorded.
 *
 * A filter is set also if that cannot be recorded, so a record may name another filter than the pod has. Once after a
 * restart, two more calls therefore compare the tables with the row, and what differs is set again:
 *
 *	MISSING: netns.verify ─▶ UNWANTED: netns.drops ─▶ DIFFERENT: netns.inspect
 */
#include "statd/steps/steps.h"

#include "common/base/log.h"
#include "statd/plan/claim_filter.h"
#include "statd/plan/claim_follow.h"
#include "statd/upkeep/follow.h"
#include "statd/upkeep/restore.h"

static bool is_worth_a_retry(const struct err *err)
{
	return err->kind == ERR_UNAVAILABLE || err->kind == ERR_DEADLINE ||
	       err->kind == ERR_BUSY;
}

/* --- a row from a record ------------------------------------------------------------------ */

/* Makes these parts of the row's filter uncertain, so that they are set again or removed. */
static void doubt_filter(struct goal *g, struct allocation *a, bool rules, bool anti_spoofing)
{
	static const struct rec_int uncertain = {0, true};
	struct alloc_row row;

	if (!rules && !anti_spoofing)
		return;
	allocation_take(g, a, &row);
	LOG(INFO, FIELDS(F("pod", row.pod_uid), F("device", row.device_name)),
		"the pod's filter is not the recorded one; setting it again");
	if (!row.filter)
		row.filter = xcalloc(1, sizeof(*row.filter));
	if (rules)
		row.filter->rules = uncertain;
	if (anti_spoofing)
		row.filter->anti_spoofing = uncertain;
	(void)allocation_put(g, a, &row);
	link_reach(g, a, a->stage);
}

/* Without its pool, a pod keeps whichever tables it has. */
static void continue_with(struct goal *g, struct allocation *a, enum table_check check)
{
	if (!pool_of_row(&g->s->config.spec, allocation_row(g, a)))
		strlist_remove(&g->s->uncompared, a->key);
	if (!strlist_has(&g->s->uncompared, a->key))
		return;
	a->table_check = check;
	goal_repeat_step(g);
}

/* A table has a counter for each kind of its rules. */
static void on_counters_read(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct drops *drops = result;

	if (err && is_worth_a_retry(err)) {
		a->claim->chores |= DUE(STEP_TABLES);
		return;
	}
	if (!err)
		doubt_filter(g, a, drops->v[DROP_INGRESS].set || drops->v[DROP_EGRESS].set,
			drops->v[DROP_SPOOFING].set);
	continue_with(g, a, TABLES_DIFFERENT);
}

static void find_unwanted(struct goal *g, struct allocation *a, const int *fds)
{
	const struct alloc_row *row = allocation_row(g, a);
	const struct row_filter present = filter_present(row);
	char member[BOND_NAME_SIZE];
	const struct netns_drops request = {
		.filter = present.rules.set ? NULL : filter_link_name(row, member),
		.guard = present.anti_spoofing.set ? NULL : row_if_name(row),
	};

	if (request.filter || request.guard)
		goal_call(g, PEER_NETNSD, API_NETNS_DROPS, &request, fds, on_counters_read);
	else
		continue_with(g, a, TABLES_DIFFERENT);
}

/* Rules that cannot be read are set again, too. Not so the table for sources: it cannot be described, or set, for a link that
 * the pod has renamed. A pod can make the comparison slow, so a late answer is no reason to repeat it. */
static void on_compared(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct row_filter present = filter_present(allocation_row(g, a));
	const struct netns_findings *found = result;
	const bool differs = err || found->differences.n > 0;

	if (err && err->kind != ERR_DEADLINE && is_worth_a_retry(err)) {
		a->claim->chores |= DUE(STEP_TABLES);
		return;
	}
	strlist_remove(&g->s->uncompared, a->key);
	doubt_filter(g, a, present.rules.v && (differs || found->unread_ruleset),
		present.anti_spoofing.v && differs);
}

/* A table that is not the wanted one by the row is set anyway. */
static void find_different(struct goal *g, struct allocation *a, const int *fds)
{
	const struct alloc_row *row = allocation_row(g, a);
	const struct row_filter present = filter_present(row);
	const struct link_facts facts = link_facts_of(g->s, row);
	struct netns_guard guard = guard_request(g->s, row);
	struct netns_inspect request = {};
	struct filter_request filter;

	filter_request_init(g->s, row, &filter);
	if (present.rules.v && !facts.lacks_filter)
		request.filter = &filter.message;
	if (present.anti_spoofing.v && !facts.lacks_guard && filter_has_guard_table(row))
		request.guard = &guard;
	if (request.filter || request.guard)
		goal_call(g, PEER_NETNSD, API_NETNS_INSPECT, &request, fds, on_compared);
	else
		strlist_remove(&g->s->uncompared, a->key);
	filter_request_fini(&filter);
	strlist_fini(&guard.addresses);
}

/* --- missing tables ----------------------------------------------------------------------- */

/* A table that only limits the bandwidth may never have been set, which leaves a note. */
static bool may_restore_tables(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	const struct row_filter present = filter_present(row);
	const bool has_filter = present.rules.set || present.anti_spoofing.set;
	const char *what =
		has_filter ? "removed netclaim's nftables rules with the pod's packet filter"
		: filter_bandwidth(row).set
			? "removed netclaim's nftables rules, which limit the pod's bandwidth"
		: row->answers && row->answers->addresses.n == 0
			? "removed netclaim's nftables rules, which keep the pod from being a router"
			: "removed netclaim's nftables rules, which give UDP answers the right source";

	if (problem_find(row, PROBLEM_FILTER)) /* the last try has failed, and is reported */
		return true;
	if (filter_bandwidth(row).set && !has_filter && problem_find(row, PROBLEM_INCOMPLETE))
		what = NULL;
	return restoration_begin(g, a, OWN_TABLES, what, false);
}

/* ERR_NOT_FOUND: a table is missing. ERR_CONFLICT: one has earlier rules. */
static void on_tables_verified(struct goal *g, struct allocation *a, const struct err *err,
	const void *result UNUSED, int *fds UNUSED)
{
	struct alloc_row row;

	LOG(DEBUG, FIELDS(F("claim", a->claim->uid)), "comparing the pod's nftables tables: %s",
		err ? err->message : "they are in place");
	/* netnsd may be the last daemon to start, and is then asked about all pods at once */
	if (err && is_worth_a_retry(err))
		a->claim->chores |= DUE(STEP_TABLES);
	if (!err)
		continue_with(g, a, TABLES_UNWANTED);
	if (!err && !problem_find(allocation_row(g, a), PROBLEM_FILTER))
		restoration_end(g, a, OWN_TABLES);
	if (!err || (err->kind != ERR_NOT_FOUND && err->kind != ERR_CONFLICT) ||
		(err->kind == ERR_NOT_FOUND && !may_restore_tables(g, a)))
		return;
	allocation_take(g, a, &row);
	LOG(INFO, FIELDS(F("pod", row.pod_uid), F("device", row.device_name)),
		"%s; setting it again", err->message);
	if (row.filter)
		row.filter->anti_spoofing.v = 0;
	/* Setting the filter fails if its pool has been removed, and the pod then gets FilterOutdated. That is right if a
	 * table is missing. If all tables are there, the filter still works, and is left alone. */
	if (row.filter && (err->kind == ERR_NOT_FOUND ||
				  !filter_is_unknown(&g->s->config.spec.pools, &row)))
		row.filter->rules.v = 0;
	if (row_has_tables_of_pod(&row))
		row.answers->is_due = (struct rec_bool){true, true};
	a->due |= DUE_IF(filter_bandwidth(&row).set, STEP_GUARD);
	(void)allocation_put(g, a, &row);
	link_reach(g, a, a->stage);
	continue_with(g, a, TABLES_UNWANTED);
}

static void find_missing(struct goal *g, struct allocation *a, const int *fds)
{
	const struct alloc_row *row = allocation_row(g, a);
	char member[BOND_NAME_SIZE];
	const struct netns_verify request = filter_expected_tables(row, member);

	if (!request.filter && !request.guard && !request.answers.v && !request.fence.v) {
		/* the configuration no longer has any */
		if (!row->filter && !row_has_tables_of_pod(row))
			restoration_end(g, a, OWN_TABLES);
		continue_with(g, a, TABLES_UNWANTED);
		return;
	}
	goal_call(g, PEER_NETNSD, API_NETNS_VERIFY, &request, fds, on_tables_verified);
}

void step_tables(struct goal *g, struct allocation *a)
{
	const enum table_check check = a->table_check;
	int fds[2];

	a->table_check = TABLES_MISSING;
	allocation_fds(g, a, fds);
	switch (check) {
	case TABLES_MISSING: find_missing(g, a, fds); break;
	case TABLES_UNWANTED: find_unwanted(g, a, fds); break;
	case TABLES_DIFFERENT: find_different(g, a, fds); break;
	}
}
