/* SPDX-License-Identifier: Apache-2.0 */
/* When a manager names a device that may have changed. */
#include "common/manager/inventory/suspects.h"
#include "tests/unit/unit.h"

#define MANY     100
#define START_MS 1000000

/* Returns the number of devices that are named. */
static size_t take(struct suspects *s, uint64_t now)
{
	cleanup_strlist struct strlist named = {};

	(void)suspects_take(s, now, &named);
	return named.n;
}

static size_t change_all(struct suspects *s, uint64_t now)
{
	for (int i = 0; i < MANY; i++) {
		cleanup_free char *name = xasprintf("lan-%d", i);

		suspects_add(s, name);
		suspects_judged(s, name, &(struct device_verdict){.is_back = {true, true}});
	}
	return take(s, now);
}

START_TEST(test_flapping_delays_only_its_devices_and_loses_none)
{
	struct suspects s = {};
	uint64_t now = START_MS;
	size_t named = 0;

	for (; now < START_MS + 60000; now += 100)
		named += change_all(&s, now);
	ck_assert_uint_le(named, 20 * MANY);
	suspects_add(&s, "storage-0");
	ck_assert_uint_eq(take(&s, now), 1);
	ck_assert_uint_eq(take(&s, now + 15000), MANY);
	ck_assert_uint_eq(change_all(&s, now + 600000), MANY);
	suspects_fini(&s);
}
END_TEST

START_TEST(test_inventories_during_a_loss_do_not_delay_the_repair)
{
	struct suspects s = {};

	for (uint64_t now = START_MS; now < START_MS + 5; now++)
		ck_assert_uint_eq(change_all(&s, now), MANY);
	for (int i = 0; i < 50; i++) {
		suspects_judged(&s, "lan-0", &(struct device_verdict){.is_back = {true, true}});
		suspects_after_inventory(&s);
		ck_assert_uint_ge(take(&s, START_MS + 10), 1);
	}
	ck_assert_uint_eq(change_all(&s, START_MS + 20), MANY);
	suspects_fini(&s);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("suspects");
	TCase *tcase = tcase_create("suspects");

	tcase_add_test(tcase, test_flapping_delays_only_its_devices_and_loses_none);
	tcase_add_test(tcase, test_inventories_during_a_loss_do_not_delay_the_repair);
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
