/* SPDX-License-Identifier: Apache-2.0 */
/* Who had which address last. */
#include <check.h>

#include "statd/addresses/freed_addresses.h"
#include "tests/unit/unit.h"

static struct ip_span everything = {.last = {.high = UINT64_MAX, .low = UINT64_MAX}};
static const struct ip_set all = {&everything, 1};

static void expect_own(
	const struct freed_addresses *f, const struct address_owner *owner, const char *address)
{
	char text[IP_TEXT_SIZE];
	struct ip ip;

	ck_assert_pstr_eq(
		freed_find_own(f, owner, &all, &ip) ? ip_format(ip, text) : NULL, address);
}

START_TEST(the_oldest_is_forgotten)
{
	const struct address_owner db = {.pod_name = "db-0", .claim_name = "c"};
	struct freed_addresses f = {};

	freed_add(&f, &db, "10.0.0.1/8");
	for (unsigned i = 0; i < FREED_MAX_ADDRESSES; i++) {
		cleanup_free char *name = xasprintf("10.1.%u.%u", i / 256, i % 256);

		expect_own(&f, &db, "10.0.0.1");
		freed_add(&f, &(struct address_owner){.pod_name = name, .claim_name = name},
			name);
	}
	expect_own(&f, &db, NULL);
	ck_assert_uint_eq(f.n, FREED_MAX_ADDRESSES);
	freed_fini(&f);
}
END_TEST

START_TEST(only_the_last_life_counts)
{
	const struct address_owner first = {
		.pod_name = "db-0", .claim_name = "a", .pod_uid = "1"};
	const struct address_owner next = {
		.pod_name = "db-0", .claim_name = "b", .pod_uid = "2"};
	const struct address_owner last = {.pod_name = "db-0", .claim_name = "c"};
	struct freed_addresses f = {};

	freed_add(&f, &first, "10.0.0.1");
	freed_add(&f, &next, "10.0.0.2");
	expect_own(&f, &last, "10.0.0.2");
	freed_add(
		&f, &(struct address_owner){.pod_name = "web", .claim_name = "d"}, "10.0.0.2");
	expect_own(&f, &last, NULL);
	freed_fini(&f);
}
END_TEST

START_TEST(a_named_claim_has_its_own_address)
{
	struct freed_addresses f = {};

	freed_add(
		&f, &(struct address_owner){.pod_name = "db-0", .claim_name = "a"}, "10.0.0.1");
	freed_add(
		&f, &(struct address_owner){.pod_name = "db-0", .claim_name = "b"}, "10.0.0.2");
	expect_own(
		&f, &(struct address_owner){.pod_name = "db-0", .claim_name = "b"}, "10.0.0.2");
	expect_own(
		&f, &(struct address_owner){.pod_name = "web", .claim_name = "b"}, "10.0.0.2");
	expect_own(&f, &(struct address_owner){.namespace = "other", .claim_name = "b"}, NULL);
	freed_fini(&f);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("freed_addresses");
	TCase *tcase = tcase_create("freed_addresses");

	tcase_add_test(tcase, the_oldest_is_forgotten);
	tcase_add_test(tcase, only_the_last_life_counts);
	tcase_add_test(tcase, a_named_claim_has_its_own_address);
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
