/* SPDX-License-Identifier: Apache-2.0 */
/* What a node's address pool says of the whole network, and how an older spec gets a new part. */
#include "common/kube/objects/address_parts.h"
#include "common/kube/objects/address_subnets.h"
#include "tests/unit/records.h"
#include "tests/unit/unit.h"

#define PART(first, last)                                                                      \
	"{'subnet': '10.0.0.0/24', 'rangeStart': '10.0.0." first                               \
	"', 'rangeEnd': '10.0.0." last "'"
#define BY(router)  ", 'gateway': '10.0.0." router "'"
#define LAN(rest)   "{'subnet': '10.0.0.0/24'" rest "}"
#define OTHER       "{'subnet': '10.5.0.0/24'}"
#define SIX(first)  "{'subnet': 'fd00::/64', 'rangeStart': 'fd00::" first "'}"
#define DB          PART("5", "9") BY("9") ", 'statefulSet': 'default/db'}"
#define RANGES(all) "'ranges': [" all "]"
#define NO_PART     "'ranges': [], 'withoutPart': ['10.0.0.0/24']"

static void assert_tree(const char *name, const json_t *got, const char *wanted_text)
{
	json_auto_t *wanted = wanted_text ? tree_of(wanted_text) : NULL;
	cleanup_free char *shown = json_dumps(got, JSON_SORT_KEYS);

	ck_assert_msg(got == wanted || json_equal(got, wanted), "%s: is %s", name,
		shown ? shown : "unset");
}

static const struct {
	const char *name, *whole, *own, *subnets;
} subnets[] = {
	{"a part shows the gateway", "{" RANGES(LAN(BY("1"))) "}",
		"{" RANGES(PART("10", "19") BY("1") "}") "}", NULL},
	{"no part and no gateway", "{" RANGES(LAN("")) "}", "{" NO_PART "}", NULL},
	{"no part", "{" RANGES(DB ", " PART("10", "19") BY("1") "}") "}", "{" NO_PART "}",
		"[" LAN(BY("1")) "]"},
	{"a part without the gateway",
		"{" RANGES(PART("10", "19") "}, " PART("20", "29")
				BY("1") "}, " PART("30", "39") "}") "}",
		"{" RANGES(PART("10", "11") "}") "}", "[" LAN(BY("1")) "]"},
	{"one gateway twice",
		"{" RANGES(PART("10", "19") BY("1") "}, " PART("20", "29") BY("1") "}") "}",
		"{" RANGES(PART("20", "21") BY("1") "}") "}", NULL},
	{"two gateways",
		"{" RANGES(PART("10", "19") BY("1") "}, " PART("20", "29") BY("2") "}") "}",
		"{" RANGES(PART("10", "11") BY("1") "}") "}",
		"[" PART("20", "29") BY("2") "}, " LAN(BY("1")) "]"},
	{"two subnets", "{" RANGES(LAN("") ", " OTHER) "}",
		"{" RANGES(PART("10", "11") "}") "}", "[" LAN("") ", " OTHER "]"},
	{"the field goes again", "{" NO_PART ", 'subnets': [" LAN(BY("1")) "]}",
		"{" RANGES(PART("10", "11") BY("1") "}") ", 'subnets': [" LAN(BY("1")) "]}",
		NULL},
	{"the field stays", "{" NO_PART ", 'subnets': [" LAN(BY("1")) "]}", "{" NO_PART "}",
		"[" LAN(BY("1")) "]"},
};

START_TEST(subnets_of_a_node)
{
	json_auto_t *whole = tree_of(subnets[_i].whole), *own = tree_of(subnets[_i].own);
	json_auto_t *known = address_subnets_of(whole);

	address_subnets_set(own, known);
	assert_tree(subnets[_i].name, json_object_get(own, "subnets"), subnets[_i].subnets);
}
END_TEST

#define POOL(name, rest) "{'name': '" name "', " rest "}"
#define ONE(rest)        "[" POOL("lan", rest) "]"
#define OLD              RANGES(PART("10", "11") "}")
#define NEW_PART         RANGES(PART("20", "29") "}")

static const struct {
	const char *name, *older, *newer, *wanted;
} parts[] = {
	{"the same part", ONE(OLD), ONE(OLD ", 'routes': []"), NULL},
	{"another part", ONE(OLD), ONE(NEW_PART ", 'routes': []"), ONE(NEW_PART)},
	{"another name", ONE(OLD), "[" POOL("x", RANGES(OTHER)) ", " POOL("y", NEW_PART) "]",
		ONE(NEW_PART)},
	{"the part of a sibling", "[" POOL("lan", OLD) ", " POOL("y", NEW_PART) "]",
		"[" POOL("y", NEW_PART) "]", NULL},
	{"another subnet", ONE(OLD),
		"[" POOL("lan", RANGES(OTHER)) ", " POOL("y", NEW_PART) "]", NULL},
	{"another address space", ONE(OLD), ONE(NEW_PART ", 'addressSpace': 'b'"), NULL},
	{"the same address space", ONE(OLD ", 'addressSpace': 'b'"),
		ONE(NEW_PART ", 'addressSpace': 'b'"), ONE(NEW_PART ", 'addressSpace': 'b'")},
	{"not divided", ONE(OLD ", 'nodeLocal': true"), ONE(NEW_PART), NULL},
	{"its own gateway", ONE(RANGES(PART("10", "11") BY("1") "}")),
		ONE(RANGES(PART("20", "29") BY("2") "}")),
		ONE(RANGES(PART("20", "29") BY("1") "}"))},
	{"still no gateway", ONE(OLD), ONE(RANGES(PART("20", "29") BY("2") "}")),
		ONE(NEW_PART)},
	{"its own StatefulSets", ONE(RANGES(DB ", " PART("10", "11") "}")),
		ONE(RANGES(PART("20", "29") "}, " PART("1", "4") ", 'statefulSet': 'a/b'}")),
		ONE(RANGES(DB ", " PART("20", "29") "}"))},
	{"only StatefulSets are left", ONE(OLD), ONE(RANGES(DB)), NULL},
	{"no part, and no successor", ONE(NO_PART), "[]", NULL},
	{"no new family", ONE(OLD), ONE(RANGES(PART("20", "29") "}, " SIX("5"))),
		ONE(NEW_PART)},
	{"no lack of a new family", ONE(OLD), ONE(NEW_PART ", 'withoutPart': ['fd00::/64']"),
		ONE(NEW_PART)},
	{"a family that was removed", ONE(RANGES(PART("10", "11") "}, " SIX("5"))),
		ONE(NEW_PART), ONE(RANGES(SIX("5") ", " PART("20", "29") "}"))},
	{"its last address", ONE(RANGES(PART("10", "11") BY("1") "}")),
		ONE(NO_PART ", 'subnets': [" LAN(BY("2")) "]"),
		ONE(NO_PART ", 'subnets': [" LAN(BY("1")) "]")},
	{"its first address", ONE(NO_PART ", 'subnets': [" LAN(BY("1")) "]"),
		ONE(RANGES(PART("20", "29") BY("2") "}")),
		ONE(RANGES(PART("20", "29") BY("1") "}"))},
	{"the same after release 0.5.0", ONE(NO_PART),
		ONE(RANGES(PART("20", "29") BY("2") "}")),
		ONE(RANGES(PART("20", "29") BY("2") "}"))},
};

START_TEST(part_in_an_older_spec)
{
	json_auto_t *older = tree_of(parts[_i].older), *newer = tree_of(parts[_i].newer);
	json_auto_t *got = address_pools_with_parts(older, newer);

	assert_tree(parts[_i].name, got, parts[_i].wanted);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("parts of ranges");
	TCase *tc = tcase_create("tables");

	tcase_add_loop_test(tc, subnets_of_a_node, 0, ARRAY_SIZE(subnets));
	tcase_add_loop_test(tc, part_in_an_older_spec, 0, ARRAY_SIZE(parts));
	suite_add_tcase(suite, tc);
	return unit_run(suite);
}
