/* SPDX-License-Identifier: Apache-2.0 */
/* What devlink says of a link, from messages as the kernel writes them, and the versions of a driver. */
#include <check.h>
#include <errno.h>
#include <linux/devlink.h>
#include <linux/genetlink.h>
#include <netlink/attr.h>

#include "common/netdev/adapter/devlink.h"
#include "common/netdev/ethtool/ethtool_driver.h"
#include "common/netdev/netlink/nl_generic.h"
#include "tests/netlink_peer.h"
#include "tests/unit/unit.h"

#define FAMILY 21

static struct nl generic;
static struct nl_msg *messages[8];
static struct datagram datagrams[ARRAY_SIZE(messages) + 1];
static size_t n_messages;

/* The messages' sequence number is 0: netlink_peer puts in that of the request. */
static struct nl_msg *add(int type, int flags, const void *body, size_t len)
{
	struct nl_msg *msg = nlmsg_alloc_simple(type, flags);

	ck_assert_int_eq(nlmsg_append(msg, (void *)(uintptr_t)body, len, NLMSG_ALIGNTO), 0);
	messages[n_messages++] = msg;
	return msg;
}

static struct nl_msg *add_generic(int type, int flags)
{
	const struct genlmsghdr head = {.cmd = 1, .version = 1};

	return add(type, flags, &head, sizeof(head));
}

static void add_port(uint32_t ifindex, uint16_t flavour)
{
	struct nl_msg *msg = add_generic(FAMILY, NLM_F_MULTI);

	ck_assert_int_eq(nla_put_u32(msg, DEVLINK_ATTR_PORT_NETDEV_IFINDEX, ifindex), 0);
	ck_assert_int_eq(nla_put_u16(msg, DEVLINK_ATTR_PORT_FLAVOUR, flavour), 0);
}

static void answer(void)
{
	for (size_t i = 0; i < n_messages; i++)
		datagrams[i] = (struct datagram){nlmsg_hdr(messages[i]), nlmsg_hdr(messages[i])->nlmsg_len};
	datagrams[n_messages] = (struct datagram){};
	netlink_peer.next = datagrams;
}

static void set_up(void)
{
	const struct nlmsgerr fine = {};
	struct err err;

	ck_assert_int_eq(nl_init_generic(&generic, -1, &err), 0);
	netlink_peer_adopt(&generic);
	n_messages = 0;
	ck_assert_int_eq(nla_put_u16(add_generic(GENL_ID_CTRL, 0), CTRL_ATTR_FAMILY_ID, FAMILY), 0);
	(void)add(NLMSG_ERROR, 0, &fine, sizeof(fine));
}

static void tear_down(void)
{
	for (size_t i = 0; i < n_messages; i++)
		nlmsg_free(messages[i]);
	nl_fini(&generic);
}

static const char *flavour_of(int ifindex)
{
	return devlink_read(&generic, &(const struct link_info){.ifindex = ifindex}).flavour;
}

START_TEST(flavour_is_that_of_the_links_port)
{
	const int end = 0;

	add_port(7, DEVLINK_PORT_FLAVOUR_PCI_VF);
	add_port(8, DEVLINK_PORT_FLAVOUR_PHYSICAL);
	add_port(9, UINT16_MAX);
	(void)add(NLMSG_DONE, NLM_F_MULTI, &end, sizeof(end));
	answer();
	ck_assert_str_eq(flavour_of(8), "physical");
	answer();
	ck_assert_str_eq(flavour_of(7), "pcivf");
	answer();
	ck_assert_ptr_null(flavour_of(9));
	answer();
	ck_assert_ptr_null(flavour_of(1));
}
END_TEST

START_TEST(kernel_without_devlink)
{
	const struct nlmsgerr none = {.error = -ENOENT};

	nlmsg_free(messages[0]);
	nlmsg_free(messages[1]);
	n_messages = 0;
	(void)add(NLMSG_ERROR, 0, &none, sizeof(none));
	answer();
	ck_assert_ptr_null(flavour_of(8));
}
END_TEST

START_TEST(versions_of_a_driver)
{
	cleanup_nl struct nl nl = {};
	struct ethtool_driver driver;
	struct err err;

	ck_assert_int_eq(nl_init(&nl, -1, &err), 0);
	ethtool_driver_read(&nl, "no-such-link", &driver);
	ck_assert_str_eq(driver.version, "");
	ck_assert_str_eq(driver.firmware, "");
}
END_TEST

static Suite *suite(void)
{
	Suite *s = suite_create("devlink");
	TCase *c = tcase_create("ports");

	tcase_add_checked_fixture(c, set_up, tear_down);
	tcase_add_test(c, flavour_is_that_of_the_links_port);
	tcase_add_test(c, kernel_without_devlink);
	tcase_add_test(c, versions_of_a_driver);
	suite_add_tcase(s, c);
	return s;
}

int main(void)
{
	return unit_run(suite());
}
