/* SPDX-License-Identifier: Apache-2.0 */
/* What operatord decides when nodes report running pods that are cut off. */
#include <check.h>
#include <inttypes.h>

#include "common/base/siphash.h"
#include "common/base/util.h"
#include "common/record/json_member.h"
#include "operatord/status/rollout.h"
#include "operatord/status/status.h"
#include "tests/unit/unit.h"

#define NOW      UINT64_C(1000000)
#define DEADLINE 1000
#define PASSES   4

#define LAN(fields) "{\"networks\":[{" fields ",\"name\":\"lan\"},{\"name\":\"storage\"}]}"
#define OLD         LAN("\"gateway\":\"192.0.2.1\"")
#define MISTYPED    LAN("\"gateway\":\"192.0.2.254\"")
#define OTHER_MTU   LAN("\"gateway\":\"192.0.2.1\",\"mtu\":1400")

static const struct node_state {
	char letter;
	bool has_change;
	const char *reason;  /* of the condition Applied; NULL: it is True */
	const char *cut_off; /* the network in its lack */
	const char *pods;    /* their number; NULL: 2 */
	bool is_down, is_overdue, is_stale, is_silent;
} states[] = {
	{.letter = 'a', .has_change = true},
	{.letter = 'i', .has_change = true, .reason = REASON_INSPECTING},
	{.letter = 'c', .has_change = true, .reason = REASON_CUT_OFF, .cut_off = "lan"},
	{.letter = 'd', .has_change = true, .reason = REASON_DEGRADED, .cut_off = "lan"},
	{.letter = 's', .has_change = true, .reason = REASON_CUT_OFF, .cut_off = "storage"},
	/* the CRD drops the lacks */
	{.letter = 'n', .has_change = true, .reason = REASON_CUT_OFF},
	{.letter = 'o'},
	{.letter = 'I', .reason = REASON_INSPECTING},
	{.letter = 'L', .reason = REASON_INSPECTING, .is_overdue = true},
	{.letter = 'C', .reason = REASON_CUT_OFF, .cut_off = "lan"},
	{.letter = 'H', .reason = REASON_CUT_OFF, .cut_off = "lan", .pods = "1"},
	{.letter = 'S', .is_stale = true},
	{.letter = 'M', .is_stale = true, .is_silent = true},
	{.letter = 'u', .has_change = true, .is_down = true},
	{.letter = 'U', .reason = REASON_INSPECTING, .is_down = true},
};

enum twist {
	PLAIN,
	NO_LAST_GOOD,
	PROVEN,
	ACCEPTED,
	OTHER_ACCEPTED,
	NOT_STORED,
	HARMLESS,         /* the change is OTHER_MTU */
	STORED_TRIAL,     /* release 0.7.0 has stopped for n0, and awaits its return */
	HARMLESS_ON_TRIAL /* both */
};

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
	{"aco aoo", PLAIN, "R..", "Stopped", "is undone"},
	{"aco aoo ooo", PLAIN, "...", "Stopped", "node n1"},
	{"c o", PLAIN, ".", "Stopped", ANNOTATION_ACCEPT "=c"},
	/* the number of pods decides nothing */
	{"aco aHo", PLAIN, "R..", "Stopped", "is undone"},
	{"aco aCo", PLAIN, "R..", "Stopped", "is undone"},
	{"co ao", PLAIN, "R.", "InProgress", "is returning"},
	/* the change has not touched the next hops of that network */
	{"co", HARMLESS, ".R", "InProgress", ""},
	{"no", HARMLESS, ".R", "InProgress", ""},
	{"cc", HARMLESS, "..", "Complete", ""},
	{"so", PLAIN, ".R", "InProgress", ""},
	{"sc", PLAIN, ".R", "InProgress", "node n1"},
	/* one node at a time: first those with pods that are cut off, then those with other trouble */
	{"aicc", PLAIN, "..R.", "InProgress", "node n2"},
	{"aicc aiIc", PLAIN, "....", "InProgress", "node n2"},
	{"aicc aioc", PLAIN, "...R", "Stopped", "node n2"},
	{"aicc aioo", PLAIN, ".R..", "Stopped", "node n2"},
	{"aac aao", PLAIN, "R..", "Stopped", "node n2"},
	{"aac aao Sao", PLAIN, "...", "Stopped", "node n2"},
	/* nodes that are down or silent hold up no other node */
	{"uuc", PLAIN, "RRR", "InProgress", "node n2"},
	{"aac aao Mao", PLAIN, ".R.", "Stopped", "node n2"},
	{"aac aao Lao", PLAIN, ".R.", "Stopped", "node n2"},
	{"aac aao Uao", PLAIN, ".R.", "Stopped", "node n2"},
	/* the node does not report on its return */
	{"aco aMo", PLAIN, "R..", "Stopped", "is undone"},
	{"aco aUo", PLAIN, "R..", "Stopped", "is undone"},
	{"aco aLo", PLAIN, "R..", "Stopped", "is undone"},
	{"Io", STORED_TRIAL, "..", "InProgress", "is returning"},
	{"oa", STORED_TRIAL, ".R", "Stopped", "is undone"},
	{"oa", HARMLESS_ON_TRIAL, "R.", "InProgress", ""},
	{"coo", NO_LAST_GOOD, "...", "Stopped", "keeps the change"},
	{"co ao", NO_LAST_GOOD, ".R", "InProgress", ""},
	{"ca", PROVEN, "..", "Complete", ""},
	{"co oo oo", ACCEPTED, "R.", "InProgress", ""},
	{"co oo co", ACCEPTED, ".R", "InProgress", ""},
	{"co oo oo", OTHER_ACCEPTED, "..", "Stopped", "is undone"},
};

static const char *change_of(enum twist twist)
{
	return twist == HARMLESS || twist == HARMLESS_ON_TRIAL ? OTHER_MTU : MISTYPED;
}

static json_t *applied_condition(const struct node_state *n)
{
	json_t *lacks = n->cut_off ? json_pack("[{ss ss ss}]", "code", LACK_CUT_OFF, "entry",
					     n->cut_off, "subject", n->pods ? n->pods : "2")
				   : NULL;

	return json_pack("{ss ss ss* ss so*}", "type", "Applied", "status",
		n->reason ? "False" : "True", "reason", n->reason, "message", "network lan",
		CONDITION_LACKS, lacks);
}

static void add_node(struct world *w, const char *name, char letter, enum twist twist)
{
	const struct node_state *n = states;
	json_auto_t *node = NULL, *object = NULL;

	while (n->letter != letter)
		n++;
	node = json_pack("{s{ss} s{s[{ss ss}]}}", "metadata", "name", name, "status",
		"conditions", "type", "Ready", "status", n->is_down ? "Unknown" : "True");
	object = json_pack("{s{ss ss s[{ss}] ss si s{ss}} so s{si s[{ss ss} o]}}", "metadata",
		"name", name, "uid", name, "managedFields", "manager", OPERATOR_FIELD_MANAGER,
		"resourceVersion", "7", "generation", 3, "annotations", ANNOTATION_SOURCE,
		n->has_change ? "all/2" : "all/1", "spec",
		json_loads(n->has_change ? change_of(twist) : OLD, 0, NULL), "status",
		"observedGeneration", n->is_stale ? 2 : 3, "conditions", "type", "Accepted",
		"status", "True", applied_condition(n));
	(void)world_event(w, SOURCE_NODES, KUBE_ADDED, node);
	(void)world_event(w, SOURCE_OBJECTS, KUBE_ADDED, object);
	world_row(w, name)->since_ms = NOW - (n->is_overdue ? 2 * DEADLINE : 1);
	if (n->is_silent)
		world_row(w, name)->unanswered_ms = 0;
}

static json_t *stored_trial(enum twist twist)
{
	const char *spec = change_of(twist);
	cleanup_free char *hash = xasprintf("%016" PRIx64, siphash_stable(spec, strlen(spec)));

	if (twist != STORED_TRIAL && twist != HARMLESS_ON_TRIAL)
		return NULL;
	return json_pack("{ss ss ss ss si}", "node", "n0", "message",
		"running pods are cut off", "attempt", hash, "variant", hash, "podsCutOff", 2);
}

static json_t *make_config(enum twist twist)
{
	json_t *last_good = twist == NO_LAST_GOOD
				    ? NULL
				    : json_pack("{si ss}", "generation", 1, SAVED_SPEC,
					      twist == PROVEN ? MISTYPED : OLD);

	return json_pack("{s{ss ss ss si s{}} s{so} s{so* so*}}", "metadata", "name", "all",
		"uid", "u", "resourceVersion", "1", "generation", 2, "annotations", "spec",
		"spec", json_loads(change_of(twist), 0, NULL), "status", STATUS_LAST_GOOD,
		last_good, "stopped", stored_trial(twist));
}

/* Returns the status. No NodeConfig is written. */
static json_t *run_operator(
	struct world *w, json_t *config, const char *nodes, enum twist twist)
{
	const struct rollout_limits limits = {.max_busy = 1, .deadline_ms = DEADLINE};

	for (size_t i = 0; nodes[i]; i++) {
		cleanup_free char *name = xasprintf("n%zu", i);

		add_node(w, name, nodes[i], twist);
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
		struct world w = {};

		json_decref(status);
		status = run_operator(&w, config, nodes, c->twist);
		for (const struct row *row = w.rows; row && !rest; row = row->hh.next)
			buf_printf(&steps, "%c", letters[row->step]);
		if (c->twist == ACCEPTED || c->twist == OTHER_ACCEPTED)
			(void)json_object_set_new(annotations, ANNOTATION_ACCEPT,
				json_string(c->twist == ACCEPTED
						    ? w.configs->own.v[1]->change_id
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
