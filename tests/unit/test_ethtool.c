/* SPDX-License-Identifier: Apache-2.0 */
/* On the real kernel: the features of a link in a network namespace of the test's own. */
#include "common/netdev/ethtool/ethtool.h"
#include "common/netdev/ethtool/ethtool_set.h"
#include "tests/unit/unit.h"

#include <check.h>
#include <errno.h>
#include <linux/ethtool_netlink.h>
#include <sched.h>
#include <string.h>

static struct nl nl, generic;
static struct ethtool_link eth7;
static struct ethtool_bits bits;
static struct err err;
static struct strlist before, after;

static void set_up(void)
{
	ck_assert_msg(unshare(CLONE_NEWNET) == 0, "unshare: %s", strerror(errno));
	ck_assert_int_eq(nl_init(&nl, -1, &err), 0);
	ck_assert_int_eq(nl_link_add(&nl, "eth7", "veth", NULL, 0, &err), 0);
	ck_assert_int_eq(ethtool_read(&nl, "eth7", &before, &(struct err){}), 0);
	ck_assert_int_eq(nl_init_generic(&generic, -1, &err), 0);
	ck_assert_msg(ethtool_open(&generic, "eth7", &eth7, &err) == 0, "%s", err.message);
	ck_assert_int_eq(ethtool_read_bits(&eth7, true, &bits, &err), 0);
	ck_assert_uint_gt(bits.n, 30);
}

static void tear_down(void)
{
	strlist_fini(&before);
	strlist_fini(&after);
	nl_fini(&generic);
	nl_fini(&nl);
}

static const char *find(const struct strlist *list, const char *prefix)
{
	for (size_t i = 0; i < list->n; i++)
		if (str_has_prefix(list->v[i], prefix))
			return list->v[i];
	return "";
}

START_TEST(features_are_as_before)
{
	struct strlist none = {};
	char text[64];
	unsigned can;

	/* as before, but that none of the first 32 features is wanted */
	ck_assert_int_eq(sscanf(find(&before, "features="), "features=2 %x", &can), 1);
	(void)snprintf(text, sizeof(text), "features=2 %x", can);
	for (size_t i = 0; i < before.n; i++)
		strlist_add(
			&none, str_has_prefix(before.v[i], "features=") ? text : before.v[i]);
	ck_assert_msg(
		ethtool_restore(&nl, "eth7", &none, &before, &err) == 0, "%s", err.message);
	ck_assert_int_eq(ethtool_read(&nl, "eth7", &after, &(struct err){}), 0);
	ck_assert_ptr_nonnull(strstr(find(&after, "features="), text));
	ck_assert_msg(
		ethtool_restore(&nl, "eth7", &before, &after, &err) == 0, "%s", err.message);
	strlist_fini(&after);
	ck_assert_int_eq(ethtool_read(&nl, "eth7", &after, &(struct err){}), 0);
	ck_assert_str_eq(find(&after, "features="), find(&before, "features="));
	strlist_fini(&none);
}
END_TEST

START_TEST(what_is_refused_is_reported)
{
	struct strlist was = {};

	strlist_add(&was, "eee=1");
	ck_assert_int_eq(ethtool_restore(&nl, "eth7", &was, &after, &err), -1);
	ck_assert_int_eq(err.sys, EOPNOTSUPP);
	ck_assert_ptr_nonnull(strstr(err.message, "setting eee as before"));
	strlist_fini(&was);
	strlist_add(&was, "eee=one");
	ck_assert_int_eq(ethtool_restore(&nl, "eth7", &was, &after, &err), -1);
	ck_assert_int_eq(err.kind, ERR_INVALID);
	strlist_fini(&was);
}
END_TEST

static const struct ethtool_bit *bit_of(const char *name)
{
	ck_assert_int_eq(ethtool_read_bits(&eth7, true, &bits, &err), 0);
	for (size_t i = 0; i < bits.n; i++)
		if (strcmp(bits.v[i].name, name) == 0)
			return &bits.v[i];
	ck_abort_msg("there is no %s", name);
}

START_TEST(features_are_set_by_their_names_and_groups)
{
	static const char *const names[] = {"tx-tcp-segmentation", "tcp-segmentation-offload", "tso"};
	const char *name = names[_i];

	ck_assert(bit_of(names[0])->is_on);
	ck_assert_int_eq(ethtool_want(&bits, name, false, &err), 0);
	ck_assert_msg(ethtool_set_bits(&eth7, &bits, &err) == 0, "%s", err.message);
	ck_assert(!bit_of(names[0])->is_on);
	ck_assert(bit_of("tx-tcp6-segmentation")->is_on == (_i == 0));
	ck_assert_int_eq(ethtool_read(&nl, "eth7", &after, &(struct err){}), 0);
	ck_assert_int_eq(ethtool_restore(&nl, "eth7", &before, &after, &err), 0);
	ck_assert(bit_of(names[0])->is_on);
}
END_TEST

START_TEST(features_that_cannot_be_so_are_named)
{
	char text[64];

	ck_assert_int_eq(ethtool_want(&bits, "tx-tcp-segmentatoin", true, &err), -1);
	ck_assert_str_eq(err.message,
		"tx-tcp-segmentatoin: the link does not have it; did you mean tx-tcp-segmentation?");
	ck_assert_int_eq(ethtool_want(&bits, "?", true, &err), -1);
	ck_assert_str_eq(err.message, "?: the link does not have it");
	for (size_t i = 0; i < bits.n; i++) {
		const struct ethtool_bit bit = bits.v[i];

		if (bit.can_change)
			continue;
		ck_assert_int_eq(ethtool_want(&bits, bit.name, !bit.is_on, &err), 0);
		ck_assert_int_eq(ethtool_set_bits(&eth7, &bits, &err), -1);
		(void)snprintf(text, sizeof(text), "%s: the link does not let it be", bit.name);
		ck_assert_msg(str_has_prefix(err.message, text), "%s", err.message);
		return;
	}
}
END_TEST

START_TEST(refused_number_is_named)
{
	struct ethtool_number v[] = {
		{.name = "tx", .attr = ETHTOOL_A_CHANNELS_TX_COUNT, .is_wanted = true, .value = 1},
		{.name = "rx", .attr = ETHTOOL_A_CHANNELS_RX_COUNT, .is_wanted = true, .value = 99999},
	};

	ck_assert_int_eq(ethtool_set_numbers(&eth7, ETHTOOL_CHANNELS, v, 2, &err), -1);
	ck_assert_msg(str_has_prefix(err.message, "rx: "), "%s", err.message);
	ck_assert_int_eq(err.sys, EINVAL);
	v[1].value = 1;
	ck_assert_msg(ethtool_set_numbers(&eth7, ETHTOOL_CHANNELS, v, 2, &err) == 0, "%s", err.message);
	ck_assert_int_eq(ethtool_set_numbers(&eth7, ETHTOOL_RINGS, v, 0, &err), -1);
	ck_assert_int_eq(err.sys, EOPNOTSUPP);
}
END_TEST

static Suite *suite(void)
{
	Suite *s = suite_create("ethtool");
	TCase *c = tcase_create("a link");

	tcase_add_checked_fixture(c, set_up, tear_down);
	tcase_add_test(c, features_are_as_before);
	tcase_add_test(c, what_is_refused_is_reported);
	tcase_add_loop_test(c, features_are_set_by_their_names_and_groups, 0, 3);
	tcase_add_test(c, features_that_cannot_be_so_are_named);
	tcase_add_test(c, refused_number_is_named);
	suite_add_tcase(s, c);
	return s;
}

int main(void)
{
	if (geteuid() != 0) {
		return unit_skip("test_ethtool", "making network namespaces needs root");
	}
	return unit_run(suite());
}
