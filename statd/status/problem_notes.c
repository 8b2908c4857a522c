/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/status/problem_notes.h"

#include "statd/claims/failure.h"
#include "statd/upkeep/findings.h"

#define MAX_NOTES 8

/* What a manager said at the attach is no news. */
char *problem_note(const struct alloc_row *row)
{
	cleanup_free char *problems = problems_describe(row, PROBLEM_LOST, PROBLEM_NO_LEASE);

	if (!problems)
		return NULL;
	return xasprintf("device %s of %s %s/%s%s: %s", row->device_name,
		row->pod_name ? "pod" : "claim", row->claim_namespace,
		row->pod_name ? row->pod_name : row->claim_name,
		problem_find(row, PROBLEM_LOST) ? " is lost" : "", problems);
}

void problem_notes(const struct statd *s, struct strlist *to)
{
	size_t n = 0;

	FOR_EACH_ALLOC_ROW (row, &s->tables) {
		cleanup_free char *note =
			row_failure_in(&s->tables, row) ? NULL : problem_note(row);

		if (note && ++n <= MAX_NOTES)
			strlist_add(to, note);
	}
	if (n > MAX_NOTES)
		strlist_printf(to, "%zu more %s problems: 'statctl allocations' shows them",
			n - MAX_NOTES,
			n - MAX_NOTES == 1 ? "allocation has" : "allocations have");
}

void silent_router_notes(const struct statd *s, struct strlist *to)
{
	FOR_EACH_ALLOC_ROW (row, &s->tables) {
		if (!row->routers || router_problem_of(row) || row->state.v != STATE_ATTACHED ||
			!row->logical_pool || !row_is_watched(s, row) ||
			config_interface(row->config)->plain.v) /* these are not asked again */
			continue;
		LIST_FOR_EACH (const struct next_hop, hop, &row->routers->hops) {
			cleanup_free char *note =
				next_hop_must_answer(hop) || to->n == MAX_NOTES
					? NULL
					: xasprintf(
						  "%s has running pods that have never had an answer from %s. If that host should exist, it is off, or the address, parent or VLAN is wrong",
						  pool_title_by_name(&s->config.spec.pools,
							  row->logical_pool)
							  .s,
						  hop->address);

			if (note)
				strlist_add_once(to, note);
		}
	}
}
