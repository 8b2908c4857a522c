/* SPDX-License-Identifier: Apache-2.0 */
/* What operatord decides when nodes report running pods that are cut off. */
#include <check.h>

#include "common/base/util.h"
#include "common/record/json_member.h"
#include "operatord/status/rollout.h"
#include "operatord/status/status.h"
#include "operatord/world/fallback.h"
#include "tests/unit/unit.h"

#define NOW      UINT64_C(1000000)
#define DEADLINE 1000
#define PASSES   4

enum { OLD = 1, NEW_SPEC = 2 };

static const struct node_state {
	char letter;
	int spec;
	const char *reason; /* of the condition Applied; NULL: it is True */
	const char *cut_off, *excused;
	bool is_down, is_overdue;
} states[] = {
	{.letter = 'o', .spec = OLD},
	{.letter = 'a', .spec = NEW_SPEC},
	{.letter = 'i', .spec = NEW_SPEC, .reason = REASON_INSPECTING},
	{.letter = 'c', .spec = NEW_SPEC, .reason = REASON_CUT_OFF, .cut_off = "2"},
	{.letter = 'd', .spec = NEW_SPEC, .reason = REASON_DEGRADED, .cut_off = "2"},
	{.letter = 'n',
		.spec = NEW_SPEC,
		.reason = REASON_CUT_OFF}, /* the CRD drops the lacks */
	{.letter = 'e',
		.spec = NEW_SPEC,
		.reason = REASON_CUT_OFF,
		.cut_off = "2",
		.excused = "2"},
	{.letter = 'm',
		.spec = NEW_SPEC,
		.reason = REASON_CUT_OFF,
		.cut_off = "3",
		.excused = "2"},
	{.letter = 'r', .spec = NEW_SPEC, .excused = "2"},
	{.letter = 'I', .spec = OLD, .reason = REASON_INSPECTING},
	{.letter = 'L', .spec = OLD, .reason = REASON_INSPECTING, .is_overdue = true},
	{.letter = 'C', .spec = OLD, .reason = REASON_CUT_OFF, .cut_off = "2"},
	{.letter = 'E', .spec = OLD, .reason = REASON_CUT_OFF, .cut_off = "2", .excused = "2"},
	{.letter = 'H', .spec = OLD, .reason = REASON_CUT_OFF, .cut_off = "1"},
	{.letter = 'U', .spec = OLD, .reason = REASON_INSPECTING, .is_down = true},
};

enum twist { PLAIN, NO_LAST_GOOD, PROVEN, ACCEPTED, OTHER_ACCEPTED, NOT_STORED };

/* Each word of history is the nodes as a new operator finds them. It has only the status that the previous one wrote.
 * The steps are those of the last operator: R replaces the spec, and A writes only annotations. */
static const struct cut_off_case {
	const char *history;
	enum twist twist;
	const char *steps, *reason, *text;
} cases[] = {
	{"ioo", PLAIN, "...", "InProgress", "is applying"},
	{"coo", PLAIN, "R..", "InProgress", "is returning"},
	{"coo", NOT_STORED, "...", "InProgress", "is returning"},
	{"doo", PLAIN, "R..", "InProgress", "is returning"},
	{"noo", PLAIN, "R..", "InProgress", "is returning"},
	{"c", PLAIN, "R", "InProgress", "is returning"},
	{"cca", PLAIN, "RR.", "InProgress", "node n0"},
	{"aco aIo", PLAIN, "...", "InProgress", "is returning"},
	/* the return cures all pods, or some */
	{"aco aoo", PLAIN, "R..", "Stopped", "not even its filters"},
	{"aco aoo ooo", PLAIN, "...", "Stopped", "node n1"},
	{"c o", PLAIN, ".", "Stopped", ANNOTATION_ACCEPT "=c"},
	{"aco aHo", PLAIN, "RA.", "Stopped", "No part of the change"},
	/* the node does not say */
	{"aco aUo", PLAIN, "R..", "Stopped", "No part of the change"},
	{"aco aLo", PLAIN, "R..", "Stopped", "No part of the change"},
	/* the return cures none */
	{"aco aCo", PLAIN, ".A.", "InProgress", "is returning"},
	{"aco aCo aEo", PLAIN, ".R.", "InProgress", ""},
	{"aco aCo aEo aeo", PLAIN, "..R", "InProgress", ""},
	{"aco aeo", PLAIN, "..R", "InProgress", ""},
	{"aee", PLAIN, "...", "Complete", ""},
	{"ec", PLAIN, ".R", "InProgress", "node n1"},
	{"mo", PLAIN, "R.", "InProgress", "is returning"},
	{"ro", PLAIN, "AR", "InProgress", ""},
	/* the pods recover before the return */
	{"co ao", PLAIN, ".R", "InProgress", ""},
	{"coo", NO_LAST_GOOD, "...", "Stopped", "keeps the change"},
	{"ca", PROVEN, "A.", "Complete", ""},
	{"co oo oo", ACCEPTED, "R.", "InProgress", ""},
	{"co oo co", ACCEPTED, ".R", "InProgress", ""},
	{"co oo oo", OTHER_ACCEPTED, "..", "Stopped", "No part of the change"},
};

static json_t *applied_condition(const struct node_state *n)
{
	json_t *lacks =
		n->cut_off ? json_pack("[{ss ss}]", "code", LACK_CUT_OFF, "subject", n->cut_off)
			   : NULL;

	return json_pack("{ss ss ss* ss so*}", "type", "Applied", "status",
		n->reason ? "False" : "True", "reason", n->reason, "message", "network lan",
		CONDITION_LACKS, lacks);
}

static void add_node(struct world *w, const char *name, char letter)
{
	const struct node_state *n = states;
	json_auto_t *node = NULL, *object = NULL;

	while (n->letter != letter)
		n++;
	node = json_pack("{s{ss} s{s[{ss ss}]}}", "metadata", "name", name, "status",
		"conditions", "type", "Ready", "status", n->is_down ? "Unknown" : "True");
	object = json_pack("{s{ss ss s[{ss}] ss si s{ss*}} s{si} s{si s[{ss ss} o]}}",
		"metadata", "name", name, "uid", name, "managedFields", "manager",
		OPERATOR_FIELD_MANAGER, "resourceVersion", "7", "generation", 3, "annotations",
		ANNOTATION_EXCUSED, n->excused, "spec", "version", n->spec, "status",
		"observedGeneration", 3, "conditions", "type", "Accepted", "status", "True",
		applied_condition(n));
	(void)world_event(w, SOURCE_NODES, KUBE_ADDED, node);
	(void)world_event(w, SOURCE_OBJECTS, KUBE_ADDED, object);
	world_row(w, name)->since_ms = NOW - (n->is_overdue ? 2 * DEADLINE : 1);
}

static json_t *make_config(enum twist twist)
{
	json_t *last_good =
		twist == NO_LAST_GOOD
			? NULL
			: json_pack("{si ss}", "generation", 1, SAVED_SPEC,
				  twist == PROVEN ? "{\"version\":2}" : "{\"version\":1}");

	return json_pack("{s{ss ss ss si s{}} s{s{si}} s{so*}}", "metadata", "name", "all",
		"uid", "u", "resourceVersion", "1", "generation", 2, "annotations", "spec",
		"spec", "version", NEW_SPEC, "status", STATUS_LAST_GOOD, last_good);
}

/* Returns the status. No NodeConfig is written. */
static json_t *run_operator(
	struct world *w, json_t *config, const char *nodes, enum twist twist)
{
	const struct rollout_limits limits = {.max_busy = 1, .deadline_ms = DEADLINE};

	for (size_t i = 0; nodes[i]; i++) {
		cleanup_free char *name = xasprintf("n%zu", i);

		add_node(w, name, nodes[i]);
	}
	for (int pass = 0; pass < PASSES; pass++) {
		(void)world_event(w, SOURCE_CONFIGS, KUBE_ADDED, config);
		(void)world_plan(w);
		(void)rollout_decide(w, &limits, NOW);
		if (twist != NOT_STORED)
			(void)json_object_set_new(
				config, "status", status_make(w, w->configs, 0));
	}
	return status_make(w, w->configs, 0);
}

START_TEST(test_decision)
{
	static const char letters[] = {[STEP_NONE] = '.',
		[STEP_CREATE] = 'C',
		[STEP_REPLACE] = 'R',
		[STEP_DELETE] = 'D',
		[STEP_WITHDRAW] = 'W',
		[STEP_ADDRESSES] = 'A'};
	const struct cut_off_case *c = &cases[_i];
	json_auto_t *config = make_config(c->twist), *status = NULL;
	json_t *annotations =
		json_object_get(json_object_get(config, "metadata"), "annotations");
	cleanup_free char *history = xstrdup(c->history);
	cleanup_buf struct buf steps = BUF_INIT;
	const json_t *rollout;
	char *rest = history;

	for (const char *nodes; (nodes = strsep(&rest, " "));) {
		struct world w = {0};

		json_decref(status);
		status = run_operator(&w, config, nodes, c->twist);
		for (const struct row *row = w.rows; row && !rest; row = row->hh.next)
			buf_printf(&steps, "%c", letters[row->step]);
		if (c->twist == ACCEPTED || c->twist == OTHER_ACCEPTED)
			(void)json_object_set_new(annotations, ANNOTATION_ACCEPT,
				json_string(c->twist == ACCEPTED ? w.configs->change_id
								 : "c00000000"));
		world_fini(&w);
	}
	rollout = find_condition(status, CONDITION_ROLLOUT);
	ck_assert_msg(str_equal(steps.data, c->steps) &&
			      str_equal(text_at(rollout, "reason"), c->reason) &&
			      strstr(text_at(rollout, "message"), c->text),
		"%s: %s, %s: %s", c->history, steps.data, text_at(rollout, "reason"),
		text_at(rollout, "message"));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("cut_off");
	TCase *tests = tcase_create("cut_off");

	tcase_add_loop_test(tests, test_decision, 0, ARRAY_SIZE(cases));
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
