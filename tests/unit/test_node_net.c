/* SPDX-License-Identifier: Apache-2.0 */
/* The node's own addresses after a listing that was interrupted and repeated. */
#include <check.h>

#include "common/manager/node/node_net.h"
#include "common/netdev/links/node_addresses.h"
#include "tests/unit/unit.h"

int __wrap_node_addresses_list(
	struct nl *nl, node_address_fn *each, void *ctx, struct err *err);
bool __wrap_node_addresses_drain(int fd, node_address_fn *each, void *ctx);

/* Sorted. Each row differs from the one before it in one respect. */
static const struct {
	const char *prefix;
	int ifindex;
} rows[] = {{"192.0.2.1/24", 2}, {"192.0.2.1/25", 2}, {"192.0.2.1/25", 3}, {"192.0.2.2/25", 3}};

static size_t n_repeated; /* the rows that the interrupted listing has named */

static struct node_address address_of(size_t row)
{
	struct node_address a = {.kind = NODE_OWN, .ifindex = rows[row].ifindex};

	ck_assert(ip_prefix_parse(rows[row].prefix, &a.prefix));
	return a;
}

int __wrap_node_addresses_list(
	struct nl *nl UNUSED, node_address_fn *each, void *ctx, struct err *err UNUSED)
{
	for (size_t i = n_repeated + ARRAY_SIZE(rows); i > 0; i--) {
		const struct node_address a = address_of((i - 1) % ARRAY_SIZE(rows));

		each(ctx, &a);
	}
	return 0;
}

bool __wrap_node_addresses_drain(int fd UNUSED, node_address_fn *each UNUSED, void *ctx UNUSED)
{
	return true;
}

START_TEST(each_address_counts_once)
{
	struct node_net net = {.reports_fd = -1, .wake_fd = -1, .is_watched = true};
	struct err err = {};

	n_repeated = (size_t)_i;
	ck_assert_int_eq(node_net_update(&net, NULL, &err), 0);
	ck_assert_uint_eq(net.own.n, ARRAY_SIZE(rows));
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		const struct node_address a = address_of(i);

		ck_assert_int_eq(ip_compare(net.own.v[i].ip, ip_of(&a.prefix)), 0);
		ck_assert_int_eq(net.own.v[i].ifindex, a.ifindex);
		ck_assert_uint_eq(net.own.v[i].length, a.prefix.length);
	}
	node_net_fini(&net);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("node_net");
	TCase *listing = tcase_create("listing");

	tcase_add_loop_test(listing, each_address_counts_once, 0, (int)ARRAY_SIZE(rows) + 1);
	suite_add_tcase(suite, listing);
	return unit_run(suite);
}
