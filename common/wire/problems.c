/* SPDX-License-Identifier: Apache-2.0 */
#include "common/wire/problems.h"

#include <string.h>

#include "common/wire/api_internal.h"

#define SEPARATOR "; "

const char *const problem_names[] = {
	[PROBLEM_LOST] = "lost",
	[PROBLEM_FAILED] = "failed",
	[PROBLEM_NAME_TAKEN] = "name-taken",
	[PROBLEM_NOT_RESTORED] = "not-restored",
	[PROBLEM_NOT_CLEAN] = "not-clean",
	[PROBLEM_RESTART_NEEDED] = "restart-needed",
	[PROBLEM_IMPAIRED] = "impaired",
	[PROBLEM_NO_CARRIER] = "no-carrier",
	[PROBLEM_ROUTER_SILENT] = "router-silent",
	[PROBLEM_ROUTER_LOST] = "router-lost",
	[PROBLEM_CONFLICT] = "address-conflict",
	[PROBLEM_ALTERED] = "altered",
	[PROBLEM_FILTER] = "filter",
	[PROBLEM_OUTDATED] = "outdated",
	[PROBLEM_UDP_ANSWERS] = "udp-answers",
	[PROBLEM_NOT_RENEWED] = "not-renewed",
	[PROBLEM_NO_LEASE] = "no-lease",
	[PROBLEM_INCOMPLETE] = "incomplete",
	NULL,
};

RECORD(rec_problem, struct problem, "problem", NULL, "what is wrong with an allocation",
	REC_ENUM(struct problem, kind, "kind", REC_REQUIRED, enum problem_kind, problem_names,
		"what is wrong"),
	REC_STR(struct problem, message, "message", REC_REQUIRED, MAX_ERROR, NULL,
		"for people"),
	REC_INT(struct problem, since_ms, "since", REC_OPTIONAL, 0, MAX_ANY_INT,
		"in milliseconds of 1970; unset: unknown"));

/* The index of the entry, or of its place. */
static size_t index_of(const struct alloc_row *row, enum problem_kind kind)
{
	size_t at = 0;

	while (at < row->problems.n && row->problems.v[at].kind.v < kind)
		at++;
	return at;
}

const struct problem *problem_find(const struct alloc_row *row, enum problem_kind kind)
{
	const size_t at = index_of(row, kind);

	return at < row->problems.n && row->problems.v[at].kind.v == kind ? &row->problems.v[at]
									  : NULL;
}

const char *problem_text(const struct alloc_row *row, enum problem_kind kind)
{
	const struct problem *problem = problem_find(row, kind);

	return problem ? problem->message : NULL;
}

const struct problem *router_problem_of(const struct alloc_row *row)
{
	const struct problem *silence = problem_find(row, PROBLEM_ROUTER_SILENT);

	return silence ? silence : problem_find(row, PROBLEM_ROUTER_LOST);
}

void problems_show_failure(struct alloc_row *row)
{
	static const enum problem_kind kinds[] = {
		PROBLEM_FAILED, PROBLEM_NOT_RESTORED, PROBLEM_LOST};

	free(take_ptr(row->problem));
	for (size_t i = 0; i < ARRAY_SIZE(kinds) && !row->problem; i++)
		row->problem = xstrdup_opt(problem_text(row, kinds[i]));
}

void problem_put(struct alloc_row *row, enum problem_kind kind, const char *text,
	struct rec_int since_ms)
{
	const size_t at = index_of(row, kind);
	const bool has_it = problem_find(row, kind) != NULL;
	char *message = text ? xmemdup0(text, MIN(strlen(text), MAX_ERROR)) : NULL;
	struct problem *v = row->problems.v;

	if (message)
		str_sanitize(message);
	if (has_it) {
		free(v[at].message);
		v[at].message = message;
		if (!message)
			memmove(&v[at], &v[at + 1], (--row->problems.n - at) * sizeof(*v));
		if (row->problems.n == 0)
			free(take_ptr(row->problems.v));
	} else if (message) {
		v = row->problems.v = xrealloc(v, row->problems.n + 1, sizeof(*v));
		memmove(&v[at + 1], &v[at], (row->problems.n++ - at) * sizeof(*v));
		v[at] = (struct problem){{kind, true}, message, since_ms};
	}
	problems_show_failure(row);
}

/* These problems make a condition of the claim False, so their end is that condition's lastTransitionTime. */
static void record_end(struct alloc_row *row, enum problem_kind kind, struct rec_int now)
{
	if (kind == PROBLEM_LOST && row->ready_ms.set)
		row->ready_ms = now;
	else if (kind == PROBLEM_NO_CARRIER)
		row->carrier_ms = now;
	else if (kind == PROBLEM_ROUTER_SILENT)
		row->recovered_ms = now;
}

bool problem_set(struct alloc_row *row, enum problem_kind kind, const char *text)
{
	const struct rec_int now = {wall_ms(), true};

	if (str_equal(problem_text(row, kind), text))
		return false;
	if (!text)
		record_end(row, kind, now);
	problem_put(row, kind, text, now);
	return true;
}

char *problems_describe(
	const struct alloc_row *row, enum problem_kind first, enum problem_kind last)
{
	struct buf text = BUF_INIT;
	const char *before = NULL;

	for (size_t i = index_of(row, first);
		i < row->problems.n && row->problems.v[i].kind.v <= last; i++) {
		if (!str_equal(before, row->problems.v[i].message))
			buf_printf(&text, "%s%s", before ? SEPARATOR : "",
				row->problems.v[i].message);
		before = row->problems.v[i].message;
	}
	return before ? buf_take(&text) : NULL;
}
