/* SPDX-License-Identifier: Apache-2.0 */
/* What a node gets when it is set back from a newer spec to the last good one. */
#include <check.h>

#include "common/base/util.h"
#include "common/record/json_member.h"
#include "operatord/world/node_spec.h"
#include "statd/config/config.h"
#include "tests/unit/unit.h"

#define LAN(fields)   "{'networks': [{'name': 'lan', " fields "}]}"
#define POOL(fields)  "{'pools': [{'name': 'lan', " fields "}]}"
#define OLD(fields)   LAN("'vlan': 1, " fields)
#define NEWER(fields) LAN("'vlan': 2, " fields)
#define PLAIN         LAN("'vlan': 1")
#define PORT(number)  "{'ports': [{'port': " #number "}]}"
#define TEAM(name)    "{'namespaces': ['" name "']}"
#define VFIO          "'type': 'sriov', 'parent': 'ens1', 'parameters': {'driver': 'vfio-pci'}"
#define IN_RACK(rack, f) "{'name': 'lan', 'nodeSelector': {'rack': '" rack "'}, " f "}"

/* The node is in the rack a. */
static const struct undo {
	const char *older, *newer;
	const char *result; /* NULL: older */
	const char *kept, *unkept;
} undos[] = {
	/* the newer value is stricter */
	{PLAIN, NEWER("'ingress': [], 'mtu': 1400"), OLD("'ingress': []"),
		.kept = "ingress of network lan"},
	{OLD("'egress': [" PORT(53) ", " PORT(80) "]"), NEWER("'egress': [" PORT(53) "]"),
		OLD("'egress': [" PORT(53) "]"), .kept = "egress of network lan"},
	{OLD("'antiSpoofing': false"), NEWER("'antiSpoofing': true, 'macSpoofCheck': true"),
		OLD("'antiSpoofing': true, 'macSpoofCheck': true"),
		.kept = "antiSpoofing of network lan, macSpoofCheck of network lan"},
	{OLD("'antiSpoofing': false, 'mtu': 1400"), NEWER("'mtu': 1500"), OLD("'mtu': 1400"),
		.kept = "antiSpoofing of network lan"},
	{OLD("'limits': []"), NEWER("'limits': [" TEAM("a") "]"),
		OLD("'limits': [" TEAM("a") "]"), .kept = "limits of network lan"},
	{OLD("'limits': [{}]"), NEWER("'mtu': 1400"), OLD("'limits': []"),
		.kept = "limits of network lan"},
	{OLD("'limits': [{}]"), NEWER("'limits': [{}, {'namespaces': ['a'], 'vlans': [1]}]"),
		OLD("'limits': [{}, {'namespaces': ['a'], 'vlans': [1]}]"),
		.kept = "limits of network lan"},
	{OLD("'parameters': {'podIfName': 'a'}"), NEWER("'parameters': {'egress': []}"),
		OLD("'parameters': {'podIfName': 'a', 'egress': []}"),
		.kept = "parameters.egress of network lan"},
	/* it is looser */
	{OLD("'ingress': [], 'antiSpoofing': true, 'limits': [" TEAM("a") "]"),
		LAN("'vlan': 2"), .kept = ""},
	{OLD("'ingress': [" PORT(80) "]"), NEWER("'ingress': [" PORT(443) ", " PORT(80) "]"),
		.kept = ""},
	{OLD("'macSpoofCheck': true"), NEWER("'macSpoofCheck': false, 'antiSpoofing': false"),
		.kept = ""},
	{OLD("'limits': [" TEAM("a") "]"), NEWER("'limits': [" TEAM("a") ", " TEAM("b") "]"),
		.kept = ""},
	{OLD("'limits': [" TEAM("a") "]"), NEWER("'limits': []"), .kept = ""},
	/* neither, or each in another field */
	{OLD("'ingress': [" PORT(80) "]"), NEWER("'ingress': [" PORT(443) "]"),
		OLD("'ingress': [" PORT(443) "]"), .kept = "ingress of network lan"},
	{OLD("'ingress': []"), NEWER("'egress': []"), OLD("'ingress': [], 'egress': []"),
		.kept = "egress of network lan"},
	/* the long form, and a change of the form */
	{POOL("'watch': true"), POOL("'ingress': []"), POOL("'watch': true, 'ingress': []"),
		.kept = "ingress of pool lan"},
	{POOL("'watch': true"), LAN("'ingress': []"), POOL("'watch': true, 'ingress': []"),
		.kept = "ingress of pool lan"},
	{PLAIN, POOL("'ingress': []"), OLD("'ingress': []"), .kept = "ingress of network lan"},
	/* groups of nodes */
	{PLAIN,
		"{'networks': [" IN_RACK("b", "'egress': []") ", " IN_RACK(
			"a", "'ingress': []") "]}",
		OLD("'ingress': []"), .kept = "ingress of network lan"},
	{PLAIN, "{'networks': [" IN_RACK("b", "'egress': []") "]}", .kept = ""},
	{PLAIN, NEWER("'nodeSelector': {'rack': 1}, 'egress': []"), OLD("'egress': []"),
		.kept = "egress of network lan"},
	/* a network or address pool that only one spec has */
	{OLD("'egress': []"), "{'networks': [{'name': 'other', 'ingress': []}]}", .kept = ""},
	{OLD("'dhcp': true"),
		"{'networks': [{'name': 'lan', 'dhcp': true, 'limits': [{'addressPools': ['lan', 'new']}]}, {'name': 'new', 'dhcp': true}]}",
		OLD("'dhcp': true, 'limits': [{'addressPools': ['lan']}]"),
		.kept = "limits of network lan"},
	/* the newer value is invalid, by itself or in the older spec */
	{OLD("'ingress': [" PORT(80) "]"), NEWER("'ingress': [" PORT(70000) "], 'egress': []"),
		OLD("'ingress': [" PORT(80) "], 'egress': []"), .kept = "egress of network lan",
		.unkept = "ingress of network lan"},
	{PLAIN, NEWER("'limits': [{'addressPools': ['typo']}]"),
		.unkept = "limits of network lan"},
	{LAN(VFIO), LAN("'ingress': []"), .unkept = "ingress of network lan"},
};

static json_t *parse(const char *text)
{
	cleanup_free char *copy = xstrdup(text);
	json_t *value;

	for (char *quote = copy; (quote = strchr(quote, '\''));)
		*quote = '"';
	value = json_loads(copy, 0, NULL);
	ck_assert_msg(value, "%s", copy);
	return value;
}

static char *check_as_a_node(const json_t *spec)
{
	json_auto_t *object = json_pack("{ss ss s{ss} so}", "apiVersion", CONFIG_API_VERSION,
		"kind", CONFIG_KIND, "metadata", "name", "node", "spec", json_shared(spec));
	struct node_config config;
	struct err err;

	if (config_decode(object, NULL, NULL, &config, &err) < 0)
		return xstrdup(err.message);
	config_fini(&config);
	return NULL;
}

static void assert_names(const struct strlist *names, const char *expected)
{
	cleanup_free char *joined = strlist_join(names, ", ");

	ck_assert_str_eq(joined, expected ? expected : "");
}

START_TEST(test_undo)
{
	const struct undo *u = &undos[_i];
	json_auto_t *older = parse(u->older), *newer = parse(u->newer);
	json_auto_t *result = parse(u->result ? u->result : u->older);
	json_auto_t *in_a = parse("{'rack': 'a'}"), *in_b = parse("{'rack': 'b'}");
	cleanup_free char *expected = json_canonical(result),
			  *mistake = check_as_a_node(result);
	struct node_spec fallback, change;
	struct labels labels, of_other_node;
	const struct variant *v;

	labels_init(&labels, in_a);
	labels_init(&of_other_node, in_b);
	node_spec_init(&change, newer);
	node_spec_init(&fallback, older);
	change.check = check_as_a_node;
	fallback.newer = &change;

	(void)node_spec_variant(&fallback, &of_other_node);
	v = node_spec_variant(&fallback, &labels);
	ck_assert_pstr_eq(mistake, NULL);
	ck_assert_str_eq(v->text, expected);
	assert_names(&v->protections.kept, u->kept);
	assert_names(&v->protections.unkept, u->unkept);

	node_spec_fini(&fallback);
	node_spec_fini(&change);
	labels_fini(&labels);
	labels_fini(&of_other_node);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("protections");
	TCase *tests = tcase_create("protections");

	tcase_add_loop_test(tests, test_undo, 0, ARRAY_SIZE(undos));
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
