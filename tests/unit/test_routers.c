/* SPDX-License-Identifier: Apache-2.0 */
/* When the silence of a router or gateway is a fault. */
#include "statd/upkeep/routers.h"

#include "statd/observer/judge.h"
#include "tests/unit/records.h"
#include "tests/unit/unit.h"

#define ROUND_MS 4000

#define HOP(address, is_router, answers)                                                       \
	"{'address': '" address "', 'router': " #is_router ", 'answers': " #answers "}"
#define LINK(hops, more) "{'up': true, 'carrier': true, 'nextHops': [" hops "]" more "}"

#define ANSWERS  LINK(HOP("10.0.0.1", true, true), "")
#define SILENT   LINK(HOP("10.0.0.1", true, false), "")
#define MISTYPED LINK(HOP("10.0.0.254", true, false), "")
#define ONLY_NODE                                                                              \
	LINK(HOP("10.0.0.1", true, false),                                                     \
		", 'router': '10.0.0.1', 'routerAnswers': false, 'routerAnswersNode': true")
#define WITH(hop)   LINK(HOP("10.0.0.1", true, true) ", " hop, "")
#define NO_CARRIER  "{'up': true, 'carrier': false}"
#define BRIDGED     "{'up': true, 'carrier': true, 'bridged': true}"
#define INTERCEPTED LINK(HOP("10.0.0.1", true, false), ", 'intercepted': true")
#define NEW_POD     "a new pod"
#define RESTART     "a restart of statd"
#define CHANGE      "a change"
#define GATEWAY     "the network's gateway becomes 10.0.0.254"
#define OLD_IS_DEAD "10.0.0.1 no longer answers"
#define OTHERS_HEAR "other pods hear 10.0.0.254"
#define UNASKED     LINK("{'address': '10.0.0.1', 'router': true}", "")
#define CURED       LINK(HOP("10.0.0.254", true, true), "")
#define FOUR(step)  step, step, step, step

/* verdicts has a letter for each inspection: . nothing, ? not confirmed yet, L router-lost, S router-silent,
 * C one of these two, for which the network's gateway is blamed */
static const struct story {
	const char *name, *steps[14], *verdicts, *last_message;
	bool is_unwatched;
	uint64_t round_ms; /* 0: ROUND_MS */
} stories[] = {
	{.name = "never answered", .steps = {FOUR(SILENT), SILENT}, .verdicts = "....."},
	{.name = "dies and returns",
		.steps = {ANSWERS, FOUR(SILENT), SILENT, ANSWERS},
		.verdicts = ".???LL."},
	{.name = "short gaps",
		.steps = {ANSWERS, SILENT, SILENT, SILENT, ANSWERS, SILENT, SILENT, ANSWERS},
		.verdicts = ".???.??."},
	{.name = "without the watch",
		.steps = {ANSWERS, FOUR(SILENT), ONLY_NODE},
		.verdicts = ".....S",
		.is_unwatched = true},
	{.name = "answers only the node from the start", .steps = {ONLY_NODE}, .verdicts = "S"},
	{.name = "answers only the node later",
		.steps = {ANSWERS, FOUR(ONLY_NODE)},
		.verdicts = ".???S",
		.last_message = "answers the node, but not the pod"},
	{.name = "returns during an inspection",
		.steps = {ANSWERS, FOUR(SILENT), ONLY_NODE, ANSWERS},
		.verdicts = ".???LL."},
	{.name = "mistyped",
		.steps = {ANSWERS, FOUR(MISTYPED)},
		.verdicts = ".???L",
		.last_message =
			"new router 10.0.0.254 does not answer, but the previous one, 10.0.0.1, did"},
	{.name = "taken back while the router is dead",
		.steps = {ANSWERS, FOUR(MISTYPED), SILENT},
		.verdicts = ".???LL",
		.last_message = "the router 10.0.0.1 has stopped answering"},
	{.name = "one silent router for another",
		.steps = {SILENT, FOUR(MISTYPED)},
		.verdicts = "....."},
	{.name = "mistyped, and a route keeps the old one",
		.steps = {ANSWERS, FOUR(LINK(HOP("10.0.0.254", true, false) ", " HOP(
						     "10.0.0.1", false, true),
					   ""))},
		.verdicts = ".???L"},
	{.name = "a new route to a host that is not there yet",
		.steps = {ANSWERS, FOUR(WITH(HOP("10.0.0.7", false, false)))},
		.verdicts = "....."},
	{.name = "mistyped next hop",
		.steps = {WITH(HOP("10.0.0.7", false, true)),
			FOUR(WITH(HOP("10.0.0.8", false, false)))},
		.verdicts = ".???L",
		.last_message = "new gateway 10.0.0.8"},
	{.name = "a silent router of the other family",
		.steps = {ANSWERS, FOUR(LINK(HOP("fd00::1", true, false), ""))},
		.verdicts = "....."},
	{.name = "the gateway is removed",
		.steps = {ANSWERS, FOUR(SILENT), LINK("", "")},
		.verdicts = ".???L."},
	{.name = "remembered without a carrier",
		.steps = {ANSWERS, NO_CARRIER, FOUR(SILENT)},
		.verdicts = "..???L"},
	{.name = "a pulled cable ends no report",
		.steps = {ANSWERS, FOUR(SILENT), NO_CARRIER, UNASKED, SILENT, ANSWERS},
		.verdicts = ".???LLLL."},
	{.name = "many questions within the time of a failover",
		.steps = {ANSWERS, FOUR(SILENT), FOUR(SILENT), SILENT, SILENT, SILENT},
		.verdicts = ".??????????L",
		.round_ms = 1000},
	{.name = "few questions in a long time",
		.steps = {ANSWERS, FOUR(SILENT)},
		.verdicts = ".???L",
		.round_ms = 60000},
	{.name = "handed to a guest", .steps = {ANSWERS, FOUR(BRIDGED)}, .verdicts = "....."},
	{.name = "taken by a program",
		.steps = {ANSWERS, FOUR(INTERCEPTED)},
		.verdicts = "....."},
	{.name = "a new pod on a dead network",
		.steps = {ANSWERS, FOUR(SILENT), NEW_POD, FOUR(SILENT)},
		.verdicts = ".???L???L"},
	{.name = "dies between two pods",
		.steps = {ANSWERS, NEW_POD, FOUR(SILENT)},
		.verdicts = ".???L"},
	{.name = "a new pod with a router that no pod has heard",
		.steps = {ANSWERS, NEW_POD, FOUR(MISTYPED)},
		.verdicts = "....."},
	{.name = "a new pod with a mistyped router",
		.steps = {ANSWERS, FOUR(MISTYPED), NEW_POD, FOUR(MISTYPED)},
		.verdicts = ".???L???L",
		.last_message = "but the previous one, 10.0.0.1, did"},
	{.name = "a new route to a host that has answered an earlier pod",
		.steps = {WITH(HOP("10.0.0.7", false, true)), NEW_POD, ANSWERS, CHANGE,
			WITH(HOP("10.0.0.7", false, false)),
			FOUR(WITH(HOP("10.0.0.7", false, false)))},
		.verdicts = "...???L"},
	{.name = "a restart",
		.steps = {ANSWERS, FOUR(SILENT), RESTART, SILENT},
		.verdicts = ".???LL"},
	{.name = "a router that cannot be asked",
		.steps = {ANSWERS, FOUR(UNASKED), UNASKED},
		.verdicts = "......"},
	{.name = "a mistyped gateway, until it answers",
		.steps = {ANSWERS, GATEWAY, CHANGE, FOUR(MISTYPED), RESTART, MISTYPED, CURED},
		.verdicts = ".???CC."},
	{.name = "a mistyped gateway while the old router is dead, too",
		.steps = {ANSWERS, GATEWAY, CHANGE, OLD_IS_DEAD, FOUR(MISTYPED)},
		.verdicts = ".???L"},
	{.name = "a new gateway that other pods hear",
		.steps = {ANSWERS, GATEWAY, CHANGE, OTHERS_HEAR, FOUR(MISTYPED)},
		.verdicts = ".???L"},
	{.name = "a silent gateway that the network has not chosen",
		.steps = {ANSWERS, CHANGE, FOUR(MISTYPED)},
		.verdicts = ".???L"},
	{.name = "a router that dies during a change",
		.steps = {ANSWERS, CHANGE, FOUR(SILENT)},
		.verdicts = ".???L"},
	{.name = "the pod ends during the inspection of a mistyped gateway",
		.steps = {ANSWERS, GATEWAY, CHANGE, MISTYPED, NEW_POD, FOUR(MISTYPED)},
		.verdicts = ".????C"},
	{.name = "the pod ends before the gateway is mistyped",
		.steps = {ANSWERS, NEW_POD, GATEWAY, FOUR(MISTYPED)},
		.verdicts = ".???C",
		.last_message = "but the previous one, 10.0.0.1, did"},
	{.name = "cut off by a change that resets the adapter",
		.steps = {ANSWERS, GATEWAY, CHANGE, NO_CARRIER, FOUR(MISTYPED)},
		.verdicts = ".????C"},
	{.name = "a change while the cable is out",
		.steps = {ANSWERS, CHANGE, FOUR(NO_CARRIER), FOUR(SILENT)},
		.verdicts = ".???.???L"},
	{.name = "cut off before a change",
		.steps = {ANSWERS, FOUR(SILENT), CHANGE, MISTYPED},
		.verdicts = ".???LL"},
	{.name = "dies after a harmless change",
		.steps = {ANSWERS, CHANGE, ANSWERS, FOUR(SILENT)},
		.verdicts = "..???L"},
};

/* What has happened to the network so far. */
struct scene {
	bool has_gateway, is_old_dead, do_others_hear;
};

static void set_gateway(struct alloc_row *row, const struct scene *scene)
{
	if (scene->has_gateway)
		strlist_add_once(&config_learnt(row->config)->routers, "10.0.0.254");
}

static struct alloc_row new_row(void)
{
	struct alloc_row row = {.state = {STATE_ATTACHED, true},
		.logical_pool = xstrdup("lan"),
		.config = xcalloc(1, sizeof(struct device_config)),
		.prepared = xcalloc(1, sizeof(struct device))};

	strlist_add(&row.addresses, "10.0.0.20/24");
	return row;
}

static bool is_blamed(const struct alloc_row *row, struct link_findings *found,
	const struct scene *scene, struct known_routers *known)
{
	cleanup_strlist struct strlist heard = {};

	if (scene->do_others_hear)
		strlist_add(&heard, "10.0.0.254");
	LIST_ADD(&found->next_hops, (struct next_hop){.address = xstrdup("10.0.0.1"),
					    .answers = {!scene->is_old_dead, true}});
	(void)routers_blame(row, &found->next_hops, &heard, known);
	LIST_FOR_EACH (const struct known_router, entry, &known->entries)
		if (entry->is_mistake.v)
			return true;
	return false;
}

static char inspect(struct alloc_row *row, const char *findings, const struct story *story,
	struct link_history *history, struct known_routers *known, const struct scene *scene)
{
	static uint64_t now = 1;
	struct observation seen = {.has_link = true, .has_answers = true};
	struct link_checks checks;
	struct consequences c;
	char letter;

	now += story->round_ms ? story->round_ms : ROUND_MS;
	rec_of(&rec_link_findings, findings, &seen.link);
	set_gateway(row, scene);
	routers_remember(row, &seen.link);
	routers_recall(row, &seen.link, known);
	checks = judge_link(row, &seen, !story->is_unwatched);
	c = problems_follow(row, history, &checks, (struct judge_clock){now, now, 90000});
	(void)routers_make_known(row, &seen.link, known);
	if (!c.is_pending && is_blamed(row, &seen.link, scene, known))
		letter = 'C';
	else if (router_problem_of(row))
		letter = problem_find(row, PROBLEM_ROUTER_LOST) ? 'L' : 'S';
	else
		letter = c.is_pending ? '?' : '.';
	consequences_fini(&c);
	link_checks_fini(&checks);
	rec_fini(&rec_link_findings, &seen.link);
	return letter;
}

START_TEST(test_story)
{
	const struct story *story = &stories[_i];
	char verdicts[ARRAY_SIZE(story->steps) + 1] = "";
	struct alloc_row row = new_row();
	struct link_history history = {};
	struct known_routers known = {};
	struct scene scene = {};

	for (const char *const *step = story->steps; *step; step++) {
		if (**step == '{') {
			verdicts[strlen(verdicts)] =
				inspect(&row, *step, story, &history, &known, &scene);
			continue;
		}
		history.silence = (struct silence){};
		if (str_equal(*step, NEW_POD)) {
			rec_fini(&rec_alloc_row, &row);
			row = new_row();
		} else if (str_equal(*step, CHANGE)) {
			char path[] = CHANGE_ROUTER;

			row.change = &(struct link_change){.paths = {(char *[]){path}, 1}};
			routers_see_change(&row);
			row.change = NULL;
			ck_assert(routers_await_verdict(&row));
		} else if (!str_equal(*step, RESTART)) {
			scene.has_gateway |= str_equal(*step, GATEWAY);
			scene.is_old_dead |= str_equal(*step, OLD_IS_DEAD);
			scene.do_others_hear |= str_equal(*step, OTHERS_HEAR);
		} else {
			known_routers_fini(&known);
		}
	}
	ck_assert_msg(str_equal(verdicts, story->verdicts), "%s: %s", story->name, verdicts);
	if (story->last_message)
		ck_assert_ptr_nonnull(strstr(row.problems.v[0].message, story->last_message));
	rec_fini(&rec_alloc_row, &row);
	known_routers_fini(&known);
}
END_TEST

START_TEST(test_one_pool_cannot_fill_the_list)
{
	cleanup_known_routers struct known_routers known = {};
	char tenant[] = "tenant", lan[] = "lan", address[] = "10.0.0.1";
	struct known_router entry = {.pool = tenant, .address = address};

	for (int64_t vlan = 1; vlan <= MAX_KNOWN_ROUTERS; vlan++) {
		entry.vlan = (struct rec_int){vlan, true};
		ck_assert(known_routers_set(&known, &entry) == (vlan <= MAX_POOL_ROUTERS));
	}
	entry.pool = lan;
	ck_assert(known_routers_set(&known, &entry) && !known_routers_set(&known, &entry));
	entry = (struct known_router){
		.pool = tenant, .address = address, .is_router = {true, true}};
	ck_assert(known_routers_set(&known, &entry) && known_routers_find(&known, &entry));
	ck_assert_uint_eq(known.entries.n, MAX_POOL_ROUTERS + 1);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("routers");
	TCase *tcase = tcase_create("routers");

	tcase_add_loop_test(tcase, test_story, 0, ARRAY_SIZE(stories));
	tcase_add_test(tcase, test_one_pool_cannot_fill_the_list);
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
