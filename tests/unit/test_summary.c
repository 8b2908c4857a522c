/* SPDX-License-Identifier: Apache-2.0 */
/* The decisions of `summary`. What is missing or unread is never good. */
#include <string.h>

#include "statctl/summary/judgement.h"
#include "tests/unit/unit.h"

#define READ   {.is_read = true}
#define UNREAD {.failure = "forbidden"}

/* Appends "RESULT: TEXT;", and releases the part. */
static void describe(struct summary_part part, struct buf *out)
{
	ck_assert(!part.is_in_progress || part.verdict.result.v == CHECK_NOT_MADE);
	buf_printf(out, "%s: %s;",
		part.is_in_progress ? "in-progress" : check_result_names[part.verdict.result.v],
		part.verdict.reason ? part.verdict.reason : "");
	check_verdict_fini(&part.verdict);
}

static void assert_part(struct summary_part part, const char *beginning)
{
	cleanup_buf struct buf text = BUF_INIT;

	describe(part, &text);
	ck_assert_msg(str_has_prefix(text.data, beginning), "%s", text.data);
}

#define SETS(ready_, updated_)                                                                 \
	.sets = READ, .wanted = 2, .ready = (ready_), .updated = (updated_)

static const struct {
	struct daemon_facts facts;
	const char *expected;
} daemons[] = {
	{{.wanted = 0}, "not-checked"},
	{{.sets = READ}, "not-checked: no DaemonSet"},
	{{.sets = UNREAD, .wanted = 2, .ready = 2, .updated = 2}, "not-checked: forbidden"},
	{{SETS(2, 2)}, "good: ready on 2 of 2 nodes;"},
	{{SETS(2, 1)}, "in-progress: ready on 2 of 2 nodes; an update has replaced 1 of 2"},
	{{SETS(1, 2), .pods = READ},
		"in-progress: ready on 1 of 2 nodes; netclaim is starting"},
	{{SETS(1, 2), .pods = READ, .has_old_pod = true}, "bad: ready on 1 of 2 nodes;"},
	{{SETS(1, 2), .pods = UNREAD}, "bad"},
	{{SETS(1, 1), .pods = READ}, "in-progress"},
	{{SETS(1, 1), .pods = READ, .has_old_pod = true},
		"bad: ready on 1 of 2 nodes; an update"},
	{{SETS(1, 1), .pods = UNREAD}, "not-checked"},
};

START_TEST(of_daemons)
{
	assert_part(judge_daemons(&daemons[_i].facts), daemons[_i].expected);
}
END_TEST

#define NAMED      .name = "c", .message = ""
#define GENERATION .generation = {.v = 2, .set = true}
#define SEEN(n)    NAMED, GENERATION, .observed_generation = {.v = (n), .set = true}
#define COMPLETE   SEEN(2), .state = ROLLOUT_COMPLETE, .selected = 2
#define LISTS      .deployments = READ, .cluster_configs = READ
#define OPERATOR   LISTS, .has_operator = true, .is_operator_available = true

static char some_text[] = "x";

static const struct {
	struct cluster_facts facts;
	struct cluster_config_facts config; /* without a name: none */
	const char *expected[3];
} rollouts[] = {
	{.expected = {"not-checked", "not-checked"}},
	{{OPERATOR}, {COMPLETE}, {"good: ClusterConfig c is rolled out to 2 nodes;"}},
	{{LISTS}, {COMPLETE}, {"good"}}, /* the operator runs outside of the cluster */
	{{LISTS, .has_operator = true}, {COMPLETE}, {"bad: netclaim-operator does not run"}},
	{{.deployments = UNREAD, .cluster_configs = READ}, {COMPLETE}, {"not-checked"}},
	{{.deployments = READ, .cluster_configs = UNREAD}, {COMPLETE},
		{"not-checked: forbidden", "good"}},
	{{OPERATOR}, {COMPLETE, .hidden = some_text}, {"bad: FieldsHidden: x"}},
	{{OPERATOR}, {NAMED}, {"in-progress: the operator has not processed"}},
	{{OPERATOR}, {SEEN(2), .selected = 2}, {"in-progress: the operator has not processed"}},
	{{OPERATOR}, {SEEN(1), .state = ROLLOUT_COMPLETE, .selected = 2}, {"in-progress"}},
	{{OPERATOR}, {NAMED, GENERATION, .state = ROLLOUT_COMPLETE, .selected = 2},
		{"not-checked: the API server hides"}},
	{{OPERATOR}, {SEEN(2), .state = ROLLOUT_COMPLETE}, {"not-checked"}},
	{{OPERATOR}, {SEEN(2), .state = ROLLOUT_STOPPED, .selected = 2}, {"bad"}},
	{{OPERATOR}, {SEEN(2), .state = ROLLOUT_IN_PROGRESS, .selected = 2, .updated = 1},
		{"in-progress: ClusterConfig c was sent to 1 of 2 nodes;"}},
	{{OPERATOR, .daemons = {SETS(2, 1)}},
		{SEEN(2), .state = ROLLOUT_IN_PROGRESS, .selected = 2},
		{"in-progress: ClusterConfig c was sent to 0 of 2 nodes; the rollout goes on"}},
	/* without netclaim's operator */
	{.facts = {LISTS, .nodes = {.list = READ, .n = 2}},
		.expected = {"good: there is no ClusterConfig; 2 nodes have"}},
	{.facts = {LISTS, .nodes = {.list = UNREAD, .n = 2}},
		.expected = {"not-checked: forbidden"}},
	{.facts = {LISTS,
		 .nodes = {.list = READ, .n = 2, .n_silent = 1, .first_silent = some_text}},
		.expected = {"not-checked: 1 of 2 NodeConfigs has no status"}},
	{.facts = {.cluster_configs = UNREAD, .nodes = {.list = READ, .n = 2}},
		.expected = {"not-checked: forbidden"}},
	{.facts = {.cluster_configs = UNREAD,
		 .nodes = {.list = READ, .n = 2, .n_failed = 2, .first_failure = some_text}},
		.expected = {"not-checked", "bad: 2 of 2 NodeConfigs are not applied"}},
	{{LISTS, .nodes = {.list = READ}}, {NAMED},
		{"bad: there is a ClusterConfig, but no node"}},
	{{LISTS, .nodes = {.list = READ, .n = 1}}, {NAMED}, {"good: netclaim-operator is not"}},
	{{LISTS, .nodes = {.list = READ, .n = 1}}, {NAMED, .own_field = some_text},
		{"bad: ClusterConfig c has the field x", "good"}},
};

START_TEST(of_rollouts)
{
	struct cluster_config_facts config = rollouts[_i].config;
	struct cluster_facts facts = rollouts[_i].facts;
	const char *const *expected = rollouts[_i].expected;
	struct summary_parts parts;

	facts.configs.v = &config;
	facts.configs.n = config.name != NULL;
	parts = judge_rollouts(&facts);
	ck_assert_uint_eq(parts.n, expected[1] ? 2 : 1);
	for (size_t i = 0; i < parts.n; i++)
		assert_part(parts.v[i], expected[i]);
	free(parts.v);
}
END_TEST

static const struct {
	const char *health;
	bool is_complete;
	const char *expected;
} networks[] = {
	{"good", true, "good:"},
	{"warning", true, "good:"},
	{"bad", true, "bad:"},
	{"in-progress", true, "in-progress:"},
	{"not-checked", true, "not-checked:"},
	{"of-a-later-release", true, "not-checked:"},
	{"", true, "not-checked:"},
	{"good", false, "not-checked: not all NodeConfigs"},
	{"bad", false, "bad:"},
};

START_TEST(of_networks)
{
	assert_part(judge_network(networks[_i].health, NULL, networks[_i].is_complete),
		networks[_i].expected);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("summary");
	TCase *tcase = tcase_create("summary");

	tcase_add_loop_test(tcase, of_daemons, 0, ARRAY_SIZE(daemons));
	tcase_add_loop_test(tcase, of_rollouts, 0, ARRAY_SIZE(rollouts));
	tcase_add_loop_test(tcase, of_networks, 0, ARRAY_SIZE(networks));
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
