/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which links are in one layer-2 network, on the real kernel. The cases with VLANs, ipvlan and
 * bonds need another kernel than that of many test machines, and run if the program has the
 * argument "all": tests/integration/networks/test_node_keeps_links.py.
 */
#include <check.h>
#include <sched.h>
#include <string.h>
#include <unistd.h>

#include "common/manager/node/segment.h"
#include "tests/unit/unit.h"

#define BRIDGE "link add br0 type bridge\nlink set p master br0\n"
#define BOND   "link add bond0 type bond\nlink set p master bond0\nlink set q master bond0\n"
#define VLAN(lower, id) "link add link " lower " name " lower "." id " type vlan id " id "\n"
#define FILTER          "link add br0 type bridge vlan_filtering 1\nlink set p master br0\n"

/* The host has the links p and q, and what the commands of ip(8) and bridge(8) add. */
struct row {
	const char *ip, *link, *uplink;
	uint16_t vlan;
	bool is_shared;
	const char *bridge;
};

static const struct row plain[] = {
	{"", "p", "p", 0, true, ""},
	{"", "p", "p", 7, false, ""},
	{"", "q", "p", 0, false, ""},
	{"", "far-p", "p", 0, false, ""},
	{"", "p", "missing", 0, false, ""},
	{BRIDGE, "br0", "p", 0, true, ""},
	{BRIDGE, "br0", "p", 7, false, ""},
	{BRIDGE, "br0", "q", 0, false, ""},
	{BRIDGE "link add link br0 name m type macvlan\n", "m", "p", 0, true, ""},
	{"link add link p name m type macvlan\n", "p", "m", 0, true, ""},
};

static const struct row tagged[] = {
	{VLAN("p", "7"), "p.7", "p", 7, true, ""},
	{VLAN("p", "7"), "p.7", "p", 8, false, ""},
	{VLAN("p", "7"), "p.7", "p", 0, false, ""},
	{VLAN("p", "7"), "p", "p.7", 0, false, ""},
	{VLAN("p", "7") VLAN("p.7", "8"), "p.7.8", "p.7", 8, true, ""},
	{VLAN("p", "7") VLAN("p.7", "8"), "p.7.8", "p", 8, false, ""},
	{"link add link p name s type vlan id 7 protocol 802.1ad\n", "s", "p", 7, false, ""},
	{"link add link p name i type ipvlan\n", "i", "p", 0, true, ""},
	{BOND VLAN("bond0", "7"), "bond0.7", "q", 7, true, ""},
	{BOND VLAN("bond0", "7"), "bond0.7", "q", 0, false, ""},
	{BRIDGE VLAN("br0", "7"), "br0.7", "p", 7, true, ""},
	{"link add red type vrf table 9\nlink set p master red\n", "red", "p", 0, false, ""},
	{FILTER, "br0", "p", 0, true, ""},
	{FILTER, "br0", "br0", 1, true, ""},
	{FILTER, "br0", "p", 0, false,
		"vlan add dev p vid 7 pvid untagged\nvlan del dev p vid 1\n"},
	{FILTER, "br0", "p", 7, true,
		"vlan add dev br0 vid 7 pvid untagged self\nvlan add dev p vid 5-9\n"},
	{FILTER VLAN("br0", "7"), "br0.7", "p", 7, false, "vlan add dev br0 vid 7 self\n"},
	{FILTER VLAN("br0", "7"), "br0.7", "p", 0, true,
		"vlan add dev br0 vid 7 self\nvlan add dev p vid 7 pvid untagged\n"},
};

static void run_batch(const char *command, const char *lines)
{
	/* NOLINTNEXTLINE(cert-env33-c): a constant */
	FILE *input = popen(command, "w");

	ck_assert_ptr_nonnull(input);
	ck_assert_int_ge(fputs(lines, input), 0);
	ck_assert_int_eq(pclose(input), 0);
}

static void check_row(const struct row *row)
{
	cleanup_free char *lines = xasprintf("link add p type veth peer name far-p\nlink add q "
					     "type veth peer name far-q\n%s",
		row->ip);
	cleanup_nl struct nl host = {};
	bool is_shared = !row->is_shared;
	struct err err = ERR_INIT;

	ck_assert_int_eq(unshare(CLONE_NEWNET), 0);
	run_batch("ip -batch -", lines);
	if (*row->bridge)
		run_batch("bridge -batch -", row->bridge);
	ck_assert_int_eq(nl_init(&host, -1, &err), 0);
	ck_assert_msg(segment_is_shared(&host, (int)if_nametoindex(row->link), row->uplink,
			      row->vlan, &is_shared, &err) == 0,
		"%s", err.message);
	ck_assert_int_eq(is_shared, row->is_shared);
}

START_TEST(untagged_links)
{
	check_row(&plain[_i]);
}
END_TEST

START_TEST(tagged_links)
{
	check_row(&tagged[_i]);
}
END_TEST

static Suite *suite(bool with_tagged)
{
	Suite *s = suite_create("segment");
	TCase *c = tcase_create("one namespace");

	tcase_add_loop_test(c, untagged_links, 0, ARRAY_SIZE(plain));
	if (with_tagged)
		tcase_add_loop_test(c, tagged_links, 0, ARRAY_SIZE(tagged));
	suite_add_tcase(s, c);
	return s;
}

int main(int argc, char **argv)
{
	if (geteuid() != 0)
		return unit_skip("test_segment", "making network namespaces needs root");
	return unit_run_forked(suite(argc > 1 && strcmp(argv[1], "all") == 0));
}
