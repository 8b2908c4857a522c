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
		"in milliseconds of 1970; unset: before statd started"));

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

/* As a column of the record takes it. */
static char *fit_text(const char *text, size_t most)
{
	char *fit = text ? xmemdup0(text, MIN(strlen(text), most)) : NULL;

	if (fit)
		str_sanitize(fit);
	return fit;
}

static void put_entry(struct alloc_row *row, enum problem_kind kind, const char *text,
	struct rec_int since_ms)
{
	const size_t at = index_of(row, kind);
	const bool has_it = problem_find(row, kind) != NULL;
	char *message = fit_text(text, MAX_ERROR);
	struct problem *v = row->problems.v;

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
}

static void set_column(char **column, const char *text)
{
	free(*column);
	*column = fit_text(text, MAX_ERROR);
}

/* Note ends with the lease's message, which therefore must not be cut off. */
static void set_columns(struct alloc_row *row)
{
	const char *failed = problem_text(row, PROBLEM_FAILED),
		   *lease = problem_text(row, PROBLEM_NO_LEASE);
	const char *not_restored = failed ? NULL : problem_text(row, PROBLEM_NOT_RESTORED);
	const char *note = problem_text(row, PROBLEM_INCOMPLETE);
	cleanup_free char *start = note && lease ? fit_text(note, MAX_ERROR / 2) : NULL;
	cleanup_free char *both = start ? xasprintf("%s" SEPARATOR "%s", start, lease) : NULL;

	set_column(&row->problem, failed         ? failed
				  : not_restored ? not_restored
						 : problem_text(row, PROBLEM_LOST));
	set_column(&row->not_clean, problem_text(row, PROBLEM_NOT_CLEAN));
	set_column(&row->note, both ? both : lease ? lease : note);
	row->not_restored = (struct rec_bool){not_restored != NULL, not_restored != NULL};
	row->lease_lost = (struct rec_bool){lease != NULL, lease != NULL};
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
	put_entry(row, kind, text, now);
	set_columns(row);
	return true;
}

/* Release 0.5.0 and older ones also stored these two notes, which name nothing that the pod lacks. */
static bool is_note_of_success(const char *note)
{
	return note && (str_has_prefix(note, "BPF programs of the host were detached:") ||
			       str_has_prefix(note, "its ipvlan mode is "));
}

void problems_load(struct alloc_row *row)
{
	const char *lease =
		row->lease_lost.v && row->note ? strstr(row->note, NO_LEASE_TEXT) : NULL;
	const size_t before = lease ? (size_t)(lease - row->note) : 0;
	cleanup_free char *note = before > strlen(SEPARATOR)
					  ? xmemdup0(row->note, before - strlen(SEPARATOR))
					  : NULL;
	const struct problem *silence = row->routers ? row->routers->problem : NULL;
	const struct rec_int unknown = {0};

	put_entry(row, row->not_restored.v ? PROBLEM_NOT_RESTORED : PROBLEM_FAILED,
		row->problem, unknown);
	put_entry(row, PROBLEM_NOT_CLEAN, row->not_clean, unknown);
	if (file_numbers_have_changed(&row->files))
		put_entry(row, PROBLEM_RESTART_NEEDED, RESTART_NEEDED_TEXT, unknown);
	if (silence && row->state.v == STATE_ATTACHED)
		put_entry(row, silence->kind.v, silence->message, silence->since_ms);
	put_entry(row, PROBLEM_NO_LEASE, lease, unknown);
	if (!is_note_of_success(row->note))
		put_entry(row, PROBLEM_INCOMPLETE, lease ? note : row->note, unknown);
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
