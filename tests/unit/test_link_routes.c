/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The routes that a link should have, its preferred default route, and the routes from which a pod's rules are planned.
 * The expectations are those of netclaim(5), "Routing".
 *
 * The pod has eth0 (index 2), and the claimed links net1 (3) and net2 (4). A list stands for the kernel's tables.
 */
#include <linux/icmpv6.h>
#include <linux/if_addr.h>

#include "common/manager/routing/link_routes.h"
#include "common/manager/routing/link_rules.h"
#include "common/manager/routing/pod_routes.h"
#include "common/manager/routing/preferred_route.h"
#include "tests/unit/links.h"
#include "tests/unit/unit.h"

enum { ETH0 = 2, NET1, NET2 };

/* --- routes as texts, much as ip(8) prints them ------------------------------------------- */

static const char *const link_names[] = {[ETH0] = "eth0", "net1", "net2"};
static const char *const protocols[UINT8_MAX + 1] = {[RTPROT_KERNEL] = "kernel",
	[RTPROT_BOOT] = "boot",
	[RTPROT_RA] = "ra",
	[RTPROT_BIRD] = "bird",
	[CLUSTER_PROTO] = "112"}; /* a route without one has LINK_PROTO */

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

static struct link_route parse_route(const char *text)
{
	cleanup_strlist struct strlist w = split(text, " ");
	struct link_route route = {.destination = ip_prefix_from(w.n > 0 ? w.v[0] : NULL),
		.gateway = ip_prefix_from(word_after(&w, "via", NULL)),
		.metric = (uint32_t)strtoul(word_after(&w, "metric", "0"), NULL, 10),
		.table = (uint32_t)strtoul(word_after(&w, "table", "254"), NULL, 10),
		.scope = strlist_has(&w, "site") ? RT_SCOPE_SITE : RT_SCOPE_UNIVERSE,
		.pref = strlist_has(&w, "high") ? ICMPV6_ROUTER_PREF_HIGH : 0,
		.is_partial = strlist_has(&w, "partial"),
		.proto = LINK_PROTO,
		.type = RTN_UNICAST};

	for (int i = ETH0; i <= NET2; i++)
		if (strlist_has(&w, link_names[i]))
			route.ifindex = i;
	for (size_t i = 0; i < ARRAY_SIZE(protocols); i++)
		if (protocols[i] && strlist_has(&w, protocols[i]))
			route.proto = (uint8_t)i;
	return route;
}

static void put_route(struct buf *to, const struct link_route *route)
{
	buf_printf(to, "%s%s %s", to->len ? "; " : "", ip_prefix_text(&route->destination).s,
		link_names[route->ifindex]);
	if (route->gateway.bits)
		buf_printf(to, " via %s", ip_address_text(&route->gateway).s);
	if (route->source.bits)
		buf_printf(to, " src %s", ip_address_text(&route->source).s);
	if (protocols[route->proto])
		buf_printf(to, " %s", protocols[route->proto]);
	if (route->metric)
		buf_printf(to, " metric %u", route->metric);
	if (route->table != RT_TABLE_MAIN)
		buf_printf(to, " table %u", route->table);
	buf_puts(to, route->scope == RT_SCOPE_SITE ? " site" : "");
	buf_puts(to, route->pref == ICMPV6_ROUTER_PREF_HIGH ? " high" : "");
	buf_puts(to, route->on_link ? " onlink" : "");
}

static void assert_routes(const char *name, const struct route_list *routes, const char *wanted)
{
	cleanup_buf struct buf text = BUF_INIT;

	buf_puts(&text, "");
	LIST_FOR_EACH (const struct link_route, route, routes)
		put_route(&text, route);
	assert_text(name, text.data, wanted);
}

/* --- the kernel --------------------------------------------------------------------------- */

static struct route_list kernel;
static int changes_left = INT32_MAX; /* until the process is killed */

static void kernel_init(const char *text)
{
	cleanup_strlist struct strlist lines = split(text, ";");

	route_list_fini(&kernel);
	for (size_t i = 0; i < lines.n; i++)
		LIST_ADD(&kernel, parse_route(lines.v[i]));
}

static bool has_same_key(const struct link_route *a, const struct link_route *b)
{
	return a->table == b->table && a->metric == b->metric &&
	       ip_prefix_equal(&a->destination, &b->destination);
}

static bool comes_first(const struct link_route *a, const struct link_route *b)
{
	return a->destination.length == b->destination.length
		       ? a->metric < b->metric || has_same_key(a, b)
		       : a->destination.length < b->destination.length;
}

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the names of the linker's --wrap
typeof(nl_route_find) __wrap_nl_route_find;
typeof(nl_route_add) __wrap_nl_route_add, __wrap_nl_route_prepend, __wrap_nl_route_del;

typeof(nl_link_get_by_index) __wrap_nl_link_get_by_index;
typeof(nl_route_follow_original) __wrap_nl_route_follow_original;

bool __wrap_nl_route_follow_original(struct nl *nl UNUSED, struct link_route *copy UNUSED)
{
	return false;
}

int __wrap_nl_link_get_by_index(
	struct nl *nl UNUSED, int ifindex, struct link_info *ret, struct err *err UNUSED)
{
	*ret = (struct link_info){};
	(void)snprintf(ret->name, sizeof(ret->name), "%s", link_names[ifindex]);
	if (ifindex != ETH0)
		(void)snprintf(ret->alias, sizeof(ret->alias), "netclaim:uid:%s", ret->name);
	return 0;
}

int __wrap_nl_route_find(struct nl *nl UNUSED, const struct route_filter *f,
	struct route_list *to, struct err *err UNUSED)
{
	LIST_FOR_EACH (const struct link_route, route, &kernel)
		if ((!f->family || f->family == ip_prefix_family(&route->destination)) &&
			(!f->ifindex || f->ifindex == route->ifindex) &&
			(!f->table || f->table == route->table) &&
			(!f->proto || f->proto == route->proto) &&
			(!f->match || f->match(f->ctx, route)))
			LIST_ADD(to, *route);
	return 0;
}

int __wrap_nl_route_prepend(
	struct nl *nl UNUSED, const struct link_route *route, struct err *err)
{
	size_t at = kernel.n;

	if (changes_left-- <= 0)
		return err_set(err, ERR_UNAVAILABLE, "killed");
	LIST_ADD(&kernel, *route);
	for (; at > 0 && comes_first(route, &kernel.v[at - 1]); at--)
		kernel.v[at] = kernel.v[at - 1];
	kernel.v[at] = *route;
	return 0;
}

int __wrap_nl_route_add(struct nl *nl, const struct link_route *route, struct err *err)
{
	LIST_FOR_EACH (const struct link_route, other, &kernel)
		if (has_same_key(other, route))
			return err_set(err, ERR_CONFLICT, "the route exists");
	return __wrap_nl_route_prepend(nl, route, err);
}

int __wrap_nl_route_del(struct nl *nl UNUSED, const struct link_route *route, struct err *err)
{
	size_t n = 0;

	if (changes_left-- <= 0)
		return err_set(err, ERR_UNAVAILABLE, "killed");
	LIST_FOR_EACH (const struct link_route, other, &kernel)
		if (!has_same_key(other, route) || other->ifindex != route->ifindex)
			kernel.v[n++] = *other;
	kernel.n = n;
	return 0;
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

/* --- the description of a link's routes --------------------------------------------------- */

#define ROUTES(list)      "'routes': [" list "]"
#define INTERFACE(fields) "'interface': {" fields "}, "
#define FAR               "{'destination': '10.9.0.0/16', 'gateway': '10.0.0.1'}"
#define DEFAULT           "{'destination': 'default', 'gateway': '10.0.0.1'}"
#define DEFAULT6          "{'destination': 'default', 'gateway': 'fd00::1'}"
#define INHERIT           INTERFACE("'addressing': 'Inherit'")
#define FAR_ROUTE         "10.9.0.0/16 net1 via 10.0.0.1"
#define DEFAULT_ROUTE     "0.0.0.0/0 net1 via 10.0.0.1"
#define LAST              " metric 1000000"
#define OWN_TABLE         " table 10003"

/* The link has 10.0.0.5/24. Inherited routes are those of host_routes. */
static const struct {
	const char *name, *config, *routes;
	bool lacks_origin;
} descriptions[] = {
	{.name = "no routes", ROUTES(""), ""},
	{.name = "the route to a gateway comes first",
		ROUTES(FAR ", {'destination': '10.0.0.1/32'}"),
		"10.0.0.1/32 net1; " FAR_ROUTE},
	{.name = "all fields",
		ROUTES("{'destination': '10.9.0.0/16', 'gateway': '10.7.0.1', 'onLink': true, 'source': '10.0.0.5', 'metric': 7, 'table': 8}"),
		"10.9.0.0/16 net1 via 10.7.0.1 src 10.0.0.5 metric 7 table 8 onlink"},
	{.name = "default has the family of its gateway",
		ROUTES(DEFAULT ", " DEFAULT6),
		DEFAULT_ROUTE "; ::/0 net1 via fd00::1 metric 1024"},
	{.name = "a route twice", ROUTES(FAR ", " FAR), FAR_ROUTE},
	{.name = "two gateways",
		ROUTES(FAR ", {'destination': '10.9.0.0/16', 'gateway': '10.0.0.2'}"),
		FAR_ROUTE "; 10.9.0.0/16 net1 via 10.0.0.2 metric 1"},
	{.name = "None",
		INTERFACE("'defaultRoute': 'None'") ROUTES(DEFAULT ", " FAR),
		FAR_ROUTE},
	{.name = "None is for the main table",
		INTERFACE("'defaultRoute': 'None'")
			ROUTES("{'destination': 'default', 'gateway': '10.0.0.1', 'table': 8}"),
		DEFAULT_ROUTE " table 8"},
	{.name = "Fallback",
		INTERFACE("'defaultRoute': 'Fallback'") ROUTES(DEFAULT),
		DEFAULT_ROUTE LAST},
	{.name = "a learnt default route yields",
		"'learnt': {'routes': true}, " ROUTES(DEFAULT ", " FAR),
		DEFAULT_ROUTE LAST "; " FAR_ROUTE},
	{.name = "sourceRouting",
		INTERFACE("'sourceRouting': true") ROUTES(FAR),
		FAR_ROUTE "; 10.0.0.0/24 net1" OWN_TABLE "; " FAR_ROUTE OWN_TABLE},
	{.name = "sourceRouting keeps the default route that None refuses",
		INTERFACE("'sourceRouting': true, 'defaultRoute': 'None'") ROUTES(DEFAULT),
		"10.0.0.0/24 net1" OWN_TABLE "; " DEFAULT_ROUTE LAST OWN_TABLE},
	{.name = "sourceRoutingOnly",
		INTERFACE("'sourceRoutingOnly': true") ROUTES(FAR),
		"10.0.0.0/24 net1" OWN_TABLE "; " FAR_ROUTE OWN_TABLE},
	{.name = "Inherit",
		INHERIT ROUTES(FAR),
		DEFAULT_ROUTE LAST "; 10.8.0.0/16 net1 via 10.0.0.2 table 8; " FAR_ROUTE},
	{.name = "Inherit without the host's routes",
		INHERIT ROUTES(FAR),
		FAR_ROUTE,
		.lacks_origin = true},
	{.name = "Inherit and routes: []", INHERIT "'learnt': {'routes': false}", ""},
};

static struct origin_route host_routes[] = {
	{(char[]){"0.0.0.0/0"}, (char[]){"10.0.0.1"}, .proto = {LINK_PROTO, true}},
	{(char[]){"fe80::/64"}, .proto = {LINK_PROTO, true}},
	{(char[]){"10.8.0.0/16"}, (char[]){"10.0.0.2"}, (char[]){"10.5.0.1"},
		.table = {8, true}, .proto = {LINK_PROTO, true}},
};

static void config_init(struct device_config *config, const char *fields)
{
	cleanup_free char *text = xasprintf("{%s}", fields ? fields : "");

	rec_of(&rec_device_config, text, config);
}

START_TEST(description)
{
	const struct link_origin origin = {.routes = {host_routes, ARRAY_SIZE(host_routes)}};
	struct link_address addresses[] = {{.local = ip_prefix_from("10.0.0.5/24")},
		{.local = ip_prefix_from("fe80::5/64"), .scope = RT_SCOPE_LINK}};
	cleanup_route_list struct route_list routes = {};
	struct device_config config;

	config_init(&config, descriptions[_i].config);
	link_routes_describe(NET1, &config, descriptions[_i].lacks_origin ? NULL : &origin,
		&(struct address_list){addresses, ARRAY_SIZE(addresses)}, &routes);
	assert_routes(descriptions[_i].name, &routes, descriptions[_i].routes);
	rec_fini(&rec_device_config, &config);
}
END_TEST

/* --- the preferred route ------------------------------------------------------------------ */

#define OF_ETH0        "0.0.0.0/0 eth0 via 10.244.1.1 boot"
#define OF_ETH0_6      "::/0 eth0 via fe80::e boot metric "
#define DEMOTED        OF_ETH0 " metric 61000"
#define DEMOTED6       OF_ETH0_6 "62024"
#define PREFERRED      DEFAULT_ROUTE " site"
#define DEFAULT_ROUTE6 "::/0 net1 via fd00::1"
#define PREFERRED6     DEFAULT_ROUTE6 " metric 1024 high"
#define HALVES(link)   "; 0.0.0.0/1 " link "; 128.0.0.0/1 " link
#define OF_NET2_6      "::/0 net2 via fd07::1 metric "
#define OF_NET2        "0.0.0.0/0 net2 via 10.7.0.1"
#define OF_POD         "0.0.0.0/0 net1 via 10.0.0.9 boot"
#define OF_POD_6       "::/0 net1 via fd00::9 boot metric "
#define COPY           " table 2110000000"
#define COPY_OF_ETH0   "; 0.0.0.0/0 eth0 via 10.244.1.1 112 metric 1000000" COPY

enum action { ADD, COMPLETE, RESTORE };

static const struct preference_case {
	const char *name, *before, *route, *after, *outranked, *dropped;
	enum action action;
} preferences[] = {
	{.name = "in place of eth0", OF_ETH0, DEFAULT_ROUTE, PREFERRED "; " DEMOTED},
	{.name = "without eth0", "", DEFAULT_ROUTE, PREFERRED},
	{.name = "a metric that is low enough",
		OF_ETH0 " metric 100",
		DEFAULT_ROUTE " metric 50",
		DEFAULT_ROUTE " metric 50 site; " OF_ETH0 " metric 61100"},
	{.name = "a metric that is too high",
		OF_ETH0 " metric 100",
		DEFAULT_ROUTE " metric 200",
		PREFERRED "; " OF_ETH0 " metric 61100"},
	{.name = "IPv6", OF_ETH0_6 "1024", DEFAULT_ROUTE6, PREFERRED6 "; " DEMOTED6},
	{.name = "IPv6 without room in front",
		OF_ETH0_6 "2",
		DEFAULT_ROUTE6,
		PREFERRED6 "; " OF_ETH0_6 "61002"},
	{.name = "eth0 has several next hops",
		OF_ETH0 " partial",
		DEFAULT_ROUTE,
		PREFERRED "; " OF_ETH0},
	{.name = "eth0 has an advertised route",
		"::/0 eth0 via fe80::e ra metric 1024",
		DEFAULT_ROUTE6,
		DEFAULT_ROUTE6 " metric 2 high; ::/0 eth0 via fe80::e ra metric 1024"},
	{.name = "a fallback stays behind eth0",
		OF_ETH0 "; " OF_NET2 " metric 1",
		DEFAULT_ROUTE,
		PREFERRED "; " DEMOTED "; " OF_NET2 " metric 61001"},
	{.name = "the earlier link wins",
		OF_NET2 " site; " DEMOTED,
		DEFAULT_ROUTE,
		OF_NET2 " site; " DEFAULT_ROUTE " metric 1 site; " DEMOTED},
	{.name = "a link that returns gets its place",
		OF_NET2_6 "1025 high; " DEMOTED6,
		DEFAULT_ROUTE6,
		PREFERRED6 "; " OF_NET2_6 "1025 high; " DEMOTED6},
	{.name = "an outranked link yields",
		OF_NET2 " site; " DEMOTED,
		DEFAULT_ROUTE,
		PREFERRED "; " OF_NET2 " metric 1 site; " DEMOTED,
		"net2"},
	{.name = "only that link yields",
		OF_NET2 " site; " DEMOTED,
		DEFAULT_ROUTE,
		OF_NET2 " site; " DEFAULT_ROUTE " metric 1 site; " DEMOTED,
		"net3"},
	{.name = "an outranked link yields in IPv6",
		OF_NET2_6 "1024 high; " DEMOTED6,
		DEFAULT_ROUTE6,
		PREFERRED6 "; " OF_NET2_6 "1025 high; " DEMOTED6,
		"net2"},
	{.name = "the halves of a VPN stay",
		OF_ETH0 HALVES("net2 boot"),
		DEFAULT_ROUTE,
		PREFERRED "; " DEMOTED HALVES("net2 boot")},
	{.name = "the pod's route stays in use",
		OF_POD "; " DEMOTED,
		DEFAULT_ROUTE,
		OF_POD "; " DEFAULT_ROUTE " metric 1 site; " DEMOTED},
	{.name = "the pod has another gateway on eth0",
		"0.0.0.0/0 eth0 via 10.244.1.9 boot" COPY_OF_ETH0,
		DEFAULT_ROUTE,
		"0.0.0.0/0 eth0 via 10.244.1.9 boot; " DEFAULT_ROUTE
		" metric 1 site" COPY_OF_ETH0},
	{.name = "the pod has the gateway of eth0",
		OF_ETH0 "; " DEMOTED COPY_OF_ETH0,
		DEFAULT_ROUTE,
		OF_ETH0 "; " DEFAULT_ROUTE " metric 1 site; " DEMOTED COPY_OF_ETH0},
	{.name = "the pod's spare route stays behind",
		OF_POD " metric 9; " DEMOTED,
		DEFAULT_ROUTE,
		PREFERRED "; " OF_POD " metric 9; " DEMOTED,
		.dropped = "0.0.0.0/0 net1 via 10.0.0.2"},
	{.name = "only step 1 is done",
		PREFERRED "; " OF_ETH0 COPY_OF_ETH0,
		DEFAULT_ROUTE,
		PREFERRED "; " DEMOTED COPY_OF_ETH0,
		.action = COMPLETE},
	{.name = "the same in IPv6",
		DEFAULT_ROUTE6 " metric 2 high; " OF_NET2_6 "3 high; " OF_ETH0_6 "1024",
		DEFAULT_ROUTE6,
		PREFERRED6 "; " OF_NET2_6 "1025 high; " DEMOTED6,
		.action = COMPLETE},
	{.name = "completing does not put the pod's route to use",
		DEFAULT_ROUTE6 " metric 2 high; " OF_POD_6 "1024",
		DEFAULT_ROUTE6,
		DEFAULT_ROUTE6 " metric 2 high; " OF_POD_6 "1024",
		.action = COMPLETE},
	{.name = "no preferred route to complete",
		OF_ETH0 "; " DEFAULT_ROUTE " metric 1",
		DEFAULT_ROUTE,
		OF_ETH0 "; " DEFAULT_ROUTE " metric 1",
		.action = COMPLETE},
	{.name = "the metrics return",
		DEMOTED "; " OF_NET2 " metric 61001",
		DEFAULT_ROUTE,
		OF_ETH0 "; " OF_NET2 " metric 1",
		.action = RESTORE},
	{.name = "another link is still preferred",
		OF_NET2 " metric 1 site; " DEMOTED,
		DEFAULT_ROUTE,
		OF_NET2 " metric 1 site; " DEMOTED,
		.action = RESTORE},
	{.name = "eth0 stays behind the pod's route",
		OF_POD " metric 9; " DEMOTED,
		DEFAULT_ROUTE,
		OF_POD " metric 9; " DEMOTED,
		.action = RESTORE},
};

static int act(const struct preference_case *c)
{
	cleanup_strlist struct strlist outranked = split(c->outranked, " ");
	struct link_route route = parse_route(c->route), dropped = parse_route(c->dropped);
	const int family = ip_prefix_family(&route.destination);
	struct err err;

	if (c->action == RESTORE)
		return preferred_route_restore(NULL, family, &err);
	if (c->action == ADD)
		return preferred_route_add(
			NULL, &route, &outranked, &(struct route_list){&dropped, 1}, &err);
	return preferred_route_complete(NULL, family, &err);
}

START_TEST(preference)
{
	const struct preference_case *c = &preferences[_i];

	kernel_init(c->before);
	for (int repetition = 0; repetition < 2; repetition++) {
		ck_assert_int_eq(act(c), 0);
		assert_routes(c->name, &kernel, c->after);
	}
	route_list_fini(&kernel);
}
END_TEST

/* A displaced link's route is lost by a kill, so the cases with outranked are left out. */
START_TEST(preference_after_a_kill)
{
	const struct preference_case *c = &preferences[_i];

	for (int changes = 0, rc = -1; rc < 0 && !c->outranked; changes++) {
		kernel_init(c->before);
		changes_left = changes;
		rc = act(c);
		changes_left = INT32_MAX;
		ck_assert_int_eq(act(c), 0);
		assert_routes(c->name, &kernel, c->after);
	}
	route_list_fini(&kernel);
}
END_TEST

/* --- the inputs of a plan ----------------------------------------------------------------- */

#define SUBNET     "10.0.0.0/24 net1 src 10.0.0.5 kernel"
#define GATEWAY    "10.244.1.1/32 eth0 boot"
#define ADVERTISED "fd00::/64 net1 kernel metric 256; ::/0 net1 via fe80::1 ra metric 1024"

/* net1 has 10.0.0.5/24, or in IPv6 fd00::5/64. */
static const struct input_case {
	const char *name, *in_kernel, *config, *inputs;
	bool v6, is_slaac, is_down, needs_no_own;
	uint32_t flags;
} inputs[] = {
	{.name = "eth0 and the parameters",
		OF_ETH0 "; " GATEWAY,
		ROUTES(FAR),
		SUBNET "; " FAR_ROUTE "; " OF_ETH0 "; " GATEWAY},
	{.name = "no route of the pod on a claimed link",
		OF_ETH0 "; 0.0.0.0/0 net1 via 10.0.0.9 boot; 10.6.0.0/16 net2 boot",
		NULL,
		SUBNET "; " OF_ETH0},
	{.name = "no learnt route, half or other table",
		OF_ETH0
		"; 10.6.0.0/16 eth0 bird; 10.5.0.0/16 eth0 boot table 7" HALVES("eth0 boot"),
		NULL,
		SUBNET "; " OF_ETH0},
	{.name = "a demoted route has its own metric", DEMOTED, NULL, SUBNET "; " OF_ETH0},
	{.name = "no network without a default route", GATEWAY, NULL, SUBNET},
	{.name = "eth0 is not needed", OF_ETH0, NULL, SUBNET, .needs_no_own = true},
	{.name = "the copy stands for eth0",
		"0.0.0.0/0 eth0 via 10.244.1.9 boot; 0.0.0.0/0 eth0 via 10.244.1.1 112 metric 1000100" COPY,
		NULL,
		SUBNET "; 0.0.0.0/0 eth0 via 10.244.1.1 112 metric 100" COPY},
	{.name = "an incomplete copy does not",
		OF_ETH0 "; 10.244.1.1/32 eth0 112" COPY,
		NULL,
		SUBNET "; 10.244.1.1/32 eth0 112" COPY "; " OF_ETH0},
	{.name = "a link that is down", "", ROUTES(FAR), "", .is_down = true},
	{.name = "a VRF", "", INTERFACE("'vrf': {'name': 'red'}") ROUTES(FAR), ""},
	{.name = "noPrefixRoute", "", NULL, "", .flags = IFA_F_NOPREFIXROUTE},
	{.name = "Inherit of another manager's link",
		FAR_ROUTE " boot; 10.6.0.0/16 net1 bird; 10.0.0.0/24 net1 kernel",
		INHERIT ROUTES(""),
		SUBNET "; " FAR_ROUTE " boot"},
	{.name = "an advertised router",
		ADVERTISED "; fd09::/64 net1 boot; " OF_ETH0,
		NULL,
		ADVERTISED,
		.v6 = true,
		.is_slaac = true},
	{.name = "advertisements are refused",
		ADVERTISED,
		"'interfaceSysctlIPv6': {'accept_ra': '0'}",
		"fd00::/64 net1 kernel metric 256",
		.v6 = true},
};

START_TEST(input)
{
	const struct input_case *c = &inputs[_i];
	struct link_info infos[] = {{.ifindex = NET1, .up = !c->is_down}, {.ifindex = NET2}};
	struct link_address address = {
		.local = ip_prefix_from(c->v6 ? "fd00::5/64" : "10.0.0.5/24"),
		.flags = c->flags,
		.is_temporary = c->is_slaac};
	struct pod_routing pod = {.v6 = c->v6, .marked = {infos, ARRAY_SIZE(infos)}};
	cleanup_route_list struct route_list planned = {};
	struct device_config config;
	const struct claimed_link link = {infos, &config, .addresses = {&address, 1}};
	struct err err;

	kernel_init(c->in_kernel);
	config_init(&config, c->config);
	ck_assert_int_eq(pod_routes_read_planned(&pod, false, &planned, &err), 0);
	ck_assert_int_eq(pod_routes_add_link(&pod, &link, &err), 0);
	ck_assert_int_eq(pod_routes_add_own(&pod, &planned, !c->needs_no_own, &err), 0);
	assert_routes(c->name, &pod.routes, c->inputs);
	rec_fini(&rec_device_config, &config);
	route_list_fini(&pod.routes);
	route_list_fini(&kernel);
}
END_TEST

#define IN_OWN_TABLES                                                                          \
	"10.0.0.0/24 net1 112 table 2120000003; 10.244.1.1/32 eth0 112" COPY                   \
	"; 10.0.0.240/32 eth0 112 table 2110000001"
#define IN_MAIN "10.96.0.0/12 eth0 112 metric 65535"

/* keepalived 2.0 also uses the protocol 112. */
START_TEST(planned_routes_are_known_by_table_or_metric)
{
	struct link_info info = {.ifindex = NET1};
	const struct pod_routing pod = {.marked = {&info, 1}};
	struct err err;

	kernel_init(
		IN_OWN_TABLES "; " IN_MAIN "; 10.6.0.0/16 net1 112; 10.5.0.0/16 eth0 boot" COPY
			      "; 0.0.0.0/32 net1 112 table 2110000002");
	for (int in_any_table = 0; in_any_table < 2; in_any_table++) {
		cleanup_route_list struct route_list found = {};

		ck_assert_int_eq(pod_routes_read_planned(&pod, in_any_table, &found, &err), 0);
		assert_routes("planned", &found,
			in_any_table ? IN_OWN_TABLES "; " IN_MAIN : IN_OWN_TABLES);
	}
	route_list_fini(&kernel);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("routes of a link");
	TCase *tc = tcase_create("tables");

	tcase_add_loop_test(tc, description, 0, ARRAY_SIZE(descriptions));
	tcase_add_loop_test(tc, preference, 0, ARRAY_SIZE(preferences));
	tcase_add_loop_test(tc, preference_after_a_kill, 0, ARRAY_SIZE(preferences));
	tcase_add_loop_test(tc, input, 0, ARRAY_SIZE(inputs));
	tcase_add_test(tc, planned_routes_are_known_by_table_or_metric);
	suite_add_tcase(suite, tc);
	return unit_run(suite);
}
