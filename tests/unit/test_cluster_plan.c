/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rules and routes that keep a pod's cluster on eth0, and its answers on the link of their request.
 *
 * The pod has eth0 (index 2) with 10.244.1.5 and fd44::5, and the claimed links net1 (3) and net2 (4). The node
 * has 10.0.0.10/24 and fd00::10/64, and the routers 10.0.0.1 and fe80::1.
 */
#include <netinet/in.h>

#include "common/manager/routing/answer_plan.h"
#include "common/manager/routing/direct_peers.h"
#include "common/manager/routing/link_router.h"
#include "common/manager/routing/link_rules.h"
#include "tests/unit/links.h"
#include "tests/unit/unit.h"

enum { ETH0 = 2, NET1, NET2 };

#define LAN        "10.0.0.0/24 net1 kernel"
#define LAN6       "fd00::/64 net1 kernel"
#define AWAY       "10.7.0.0/24 net1 kernel"
#define DEFAULT    "0.0.0.0/0 net1 via 10.7.0.1"
#define IN_LAN     "10.0.0.5/24"
#define ELSEWHERE  "10.7.0.5/24"
#define NO_ROUTER  "'learnt': {'routes': false}"
#define PREFERRED  "'defaultRoute': 'Preferred'"
#define A_ROUTE    "'routes': [{'destination': '10.9.0.0/16'}], " NO_ROUTER
#define RULE(rule) "'rules': [" rule "], " A_ROUTE

/* What the plans have in common. */
#define SOURCE  "from 10.244.1.5/32 main unclaimed; from 10.244.1.5/32 copy"
#define SOURCE6 "from fd44::5/128 main unclaimed; from fd44::5/128 copy"
#define UNBOUND "; from 0.0.0.0/32 to "
#define NODE    UNBOUND "10.0.0.10/32 copy"
#define COPY    "10.244.1.1/32 eth0 copy; 0.0.0.0/0 eth0 via 10.244.1.1 copy"
#define COPY6   "::/0 eth0 via fe80::e copy"
#define KEPT(subnet, length)                                                                   \
	"; to " subnet "/" length " main min " length UNBOUND subnet "/" length " copy"
#define ANSWERS_BUT(address, length, group)                                                    \
	"; from " address " main min " length "; from " address " net1 marked; from " address  \
	" main " group "; from " address " net1"
#define ANSWERS(address)  ANSWERS_BUT(address, "4", "not eth0")
#define ANSWERS6(address) ANSWERS_BUT(address, "8", "not eth0")
#define AWAY_TABLE        "; 10.7.0.0/24 net1 net1; 0.0.0.0/0 net1 via 10.7.0.1 net1"
#define LAN_TABLE         "; 10.0.0.0/24 net1 net1; 0.0.0.0/0 net1 via 10.0.0.1 net1"

/* routes: the pod's beside those of eth0. rest and interface: parameters of net1. answers and direct: unchecked if NULL. */
static const struct plan_case {
	const char *name, *address, *routes, *rules, *planned, *rest, *interface;
	const char *subnets, *services, *of_node, *answers, *direct, *second_address;
	enum node_reach reach;
	bool guesses_pods, is_child, is_down, lacks_eth0, has_rule, fails, lacks_address,
		has_host_access;
} cases[] = {
	{.name = "a separate network", ELSEWHERE, AWAY, "", "", .answers = ""},
	{.name = "the node's subnet without a router",
		IN_LAN,
		LAN,
		SOURCE NODE,
		COPY,
		NO_ROUTER,
		.answers = "10.244.1.5 10.0.0.5"},
	{.name = "the node's router",
		IN_LAN,
		LAN,
		SOURCE NODE ANSWERS("10.0.0.0/24"),
		COPY LAN_TABLE,
		.answers = "10.244.1.5 10.0.0.5",
		.direct =
			"10.244.1.5: 10.0.1.0-255.255.255.255,0.0.0.0-9.255.255.255,10.0.0.10; 10.0.0.5: 10.0.0.11-10.0.0.255,10.0.0.0-10.0.0.9"},
	{.name = "hostAccess",
		IN_LAN,
		LAN,
		SOURCE NODE ANSWERS("10.0.0.0/24"),
		COPY "; 10.244.0.0/22 net1 via 10.0.0.10 onlink net1" LAN_TABLE,
		.has_host_access = true},
	{.name = "hostAccess and other addresses of the node",
		IN_LAN,
		LAN,
		SOURCE NODE UNBOUND
		"10.0.0.33/32 copy; from 10.0.0.0/24 to 10.0.0.33/32 net1" ANSWERS(
			"10.0.0.0/24"),
		COPY
		"; 10.244.0.0/22 net1 via 10.0.0.10 onlink net1; 10.0.0.33/32 net1 via 10.0.0.10 onlink net1; 10.5.0.1/32 net1 via 10.0.0.10 onlink net1" LAN_TABLE,
		.of_node = "10.0.0.33/32 10.5.0.1/24",
		.has_host_access = true},
	{.name = "hostAccess without a router",
		IN_LAN,
		LAN,
		SOURCE NODE ANSWERS("10.0.0.0/24"),
		COPY "; 10.244.0.0/22 net1 via 10.0.0.10 onlink net1",
		NO_ROUTER,
		.has_host_access = true},
	{.name = "two links in one subnet",
		IN_LAN,
		LAN,
		SOURCE NODE "; from 10.0.0.5/32 to 10.0.0.0/24 net1" ANSWERS(
			"10.0.0.5/32") "; from 10.0.0.6/32 to 10.0.0.0/24 net2; from 10.0.0.6/32 main min 4; from 10.0.0.6/32 net2 marked; from 10.0.0.6/32 main not eth0; from 10.0.0.6/32 net2",
		COPY LAN_TABLE "; 0.0.0.0/0 net2 via 10.0.0.1 onlink net2",
		.second_address = "10.0.0.6/24"},
	{.name = "eth0 is in the link's subnet",
		"10.244.1.9/24",
		"10.244.1.0/24 net1 kernel",
		SOURCE ANSWERS("10.244.1.9/32"),
		COPY "; 10.244.1.0/24 net1 net1; 0.0.0.0/0 net1 via 10.244.1.2 net1",
		"'learnt': {'routers': ['10.244.1.2']}"},
	{.name = "the default route with the lowest metric",
		ELSEWHERE,
		AWAY "; 0.0.0.0/0 net1 via 10.7.0.3 metric 901; " DEFAULT " metric 900",
		SOURCE ANSWERS("10.7.0.0/24"),
		COPY AWAY_TABLE},
	{.name = "Preferred whatever its metric",
		ELSEWHERE,
		AWAY "; " DEFAULT " metric 900",
		SOURCE NODE,
		COPY,
		A_ROUTE,
		PREFERRED,
		.direct = "10.244.1.5: 10.0.0.10,10.244.1.1; 10.7.0.5: 10.7.0.0-10.7.0.255"},
	{.name = "the node's router is outside",
		"10.0.0.130/25",
		"10.0.0.128/25 net1 kernel",
		SOURCE,
		COPY},
	{.name = "the pod is the router", "10.0.0.1/24", LAN, SOURCE NODE, COPY},
	{.name = "a link that is down", IN_LAN, "", SOURCE, COPY, .is_down = true},
	{.name = "the kernel fails", IN_LAN, LAN, "", "", NO_ROUTER, .fails = true},
	{.name = "eth0 has no address", IN_LAN, LAN, "", "", NO_ROUTER, .lacks_address = true},
	{.name = "a VRF", IN_LAN, LAN, "", "", .interface = "'vrf': {'name': 'red'}"},
	{.name = "no eth0",
		IN_LAN,
		LAN,
		"from 10.0.0.0/24 main min 4; from 10.0.0.0/24 net1 marked; from 10.0.0.0/24 main not eth0; from 10.0.0.0/24 net1",
		"10.0.0.0/24 net1 net1; 0.0.0.0/0 net1 via 10.0.0.1 net1",
		.lacks_eth0 = true},
	{.name = "a VF that may reach the node",
		IN_LAN,
		LAN,
		SOURCE NODE " tcp" NODE " icmp" NODE " udp 30000-32767",
		COPY,
		NO_ROUTER,
		.direct =
			"10.244.1.5: 10.0.1.0-255.255.255.255,0.0.0.0-9.255.255.255; 10.0.0.5: 10.0.0.11-10.0.0.255,10.0.0.0-10.0.0.9",
		.reach = REACH_LIKELY},
	{.name = "a child that may reach it",
		IN_LAN,
		LAN,
		SOURCE NODE " tcp" NODE " icmp" NODE " udp 1-32767",
		COPY,
		NO_ROUTER,
		.reach = REACH_LIKELY,
		.is_child = true},
	{.name = "a link that reaches it",
		IN_LAN,
		LAN,
		SOURCE,
		COPY,
		NO_ROUTER,
		.reach = REACH_DIRECT},
	{.name = "the node behind a router",
		ELSEWHERE,
		AWAY "; 10.0.0.0/16 net1 via 10.7.0.1",
		SOURCE NODE,
		COPY,
		A_ROUTE,
		.reach = REACH_DIRECT},
	{.name = "a route to the node itself",
		IN_LAN,
		LAN "; 10.0.0.10/32 net1",
		SOURCE,
		COPY,
		A_ROUTE},
	{.name = "eth0 has a longer route",
		IN_LAN,
		LAN "; 10.0.0.0/28 eth0 via 10.244.1.1",
		SOURCE,
		"10.244.1.1/32 eth0 copy; 10.0.0.0/28 eth0 via 10.244.1.1 copy; 0.0.0.0/0 eth0 via 10.244.1.1 copy",
		NO_ROUTER},
	{.name = "eth0 has the same route",
		IN_LAN,
		LAN "; 10.0.0.0/24 eth0",
		SOURCE NODE,
		"10.244.1.1/32 eth0 copy; 10.0.0.0/24 eth0 copy; 0.0.0.0/0 eth0 via 10.244.1.1 copy",
		NO_ROUTER},
	{.name = "the copy stands for eth0",
		IN_LAN,
		LAN "; 0.0.0.0/0 eth0 via 10.244.1.9 copy",
		SOURCE NODE,
		"0.0.0.0/0 eth0 via 10.244.1.9 copy",
		NO_ROUTER},
	{.name = "routes that are not eth0's",
		IN_LAN,
		LAN "; 10.6.0.0/16 net2; 10.5.0.0/16 eth0 table 7",
		SOURCE NODE,
		COPY,
		NO_ROUTER},
	{.name = "virtual addresses of the node",
		IN_LAN,
		LAN,
		SOURCE NODE UNBOUND "10.0.0.3/32 copy" KEPT("10.0.0.4", "32"),
		COPY,
		NO_ROUTER,
		.of_node = "10.0.0.3/32 10.0.0.3/32 10.0.0.4/32",
		.subnets = "10.0.0.4/32"},
	{.name = "before the claim's rules",
		IN_LAN,
		LAN,
		"32764: from 10.244.1.5/32 main unclaimed; 32764: from 10.244.1.5/32 copy; 32764: from 0.0.0.0/32 to 10.0.0.10/32 copy",
		COPY,
		NO_ROUTER,
		.has_rule = true},
	{.name = "subnets after the claim's rules",
		IN_LAN,
		LAN,
		"32764: from 10.244.1.5/32 main unclaimed; 32764: from 10.244.1.5/32 copy; 32764: from 0.0.0.0/32 to 10.0.0.10/32 copy" KEPT(
			"10.0.0.128", "25"),
		COPY,
		NO_ROUTER,
		.subnets = "10.0.0.128/25",
		.has_rule = true},
	{.name = "a gateway",
		ELSEWHERE,
		AWAY,
		SOURCE ANSWERS("10.7.0.0/24"),
		COPY AWAY_TABLE,
		"'learnt': {'routers': ['10.7.0.1']}"},
	{.name = "a gateway outside",
		ELSEWHERE,
		AWAY,
		SOURCE ANSWERS("10.7.0.0/24"),
		COPY "; 10.7.0.0/24 net1 net1; 0.0.0.0/0 net1 via 10.6.0.1 onlink net1",
		"'learnt': {'routers': ['10.6.0.1']}"},
	{.name = "a default route comes first",
		ELSEWHERE,
		AWAY "; 0.0.0.0/0 net1 via 10.7.0.3 table 7; " DEFAULT " metric 900",
		SOURCE ANSWERS("10.7.0.0/24"),
		COPY AWAY_TABLE,
		"'learnt': {'routers': ['10.7.0.2']}"},
	{.name = "the routes of the table",
		ELSEWHERE,
		"10.9.0.0/16 net1 via 10.7.0.2; " AWAY
		"; 10.8.0.0/16 net1 boot; 10.6.0.0/16 net1 table 7",
		SOURCE ANSWERS("10.7.0.0/24"),
		COPY
		"; 10.7.0.0/24 net1 net1; 10.9.0.0/16 net1 via 10.7.0.2 net1; 0.0.0.0/0 net1 via 10.7.0.1 net1",
		"'learnt': {'routers': ['10.7.0.1']}"},
	{.name = "no answers to Services",
		ELSEWHERE,
		AWAY,
		SOURCE "; from 10.7.0.0/24 to 10.43.0.0/16 main" ANSWERS("10.7.0.0/24"),
		COPY AWAY_TABLE,
		"'learnt': {'routers': ['10.7.0.1']}",
		.subnets = "10.244.0.0/16 10.43.0.0/16 fd43::/112"},
	{.name = "a second network with a router",
		ELSEWHERE,
		AWAY "; 10.0.0.0/24 net2 kernel",
		SOURCE NODE "; from 10.7.0.0/24 to 10.0.0.0/24 net1" ANSWERS(
			"10.7.0.0/24") "; from 10.0.0.0/24 to 10.7.0.0/24 net2; from 10.0.0.0/24 main min 4; from 10.0.0.0/24 net2 marked; from 10.0.0.0/24 main not eth0; from 10.0.0.0/24 net2",
		COPY AWAY_TABLE "; 10.0.0.0/24 net2 net2; 0.0.0.0/0 net2 via 10.0.0.1 net2",
		"'learnt': {'routers': ['10.7.0.1']}",
		.second_address = IN_LAN},
	{.name = "a second network without",
		ELSEWHERE,
		AWAY "; 10.6.0.0/24 net2 kernel",
		SOURCE ANSWERS("10.7.0.0/24"),
		COPY AWAY_TABLE,
		"'learnt': {'routers': ['10.7.0.1']}",
		.second_address = "10.6.0.5/24"},
	{.name = "sourceRouting",
		ELSEWHERE,
		AWAY "; " DEFAULT " table 10003",
		SOURCE,
		COPY,
		.answers = "10.244.1.5 10.7.0.5"},
	{.name = "sourceRouting without a default route",
		ELSEWHERE,
		AWAY "; 10.7.0.0/24 net1 table 10003",
		SOURCE ANSWERS("10.7.0.0/24"),
		COPY AWAY_TABLE,
		"'learnt': {'routers': ['10.7.0.1']}"},
	{.name = "a gateway on the link of another table",
		ELSEWHERE,
		AWAY "; 10.6.0.0/24 net1 table 300",
		SOURCE ANSWERS("10.7.0.0/24"),
		COPY "; 10.7.0.0/24 net1 net1; 0.0.0.0/0 net1 via 10.6.0.1 onlink net1",
		"'learnt': {'routers': ['10.6.0.1']}"},
	{.name = "its own earlier routes",
		ELSEWHERE,
		AWAY "; 0.0.0.0/0 net1 via 10.7.0.9 copy",
		SOURCE ANSWERS("10.7.0.0/24"),
		COPY AWAY_TABLE,
		"'learnt': {'routers': ['10.7.0.1']}"},
	{.name = "the first default route of other tables",
		ELSEWHERE,
		AWAY "; " DEFAULT " table 7; 0.0.0.0/0 net1 via 10.7.0.3 table 8",
		SOURCE ANSWERS("10.7.0.0/24"),
		COPY AWAY_TABLE},
	{.name = "main before a higher table",
		ELSEWHERE,
		AWAY "; 0.0.0.0/0 net1 via 10.7.0.3 table 300; " DEFAULT " metric 900",
		SOURCE ANSWERS("10.7.0.0/24"),
		COPY AWAY_TABLE},
	{.name = "sourceRouting of another link",
		ELSEWHERE,
		AWAY "; 0.0.0.0/0 net2 via 10.6.0.1 table 10004",
		SOURCE ANSWERS("10.7.0.0/24"),
		COPY AWAY_TABLE,
		"'learnt': {'routers': ['10.7.0.1']}"},
	{.name = "sourceRoutingOnly without eth0",
		ELSEWHERE,
		"",
		"by net1 10003",
		"",
		.interface = "'sourceRoutingOnly': true",
		.lacks_eth0 = true},
	{.name = "a route that netclaim has added to main",
		IN_LAN,
		LAN "; 10.5.0.0/16 eth0 ours",
		SOURCE NODE,
		COPY,
		NO_ROUTER},
	{.name = "sourceRoutingOnly",
		ELSEWHERE,
		"",
		SOURCE "; by net1 10003",
		COPY,
		.interface = "'sourceRoutingOnly': true"},
	{.name = "the same with a gateway",
		ELSEWHERE,
		"",
		SOURCE ANSWERS("10.7.0.0/24") "; by net1 10003; by net1 net1",
		COPY "; 0.0.0.0/0 net1 via 10.7.0.1 onlink net1",
		"'learnt': {'routers': ['10.7.0.1']}",
		"'sourceRoutingOnly': true"},
	{.name = "Fallback",
		ELSEWHERE,
		AWAY "; " DEFAULT " metric 100",
		"",
		"",
		A_ROUTE,
		.subnets = "10.43.0.0/16",
		.guesses_pods = true},
	{.name = "Preferred",
		ELSEWHERE,
		AWAY "; " DEFAULT,
		SOURCE NODE KEPT("10.43.0.0", "16") KEPT("10.244.0.0", "16"),
		COPY,
		A_ROUTE,
		.subnets = "10.43.0.0/16 fd43::/112",
		.guesses_pods = true},
	{.name = "a route around the pods",
		ELSEWHERE,
		AWAY "; 10.240.0.0/12 net1 via 10.7.0.1",
		SOURCE KEPT("10.244.0.0", "16"),
		COPY,
		A_ROUTE,
		.guesses_pods = true},
	{.name = "the same with clusterSubnets",
		ELSEWHERE,
		AWAY "; 10.240.0.0/12 net1 via 10.7.0.1",
		SOURCE KEPT("10.244.0.0", "16"),
		COPY,
		A_ROUTE,
		.subnets = "10.244.0.0/16 10.43.0.0/16 10.240.0.0/12"},
	{.name = "eth0 has a longer route to the pods",
		ELSEWHERE,
		AWAY "; 10.240.0.0/12 net1 via 10.7.0.1; 10.244.0.0/16 eth0",
		SOURCE,
		"10.244.1.1/32 eth0 copy; 10.244.0.0/16 eth0 copy; 0.0.0.0/0 eth0 via 10.244.1.1 copy",
		A_ROUTE,
		.subnets = "10.244.0.0/16"},
	{.name = "a subnet of the cluster",
		ELSEWHERE,
		AWAY,
		SOURCE KEPT("10.7.0.128", "25"),
		COPY,
		.subnets = "10.7.0.128/25"},
	{.name = "a rule of the claim",
		ELSEWHERE,
		AWAY "; " DEFAULT " table 7",
		SOURCE NODE,
		COPY "; 10.43.0.0/16 eth0 via 10.244.1.1 onlink 7",
		RULE("{'table': 7}"),
		.subnets = "10.43.0.0/16"},
	{.name = "a rule for a wider subnet",
		ELSEWHERE,
		AWAY "; " DEFAULT " table 7",
		SOURCE NODE,
		COPY "; 10.43.0.0/16 eth0 via 10.244.1.1 onlink 7",
		RULE("{'destination': '10.0.0.0/8', 'table': 7}"),
		.subnets = "10.43.0.0/16 172.20.0.0/16"},
	{.name = "rules for other packets",
		ELSEWHERE,
		AWAY "; " DEFAULT " table 7",
		SOURCE NODE,
		COPY,
		RULE("{'source': '10.7.0.0/24', 'table': 7}, {'mark': 1, 'table': 7}, {'incoming': true, 'table': 7}, {'destination': '10.43.0.0/16', 'table': 7}, {'table': 254}, {}"),
		.subnets = "10.43.0.0/16"},
	{.name = "a rule of IPv4",
		"fd07::5/64",
		"::/0 net1 via fd07::1 table 7",
		SOURCE6 "; from fd44::5/128 to fd00::10/128 copy found",
		COPY6,
		RULE("{'table': 7}"),
		.subnets = "fd43::/112"},
	{.name = "exceptions to Preferred",
		ELSEWHERE,
		AWAY "; " DEFAULT,
		SOURCE NODE,
		COPY "; 1.0.0.0/8 eth0 via 10.244.1.1 main; 2.0.0.0/8 eth0 via 10.244.1.1 main",
		RULE("{'destination': '1.0.0.0/8'}, {'destination': '2.0.0.0/8', 'table': 254}, {'destination': '3.0.0.0/8', 'source': '10.7.0.0/24'}, {'destination': '4.0.0.0/8', 'mark': 1}, {'destination': '5.0.0.0/8', 'incoming': true}, {'destination': '6.0.0.0/8', 'table': 7}, {'destination': 'fd09::/64'}, {}"),
		PREFERRED},
	{.name = "no exception without it",
		ELSEWHERE,
		AWAY "; " DEFAULT,
		SOURCE NODE,
		COPY,
		RULE("{'destination': '1.0.0.0/8'}")},
	{.name = "a route from eth0's address",
		ELSEWHERE,
		AWAY "; 10.0.0.0/16 net1 src 10.244.1.5",
		"from 10.244.1.5/32 to 10.244.1.5/32 copy; to 10.0.0.10/32 copy",
		COPY,
		A_ROUTE,
		.reach = REACH_DIRECT,
		.answers = "10.7.0.5"},
	{.name = "a link without an address",
		NULL,
		"10.0.0.0/16 net1",
		"from 10.244.1.5/32 to 10.244.1.5/32 copy; to 10.0.0.10/32 copy",
		COPY,
		A_ROUTE,
		.answers = ""},
	{.name = "load balancers",
		IN_LAN,
		LAN "; 10.9.0.0/16 net1 via 10.0.0.244; 10.0.0.246/32 net1",
		SOURCE NODE UNBOUND "0.0.0.0/0 services" ANSWERS("10.0.0.0/24"),
		COPY
		"; 10.0.0.240/30 eth0 via 10.244.1.1 onlink services; 10.0.0.245/32 eth0 via 10.244.1.1 onlink services; 10.0.0.0/24 net1 net1; 10.0.0.246/32 net1 net1; 10.9.0.0/16 net1 via 10.0.0.244 net1; 0.0.0.0/0 net1 via 10.0.0.1 net1",
		.services = "10.0.0.1 10.0.0.240-10.0.0.246 10.5.0.1 fd00::99"},
	{.name = "load balancers behind several routes",
		IN_LAN,
		"10.9.0.0/16 net1; " LAN "; 10.5.0.0/16 net1",
		SOURCE NODE UNBOUND "0.0.0.0/0 services",
		COPY
		"; 10.0.0.240/32 eth0 via 10.244.1.1 onlink services; 10.5.0.1/32 eth0 via 10.244.1.1 onlink services; 10.9.0.1/32 eth0 via 10.244.1.1 onlink services",
		NO_ROUTER,
		.services = "10.0.0.240 10.5.0.1 10.9.0.1"},
	{.name = "a route of a later link",
		ELSEWHERE,
		AWAY "; 10.0.0.0/16 net2",
		SOURCE,
		COPY,
		A_ROUTE,
		.subnets = "fd43::/112 10.7.0.0/24"},
	{.name = "the second subnet of the cluster",
		ELSEWHERE,
		AWAY,
		SOURCE KEPT("10.7.0.128", "25"),
		COPY,
		.subnets = "10.43.0.0/16 10.7.0.128/25"},
	{.name = "a subnet of the cluster around the node",
		IN_LAN,
		LAN,
		SOURCE NODE KEPT("10.0.0.0", "28"),
		COPY,
		NO_ROUTER,
		.of_node = "10.0.0.4/32",
		.subnets = "10.0.0.0/28"},
	{.name = "IPv6",
		"fd00::5/64",
		LAN6 "; fe80::/64 net1 kernel; fe80::/64 eth0 kernel",
		SOURCE6 "; from fd44::5/128 to fd00::10/128 copy found" ANSWERS6("fd00::/64"),
		COPY6 "; fd00::/64 net1 net1; ::/0 net1 via fe80::1 net1"},
	{.name = "advertised routers",
		"fd07::5/64",
		"::/0 net1 via fe80::7 ra metric 200; ::/0 net1 via fe80::8 ra metric 200; fd09::/64 net1 via fe80::9 ra",
		SOURCE6 "; from fd44::5/128 to fd00::10/128 copy found" ANSWERS6("fd07::/64"),
		COPY6 "; ::/0 net1 via fe80::7 net1; ::/0 net1 via fe80::8 net1"},
	{.name = "more routers than are kept",
		"fd07::5/64",
		"::/0 net1 via fe80::4 ra metric 200; ::/0 net1 via fe80::5a ra metric 200; ::/0 net1 via fe80::6 ra metric 200; ::/0 net1 via fe80::7 ra metric 200; ::/0 net1 via fe80::8 ra metric 200",
		SOURCE6 "; from fd44::5/128 to fd00::10/128 copy found" ANSWERS6("fd07::/64"),
		COPY6
		"; ::/0 net1 via fe80::4 net1; ::/0 net1 via fe80::5a net1; ::/0 net1 via fe80::6 net1; ::/0 net1 via fe80::7 net1"},
	{.name = "only advertised routers, and a subnet",
		"fd07::5/64",
		"fd07::/64 net1 kernel; ::/0 net1 via fe80::7 ra",
		"",
		"",
		.lacks_eth0 = true},
	{.name = "a default route of another table",
		"fd07::5/64",
		"::/0 net1 via fe80::7 ra; ::/0 net2 via fe80::8 table 7",
		"",
		"",
		.lacks_eth0 = true},
	{.name = "a gateway beside them",
		"fd07::5/64",
		"::/0 net1 via fe80::7 ra metric 200; ::/0 net1 via fe80::8 ra metric 200",
		SOURCE6 "; from fd44::5/128 to fd00::10/128 copy found" ANSWERS6("fd07::/64"),
		COPY6 "; ::/0 net1 via fe80::9 net1",
		"'learnt': {'routers': ['fe80::9']}"},
	{.name = "only advertised routers",
		"fd07::5/64",
		"::/0 net1 via fe80::7 ra",
		"",
		"",
		.lacks_eth0 = true,
		.answers = "fd07::5"},
	{.name = "Preferred before the advertisement",
		"fd07::5/64",
		"",
		SOURCE6
		"; from fd44::5/128 to fd00::10/128 copy found; to fd44::/48 main min 48; from fd44::5/128 to fd44::/48 copy found",
		COPY6,
		NULL,
		PREFERRED ", 'addressing': 'SLAAC'",
		.guesses_pods = true},
	{.name = "SLAAC may reach the node",
		"fd07::5/64",
		"",
		SOURCE6,
		COPY6,
		NULL,
		"'addressing': 'SLAAC'",
		.reach = REACH_DIRECT},
};

static const struct plan_case *now;
static const char *const link_names[] = {[ETH0] = "eth0", [NET1] = "net1", [NET2] = "net2"};

/* --- the kernel --------------------------------------------------------------------------- */

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the names of the linker's --wrap
typeof(nl_address_list_all) __wrap_nl_address_list_all;
typeof(node_reach_of) __wrap_node_reach_of;
typeof(node_pod_subnet) __wrap_node_pod_subnet;

int __wrap_nl_address_list_all(
	struct nl *nl UNUSED, int ifindex, struct address_list *ret, struct err *err)
{
	if (now->fails)
		return err_set(err, ERR_INTERNAL, "the kernel refuses");
	if (now->lacks_address)
		return 0;
	ck_assert_int_eq(ifindex, ETH0);
	LIST_ADD(ret, (struct link_address){.local = ip_prefix_from("10.244.1.5/32")});
	LIST_ADD(ret, (struct link_address){
			      .local = ip_prefix_from("fe80::2/64"), .scope = RT_SCOPE_LINK});
	LIST_ADD(ret, (struct link_address){.local = ip_prefix_from("fd44::5/64")});
	return 0;
}

enum node_reach __wrap_node_reach_of(struct nl *host UNUSED,
	const struct link_info *link UNUSED, const struct neighbor_list *neighbors UNUSED,
	const struct own_address *address UNUSED)
{
	return now->reach;
}

struct ip_prefix __wrap_node_pod_subnet(struct nl *host UNUSED, const struct ip_prefix *pod)
{
	ck_assert(str_equal(ip_address_text(pod).s, "10.244.1.5"));
	return ip_prefix_from("10.244.0.0/22");
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

/* --- texts -------------------------------------------------------------------------------- */

/* text may be NULL. */
static struct strlist split(const char *text, const char *separators)
{
	cleanup_free char *copy = xstrdup(text ? text : "");
	struct strlist words = {};
	char *rest = NULL;

	for (const char *word = strtok_r(copy, separators, &rest); word;
		word = strtok_r(NULL, separators, &rest))
		strlist_add(&words, word);
	return words;
}

static const char *word_after(
	const struct strlist *words, const char *key, const char *otherwise)
{
	for (size_t i = 0; i + 1 < words->n; i++)
		if (str_equal(words->v[i], key))
			return words->v[i + 1];
	return otherwise;
}

static void add_routes(struct route_list *to, const char *text)
{
	cleanup_strlist struct strlist lines = split(text, ";");

	for (size_t i = 0; i < lines.n; i++) {
		cleanup_strlist struct strlist w = split(lines.v[i], " ");
		const bool is_copy = strlist_has(&w, "copy");

		LIST_ADD(to, (struct link_route){.type = RTN_UNICAST,
				     .destination = ip_prefix_from(w.v[0]),
				     .ifindex = strlist_has(&w, "eth0")   ? ETH0
						: strlist_has(&w, "net1") ? NET1
									  : NET2,
				     .gateway = ip_prefix_from(word_after(&w, "via", NULL)),
				     .source = ip_prefix_from(word_after(&w, "src", NULL)),
				     .metric = (uint32_t)strtoul(
					     word_after(&w, "metric", "0"), NULL, 10),
				     .table = is_copy ? CLUSTER_TABLE
						      : (uint32_t)strtoul(
								word_after(&w, "table", "254"),
								NULL, 10),
				     .proto = is_copy || strlist_has(&w, "ours") ? CLUSTER_PROTO
					      : strlist_has(&w, "kernel")        ? RTPROT_KERNEL
					      : strlist_has(&w, "ra")            ? RTPROT_RA
					      : strlist_has(&w, "boot")          ? RTPROT_BOOT
										 : LINK_PROTO});
	}
}

static void put_table(struct buf *to, uint32_t table)
{
	if (table > ANSWER_TABLES)
		buf_puts(to, link_names[table - ANSWER_TABLES]);
	else if (table == RT_TABLE_MAIN || table >= CLUSTER_TABLE)
		buf_puts(to, table == RT_TABLE_MAIN   ? "main"
			     : table == CLUSTER_TABLE ? "copy"
						      : "services");
	else
		buf_printf(to, "%u", table);
}

static void put_rule(struct buf *to, const struct link_rule *rule)
{
	if (rule->priority != PRIORITY_MAIN - 1)
		buf_printf(to, "%u: ", rule->priority);
	if (rule->source.bits)
		buf_printf(to, "from %s ", ip_prefix_text(&rule->source).s);
	if (rule->destination.bits)
		buf_printf(to, "to %s ", ip_prefix_text(&rule->destination).s);
	ck_assert_str_eq(rule->incoming, rule->source.length < rule->source.bits ? "lo" : "");
	if (*rule->outgoing)
		buf_printf(to, "by %s ", rule->outgoing);
	put_table(to, rule->table);
	if (rule->suppressed_group)
		buf_puts(to, rule->suppressed_group == LINK_GROUP_CLAIMED ? " unclaimed"
			     : rule->suppressed_group == LINK_GROUP_ETH0  ? " not eth0"
									  : " not ?");
	buf_puts(to, rule->finds_source ? " found" : "");
	if (rule->least_length)
		buf_printf(to, " min %u", rule->least_length);
	if (rule->mark == MARK_ANSWER && rule->mask == MARK_ANSWER)
		buf_puts(to, " marked");
	if (rule->ip_proto == IPPROTO_UDP)
		buf_printf(to, " udp %u-%u", rule->ports.start, rule->ports.end);
	else if (rule->ip_proto)
		buf_puts(to, rule->ip_proto == IPPROTO_TCP ? " tcp" : " icmp");
}

static void put_route(struct buf *to, const struct link_route *route)
{
	buf_printf(to, "%s %s ", ip_prefix_text(&route->destination).s,
		link_names[route->ifindex]);
	if (route->gateway.bits)
		buf_printf(to, "via %s %s", ip_address_text(&route->gateway).s,
			route->on_link ? "onlink " : "");
	put_table(to, route->table);
}

/* Each further router of a link has a higher metric. What eth0 gets beside its copy comes after the claim's routes. */
static void assert_metric(const struct cluster_plan *plan, const struct link_route *route)
{
	uint32_t n_before = 0;

	for (const struct link_route *other = plan->routes.v; other < route; other++)
		n_before += other->table == route->table &&
			    ip_prefix_is_default(&other->destination);
	if (route->ifindex != ETH0 && ip_prefix_is_default(&route->destination))
		ck_assert_uint_eq(route->metric, 1024 + n_before);
	if (route->ifindex == ETH0 && route->table != CLUSTER_TABLE)
		ck_assert_uint_eq(route->metric, 65535);
}

static void assert_plan(const struct cluster_plan *plan)
{
	cleanup_buf struct buf rules = BUF_INIT, routes = BUF_INIT;

	LIST_FOR_EACH (const struct link_rule, rule, &plan->rules) {
		buf_puts(&rules, rules.len ? "; " : "");
		put_rule(&rules, rule);
		ck_assert_int_eq(rule->proto, CLUSTER_PROTO);
		ck_assert_int_eq(rule->family,
			now->address && strchr(now->address, ':') ? AF_INET6 : AF_INET);
	}
	LIST_FOR_EACH (const struct link_route, route, &plan->routes) {
		buf_puts(&routes, routes.len ? "; " : "");
		put_route(&routes, route);
		ck_assert_int_eq(route->proto, CLUSTER_PROTO);
		ck_assert_int_eq(route->type, RTN_UNICAST);
		assert_metric(plan, route);
	}
	assert_text(now->name, rules.len ? rules.data : "", now->rules);
	assert_text(now->name, routes.len ? routes.data : "", now->planned);
}

static void assert_direct(const struct udp_answers *answers)
{
	cleanup_buf struct buf text = BUF_INIT;

	LIST_FOR_EACH (const struct strmap_entry, entry, &answers->direct)
		buf_printf(&text, "%s%s: %s", text.len ? "; " : "", entry->key, entry->value);
	if (now->direct)
		assert_text(now->name, text.len ? text.data : "", now->direct);
}

/* --- the node and the pod ----------------------------------------------------------------- */

static int compare_own(const void *a, const void *b)
{
	return ip_compare(
		((const struct own_address *)a)->ip, ((const struct own_address *)b)->ip);
}

static void node_init(struct node_net *node, const char *more, const char *router)
{
	cleanup_free char *all = xasprintf("10.0.0.10/24 fd00::10/64 %s", more ? more : "");
	cleanup_strlist struct strlist addresses = split(all, " ");

	*node = (struct node_net){};
	for (size_t i = 0; i < addresses.n; i++) {
		const struct ip_prefix p = ip_prefix_from(addresses.v[i]);
		const struct own_address a = {ip_of(&p), ip_span_of(&p), 1, p.length, true};

		LIST_ADD(&node->own, a);
		ip_set_append(&node->addresses, (struct ip_span){a.ip, a.ip});
		if (own_address_has_subnet(&a))
			ip_set_append(&node->subnets, a.subnet);
	}
	qsort(node->own.v, node->own.n, sizeof(*node->own.v), compare_own);
	ip_set_sort(&node->addresses);
	ip_set_sort(&node->subnets);
	LIST_ADD(&node->routers, (struct node_router){ip_prefix_from(router), 1, 0});
	LIST_ADD(&node->routers, (struct node_router){ip_prefix_from("fe80::1"), 1, 0});
}

static void node_fini(struct node_net *node)
{
	free(node->own.v);
	free(node->routers.v);
	ip_set_fini(&node->addresses);
	ip_set_fini(&node->subnets);
	ip_set_fini(&node->next_hops);
}

/* Each text may be NULL. */
static void config_init(struct device_config *config, const char *address,
	const char *interface, const char *rest)
{
	cleanup_free char *text = xasprintf("{'interface': {%s}%s%s}",
		interface ? interface : "", rest ? ", " : "", rest ? rest : "");
	cleanup_free char *word = address ? xasprintf("static=%s", address) : NULL;

	rec_of(&rec_device_config, text, config);
	add_addresses(
		config, config->interface->addressing.v == ADDRESSING_SLAAC ? NULL : word);
}

static void pod_init(struct pod_routing *pod, const struct link_info *infos)
{
	*pod = (struct pod_routing){.v6 = now->address && strchr(now->address, ':')};
	if (!now->lacks_eth0)
		add_routes(&pod->routes,
			"0.0.0.0/0 eth0 via 10.244.1.1 boot metric 100; 10.244.1.1/32 eth0 boot; ::/0 eth0 via fe80::e boot metric 100");
	add_routes(&pod->routes, now->routes);
	LIST_ADD(&pod->rules, (struct link_rule){.priority = 50});
	if (now->has_rule)
		LIST_ADD(&pod->rules, (struct link_rule){.priority = 100, .proto = LINK_PROTO});
	if (now->second_address)
		LIST_ADD(&pod->marked, infos[0]);
	LIST_ADD(&pod->marked, infos[1]);
}

static void plan_and_pod_fini(struct cluster_plan *plan, struct pod_routing *pod)
{
	free(plan->rules.v);
	free(plan->routes.v);
	free(pod->rules.v);
	free(pod->routes.v);
	free(pod->marked.v);
}

/* The node's addresses, and a neighbor of the claim. */
static void add_neighbors(struct neighbor_list *to)
{
	static const char *const addresses[] = {
		"10.0.0.3", "fd00::10", "10.0.0.12", "10.0.0.10", "10.0.0.11"};

	for (size_t i = 0; i < ARRAY_SIZE(addresses); i++)
		LIST_ADD(to, (struct link_neighbor){.address = ip_prefix_from(addresses[i]),
				     .proto = i ? LINK_PROTO : 0});
}

START_TEST(plan_of_a_pod)
{
	const struct plan_case *c = now = &cases[_i];
	cleanup_strlist struct strlist subnets = split(c->subnets, " "),
				       services = split(c->services, " ");
	struct udp_answers answers = {};
	const struct link_info infos[] = {
		{.ifindex = NET1, .name = "net1", .up = !c->is_down, .far_lower = c->is_child},
		{.ifindex = NET2, .name = "net2", .up = true}};
	const char *const addresses[] = {c->address, c->second_address};
	const size_t n_links = c->second_address ? 2 : 1;
	struct node_net node;
	const struct link_cluster cluster = {
		&node, NULL, &subnets, c->guesses_pods, .service_addresses = &services};
	cleanup_free char *answered = NULL;
	struct cluster_plan plan = {};
	struct device_config configs[2];
	struct claimed_link links[2];
	struct pod_routing pod;
	struct err err;

	node_init(&node, c->of_node, "10.0.0.1");
	pod_init(&pod, infos);
	for (size_t i = 0; i < n_links; i++) {
		config_init(
			&configs[i], addresses[i], i ? NULL : c->interface, i ? NULL : c->rest);
		links[i] = (struct claimed_link){
			.info = &infos[i], .config = &configs[i], .answers = &answers};
		LIST_ADD(&links[i].addresses,
			(struct link_address){
				.local = ip_prefix_from("fe80::5/64"), .scope = RT_SCOPE_LINK});
		if (addresses[i])
			LIST_ADD(&links[i].addresses,
				(struct link_address){.local = ip_prefix_from(addresses[i])});
		if (c->has_host_access)
			add_neighbors(&links[i].neighbors);
		links[i].router = link_router_route(&cluster, &pod, &links[i]);
		ck_assert_int_eq(cluster_plan_add(&cluster, &pod, &links[i], &plan, &err),
			c->fails ? -1 : 0);
	}
	answer_plan_add(&cluster, &pod, links, n_links, &plan);
	assert_plan(&plan);
	answered = strlist_join(&answers.addresses, " ");
	assert_text(c->name, answered, c->answers ? c->answers : answered);
	direct_peers_add(&pod, links, n_links, &plan, &answers);
	assert_direct(&answers);
	rec_fini(&rec_udp_answers, &answers);
	for (size_t i = 0; i < n_links; i++) {
		rec_fini(&rec_device_config, &configs[i]);
		free(links[i].addresses.v);
		free(links[i].neighbors.v);
	}
	plan_and_pod_fini(&plan, &pod);
	node_fini(&node);
}
END_TEST

/* Whether a link may need rules, and whether these depend on a new address of the node in 10.5.0.0/24, in fd05::/64,
 * and on the node's router. */
static const struct {
	const char *address, *interface, *rest;
	bool is_touched, follows_ipv4, follows_ipv6, follows_router;
} dependencies[] = {
	{ELSEWHERE, NULL, NULL, false, false, true, false},
	{IN_LAN, NULL, NULL, true, false, true, true},
	{"10.5.0.5/24", NULL, NULL, false, true, true, false},
	{"10.3.0.5/24", NULL, NULL, true, false, true, false}, /* around a next hop */
	{"10.2.0.5/24", NULL, NULL, true, false, true, false}, /* around a virtual address */
	{IN_LAN, "'vrf': {'name': 'red'}", NULL, false, false, true, true},
	{ELSEWHERE, NULL, A_ROUTE, true, true, true, true},
	{ELSEWHERE, NULL, "'learnt': {'routers': ['10.7.0.1']}", true, false, true, false},
	{ELSEWHERE, NULL, "'learnt': {'routers': ['fe80::7']}", true, false, true, false},
	{ELSEWHERE, "'sourceRoutingOnly': true", NULL, true, false, true, false},
	{NULL, "'addressing': 'SLAAC'", NULL, true, true, true, true},
	{NULL, "'addressing': 'Inherit'", NULL, true, true, true, true},
};

static uint64_t hash_with(
	const struct device_config *config, const char *more, const char *router)
{
	struct node_net node;
	uint64_t hash;

	node_init(&node, more, router);
	hash = link_cluster_hash(&node, config);
	node_fini(&node);
	return hash;
}

START_TEST(dependence_on_the_node)
{
	const struct strlist none = {};
	struct node_net node;
	const struct link_cluster cluster = {.node = &node, .subnets = &none};
	struct device_config config;
	struct ip_span next_hop;
	uint64_t hash;

	config_init(&config, dependencies[_i].address, dependencies[_i].interface,
		dependencies[_i].rest);
	node_init(&node, "10.2.0.9/32", "10.0.0.1");
	ck_assert(ip_span_parse("10.3.0.1", &next_hop));
	ip_set_append(&node.next_hops, next_hop);
	ck_assert_int_eq(
		link_cluster_is_touched(&cluster, &config), dependencies[_i].is_touched);
	ck_assert(!link_cluster_is_touched(&(struct link_cluster){}, &config));
	hash = hash_with(&config, NULL, "10.0.0.1");
	ck_assert_int_eq(hash != hash_with(&config, "10.5.0.9/24", "10.0.0.1"),
		dependencies[_i].follows_ipv4);
	ck_assert_int_eq(hash != hash_with(&config, "fd05::9/64", "10.0.0.1"),
		dependencies[_i].follows_ipv6);
	ck_assert_int_eq(
		hash != hash_with(&config, NULL, "10.0.0.2"), dependencies[_i].follows_router);
	ck_assert(hash_with(NULL, "10.6.0.1/32", "10.0.0.1") !=
		  hash_with(NULL, "10.6.0.1/32 10.6.0.1/32", "10.0.0.1"));
	/* as with a pod network that gives the node the same address on the link of each pod */
	ck_assert(hash_with(NULL, "10.6.0.1/32 10.6.0.1/32", "10.0.0.1") ==
		  hash_with(NULL, "10.6.0.1/32 10.6.0.1/32 10.6.0.1/32", "10.0.0.1"));
	rec_fini(&rec_device_config, &config);
	node_fini(&node);
}
END_TEST

START_TEST(rules_are_sorted_by_priority)
{
	static const uint32_t added[] = {30, 10, 40, 20, 30, 5}, sorted[] = {5, 10, 20, 30, 40};
	struct cluster_plan plan = {};

	for (size_t i = 0; i < ARRAY_SIZE(added); i++)
		cluster_plan_add_rule(&plan, false, (struct link_rule){.priority = added[i]});
	ck_assert_uint_eq(plan.rules.n, ARRAY_SIZE(sorted));
	for (size_t i = 0; i < ARRAY_SIZE(sorted); i++)
		ck_assert_uint_eq(plan.rules.v[i].priority, sorted[i]);
	free(plan.rules.v);
}
END_TEST

/* The node has so many addresses, and the cluster so many subnets and Services, that each limit is reached. */
START_TEST(plan_is_limited)
{
	cleanup_strlist struct strlist subnets = {}, services = {}, of_node = {};
	const struct link_info infos[] = {
		{.ifindex = NET1, .name = "net1", .up = true}, {.ifindex = NET2}};
	const struct plan_case limited = {
		.routes = "10.0.0.0/8 net1 kernel; 0.0.0.0/0 net1 via 10.0.0.1 metric 900"};
	cleanup_free char *addresses = NULL;
	struct node_net node;
	const struct link_cluster cluster = {
		&node, NULL, &subnets, false, .service_addresses = &services};
	struct cluster_plan plan = {};
	struct device_config config;
	struct claimed_link link = {.info = &infos[0], .config = &config};
	struct pod_routing pod;
	struct err err;

	now = &limited;
	for (int i = 0; i < 500; i++) {
		strlist_printf(&of_node, "10.1.%d.%d/32", i / 100, i % 100);
		strlist_printf(&services, "10.2.%d.%d", i / 100, i % 100 * 2);
		strlist_printf(&subnets, "172.%d.%d.0/24", 16 + i / 100, i % 100);
	}
	addresses = strlist_join(&of_node, " ");
	node_init(&node, addresses, "10.0.0.1");
	pod_init(&pod, infos);
	config_init(&config, "10.0.0.5/8", NULL, NULL);
	LIST_ADD(&link.addresses, (struct link_address){.local = ip_prefix_from("10.0.0.5/8")});
	link.router = link_router_route(&cluster, &pod, &link);
	ck_assert_int_eq(cluster_plan_add(&cluster, &pod, &link, &plan, &err), 0);
	ck_assert_uint_eq(plan.rules.n,
		2 + 200 + 1); /* for eth0's address, the node's addresses, and the Services */
	ck_assert_uint_eq(plan.routes.n, 400);
	ck_assert(!plan.lacks_rules);
	answer_plan_add(&cluster, &pod, &link, 1, &plan);
	ck_assert_uint_eq(plan.rules.n, 300 + 4); /* the last rules for answers have no limit */
	ck_assert(plan.lacks_rules);
	rec_fini(&rec_device_config, &config);
	free(link.addresses.v);
	plan_and_pod_fini(&plan, &pod);
	node_fini(&node);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("policy routing");
	TCase *tc = tcase_create("tables");

	tcase_add_loop_test(tc, plan_of_a_pod, 0, ARRAY_SIZE(cases));
	tcase_add_loop_test(tc, dependence_on_the_node, 0, ARRAY_SIZE(dependencies));
	tcase_add_test(tc, rules_are_sorted_by_priority);
	tcase_add_test(tc, plan_is_limited);
	suite_add_tcase(suite, tc);
	return unit_run(suite);
}
