/* SPDX-License-Identifier: Apache-2.0 */
/* The list of an allocation's problems. */
#include <string.h>

#include "common/wire/api_device.h"
#include "statd/claims/failure.h"
#include "tests/unit/unit.h"

#define RATE "the booked bandwidth is not enforced"

START_TEST(test_only_a_missing_address_explains_a_lost_router)
{
	struct alloc_row row = {.attached_ms = {1, true}, .is_cut_off = {_i, true}};

	ck_assert(problem_set(&row, PROBLEM_ALTERED, "a program has removed something"));
	ck_assert(problem_set(&row, PROBLEM_ROUTER_LOST, "the router has stopped answering"));
	ck_assert_int_eq(
		row_failure(&row, false)->kind.v, _i ? PROBLEM_ALTERED : PROBLEM_ROUTER_LOST);
	rec_fini(&rec_alloc_row, &row);
}
END_TEST

START_TEST(test_gravest_comes_first)
{
	struct alloc_row row = {};
	cleanup_free char *all = NULL;

	(void)problem_set(&row, PROBLEM_NOT_CLEAN, "busy");
	(void)problem_set(&row, PROBLEM_INCOMPLETE, RATE);
	(void)problem_set(&row, PROBLEM_LOST, "gone");
	ck_assert_str_eq(row.problem, "gone");
	(void)problem_set(&row, PROBLEM_FAILED, "busy");
	all = problems_describe(&row, PROBLEM_LOST, PROBLEM_NO_LEASE);
	ck_assert_str_eq(all, "gone; busy");
	ck_assert_ptr_null(problems_describe(&row, PROBLEM_IMPAIRED, PROBLEM_NO_LEASE));
	ck_assert_str_eq(row.problem, "busy");
	rec_fini(&rec_alloc_row, &row);
}
END_TEST

START_TEST(test_message_has_cause_then_cure_then_place)
{
	char cause[ERR_MESSAGE_MAX - 8] = "";
	struct err err;

	(void)err_set(&err, ERR_INVALID, "bad rules[0]");
	(void)err_locate(&err, "config[%d]", 1);
	(void)err_advise(&err, "Correct it.");
	(void)err_advise(&err, "A second cure.");
	(void)err_locate(&err, "claim c");
	ck_assert_str_eq(err.message, "bad rules[0]. Correct it. [config[1], claim c]");
	memset(cause, 'x', sizeof(cause) - 1);
	(void)err_set(&err, ERR_INVALID, "%s", cause);
	(void)err_advise(&err, "Too long.");
	(void)err_locate(&err, "too long");
	ck_assert_str_eq(err.message, cause);
	(void)err_locate(&err, "fits!");
	ck_assert_uint_eq(strlen(err.message), ERR_MESSAGE_MAX - 1);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("problems");
	TCase *tcase = tcase_create("problems");

	tcase_add_loop_test(tcase, test_only_a_missing_address_explains_a_lost_router, 0, 2);
	tcase_add_test(tcase, test_gravest_comes_first);
	tcase_add_test(tcase, test_message_has_cause_then_cure_then_place);
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
