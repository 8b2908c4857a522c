/* SPDX-License-Identifier: Apache-2.0 */
/* The order of devices, beside a scheduler that takes the first free device of a pool. */
#include <check.h>
#include <string.h>

#include "statd/slices/slice_limits.h"
#include "statd/slices/slice_order.h"
#include "tests/unit/unit.h"

#define MAX_POOLS 50
#define PER_POOL  64

static struct {
	char pools[MAX_POOLS][8];
	struct order_device devices[MAX_POOLS * PER_POOL];
	size_t order[MAX_POOLS * PER_POOL];
	size_t n;
} t;

/* In the order of their names, as release 0.4.0 has published them. */
static void offer(size_t n_pools, size_t per_pool)
{
	memset(&t, 0, sizeof(t));
	for (; t.n < n_pools * per_pool; t.n++) {
		char *pool = t.pools[t.n / per_pool];

		(void)snprintf(
			pool, sizeof(t.pools[0]), "net%u", (unsigned)(t.n / per_pool) % 100);
		t.devices[t.n] =
			(struct order_device){.pool = pool, .slice = t.n / SLICE_MAX_DEVICES};
	}
}

static bool publish(bool is_sorted)
{
	const bool has_moved = slice_order(t.devices, t.n, is_sorted, t.order);
	bool is_published[ARRAY_SIZE(t.order)] = {};

	for (size_t i = 0; i < t.n; i++) {
		if (is_published[t.order[i]] ||
			t.devices[t.order[i]].slice != i / SLICE_MAX_DEVICES)
			ck_abort_msg(
				"place %zu has a device twice, or one of another slice", i);
		is_published[t.order[i]] = true;
	}
	return has_moved;
}

/* Takes a device, and returns how many free ones were evaluated before it. */
static size_t schedule(size_t pool)
{
	size_t cost = 0;

	for (size_t i = 0; i < t.n; i++) {
		struct order_device *device = &t.devices[t.order[i]];

		if (!device->is_taken && device->pool == t.pools[pool]) {
			device->is_taken = true;
			return cost;
		}
		cost += !device->is_taken;
	}
	ck_abort_msg("pool %zu is full", pool);
}

START_TEST(every_pool_is_near_the_front)
{
	offer(10, PER_POOL);
	ck_assert(publish(_i));
	ck_assert(!publish(_i));
	for (size_t pool = 10; pool-- > 0;)
		ck_assert_uint_lt(schedule(pool), 10);
}
END_TEST

static const size_t pool_counts[] = {2, 10, MAX_POOLS};

START_TEST(pool_that_fills_stays_cheap_with_few_moves)
{
	const size_t n_pools = pool_counts[_i];
	unsigned n_moves = 0;

	offer(n_pools, PER_POOL);
	(void)publish(true);
	for (size_t pod = 0; pod < PER_POOL; pod++) {
		ck_assert_uint_lt(
			schedule(n_pools - 1), MAX(n_pools * 9, (size_t)SLICE_MAX_DEVICES));
		n_moves += publish(true);
	}
	ck_assert_uint_le(n_moves, 1);
	ck_assert_uint_lt(schedule(0), n_pools);
}
END_TEST

START_TEST(pods_that_come_and_go_move_nothing)
{
	offer(10, PER_POOL);
	(void)publish(true);
	for (int round = 0; round < 3; round++) {
		for (int pod = 0; pod < 32; pod++) {
			(void)schedule(9);
			ck_assert(!publish(true) || round == 0);
		}
		for (size_t i = 0; i < t.n; i++)
			t.devices[i].is_taken = false;
		ck_assert(!publish(true));
	}
}
END_TEST

/* Such a scheduler may begin with any slice. */
START_TEST(unsorted_slices_each_have_all_pools)
{
	offer(10, PER_POOL);
	for (size_t i = 0; i < 32; i++)
		t.devices[t.n - 1 - i].is_taken = true;
	(void)publish(false);
	for (size_t slice = 0; slice < 10; slice++)
		for (size_t i = 0; i < 10; i++)
			ck_assert_ptr_eq(t.devices[t.order[slice * SLICE_MAX_DEVICES + i]].pool,
				t.pools[i]);
}
END_TEST

START_TEST(one_slice_and_one_pool_keep_the_order_of_names)
{
	offer(_i ? 1 : 4, _i ? 200 : 16);
	ck_assert(!publish(true));
	for (size_t i = 0; i < t.n; i++)
		ck_assert_uint_eq(t.order[i], i);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("slice_order");
	TCase *tests = tcase_create("slice_order");

	tcase_add_loop_test(tests, every_pool_is_near_the_front, 0, 2);
	tcase_add_loop_test(
		tests, pool_that_fills_stays_cheap_with_few_moves, 0, ARRAY_SIZE(pool_counts));
	tcase_add_test(tests, pods_that_come_and_go_move_nothing);
	tcase_add_test(tests, unsorted_slices_each_have_all_pools);
	tcase_add_loop_test(tests, one_slice_and_one_pool_keep_the_order_of_names, 0, 2);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
