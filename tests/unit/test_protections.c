/* SPDX-License-Identifier: Apache-2.0 */
/* What a node gets when it is set back from a newer spec to the last good one. */
#include <check.h>

#include "common/base/util.h"
#include "common/record/json_member.h"
#include "operatord/world/world.h"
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

/* The result is that of a node in the rack a. The names are also those of a node in the rack b. */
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
		OLD("'ingress': []"), .kept = "egress of network lan, ingress of network lan"},
	{PLAIN, "{'networks': [" IN_RACK("b", "'egress': []") "]}",
		.kept = "egress of network lan"},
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

/* Takes the object. */
static void add_object(struct world *w, enum source source, json_t *object)
{
	(void)world_event(w, source, KUBE_ADDED, object);
	json_decref(object);
}

static void add_node(struct world *w, const char *rack)
{
	add_object(w, SOURCE_NODES,
		json_pack("{s{ss s{ss}}}", "metadata", "name", rack, "labels", "rack", rack));
}

/* The nodes have no NodeConfigs, so they get the fallback of each unit that has changed. */
static void stop_change(struct world *w, const json_t *older, const json_t *newer)
{
	cleanup_free char *text = json_canonical(older);

	add_node(w, "b");
	add_node(w, "a");
	add_object(w, SOURCE_CONFIGS,
		json_pack("{s{ss} s{so} s{s{ss}}}", "metadata", "name", "all", "spec", "spec",
			json_shared(newer), "status", STATUS_LAST_GOOD, SAVED_SPEC, text));
	(void)world_plan(w);
	FOR_EACH_UNIT (u, &w->units)
		if (!u->is_proven)
			unit_stop(u, w->rows, "stopped", 0);
	(void)world_plan(w);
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
	cleanup_free char *expected = json_canonical(result), *network = nullptr,
			  *found = nullptr;
	cleanup_free char *mistake = config_find_mistake(result, &network);
	struct world w = {.check_spec = config_find_mistake};
	cleanup_strlist struct strlist kept = {}, unkept = {};
	const struct row *row;

	stop_change(&w, older, newer);
	row = world_row(&w, "a");
	found = json_canonical(row->variant->given);
	ck_assert_pstr_eq(mistake, NULL);
	ck_assert_str_eq(found, expected);
	FOR_EACH_UNIT (unit, &w.units) {
		strlist_add_all(&kept, &unit->protections.kept);
		strlist_add_all(&unkept, &unit->protections.unkept);
	}
	assert_names(&kept, u->kept);
	assert_names(&unkept, u->unkept);
	world_fini(&w);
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
