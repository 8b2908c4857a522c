/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/status/problem_notes.h"

#define MAX_NOTES 8

/* What a manager said at the attach is no news. */
void problem_notes(const struct statd *s, struct strlist *to)
{
	size_t n = 0;

	FOR_EACH_ALLOC_ROW (row, &s->tables) {
		cleanup_free char *problems =
			problems_describe(row, PROBLEM_LOST, PROBLEM_NO_LEASE);

		if (!problems || ++n > MAX_NOTES)
			continue;
		strlist_printf(to, "device %s of %s %s/%s%s: %s", row->device_name,
			row->pod_name ? "pod" : "claim", row->claim_namespace,
			row->pod_name ? row->pod_name : row->claim_name,
			problem_find(row, PROBLEM_LOST) ? " is lost" : "", problems);
	}
	if (n > MAX_NOTES)
		strlist_printf(to, "%zu more %s problems: 'statctl allocations' shows them",
			n - MAX_NOTES,
			n - MAX_NOTES == 1 ? "allocation has" : "allocations have");
}
