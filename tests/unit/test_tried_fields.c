/* SPDX-License-Identifier: Apache-2.0 */
/* Which changed fields `plan` calls not checked. */
#include "statctl/planning/tried_fields.h"
#include "tests/unit/records.h"
#include "tests/unit/unit.h"

#define OF_EXAMPLE (TRIAL_INVENTORY | TRIAL_CLAIMS | TRIAL_DEVICE)
#define WITH_LINK  (OF_EXAMPLE | TRIAL_LINK)
#define ALL        (WITH_LINK | TRIAL_ROUTES)

#define ETHTOOL          "{'parameters': {'ethtool': {'features': {'rx': true}}}}"
#define SECTION(name, x) "{'deviceManagerConfigs': {'" name "': {'enabled': true, " x "}}}"

struct field_case {
	const char *before, *after;
	unsigned trials;
	const char *unchecked;
};

static const struct field_case pool_cases[] = {
	{NULL, "{'name': 'a', 'subnet': 's', 'mtu': 1, 'routes': [], 'definitions': ['d']}",
		ALL, ""},
	{"{}", "{'ofTomorrow': 1}", ALL, "ofTomorrow"},
	{"{'ofTomorrow': 1}", "{'ofTomorrow': 1, 'count': 2}", ALL, ""},
	{"{}", "{'parameters': {'ofTomorrow': 1}}", ALL, "parameters.ofTomorrow"},
	{"{}", "{'mtu': 1}", OF_EXAMPLE, "mtu"},
	{"{}", "{'routes': []}", WITH_LINK, "routes"},
	{"{}", "{'count': 1}", TRIAL_CLAIMS, "count"},
	{"{}", "{'addressesPerNode': 1}", TRIAL_CLAIMS, ""}, /* range_plan.c judges it */
	{"{}", "{'dhcp': true}", ALL, "dhcp"},
	{"{}", ETHTOOL, ALL, "parameters.ethtool.features"},
	{"{}", "{'parameters': {'interface': {'dhcp': true}}}", ALL,
		"parameters.interface.dhcp"},
	{ETHTOOL, "{}", ALL, ""},
	{"{}", "{'parameters': {'vf': {'trust': true}, 'bond': {'mode': 'm'}}}", ALL,
		"parameters.vf.trust parameters.bond.mode"},
	{"{}", "{'parameters': {'interfaceSysctlIPv4': {'rp_filter': '2'}}}", WITH_LINK, ""},
	{"{}", "{'parameters': {'rules': [{}]}}", WITH_LINK, "parameters.rules"},
	{"{'definitions': ['a']}", "{'definitions': ['a', 'b']}", ALL, ""},
	{"{'definitions': ['a']}", "{'definitions': ['b']}", ALL, "definitions"},
	{"{'definitions': ['a']}", "{}", ALL, "definitions"},
	{"{'definitions': ['a']}", "{}", ALL | TRIAL_NO_PODS, ""},
};

static const struct field_case spec_cases[] = {
	{"{}", "{'networks': [{'ofTomorrow': 1}], 'pools': [{}]}", 0, ""},
	{"{}", "{'addressPools': [{'name': 'a', 'routes': []}, {'name': 'b', 'routes': []}]}",
		0, "addressPools.b.routes"},
	{"{}", "{'ofTomorrow': 1}", 0, "ofTomorrow"},
	{"{}", SECTION("macvlan", "'ifaces': [{'count': 1}]"), 0, ""},
	{"{}", SECTION("macvlan", "'ifaces': [{'ofTomorrow': 1}]"), 0,
		"deviceManagerConfigs.macvlan.ifaces.ofTomorrow"},
	{SECTION("dummy", "'count': 1"), SECTION("dummy", "'count': 2"), 0,
		"deviceManagerConfigs.dummy.count"},
	{"{}", "{'addressPools': [{'name': 'a', 'ranges': [], 'ipam': '1234'}]}", 0,
		"addressPools.a.ipam"},
	{"{}", "{'networks': [{'name': 'a'}], 'addressPools': [{'name': 'a', 'ipam': '1234'}]}",
		0, ""},
};

static void assert_unchecked(struct node_plan *plan, const char *expected)
{
	cleanup_strlist struct strlist fields = {};
	cleanup_free char *text = NULL;

	LIST_FOR_EACH (const struct unchecked_field, each, &plan->unchecked)
		strlist_add(&fields, each->field);
	text = strlist_join(&fields, " ");
	ck_assert_str_eq(text, expected);
	node_plan_fini(plan);
}

START_TEST(field_of_a_pool)
{
	const struct field_case *c = &pool_cases[_i];
	json_auto_t *before = c->before ? tree_of(c->before) : NULL, *after = tree_of(c->after);
	cleanup_strlist struct strlist changed = {};
	struct node_plan plan = {};

	fields_of_pool_compare(before, after, c->trials, &changed, &plan.unchecked);
	ck_assert_uint_gt(changed.n, 0);
	assert_unchecked(&plan, c->unchecked);
}
END_TEST

START_TEST(field_of_the_spec)
{
	const struct field_case *c = &spec_cases[_i];
	json_auto_t *before = c->before ? tree_of(c->before) : NULL, *after = tree_of(c->after);
	cleanup_strlist struct strlist planned = {}, routed = {};
	struct node_plan plan = {};

	ck_assert_ptr_nonnull(after);
	strlist_add(&planned, "macvlan");
	strlist_add(&routed, "a");
	fields_of_spec_compare(before, after, &planned, &routed, true, &plan.unchecked);
	assert_unchecked(&plan, c->unchecked);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("tried fields");
	TCase *cases = tcase_create("cases");

	tcase_add_loop_test(cases, field_of_a_pool, 0, ARRAY_SIZE(pool_cases));
	tcase_add_loop_test(cases, field_of_the_spec, 0, ARRAY_SIZE(spec_cases));
	suite_add_tcase(suite, cases);
	return unit_run(suite);
}
