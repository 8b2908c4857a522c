/* SPDX-License-Identifier: Apache-2.0 */
/* The gateway of an address, and the routes that come with a link's addresses. */
#include "statd/addresses/claim_routes.h"
#include "statd/addresses/claim_defaults.h"
#include "statd/addresses/pool_subnets.h"
#include "tests/unit/links.h"
#include "tests/unit/unit.h"

#define POOL(rest) "{'name': 'lan', " rest "}"
#define PART(first, last)                                                                      \
	"{'subnet': '10.0.0.0/24', 'rangeStart': '10.0.0." first                               \
	"', 'rangeEnd': '10.0.0." last "'"
#define BY(router) ", 'gateway': '10.0.0." router "'"
#define OF_DB      ", 'statefulSet': 'default/db'"
#define LAN        "{'subnet': '10.0.0.0/24', 'gateway': '10.0.0.1'}"
#define LAN6       "{'subnet': 'fd00::/64', 'gateway': 'fd00::1'}"
#define NO_PART    "'withoutPart': ['10.0.0.0/24']"

static const struct {
	const char *name, *pool, *address, *subnet, *gateway;
} gateways[] = {
	{"in its range", POOL("'ranges': [" PART("10", "19") BY("1") "}]"), "10.0.0.10/24",
		"10.0.0.0/24", "10.0.0.1"},
	{"outside the part", POOL("'ranges': [" PART("10", "19") BY("1") "}]"), "10.0.0.99/24",
		"10.0.0.0/24", "10.0.0.1"},
	{"in another subnet", POOL("'ranges': [" LAN "]"), "10.0.1.10/24", "", ""},
	{"of another family", POOL("'ranges': [" LAN "]"), "fd00::2/64", "", ""},
	{"no gateway", POOL("'ranges': [" PART("10", "19") "}]"), "10.0.0.10/24", "10.0.0.0/24",
		""},
	{"range without one",
		POOL("'ranges': [" PART("10", "19") "}, " PART("20", "29") BY("1") "}]"),
		"10.0.0.10/24", "10.0.0.0/24", "10.0.0.1"},
	{"range with another",
		POOL("'ranges': [" PART("10", "19") BY("1") "}, " PART("20", "29")
				BY("2") "}]"),
		"10.0.0.20/24", "10.0.0.0/24", "10.0.0.2"},
	{"in neither of two",
		POOL("'ranges': [" PART("10", "19") BY("1") "}, " PART("20", "29")
				BY("2") "}]"),
		"10.0.0.99/24", "10.0.0.0/24", "10.0.0.1"},
	{"no part", POOL(NO_PART), "10.0.0.10/24", "10.0.0.0/24", ""},
	{"no part, by the operator", POOL(NO_PART ", 'subnets': [" LAN "]"), "10.0.0.10/24",
		"10.0.0.0/24", "10.0.0.1"},
	{"another node's range",
		POOL("'ranges': [" PART("10", "19") BY("1") "}], 'subnets': [" PART("20", "29")
				BY("2") "}, " LAN "]"),
		"10.0.0.21/24", "10.0.0.0/24", "10.0.0.2"},
	{"another node's subnet",
		POOL("'ranges': [{'subnet': '10.5.0.0/24'}], 'subnets': [" LAN "]"),
		"10.0.0.21/24", "10.0.0.0/24", "10.0.0.1"},
	{"StatefulSet",
		POOL("'ranges': [" PART("5", "9") OF_DB "}, " PART("10", "19") BY("1") "}]"),
		"10.0.0.5/24", "10.0.0.0/24", "10.0.0.1"},
	{"StatefulSet with its own",
		POOL("'ranges': [" LAN ", " PART("5", "9") BY("2") OF_DB "}]"), "10.0.0.5/24",
		"10.0.0.0/24", "10.0.0.2"},
	{"beside such a StatefulSet",
		POOL("'ranges': [" PART("5", "9") BY("2") OF_DB "}, " PART("10", "19") "}]"),
		"10.0.0.10/24", "10.0.0.0/24", ""},
	{"the same outside the part",
		POOL("'ranges': [" PART("5", "9") BY("2") OF_DB "}, " PART("10", "19") "}]"),
		"10.0.0.99/24", "10.0.0.0/24", ""},
	{"the same without a part",
		POOL("'ranges': [" PART("5", "9") BY("2") OF_DB "}], " NO_PART), "10.0.0.10/24",
		"10.0.0.0/24", ""},
	{"only a StatefulSet",
		POOL("'ranges': [" PART("5", "9") BY("2") OF_DB
			"}], 'withoutPart': ['fd00::/64']"),
		"10.0.0.77/24", "10.0.0.0/24", "10.0.0.2"},
	{"StatefulSet in a wider subnet",
		POOL("'ranges': [{'subnet': '10.0.0.0/16', 'gateway': '10.0.9.1'}, " PART(
			"5", "9") OF_DB "}]"),
		"10.0.0.5/24", "10.0.0.0/24", "10.0.9.1"},
	{"range in a wider subnet",
		POOL("'ranges': [{'subnet': '10.0.0.0/16', 'gateway': '10.0.9.1'}, " PART(
			"5", "9") "}]"),
		"10.0.0.5/24", "10.0.0.0/24", ""},
	{"without a length",
		POOL("'ranges': [{'subnet': '10.0.0.0/16', 'gateway': '10.0.9.1'}, " LAN "]"),
		"10.0.0.5", "10.0.0.0/16", "10.0.9.1"},
};

START_TEST(gateway_of_an_address)
{
	const struct ip_prefix address = ip_prefix_from(gateways[_i].address);
	struct address_pool pool;
	struct ip_prefix subnet;

	rec_of(&rec_address_pool, gateways[_i].pool, &pool);
	subnet = pool_subnet_of(&pool, &address);
	assert_text(gateways[_i].name, ip_prefix_text(&subnet).s, gateways[_i].subnet);
	assert_text(gateways[_i].name,
		ip_address_text(rec_ip_prefix(pool_gateway_of(&pool, &address))).s,
		gateways[_i].gateway);
	rec_fini(&rec_address_pool, &pool);
}
END_TEST

#define TO(destination)  "{'destination': '" destination "'}"
#define VIA(destination) "{'destination': '" destination "', 'viaRouter': true}"
#define THROUGH(destination, gateway)                                                          \
	"{'destination': '" destination "', 'gateway': '" gateway "'}"
#define IPV4(routes)  POOL("'ranges': [" LAN "], 'routes': [" routes "]")
#define IPV6(routes)  POOL("'ranges': [" LAN6 "], 'routes': [" routes "]")
#define DUAL(routes)  POOL("'ranges': [" LAN ", " LAN6 "], 'routes': [" routes "]")
#define PLAIN         POOL("'ranges': [" LAN ", " LAN6 "]")
#define DHCP          POOL("'dhcp': {}")
#define V4            "range=10.0.0.5/24"
#define V6            "range=fd00::5/64"
#define LEASED        "dhcp=10.0.0.5/24"
#define LEASE(routes) "{'addresses': ['10.0.0.5/24'], 'routes': [" routes "]}"
#define PREFERRED     "{'interface': {'defaultRoute': 'Preferred'}}"
#define FINDS(rest)   POOL("'discovery': true, " rest)
#define GROUPS        "224.0.0.0/4 255.255.255.255/32 "
#define ROUTER        "routers 10.0.0.1"
#define ROUTERS       "routers 10.0.0.1 fd00::1"

#define SLAAC_WITH(gateways)                                                                   \
	"{'interface': {'addressing': 'SLAAC'}, 'learnt': {'defaultGateways': [" gateways "]}}"
#define DHCP_ROUTES POOL("'dhcp': {}, 'routes': [" TO("10.8.0.0/16") "]")
#define RUNNING(interface)                                                                     \
	"{'interface': {" interface "}, 'routes': [" TO(                                       \
		"10.8.0.0/16") "], 'learnt': {'routes': true, 'routers': ['10.0.0.1']}}"

/* link: its parameters, or NULL. before: those of a running pod, or NULL. */
static const struct {
	const char *name, *pool, *addresses, *wanted, *link, *offer, *before;
} routes[] = {
	{.name = "no routes", PLAIN, V4 " " V6, ROUTERS},
	{.name = "by the gateway", IPV4(TO("10.9.0.0/16")), V4, "10.9.0.0/16>10.0.0.1 " ROUTER},
	{.name = "by its own gateway",
		IPV4(THROUGH("10.9.0.0/16", "10.0.0.2")),
		V4,
		"10.9.0.0/16>10.0.0.2 " ROUTER},
	{.name = "each family",
		DUAL(TO("10.9.0.0/16") ", " TO("fd09::/64")),
		V4 " " V6,
		"10.9.0.0/16>10.0.0.1 fd09::/64>fd00::1 " ROUTERS},
	{.name = "default is of IPv4",
		DUAL(TO("default")),
		V6 " " V4,
		"default>10.0.0.1 " ROUTERS},
	{.name = "default with only IPv6",
		IPV6(TO("default")),
		V6,
		"default>fd00::1 routers fd00::1"},
	{.name = "IPv4 with only IPv6",
		IPV6(TO("10.9.0.0/16") ", " TO("0.0.0.0/0")),
		V6,
		"10.9.0.0/16 0.0.0.0/0 routers fd00::1"},
	{.name = "default from IPv4",
		IPV6("{'destination': 'default', 'source': '10.1.0.5'}"),
		"static=10.1.0.5/24 " V6,
		"default routers fd00::1"},
	{.name = "viaRouter with only IPv6",
		IPV6(VIA("default") ", " VIA("10.9.0.0/16")),
		V6,
		"default>fd00::1 10.9.0.0/16 routers fd00::1"},
	{.name = "viaRouter is of IPv4",
		DUAL(VIA("default")),
		V4 " " V6,
		"default>10.0.0.1 " ROUTERS},
	{.name = "viaRouter keeps its spare gateway",
		IPV6("{'destination': 'default', 'viaRouter': true, 'gateway': '10.1.0.1'}"),
		V6,
		"default>10.1.0.1 routers fd00::1"},
	{.name = "link-local gateway",
		POOL("'ranges': [{'subnet': 'fd00::/64', 'gateway': 'fe80::1'}], 'routes': [" TO(
			"fd09::/64") ", " VIA("fd08::/64") "]"),
		V6,
		"fd09::/64>fe80::1 fd08::/64>fe80::1 routers fe80::1"},
	{.name = "on the link",
		DUAL(TO("224.0.0.0/4") ", " TO("ff05::/16") ", " TO("fe80::/64") ", " TO(
			"10.0.0.128/25") ", {'destination': '10.8.0.0/16', 'scope': 253}, {'destination': '10.7.0.0/16', 'onLink': true}"),
		V4 " " V6,
		"224.0.0.0/4 ff05::/16 fe80::/64 10.0.0.128/25 10.8.0.0/16 10.7.0.0/16! " ROUTERS},
	{.name = "the own subnet", IPV4(TO("10.0.0.0/24")), V4, "10.0.0.0/24 " ROUTER},
	{.name = "around the own subnet",
		IPV4(THROUGH("10.9.0.0/16", "10.0.0.2") ", " TO("10.0.0.0/8")),
		V4,
		"10.9.0.0/16>10.0.0.2 10.0.0.0/8>10.0.0.1 " ROUTER},
	{.name = "the way to a gateway",
		IPV4(THROUGH("10.9.0.0/16", "10.7.0.1") ", " TO("10.7.0.1/32") ", " TO(
			"0.0.0.0/0")),
		V4,
		"10.9.0.0/16>10.7.0.1 10.7.0.1/32 0.0.0.0/0>10.0.0.1 " ROUTER},
	{.name = "gateway outside the address's subnet",
		IPV4(TO("10.9.0.0/16") ", " VIA("10.8.0.0/16")),
		"ips=10.0.0.5/32",
		"10.9.0.0/16 10.8.0.0/16>10.0.0.1! " ROUTER},
	{.name = "Preferred",
		PLAIN,
		V4 " " V6,
		"default>10.0.0.1 default>fd00::1 " ROUTERS,
		PREFERRED},
	{.name = "Preferred beside routes",
		DUAL(TO("10.9.0.0/16") ", " THROUGH("::/0", "fd00::2")),
		V4 " " V6,
		"10.9.0.0/16>10.0.0.1 ::/0>fd00::2 default>10.0.0.1 " ROUTERS,
		PREFERRED},
	{.name = "Fallback",
		PLAIN,
		V4 " " V6,
		"default>10.0.0.1 default>fd00::1 " ROUTERS,
		"{'interface': {'defaultRoute': 'Fallback'}}"},
	{.name = "None", PLAIN, V4 " " V6, ROUTERS, "{'interface': {'defaultRoute': 'None'}}"},
	{.name = "sourceRouting",
		PLAIN,
		V4 " " V6,
		"default>10.0.0.1 default>fd00::1 " ROUTERS,
		"{'interface': {'sourceRouting': true}}"},
	{.name = "routes: []", IPV4(""), V4, ROUTER, PREFERRED},
	{.name = "the claim's routes",
		IPV4(TO("10.9.0.0/16")),
		V4,
		"10.8.0.0/16 10.7.0.0/16>10.0.0.1 " ROUTER,
		"{'routes': [" TO("10.8.0.0/16") ", " VIA(
			"10.7.0.0/16") "], 'interface': {'defaultRoute': 'Preferred'}}"},
	{.name = "the claim wants none",
		IPV4(TO("10.9.0.0/16")),
		V4,
		ROUTER,
		"{'learnt': {'routes': false}}"},
	{.name = "discovery", FINDS("'ranges': [" LAN "]"), V4, GROUPS ROUTER},
	{.name = "discovery and Preferred",
		FINDS("'ranges': [" LAN "]"),
		V4,
		"default>10.0.0.1 " GROUPS ROUTER,
		PREFERRED},
	{.name = "discovery and routes",
		FINDS("'ranges': [" LAN
		      "], 'routes': [" TO("10.9.0.0/16") ", " TO("224.0.0.0/4") "]"),
		V4,
		"10.9.0.0/16>10.0.0.1 " GROUPS ROUTER},
	{.name = "discovery and a lease",
		FINDS("'dhcp': {}"),
		LEASED,
		"0.0.0.0/0>10.0.0.1 " GROUPS ROUTER,
		NULL,
		LEASE(THROUGH("0.0.0.0/0", "10.0.0.1"))},
	{.name = "discovery and routes: []",
		FINDS("'dhcp': {}, 'routes': []"),
		LEASED,
		GROUPS ROUTER,
		NULL,
		LEASE(THROUGH("0.0.0.0/0", "10.0.0.1"))},
	{.name = "discovery without IPv4",
		FINDS("'ranges': [" LAN6 "]"),
		V6,
		"routers fd00::1"},
	{.name = "discovery and the claim's routes",
		FINDS("'ranges': [" LAN "]"),
		V4,
		"10.8.0.0/16 " ROUTER,
		"{'routes': [" TO("10.8.0.0/16") "]}"},
	{.name = "discovery and a claim that wants none",
		FINDS("'ranges': [" LAN "]"),
		V4,
		ROUTER,
		"{'learnt': {'routes': false, 'pinned': ['routes']}}"},
	{.name = "earlier routes",
		DUAL(TO("10.9.0.0/16")),
		V4 " " V6,
		"10.9.0.0/16>10.0.0.1 " ROUTERS,
		"{'routes': [" TO("10.8.0.0/16") ", " TO(
			"fd08::/64") "], 'learnt': {'routes': true, 'routers': ['10.0.0.2']}}"},
	{.name = "the gateway was removed",
		POOL("'ranges': [{'subnet': '10.0.0.0/24'}]"),
		V4,
		"",
		"{'learnt': {'routers': ['10.0.0.1']}}"},
	{.name = "default-route",
		DUAL(TO("default") ", " TO("::/0") ", " TO("10.9.0.0/16")),
		V4 " " V6,
		"::/0>fd00::1 10.9.0.0/16>10.0.0.1 default>10.0.0.2 " ROUTERS,
		"{'learnt': {'defaultGateways': ['10.0.0.2']}}"},
	{.name = "default-route alone",
		PLAIN,
		V4,
		"default>10.0.0.2 " ROUTER,
		"{'learnt': {'defaultGateways': ['10.0.0.2']}}"},
	{.name = "default-route beside the claim's",
		PLAIN,
		V4,
		"10.9.0.0/16 default>10.0.0.2 " ROUTER,
		"{'routes': [" TO(
			"10.9.0.0/16") "], 'learnt': {'defaultGateways': ['10.0.0.2']}}"},
	{.name = "the last route has gone",
		PLAIN,
		V4,
		ROUTER,
		"{'routes': [" TO("10.9.0.0/16") "], 'learnt': {'routes': true}}"},
	{.name = "a lease in the subnet of ranges", PLAIN, LEASED, ""},
	{.name = "the subnet of a gateway",
		IPV4(THROUGH("10.9.0.0/16", "10.7.0.1") ", " TO("10.7.0.0/24")),
		V4,
		"10.9.0.0/16>10.7.0.1 10.7.0.0/24 " ROUTER},
	{.name = "default-route of both families",
		PLAIN,
		V4 " " V6,
		"default>10.0.0.2 default>fd00::2 " ROUTERS,
		"{'learnt': {'defaultGateways': ['10.0.0.2', 'fd00::2']}}"},
	{.name = "a lease without a default route",
		DHCP,
		LEASED,
		"10.8.0.0/16 10.9.0.0/16>10.0.0.2 routers 10.0.0.2",
		NULL,
		LEASE(TO("10.8.0.0/16") ", " THROUGH("10.9.0.0/16", "10.0.0.2"))},
	{.name = "its default route comes first",
		DHCP,
		LEASED,
		"10.9.0.0/16>10.0.0.2 0.0.0.0/0>10.0.0.1 " ROUTER,
		NULL,
		LEASE(THROUGH("10.9.0.0/16", "10.0.0.2") ", " THROUGH(
			"0.0.0.0/0", "10.0.0.1"))},
	{.name = "a plugin without a default route",
		POOL("'ipam': {'type': 'x'}"),
		"plugin=10.0.0.5/24",
		"10.9.0.0/16>10.0.0.2",
		NULL,
		LEASE(THROUGH("10.9.0.0/16", "10.0.0.2"))},
	{.name = "default-route with SLAAC",
		NULL,
		"",
		"default>fe80::2",
		SLAAC_WITH("'10.0.0.2', 'fe80::2'")},
	{.name = "default-route with SLAAC, in a pod that has started without one",
		NULL,
		"",
		"",
		"{'interface': {'addressing': 'SLAAC'}, 'learnt': {'defaultGateways': ['fe80::2'], 'withoutDefaultIPv6': true}}",
		NULL,
		SLAAC_WITH("'fe80::2'")},
	{.name = "default-route before the lease",
		DHCP,
		"",
		"",
		"{'learnt': {'defaultGateways': ['10.0.0.2']}}"},
	{.name = "ips",
		IPV4(TO("10.9.0.0/16")),
		"ips=10.0.0.77/24",
		"10.9.0.0/16>10.0.0.1 " ROUTER},
	{.name = "ips in a second subnet",
		IPV4(TO("10.9.0.0/16")),
		"ips=10.0.0.77/24 ips=10.5.0.9/24",
		"10.9.0.0/16>10.0.0.1 " ROUTER},
	{.name = "two ips",
		IPV6(TO("default")),
		"ips=fd00::7/64 ips=fd00::8/64",
		"default>fd00::1 routers fd00::1"},
	{.name = "ips of one family",
		DUAL(TO("10.9.0.0/16") ", " THROUGH("fd09::/64", "fd00::1")),
		"ips=10.0.0.77/24",
		"10.9.0.0/16>10.0.0.1 " ROUTER},
	{.name = "ips of a further family",
		IPV4(THROUGH("fd09::/64", "fd07::1")),
		"ips=10.0.0.77/24 ips=fd07::5/64",
		"fd09::/64>fd07::1 " ROUTER},
	{.name = "a static address has no gateway", PLAIN, "static=fd00::9/64 " V4, ROUTER},
	{.name = "one family has moved",
		DUAL(TO("10.9.0.0/16") ", " TO("fd09::/64")),
		"range=10.5.0.5/24 " V6,
		"fd09::/64>fd00::1 10.8.0.0/16>10.5.0.1 routers 10.5.0.1 fd00::1",
		"{'learnt': {'routers': ['10.5.0.1']}}",
		NULL,
		"{'routes': [" THROUGH("10.8.0.0/16", "10.5.0.1") ", " TO("fd08::/64") "]}"},
	{.name = "one family was removed",
		IPV4(TO("10.9.0.0/16")),
		V4 " " V6,
		"10.9.0.0/16>10.0.0.1 fd08::/64>fd00::1 " ROUTER,
		NULL,
		NULL,
		"{'routes': [" THROUGH("fd08::/64", "fd00::1") "]}"},
	{.name = "a lease",
		DHCP,
		LEASED,
		"10.9.0.0/16>10.0.0.2 0.0.0.0/0>10.0.0.1 " ROUTER,
		NULL,
		LEASE(THROUGH("10.9.0.0/16", "10.0.0.2") ", " THROUGH(
			"0.0.0.0/0", "10.0.0.1"))},
	{.name = "a lease without a pool",
		NULL,
		LEASED,
		"0.0.0.0/0>10.0.0.1 " ROUTER,
		NULL,
		LEASE(THROUGH("0.0.0.0/0", "10.0.0.1"))},
	{.name = "a lease without a router",
		DHCP,
		LEASED,
		"0.0.0.0/0",
		"{'learnt': {'routers': ['10.0.0.1']}}",
		LEASE(TO("0.0.0.0/0"))},
	{.name = "routes replace the lease's",
		POOL("'dhcp': {}, 'routes': [" TO("10.8.0.0/16") ", " VIA("10.9.0.0/16") "]"),
		LEASED,
		"10.8.0.0/16 10.9.0.0/16>10.0.0.1 " ROUTER,
		NULL,
		LEASE(THROUGH("0.0.0.0/0", "10.0.0.1"))},
	{.name = "Preferred beside routes and a lease",
		DHCP_ROUTES,
		LEASED,
		"10.8.0.0/16 default>10.0.0.1 " ROUTER,
		PREFERRED,
		LEASE(THROUGH("0.0.0.0/0", "10.0.0.1"))},
	{.name = "Preferred and a router outside the lease's subnet",
		DHCP_ROUTES,
		LEASED,
		"10.8.0.0/16 default>10.7.0.1! routers 10.7.0.1",
		PREFERRED,
		LEASE(TO("10.7.0.1/32") ", " THROUGH("0.0.0.0/0", "10.7.0.1"))},
	{.name = "Preferred and a lease without a default route",
		DHCP_ROUTES,
		LEASED,
		"10.8.0.0/16 " ROUTER,
		PREFERRED,
		LEASE(THROUGH("10.9.0.0/16", "10.0.0.1"))},
	{.name = "a running pod becomes Preferred",
		DHCP_ROUTES,
		LEASED,
		"10.8.0.0/16 default>10.0.0.1 " ROUTER,
		PREFERRED,
		LEASE(THROUGH("0.0.0.0/0", "10.0.0.1")),
		RUNNING("")},
	{.name = "a running pod that was Preferred without a default route",
		DHCP_ROUTES,
		LEASED,
		"10.8.0.0/16 " ROUTER,
		"{'interface': {'defaultRoute': 'Preferred'}, 'learnt': {'withoutDefaultIPv4': true}}",
		LEASE(THROUGH("0.0.0.0/0", "10.0.0.1")),
		RUNNING("'defaultRoute': 'Preferred'")},
	{.name = "a plugin",
		POOL("'ipam': {'type': 'x'}, 'routes': [" TO("10.9.0.0/16") "]"),
		"plugin=10.0.0.5/24",
		"10.9.0.0/16>10.0.0.1 default>10.0.0.1 " ROUTER,
		PREFERRED,
		"{'addresses': ['10.0.0.5/24'], 'gateways': ['10.0.0.1'], 'routes': [" THROUGH(
			"0.0.0.0/0", "10.0.0.2") "]}"},
};

struct inputs {
	struct address_pool pool;
	struct address_result offer;
	struct address_source source;
	struct device_config config, before;
};

/* Each text may be NULL. */
static void inputs_init(struct inputs *in, const char *pool, const char *offer,
	const char *link, const char *addresses)
{
	*in = (struct inputs){.source = {.pool = pool ? &in->pool : NULL,
				      .offer = offer ? &in->offer : NULL}};
	if (pool)
		rec_of(&rec_address_pool, pool, &in->pool);
	if (offer)
		rec_of(&rec_address_result, offer, &in->offer);
	rec_of(&rec_device_config, link ? link : "{}", &in->config);
	add_addresses(&in->config, addresses);
}

static void inputs_fini(struct inputs *in)
{
	rec_fini(&rec_address_pool, &in->pool);
	rec_fini(&rec_address_result, &in->offer);
	rec_fini(&rec_device_config, &in->config);
	rec_fini(&rec_device_config, &in->before);
}

/* A second description must change nothing, or each look at a running pod would update it. */
START_TEST(routes_of_a_link)
{
	struct inputs in;
	bool has_own;

	inputs_init(
		&in, routes[_i].pool, routes[_i].offer, routes[_i].link, routes[_i].addresses);
	rec_of(&rec_device_config, routes[_i].before ? routes[_i].before : "{}", &in.before);
	has_own = in.config.routes.n > 0 && !learnt_of(&in.config)->routes.v;
	has_own |= in.source.pool && in.source.pool->routes.v && in.source.pool->routes.n == 0;
	for (int turn = 0; turn < 2; turn++) {
		cleanup_free char *got = NULL;

		routes_describe(&in.source, routes[_i].before ? &in.before : NULL, &in.config);
		got = routes_text(&in.config);
		assert_text(routes[_i].name, got, routes[_i].wanted);
		ck_assert_msg(
			learnt_of(&in.config)->routes.v == (in.config.routes.n > 0 && !has_own),
			"%s", routes[_i].name);
	}
	inputs_fini(&in);
}
END_TEST

#define OF_POOL "{'interface': {'addressPool': 'lan'}}"
#define BY_DHCP "{'interface': {'addressing': 'DHCP'}}"
#define PLUGIN  POOL("'ipam': {'type': 'x'}")

static const struct {
	const char *pool, *offer, *link, *addresses;
	bool fits;
} fits[] = {
	{NULL, NULL, NULL, "static=10.0.0.5/24", true},
	{NULL, NULL, OF_POOL, V4, false},
	{NULL, LEASE(""), OF_POOL, LEASED, false},
	{NULL, LEASE(""), BY_DHCP, LEASED, true},
	{NULL, NULL, BY_DHCP, "", false},
	{PLAIN, NULL, OF_POOL, V4, true},
	{PLAIN, NULL, OF_POOL, "ips=10.5.0.5/24 ips=10.0.0.5/24", true},
	{POOL(NO_PART), NULL, OF_POOL, V4, true},
	{PLAIN, NULL, OF_POOL, "static=10.0.0.5/24 range=10.5.0.5/24", false},
	{PLAIN, LEASE(""), OF_POOL, LEASED, false},
	{PLAIN, LEASE(""), OF_POOL, "plugin=10.0.0.5/24", false},
	{DHCP, LEASE(""), OF_POOL, LEASED, true},
	{DHCP, NULL, OF_POOL, LEASED, false},
	{DHCP, NULL, OF_POOL, V4, false},
	{PLUGIN, LEASE(""), OF_POOL, "plugin=10.0.0.5/24", true},
	{PLUGIN, NULL, OF_POOL, "plugin=10.0.0.5/24", false},
};

START_TEST(source_that_fits)
{
	struct inputs in;

	inputs_init(&in, fits[_i].pool, fits[_i].offer, fits[_i].link, fits[_i].addresses);
	ck_assert_int_eq(routes_fit_source(&in.source, &in.config), fits[_i].fits);
	inputs_fini(&in);
}
END_TEST

#define WITH_MTU(mtu) "{'addresses': ['10.0.0.5/24'], 'mtu': " #mtu "}"
#define HAS_MTU       "{'learnt': {'mtu': 1400}}"

static const struct {
	const char *offer, *link, *addresses;
	int mtu;
} mtus[] = {
	{WITH_MTU(1300), NULL, LEASED, 1300},
	{WITH_MTU(1300), HAS_MTU, LEASED, 1300},
	{LEASE(""), HAS_MTU, LEASED, 0},
	{NULL, HAS_MTU, LEASED, 1400},
	{WITH_MTU(1300), "{'interface': {'mtu': 1500}}", LEASED, 0},
	{WITH_MTU(1279), NULL, LEASED, 1279},
	{WITH_MTU(1279), NULL, "static=fd00::5/64 " LEASED, 0},
	{WITH_MTU(1280), NULL, "static=fd00::5/64 " LEASED, 1280},
};

/* Otherwise the record and the status of such a link would change. */
START_TEST(static_link_learns_nothing)
{
	const struct address_result no_mtu = {};
	struct inputs in;

	inputs_init(&in, NULL, NULL, NULL, "static=10.0.0.5/24");
	routes_describe(&in.source, NULL, &in.config);
	routes_describe_mtu(&no_mtu, &in.config);
	ck_assert_ptr_null(in.config.learnt);
	inputs_fini(&in);
}
END_TEST

START_TEST(mtu_of_a_lease)
{
	struct inputs in;

	inputs_init(&in, NULL, mtus[_i].offer, mtus[_i].link, mtus[_i].addresses);
	routes_describe_mtu(in.source.offer, &in.config);
	ck_assert_int_eq(in.config.learnt->mtu.v, mtus[_i].mtu);
	ck_assert_int_eq(in.config.learnt->mtu.set, mtus[_i].mtu != 0);
	inputs_fini(&in);
}
END_TEST

static const struct {
	const char *link, *error;
} routers[] = {
	{"{'routes': [" TO(
		 "10.9.0.0/16") ", {'destination': 'default', 'viaRouter': true, 'gateway': '10.0.0.1'}]}",
		""},
	{"{'routes': [" VIA("10.9.0.0/16") "]}",
		"the route to 10.9.0.0/16 has viaRouter, but DHCP names no IPv4 router: give the route a gateway"},
	{"{'routes': [" VIA("fd09::/64") "]}",
		"the route to fd09::/64 has viaRouter, but DHCP names no IPv6 router: give the route a gateway"},
};

START_TEST(route_without_its_router)
{
	struct err err = ERR_INIT;
	struct inputs in;

	inputs_init(&in, NULL, NULL, routers[_i].link, NULL);
	ck_assert_int_eq(
		config_check_routers(&in.config, "DHCP", &err), *routers[_i].error ? -1 : 0);
	ck_assert_str_eq(err.message, routers[_i].error);
	inputs_fini(&in);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("routes of a claim");
	TCase *tc = tcase_create("tables");

	tcase_add_loop_test(tc, gateway_of_an_address, 0, ARRAY_SIZE(gateways));
	tcase_add_loop_test(tc, routes_of_a_link, 0, ARRAY_SIZE(routes));
	tcase_add_loop_test(tc, source_that_fits, 0, ARRAY_SIZE(fits));
	tcase_add_loop_test(tc, mtu_of_a_lease, 0, ARRAY_SIZE(mtus));
	tcase_add_loop_test(tc, route_without_its_router, 0, ARRAY_SIZE(routers));
	tcase_add_test(tc, static_link_learns_nothing);
	suite_add_tcase(suite, tc);
	return unit_run(suite);
}
