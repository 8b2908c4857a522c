/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a claim asks of its link in the pod, on the real kernel: two network namespaces for each test, one to be the host
 * and one to be the pod, and all that is in them compared as a text.
 *
 * Every request to the kernel goes through send_or_fail(), which can lose it: one alone, or one and all after it, as a
 * process that died there. A VRF needs another kernel than that of many test machines: tests/integration/dummy/test_dmgr_dummy.py.
 */
#include <check.h>
#include <errno.h>
#include <linux/if_addr.h>
#include <netlink/errno.h>
#include <netlink/handlers.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <netlink/socket.h>
#include <netinet/in.h>
#include <sched.h>
#include <string.h>
#include <sys/socket.h>

#include "common/manager/link/link_move.h"
#include "common/manager/routing/link_canary.h"
#include "common/manager/routing/link_rules.h"
#include "common/manager/link/link_setup.h"
#include "common/netdev/netlink/netns.h"
#include "common/netdev/links/nl_rule.h"
#include "common/wire/api.h"
#include "tests/unit/unit.h"

#define LINK "vf0"
#define NET1 "net1"
#define MARK "netclaim:1f0c-uid:vf0"

#define ALL_OPTIONS                                                                                               \
	"{'interface': {'hardwareAddr': '02:00:00:00:00:77', 'mtu': 1400, 'txQueueLen': 33, 'gsoMaxSize': 32000," \
	"   'gsoIPv4MaxSize': 31000, 'groMaxSize': 30000, 'promiscuous': true, 'allMulticast': true,"             \
	"   'addrGenMode': 'none', 'addresses': ['10.5.0.2/24', 'fd05:0::2/64',"                                  \
	"   {'address': '10.6.0.2/32', 'peer': '10.6.0.1'},"                                                      \
	"   {'address': '10.5.1.2/24', 'broadcast': '10.5.1.255', 'metric': 9, 'validLifetime': 1000}]},"         \
	" 'routes': [{'destination': 'default', 'gateway': '10.5.0.1', 'source': '10.5.0.2', 'advMSS': 1200},"    \
	"   {'destination': 'default', 'gateway': 'fd05::1', 'source': 'fd05::2'},"                               \
	"   {'destination': '10.7.0.0/16', 'scope': 253, 'metric': 7, 'mtu': 1300},"                              \
	"   {'destination': '10.8.0.0/16', 'gateway': '10.9.9.9', 'onLink': true, 'table': 100}],"                \
	" 'rules': [{'source': '10.5.0.0/24', 'table': 100}, {'destination': 'fd09::/64', 'table': 101},"         \
	"   {'incoming': true, 'mark': 7, 'priority': 500}, {'source': '10.6.0.0/24', 'table': 100}],"            \
	" 'neighbors': [{'destination': '10.5.0.9', 'hardwareAddr': '02:00:00:00:00:09'},"                        \
	"   {'destination': 'fd05::9', 'hardwareAddr': '02:00:00:00:00:09'},"                                     \
	"   {'destination': '10.5.0.10', 'proxy': true}]}"

static const char *const all_of_it =
	"02:00:00:00:00:77 mtu 1400 txqlen 33 gso 32000 31000 gro 30000 flags 0x1300 addrgenmode 1\n"
	"address 10.5.0.2/24\n"
	"address 10.6.0.2 peer 10.6.0.1/32\n"
	"address 10.5.1.2/24 metric 9 temporary\n"
	"address fd05::2/64\n"
	"route 10.8.0.0/16 via 10.9.9.9 from  table 100 metric 0 mtu 0 advmss 0\n"
	"route 0.0.0.0/0 via 10.5.0.1 from 10.5.0.2 table 254 metric 0 mtu 0 advmss 1200\n"
	"route 10.7.0.0/16 via  from  table 254 metric 7 mtu 1300 advmss 0\n"
	"route ::/0 via fd05::1 from fd05::2 table 254 metric 1024 mtu 0 advmss 0\n"
	"rule 500 from  to  mark 7/4294967295 by net1 table 254\n"
	"rule 32765 from 10.5.0.0/24 to  mark 0/0 by  table 100\n"
	"rule 32765 from 10.6.0.0/24 to  mark 0/0 by  table 100\n"
	"rule 32765 from  to fd09::/64 mark 0/0 by  table 101\n"
	"neighbor 10.5.0.9 02:00:00:00:00:09\n"
	"neighbor fd05::9 02:00:00:00:00:09\n"
	"neighbor 10.5.0.10 \n";

/* --- requests that are lost --------------------------------------------------------------- */

static struct {
	int n, lost_from, lost_to; /* numbers from 1 */
} requests;

static void lose(int from, int to)
{
	requests.n = 0;
	requests.lost_from = from;
	requests.lost_to = to;
}

static int send_or_fail(struct nl_sock *sock, struct nl_msg *msg)
{
	requests.n++;
	if (requests.n >= requests.lost_from && requests.n <= requests.lost_to)
		return -NLE_FAILURE;
	return nl_sendto(sock, nlmsg_hdr(msg), nlmsg_hdr(msg)->nlmsg_len);
}

/* --- two namespaces ----------------------------------------------------------------------- */

static struct {
	struct nl host, pod;
	struct link_ends ends;
	struct link_origin origin;
	struct device_config config;
	struct err err;
} t;

#define OK(call) ck_assert_msg((call) == 0, "%s: %s", #call, t.err.message)

static void open_end(struct nl *nl, int *fd)
{
	struct nl_cb *cb;

	ck_assert_msg(unshare(CLONE_NEWNET) == 0, "unshare: %s", strerror(errno));
	*fd = netns_open_own(&t.err);
	ck_assert_int_ge(*fd, 0);
	OK(nl_init(nl, -1, &t.err));
	cb = nl_socket_get_cb(nl->sock);
	nl_cb_overwrite_send(cb, send_or_fail);
	nl_cb_put(cb);
}

static struct link_info get(struct nl *nl, const char *name)
{
	struct link_info link;

	OK(nl_link_get(nl, name, &link, &t.err));
	return link;
}

static void add_address(int ifindex, const char *local)
{
	struct link_address a = {.flags = 0};

	a.local = ip_prefix_from(local);
	OK(nl_address_add(&t.host, ifindex, &a, &t.err));
}

static void add_route(
	int ifindex, const char *destination, const char *gateway, const char *source)
{
	struct link_route route = {.table = RT_TABLE_MAIN,
		.ifindex = ifindex,
		.metric = 55,
		.proto = RTPROT_STATIC,
		.type = RTN_UNICAST,
		.scope = *gateway || strchr(destination, ':') ? RT_SCOPE_UNIVERSE
							      : RT_SCOPE_LINK};

	route.metrics[RTAX_INITCWND] = 20;
	route.destination = ip_prefix_from(destination);
	route.gateway = ip_prefix_from(gateway);
	route.source = ip_prefix_from(source);
	OK(nl_route_add(&t.host, &route, &t.err));
}

/* The host's link has addresses, routes and neighbors. One end of the wire is down: there is no carrier. */
static void set_up(void)
{
	const struct link_neighbor neighbors[] = {
		{.address = ip_prefix_from("10.1.0.7"), .mac = "02:00:00:00:00:07"},
		{.address = ip_prefix_from("fd01::7"),
			.mac = "02:00:00:00:00:07",
			.flags = NTF_ROUTER},
		{.address = ip_prefix_from("10.1.0.8"), .flags = NTF_PROXY},
	};
	cleanup_link_info struct link_info link = {};

	open_end(&t.pod, &t.ends.pod_netns_fd);
	open_end(&t.host, &t.ends.host_netns_fd);
	t.ends.host = &t.host;
	t.ends.pod = &t.pod;
	lose(0, 0);
	OK(nl_link_add(&t.host, LINK, "veth", NULL, 0, &t.err));
	link = get(&t.host, LINK);
	OK(nl_link_set_alias(&t.host, link.ifindex, MARK, &t.err));
	OK(nl_link_set_up(&t.host, link.ifindex, true, &t.err));
	add_address(link.ifindex, "10.1.0.2/24");
	add_address(link.ifindex, "fd01::2/64");
	add_route(link.ifindex, "10.2.0.0/16", "", "10.1.0.2");
	add_route(link.ifindex, "10.3.0.0/16", "10.1.0.1", "");
	add_route(link.ifindex, "10.4.0.0/16", "fd01::1", "");
	add_route(link.ifindex, "fd03::/64", "fd01::1", "");
	for (size_t i = 0; i < ARRAY_SIZE(neighbors); i++)
		OK(nl_neighbor_set(&t.host, link.ifindex, &neighbors[i], &t.err));
	link_info_fini(&link);
	link = get(&t.host, LINK);
	OK(link_origin_of(&t.host, &link, &t.origin, &t.err));
	ck_assert_uint_eq(t.origin.routes.n, 4);
	ck_assert_uint_eq(t.origin.neighbors.n, 3);
}

static void tear_down(void)
{
	nl_fini(&t.pod);
	nl_fini(&t.host);
	close_fd(&t.ends.pod_netns_fd);
	close_fd(&t.ends.host_netns_fd);
	rec_fini(&rec_link_origin, &t.origin);
	rec_fini(&rec_device_config, &t.config);
}

/* text is JSON with other quotes. */
static void ask_for(const char *text)
{
	cleanup_free char *json = xstrdup(text);
	json_t *tree;

	for (char *at = json; (at = strchr(at, '\'')) != NULL;)
		*at = '"';
	tree = json_loads(json, 0, NULL);
	ck_assert_ptr_nonnull(tree);
	rec_fini(&rec_device_config, &t.config);
	OK(rec_decode(&rec_device_config, tree, REC_STRICT, "", NULL, &t.config, &t.err));
	json_decref(tree);
}

static int give(bool keep_down, struct device_attach_result *ret)
{
	struct device_alloc alloc = {.config = &t.config};
	const struct device_attach a = {.allocation = &alloc,
		.if_name = NET1,
		.stage = {.v = keep_down ? ATTACH_DOWN : ATTACH_ENTER}};

	return link_give(&t.ends, MARK, &t.origin, &a, ret, &t.err);
}

static void result_fini(struct device_attach_result *r)
{
	rec_fini(api_method_info(API_DEVICE_ATTACH)->result, r);
}

static void give_ok(bool was_there)
{
	struct device_attach_result ret;

	OK(give(false, &ret));
	ck_assert_int_eq(ret.was_there.v, was_there);
	result_fini(&ret);
}

static int take(void)
{
	const int rc = link_take(&t.ends, MARK, &t.origin, NET1, &t.err);

	if (rc == 0)
		link_setup_clean(&t.pod, &t.config, NET1);
	return rc;
}

/* --- what there is ------------------------------------------------------------------------ */

static void describe_rules(int family, struct buf *to)
{
	cleanup_rule_list struct rule_list list = {};

	OK(nl_rule_list(&t.pod, family, LINK_PROTO, &list, &t.err));
	for (size_t i = 0; i < list.n; i++) {
		const struct link_rule *r = &list.v[i];

		buf_printf(to, "rule %u from %s to %s mark %u/%u by %s table %u\n", r->priority,
			ip_prefix_text(&r->source).s, ip_prefix_text(&r->destination).s,
			r->mark, r->mask, r->incoming, r->table);
	}
}

static void describe_neighbors(int ifindex, struct buf *to)
{
	cleanup_neighbor_list struct neighbor_list list = {};

	OK(nl_neighbor_list(&t.pod, ifindex, &list, &t.err));
	for (int v6 = 0; v6 < 2; v6++) /* their order is that of a hash */
		for (size_t i = 0; i < list.n; i++)
			if (*list.v[i].mac && ip_prefix_is_v6(&list.v[i].address) == v6)
				buf_printf(to, "neighbor %s %s\n",
					ip_address_text(&list.v[i].address).s, list.v[i].mac);
	for (size_t i = 0; i < list.n; i++)
		if (!*list.v[i].mac)
			buf_printf(to, "neighbor %s \n", ip_address_text(&list.v[i].address).s);
}

/* The pod's link, with what a claim can ask for. */
static char *describe(void)
{
	cleanup_link_info struct link_info link = get(&t.pod, NET1);
	cleanup_address_list struct address_list addresses = {};
	cleanup_route_list struct route_list routes = {};
	struct buf to = BUF_INIT;

	ck_assert_str_eq(link.alias, MARK);
	ck_assert(link.up);
	buf_printf(&to, "%s mtu %u txqlen %u gso %u %u gro %u flags 0x%x addrgenmode %d\n",
		link.mac, link.numbers[LINK_MTU], link.numbers[LINK_TX_QUEUE_LEN],
		link.numbers[LINK_GSO_MAX_SIZE], link.numbers[LINK_GSO_IPV4_MAX_SIZE],
		link.numbers[LINK_GRO_MAX_SIZE], link.flags & LINK_FLAGS, link.addr_gen_mode);
	OK(nl_address_list_all(&t.pod, link.ifindex, &addresses, &t.err));
	for (size_t i = 0; i < addresses.n; i++) {
		const struct link_address *a = &addresses.v[i];

		if (a->peer.bits)
			buf_printf(&to, "address %s peer %s", ip_address_text(&a->local).s,
				ip_prefix_text(&a->peer).s);
		else
			buf_printf(&to, "address %s", ip_prefix_text(&a->local).s);
		if (a->metric)
			buf_printf(&to, " metric %u", a->metric);
		buf_puts(&to, a->is_temporary ? " temporary\n" : "\n");
	}
	OK(nl_route_list(&t.pod, link.ifindex, &routes, &t.err));
	for (size_t i = 0; i < routes.n; i++) {
		const struct link_route *r = &routes.v[i];

		if (!route_is_of_the_kernel(r) && r->table != CANARY_TABLE)
			buf_printf(&to,
				"route %s via %s from %s table %u metric %u mtu %u advmss %u\n",
				ip_prefix_text(&r->destination).s,
				ip_address_text(&r->gateway).s, ip_address_text(&r->source).s,
				r->table, r->metric, r->metrics[RTAX_MTU],
				r->metrics[RTAX_ADVMSS]);
	}
	describe_rules(AF_INET, &to);
	describe_rules(AF_INET6, &to);
	describe_neighbors(link.ifindex, &to);
	return buf_take(&to);
}

static void assert_has(const char *expected)
{
	cleanup_free char *is = describe();

	ck_assert_str_eq(is, expected);
}

/* All is as it was, and nothing is left in the pod. */
static void assert_on_host(void)
{
	cleanup_link_info struct link_info link = get(&t.host, LINK);
	struct buf rules = BUF_INIT;
	struct link_origin now;

	OK(link_origin_of(&t.host, &link, &now, &t.err));
	if (!rec_equal(&rec_link_origin, &now, &t.origin))
		ck_abort_msg("is %s\nwas %s", json_dumps(rec_encode(&rec_link_origin, &now), 0),
			json_dumps(rec_encode(&rec_link_origin, &t.origin), 0));
	rec_fini(&rec_link_origin, &now);
	describe_rules(AF_INET, &rules);
	describe_rules(AF_INET6, &rules);
	ck_assert_uint_eq(rules.len, 0);
}

/* --- tests -------------------------------------------------------------------------------- */

START_TEST(link_gets_all_that_is_asked_for)
{
	struct device_attach_result ret;

	ask_for(ALL_OPTIONS);
	OK(give(false, &ret));
	ck_assert_str_eq(ret.mac, "02:00:00:00:00:77");
	ck_assert_uint_eq(ret.addresses.n, 4);
	ck_assert(strlist_has(&ret.addresses, "10.5.0.2/24"));
	ck_assert(strlist_has(&ret.addresses, "10.6.0.2/32"));
	ck_assert(strlist_has(&ret.addresses, "fd05::2/64"));
	result_fini(&ret);
	assert_has(all_of_it);
	OK(take());
	assert_on_host();
}
END_TEST

/* It is kept down until its sysctls are set. */
START_TEST(second_call_completes_the_first)
{
	for (int i = 0; i < 2; i++) {
		cleanup_link_info struct link_info link = {};
		struct device_attach_result ret;

		ask_for(ALL_OPTIONS);
		OK(give(true, &ret));
		ck_assert(!ret.was_there.v);
		ck_assert_uint_eq(ret.addresses.n, 0);
		result_fini(&ret);
		link = get(&t.pod, NET1);
		ck_assert(!link.up);
		ck_assert_uint_eq(link.numbers[LINK_MTU], 1400);
	}
	give_ok(false);
	assert_has(all_of_it);
}
END_TEST

START_TEST(what_the_pod_has_changed_is_left_so)
{
	cleanup_link_info struct link_info link = {};
	struct device_attach_result ret;

	ask_for(ALL_OPTIONS);
	give_ok(false);
	link = get(&t.pod, NET1);
	OK(nl_link_set_number(&t.pod, link.ifindex, LINK_MTU, 1300, &t.err));
	OK(give(false, &ret));
	ck_assert(ret.was_there.v);
	ck_assert_uint_eq(ret.addresses.n, 4);
	result_fini(&ret);
	link_info_fini(&link);
	link = get(&t.pod, NET1);
	ck_assert_uint_eq(link.numbers[LINK_MTU], 1300);
}
END_TEST

static int count_requests(void)
{
	int n;

	lose(0, 0);
	give_ok(false);
	n = requests.n;
	OK(take());
	return n;
}

START_TEST(after_a_crash_anywhere_the_next_call_completes)
{
	struct device_attach_result ret;
	int n;

	ask_for(ALL_OPTIONS);
	n = count_requests();
	ck_assert_int_gt(n, 20);
	for (int i = 1; i <= n; i++) {
		lose(i, INT_MAX);
		if (give(false, &ret) == 0)
			result_fini(&ret); /* only what is answered could not be read */
		lose(0, 0);
		OK(give(false, &ret));
		result_fini(&ret);
		assert_has(all_of_it);
		OK(take());
		assert_on_host();
	}
}
END_TEST

START_TEST(any_failure_is_undone)
{
	struct device_attach_result ret;
	int n, n_failed = 0;

	ask_for(ALL_OPTIONS);
	n = count_requests();
	for (int i = 1; i <= n; i++) {
		lose(i, i);
		if (give(false, &ret) == 0) {
			result_fini(&ret);
			OK(take());
		} else {
			n_failed++;
		}
		assert_on_host();
	}
	ck_assert_int_gt(n_failed, n - 6);
}
END_TEST

/* One request, whatever else a claim can ask for; and two are to find it and to read what it had. */
START_TEST(link_without_options_takes_no_more_requests)
{
	ask_for("{'podIfName': 'net1', 'interfaceSysctlIPv4': {'arp_filter': '1'}}");
	ck_assert_int_eq(count_requests(), 3);
}
END_TEST

static const struct {
	const char *config, *message;
} refused[] = {
	{"{'interface': {'addresses': ['10.5.0.2/24', 'ff02::1/64']}}",
		"interface.addresses[1] ff02::1/64: "},
	{"{'interface': {'mtu': 68, 'addrGenMode': 'none'}}", "interface.addrGenMode: "},
	{"{'interface': {'addresses': ['10.5.0.2/24']}, 'routes': [{'destination': '10.7.0.0/16'},"
	 " {'destination': 'default', 'gateway': '10.9.0.1'}]}",
		"routes[1] default: Nexthop has invalid gateway"},
	{"{'interface': {'addresses': ['10.5.0.2/24']}, 'routes': [{'destination': '10.99.0.0/16'}]}",
		"routes[0] 10.99.0.0/16: the pod has another route to it with the same metric"},
	{"{'routes': [{'destination': '10.7.0.0/16', 'source': '10.5.0.2'}]}",
		"routes[0] 10.7.0.0/16: Invalid prefsrc address"},
};

START_TEST(refusal_names_the_option)
{
	struct device_attach_result ret;
	struct link_route route = {.destination = ip_prefix_from("10.99.0.0/16"),
		.table = RT_TABLE_MAIN,
		.scope = RT_SCOPE_LINK,
		.type = RTN_UNICAST};
	cleanup_link_info struct link_info lo = get(&t.pod, "lo");

	OK(nl_link_set_up(&t.pod, lo.ifindex, true, &t.err));
	route.ifindex = lo.ifindex;
	OK(nl_route_add(&t.pod, &route, &t.err));
	ask_for(refused[_i].config);
	ck_assert_int_eq(give(false, &ret), -1);
	ck_assert_msg(strstr(t.err.message, refused[_i].message), "%s", t.err.message);
	assert_on_host();
}
END_TEST

START_TEST(link_inherits_what_it_has_on_the_host)
{
	cleanup_link_info struct link_info link = {};
	struct device_attach_result ret;
	struct link_origin now;

	ask_for("{'interface': {'addressing': 'Inherit'}}");
	OK(give(false, &ret));
	ck_assert_uint_eq(ret.addresses.n, 2);
	result_fini(&ret);
	link = get(&t.pod, NET1);
	ck_assert_int_eq(link_canary_read(&t.pod, link.ifindex), CANARY_PRESENT);
	OK(link_canary_remove(&t.pod, link.ifindex, &t.err));
	OK(link_origin_of(&t.pod, &link, &now, &t.err));
	ck_assert_uint_eq(now.addresses.n, t.origin.addresses.n);
	ck_assert_uint_eq(now.routes.n, t.origin.routes.n);
	for (size_t i = 0; i < now.routes.n; i++)
		ck_assert(
			rec_equal(&rec_origin_route, &now.routes.v[i], &t.origin.routes.v[i]));
	ck_assert_uint_eq(now.neighbors.n, t.origin.neighbors.n);
	rec_fini(&rec_link_origin, &now);
	OK(take());
	assert_on_host();
}
END_TEST

/* They have one priority, in the order in which they are asked for, and come after those that were there. */
START_TEST(rules_of_others_are_left_alone)
{
	struct link_rule other = {.family = AF_INET,
		.priority = 32765,
		.source = ip_prefix_from("10.5.0.0/24"),
		.table = 100};
	cleanup_rule_list struct rule_list rules = {};

	OK(nl_rule_add(&t.pod, &other, &t.err));
	ask_for("{'rules': [{'source': '10.5.0.0/24', 'table': 100}, {'source': '10.6.0.0/24', 'table': 100}]}");
	give_ok(false);
	OK(nl_rule_list(&t.pod, AF_INET, 0, &rules, &t.err));
	ck_assert_uint_eq(rules.n, 6);
	ck_assert(rules.v[1].proto != LINK_PROTO && rules.v[2].proto == LINK_PROTO);
	ck_assert(ip_prefix_equal(&rules.v[2].source, &other.source));
	ck_assert_uint_eq(rules.v[3].priority, 32765);
	OK(take());
	rule_list_fini(&rules);
	OK(nl_rule_list(&t.pod, AF_INET, 0, &rules, &t.err));
	ck_assert_uint_eq(rules.n, 4);
	ck_assert(rules.v[1].priority == 32765 && rules.v[1].proto != LINK_PROTO);
}
END_TEST

START_TEST(rule_is_listed_as_it_was_added)
{
	const struct link_rule added[] = {
		{.family = AF_INET, .source = ip_prefix_from("0.0.0.0/0"), .mark = 5},
		{.family = AF_INET,
			.source = ip_prefix_from("0.0.0.0/32"),
			.ip_proto = IPPROTO_TCP},
		{.family = AF_INET,
			.mark = 5,
			.mask = 7,
			.incoming = "lo",
			.suppressed_group = 9},
		{.family = AF_INET,
			.destination = ip_prefix_from("10.5.0.0/24"),
			.least_length = 1},
		{.family = AF_INET6, .source = ip_prefix_from("fd00::1"), .finds_source = true},
	};

	ARRAY_FOR_EACH (const struct link_rule, each, added, ARRAY_SIZE(added)) {
		cleanup_rule_list struct rule_list rules = {};
		struct link_rule rule = *each;

		rule.priority = 100;
		rule.table = 2110000000;
		rule.proto = LINK_PROTO;
		OK(nl_rule_add(&t.pod, &rule, &t.err));
		OK(nl_rule_list(&t.pod, rule.family, LINK_PROTO, &rules, &t.err));
		ck_assert_uint_eq(rules.n, 1);
		ck_assert(link_rule_equal(&rules.v[0], &rule));
		rule.least_length++;
		ck_assert(!link_rule_equal(&rules.v[0], &rule));
		OK(nl_rule_del(&t.pod, &rules.v[0], &t.err));
	}
}
END_TEST

static Suite *suite(void)
{
	Suite *s = suite_create("link_setup");
	TCase *c = tcase_create("two namespaces");

	tcase_add_checked_fixture(c, set_up, tear_down);
	tcase_add_test(c, link_gets_all_that_is_asked_for);
	tcase_add_test(c, second_call_completes_the_first);
	tcase_add_test(c, what_the_pod_has_changed_is_left_so);
	tcase_add_test(c, after_a_crash_anywhere_the_next_call_completes);
	tcase_add_test(c, any_failure_is_undone);
	tcase_add_test(c, link_without_options_takes_no_more_requests);
	tcase_add_loop_test(c, refusal_names_the_option, 0, ARRAY_SIZE(refused));
	tcase_add_test(c, link_inherits_what_it_has_on_the_host);
	tcase_add_test(c, rules_of_others_are_left_alone);
	tcase_add_test(c, rule_is_listed_as_it_was_added);
	suite_add_tcase(s, c);
	return s;
}

int main(void)
{
	if (geteuid() != 0)
		return unit_skip("test_link_setup", "making network namespaces needs root");
	return unit_run_forked(suite()); /* the tests change namespace */
}
