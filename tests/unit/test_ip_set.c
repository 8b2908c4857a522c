/* SPDX-License-Identifier: Apache-2.0 */
/* Sets of addresses against a mask of 64 bits, at the places where a carry can go wrong. */
#include <check.h>
#include <stdlib.h>

#include "common/base/util.h"
#include "common/record/ip_set.h"
#include "tests/unit/unit.h"

static const char *const origins[] = {"10.0.0.224", "::", "fd00::ffff:ffff:ffff:ffe0",
	"ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffc0"};

static struct ip origin;

static struct ip_set set_of(uint64_t mask)
{
	struct ip_set set = {};

	for (unsigned bit = 64; bit-- > 0;)
		if (mask >> bit & 1)
			ip_set_append(&set,
				(struct ip_span){ip_after(origin, bit), ip_after(origin, bit)});
	ip_set_sort(&set);
	return set;
}

/* Takes the set. */
static void assert_is(struct ip_set set, uint64_t mask)
{
	cleanup_ip_set struct ip_set expected = set_of(mask);

	ck_assert(ip_set_equal(&set, &expected));
	ck_assert_uint_eq(set.n, (unsigned)__builtin_popcountll(mask & ~(mask << 1)));
	ck_assert_uint_eq(ip_set_count(&set), (unsigned)__builtin_popcountll(mask));
	for (unsigned bit = 0; bit < 64; bit++)
		if (ip_set_has(&set, ip_after(origin, bit)) != (mask >> bit & 1))
			ck_abort_msg("address %u", bit);
	ip_set_fini(&set);
}

static uint64_t random_mask(void)
{
	uint64_t mask = 0;

	for (long n = random() % 6; n > 0; n--)
		mask ^= UINT64_MAX << random() % 64;
	return mask;
}

static uint64_t lowest_bits(uint64_t mask, unsigned n)
{
	uint64_t rest = mask;

	while (n-- > 0)
		rest &= rest - 1;
	return mask & ~rest;
}

START_TEST(operations)
{
	ck_assert(ip_parse(origins[_i], &origin));
	srandom(1);
	for (int i = 0; i < 500; i++) {
		const uint64_t a = random_mask(), b = random_mask();
		const unsigned n = (unsigned)random() % 70;
		cleanup_ip_set struct ip_set other = set_of(b);
		struct ip_set set = set_of(a);

		assert_is(ip_set_common(&set, &other), a & b);
		ip_set_add(&set, &other);
		assert_is(set, a | b);
		set = set_of(a);
		ip_set_remove(&set, &other);
		assert_is(set, a & ~b);
		set = set_of(a);
		assert_is(ip_set_take(&set, n, SIZE_MAX), lowest_bits(a, n));
		ip_set_add(&set, &other);
		assert_is(set, (a & ~lowest_bits(a, n)) | b);
	}
}
END_TEST

START_TEST(a_change_leaves_a_shared_copy_alone)
{
	ck_assert(ip_parse(origins[0], &origin));
	srandom(2);
	for (int i = 0; i < 500; i++) {
		const uint64_t a = random_mask(), b = random_mask();
		struct ip_set set = set_of(a), other = set_of(b), same = set_of(a);
		struct ip_set larger = ip_set_share(&set), smaller = ip_set_share(&set),
			      rest = ip_set_share(&set);

		ip_set_share_if_equal(&same, &set);
		ck_assert_ptr_eq(same.v, set.v);
		ip_set_share_if_equal(&other, &set);
		ip_set_add(&larger, &other);
		ip_set_remove(&smaller, &other);
		assert_is(ip_set_take(&rest, 3, SIZE_MAX), lowest_bits(a, 3));
		assert_is(set, a);
		assert_is(same, a);
		assert_is(other, b);
		assert_is(larger, a | b);
		assert_is(smaller, a & ~b);
		assert_is(rest, a & ~lowest_bits(a, 3));
	}
}
END_TEST

START_TEST(texts)
{
	static const char *const right[] = {
		"10.0.0.2", "10.0.0.2-10.0.1.0", "fd00::1-fd00::1:0"};
	static const char *const wrong[] = {"", "-", "10.0.0.2-", "10.0.0.3-10.0.0.2",
		"10.0.0.0/24", "a-b", "10.0.0.1-10.0.0.2-10.0.0.3"};
	char text[IP_SPAN_TEXT_SIZE];
	struct ip_span span;

	for (size_t i = 0; i < ARRAY_SIZE(right); i++) {
		ck_assert(ip_span_parse(right[i], &span));
		ck_assert_str_eq(ip_span_format(&span, text), right[i]);
	}
	for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
		ck_assert_msg(!ip_span_parse(wrong[i], &span), "%s", wrong[i]);
	ck_assert(ip_span_of_subnet("10.1.2.3/23", &span));
	ck_assert_str_eq(ip_span_format(&span, text), "10.1.2.0-10.1.3.255");
	ck_assert(ip_span_of_subnet("fd00::/48", &span));
	ck_assert_uint_eq(ip_set_count(&(struct ip_set){&span, 1}), UINT64_MAX);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("ip_set");
	TCase *tests = tcase_create("ip_set");

	tcase_add_loop_test(tests, operations, 0, ARRAY_SIZE(origins));
	tcase_add_test(tests, a_change_leaves_a_shared_copy_alone);
	tcase_add_test(tests, texts);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
