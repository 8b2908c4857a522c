/* SPDX-License-Identifier: Apache-2.0 */
/* Which NodeConfigs operatord writes now, for nodes in all states. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "operatord/status/rollout.h"
#include "operatord/status/status.h"
#include "tests/unit/unit.h"

#define NOW      UINT64_C(1000000)
#define DEADLINE 1000
#define SILENCE  100

/* One letter for each node:
 *	-  has no NodeConfig          o O  has the old spec, applied or refused
 *	a  runs the new spec          p P  has it, but does not run it yet; P for too long
 *	r  refuses it                 s S  has it, and never reported; S for long
 *	d  had it, but somebody       x    is no node: only a NodeConfig
 *	   changed the NodeConfig     w    is being written
 *	u U  is not Ready, with the old spec; U with the new one, which it has not run for too long
 *	e  runs the new spec, and has had no addresses for long
 * and for each step: C, R, D, or . for none. */
static const struct row_case {
	const char *nodes, *max, *steps, *reason;
} cases[] = {
	{"", "1", "", "Complete"},
	{"---", "1", "CCC", "InProgress"},
	{"aaa", "1", "...", "Complete"},
	{"oooo", "2", "RR..", "InProgress"},
	{"oooo", "10%", "R...", "InProgress"},
	{"oooo", "50%", "RR..", "InProgress"},
	{"oooo", "100%", "RRRR", "InProgress"},
	{"aooo", "1", ".R..", "InProgress"},
	{"pooo", "1", "....", "InProgress"},
	{"pooo", "2", ".R..", "InProgress"},
	{"wooo", "1", "....", "InProgress"},
	{"pP", "1", "..", "Stopped"},
	{"Pooo", "3", "....", "Stopped"},
	{"rooo", "3", "....", "Stopped"},
	{"ro-o", "3", "..C.", "Stopped"}, /* a new node has nothing to lose */
	{"rd", "1", ".R", "Stopped"},     /* nor does a repair bring anything new */
	{"sooo", "1", "....", "InProgress"},
	{"Sooo", "1", ".R..", "InProgress"},
	{"SSS", "1", "...", "Complete"},
	{"oooO", "1", "...R", "InProgress"}, /* the one with trouble first */
	{"axa", "1", ".D.", "Complete"},
	{"uoo", "1", ".R.", "InProgress"}, /* a node that is down takes no budget, and waits for one that runs the spec */
	{"uao", "1", "R.R", "InProgress"},
	{"Uoo", "1", ".R.", "InProgress"},
	{"Ua", "1", "..", "Complete"},
	{"uu", "1", "RR", "InProgress"},
	{"uar", "3", "...", "Stopped"},
	{"eo", "1", ".R", "InProgress"},
};

static struct row *find(const struct world *w, const char *name)
{
	struct row *row;

	HASH_FIND_STR(w->rows, name, row);
	ck_assert_ptr_nonnull(row);
	return row;
}

static json_t *status_of(char state)
{
	const char *accepted = strchr("rO", state) ? "False" : "True";
	const char *applied = strchr("rOpPUe", state) ? "False" : "True";

	if (strchr("sS", state))
		return json_object();
	return json_pack("{si s[{ss ss ss ss} {ss ss ss ss}]}", "observedGeneration", 3, "conditions", "type",
		"Accepted", "status", accepted, "reason", "Invalid", "message", "bad pool", "type", "Applied",
		"status", applied, "reason", state == 'e' ? REASON_NO_ADDRESSES : "Restarting", "message", "");
}

static void add_object(struct world *w, const char *name, char state)
{
	const bool is_new = strchr("apPrsSUe", state) != NULL;
	json_t *object = json_pack("{s{ss ss s[{ss}] ss si} s{si} so}", "metadata", "name", name, "uid", name,
		"managedFields", "manager", OPERATOR_FIELD_MANAGER,
		"resourceVersion", "7", "generation", 3, "spec", "version", is_new ? 2 : 1, "status",
		status_of(state));

	world_event(w, SOURCE_OBJECTS, KUBE_ADDED, object);
	json_decref(object);
}

static void add(struct world *w, const char *name, char state)
{
	json_t *node = json_pack("{s{ss} s{s[{ss ss}]}}", "metadata", "name", name, "status", "conditions", "type", "Ready",
		"status", strchr("uU", state) ? "Unknown" : "True");
	struct row *row;

	if (state != 'x')
		world_event(w, SOURCE_NODES, KUBE_ADDED, node);
	json_decref(node);
	if (state == '-')
		return;
	add_object(w, name, state);
	row = find(w, name);
	row->since_ms = NOW - (strchr("PSUe", state) ? 2 * DEADLINE : 1);
	if (state != 'd' && state != 'w')
		return;
	if (state == 'd')
		add_object(w, name, 'a');
	world_plan(w);
	add_object(w, name, 'o');
	row->cells[0].is_sent = state == 'w';
	row->write.expected = state == 'w' ? 8 : 0;
}

static void add_config(struct world *w, int version)
{
	json_t *config = json_pack("{s{ss ss ss si} s{s{si}}}", "metadata", "name", "all", "uid", "u",
		"resourceVersion", "1", "generation", 1, "spec", "spec", "version", version);

	world_event(w, SOURCE_CONFIGS, KUBE_ADDED, config);
	json_decref(config);
}

static void check_reason(const struct world *w, const char *reason)
{
	json_t *status = status_make(w, w->configs, 0), *condition;
	const char *found = NULL;
	size_t i;

	json_array_foreach(json_object_get(status, "conditions"), i, condition)
		if (strcmp(json_string_value(json_object_get(condition, "type")), CONDITION_ROLLOUT) == 0)
			found = json_string_value(json_object_get(condition, "reason"));
	ck_assert_str_eq(found, reason);
	json_decref(status);
}

START_TEST(test_steps)
{
	static const char letters[] = {[STEP_NONE] = '.', [STEP_CREATE] = 'C',
		[STEP_REPLACE] = 'R', [STEP_DELETE] = 'D'};
	const struct row_case *c = &cases[_i];
	struct rollout_limits limits = {.deadline_ms = DEADLINE, .silence_ms = SILENCE};
	struct world w = {};
	struct err err;
	char name[24];

	ck_assert_int_eq(rollout_parse_max(c->max, &limits, &err), 0);
	add_config(&w, 2);
	for (size_t i = 0; c->nodes[i]; i++) {
		(void)snprintf(name, sizeof(name), "n%zu", i);
		add(&w, name, c->nodes[i]);
	}
	world_plan(&w);
	(void)rollout_decide(&w, &limits, NOW);
	for (size_t i = 0; c->nodes[i]; i++) {
		(void)snprintf(name, sizeof(name), "n%zu", i);
		ck_assert_msg(letters[find(&w, name)->step] == c->steps[i], "%s, at most %s: node %zu: %c", c->nodes,
			c->max, i, letters[find(&w, name)->step]);
	}
	check_reason(&w, c->reason);
	world_fini(&w);
}
END_TEST

START_TEST(test_time)
{
	const struct rollout_limits limits = {.max_busy = 1, .deadline_ms = DEADLINE,
		.silence_ms = SILENCE};
	struct world w = {};

	add_config(&w, 2);
	add(&w, "n0", 's');
	add(&w, "n1", 'o');
	world_plan(&w);
	ck_assert_uint_eq(rollout_decide(&w, &limits, NOW), NOW - 1 + SILENCE);
	ck_assert_int_eq(find(&w, "n1")->step, STEP_NONE);
	(void)rollout_decide(&w, &limits, NOW - 1 + SILENCE);
	ck_assert_int_eq(find(&w, "n1")->step, STEP_REPLACE);
	world_fini(&w);
}
END_TEST

/* As after the API server's data was restored from a backup. */
START_TEST(test_other_spec_of_the_same_generation)
{
	struct world w = {};
	uint64_t before;

	add_config(&w, 1);
	world_plan(&w);
	before = w.configs->whole_hash;
	add_config(&w, 2);
	ck_assert_uint_ne(w.configs->whole_hash, before);
	ck_assert(w.replan);
	world_fini(&w);
}
END_TEST

START_TEST(test_max)
{
	static const char *const wrong[] = {"", "%", "0", "0%", "101%", "x", "-1", "1 %"};
	struct rollout_limits limits;
	struct err err;

	for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
		ck_assert_int_eq(rollout_parse_max(wrong[i], &limits, &err), -1);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("rollout");
	TCase *tests = tcase_create("rollout");

	tcase_add_loop_test(tests, test_steps, 0, ARRAY_SIZE(cases));
	tcase_add_test(tests, test_time);
	tcase_add_test(tests, test_other_spec_of_the_same_generation);
	tcase_add_test(tests, test_max);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
