/* SPDX-License-Identifier: Apache-2.0 */
/* Receive queues and their leases, by what Linux 7.3 answered for an adapter with 3 queues, the last of which a netkit
 * device of a pod has leased. */
#include <check.h>
#include <errno.h>
#include <string.h>

#include "dmgr-rxqueue/queues.h"
#include "tests/netlink_peer.h"
#include "tests/unit/unit.h"

/* The messages of an answer, in hexadecimal digits, with sequence numbers of 0. */
static const char family[] =
	"440100001000000000000000b7000000010200000b0002006e6574646576000006000100160000000800030001000000"
	"08000400000000000800050000000000cc000600140001000800010001000000080002000e0000001400020008000100"
	"05000000080002000e000000140003000800010009000000080002000e00000014000400080001000a00000008000200"
	"0e00000014000500080001000b000000080002000e00000014000600080001000c000000080002000c00000014000700"
	"080001000d000000080002001a00000014000800080001000e000000080002000b00000014000900080001000f000000"
	"080002000a00000014000a000800010010000000080002000b0000003800070018000100080002000600000009000100"
	"6d676d74000000001c00020008000200070000000e000100706167652d706f6f6c000000240000000200000100000000"
	"b70000000000000020000000100005000200000000000000";
static const char listed[] =
	"340000001600000000000000b80000000a01000008000100000000000800030000000000080002000200000008000400"
	"01200000340000001600000000000000b80000000a010000080001000100000008000300000000000800020002000000"
	"08000400022000005c0000001600000000000000b80000000a0100000800010002000000080003000000000008000200"
	"020000000800040003200000280008801400028008000100010000000800030000000000080001000300000008000300"
	"000000002c0000001600000000000000b80000000a010000080001000000000008000300010000000800020002000000"
	"2c0000001600000000000000b80000000a0100000800010001000000080003000100000008000200020000002c000000"
	"1600000000000000b80000000a0100000800010002000000080003000100000008000200020000001400000003000200"
	"00000000b800000000000000";
static const char created[] =
	"1c0000001600000000000000b4000000100100000800010001000000240000000200000100000000b400000000000000"
	"4c000000160005000300000000000000";
static const char busy[] =
	"900000000200000200000000b9000000f0ffffff4c000000160005000300000000000000100100000800020003000000"
	"080003000000000028000880080001000200000014000280080001000200000008000300000000000800030000000000"
	"2d00010044657669636520717565756520696e207573652064756520746f207175657565206c656173696e6700000000";
static const char unable[] =
	"8c0000000200000200000000bf000000eaffffff4c000000160005000300000000000000100100000800020001000000"
	"080003000000000028000880080001000200000014000280080001000100000008000300000000000800030000000000"
	"2b00010044657669636520646f6573206e6f7420737570706f7274207175657565206372656174696f6e0000";
static const char gone[] =
	"140000000300020000000000c3000000edffffff";
/* What was asked for that lease, behind the header of the message. */
static const char create[] =
	"100100000800020003000000080003000000000028000880080001000200000014000280080001000200000008000300"
	"000000000800030000000000";

static struct queues q;

static void from_hex(const char *digits, unsigned char *ret)
{
	for (; *digits; digits += 2, ret++)
		*ret = (unsigned char)strtoul((char[]){digits[0], digits[1], 0}, NULL, 16);
}

/* What the kernel answers from now on: each message is a datagram, as it sends them. */
static void answers(const char *digits)
{
	static unsigned char bytes[1024];
	static struct datagram datagrams[16];
	int left = (int)strlen(digits) / 2;
	size_t n = 0;

	ck_assert_int_le(left, (int)sizeof(bytes));
	from_hex(digits, bytes);
	for (struct nlmsghdr *h = (void *)bytes; nlmsg_ok(h, left); h = nlmsg_next(h, &left))
		datagrams[n++] = (struct datagram){h, h->nlmsg_len};
	datagrams[n] = (struct datagram){};
	netlink_peer.next = datagrams;
}

static void set_up(void)
{
	struct err err;

	q = (struct queues){};
	ck_assert_int_eq(nl_init_generic(&q.nl, -1, &err), 0);
	netlink_peer_adopt(&q.nl);
	answers(family);
	ck_assert_int_eq(queues_find_family(&q, &err), 0);
}

static void tear_down(void)
{
	nl_fini(&q.nl);
}

START_TEST(family_says_whether_the_kernel_leases)
{
	ck_assert_uint_eq(q.family, 22);
	ck_assert(q.can_lease);
}
END_TEST

START_TEST(kernel_whose_family_lists_no_queues)
{
	cleanup_queue_list struct queue_list list = {};
	cleanup_free char *older = xstrdup(family);
	char *command = strstr(older, "080001000a000000"); /* NETDEV_CMD_QUEUE_GET */
	struct err err;

	ck_assert_ptr_nonnull(command);
	command[9] = '2'; /* command 10 becomes command 2 */
	q.family = 0;
	answers(older);
	ck_assert_int_eq(queues_find_family(&q, &err), 0);
	ck_assert_int_eq(queues_list(&q, 2, &list, &err), -1);
	ck_assert_ptr_nonnull(strstr(err.message, "Linux 6.8 or later"));
}
END_TEST

START_TEST(leased_queue_names_the_interface)
{
	cleanup_queue_list struct queue_list list = {};
	struct err err;

	answers(listed);
	ck_assert_int_eq(queues_list(&q, 2, &list, &err), 0);
	ck_assert_uint_eq(list.n, 3);
	ck_assert_int_eq(list.leases[0].ifindex + list.leases[1].ifindex, 0);
	ck_assert_int_eq(list.leases[2].ifindex, 3);
	ck_assert_uint_eq(list.leases[2].queue, 1);
	ck_assert_int_eq(list.leases[2].netns_id, 0);
}
END_TEST

START_TEST(lease_is_asked_for_as_the_kernel_wants_it)
{
	struct queue_lease lease = {.ifindex = 3};
	unsigned char expected[sizeof(create) / 2];
	struct err err;

	answers(created);
	ck_assert_int_eq(queues_lease(&q, &q.nl, 0, 2, 2, &lease, &err), 0);
	ck_assert_uint_eq(lease.queue, 1);
	from_hex(create, expected);
	ck_assert_uint_eq(netlink_peer.request_len, NLMSG_HDRLEN + sizeof(expected));
	ck_assert_mem_eq(netlink_peer.request + NLMSG_HDRLEN, expected, sizeof(expected));
}
END_TEST

static const struct {
	const char *answer;
	int sys;
} refusals[] = {{busy, EBUSY}, {unable, EINVAL}};

START_TEST(lease_is_refused)
{
	struct queue_lease lease = {.ifindex = 3};
	struct err err;

	answers(refusals[_i].answer);
	ck_assert_int_eq(queues_lease(&q, &q.nl, 0, 2, 2, &lease, &err), -1);
	ck_assert_int_eq(err.sys, refusals[_i].sys);
}
END_TEST

START_TEST(interface_is_not_there)
{
	cleanup_queue_list struct queue_list list = {};
	struct err err;

	answers(gone);
	ck_assert_int_eq(queues_list(&q, 9999, &list, &err), -1);
}
END_TEST

static Suite *suite(void)
{
	Suite *s = suite_create("queues");
	TCase *c = tcase_create("kernel");

	tcase_add_checked_fixture(c, set_up, tear_down);
	tcase_add_test(c, family_says_whether_the_kernel_leases);
	tcase_add_test(c, kernel_whose_family_lists_no_queues);
	tcase_add_test(c, leased_queue_names_the_interface);
	tcase_add_test(c, lease_is_asked_for_as_the_kernel_wants_it);
	tcase_add_loop_test(c, lease_is_refused, 0, (int)ARRAY_SIZE(refusals));
	tcase_add_test(c, interface_is_not_there);
	suite_add_tcase(s, c);
	return s;
}

int main(void)
{
	return unit_run(suite());
}
