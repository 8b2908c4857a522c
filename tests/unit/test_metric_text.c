/* SPDX-License-Identifier: Apache-2.0 */
#include <check.h>

#include "common/metrics/metric_text.h"
#include "statd/metrics/metrics.h"
#include "tests/unit/unit.h"

static const struct metric plain = {"x_total", METRIC_COUNTER, {}, "All \\ of\nthem \"here\"."};
static const struct metric labelled = {"y", METRIC_GAUGE, {"manager", "pool"}, "Some."};
static const struct metric timed = {"z_seconds", METRIC_HISTOGRAM, {"operation"}, "Time."};
static const struct metric bare = {"b_seconds", METRIC_HISTOGRAM, {}, "Time."};

START_TEST(help_is_escaped)
{
	cleanup_buf struct buf out = BUF_INIT;

	metric_put_head(&out, &plain);
	ck_assert_str_eq(
		out.data, "# HELP x_total All \\\\ of\\nthem \"here\".\n# TYPE x_total counter\n");
}
END_TEST

static const struct {
	double value;
	const char *text;
} numbers[] = {
	{0, "x_total 0\n"},
	{3, "x_total 3\n"},
	{0.001, "x_total 0.001\n"},
	{1798050095.569, "x_total 1798050095.569\n"},
	{999999999999999, "x_total 999999999999999\n"},
	{17179869184, "x_total 17179869184\n"},
};

START_TEST(number)
{
	cleanup_buf struct buf out = BUF_INIT;

	metric_put(&out, &plain, NULL, numbers[_i].value);
	ck_assert_str_eq(out.data, numbers[_i].text);
}
END_TEST

START_TEST(labels_are_escaped)
{
	cleanup_buf struct buf out = BUF_INIT;

	metric_put(&out, &labelled, VALUES("a\"b\\c\nd", "\xc3\xbc}"), 1);
	ck_assert_str_eq(out.data, "y{manager=\"a\\\"b\\\\c\\nd\",pool=\"\xc3\xbc}\"} 1\n");
}
END_TEST

START_TEST(buckets_are_cumulative)
{
	const double bounds[] = {0.001, 2.5};
	const uint64_t counts[] = {4, 0, 3};
	cleanup_buf struct buf out = BUF_INIT;

	metric_put_histogram(&out, &timed, VALUES("prepare"), bounds, counts, 2, 61.5);
	ck_assert_str_eq(out.data, "z_seconds_bucket{operation=\"prepare\",le=\"0.001\"} 4\n"
				   "z_seconds_bucket{operation=\"prepare\",le=\"2.5\"} 4\n"
				   "z_seconds_bucket{operation=\"prepare\",le=\"+Inf\"} 7\n"
				   "z_seconds_sum{operation=\"prepare\"} 61.5\n"
				   "z_seconds_count{operation=\"prepare\"} 7\n");
	buf_fini(&out);
	metric_put_histogram(&out, &bare, NULL, bounds, counts, 1, 1);
	ck_assert_str_eq(out.data,
		"b_seconds_bucket{le=\"0.001\"} 4\nb_seconds_bucket{le=\"+Inf\"} 4\n"
		"b_seconds_sum 1\nb_seconds_count 4\n");
}
END_TEST

/* --- counting ----------------------------------------------------------------------------- */

static const struct {
	uint64_t took_ns;
	size_t bucket;
} durations[] = {
	{0, 0},
	{1000000, 0}, /* a bound belongs to its bucket */
	{1000001, 1},
	{60000000000, METRICS_BUCKETS - 1},
	{60000000001, METRICS_BUCKETS},
};

START_TEST(duration)
{
	const uint64_t took_ns = durations[_i].took_ns;
	struct metrics m = {};

	metrics_answered(&m, API_POD_ATTACH, ERR_BUSY, took_ns);
	ck_assert_uint_eq(m.operations[OPERATION_ATTACH].buckets[durations[_i].bucket], 1);
	ck_assert_uint_eq(m.operations[OPERATION_ATTACH].results[ERR_BUSY], 1);
	ck_assert_uint_eq(m.operations[OPERATION_ATTACH].sum_ns, took_ns);
}
END_TEST

START_TEST(other_methods_are_not_counted)
{
	const struct metrics none = {};
	struct metrics m = {};

	metrics_answered(&m, API_POD_CHECK, ERR_NONE, 1);
	ck_assert_mem_eq(&m, &none, sizeof(m));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("metric_text");
	TCase *text = tcase_create("text"), *count = tcase_create("count");

	tcase_add_test(text, help_is_escaped);
	tcase_add_loop_test(text, number, 0, ARRAY_SIZE(numbers));
	tcase_add_test(text, labels_are_escaped);
	tcase_add_test(text, buckets_are_cumulative);
	suite_add_tcase(suite, text);
	tcase_add_loop_test(count, duration, 0, ARRAY_SIZE(durations));
	tcase_add_test(count, other_methods_are_not_counted);
	suite_add_tcase(suite, count);
	return unit_run(suite);
}
