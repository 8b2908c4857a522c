/* SPDX-License-Identifier: Apache-2.0 */
/* Which changes of a spec can be blamed when the network lan is cut off. */
#include <check.h>

#include "common/base/util.h"
#include "operatord/world/next_hops.h"
#include "tests/unit/unit.h"

#define SUBNET          "'subnet': '192.0.2.0/24'"
#define NETWORK(fields) "{'networks': [{'name': 'lan', " fields "}]}"
#define LAN(fields)     NETWORK(SUBNET ", 'gateway': '192.0.2.1', " fields)
#define PLAIN           LAN("'count': 8")
#define RANGE(gateway)  "'ranges': [{" SUBNET ", 'gateway': '192.0.2." gateway "'}]"
#define POOLS(fields, a, b)                                                                    \
	"{'pools': [{'name': 'lan', " fields "}], 'addressPools': "                            \
	"[{'name': 'a', " RANGE(a) "}, {'name': 'b', " RANGE(b) "}]}"
#define FROM_A "'parameters': {'interface': {'addressPool': 'a'}}"
#define IFACES(a, b)                                                                           \
	"{'pools': [{'name': 'lan', 'filter': {'groups': ['a']}}], 'deviceManagerConfigs': "   \
	"{'macvlan': {'ifaces': [{'group': 'a', " a "}, {'group': 'b', " b "}]}}}"
#define BORROWED(gateway)                                                                      \
	"{'networks': [{'name': 'lan', 'addressPool': 'a'}, {'name': 'a', " RANGE(gateway) "}]}"
#define BESIDE(gateway) "{'networks': [{'name': 'lan'}, {'name': 'a', " RANGE(gateway) "}]}"

static const struct change {
	const char *before, *after;
	bool is_blamed;
} changes[] = {
	{PLAIN, NETWORK(SUBNET ", 'gateway': '192.0.2.254'"), true},
	{PLAIN, NETWORK("'subnet': '192.0.2.0/25', 'gateway': '192.0.2.1'"), true},
	{PLAIN, LAN("'routes': [{'destination': '10.0.0.0/8'}]"), true},
	{PLAIN, LAN("'parameters': {'routes': []}"), true},
	{PLAIN, LAN("'parent': 'eth1'"), true},
	{PLAIN, LAN("'vlan': 7"), true},
	{PLAIN, LAN("'type': 'ipvlan'"), true},
	{PLAIN, LAN("'mode': 'vepa'"), true},
	{"{}", PLAIN, true},
	{NETWORK("'dhcp': true"), NETWORK("'dhcp': true, 'gateways': ['192.0.2.9']"), true},
	{NETWORK(RANGE("1")), NETWORK(RANGE("2")), true},
	{BORROWED("1"), BORROWED("2"), true},
	{POOLS(FROM_A, "1", "1"), POOLS(FROM_A, "2", "1"), true},
	{POOLS("'filter': {}", "1", "1"), POOLS("'filter': {}", "1", "2"), true},
	{IFACES("'vlan': 1", "'vlan': 2"), IFACES("'vlan': 3", "'vlan': 2"), true},

	{PLAIN, LAN("'mtu': 1400, 'ingress': [], 'egress': [], 'antiSpoofing': true"), false},
	{PLAIN, LAN("'limits': [{'vlans': [0]}], 'watch': true"), false},
	{PLAIN, LAN("'parameters': {'interface': {'mtu': 1400}, 'ingress': []}"), false},
	{PLAIN, LAN("'range': '192.0.2.10-99', 'exclude': ['192.0.2.50']"), false},
	{BESIDE("1"), BESIDE("2"), false},
	{POOLS(FROM_A, "1", "1"), POOLS(FROM_A, "1", "2"), false},
	{IFACES("'vlan': 1", "'vlan': 2"), IFACES("'vlan': 1, 'count': 9", "'vlan': 3"), false},
};

static json_t *next_hops_of_text(const char *text)
{
	cleanup_free char *copy = xstrdup(text);
	json_auto_t *spec = NULL;

	for (char *quote = copy; (quote = strchr(quote, '\''));)
		*quote = '"';
	spec = json_loads(copy, 0, NULL);
	ck_assert_msg(spec, "%s", copy);
	return next_hops_of_spec(spec);
}

START_TEST(test_change)
{
	const struct change *c = &changes[_i];
	json_auto_t *before = next_hops_of_text(c->before),
		    *after = next_hops_of_text(c->after);

	ck_assert_msg(next_hops_differ(before, after, "lan") == c->is_blamed, "%s", c->after);
	ck_assert(!c->is_blamed || next_hops_differ(before, after, ""));
	ck_assert(!next_hops_differ(before, after, "unknown"));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("next_hops");
	TCase *tests = tcase_create("next_hops");

	tcase_add_loop_test(tests, test_change, 0, ARRAY_SIZE(changes));
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
