/* SPDX-License-Identifier: Apache-2.0 */
/* Links over rtnetlink, on the real kernel, in a network namespace of the test's own. */
#include "common/netdev/netlink/nl.h"
#include "tests/unit/unit.h"

#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/if_link.h>
#include <linux/net_namespace.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <netlink/socket.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "common/netdev/netlink/netlink.h"
#include "common/netdev/netlink/nl_internal.h"

static struct nl nl;
static struct err err;

#define OK(call)   ck_assert_msg((call) == 0, "%s: %s", #call, err.message)
#define FAIL(call) ck_assert_msg((call) == -1, "%s succeeded", #call)

static void set_up(void)
{
	ck_assert_msg(unshare(CLONE_NEWNET) == 0, "unshare: %s", strerror(errno));
	OK(nl_init(&nl, -1, &err));
}

static void tear_down(void)
{
	nl_fini(&nl);
}

/* A veth: of the kinds that every kernel has it is the one whose address can be set. */
static struct link_info add(const char *name)
{
	struct link_info link;

	OK(nl_link_add(&nl, name, "veth", NULL, 0, &err));
	OK(nl_link_get(&nl, name, &link, &err));
	return link;
}

START_TEST(link_is_as_it_was_made)
{
	cleanup_link_info struct link_info link = add("eth7");
	int i = link.ifindex;

	ck_assert_str_eq(link.name, "eth7");
	ck_assert_str_eq(link.kind, "veth");
	ck_assert_str_eq(link.alias, "");
	ck_assert_str_eq(link.parent, "");
	ck_assert_int_eq(link.numbers[LINK_MTU], 1500);
	ck_assert(!link.up);
	ck_assert_int_eq((int)link.altnames.n, 0);
	OK(nl_link_set_number(&nl, i, LINK_MTU, 1400, &err));
	OK(nl_link_set_mac(&nl, i, "02:00:0a:bC:00:0f", &err));
	OK(nl_link_set_alias(&nl, i, "an alias", &err));
	OK(nl_link_set_name(&nl, i, "eth8", &err));
	OK(nl_link_set_up(&nl, i, true, &err));
	link_info_fini(&link);
	OK(nl_link_get(&nl, "eth8", &link, &err));
	ck_assert_int_eq(link.ifindex, i);
	ck_assert_int_eq(link.numbers[LINK_MTU], 1400);
	ck_assert_str_eq(link.mac, "02:00:0a:bc:00:0f");
	ck_assert_str_eq(link.alias, "an alias");
	ck_assert_uint_eq(link.numbers[LINK_GROUP], 0);
	ck_assert(link.up);
	OK(nl_link_set_up(&nl, i, false, &err));
	OK(nl_link_set_alias(&nl, i, "", &err));
	OK(nl_link_get(&nl, "eth8", &link, &err));
	ck_assert(!link.up);
	ck_assert_str_eq(link.alias, "");
	OK(nl_link_del(&nl, i, &err));
	FAIL(nl_link_get(&nl, "eth8", &link, &err));
	ck_assert_int_eq(err.kind, ERR_NOT_FOUND);
	ck_assert_int_eq(err.sys, ENODEV);
}
END_TEST

/* A vxlan link: one of the few kinds that a protocol may keep down. */
static struct link_info add_vxlan(const char *name)
{
	const struct ifinfomsg body = {};
	struct nl_msg *msg = nl_request(
		RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, &body, sizeof(body));
	struct nlattr *info, *data;
	struct link_info link;

	nl_put(msg, IFLA_IFNAME, name, strlen(name) + 1);
	info = nl_nest(msg, IFLA_LINKINFO);
	nl_put(msg, IFLA_INFO_KIND, "vxlan", sizeof("vxlan"));
	data = nl_nest(msg, IFLA_INFO_DATA);
	nl_put_u32(msg, IFLA_VXLAN_ID, 7);
	(void)nla_nest_end(msg, data);
	(void)nla_nest_end(msg, info);
	OK(nl_command(&nl, msg, &err));
	OK(nl_link_get(&nl, name, &link, &err));
	return link;
}

static void give_reason_to_be_down(int ifindex)
{
	struct nl_msg *msg = nl_change(ifindex);
	struct nlattr *reason = nl_nest(msg, IFLA_PROTO_DOWN_REASON);

	nl_put_u32(msg, IFLA_PROTO_DOWN_REASON_VALUE, 5);
	(void)nla_nest_end(msg, reason);
	OK(nl_command(&nl, msg, &err));
}

START_TEST(link_that_is_kept_down_for_a_reason_is_not_any_more)
{
	cleanup_link_info struct link_info link = add_vxlan("vx7"), down = {}, now = {};

	ck_assert_uint_eq(link.numbers[LINK_PROTO_DOWN], 0);
	ck_assert(link.known >> LINK_PROTO_DOWN & 1);
	OK(nl_link_set_number(&nl, link.ifindex, LINK_PROTO_DOWN, 1, &err));
	give_reason_to_be_down(link.ifindex);
	OK(nl_link_get(&nl, "vx7", &down, &err));
	ck_assert_uint_eq(down.numbers[LINK_PROTO_DOWN], 1);
	OK(nl_link_set_number(&nl, link.ifindex, LINK_PROTO_DOWN, 0, &err));
	OK(nl_link_get(&nl, "vx7", &now, &err));
	ck_assert_uint_eq(now.numbers[LINK_PROTO_DOWN], 0);
}
END_TEST

START_TEST(group_is_set_at_creation_and_with_the_alias)
{
	cleanup_link_info struct link_info link = {};

	OK(nl_link_add(&nl, "eth7", "veth", NULL, 0x6e636c6d, &err));
	OK(nl_link_get(&nl, "eth7", &link, &err));
	ck_assert_uint_eq(link.numbers[LINK_GROUP], 0x6e636c6d);
	ck_assert_str_eq(link.alias, "");
	OK(nl_link_set_alias_and_group(&nl, link.ifindex, "an alias", 0, &err));
	OK(nl_link_get(&nl, "eth7", &link, &err));
	ck_assert_uint_eq(link.numbers[LINK_GROUP], 0);
	ck_assert_str_eq(link.alias, "an alias");
}
END_TEST

START_TEST(alternative_name_finds_the_link_and_is_told_apart)
{
	cleanup_link_info struct link_info link = add("eth7"), found = {};

	OK(nl_link_add_altname(&nl, link.ifindex, "alt7", &err));
	OK(nl_link_get(&nl, "alt7", &found, &err));
	ck_assert_str_eq(found.name, "eth7");
	ck_assert_int_eq((int)found.altnames.n, 1);
	ck_assert_str_eq(found.altnames.v[0], "alt7");
	FAIL(nl_link_add_altname(&nl, link.ifindex, "alt7", &err));
	ck_assert_int_eq(err.sys, EEXIST);
	OK(nl_link_del_altname(&nl, link.ifindex, "alt7", &err));
	link_info_fini(&found);
	FAIL(nl_link_get(&nl, "alt7", &found, &err));
	ck_assert_int_eq(err.kind, ERR_NOT_FOUND);
}
END_TEST

static bool has_alias(const void *ctx, const struct link_info *link)
{
	return strcmp(link->alias, ctx) == 0;
}

/* More links than fit into one answer of the kernel's. */
/* An answer of 52 KB is read whole, and a name that is no name of an interface finds the link. */
START_TEST(link_with_many_long_alternative_names)
{
	enum { MANY = 400 };
	cleanup_link_info struct link_info link = add("eth7"), again = {};
	char altname[LINK_ALTNAME_SIZE];

	for (int i = 0; i < MANY; i++) {
		(void)snprintf(altname, sizeof(altname), "%0*d", LINK_ALTNAME_SIZE - 1, i);
		OK(nl_link_add_altname(&nl, link.ifindex, altname, &err));
	}
	OK(nl_link_get(&nl, altname, &again, &err));
	ck_assert_int_eq(again.ifindex, link.ifindex);
	ck_assert_uint_eq(again.altnames.n, MANY);
	link_info_fini(&again);
	OK(nl_link_get_by_index(&nl, link.ifindex, &again, &err));
	ck_assert_str_eq(again.name, "eth7");
	ck_assert_uint_eq(again.altnames.n, MANY);
	link_info_fini(&again);
	again = (struct link_info){};
	FAIL(nl_link_get_by_index(&nl, link.ifindex + 1000, &again, &err));
	ck_assert_int_eq(err.kind, ERR_NOT_FOUND);
}
END_TEST

START_TEST(one_of_many_links_is_found)
{
	cleanup_link_info struct link_info found = {};
	char name[IFNAMSIZ];

	for (int i = 0; i < 200; i++) {
		cleanup_link_info struct link_info link = {};

		(void)snprintf(name, sizeof(name), "many%d", i);
		OK(nl_link_add(&nl, name, "bridge", NULL, 0, &err));
		OK(nl_link_get(&nl, name, &link, &err));
		OK(nl_link_set_alias(&nl, link.ifindex, name, &err));
	}
	OK(nl_link_find(&nl, has_alias, "many199", &found, &err));
	ck_assert_str_eq(found.name, "many199");
	link_info_fini(&found);
	FAIL(nl_link_find(&nl, has_alias, "many", &found, &err));
	ck_assert_int_eq(err.kind, ERR_NOT_FOUND);
}
END_TEST

static void add_many(int n)
{
	char name[IFNAMSIZ];

	for (int i = 0; i < n; i++) {
		(void)snprintf(name, sizeof(name), "many%d", i);
		OK(nl_link_add(&nl, name, "bridge", NULL, 0, &err));
	}
}

/* Adds and deletes a link until it is killed. */
static pid_t start_churning(void)
{
	pid_t pid = fork();

	ck_assert_int_ge(pid, 0);
	while (pid == 0) {
		cleanup_link_info struct link_info link = {};

		if (nl_link_add(&nl, "churn", "bridge", NULL, 0, &err) < 0 ||
			nl_link_get(&nl, "churn", &link, &err) < 0 ||
			nl_link_del(&nl, link.ifindex, &err) < 0)
			_exit(1);
	}
	return pid;
}

/* The kernel says of a dump that links came or went meanwhile, so that one may be missing. */
START_TEST(listing_that_was_disturbed_is_repeated)
{
	struct nl own = {};
	pid_t churning;
	int status;

	add_many(100);
	churning = start_churning();
	OK(nl_init(&own, -1, &err));
	for (int i = 0; i < 100; i++) {
		cleanup_link_info struct link_info found = {};

		FAIL(nl_link_find(&own, has_alias, "nobody's", &found, &err));
		ck_assert_msg(
			err.kind == ERR_NOT_FOUND || err.kind == ERR_BUSY, "%s", err.message);
	}
	nl_fini(&own);
	ck_assert_int_eq(kill(churning, SIGKILL), 0);
	ck_assert_int_eq(waitpid(churning, &status, 0), churning);
	ck_assert_msg(WIFSIGNALED(status), "churning failed");
}
END_TEST

/* One that a process has opened which does not connect it. */
static int open_plain(void)
{
	const struct sockaddr_nl any = {.nl_family = AF_NETLINK};
	const int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);

	ck_assert_int_ge(fd, 0);
	ck_assert_int_eq(bind(fd, (const struct sockaddr *)&any, sizeof(any)), 0);
	return fd;
}

/* --- a pod's links, that change all the time ---------------------------------------------- */

static uint64_t clock_ms = 1; /* it stands unless the test sets it */
uint64_t __wrap_now_ms(void);
uint64_t __wrap_now_ms(void)
{
	return clock_ms;
}

struct disturbance {
	int dumps;        /* begun so far */
	uint64_t link_ms; /* how long each link takes */
};

/* Looks for no link, and changes something as soon as the first is seen. */
static bool disturb(const void *ctx, const struct link_info *link)
{
	struct disturbance *d = *(struct disturbance *const *)ctx;
	cleanup_link_info struct link_info churn = {};

	clock_ms += d->link_ms;
	if (strcmp(link->name, "lo") != 0)
		return false;
	d->dumps++;
	OK(nl_link_add(&nl, "churn", "bridge", NULL, 0, &err));
	OK(nl_link_get(&nl, "churn", &churn, &err));
	OK(nl_link_del(&nl, churn.ifindex, &err));
	return false;
}

/* The host's are read until nothing was missed; one manager serves all pods, so a pod's are not. */
START_TEST(listing_a_pods_links_ends)
{
	static const int dumps[] = {16, 2, 1};
	struct disturbance d = {.link_ms = _i == 2 ? 50 : 0}, *ctx = &d;
	cleanup_link_info struct link_info found = {};
	cleanup_close int fd = _i > 0 ? open_plain() : -1;
	cleanup_nl struct nl own = {};

	add_many(100);
	OK(nl_init(&own, fd, &err));
	FAIL(nl_link_find(&own, disturb, &ctx, &found, &err));
	ck_assert_msg(err.kind == ERR_BUSY, "%s", err.message);
	ck_assert_msg(d.dumps == dumps[_i], "%d dumps: %s", d.dumps, err.message);
}
END_TEST

START_TEST(refusals_carry_errno_and_the_kernels_words)
{
	cleanup_link_info struct link_info link = add("eth7");

	FAIL(nl_link_add(&nl, "x", "nosuchkind", NULL, 0, &err));
	ck_assert_int_eq(err.sys, EOPNOTSUPP);
	ck_assert_str_eq(err.message,
		"adding nosuchkind link 'x': Unknown device type: Operation not supported");
	FAIL(nl_link_add(&nl, "eth7", "veth", NULL, 0, &err));
	ck_assert_int_eq(err.sys, EEXIST);
	ck_assert_int_eq(err.kind, ERR_CONFLICT);
	FAIL(nl_link_set_number(&nl, link.ifindex, LINK_MTU, 1, &err));
	ck_assert_msg(strstr(err.message, "mtu less than device minimum"), "%s", err.message);
	ck_assert_int_eq(err.kind, ERR_INVALID);
	FAIL(nl_link_del(&nl, 9999, &err));
	ck_assert_int_eq(err.kind, ERR_NOT_FOUND);
	FAIL(nl_link_set_mac(&nl, link.ifindex, "02:00:00:00:00", &err));
	/* and the socket is still good */
	link_info_fini(&link);
	OK(nl_link_get(&nl, "eth7", &link, &err));
}
END_TEST

/* 33 bytes */
#define TOO_LONG                                                                               \
	"00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:" \
	"00:00:00:00:00"

START_TEST(text_that_is_no_address_is_refused)
{
	static const char *const bad[] = {"", "0", "0:1", "02:", "02:0", "02:00:00:00:00:0g",
		"2:0:0:0:0:1", "020000000001", " 2:00:00:00:00:01", "+2:00:00:00:00:01",
		TOO_LONG};
	cleanup_link_info struct link_info link = add("eth7");

	for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
		FAIL(nl_link_set_mac(&nl, link.ifindex, bad[i], &err));
		ck_assert_int_eq(err.kind, ERR_INVALID);
	}
}
END_TEST

#define MANY_ADDRESSES 2000 /* more than one answer of the kernel has */

/* Makes a link with an address in another namespace, which gets this number in ours. */
static void add_elsewhere(const char *name, const char *address, int id)
{
	const struct rtgenmsg head = {};
	struct nl_msg *msg = nl_request(RTM_NEWNSID, 0, &head, sizeof(head));
	cleanup_close int here = open("/proc/self/ns/net", O_RDONLY);
	static int there; /* the namespace ends when it is closed */
	struct link_address a = {};
	cleanup_nl struct nl other = {};
	struct link_info link;

	ck_assert_int_eq(unshare(CLONE_NEWNET), 0);
	there = open("/proc/self/ns/net", O_RDONLY);
	OK(nl_init(&other, -1, &err));
	OK(nl_link_add(&other, name, "veth", NULL, 0, &err));
	OK(nl_link_get(&other, name, &link, &err));
	a.local = ip_prefix_from(address);
	OK(nl_address_add(&other, link.ifindex, &a, &err));
	for (unsigned i = 0; i < MANY_ADDRESSES; i++) {
		a.local = (struct ip_prefix){{10, 2, (uint8_t)(i / 256), (uint8_t)i}, 32, 32};
		OK(nl_address_add(&other, link.ifindex, &a, &err));
	}
	ck_assert_int_eq(setns(here, CLONE_NEWNET), 0);
	nl_put_u32(msg, NETNSA_FD, (uint32_t)there);
	nl_put_u32(msg, NETNSA_NSID, (uint32_t)id);
	OK(nl_command(&nl, msg, &err));
}

START_TEST(socket_looks_into_another_namespace)
{
	cleanup_address_list struct address_list list = {};
	struct link_info link;

	add_elsewhere("eth9", "10.1.2.3/24", 7);
	FAIL(nl_link_get(&nl, "eth9", &link, &err));
	nl_look_into(&nl, 7);
	OK(nl_link_get(&nl, "eth9", &link, &err));
	OK(nl_address_list_all(&nl, link.ifindex, &list, &err));
	ck_assert_uint_gt(list.n, 1);
	ck_assert(str_equal(ip_prefix_text(&list.v[0].local).s, "10.1.2.3/24"));
	nl_look_back(&nl);
	FAIL(nl_link_get(&nl, "eth9", &link, &err));
	ck_assert_int_eq(err.kind, ERR_NOT_FOUND);
	nl_look_into(&nl, 8); /* there is none */
	FAIL(nl_link_get(&nl, "eth9", &link, &err));
}
END_TEST

/* A pod with so many addresses that they are not read in time keeps no other from being read. */
START_TEST(list_that_is_given_up_is_not_in_the_way)
{
	const struct ifaddrmsg all = {};
	cleanup_nl_msg struct nl_msg *msg = nl_request(RTM_GETADDR, NLM_F_DUMP, &all, sizeof(all));
	struct nl_answer late = {.end_ms = 1};
	cleanup_address_list struct address_list list = {};
	struct link_info link;

	add_elsewhere("eth9", "10.1.2.3/24", 7);
	nl_look_into(&nl, 7);
	nl_put_netns(&nl, msg, IFA_TARGET_NETNSID);
	FAIL(nl_talk(&nl, msg, &late, &err));
	ck_assert_int_eq(err.kind, ERR_BUSY);
	OK(nl_link_get(&nl, "eth9", &link, &err));
	OK(nl_address_list_all(&nl, link.ifindex, &list, &err));
	ck_assert_uint_gt(list.n, 1);
}
END_TEST

/* The time has passed while the request waited for RTNL, as during the reset of an adapter. */
START_TEST(short_list_is_read_however_late)
{
	cleanup_nl_msg struct nl_msg *msg = nl_link_request(RTM_GETLINK, NLM_F_DUMP, 0);
	struct nl_answer late = {.end_ms = 1};

	OK(nl_talk(&nl, msg, &late, &err));
}
END_TEST

/* netnsd hands out sockets that it has not bound, or has: both serve. */
START_TEST(socket_of_somebody_else_acts_where_it_was_opened)
{
	for (int bound = 0; bound < 2; bound++) {
		struct sockaddr_nl any = {.nl_family = AF_NETLINK};
		cleanup_close int fd =
			socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
		cleanup_link_info struct link_info link = {};
		cleanup_nl struct nl other = {};

		ck_assert_int_ge(fd, 0);
		if (bound)
			ck_assert_int_eq(
				bind(fd, (const struct sockaddr *)&any, sizeof(any)), 0);
		ck_assert_int_eq(unshare(CLONE_NEWNET), 0);
		OK(nl_init(&other, fd, &err));
		OK(nl_link_add(&other, bound ? "there1" : "there0", "bridge", NULL, 0, &err));
		OK(nl_link_get(&other, bound ? "there1" : "there0", &link, &err));
	}
	/* the first of them was opened where set_up() had opened its own */
	cleanup_link_info struct link_info link = {};
	OK(nl_link_get(&nl, "there0", &link, &err));
}
END_TEST

/* --- answers that are not the kernel's ---------------------------------------------------- */

static unsigned port_of(int fd)
{
	struct sockaddr_nl address = {};
	socklen_t len = sizeof(address);

	ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&address, &len), 0);
	ck_assert_uint_ne(address.nl_pid, 0);
	return address.nl_pid;
}

/* As root in a pod may do: answers a request that is not made yet, with an errno that the kernel
 * never has for one. The errno of the send, or 0. */
static int forge(int to, uint32_t seq)
{
	const struct sockaddr_nl address = {.nl_family = AF_NETLINK, .nl_pid = port_of(to)};
	const struct {
		struct nlmsghdr head;
		struct nlmsgerr error;
	} answer = {
		.head = {.nlmsg_len = sizeof(answer),
			.nlmsg_type = NLMSG_ERROR,
			.nlmsg_seq = seq,
			.nlmsg_pid = address.nl_pid},
		.error = {.error = -ENOTNAM},
	};
	cleanup_close int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);

	ck_assert_int_ge(fd, 0);
	return sendto(fd, &answer, sizeof(answer), 0, (const struct sockaddr *)&address,
		       sizeof(address)) < 0
		       ? errno
		       : 0;
}

START_TEST(only_the_kernel_can_send)
{
	cleanup_close int opened = netlink_open(NETLINK_ROUTE, &err), plain = open_plain();
	cleanup_nl struct nl own = {}, other = {};

	ck_assert_int_eq(forge(plain, 0), 0);
	OK(nl_init(&own, -1, &err));
	OK(nl_init(&other, plain, &err));
	ck_assert_int_eq(forge(opened, 0), ECONNREFUSED);
	ck_assert_int_eq(forge(nl_socket_get_fd(own.sock), own.next_seq), ECONNREFUSED);
	ck_assert_int_eq(forge(plain, other.next_seq), ECONNREFUSED);
}
END_TEST

START_TEST(what_came_before_the_socket_was_connected_is_dropped)
{
	cleanup_close int fd = open_plain();
	char byte;

	for (int i = 0; i < 10; i++)
		ck_assert_int_eq(forge(fd, 1), 0);
	OK(netlink_connect(fd, &err));
	ck_assert_int_eq((int)recv(fd, &byte, 1, MSG_DONTWAIT), -1);
	ck_assert_int_eq(errno, EAGAIN);
}
END_TEST

/* Of a sender that the kernel let through just before the connect. */
START_TEST(answer_of_another_sender_is_skipped)
{
	const struct sockaddr disconnect = {.sa_family = AF_UNSPEC};
	cleanup_link_info struct link_info link = {};
	cleanup_nl struct nl own = {};
	int fd;

	OK(nl_init(&own, -1, &err));
	fd = nl_socket_get_fd(own.sock);
	ck_assert_int_eq(connect(fd, &disconnect, sizeof(disconnect)), 0);
	ck_assert_int_eq(forge(fd, own.next_seq), 0);
	OK(nl_link_get(&own, "lo", &link, &err));
	ck_assert_str_eq(link.name, "lo");
}
END_TEST

START_TEST(numbers_of_requests_cannot_be_guessed)
{
	cleanup_nl struct nl first = {}, second = {};
	cleanup_link_info struct link_info link = {}, again = {};

	OK(nl_init(&first, -1, &err));
	OK(nl_init(&second, -1, &err));
	ck_assert_uint_ne(first.next_seq, second.next_seq);
	/* 0 is no number, for libnl */
	first.next_seq = UINT32_MAX;
	OK(nl_link_get(&first, "lo", &link, &err));
	OK(nl_link_get(&first, "lo", &again, &err));
	ck_assert_uint_eq(first.next_seq, 2);
}
END_TEST

static Suite *suite(void)
{
	Suite *s = suite_create("nl");
	TCase *c = tcase_create("a namespace");

	tcase_add_checked_fixture(c, set_up, tear_down);
	tcase_add_test(c, link_is_as_it_was_made);
	tcase_add_test(c, link_that_is_kept_down_for_a_reason_is_not_any_more);
	tcase_add_test(c, group_is_set_at_creation_and_with_the_alias);
	tcase_add_test(c, alternative_name_finds_the_link_and_is_told_apart);
	tcase_add_test(c, link_with_many_long_alternative_names);
	tcase_add_test(c, one_of_many_links_is_found);
	tcase_add_test(c, listing_that_was_disturbed_is_repeated);
	tcase_add_loop_test(c, listing_a_pods_links_ends, 0, 3);
	tcase_add_test(c, refusals_carry_errno_and_the_kernels_words);
	tcase_add_test(c, text_that_is_no_address_is_refused);
	tcase_add_test(c, socket_looks_into_another_namespace);
	tcase_add_test(c, list_that_is_given_up_is_not_in_the_way);
	tcase_add_test(c, short_list_is_read_however_late);
	tcase_add_test(c, socket_of_somebody_else_acts_where_it_was_opened);
	tcase_add_test(c, only_the_kernel_can_send);
	tcase_add_test(c, what_came_before_the_socket_was_connected_is_dropped);
	tcase_add_test(c, answer_of_another_sender_is_skipped);
	tcase_add_test(c, numbers_of_requests_cannot_be_guessed);
	suite_add_tcase(s, c);
	return s;
}

int main(void)
{
	if (geteuid() != 0) {
		return unit_skip("test_nl", "making network namespaces needs root");
	}
	return unit_run(suite());
}
