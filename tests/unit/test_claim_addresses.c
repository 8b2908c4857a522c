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
#define GIVE_MORE   ". Give the network more addresses, or end a pod that has one."
#define NO_FREE     "busy: address pool lan has no free IPv4 address"
#define ASKED                                                                                  \
	"the node has asked for more; if this lasts, check that netclaim-operator runs, and run 'kubectl netclaim networks'"
#define THREE(n) "static=10." n ".0.1/24 static=10." n ".0.2/24 static=10." n ".0.3/24"
#define FIFTEEN  THREE("2") " " THREE("3") " " THREE("4") " " THREE("5") " " THREE("6")
#define TOO_MANY                                                                               \
	"invalid: parameters.interface.addresses: an interface has at most 16 addresses, and one is to come from address pool lan"
#define WITH_CLIENT_MAC                                                                        \
	"{'interface': {'addressPool': 'lan'}, 'learnt': {'clientMAC': '02:00:00:00:00:09'}}"
#define HOST_MAC "02:00:00:00:00:01"

/* held: the addresses of the pod "old", whose parameters are held_by. wanted: the new link's, or its error.
 * given: to another device of the claim. freed: by an earlier pod of the name freed_by. of_node: the node's own
 * address. answered: by another host. shortage: the operator's text. */
static const struct taking {
	const char *name, *pool, *wanted, *pod, *own, *held, *held_by, *other_pool, *waits_in,
		*link;
	const char *given, *freed, *freed_by, *of_node, *answered, *shortage, *namespace,
		*skipped;
	bool has_operator, has_hidden_fields, replaces_held, replaces_other;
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
		"busy: address pool lan has no free IPv4 address" GIVE_MORE,
		.held = FIRST " " SECOND,
		.waits_in = "10.0.0.0/24"},
	{.name = "its holder",
		LAN(ONE),
		"busy: address pool lan has no free IPv4 address (pod old has 10.0.0.10)" GIVE_MORE,
		.held = FIRST,
		.waits_in = "10.0.0.0/24"},
	{.name = "IPv6 is full",
		LAN("'ranges': [" PART("10", "11") "}, " SIX "]"),
		"busy: address pool lan has no free IPv6 address (pod old has fd00::5)" GIVE_MORE,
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
	{.name = "gateways in any order",
		LAN("'ranges': [" PART("10",
			"13") "}], 'routes': [{'destination': 'default', 'gateway': '10.0.0.12'}, {'destination': '10.9.0.0/16', 'gateway': '10.0.0.10'}]"),
		"range=10.0.0.13/24",
		.held = SECOND},
	{.name = "not the gateway of its range",
		LAN("'ranges': [" PART("10", "10") ", 'gateway': '10.0.0.11'}, " PART(
			"11", "12") "}]"),
		"range=10.0.0.12/24",
		.held = FIRST},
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
		"busy: address pool lan: pod db-0 waits for its address 10.0.0.5/24, which pod old has. " CURE_OF_ORDINAL,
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
		"busy: address pool lan: the operator has no part of 10.0.0.0/24 left for this node: " ASKED,
		.waits_in = "10.0.0.0/24"},
	{.name = "the operator says who has them",
		LAN(NO_PART),
		NO_FREE ": node a has all",
		.waits_in = "10.0.0.0/24",
		.shortage = "node a has all"},
	{.name = "a full part",
		LAN(TWO),
		NO_FREE ": " ASKED,
		.held = FIRST " " SECOND,
		.waits_in = "10.0.0.0/24",
		.has_operator = true},
	{.name = "a full range of its own",
		LAN(TWO ", 'nodeLocal': true"),
		NO_FREE GIVE_MORE,
		.held = FIRST " " SECOND,
		.has_operator = true},
	{.name = "a node that cannot ask",
		LAN(TWO),
		NO_FREE
		": the node cannot ask for more while the API server hides fields of its configuration; 'kubectl netclaim status' says what to do",
		.held = FIRST " " SECOND,
		.waits_in = "10.0.0.0/24",
		.has_operator = true,
		.has_hidden_fields = true},
	{.name = "the second device", LAN(TWO), SECOND, .given = "10.0.0.10/24"},
	{.name = "the only one for two devices",
		LAN(ONE),
		NO_FREE GIVE_MORE,
		.given = "10.0.0.10/24",
		.waits_in = "10.0.0.0/24"},
	{.name = "one ordinal for two devices",
		LAN("'ranges': [" DB "]"),
		"invalid: address pool lan has one address for pod db-0, 10.0.0.5/24, and two of its devices ask for it: give each its own address pool",
		"db-0",
		.given = "10.0.0.5/24"},
	{.name = "in the place of its row",
		LAN(TWO),
		FIRST,
		.held = FIRST,
		.replaces_held = true},
	{.name = "in the place of another row",
		LAN(TWO),
		SECOND,
		.held = FIRST,
		.replaces_other = true},
	{.name = "a holder in another namespace",
		LAN(ONE),
		NO_FREE GIVE_MORE,
		.held = FIRST,
		.waits_in = "10.0.0.0/24",
		.namespace = "other"},
	{.name = "a holder of several",
		LAN(ONE),
		NO_FREE " (pod old has 10.0.0.10)" GIVE_MORE,
		.held = "static=10.9.0.9/24 static=10.8.0.9/24 " FIRST,
		.waits_in = "10.0.0.0/24"},
	{.name = "its last one", LAN(TWO), SECOND, .freed = "10.0.0.11/24", .freed_by = "new"},
	{.name = "not another's last one",
		LAN(TWO),
		SECOND,
		.freed = "10.0.0.10/24",
		.freed_by = "gone"},
	{.name = "another's last one at last",
		LAN(ONE),
		FIRST,
		.freed = "10.0.0.10/24",
		.freed_by = "gone"},
	{.name = "not the node's", LAN(TWO), SECOND, .of_node = "10.0.0.10"},
	{.name = "not a host's", LAN(TWO), SECOND, .answered = "10.0.0.10"},
	{.name = "a host's at last", LAN(ONE), FIRST, .answered = "10.0.0.10"},
	{.name = "the sixteenth", LAN(TWO), FIFTEEN " " FIRST, .own = FIFTEEN},
	{.name = "the seventeenth", LAN(TWO), TOO_MANY, .own = FIFTEEN " static=10.1.0.1/24"},
	{.name = "the seventeenth from a plugin",
		LAN("'ipam': {'type': 'x'}"),
		TOO_MANY,
		.own = FIFTEEN " static=10.1.0.1/24"},
	{.name = "whereabouts",
		LAN("'ipam': {'type': 'whereabouts'}"),
		"invalid: address pool lan: the reconciler of whereabouts would give the addresses of running pods to other pods: use ranges in a ClusterConfig, or switch the reconciler off and set reconcilerDisabled"},
	{.name = "DHCP without a pool",
		LAN(TWO),
		"",
		.link = "{'interface': {'addressing': 'DHCP'}, 'routes': [{'destination': 'default', 'viaRouter': true}]}"},
	{.name = "no router without a pool",
		LAN(TWO),
		"invalid: the route to default has viaRouter, but the claim has no address, so it names no IPv4 router: give the route a gateway",
		.link = "{'routes': [{'destination': 'default', 'viaRouter': true}]}"},
	{.name = "a client's MAC address with DHCP",
		LAN("'dhcp': {}"),
		"",
		.link = WITH_CLIENT_MAC},
	{.name = "a client's MAC address without",
		LAN(TWO),
		"invalid: parameters.interface.stableMAC: an ipvlan interface has the address of its parent, so this has an effect only with DHCP, which address pool lan does not have: remove it",
		.link = WITH_CLIENT_MAC},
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
		"invalid: parameters.interface.addressPool: the configuration of this node has no address pool \"lan\", and no such network with addresses"},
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
	struct ip_span span;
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
	if (t->freed)
		freed_add(&n->turns.freed,
			&(struct address_owner){.namespace = "default",
				.claim_name = "earlier",
				.pod_name = t->freed_by,
				.pod_claim_name = "net",
				.pod_uid = "earlier"},
			t->freed);
	if (t->of_node && ip_span_parse(t->of_node, &span))
		ip_set_append(&n->turns.taken.of_node, span);
	if (t->answered)
		taken_set_answer(&n->turns.taken, NULL, t->answered, HOST_MAC);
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

static void assert_skipped(const struct node *n, const char *name, const char *wanted)
{
	cleanup_strlist struct strlist spans = {};
	cleanup_ip_set struct ip_set skipped = {};
	cleanup_free char *got = NULL;

	claim_add_skipped(&n->list, &n->turns.taken, &skipped);
	ip_set_format(&skipped, &spans);
	got = strlist_join(&spans, " ");
	assert_text(name, got, wanted);
}

START_TEST(address_of_a_new_pod)
{
	const struct taking *t = &takings[_i];
	const char *pod = t->pod ? t->pod : "new";
	cleanup_strlist struct strlist given = {}, subnets = {};
	char uid[] = "c", device[] = "lan-8";
	const struct alloc_row other = {.claim_uid = uid, .device_name = device};
	json_auto_t *shortages = json_pack("{ss*}", "lan", t->shortage);
	struct address_use use = {
		.owner = {.namespace = t->namespace ? t->namespace : "default",
			.claim_name = "c",
			.pod_name = pod,
			.pod_claim_name = "net",
			.pod_uid = pod},
		.given = &given,
		.has_hidden_fields = t->has_hidden_fields,
		.has_operator = t->has_operator,
		.shortages = shortages};
	cleanup_free char *got = NULL, *waits_in = NULL;
	struct err err;
	struct node n;

	node_init(&n, t);
	if (t->given)
		strlist_add(&given, t->given);
	FOR_EACH_ALLOC_ROW (row, &n.tables)
		use.replaced = t->replaces_held ? row : t->replaces_other ? &other : NULL;
	got = outcome_text(
		claim_take_addresses(&n.list, &n.tables, &use, &n.turns, &n.config, &err), &err,
		&n.config);
	assert_text(t->name, got, t->wanted);
	LIST_FOR_EACH (const struct address_option, option, &n.config.interface->addresses)
		if (config_origin(&n.config, option->address) == ORIGIN_RANGE) {
			ck_assert_int_eq(option->no_dad.v, rec_ip_is_v6(option->address));
			ck_assert(strlist_has(&given, option->address->text));
		}
	if (config_has_origin(&n.config, ORIGIN_RANGE))
		ck_assert_pstr_eq(n.config.learnt->address_space, n.pools[0].address_space);
	address_wants_subnets(&n.turns.wants, &n.list, &subnets);
	waits_in = strlist_join(&subnets, " ");
	assert_text(t->name, waits_in, t->waits_in ? t->waits_in : "");
	node_fini(&n);
}
END_TEST

/* So an address is given again as late as possible, also if statd has not noted who had it. */
START_TEST(pods_take_turns)
{
	static const char *const wanted[] = {FIRST, SECOND, FIRST};
	struct err err;
	struct node n;

	node_init(&n, &takings[0]);
	for (size_t i = 0; i < ARRAY_SIZE(wanted); i++) {
		cleanup_strlist struct strlist given = {};
		const struct address_use use = {
			.owner = {.namespace = "default", .claim_name = "c"}, .given = &given};
		cleanup_free char *got = outcome_text(claim_take_addresses(&n.list, &n.tables,
							      &use, &n.turns, &n.config, &err),
			&err, &n.config);

		ck_assert_str_eq(got, wanted[i]);
		rec_fini(&rec_device_config, &n.config);
		rec_of(&rec_device_config, IN("lan"), &n.config);
	}
	node_fini(&n);
}
END_TEST

static const struct taking swaps[] = {
	{.name = "the next", LAN(TWO), SECOND, .own = FIRST},
	{.name = "pods have the others",
		LAN(TWO),
		"busy: address pool lan has no free IPv4 address: pods have 1 of them, 02:00:00:00:00:01 answers for 10.0.0.10" GIVE_MORE,
		.own = FIRST,
		.held = SECOND},
	{.name = "the node has the other",
		LAN(TWO),
		"conflict: address pool lan has no free IPv4 address: pods have 0 of them, the node needs 1 of them as its own addresses or next hops, such as 10.0.0.11, " HOST_MAC
		" answers for 10.0.0.10" GIVE_MORE,
		.own = FIRST,
		.of_node = "10.0.0.11"},
	{.name = "not a gateway",
		LAN("'ranges': [" PART("10",
			"12") "}], 'routes': [{'destination': 'default', 'gateway': '10.0.0.11'}]"),
		"range=10.0.0.12/24",
		.own = FIRST},
	{.name = "not reserved",
		LAN("'ranges': [" PART("10", "12") "}]"),
		"range=10.0.0.12/24",
		.own = FIRST,
		.other_pool = OTHER(", 'statefulSet': 'a/b'}]}")},
	{.name = "the other is a gateway",
		LAN(TWO ", 'routes': [{'destination': 'default', 'gateway': '10.0.0.11'}]"),
		"conflict: address pool lan has no free IPv4 address: pods have 0 of them, " HOST_MAC
		" answers for 10.0.0.10" GIVE_MORE,
		.own = FIRST,
		.skipped = "10.0.0.10-10.0.0.11"},
	{.name = "the next range has no router",
		LAN("'ranges': [" PART("10",
			"10") ", 'gateway': '10.0.0.1'}, {'subnet': '10.5.0.0/24'}], 'routes': [{'destination': 'default', 'viaRouter': true}]"),
		"invalid: the route to default has viaRouter, but the range of its address names no IPv4 router: give the route a gateway",
		.own = FIRST},
	{.name = "hosts have both",
		LAN(TWO),
		"conflict: address pool lan has no free IPv4 address: pods have 0 of them, " HOST_MAC
		" answers for 10.0.0.11, " HOST_MAC " answers for 10.0.0.10" GIVE_MORE,
		.own = FIRST,
		.answered = "10.0.0.11"},
	{.name = "there is no other",
		LAN(ONE),
		"conflict: address pool lan has no free IPv4 address, because another host has its only one: " HOST_MAC
		" answers for 10.0.0.10. Change the address of that host, or that of the network.",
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
	taken_set_answer(&n.turns.taken, NULL, "10.0.0.10", HOST_MAC);
	got = outcome_text(
		claim_replace_address(&n.list, &n.tables, &n.turns, &swap, &n.config, &err),
		&err, &n.config);
	assert_text(swaps[_i].name, got, swaps[_i].wanted);
	ck_assert_uint_eq(n.config.learnt->addresses.n, 1);
	if (swaps[_i].skipped)
		assert_skipped(&n, swaps[_i].name, swaps[_i].skipped);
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
	cleanup_strlist struct strlist spans = {};
	cleanup_ip_set struct ip_set in_use = {}, parsed = {};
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

static const struct taking skips[] = {
	{.name = "the node's and a host's",
		LAN(TWO),
		"10.0.0.10-10.0.0.11",
		.of_node = "10.0.0.10",
		.answered = "10.0.0.11"},
	{.name = "outside the ranges",
		LAN(TWO),
		"",
		.of_node = "10.0.0.12",
		.answered = "10.0.0.13"},
	{.name = "nodeLocal", LAN(TWO ", 'nodeLocal': true"), "", .of_node = "10.0.0.10"},
	{.name = "a host of another space",
		LAN(TWO ", 'addressSpace': 'b'"),
		"",
		.answered = "10.0.0.10"},
	{.name = "in each space",
		LAN(TWO),
		"10.0.0.10 10.0.0.10%dcd72ae5",
		.of_node = "10.0.0.10",
		.other_pool = OTHER("}], 'addressSpace': 'b'}")},
	{.name = "the gateway of a claim that waits",
		LAN(ONE),
		"10.0.0.10",
		.link = "{'interface': {'addressPool': 'lan'}, 'routes': [{'destination': 'default', 'gateway': '10.0.0.10'}]}"},
};

START_TEST(addresses_that_the_node_skips)
{
	cleanup_strlist struct strlist given = {};
	const struct address_use use = {
		.owner = {.namespace = "default", .claim_name = "c"}, .given = &given};
	struct err err;
	struct node n;

	node_init(&n, &skips[_i]);
	(void)claim_take_addresses(&n.list, &n.tables, &use, &n.turns, &n.config, &err);
	assert_skipped(&n, skips[_i].name, skips[_i].wanted);
	node_fini(&n);
}
END_TEST

START_TEST(lease_beside_sixteen_addresses)
{
	cleanup_strlist struct strlist leased = {};
	struct err err;
	struct node n;

	node_init(&n, &(struct taking){.pool = LAN(TWO), .link = "{}", .own = FIFTEEN});
	strlist_add(&leased, "10.0.0.5/24");
	ck_assert_int_eq(config_add_addresses(&n.config, &leased, ORIGIN_DHCP, &err), 0);
	ck_assert_int_eq(config_add_addresses(&n.config, &leased, ORIGIN_DHCP, &err), -1);
	ck_assert_str_eq(err.message,
		"parameters.interface.addresses: an interface has at most 16 addresses, and 1 would come from DHCP");
	node_fini(&n);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("addresses of a claim");
	TCase *tc = tcase_create("tables");

	tcase_add_loop_test(tc, address_of_a_new_pod, 0, ARRAY_SIZE(takings));
	tcase_add_test(tc, pods_take_turns);
	tcase_add_loop_test(tc, address_that_a_host_has, 0, ARRAY_SIZE(swaps));
	tcase_add_loop_test(tc, addresses_in_use, 0, ARRAY_SIZE(reports));
	tcase_add_loop_test(tc, addresses_that_the_node_skips, 0, ARRAY_SIZE(skips));
	tcase_add_test(tc, lease_beside_sixteen_addresses);
	suite_add_tcase(suite, tc);
	return unit_run(suite);
}
