/* SPDX-License-Identifier: Apache-2.0 */
/* The judge of a running pod's link, with a given clock. test_routers.c has the stories of routers. */
#include "statd/observer/judge.h"

#include <stdlib.h>

#include "statd/upkeep/routers.h"
#include "statd/plan/pod_description.h"
#include "tests/unit/records.h"
#include "tests/unit/unit.h"

#define INTERVAL_S 90
#define PAUSE_S    (20 * INTERVAL_S)
#define ADDRESS    "10.0.0.20/24"

struct judged {
	struct alloc_row row;
	struct link_history history;
};

static struct judged judged_new(void)
{
	struct judged j = {.row = {.state = {STATE_ATTACHED, true},
				   .config = xcalloc(1, sizeof(struct device_config)),
				   .prepared = xcalloc(1, sizeof(struct device))}};

	strlist_add(&j.row.addresses, ADDRESS);
	return j;
}

static void judged_fini(struct judged *j)
{
	rec_fini(&rec_alloc_row, &j->row);
	link_history_fini(&j->history);
}

static struct consequences follow(struct judged *j, struct link_checks *checks, uint64_t at_ms)
{
	const struct consequences c = problems_follow(&j->row, &j->history, checks,
		(struct judge_clock){at_ms, at_ms, INTERVAL_S * UINT64_C(1000)});

	link_checks_fini(checks);
	return c;
}

static bool has_event(const struct consequences *c, enum event_reason reason)
{
	LIST_FOR_EACH (const struct link_event, event, &c->events)
		if (event->reason == reason)
			return true;
	return false;
}

/* --- the three results -------------------------------------------------------------------- */

#define UP(more)    "{'up': true, 'carrier': true" more "}"
#define HAS_ADDRESS ", 'ips': ['" ADDRESS "']"
#define LACKS       ", 'lacksAddress': true"
#define LOST        LACKS ", 'lostIPs': ['" ADDRESS "']"
#define RIVAL       HAS_ADDRESS ", 'rivals': {'" ADDRESS "': '02:00:00:00:00:09'}"
#define ROUTER(answers)                                                                        \
	", 'router': '10.0.0.1', 'nextHops': [{'address': '10.0.0.1', 'router': true" answers  \
	"}]"

enum { ASKED = 1, PROBED = 2 | ASKED, UNWATCHED = 4, TABLES = 8, NO_FILTER = 16 };

static const struct result {
	const char *found;
	unsigned how;
	enum subject subject;
	enum check_result result;
	enum check_cause cause;
} results[] = {
	{UP(HAS_ADDRESS), 0, SUBJECT_ADDRESSES, CHECK_GOOD, 0},
	{UP(LOST), 0, SUBJECT_ADDRESSES, CHECK_BAD, CAUSE_UNPROBED},
	{UP(LOST), UNWATCHED, SUBJECT_ADDRESSES, CHECK_UNCHECKED, CAUSE_WATCH_OFF},
	{UP(LACKS), 0, SUBJECT_ADDRESSES, CHECK_UNCHECKED, CAUSE_LEFT_TO_POD},
	{"{}", 0, SUBJECT_ADDRESSES, CHECK_UNCHECKED, CAUSE_LEFT_TO_POD},
	{"{'up': true, 'carrier': false" LOST "}", 0, SUBJECT_ADDRESSES, CHECK_UNCHECKED,
		CAUSE_MUTE},

	{UP(""), 0, SUBJECT_TABLES, CHECK_UNCHECKED, CAUSE_NOT_READ},
	{UP(""), TABLES, SUBJECT_TABLES, CHECK_GOOD, 0},
	{UP(""), NO_FILTER | UNWATCHED, SUBJECT_TABLES, CHECK_BAD, CAUSE_FOUND},

	{UP(HAS_ADDRESS), 0, SUBJECT_CONFLICT, CHECK_UNCHECKED, CAUSE_NOT_READ},
	{UP(HAS_ADDRESS), ASKED, SUBJECT_CONFLICT, CHECK_UNCHECKED, CAUSE_UNASKED},
	{UP(HAS_ADDRESS), PROBED, SUBJECT_CONFLICT, CHECK_GOOD, 0},
	{UP(RIVAL), PROBED, SUBJECT_CONFLICT, CHECK_BAD, CAUSE_FOUND},
	{"{'up': true, 'carrier': false}", ASKED, SUBJECT_CONFLICT, CHECK_UNCHECKED,
		CAUSE_MUTE},
	{UP(", 'bridged': true"), ASKED, SUBJECT_CONFLICT, CHECK_UNCHECKED, CAUSE_LEFT_TO_POD},

	{UP(ROUTER(", 'answers': true")), 0, SUBJECT_ROUTERS, CHECK_UNCHECKED, CAUSE_NOT_READ},
	{UP(ROUTER(", 'answers': true")), ASKED, SUBJECT_ROUTERS, CHECK_GOOD, 0},
	{UP(ROUTER("")), ASKED, SUBJECT_ROUTERS, CHECK_UNCHECKED, CAUSE_UNASKED},
	{UP(ROUTER(", 'answers': false")), ASKED, SUBJECT_ROUTERS, CHECK_UNCHECKED,
		CAUSE_NO_KNOWN_HOP},
	{UP(""), ASKED, SUBJECT_ROUTERS, CHECK_UNCHECKED, CAUSE_NO_KNOWN_HOP},
	{UP(", 'stpBlocked': true"), ASKED, SUBJECT_ROUTERS, CHECK_BAD, CAUSE_FOUND},
};

START_TEST(test_result)
{
	const struct result *r = &results[_i];
	struct judged j = judged_new();
	struct observation seen = {.has_link = true,
		.has_answers = r->how & ASKED,
		.has_probed = (r->how & PROBED) == PROBED,
		.has_tables = r->how & TABLES,
		.missing_tables = r->how & NO_FILTER ? TABLE_BIT(POD_TABLE_FILTER) : 0};
	struct link_checks checks;

	rec_of(&rec_link_findings, r->found, &seen.link);
	checks = judge_link(&j.row, &seen, !(r->how & UNWATCHED));
	ck_assert_msg(checks.of[r->subject].result == r->result &&
			      checks.of[r->subject].cause == r->cause,
		"%s: result %d, cause %d", r->found, (int)checks.of[r->subject].result,
		(int)checks.of[r->subject].cause);
	link_checks_fini(&checks);
	rec_fini(&rec_link_findings, &seen.link);
	judged_fini(&j);
}
END_TEST

/* --- the timing of repairs ---------------------------------------------------------------- */

/* check:   m missing at a look, f free after its probe, t taken by another host, g good, n not repaired, p left to the pod,
 *          c no carrier
 * outcome: the letters that apply of: q probes it, r repairs it, A has the problem, E Event DeviceRepaired, R NetworkRecovered */
struct moment {
	unsigned at_s;
	char check;
	const char *outcome;
	unsigned look_s;
};
#define REPAIRED(at_s) {at_s, 'f', "r", 0}, {at_s, 'g', "E", 0}

static const struct moment timings[][12] = {
	/* a program has ten seconds to take the address over */
	{{1, 'm', "", 11}, {10, 'm', "", 11}, {11, 'm', "q", 0}, REPAIRED(11)},
	{{1, 'm', "", 11}, {5, 'g', "", 0}, {11, 'm', "", 21}},
	{{1, 'm', "", 11}, {11, 'p', "", 0}, {12, 'm', "", 22}},
	/* three times in a row, and then once in a pause */
	{REPAIRED(1), REPAIRED(2), REPAIRED(3), {4, 'f', "A", 1 + PAUSE_S},
		{PAUSE_S, 'f', "A", 1 + PAUSE_S}, {1 + PAUSE_S, 'f', "rA", 0},
		{1 + PAUSE_S, 'g', "E", 0}, {2 + PAUSE_S, 'f', "A", 1 + 2 * PAUSE_S}},
	/* a repair that has done nothing does not count */
	{REPAIRED(1), REPAIRED(2), {3, 'f', "r", 0}, {3, 'n', "", 0}, REPAIRED(4)},
	/* only a good check is a recovery */
	{{1, 't', "A", 1 + PAUSE_S}, {2, 'c', "A", 0}, {3, 'g', "R", 0}},
	{{1, 't', "A", 1 + PAUSE_S}, {3, 'p', "", 0}},
};

static struct link_check check_of(char letter)
{
	char address[] = ADDRESS, mac[] = "02:00:00:00:00:09";
	const struct strlist lost = {(char *[]){address}, 1};
	struct link_check check;

	switch (letter) {
	case 'g': return (struct link_check){.result = CHECK_GOOD};
	case 'n': return (struct link_check){.cause = CAUSE_NOT_REPAIRED};
	case 'c': return (struct link_check){.cause = CAUSE_MUTE};
	default: break;
	}
	check = judge_lost(&lost, letter == 't' ? &(struct strmap_entry){address, mac} : NULL,
		letter == 'p');
	if (letter == 'm')
		check.cause = CAUSE_UNPROBED;
	return check;
}

START_TEST(test_timing)
{
	struct judged j = judged_new();

	for (const struct moment *m = timings[_i]; m->check; m++) {
		struct link_checks checks = {.of[SUBJECT_ADDRESSES] = check_of(m->check)};
		struct consequences c = follow(&j, &checks, m->at_s * UINT64_C(1000));
		cleanup_free char *outcome = xasprintf("%s%s%s%s%s", c.probes_lost ? "q" : "",
			c.repairs[SUBJECT_ADDRESSES] ? "r" : "",
			problem_find(&j.row, PROBLEM_ALTERED) ? "A" : "",
			has_event(&c, EVENT_DEVICE_REPAIRED) ? "E" : "",
			has_event(&c, EVENT_NETWORK_RECOVERED) ? "R" : "");

		ck_assert_msg(str_equal(outcome, m->outcome) &&
				      c.look_ms == m->look_s * UINT64_C(1000),
			"%c at %u s: '%s', look at %u ms", m->check, m->at_s, outcome,
			(unsigned)c.look_ms);
		consequences_fini(&c);
	}
	judged_fini(&j);
}
END_TEST

/* --- any observations --------------------------------------------------------------------- */

static bool chance(unsigned *seed, int percent)
{
	return rand_r(seed) % 100 < percent;
}

static struct rec_bool flag(unsigned *seed, int percent)
{
	return (struct rec_bool){chance(seed, percent), true};
}

/* A dead router stays dead for a while, or no problem would be confirmed. */
static struct observation any_observation(unsigned *seed, bool is_dead)
{
	struct observation seen = {.has_link = true, .has_answers = chance(seed, 85)};
	struct link_findings *f = &seen.link;

	f->is_up = flag(seed, 97);
	f->has_carrier = flag(seed, 88);
	f->is_bridged = flag(seed, 2);
	f->is_stp_blocked = flag(seed, 2);
	strlist_add(&f->addresses, ADDRESS);
	if (!link_can_send(f) || f->is_bridged.v)
		return seen;
	f->is_intercepted = flag(seed, 2);
	f->router = xstrdup("10.0.0.1");
	f->router_answers =
		chance(seed, 92) ? flag(seed, is_dead ? 3 : 97) : (struct rec_bool){};
	f->router_answers_node = flag(seed, 15);
	LIST_ADD(&f->next_hops, (struct next_hop){xstrdup(f->router), {true, true},
					.answers = f->router_answers});
	seen.has_probed = seen.has_answers && chance(seed, 50);
	if (seen.has_probed && chance(seed, 20))
		strmap_set(&f->rivals, ADDRESS, "02:00:00:00:00:09");
	return seen;
}

/* What only `diagnose` has read. */
static void add_diagnosis(unsigned *seed, struct link_findings *to)
{
	for (enum pod_part part = 0; part < PART_MAX; part++)
		if (chance(seed, 50))
			difference_add(&to->differences, part,
				"the interface has the MTU 1500 instead of 1400");
	to->is_node = flag(seed, 50);
	to->route_is_own = flag(seed, 50);
}

static struct consequences take(
	struct judged *j, const struct observation *seen, uint64_t at_ms)
{
	struct link_checks checks;

	if (seen->has_answers)
		routers_remember(&j->row, &seen->link);
	checks = judge_link(&j->row, seen, true);
	return follow(j, &checks, at_ms);
}

static void assert_same_verdict(const struct alloc_row *a, const struct alloc_row *b)
{
	for (enum problem_kind kind = 0; kind < PROBLEM_MAX; kind++)
		ck_assert_msg(str_equal(problem_text(a, kind), problem_text(b, kind)),
			"%s differs", problem_names[kind]);
}

START_TEST(test_any_observations)
{
	struct judged watched = judged_new(), diagnosed = judged_new();
	unsigned seed = (unsigned)_i + 1, n_reports = 0, n_recoveries = 0;
	uint64_t at_ms = 1, silent_ms = 0;
	bool is_dead = false;

	for (int n = 0; n < 2000; n++) {
		struct observation seen = any_observation(&seed, is_dead ^= chance(&seed, 5));
		const struct link_findings *f = &seen.link;
		const bool had_router = router_problem_of(&watched.row),
			   had_conflict = problem_find(&watched.row, PROBLEM_CONFLICT);
		const bool router_answers = seen.has_answers && f->router_answers.v;
		const bool is_free = seen.has_probed && f->rivals.n == 0;
		const bool is_left = seen.has_answers && (!f->is_up.v || f->is_bridged.v);
		const bool was_known = watched.row.routers &&
				       next_hop_must_answer(&watched.row.routers->hops.v[0]);
		struct consequences c = take(&watched, &seen,
					    at_ms += (uint64_t)(rand_r(&seed) % 6000)),
				    of_diagnosis;

		add_diagnosis(&seed, &seen.link);
		of_diagnosis = take(&diagnosed, &seen, at_ms);
		assert_same_verdict(&watched.row, &diagnosed.row);
		ck_assert_uint_eq(c.events.n, of_diagnosis.events.n);

		if (had_router && !router_problem_of(&watched.row))
			ck_assert(
				router_answers || is_left || f->is_intercepted.v || !was_known);
		if (had_conflict && !problem_find(&watched.row, PROBLEM_CONFLICT))
			ck_assert(is_free || is_left);
		if (has_event(&c, EVENT_NETWORK_RECOVERED))
			ck_assert((had_router && router_answers) || (had_conflict && is_free));
		if (router_answers)
			silent_ms = 0;
		else if (!silent_ms)
			silent_ms = at_ms;
		if (!had_router && problem_find(&watched.row, PROBLEM_ROUTER_LOST))
			ck_assert_uint_ge(at_ms - silent_ms, SILENT_MS);
		n_reports += has_event(&c, EVENT_ROUTER_LOST);
		n_recoveries += has_event(&c, EVENT_NETWORK_RECOVERED);
		consequences_fini(&c);
		consequences_fini(&of_diagnosis);
		rec_fini(&rec_link_findings, &seen.link);
	}
	ck_assert(n_reports > 0 && n_recoveries > 0);
	judged_fini(&watched);
	judged_fini(&diagnosed);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("judge");
	TCase *tcase = tcase_create("judge");

	tcase_add_loop_test(tcase, test_result, 0, ARRAY_SIZE(results));
	tcase_add_loop_test(tcase, test_timing, 0, ARRAY_SIZE(timings));
	tcase_add_loop_test(tcase, test_any_observations, 0, 10);
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
