/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A repair undoes accidents, and does not fight a program. So each part of a device may be restored BURST times in a row, and
 * then once in each pause. Meanwhile the row has PROBLEM_ALTERED.
 *
 * A filter and a VLAN have the same limit. Against a program that removes them at once, more tries would protect for moments
 * only, and each try resets the VF on some adapters. They are never given up for good, and the status names the lack for as
 * long as it lasts.
 *
 * Only a row that has lost something has a struct upkeep. A restart forgets them.
 */
#include "statd/upkeep/restore.h"

#include <string.h>

#include "common/base/log.h"
#include "statd/plan/claim_filter.h"
#include "statd/upkeep/findings.h"
#include "statd/upkeep/follow.h"
#include "statd/upkeep/settle.h"

#define BURST           3
#define PAUSE_INTERVALS 20
#define GRACE_MS        10000 /* for a program that has removed an address to start using it */
#define MAX_SKIPPED     32    /* looks at a link that its pod uses in its own way */

struct part_upkeep {
	uint64_t full_ms; /* from then on it may be restored BURST times again */
	char *restoring;  /* what is being restored; NULL: nothing */
	char *lack;       /* its part of the problem's message; NULL: none */
	bool is_cut_off;
	bool is_refused; /* the limit has stopped its last restoration */
};

struct upkeep {
	UT_hash_handle hh;
	struct statd *s;
	char *sandbox_id;
	struct part_upkeep parts[OWN_PART_MAX];
	struct retry alarm; /* at the end of each pause; it also frees this */
	struct retry grace;
	bool are_addresses_due;
	unsigned n_skipped, n_to_skip;
	char key[];
};

static const struct {
	const char *restored, *advice;
} texts[OWN_PART_MAX] = {
	[OWN_PORT] = {"netclaim has restored the port",
		"Stop the program on the node that configures this VF, such as a network manager or another SR-IOV operator"},
	[OWN_ADDRESSES] = {"netclaim has restored the interface's addresses and routes",
		"Have the program in the pod leave this interface alone, or give the network 'watch: false'"},
	[OWN_TABLES] = {"netclaim has restored its tables",
		"Have the pod's firewall replace only its own tables instead of running 'flush ruleset'"},
};

static uint64_t interval_ms(const struct statd *s)
{
	return s->options->watch_interval_ms > 0 ? (uint64_t)s->options->watch_interval_ms
						 : WATCH_INTERVAL_S * UINT64_C(1000);
}

static uint64_t pause_ms(const struct statd *s)
{
	return PAUSE_INTERVALS * interval_ms(s);
}

/* Returns 0 if the part may be restored now. */
static uint64_t time_to_wait_ms(const struct upkeep *u, enum own_part part)
{
	const uint64_t limit_ms = now_ms() + (BURST - 1) * pause_ms(u->s);

	return u->parts[part].full_ms > limit_ms ? u->parts[part].full_ms - limit_ms : 0;
}

/* --- the life of a struct upkeep ---------------------------------------------------------- */

static void upkeep_free(struct upkeep *u)
{
	(void)retry_cancel(&u->s->goals.retries, &u->alarm);
	(void)retry_cancel(&u->s->goals.retries, &u->grace);
	HASH_DEL(u->s->goals.upkeeps, u);
	for (int part = 0; part < OWN_PART_MAX; part++) {
		free(u->parts[part].restoring);
		free(u->parts[part].lack);
	}
	free(u->sandbox_id);
	free(u);
}

static void drop_upkeep(struct retry *retry)
{
	upkeep_free(container_of(retry, struct upkeep, alarm));
}

static bool is_outdated(const struct upkeep *u)
{
	const struct alloc_row *row = table_get(u->s->tables.allocations, u->key);

	return !row || !str_equal(row->sandbox_id, u->sandbox_id);
}

/* NULL: the row has lost nothing in its present sandbox. */
static struct upkeep *find_upkeep(struct statd *s, const char *key)
{
	struct upkeep *u = HASH_GET(s->goals.upkeeps, key);

	if (!u || !is_outdated(u))
		return u;
	upkeep_free(u);
	return NULL;
}

static void set_alarm(struct upkeep *u)
{
	uint64_t delay_ms = pause_ms(u->s);

	for (enum own_part part = 0; part < OWN_PART_MAX; part++) {
		const uint64_t wait_ms = time_to_wait_ms(u, part);

		if (wait_ms > 0)
			delay_ms = MIN(delay_ms, wait_ms);
	}
	retry_in(&u->s->goals.retries, &u->alarm, delay_ms);
}

static void check_part(struct upkeep *u, enum own_part part)
{
	const struct alloc_row *row = table_get(u->s->tables.allocations, u->key);

	if (u->s->stopping)
		return;
	if (part == OWN_PORT) {
		settle_suspect(u->s, row->claim_uid, u->key);
		return;
	}
	u->are_addresses_due |= part == OWN_ADDRESSES;
	settle_soon(u->s, row->claim_uid)->chores |=
		DUE(part == OWN_TABLES ? STEP_TABLES : STEP_FIND_LOST);
}

static void on_alarm(struct retry *retry)
{
	struct upkeep *u = container_of(retry, struct upkeep, alarm);
	bool is_needed = u->grace.is_waiting || u->n_to_skip > 0;

	if (is_outdated(u)) {
		upkeep_free(u);
		return;
	}
	for (enum own_part part = 0; part < OWN_PART_MAX; part++) {
		is_needed |= u->parts[part].lack || u->parts[part].full_ms > now_ms();
		if (u->parts[part].lack)
			check_part(u, part);
	}
	if (is_needed)
		set_alarm(u);
	else
		upkeep_free(u);
}

static void on_grace_over(struct retry *retry)
{
	struct upkeep *u = container_of(retry, struct upkeep, grace);

	if (!is_outdated(u))
		check_part(u, OWN_ADDRESSES);
}

static struct upkeep *get_upkeep(struct statd *s, const char *key)
{
	const struct alloc_row *row = table_get(s->tables.allocations, key);
	struct upkeep *u = find_upkeep(s, key);

	if (u)
		return u;
	u = xcalloc(1, sizeof(*u) + strlen(key) + 1);
	memcpy(u->key, key, strlen(key) + 1);
	u->s = s;
	u->sandbox_id = xstrdup_opt(row->sandbox_id);
	u->alarm = (struct retry){.run = on_alarm, .drop = drop_upkeep};
	u->grace.run = on_grace_over;
	HASH_ADD_STR(s->goals.upkeeps, key, u);
	set_alarm(u);
	return u;
}

/* --- the watch ---------------------------------------------------------------------------- */

/* Missing tables are checked when they are back, and when their pause is over. A filter that cannot be set has its own
 * retries. */
static bool are_tables_worth_a_check(const struct upkeep *u, bool are_missing)
{
	const struct part_upkeep *p = &u->parts[OWN_TABLES];

	if (problem_find(table_get(u->s->tables.allocations, u->key), PROBLEM_FILTER))
		return false;
	if (are_missing)
		return !p->is_refused || time_to_wait_ms(u, OWN_TABLES) == 0;
	return p->lack != NULL;
}

/* The pod may also end the problem by taking its link over, which only a check shows. */
static void see_addresses(struct upkeep *u, bool is_missing)
{
	if (!is_missing) {
		(void)retry_cancel(&u->s->goals.retries, &u->grace);
		u->n_skipped = u->n_to_skip = 0;
	}
	if (u->parts[OWN_ADDRESSES].lack)
		check_part(u, OWN_ADDRESSES);
	else if (is_missing && !u->grace.is_waiting && u->n_skipped++ >= u->n_to_skip)
		retry_in(&u->s->goals.retries, &u->grace, MIN(GRACE_MS, interval_ms(u->s) / 2));
}

void restore_soon(struct statd *s, const char *key, unsigned missing)
{
	struct upkeep *u = missing ? get_upkeep(s, key) : find_upkeep(s, key);

	if (!u)
		return;
	see_addresses(u, missing & MISSING_ADDRESS);
	if (are_tables_worth_a_check(u, missing & MISSING_TABLE))
		check_part(u, OWN_TABLES);
}

/* --- reports ------------------------------------------------------------------------------ */

/* lack NULL: the part lacks nothing. */
static void set_lack(struct goal *g, struct allocation *a, enum own_part part, const char *lack,
	bool is_cut_off)
{
	struct upkeep *u = get_upkeep(g->s, a->key);
	cleanup_strlist struct strlist lacks = {};
	cleanup_free char *text = NULL;
	bool is_any_cut_off = false;
	struct alloc_row row;

	str_replace(&u->parts[part].lack, lack);
	u->parts[part].is_cut_off = lack && is_cut_off;
	ARRAY_FOR_EACH (const struct part_upkeep, each, u->parts, OWN_PART_MAX) {
		if (each->lack)
			strlist_add(&lacks, each->lack);
		is_any_cut_off |= each->is_cut_off;
	}
	text = lacks.n > 0 ? strlist_join(&lacks, "; ") : NULL;
	allocation_take(g, a, &row);
	if (!text && u->parts[part].restoring) /* DeviceRepaired follows */
		(void)problem_set(&row, PROBLEM_ALTERED, NULL);
	else
		(void)finding_set(g->s, &row, PROBLEM_ALTERED, EVENT_DEVICE_ALTERED, text);
	if (row.is_cut_off.v && !is_any_cut_off)
		row.recovered_ms = (struct rec_int){wall_ms(), true};
	row.is_cut_off = (struct rec_bool){is_any_cut_off, text != NULL};
	if (allocation_put(g, a, &row))
		allocation_changes_status(a, STATUS_DELAY_MS);
}

bool restoration_begin(struct goal *g, struct allocation *a, enum own_part part,
	const char *what, bool is_cut_off)
{
	struct upkeep *u = get_upkeep(g->s, a->key);
	struct part_upkeep *p = &u->parts[part];
	const uint64_t pause = pause_ms(g->s);
	cleanup_free char *lack = NULL;

	p->is_refused = time_to_wait_ms(u, part) > 0;
	if (!p->is_refused) {
		p->full_ms = MAX(p->full_ms, now_ms()) + pause;
		str_replace(&p->restoring, what);
		set_alarm(u);
		return true;
	}
	if (!what)
		return false;
	lack = xasprintf(
		"a program has %s. That happens again and again, so netclaim now restores it only once in %llu %s. %s",
		what,
		(unsigned long long)(pause >= 120000 ? pause / 60000 : (pause + 999) / 1000),
		pause >= 120000 ? "minutes" : "seconds", texts[part].advice);
	set_lack(g, a, part, lack, is_cut_off);
	return false;
}

void restoration_end(struct goal *g, struct allocation *a, enum own_part part)
{
	struct upkeep *u = find_upkeep(g->s, a->key);
	cleanup_free char *text = NULL, *note = NULL;
	const struct alloc_row *row;

	if (u)
		u->parts[part].is_refused = false;
	if (u && u->parts[part].lack)
		set_lack(g, a, part, NULL, false);
	if (!u || !u->parts[part].restoring)
		return;
	row = allocation_row(g, a);
	text = xasprintf(
		"a program had %s; %s", u->parts[part].restoring, texts[part].restored);
	note = row_note(row, text);
	free(take_ptr(u->parts[part].restoring));
	LOG(WARN, FIELDS(F("claim", row->claim_uid), F("pod", row->pod_uid)), "%s", note);
	event_pod(&g->s->events, row->claim_namespace, row->pod_name, row->pod_uid,
		EVENT_DEVICE_REPAIRED, note);
}

void restoration_fail(struct goal *g, struct allocation *a, enum own_part part,
	const char *what, const char *why, bool is_cut_off)
{
	struct part_upkeep *p = &get_upkeep(g->s, a->key)->parts[part];
	cleanup_free char *lack =
		xasprintf("a program has %s, and netclaim cannot restore that: %s",
			what ? what : p->restoring, why);

	free(take_ptr(p->restoring));
	set_lack(g, a, part, lack, is_cut_off);
}

void restoration_cancel(struct goal *g, struct allocation *a, enum own_part part)
{
	struct part_upkeep *p = &get_upkeep(g->s, a->key)->parts[part];

	p->full_ms -= MIN(p->full_ms, pause_ms(g->s));
	free(take_ptr(p->restoring));
}

void restoration_see_table(struct goal *g, struct allocation *a)
{
	const struct upkeep *u = find_upkeep(g->s, a->key);
	const struct alloc_row *row = allocation_row(g, a);
	const struct row_filter present = filter_present(row);

	if (u && (u->parts[OWN_TABLES].restoring || !row_has_tables_in_pod(row)) &&
		!(a->due & DUE(STEP_GUARD)) && present.rules.set == (present.rules.v != 0) &&
		present.anti_spoofing.set == (present.anti_spoofing.v != 0) &&
		!(row->answers && row->answers->is_due.v))
		restoration_end(g, a, OWN_TABLES);
}

/* --- addresses ---------------------------------------------------------------------------- */

bool restoration_takes_addresses(struct goal *g, const struct allocation *a)
{
	struct upkeep *u = find_upkeep(g->s, a->key);

	if (!u || !u->are_addresses_due)
		return false;
	u->are_addresses_due = false;
	u->n_skipped = 0;
	return true;
}

void restoration_leave_addresses(struct goal *g, struct allocation *a)
{
	struct upkeep *u = get_upkeep(g->s, a->key);

	LOG(DEBUG, FIELDS(F("claim", a->claim->uid)), "its addresses are left to the pod");
	u->n_to_skip = MIN(MAX(2 * u->n_to_skip, 1), MAX_SKIPPED);
	restoration_end(g, a, OWN_ADDRESSES);
}
