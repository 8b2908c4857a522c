/* SPDX-License-Identifier: Apache-2.0 */
/* The operator's decision: selectors and conflicts by table, and random clusters against a
 * second implementation that is slow and follows the definition word by word. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "operatord/world/plan.h"
#include "tests/unit/unit.h"

static json_t *parse(const char *text)
{
	json_error_t error;
	json_t *value = json_loads(text, JSON_DECODE_ANY, &error);

	ck_assert_msg(value != NULL, "%s: %s", text, error.text);
	return value;
}

/* --- selectors ---------------------------------------------------------------------------- */

#define LABELS "{\"role\": \"gpu\", \"rack\": \"17\", \"example.com/fast\": \"\"}"
#define EXPRESSION(key_, operator_, values_)                                                   \
	"{\"matchExpressions\": [{\"key\": \"" key_ "\", \"operator\": \"" operator_           \
	"\", \"values\": " values_ "}]}"

static const struct selector_case {
	const char *selector;
	bool matches;
	const char *error; /* NULL: none */
} selector_cases[] = {
	{"null", true, NULL},
	{"{}", true, NULL},
	{"{\"matchLabels\": {}, \"matchExpressions\": []}", true, NULL},
	{"{\"matchLabels\": {\"role\": \"gpu\"}}", true, NULL},
	{"{\"matchLabels\": {\"role\": \"gpu\", \"rack\": \"17\"}}", true, NULL},
	{"{\"matchLabels\": {\"role\": \"gpu\", \"rack\": \"18\"}}", false, NULL},
	{"{\"matchLabels\": {\"role\": \"\"}}", false, NULL},
	{"{\"matchLabels\": {\"example.com/fast\": \"\"}}", true, NULL},
	{"{\"matchLabels\": {\"other\": \"\"}}", false, NULL},
	{EXPRESSION("role", "In", "[\"cpu\", \"gpu\", \"gpu\"]"), true, NULL},
	{EXPRESSION("role", "In", "[\"cpu\"]"), false, NULL},
	{EXPRESSION("other", "In", "[\"gpu\"]"), false, NULL},
	{EXPRESSION("role", "NotIn", "[\"cpu\"]"), true, NULL},
	{EXPRESSION("role", "NotIn", "[\"cpu\", \"gpu\"]"), false, NULL},
	{EXPRESSION("other", "NotIn", "[\"gpu\"]"), true, NULL},
	{EXPRESSION("rack", "Exists", "[]"), true, NULL},
	{EXPRESSION("other", "Exists", "null"), false, NULL},
	{EXPRESSION("rack", "DoesNotExist", "[]"), false, NULL},
	{EXPRESSION("other", "DoesNotExist", "[]"), true, NULL},
	{"{\"matchLabels\": {\"role\": \"gpu\"}, \"matchExpressions\": [{\"key\": \"rack\", \"operator\": \"DoesNotExist\"}]}",
		false, NULL},
	{EXPRESSION("role", "in", "[\"gpu\"]"), false, "matchExpressions[0]: \"in\" is not an operator"},
	{EXPRESSION("role", "In", "[]"), false, "matchExpressions[0]: role: In and NotIn need at least one value"},
	{EXPRESSION("role", "Exists", "[\"a\"]"), false,
		"matchExpressions[0]: role: Exists and DoesNotExist take no values"},
	{EXPRESSION("-role", "Exists", "[]"), false, "matchExpressions[0]: \"-role\" is not the name of a label"},
	{EXPRESSION("a/b/c", "Exists", "[]"), false, "matchExpressions[0]: \"a/b/c\" is not the name of a label"},
	{EXPRESSION("/b", "Exists", "[]"), false, "matchExpressions[0]: \"/b\" is not the name of a label"},
	{EXPRESSION("role", "In", "[\"a b\"]"), false,
		"matchExpressions[0]: role: \"a b\" is not the value of a label"},
	{"{\"matchLabels\": {\"role\": \"_\"}}", false, "matchLabels: role: \"_\" is not the value of a label"},
};

START_TEST(test_selector)
{
	const struct selector_case *c = &selector_cases[_i];
	json_t *labels_object = parse(LABELS), *object = parse(c->selector);
	struct selector selector;
	struct labels labels;
	struct err err = ERR_INIT;
	int outcome = selector_init(&selector, json_is_null(object) ? NULL : object, &err);

	labels_init(&labels, labels_object);
	ck_assert_int_eq(outcome, c->error ? -1 : 0);
	if (c->error)
		ck_assert_str_eq(err.message, c->error);
	else
		ck_assert_int_eq(selector_matches(&selector, &labels), c->matches);
	selector_fini(&selector);
	labels_fini(&labels);
	json_decref(object);
	json_decref(labels_object);
}
END_TEST

/* --- a cluster ---------------------------------------------------------------------------- */

#define MAX_NODES   40
#define MAX_CONFIGS 12

struct cluster {
	size_t n_nodes, n_configs;
	json_t *node_labels[MAX_NODES], *selectors[MAX_CONFIGS];
	const char *created[MAX_CONFIGS];
	char names[MAX_CONFIGS][24];
	/* of the program */
	struct labels labels[MAX_NODES];
	struct selector parsed[MAX_CONFIGS];
	struct plan_node nodes[MAX_NODES];
	struct plan_config configs[MAX_CONFIGS];
};

static void decide(struct cluster *c)
{
	struct err err;

	for (size_t i = 0; i < c->n_nodes; i++) {
		labels_init(&c->labels[i], c->node_labels[i]);
		c->nodes[i] = (struct plan_node){.labels = &c->labels[i]};
	}
	for (size_t i = 0; i < c->n_configs; i++) {
		ck_assert_int_eq(selector_init(&c->parsed[i], c->selectors[i], &err), 0);
		c->configs[i] = (struct plan_config){
			.created = c->created[i], .name = c->names[i], .selector = &c->parsed[i]};
	}
	plan_owners(c->nodes, c->n_nodes, c->configs, c->n_configs);
}

static void cluster_fini(struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		labels_fini(&c->labels[i]);
		json_decref(c->node_labels[i]);
	}
	for (size_t i = 0; i < c->n_configs; i++) {
		selector_fini(&c->parsed[i]);
		json_decref(c->selectors[i]);
	}
}

/* --- by table ----------------------------------------------------------------------------- */

#define ALL  "{}"
#define A    "{\"matchLabels\": {\"a\": \"1\"}}"
#define B    "{\"matchLabels\": {\"b\": \"1\"}}"
#define C    "{\"matchLabels\": {\"c\": \"1\"}}"
#define SOME "{\"matchExpressions\": [{\"key\": \"a\", \"operator\": \"Exists\"}]}"
#define NOT_A "{\"matchExpressions\": [{\"key\": \"a\", \"operator\": \"DoesNotExist\"}]}"

/* nodes 0: a; 1: a, b; 2: b; 3: c; 4: nothing. owners: a digit for each, '-': none.
 * conflicting: one for each configuration */
static const struct plan_case {
	const char *selectors[4], *created[4], *owners, *conflicting;
} plan_cases[] = {
	{{}, {}, "-----", ""},
	{{ALL}, {"1"}, "00000", "."},
	{{A, B}, {"1", "2"}, "00---", ".x"},               /* node 2 is nobody's */
	{{A, B}, {"2", "1"}, "-11--", "x."},               /* the older wins, whatever the order */
	{{A, B}, {"1", "1"}, "00---", ".x"},               /* by name */
	{{A, B, NOT_A}, {"1", "2", "3"}, "00222", ".x."},  /* the loser is in nobody's way */
	{{ALL, A, B, C}, {"4", "1", "2", "3"}, "11-3-", "x.x."},
	{{A, C}, {"1", "2"}, "00-1-", ".."},
	{{SOME, ALL, NOT_A}, {"1", "2", "3"}, "00222", ".x."},
	{{"{\"matchLabels\": {\"d\": \"1\"}}", ALL}, {"1", "2"}, "11111", ".."},
};

START_TEST(test_plan)
{
	static const char *const labels[] = {
		"{\"a\": \"1\"}", "{\"a\": \"1\", \"b\": \"1\"}", "{\"b\": \"1\"}", "{\"c\": \"1\"}", "{}"};
	const struct plan_case *row = &plan_cases[_i];
	struct cluster *c = xcalloc(1, sizeof(*c));

	for (; c->n_nodes < ARRAY_SIZE(labels); c->n_nodes++)
		c->node_labels[c->n_nodes] = parse(labels[c->n_nodes]);
	for (; c->n_configs < 4 && row->selectors[c->n_configs]; c->n_configs++) {
		c->selectors[c->n_configs] = parse(row->selectors[c->n_configs]);
		c->created[c->n_configs] = row->created[c->n_configs];
		(void)snprintf(c->names[c->n_configs], sizeof(c->names[0]), "c%zu", c->n_configs);
	}
	decide(c);
	for (size_t i = 0; i < c->n_nodes; i++)
		ck_assert_int_eq(row->owners[i],
			c->nodes[i].owner == PLAN_NONE ? '-' : '0' + (char)c->nodes[i].owner);
	for (size_t i = 0; i < c->n_configs; i++)
		ck_assert_int_eq(row->conflicting[i] == 'x',
			c->configs[i].contested != PLAN_NONE);
	cluster_fini(c);
	free(c);
}
END_TEST

/* --- the second implementation ------------------------------------------------------------ */

static bool slow_requirement(const json_t *labels, const json_t *e)
{
	const char *operator = json_string_value(json_object_get(e, "operator"));
	json_t *have = json_object_get(labels, json_string_value(json_object_get(e, "key"))), *value;
	bool is_in = false;
	size_t i;

	json_array_foreach(json_object_get(e, "values"), i, value)
		is_in |= have && json_equal(have, value);
	if (strcmp(operator, "In") == 0)
		return is_in;
	if (strcmp(operator, "NotIn") == 0)
		return !is_in;
	return (strcmp(operator, "Exists") == 0) == (have != NULL);
}

static bool slow_match(const json_t *labels, const json_t *selector)
{
	const char *key;
	json_t *value;
	size_t i;

	json_object_foreach(json_object_get(selector, "matchLabels"), key, value)
		if (!json_object_get(labels, key) || !json_equal(json_object_get(labels, key),
			value))
			return false;
	json_array_foreach(json_object_get(selector, "matchExpressions"), i, value)
		if (!slow_requirement(labels, value))
			return false;
	return true;
}

static bool is_before(const struct cluster *c, size_t a, size_t b)
{
	const int by_time = strcmp(c->created[a], c->created[b]);

	return by_time < 0 || (by_time == 0 && strcmp(c->names[a], c->names[b]) < 0);
}

static void slow_plan(const struct cluster *c, size_t *owner, bool *conflicting)
{
	bool done[MAX_CONFIGS] = {};

	for (size_t i = 0; i < c->n_nodes; i++)
		owner[i] = PLAN_NONE;
	for (size_t turn = 0; turn < c->n_configs; turn++) {
		size_t next = PLAN_NONE;

		for (size_t i = 0; i < c->n_configs; i++)
			if (!done[i] && (next == PLAN_NONE || is_before(c, i, next)))
				next = i;
		done[next] = true;
		conflicting[next] = false;
		for (size_t i = 0; i < c->n_nodes; i++)
			conflicting[next] |= owner[i] != PLAN_NONE &&
					     slow_match(c->node_labels[i], c->selectors[next]);
		for (size_t i = 0; i < c->n_nodes && !conflicting[next]; i++)
			if (slow_match(c->node_labels[i], c->selectors[next]))
				owner[i] = next;
	}
}

/* --- random clusters ---------------------------------------------------------------------- */

static uint32_t state;

static unsigned below(unsigned n)
{
	state = state * 1664525u + 1013904223u;
	return (state >> 16) % n;
}

static const char *const keys[] = {"a", "b", "c", "d"}, *const values[] = {"1", "2", "3", ""};

static json_t *random_labels(void)
{
	json_t *labels = json_object();

	for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
		if (below(3) > 0)
			(void)json_object_set_new(labels, keys[i], json_string(values[below(4)]));
	return labels;
}

static json_t *random_expression(void)
{
	static const char *const operators[] = {"In", "NotIn", "Exists", "DoesNotExist"};
	const unsigned operator = below(4);
	json_t *list = json_array();

	for (unsigned n = operator < 2 ? 1 + below(3) : 0; n > 0; n--)
		(void)json_array_append_new(list, json_string(values[below(4)]));
	return json_pack("{ss ss so}", "key", keys[below(4)], "operator", operators[operator], "values", list);
}

static json_t *random_selector(void)
{
	json_t *labels = json_object(), *expressions = json_array();

	for (unsigned n = below(3); n > 0; n--)
		(void)json_object_set_new(labels, keys[below(4)], json_string(values[below(4)]));
	for (unsigned n = below(3); n > 0; n--)
		(void)json_array_append_new(expressions, random_expression());
	return json_pack("{so so}", "matchLabels", labels, "matchExpressions", expressions);
}

static void check_random_cluster(uint32_t seed)
{
	static const char *const times[] = {
		"2026-01-01T00:00:00Z", "2026-01-01T00:00:01Z", "2026-01-02T00:00:00Z"};
	struct cluster *c = xcalloc(1, sizeof(*c));
	bool conflicting[MAX_CONFIGS];
	size_t owner[MAX_NODES];

	state = seed;
	c->n_nodes = below(MAX_NODES + 1);
	c->n_configs = below(MAX_CONFIGS + 1);
	for (size_t i = 0; i < c->n_nodes; i++)
		c->node_labels[i] = random_labels();
	for (size_t i = 0; i < c->n_configs; i++) {
		c->selectors[i] = random_selector();
		c->created[i] = times[below(3)];
		(void)snprintf(c->names[i], sizeof(c->names[i]), "%c%zu", 'a' + (char)below(26), i);
	}
	decide(c);
	slow_plan(c, owner, conflicting);
	for (size_t i = 0; i < c->n_nodes; i++)
		ck_assert_msg(c->nodes[i].owner == owner[i], "seed %u: owner of node %zu", seed, i);
	for (size_t i = 0; i < c->n_configs; i++)
		ck_assert_msg((c->configs[i].contested != PLAN_NONE) == conflicting[i],
			"seed %u: conflict of configuration %zu", seed, i);
	cluster_fini(c);
	free(c);
}

/* One test for all seeds: each test is a process, and a search for leaks when it ends. */
START_TEST(test_random_clusters)
{
	for (uint32_t seed = 0; seed < 2000; seed++)
		check_random_cluster(seed);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("plan");
	TCase *tests = tcase_create("plan");

	tcase_add_loop_test(tests, test_selector, 0, ARRAY_SIZE(selector_cases));
	tcase_add_loop_test(tests, test_plan, 0, ARRAY_SIZE(plan_cases));
	tcase_add_test(tests, test_random_clusters);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
