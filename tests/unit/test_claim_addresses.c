/* SPDX-License-Identifier: Apache-2.0 */
/* Which addresses a pod gets from the ranges of its node. */
#include "statd/addresses/claim_addresses.h"
#include "tests/unit/links.h"
#include "tests/unit/unit.h"

#define PART(first, last)                                                                      \
	"{'subnet': '10.0.0.0/24', 'rangeStart': '10.0.0." first                               \
	"', 'rangeEnd': '10.0.0." last "'"
#define LAN(rest)   "{'name': 'lan', " rest "}"
#define OTHER(rest) "{'name': 'other', 'ranges': [" PART("10", "11") rest
#define TWO         "'ranges': [" PART("10", "11") "}]"
#define ONE         "'ranges': [" PART("10", "10") "}]"
#define SIX         "{'subnet': 'fd00::/64', 'rangeStart': 'fd00::5', 'rangeEnd': 'fd00::5'}"
#define DB          PART("5", "6") ", 'statefulSet': 'default/db'}"
#define NO_PART     "'withoutPart': ['10.0.0.0/24']"
#define IN(pool)    "{'interface': {'addressPool': '" pool "'}}"
#define FIRST       "range=10.0.0.10/24"
#define SECOND      "range=10.0.0.11/24"

/* held: the addresses of the pod "old", whose parameters are held_by. wanted: the new link's, or its error. */
static const struct taking {
	const char *name, *pool, *wanted, *pod, *own, *held, *held_by, *other_pool, *waits_in,
		*link;
} takings[] = {
	{.name = "the first", LAN(TWO), FIRST},
	{.name = "both families",
		LAN("'ranges': [" SIX ", " PART("10", "11") "}]"),
		FIRST " range=fd00::5/64"},
	{.name = "the next", LAN(TWO), SECOND, .held = FIRST},
	{.name = "the next range",
		LAN("'ranges': [" PART("10", "10") "}, " PART("20", "29") "}]"),
		"range=10.0.0.20/24",
		.held = FIRST},
	{.name = "full",
		LAN(TWO),
		"busy: address pool lan has no free IPv4 address",
		.held = FIRST " " SECOND,
		.waits_in = "10.0.0.0/24"},
	{.name = "its holder",
		LAN(ONE),
		"busy: address pool lan has no free IPv4 address (pod old has 10.0.0.10)",
		.held = FIRST,
		.waits_in = "10.0.0.0/24"},
	{.name = "IPv6 is full",
		LAN("'ranges': [" PART("10", "11") "}, " SIX "]"),
		"busy: address pool lan has no free IPv6 address (pod old has fd00::5)",
		.held = "range=fd00::5/64",
		.waits_in = "fd00::/64"},
	{.name = "beside its static one",
		LAN(TWO),
		"static=10.0.0.10/24 " SECOND,
		.own = "static=10.0.0.10/24"},
	{.name = "not a gateway of the pool",
		LAN(TWO ", 'routes': [{'destination': 'default', 'gateway': '10.0.0.10'}]"),
		SECOND},
	{.name = "not a gateway of the claim",
		LAN(TWO),
		SECOND,
		.link = "{'interface': {'addressPool': 'lan'}, 'routes': [{'destination': 'default', 'gateway': '10.0.0.10'}]}"},
	{.name = "not the gateway of the subnet",
		LAN(TWO ", 'subnets': [{'subnet': '10.0.0.0/24', 'gateway': '10.0.0.10'}]"),
		SECOND},
	{.name = "by ordinal",
		LAN("'ranges': [" DB ", " PART("10", "11") "}]"),
		"range=10.0.0.6/24",
		"db-1"},
	{.name = "by ordinal without a part",
		LAN("'ranges': [" DB "], " NO_PART),
		"range=10.0.0.5/24",
		"db-0"},
	{.name = "beyond the ordinals",
		LAN("'ranges': [" DB "]"),
		"invalid: address pool lan: the range of StatefulSet default/db in 10.0.0.0/24 has 2 addresses, and pod db-2 needs 3: raise its rangeEnd",
		"db-2"},
	{.name = "ordinal in use",
		LAN("'ranges': [" DB "]"),
		"busy: address pool lan: pod db-0 waits for its address 10.0.0.5/24, which another device of this node or a gateway has",
		"db-0",
		.held = "range=10.0.0.5/24"},
	{.name = "only ordinals",
		LAN("'ranges': [" DB "]"),
		"invalid: address pool lan has only ranges of StatefulSets, such as default/db, and this pod is of none of them: add a range without statefulSet"},
	{.name = "not reserved by another pool",
		LAN("'ranges': [" PART("10", "12") "}]"),
		"range=10.0.0.12/24",
		.other_pool = OTHER(", 'statefulSet': 'a/b'}]}")},
	{.name = "no part",
		LAN(NO_PART),
		"busy: address pool lan: the operator has no part of 10.0.0.0/24 left for this node: the node has asked for more; if this lasts, check that netclaim-operator runs, and run 'kubectl netclaim networks'",
		.waits_in = "10.0.0.0/24"},
	{.name = "ips without a part",
		LAN(NO_PART),
		"ips=10.0.0.53/24",
		.own = "ips=10.0.0.53/24"},
	{.name = "a plugin is asked later",
		LAN("'ipam': {'type': 'x'}, 'routes': [{'destination': 'default', 'viaRouter': true}]"),
		""},
	{.name = "no router",
		LAN(TWO ", 'routes': [{'destination': 'default', 'viaRouter': true}]"),
		"invalid: the route to default has viaRouter, but address pool lan names no IPv4 router: give the route a gateway"},
	{.name = "no such pool",
		OTHER("}]}"),
		"invalid: parameters.interface.addressPool: the configuration of this node has no address pool \"lan\""},
	{.name = "no pool", LAN(TWO), "", .link = "{}"},
	{.name = "another pool in the same space",
		LAN(TWO),
		SECOND,
		.held = FIRST,
		.held_by = IN("other"),
		.other_pool = OTHER("}]}")},
	{.name = "another space",
		LAN(TWO),
		FIRST,
		.held = FIRST,
		.held_by = IN("other"),
		.other_pool = OTHER("}], 'addressSpace': 'b'}")},
	{.name = "reserved in another space",
		LAN(TWO),
		FIRST,
		.other_pool = OTHER(", 'statefulSet': 'a/b'}], 'addressSpace': 'b'}")},
	{.name = "another space in the same pod",
		LAN(TWO),
		SECOND,
		"old",
		.held = FIRST,
		.held_by = IN("other"),
		.other_pool = OTHER("}], 'addressSpace': 'b'}")},
	{.name = "static in any space",
		LAN(TWO ", 'addressSpace': 'b'"),
		SECOND,
		.held = "static=10.0.0.10/24",
		.held_by = "{}"},
	{.name = "the space of a removed pool",
		LAN(TWO ", 'addressSpace': 'b'"),
		SECOND,
		.held = FIRST,
		.held_by =
			"{'interface': {'addressPool': 'gone'}, 'learnt': {'addressSpace': 'b'}}"},
	{.name = "a pool that has got a space",
		LAN(TWO ", 'addressSpace': 'b'"),
		SECOND,
		.held = FIRST},
};

struct node {
	struct address_pool pools[2];
	struct address_pool_list list;
	struct tables tables;
	struct address_turns turns;
	struct device_config config;
};

static void node_init(struct node *n, const struct taking *t)
{
	cleanup_free char *text = xasprintf(
		"{'DeviceName': 'lan-9', 'Manager': 'macvlan', 'ClaimNamespace': 'default', 'PodName': 'old', 'PodUID': 'old', 'ClaimUID': 'c', 'Config': %s}",
		t->held_by ? t->held_by : IN("lan"));
	struct alloc_row row;
	struct err err;

	*n = (struct node){.list.pools = {n->pools, t->other_pool ? 2 : 1}};
	rec_of(&rec_address_pool, t->pool, &n->pools[0]);
	if (t->other_pool)
		rec_of(&rec_address_pool, t->other_pool, &n->pools[1]);
	tables_init(&n->tables);
	rec_of(&rec_alloc_row, text, &row);
	add_addresses(row.config, t->held);
	ck_assert_int_eq(table_insert(n->tables.allocations, &row, &err), 0);
	rec_of(&rec_device_config, t->link ? t->link : IN("lan"), &n->config);
	add_addresses(&n->config, t->own);
}

static void node_fini(struct node *n)
{
	LIST_FOR_EACH (struct address_pool, pool, &n->list.pools)
		rec_fini(&rec_address_pool, pool);
	tables_fini(&n->tables);
	address_turns_fini(&n->turns);
	rec_fini(&rec_device_config, &n->config);
}

static char *outcome_text(int rc, const struct err *err, const struct device_config *config)
{
	return rc < 0 ? xasprintf("%s: %s", err_kind_info(err->kind)->name, err->message)
		      : addresses_text(config);
}

START_TEST(address_of_a_new_pod)
{
	const struct taking *t = &takings[_i];
	const char *pod = t->pod ? t->pod : "new";
	cleanup_strlist struct strlist given = {0}, subnets = {0};
	const struct address_use use = {.owner = {.namespace = "default",
						.claim_name = "c",
						.pod_name = pod,
						.pod_uid = pod},
		.given = &given};
	cleanup_free char *got = NULL, *waits_in = NULL;
	struct err err;
	struct node n;

	node_init(&n, t);
	got = outcome_text(
		claim_take_addresses(&n.list, &n.tables, &use, &n.turns, &n.config, &err), &err,
		&n.config);
	assert_text(t->name, got, t->wanted);
	address_wants_subnets(&n.turns.wants, &n.list, &subnets);
	waits_in = strlist_join(&subnets, " ");
	assert_text(t->name, waits_in, t->waits_in ? t->waits_in : "");
	node_fini(&n);
}
END_TEST

static const struct taking swaps[] = {
	{.name = "the next", LAN(TWO), SECOND, .own = FIRST},
	{.name = "pods have the others",
		LAN(TWO),
		"busy: address pool lan has no free IPv4 address: pods have 1, 02:00:00:00:00:01 answers for 10.0.0.10",
		.own = FIRST,
		.held = SECOND},
	{.name = "there is no other",
		LAN(ONE),
		"conflict: address pool lan has no free IPv4 address: pods have 0, 02:00:00:00:00:01 answers for 10.0.0.10",
		.own = FIRST},
};

START_TEST(address_that_a_host_has)
{
	const struct address_swap swap = {.search_ms = TAKEN_SKIP_MS,
		.namespace = "default",
		.claim_name = "c",
		.pod_uid = "new"};
	cleanup_free char *got = NULL;
	struct err err;
	struct node n;

	node_init(&n, &swaps[_i]);
	taken_set_answer(&n.turns.taken, "10.0.0.10", "02:00:00:00:00:01");
	got = outcome_text(
		claim_replace_address(&n.list, &n.tables, &n.turns, &swap, &n.config, &err),
		&err, &n.config);
	assert_text(swaps[_i].name, got, swaps[_i].wanted);
	ck_assert_uint_eq(n.config.learnt->addresses.n, 1);
	node_fini(&n);
}
END_TEST

static const struct taking reports[] = {
	{.name = "of a range", LAN(TWO), "10.0.0.10", .held = FIRST},
	{.name = "static", LAN(TWO), "", .held = "static=10.0.0.10/24", .held_by = "{}"},
	{.name = "nodeLocal", LAN(TWO ", 'nodeLocal': true"), "", .held = FIRST},
	{.name = "of a removed pool",
		LAN(TWO),
		"10.0.0.10",
		.held = FIRST,
		.held_by = IN("gone")},
	{.name = "in its space, whose number is stored",
		LAN(TWO ", 'addressSpace': 'b'"),
		"10.0.0.10-10.0.0.11%dcd72ae5",
		.held = FIRST " " SECOND},
};

START_TEST(addresses_in_use)
{
	cleanup_strlist struct strlist spans = {0};
	cleanup_ip_set struct ip_set in_use = {0}, parsed = {0};
	cleanup_free char *got = NULL;
	struct node n;

	node_init(&n, &reports[_i]);
	in_use = claim_pool_addresses(&n.list, &n.tables);
	ip_set_format(&in_use, &spans);
	got = strlist_join(&spans, " ");
	assert_text(reports[_i].name, got, reports[_i].wanted);
	parsed = ip_set_parse(&spans);
	ck_assert(ip_set_equal(&parsed, &in_use));
	node_fini(&n);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("addresses of a claim");
	TCase *tc = tcase_create("tables");

	tcase_add_loop_test(tc, address_of_a_new_pod, 0, ARRAY_SIZE(takings));
	tcase_add_loop_test(tc, address_that_a_host_has, 0, ARRAY_SIZE(swaps));
	tcase_add_loop_test(tc, addresses_in_use, 0, ARRAY_SIZE(reports));
	suite_add_tcase(suite, tc);
	return unit_run(suite);
}
