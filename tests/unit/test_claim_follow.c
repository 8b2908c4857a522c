/* SPDX-License-Identifier: Apache-2.0 */
/* What a running pod gets of a changed network, what the limits say of it, and how the row of an earlier release is completed. */
#include "statd/plan/claim_adopt.h"
#include "statd/plan/claim_follow.h"
#include "statd/plan/claim_limits.h"
#include "tests/unit/links.h"
#include "tests/unit/unit.h"

struct node {
	struct node_config config;
	struct alloc_row row;
};

/* network: the fields of the network "lan", or NULL for a node without it. */
static void node_init(
	struct node *n, const char *network, const char *link, const char *addresses)
{
	cleanup_free char *object = xasprintf(
		"{'apiVersion': 'cilium.io/v2alpha1', 'kind': 'CiliumNetworkDriverNodeConfig', 'metadata': {'name': 'n'}, 'spec': {'networks': [{'name': '%s', %s}]}}",
		network ? "lan" : "other", network ? network : "'dhcp': true");
	cleanup_free char *row = xasprintf(
		"{'DeviceName': 'lan-0', 'Manager': 'macvlan', 'LogicalPool': 'lan', 'ClaimNamespace': 'default', 'PodUID': 'p', 'ClaimUID': 'c', 'Config': %s}",
		link);
	json_auto_t *tree = tree_of(object);
	struct err err;

	ck_assert_msg(
		config_decode(tree, NULL, NULL, &n->config, &err) == 0, "%s", err.message);
	rec_of(&rec_alloc_row, row, &n->row);
	n->row.prepared = xcalloc(1, sizeof(*n->row.prepared));
	add_addresses(n->row.config, addresses);
}

static void node_fini(struct node *n)
{
	config_fini(&n->config);
	rec_fini(&rec_alloc_row, &n->row);
}

static void set_offer(struct node *n, const char *text)
{
	if (!text)
		return;
	n->row.offer = xcalloc(1, sizeof(*n->row.offer));
	rec_of(&rec_address_result, text, n->row.offer);
}

/* The paths, "-" before what is removed, and each sysctl with its value. */
static char *change_text(const struct alloc_row *row)
{
	static const struct link_change none;
	const struct link_change *c = row->change ? row->change : &none;
	cleanup_strlist struct strlist words = {};

	strlist_add_all(&words, &c->paths);
	LIST_FOR_EACH (const struct route_option, route, &c->routes)
		strlist_printf(&words, "-route:%s", route->destination->text);
	LIST_FOR_EACH (const struct neighbor_option, neighbor, &c->neighbors)
		strlist_printf(&words, "-neighbor:%s", neighbor->destination->text);
	LIST_FOR_EACH (const struct rule_option, rule, &c->rules)
		strlist_printf(&words, "-rule:%d", (int)rule->table.v);
	LIST_FOR_EACH (const struct sysctl_setting, setting, &c->sysctls)
		strlist_printf(
			&words, "%s=%s", setting->leaf, setting->value ? setting->value : "");
	return words.n > 0 ? strlist_join(&words, " ") : xstrdup("");
}

#define SUBNET "'subnet': '10.0.0.0/24'"
#define ROUTED SUBNET ", 'gateway': '10.0.0.1', 'routes': [{'destination': '10.9.0.0/16'}]"
#define MTU(n) ", 'parameters': {'interface': {'mtu': " #n "}}"
#define LINK(interface, rest) "{'interface': {'addressPool': 'lan'" interface "}" rest "}"
#define OWN                   "range=10.0.0.5/24"
#define BY_HAND               "static=10.0.0.5/24"
#define FAR                   "{'destination': '10.9.0.0/16', 'gateway': '10.0.0.1'}"
#define HAS_FAR     ", 'routes': [" FAR "], 'learnt': {'routes': true, 'routers': ['10.0.0.1']}"
#define BY_ROUTER   "10.9.0.0/16>10.0.0.1 routers 10.0.0.1"
#define LEASE(rest) "{'addresses': ['10.0.0.5/24']" rest "}"

static const struct {
	const char *name, *network, *link, *addresses, *routes, *change, *error, *offer;
} descriptions[] = {
	{.name = "no change", ROUTED, LINK("", HAS_FAR), OWN, BY_ROUTER, ""},
	{.name = "a new route", ROUTED, LINK("", ""), OWN, BY_ROUTER, "routes " CHANGE_ROUTER},
	{.name = "no routes any more",
		SUBNET,
		LINK("", HAS_FAR),
		OWN,
		"",
		"routes " CHANGE_ROUTER " -route:10.9.0.0/16"},
	{.name = "no longer routes: []",
		ROUTED,
		LINK("", ", 'learnt': {'routes': false, 'routers': ['10.0.0.1']}"),
		OWN,
		BY_ROUTER,
		"routes accept_ra_defrtr= ra_defrtr_metric=65536"},
	{.name = "the claim's routes: []",
		ROUTED,
		LINK("",
			", 'learnt': {'routes': false, 'routers': ['10.0.0.1'], 'pinned': ['routes']}"),
		OWN,
		"routers 10.0.0.1",
		""},
	{.name = "the claim's routes",
		ROUTED,
		LINK("",
			", 'routes': [{'destination': '10.8.0.0/16'}], 'learnt': {'routers': ['10.0.0.1']}"),
		OWN,
		"10.8.0.0/16 routers 10.0.0.1",
		""},
	{.name = "the network was removed", NULL, LINK("", HAS_FAR), OWN, BY_ROUTER, ""},
	{.name = "its MTU stays then",
		NULL,
		LINK(", 'mtu': 1400", ", 'learnt': {'ofPool': ['interface.mtu']}"),
		OWN,
		"",
		""},
	{.name = "both are wrong",
		SUBNET
		", 'routes': [{'destination': '10.8.0.0/16', 'gateway': '10.7.0.1'}]" MTU(1200),
		LINK("", HAS_FAR),
		"static=fd00::5/64 " OWN,
		BY_ROUTER,
		"",
		"parameters."},
	{.name = "the network has moved",
		"'subnet': '10.5.0.0/24', 'gateway': '10.5.0.1'" MTU(1400),
		LINK("", HAS_FAR),
		OWN,
		BY_ROUTER,
		"interface.mtu"},
	{.name = "the network has DHCP now",
		"'dhcp': true",
		LINK("", HAS_FAR),
		OWN,
		BY_ROUTER,
		""},
	{.name = "a route that cannot be",
		SUBNET
		", 'routes': [{'destination': '10.8.0.0/16', 'gateway': '10.7.0.1'}]" MTU(1400),
		LINK("", HAS_FAR),
		OWN,
		BY_ROUTER,
		"interface.mtu",
		"routes[0].gateway: 10.7.0.1 is in no subnet"},
	{.name = "an MTU that cannot be",
		ROUTED MTU(1200),
		LINK("", ""),
		"static=fd00::5/64 " OWN,
		BY_ROUTER,
		"routes " CHANGE_ROUTER,
		"too small for IPv6"},
	{.name = "neither can be",
		"'subnet': '10.5.0.0/24'" MTU(1200),
		LINK("", HAS_FAR),
		"static=fd00::5/64 " OWN,
		BY_ROUTER,
		"",
		"too small for IPv6"},
	{.name = "limits of addresses",
		ROUTED ", 'limits': [{'addressPools': ['lan']}]",
		LINK("", HAS_FAR),
		OWN,
		BY_ROUTER,
		"autoconf=0"},
	{.name = "limits no longer",
		ROUTED,
		LINK("",
			", 'routes': [" FAR
			"], 'learnt': {'routes': true, 'routers': ['10.0.0.1'], 'noAutoconf': true}"),
		OWN,
		BY_ROUTER,
		"autoconf="},
	{.name = "a renewal",
		"'dhcp': true",
		LINK("", HAS_FAR),
		"dhcp=10.0.0.5/24",
		"0.0.0.0/0>10.0.0.2 routers 10.0.0.2",
		"routes " CHANGE_ROUTER " interface.mtu -route:10.9.0.0/16",
		NULL,
		LEASE(", 'mtu': 1400, 'routes': [{'destination': '0.0.0.0/0', 'gateway': '10.0.0.2'}]")},
	{.name = "a renewal without the router",
		"'dhcp': true, 'routes': [{'destination': '10.9.0.0/16', 'viaRouter': true}]",
		LINK("", HAS_FAR),
		"dhcp=10.0.0.5/24",
		BY_ROUTER,
		"",
		"names a router",
		LEASE("")},
	{.name = "a gateway for a static address",
		"'gateway': '10.0.0.1'",
		"{}",
		BY_HAND,
		"routers 10.0.0.1",
		CHANGE_ROUTER},
	{.name = "a gateway in another subnet", "'gateway': '10.1.0.1'", "{}", BY_HAND, "", ""},
	{.name = "the pod is the gateway", "'gateway': '10.0.0.5'", "{}", BY_HAND, "", ""},
	{.name = "a link-local gateway needs IPv6",
		"'gateway': 'fe80::1'",
		"{}",
		BY_HAND,
		"",
		""},
	{.name = "a gateway for SLAAC",
		"'gateways': ['10.0.0.1', 'fd00::1']",
		"{'interface': {'addressing': 'SLAAC'}}",
		NULL,
		"routers fd00::1",
		CHANGE_ROUTER},
	{.name = "a gateway instead of the plugin's",
		"'ipam': {'type': 'x'}, 'gateway': '10.0.0.1'",
		LINK("", ""),
		"plugin=10.0.0.5/24",
		"0.0.0.0/0>10.0.0.1 routers 10.0.0.1",
		"routes " CHANGE_ROUTER,
		NULL,
		LEASE(", 'gateways': ['10.0.0.2'], 'routes': [{'destination': '0.0.0.0/0', 'gateway': '10.0.0.2'}]")},
	{.name = "a static pod that has started without a default route",
		ROUTED,
		"{'interface': {'defaultRoute': 'Preferred'}, 'learnt': {'withoutDefaultIPv4': true}}",
		BY_HAND,
		"routers 10.0.0.1",
		CHANGE_ROUTER},
	{.name = "also at the next look",
		ROUTED,
		"{'interface': {'defaultRoute': 'Preferred'}, 'learnt': {'withoutDefaultIPv4': true, 'routers': ['10.0.0.1']}}",
		BY_HAND,
		"routers 10.0.0.1",
		""},
	{.name = "a static pod that awaits the gateway",
		ROUTED,
		"{'interface': {'defaultRoute': 'Preferred'}}",
		BY_HAND,
		"default>10.0.0.1 routers 10.0.0.1",
		"routes " CHANGE_ROUTER},
};

START_TEST(description_of_a_running_pod)
{
	cleanup_free char *routes = NULL, *change = NULL;
	const char *name = descriptions[_i].name, *error = descriptions[_i].error;
	struct device_config described;
	struct err err = ERR_INIT;
	struct node n;

	node_init(&n, descriptions[_i].network, descriptions[_i].link,
		descriptions[_i].addresses);
	set_offer(&n, descriptions[_i].offer);
	ck_assert_msg(
		follow_describe(&n.config.spec, &n.row, &described, &err) == (error ? -1 : 0),
		"%s: %s", name, err.message);
	ck_assert_msg(!error || strstr(err.message, error), "%s: %s", name, err.message);
	follow_change(&n.row, &described);
	routes = routes_text(n.row.config);
	change = change_text(&n.row);
	assert_text(name, routes, descriptions[_i].routes);
	assert_text(name, change, descriptions[_i].change);
	node_fini(&n);
}
END_TEST

START_TEST(address_space_is_recorded)
{
	struct device_config described;
	struct err err;
	struct node n;

	node_init(&n, SUBNET ", 'addressSpace': 'b'", LINK("", ""), OWN);
	ck_assert_int_eq(follow_describe(&n.config.spec, &n.row, &described, &err), 0);
	ck_assert_str_eq(described.learnt->address_space, "b");
	rec_fini(&rec_device_config, &described);
	node_fini(&n);
}
END_TEST

#define SYSCTL(all) "{'interfaceSysctlIPv4': {" all "}}"
#define NEIGHBOR(n) "{'destination': '10.0.0." #n "', 'proxy': true}"
#define STATIC      "'interface': {'addresses': ['10.0.0.5/24']}"

/* earlier: a change that the link has not got yet, or NULL. */
static const struct {
	const char *earlier, *before, *now, *change;
} changes[] = {
	{NULL, SYSCTL("'a': '1'"), SYSCTL("'a': '1'"), ""},
	{NULL, SYSCTL("'a': '1', 'b': '1', 'c': '1'"), SYSCTL("'b': '1', 'c': '2', 'd': '1'"),
		"a= c=2 d=1"},
	{NULL, SYSCTL("'a': '1'"), "{'interfaceSysctlIPv6': {'a': '1'}}", "a= a=1"},
	{SYSCTL("'a': '0'"), SYSCTL("'a': '1'"), SYSCTL("'a': '2'"), "a=2"},
	{NULL, "{'interface': {'mtu': 1400}}", "{'interface': {'txQueueLen': 5}}",
		"interface.mtu interface.txQueueLen"},
	{NULL, "{'routes': [" FAR ", {'destination': '10.8.0.0/16'}]}", "{'routes': [" FAR "]}",
		"routes -route:10.8.0.0/16"},
	{"{'routes': [" FAR "]}", "{'routes': [" FAR ", {'destination': '10.8.0.0/16'}]}", "{}",
		"routes -route:10.9.0.0/16 -route:10.8.0.0/16"},
	{NULL, "{'routes': [" FAR "]}",
		"{'routes': [{'destination': '10.8.0.0/16'}, {'destination': '10.7.0.0/16'}, " FAR
		"]}",
		"routes"},
	{NULL, "{'neighbors': [" NEIGHBOR(7) ", " NEIGHBOR(8) "]}",
		"{'neighbors': [" NEIGHBOR(8) "]}", "neighbors -neighbor:10.0.0.7"},
	{NULL, "{'rules': [{'table': 5}]}", "{'rules': [{'table': 5}, {'table': 6}]}",
		"rules -rule:5"},
	{NULL, "{'rules': [{'table': 5}]}",
		"{'rules': [{'table': 5}], 'interface': {'mtu': 1400}}", "interface.mtu"},
	{NULL, "{}", "{'ingress': []}", ""},
	{NULL, "{'egress': []}", "{}", ""},
	{NULL, "{" STATIC "}", "{" STATIC ", 'interfaceSysctlIPv6': {'accept_ra': '0'}}", ""},
	{NULL, "{" STATIC ", 'interfaceSysctlIPv6': {'accept_ra': '2'}}", "{" STATIC "}",
		CHANGE_ADVERTISED " accept_ra=0"},
	{NULL, "{}", "{'interfaceSysctlIPv6': {'accept_ra': '0'}}",
		CHANGE_ADVERTISED " accept_ra=0"},
	{NULL, "{" STATIC "}",
		"{" STATIC ", 'learnt': {'lease': '10.0.0.5/24', 'leaseWithheld': true}}",
		CHANGE_LEASE ""},
};

static void change_to(struct alloc_row *row, const char *text)
{
	struct device_config config;

	rec_of(&rec_device_config, text, &config);
	follow_change(row, &config);
	assert_rec(&rec_device_config, &config, "{}");
}

START_TEST(difference_of_two_descriptions)
{
	cleanup_free char *change = NULL;
	struct node n;

	node_init(
		&n, NULL, changes[_i].earlier ? changes[_i].earlier : changes[_i].before, NULL);
	if (changes[_i].earlier)
		change_to(&n.row, changes[_i].before);
	change_to(&n.row, changes[_i].now);
	change = change_text(&n.row);
	assert_text(changes[_i].now, change, changes[_i].change);
	node_fini(&n);
}
END_TEST

#define BOTH "'addressPools': ['lan'], 'subnets': ['10.0.0.48/28']"

static const struct {
	const char *limit, *addresses, *error;
} limits[] = {
	{"'addressPools': ['lan']", OWN, NULL},
	{"'subnets': ['10.0.0.0/24']", OWN, "addressPool: lan is not allowed"},
	{"'subnets': ['10.0.0.48/28']", "ips=10.0.0.53/24", NULL},
	{"'addressPools': ['lan']", "ips=10.0.0.53/24", "10.0.0.53/24 is not allowed"},
	{BOTH, "ips=10.0.0.53/24 ips=10.0.0.77/24", "10.0.0.77/24 is not allowed"},
	{BOTH, "static=10.0.0.53/24 " OWN, NULL},
	{BOTH, "static=10.0.0.53/24 static=10.0.0.77/24 " OWN, "10.0.0.77/24 is not allowed"},
};

START_TEST(limits_of_a_running_pod)
{
	cleanup_free char *network = xasprintf(SUBNET ", 'limits': [{%s}]", limits[_i].limit);
	struct err err = ERR_INIT;
	struct node n;

	node_init(&n, network, LINK("", ""), limits[_i].addresses);
	ck_assert_int_eq(limits_check_row(&n.config.spec.pools, &n.row, &err),
		limits[_i].error ? -1 : 0);
	ck_assert_msg(
		!limits[_i].error || strstr(err.message, limits[_i].error), "%s", err.message);
	node_fini(&n);
}
END_TEST

#define DUAL            SUBNET ", 'ranges': [{'subnet': 'fd00::/64'}]"
#define WITH(addresses) LINK(", 'addresses': [" addresses "]", "")
#define GIVEN6          "{'address': 'fd00::5/64', 'noDAD': true}"
#define IPAM            "'ipam': {'type': 'x'}"

/* own: the parameters that the claim has set; NULL in a row from a claim's status. */
static const struct {
	const char *network, *link, *own, *offer, *addresses;
} origins[] = {
	{SUBNET, "{" STATIC "}", "interface.addresses", NULL, "static=10.0.0.5/24"},
	{SUBNET, LINK("", ""), NULL, NULL, ""},
	{SUBNET, WITH("'10.0.0.5/24'"), NULL, NULL, OWN},
	{NULL, WITH("'10.0.0.5/24', " GIVEN6), NULL, NULL, OWN " range=fd00::5/64"},
	{"'subnet': 'fd00::/64'", WITH("'10.0.0.5/24'"), NULL, NULL, OWN},
	{DUAL, WITH("'10.0.0.9/24', '10.0.0.5/24', " GIVEN6), NULL, NULL,
		"static=10.0.0.9/24 " OWN " range=fd00::5/64"},
	{"'subnet': 'fd00::/64'", WITH("'10.0.0.9/24', " GIVEN6), NULL, NULL,
		"static=10.0.0.9/24 range=fd00::5/64"},
	{DUAL, WITH("'fd00::9/64', " GIVEN6), NULL, NULL, "static=fd00::9/64 range=fd00::5/64"},
	{DUAL, WITH(GIVEN6), NULL, NULL, "range=fd00::5/64"},
	{SUBNET, WITH("'10.0.0.9/24', '10.5.0.5/24'"),
		"interface.addresses interface.addressPool", NULL,
		"static=10.0.0.9/24 range=10.5.0.5/24"},
	{SUBNET, WITH("'10.0.0.5/24'"), "podIfName interface.addresses", NULL,
		"ips=10.0.0.5/24"},
	{SUBNET, WITH("'10.0.0.5/24'"), "podIfName", NULL, OWN},
	{SUBNET, WITH("'10.0.0.5/24'"), "x.interface.addresses", NULL, OWN},
	{NULL, WITH("'10.0.0.9/24', '10.0.0.5/24'"), "interface.addresses", NULL,
		"static=10.0.0.9/24 " OWN},
	{SUBNET, WITH("'10.0.0.9/24', '10.5.0.5/24'"), NULL, NULL,
		"ips=10.0.0.9/24 ips=10.5.0.5/24"},
	{DUAL, WITH("'10.0.0.9/24', 'fd00::9/64'"), NULL, NULL,
		"ips=10.0.0.9/24 ips=fd00::9/64"},
	{IPAM, WITH("'10.0.0.9/24', '10.0.0.5/24'"), "interface.addresses", NULL,
		"static=10.0.0.9/24 plugin=10.0.0.5/24"},
	{NULL, WITH("'10.0.0.5/24', '10.0.0.9/24'"), NULL, LEASE(""),
		"plugin=10.0.0.5/24 static=10.0.0.9/24"},
	{"'dhcp': true",
		LINK(", 'addresses': ['10.0.0.5/24', '10.0.0.9/24']",
			", 'learnt': {'lease': '10.0.0.5/24'}"),
		NULL, NULL, "dhcp=10.0.0.5/24 static=10.0.0.9/24"},
	{SUBNET,
		LINK(", 'addresses': ['10.0.0.5/24']",
			", 'learnt': {'addresses': [{'address': '10.0.0.5/24', 'origin': 'annotation'}]}"),
		NULL, NULL, "ips=10.0.0.5/24"},
};

START_TEST(origins_of_an_earlier_release)
{
	cleanup_free char *addresses = NULL;
	struct node n;

	node_init(&n, origins[_i].network, origins[_i].link, NULL);
	n.row.own_parameters = xstrdup_opt(origins[_i].own);
	set_offer(&n, origins[_i].offer);
	row_adopt(&n.config.spec, &n.row);
	addresses = addresses_text(n.row.config);
	assert_text(origins[_i].link, addresses, origins[_i].addresses);
	node_fini(&n);
}
END_TEST

#define LEASED(routes, learnt)                                                                 \
	LINK(", 'addresses': ['10.0.0.5/24']",                                                 \
		", 'routes': [" routes "], 'learnt': {'lease': '10.0.0.5/24'" learnt "}")
#define GRANTED(routes, learnt)                                                                \
	LINK(", 'addresses': ['10.0.0.5/24']",                                                 \
		", 'routes': [" routes "], 'learnt': {'routes': true" learnt "}")
#define DEFAULT   "{'destination': '0.0.0.0/0', 'gateway': '10.0.0.1'}"
#define VIA       "{'destination': '10.9.0.0/16', 'viaRouter': true"
#define OTHER_WAY "{'destination': '10.8.0.0/16', 'gateway': '10.0.0.2'}"

static const struct {
	const char *network, *link, *stored, *offer;
} offers[] = {
	{"'dhcp': true",
		LEASED(FAR ", " DEFAULT,
			", 'routes': true, 'routers': ['10.0.0.1'], 'mtu': 1400"),
		NULL, LEASE(", 'mtu': 1400, 'routes': [" FAR ", " DEFAULT "]")},
	{"'dhcp': true", LEASED(FAR, ", 'routers': ['10.0.0.1']"), NULL,
		LEASE(", 'routes': [" DEFAULT "]")},
	{"'dhcp': true, 'routes': [" VIA "}]",
		LEASED(VIA ", 'gateway': '10.0.0.1'}",
			", 'routes': true, 'routers': ['10.0.0.1']"),
		NULL, LEASE(", 'routes': [" DEFAULT "]")},
	{"'dhcp': true", LEASED(FAR, ", 'routers': ['10.0.0.1'], 'mtu': 1400"),
		LEASE(", 'mtu': 1300, 'routes': [" OTHER_WAY "]"),
		LEASE(", 'mtu': 1300, 'routes': [" OTHER_WAY ", " DEFAULT "]")},
	{"'dhcp': true", LEASED(FAR, ", 'routes': true, 'routers': ['10.0.0.1']"), NULL,
		LEASE(", 'routes': [" FAR "]")},
	{IPAM ", 'routes': [{'destination': '10.9.0.0/16'}]", GRANTED(FAR, ""), NULL,
		LEASE(", 'gateways': ['10.0.0.1']")},
	{"'dhcp': true",
		LEASED("",
			", 'routers': ['10.0.0.1'], 'addresses': [{'address': '10.0.0.5/24', 'origin': 'dhcp'}]"),
		LEASE(""), LEASE("")},
	{"'dhcp': true",
		LEASED("",
			", 'mtu': 1400, 'addresses': [{'address': '10.0.0.5/24', 'origin': 'dhcp'}]"),
		NULL, LEASE(", 'mtu': 1400")},
	{IPAM ", 'routes': [{'destination': '10.9.0.0/16'}, " OTHER_WAY "]",
		GRANTED(FAR ", " OTHER_WAY, ", 'routers': ['10.0.0.1']"), NULL,
		LEASE(", 'gateways': ['10.0.0.1']")},
	{IPAM, GRANTED(OTHER_WAY, ", 'routers': ['10.0.0.1']"), NULL,
		LEASE(", 'routes': [" OTHER_WAY "], 'gateways': ['10.0.0.1']")},
	{SUBNET, GRANTED(FAR, ""), NULL, NULL},
};

START_TEST(offer_of_a_restored_row)
{
	struct node n;

	node_init(&n, offers[_i].network, offers[_i].link, NULL);
	set_offer(&n, offers[_i].stored);
	row_adopt(&n.config.spec, &n.row);
	ck_assert_int_eq(n.row.offer != NULL, offers[_i].offer != NULL);
	if (n.row.offer)
		assert_rec(&rec_address_result, n.row.offer, offers[_i].offer);
	node_fini(&n);
}
END_TEST

#define PARAMETERS ", 'parameters': {'interface': {'mtu': 1400, 'txQueueLen': 5}}"

static const struct {
	const char *network, *link, *own, *of_pool, *pinned;
} parameters[] = {
	{SUBNET PARAMETERS, LINK(", 'mtu': 1400, 'txQueueLen': 6", ""), NULL, "interface.mtu",
		""},
	{SUBNET PARAMETERS, LINK(", 'mtu': 1400, 'txQueueLen': 5", ""), "interface.mtu",
		"interface.txQueueLen", "interface.mtu"},
	{SUBNET PARAMETERS, LINK(", 'mtu': 1400", ", 'learnt': {'pinned': ['rules']}"), NULL,
		"", "rules"},
	{SUBNET PARAMETERS, LINK(", 'mtu': 1400", ", 'learnt': {'ofPool': ['rules']}"), NULL,
		"rules", ""},
	{SUBNET PARAMETERS,
		LINK(", 'mtu': 1400",
			", 'learnt': {'ofPool': ['rules'], 'pinned': ['routes']}"),
		NULL, "rules", "routes"},
	{ROUTED, LINK("", ", 'learnt': {'routes': false}"), NULL, "", "routes"},
	{SUBNET, LINK("", ", 'learnt': {'routes': false}"), NULL, "", "routes"},
	{SUBNET ", 'parameters': {'routes': []}", LINK("", ", 'learnt': {'routes': false}"),
		NULL, "routes", ""},
	{SUBNET ", 'routes': []", LINK("", ", 'learnt': {'routes': false}"), NULL, "", ""},
};

START_TEST(parameters_of_an_earlier_release)
{
	cleanup_free char *of_pool = NULL, *pinned = NULL;
	struct node n;

	node_init(&n, parameters[_i].network, parameters[_i].link, NULL);
	n.row.own_parameters = xstrdup_opt(parameters[_i].own);
	row_adopt(&n.config.spec, &n.row);
	of_pool = strlist_join(&n.row.config->learnt->of_pool, " ");
	pinned = strlist_join(&n.row.config->learnt->pinned, " ");
	assert_text(parameters[_i].link, of_pool, parameters[_i].of_pool);
	assert_text(parameters[_i].link, pinned, parameters[_i].pinned);
	node_fini(&n);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("running pods");
	TCase *tc = tcase_create("tables");

	tcase_add_loop_test(tc, description_of_a_running_pod, 0, ARRAY_SIZE(descriptions));
	tcase_add_test(tc, address_space_is_recorded);
	tcase_add_loop_test(tc, difference_of_two_descriptions, 0, ARRAY_SIZE(changes));
	tcase_add_loop_test(tc, limits_of_a_running_pod, 0, ARRAY_SIZE(limits));
	tcase_add_loop_test(tc, origins_of_an_earlier_release, 0, ARRAY_SIZE(origins));
	tcase_add_loop_test(tc, offer_of_a_restored_row, 0, ARRAY_SIZE(offers));
	tcase_add_loop_test(tc, parameters_of_an_earlier_release, 0, ARRAY_SIZE(parameters));
	suite_add_tcase(suite, tc);
	return unit_run(suite);
}
