/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The step that looks for netclaim's nftables in a running pod, after a restart, after each update of its link, and when the
 * watch misses one. A program that loads its own firewall usually begins with `flush ruleset`.
 *
 * If a table is missing, or has the rules of an earlier release, all tables of the device are set again. Otherwise
 * nothing is written, so the tables keep the flows that they have recorded.
 */
#include "statd/steps/steps.h"

#include "common/base/log.h"
#include "statd/plan/claim_filter.h"
#include "statd/upkeep/follow.h"
#include "statd/upkeep/restore.h"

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
			: "removed netclaim's nftables rules, which give UDP answers the right source";

	if (problem_find(row, PROBLEM_FILTER)) /* the last try has failed, and is reported */
		return true;
	if (filter_bandwidth(row).set && !has_filter && problem_find(row, PROBLEM_INCOMPLETE))
		what = NULL;
	return restoration_begin(g, a, OWN_TABLES, what, false);
}

/* ERR_NOT_FOUND: a table is missing. ERR_CONFLICT: one has earlier rules. An older netnsd does not know the method. */
static void on_tables_verified(struct goal *g, struct allocation *a, const struct err *err,
	const void *result UNUSED, int *fds UNUSED)
{
	struct alloc_row row;

	LOG(DEBUG, FIELDS(F("claim", a->claim->uid)), "comparing the pod's nftables tables: %s",
		err ? err->message : "they are in place");
	/* netnsd may be the last daemon to start, and is then asked about all pods at once */
	if (err && (err->kind == ERR_UNAVAILABLE || err->kind == ERR_DEADLINE ||
			   err->kind == ERR_BUSY))
		a->claim->chores |= DUE(STEP_TABLES);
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
	if (row.answers)
		row.answers->is_due = (struct rec_bool){true, true};
	a->due |= DUE_IF(filter_bandwidth(&row).set, STEP_GUARD);
	(void)allocation_put(g, a, &row);
	link_reach(g, a, a->stage);
}

void step_tables(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	char member[BOND_NAME_SIZE];
	const struct netns_verify request = filter_expected_tables(row, member);
	int fds[2];

	if (!request.filter && !request.guard && !request.answers.v) {
		if (!row->filter && !row->answers) /* the configuration no longer has any */
			restoration_end(g, a, OWN_TABLES);
		return;
	}
	allocation_fds(g, a, fds);
	goal_call(g, PEER_NETNSD, API_NETNS_VERIFY, &request, fds, on_tables_verified);
}
