/* SPDX-License-Identifier: Apache-2.0 */
/* The budget of a port, and how the pods of a network ask its next hops. */
#include "statd/probes/budget.h"
#include "statd/probes/hop_dialog.h"
#include "tests/unit/unit.h"

#define N_PACKETS 2000

static int compare_times(const void *a, const void *b)
{
	const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

static unsigned draw(unsigned *seed, unsigned n)
{
	return (unsigned)rand_r(seed) % n;
}

/* Senders are late by any time that they may be, send less than they have taken, or never report. */
START_TEST(test_no_second_has_more_packets_than_slots)
{
	static uint64_t sent[N_PACKETS + BUDGET_MAX_SLOTS];
	struct budget b = {.n_slots = BUDGET_MAX_SLOTS};
	unsigned seed = (unsigned)_i;
	uint64_t now = 1;
	size_t n_sent = 0;

	while (n_sent < N_PACKETS) {
		const unsigned n = 1 + draw(&seed, BUDGET_MAX_SLOTS);
		unsigned n_left = 0;
		uint64_t at = 0;

		now += draw(&seed, 400);
		if (draw(&seed, 20) == 0) {
			at = budget_reserve(&b, n, now) + draw(&seed, BUDGET_GRACE_MS);
			n_left = n;
		} else if (budget_count_free(&b, now) >= n) {
			const struct budget_loan loan = budget_take(&b, n, now + 1500);

			at = now + draw(&seed, 1500);
			n_left = draw(&seed, n + 1);
			if (draw(&seed, 10) > 0)
				budget_settle(&loan, n_left, at);
		}
		while (n_left-- > 0)
			sent[n_sent++] = at;
	}
	qsort(sent, n_sent, sizeof(*sent), compare_times);
	for (size_t i = BUDGET_MAX_SLOTS; i < n_sent; i++)
		ck_assert_uint_gt(sent[i] - sent[i - BUDGET_MAX_SLOTS], 1000);
	ck_assert_uint_lt(sent[n_sent - 1], N_PACKETS * 1000); /* and it does not stall */
}
END_TEST

START_TEST(test_packets_that_were_not_sent_cost_nothing)
{
	struct budget b = {.n_slots = 5};
	const struct budget_loan loan = budget_take(&b, 5, 1500);

	ck_assert_uint_eq(budget_count_free(&b, 10), 0);
	budget_settle(&loan, 2, 10);
	ck_assert_uint_eq(budget_count_free(&b, 10), 3);
	ck_assert_uint_eq(budget_reserve(&b, 3, 10), 10);
	ck_assert_uint_eq(budget_reserve(&b, 1, 10), 1030);
}
END_TEST

/* packets has a letter for each: u unicast, b broadcast; a capital one is answered. */
static const struct {
	const char *packets;
	bool knows_mac, is_greeting;
	enum hop_result result;
} dialogs[] = {
	{"U", true, false, HOP_RESULT_ANSWERS},
	{"ubU", true, false, HOP_RESULT_ANSWERS},
	{"ubu", true, false, HOP_RESULT_SILENT},
	{"uBU", true, false, HOP_RESULT_ANSWERS}, /* another MAC address */
	{"uBu", true, false, HOP_RESULT_SILENT},  /* a switch answers for it */
	{"BuU", false, false, HOP_RESULT_ANSWERS},
	{"Buu", false, false, HOP_RESULT_SILENT},
	{"bb", false, false, HOP_RESULT_SILENT},
	{"B", false, true, HOP_RESULT_ANSWERS},
	{"B", true, true, HOP_RESULT_ANSWERS},
	{"buu", true, true, HOP_RESULT_SILENT},
};

START_TEST(test_dialog)
{
	struct hop_dialog d = {.mac = dialogs[_i].knows_mac ? xstrdup("old") : NULL,
		.is_greeting = dialogs[_i].is_greeting};
	enum hop_result result = HOP_RESULT_OPEN;

	for (const char *packet = dialogs[_i].packets; *packet; packet++) {
		ck_assert_int_eq(result, HOP_RESULT_OPEN);
		ck_assert(hop_dialog_broadcasts(&d) == (strchr("bB", *packet) != NULL));
		result = hop_dialog_take(&d, strchr("UB", *packet) ? "new" : NULL);
	}
	ck_assert_int_eq(result, dialogs[_i].result);
	ck_assert(result != HOP_RESULT_ANSWERS || str_equal(d.mac, "new"));
	free(d.mac);
}
END_TEST

/* asked has a letter for each link that has asked, one a millisecond from 1 on; a capital one had an answer. */
static const struct {
	const char *asked, *listener;
	uint64_t since_ms;
	bool is_suspect;
	enum hop_result result;
} shares[] = {
	{"", "x", 0, false, HOP_RESULT_OPEN},
	{"A", "x", 1, false, HOP_RESULT_ANSWERS},
	{"A", "x", 2, false, HOP_RESULT_OPEN},
	{"A", "x", 1, true, HOP_RESULT_OPEN},
	{"ab", "x", 1, false, HOP_RESULT_OPEN},
	{"aaa", "x", 1, false, HOP_RESULT_OPEN},
	{"abc", "x", 3, true, HOP_RESULT_SILENT},
	{"abc", "x", 4, false, HOP_RESULT_OPEN},
	{"abcD", "x", 1, false, HOP_RESULT_ANSWERS},
	{"abcDa", "x", 5, false, HOP_RESULT_OPEN},
	{"Wabc", "w", 2, false, HOP_RESULT_OPEN}, /* it had the last answer */
	{"Wabw", "w", 2, false, HOP_RESULT_SILENT},
	{"abca", "x", 4, false, HOP_RESULT_OPEN}, /* the same few links again */
	{"abca", "b", 4, false, HOP_RESULT_SILENT},
};

START_TEST(test_sharing)
{
	const struct hop_listener listener = {
		shares[_i].listener, shares[_i].since_ms, shares[_i].is_suspect, 3};
	struct hop_news news = {};

	for (size_t i = 0; shares[_i].asked[i]; i++) {
		const char letter = shares[_i].asked[i];

		hop_news_add(&news, (char[]){(char)(letter | 0x20), 0},
			letter < 'a' ? "mac" : NULL, i + 1);
	}
	ck_assert_int_eq(hop_news_for(&news, &listener), shares[_i].result);
	hop_news_fini(&news);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("probes");
	TCase *tcase = tcase_create("probes");

	tcase_add_loop_test(tcase, test_no_second_has_more_packets_than_slots, 0, 20);
	tcase_add_test(tcase, test_packets_that_were_not_sent_cost_nothing);
	tcase_add_loop_test(tcase, test_dialog, 0, ARRAY_SIZE(dialogs));
	tcase_add_loop_test(tcase, test_sharing, 0, ARRAY_SIZE(shares));
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
