/* SPDX-License-Identifier: Apache-2.0 */
/* What `plan` makes of the answers of two nodes: the size of ranges, StatefulSets, and the result. */
#include "statctl/planning/range_plan.h"

#include <check.h>

#include "statctl/planning/network_warnings.h"
#include "tests/unit/unit.h"

#define LAN(more) "{'name':'lan','subnet':'10.8.0.0/24'," more "}"
#define POD(name, now, more)                                                                   \
	"{'namespace':'n','name':'" name "','pool':'lan','addressPool':'lan',"                 \
	"'verdict':{'result':'good'},'addresses':['10.8.0." #now "/24']," more "}"
#define KEEPS(name, at)        POD(name, at, "'keptAddresses':['10.8.0." #at "/24']")
#define MOVES(name, from, to)  POD(name, from, "'newAddresses':['10.8.0." #to "/24']")
#define IS_DUE(name, from, to) POD(name, from, "'dueAddresses':['10.8.0." #to "/24']")
#define OF_DB                                                                                  \
	LAN("'range':'10.8.0.100-107','ranges':[{'subnet':'10.8.0.0/24',"                      \
	    "'rangeStart':'10.8.0.90','rangeEnd':'10.8.0.99','statefulSet':'n/db'}]")

/* The nodes have 10.8.0.2 and 10.8.0.3 on their uplinks, and the pod subnet is 10.244.0.0/24. */
static const struct {
	const char *network, *pods[2];
	enum check_result result;
	const char *stopping; /* NULL: none */
	const char *said;     /* a part of a finding; NULL: there is none */
} plans[] = {
	{.network = LAN("'range':'10.8.0.10-11'"),
		.pods = {KEEPS("a", 10), MOVES("b", 20, 10)},
		.result = CHECK_GOOD},
	{.network = LAN("'range':'10.8.0.10-11'"),
		.pods = {MOVES("a", 20, 10) "," MOVES("b", 21, 11), KEEPS("c", 10)},
		.result = CHECK_BAD,
		.stopping = "n/b",
		.said = "have 2 for pods, 3 running pods need one"},
	{.network = LAN("'range':'10.8.0.10-12','exclude':['10.8.0.11/32','10.8.0.12/32']"),
		.pods = {MOVES("a", 20, 10), MOVES("b", 21, 10)},
		.result = CHECK_BAD,
		.stopping = "n/b",
		.said = "have 1 for pods"},
	{.network = LAN("'range':'10.8.0.2-4'"),
		.pods = {MOVES("a", 20, 3), MOVES("b", 21, 2)},
		.result = CHECK_BAD,
		.stopping = "n/b",
		.said = "have 1 for pods"},
	{.network = LAN("'range':'10.8.0.10-11'"),
		.pods = {KEEPS("a", 10) "," KEEPS("b", 11), KEEPS("c", 10)},
		.result = CHECK_BAD,
		.stopping = "n/c",
		.said = "no address is left"},
	{.network = LAN("'range':'10.8.0.10-11','nodeLocal':true"),
		.pods = {KEEPS("a", 10) "," KEEPS("b", 11), KEEPS("c", 10)},
		.result = CHECK_GOOD},
	{.network = LAN("'range':'10.8.0.10-17','addressesPerNode':4"), .result = CHECK_GOOD},
	{.network = LAN("'range':'10.8.0.10-16','addressesPerNode':4"),
		.result = CHECK_BAD,
		.said = "2 nodes need 8 addresses, and the ranges have 7"},
	{.network = LAN("'range':'10.8.0.10-17','addressesPerNode':1"),
		.pods = {KEEPS("a", 10) "," KEEPS("b", 11), KEEPS("c", 12)},
		.result = CHECK_BAD,
		.stopping = "n/b",
		.said = "addressesPerNode is 1"},
	{.network = "{'name':'lan','address':'10.8.0.3/24'}",
		.result = CHECK_BAD,
		.said = "10.8.0.3, is that of a node"},
	{.network = "{'name':'lan','address':'10.8.0.4/24'}", .result = CHECK_GOOD},
	{.network = OF_DB,
		.pods = {IS_DUE("db-0", 91, 90),
			IS_DUE("db-1", 92, 91) "," IS_DUE("db-2", 93, 92)},
		.result = CHECK_BAD,
		.said = "rollout: n/db-0, n/db-1, n/db-2"},
	{.network = OF_DB,
		.pods = {IS_DUE("db-0", 89, 90), IS_DUE("db-1", 90, 91)},
		.result = CHECK_BAD,
		.said = "rollout: n/db-1, n/db-0"},
	{.network = OF_DB,
		.pods = {IS_DUE("db-0", 91, 90), IS_DUE("db-1", 90, 91)},
		.result = CHECK_BAD,
		.said = "stop all these pods"},
	{.network = OF_DB,
		.pods = {IS_DUE("db-0", 50, 90), IS_DUE("db-1", 51, 91)},
		.result = CHECK_GOOD},
	{.network = "{'name':'lan','subnet':'10.244.0.0/16','vlan':5}",
		.result = CHECK_BAD,
		.said = "pod subnet in 10.244.0.0/24"},
	{.network = "{'name':'lan','subnet':'10.9.0.0/24'}",
		.result = CHECK_GOOD,
		.said = "only pods will reach each other"},
	{.network = "{'name':'lan','subnet':'10.9.0.0/24','vlan':5}", .result = CHECK_GOOD},
	{.network = "{'name':'lan','subnet':'10.9.0.0/24','gateway':'10.9.0.1'}",
		.result = CHECK_GOOD},
	{.network = LAN("'nodeLocal':true,'definitions':['lan']"),
		.result = CHECK_GOOD,
		.said = "addresses of Multus's pods"},
	{.network = LAN("'count':9"),
		.pods = {"{'namespace':'n','name':'a','pool':'lan'}"},
		.result = CHECK_NOT_MADE,
		.said = "no reason"},
};

/* Parses JSON that has single quotes, and frees the text. */
static json_t *take_json(char *text)
{
	json_t *tree;

	for (char *quote = text; (quote = strchr(quote, '\''));)
		*quote = '"';
	tree = json_loads(text, 0, NULL);
	ck_assert_msg(tree, "%s", text);
	free(text);
	return tree;
}

static void add_planned_node(struct range_plan *ranges, struct plan_report *report,
	const struct node_config *config, int number, const char *pods)
{
	json_auto_t *answer = take_json(xasprintf(
		"{'node':{'pods':[%s],'pools':[{'name':'lan','isNetwork':true,'isPlanned':true,'verdict':{'result':'good'},'parents':[{'name':'eth0','isUplink':true,'addresses':['10.8.0.%d/24']}]}]}}",
		pods ? pods : "", number + 2));
	struct node_plan plan = {};
	const struct planned_node node = {
		.name = number ? "b" : "a", .config = config, .plan = &plan};
	struct err err;

	ck_assert_msg(node_plan_decode(answer, &plan, &err) == 0, "%s", err.message);
	plan_report_add_node(report, &node);
	range_plan_add_node(ranges, report, &node);
	network_warnings_add(report, &node, NULL);
	node_plan_fini(&plan);
}

START_TEST(two_nodes)
{
	json_auto_t *object = take_json(
		xasprintf("{'apiVersion':'" CONFIG_API_VERSION "','kind':'" CONFIG_KIND
			  "','metadata':{'name':'a'},'spec':{'networks':[%s]}}",
			plans[_i].network));
	struct range_plan ranges = {.is_divided = true};
	cleanup_buf struct buf said = BUF_INIT;
	cleanup_free char *stopping = NULL;
	struct plan_report report = {};
	struct node_config config;
	struct ip_span pod_cidr;
	struct err err;

	ck_assert_msg(config_decode(object, NULL, NULL, &config, &err) == 0, "%s", err.message);
	ck_assert(ip_span_of_subnet("10.244.0.0/24", &pod_cidr));
	ip_set_append(&ranges.pod_cidrs, pod_cidr);
	for (int i = 0; i < 2; i++)
		add_planned_node(&ranges, &report, &config, i, plans[_i].pods[i]);
	range_plan_judge(&ranges, &report);

	ck_assert_uint_eq(report.subjects.n, 1);
	buf_puts(&said, "said:");
	LIST_FOR_EACH (const struct plan_finding, each, &report.subjects.v->findings)
		buf_puts(&said, each->reason);
	LIST_FOR_EACH (const struct plan_finding, each, &report.subjects.v->why_stopping)
		buf_puts(&said, each->reason);
	stopping = strlist_join(&report.subjects.v->stopping, " ");
	ck_assert_msg(plans[_i].said ? strstr(said.data, plans[_i].said) != NULL
				     : str_equal(said.data, "said:"),
		"%s", said.data);
	ck_assert_str_eq(stopping, plans[_i].stopping ? plans[_i].stopping : "");
	ck_assert_int_eq(plan_report_result(&report), plans[_i].result);
	range_plan_fini(&ranges);
	plan_report_fini(&report);
	config_fini(&config);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("range_plan");
	TCase *tcase = tcase_create("plans");

	tcase_add_loop_test(tcase, two_nodes, 0, ARRAY_SIZE(plans));
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
