/* SPDX-License-Identifier: Apache-2.0 */
/* What the names of commands keep, and which entries yield. */
#include <check.h>
#include <string.h>

#include "statd/addresses/remembered.h"
#include "tests/unit/unit.h"

#define SERVICE   "false"
#define TRANSIENT "true"

static struct ip_span everything = {.last = {.high = UINT64_MAX, .low = UINT64_MAX}};
static const struct ip_set all = {.v = &everything, .n = 1};

/* value: the entry's other members, as JSON. */
static void put(
	struct remembered *m, const char *name, const char *transient, const char *value)
{
	cleanup_free char *text = xasprintf(
		"{\"entries\": [{\"name\": \"%s\", \"request\": \"lan\", \"transient\": %s, %s}]}",
		name, transient, value);
	cleanup_remembered struct remembered present = {};
	struct err err = ERR_INIT;

	ck_assert_msg(
		remembered_parse(&present, text, strlen(text), &err) == 0, "%s", err.message);
	remembered_update(m, &present);
}

static void give(
	struct remembered *m, const char *name, const char *transient, const char *address)
{
	cleanup_free char *value = xasprintf("\"address\": \"%s/8\"", address);

	put(m, name, transient, value);
}

static void give_many(struct remembered *m, const char *transient, unsigned n)
{
	for (unsigned i = 0; i < n; i++) {
		cleanup_free char *name = xasprintf("job-%u", i),
				  *address = xasprintf("10.1.%u.%u", i / 256, i % 256);

		give(m, name, transient, address);
	}
}

/* Without a name, the address that yields first. */
static void expect(const struct remembered *m, const char *name, const char *address)
{
	char text[IP_TEXT_SIZE];
	struct ip ip = {};
	const bool is_found = name ? remembered_find_own(m, name, "lan", NULL, &all, &ip)
				   : remembered_find_oldest(m, NULL, &all, &ip);

	ck_assert_pstr_eq(is_found ? ip_format(ip, text) : NULL, address);
}

START_TEST(transient_commands_push_out_no_service)
{
	cleanup_remembered struct remembered m = {};

	give(&m, "web", SERVICE, "10.0.0.1");
	give_many(&m, TRANSIENT, REMEMBERED_MAX);
	give(&m, "ping", TRANSIENT, "10.0.0.1");
	give(&m, "web", TRANSIENT, "10.0.0.2");
	expect(&m, "web", "10.0.0.1");
	expect(&m, "ping", NULL);
	expect(&m, "job-0", NULL);
	expect(&m, "job-2047", "10.1.7.255");
	ck_assert_uint_eq(m.entries.n, REMEMBERED_MAX_TRANSIENT + 1);
}
END_TEST

START_TEST(the_list_is_bounded)
{
	cleanup_remembered struct remembered m = {};

	give(&m, "web", SERVICE, "10.0.0.1");
	give(&m, "ping", TRANSIENT, "10.0.0.2");
	give_many(&m, SERVICE, REMEMBERED_MAX - 1);
	expect(&m, "ping", NULL);
	expect(&m, "web", "10.0.0.1");
	give(&m, "wiki", SERVICE, "10.0.0.3");
	expect(&m, "web", NULL);
	ck_assert_uint_eq(m.entries.n, REMEMBERED_MAX);
}
END_TEST

START_TEST(the_longest_unused_yields)
{
	cleanup_remembered struct remembered m = {};
	cleanup_strlist struct strlist running = {};

	give(&m, "web", SERVICE, "10.0.0.1");
	give(&m, "old", SERVICE, "10.0.0.2");
	expect(&m, NULL, "10.0.0.1");
	strlist_add(&running, "web");
	remembered_set_in_use(&m, &running);
	expect(&m, NULL, "10.0.0.2");
	give(&m, "ping", TRANSIENT, "10.0.0.3");
	expect(&m, NULL, "10.0.0.3");
}
END_TEST

START_TEST(a_name_has_one_place_and_an_address_one_name)
{
	cleanup_remembered struct remembered m = {};

	give(&m, "web", SERVICE, "10.0.0.1");
	put(&m, "web", SERVICE, "\"address\": \"fd00::1/64\"");
	put(&m, "web", SERVICE, "\"device\": \"eth1\"");
	put(&m, "blue", SERVICE, "\"address\": \"10.0.0.1/8\", \"addressSpace\": \"blue\"");
	expect(&m, "web", "10.0.0.1");
	expect(&m, "blue", NULL);
	give(&m, "web", SERVICE, "10.0.0.2");
	ck_assert_uint_eq(m.entries.n, 4);
	give(&m, "wiki", SERVICE, "10.0.0.2");
	expect(&m, "web", "fd00::1");
	ck_assert_uint_lt(remembered_rank_device(&m, "web", "lan", "eth1"),
		remembered_rank_device(&m, "web", "lan", "eth0"));
	ck_assert_uint_gt(remembered_rank_device(&m, "wiki", "lan", "eth1"),
		remembered_rank_device(&m, "wiki", "lan", "eth2"));
}
END_TEST

START_TEST(a_damaged_file_is_refused)
{
	static const char *const texts[] = {"", "{\"entries\": [", "[]",
		"{\"entries\": [{\"name\": \"web\", \"request\": \"lan\"}]}",
		"{\"entries\": [{\"name\": \"web\", \"request\": \"lan\", \"address\": \"x\"}]}"};

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		struct remembered m = {};
		struct err err = ERR_INIT;

		ck_assert_int_eq(remembered_parse(&m, texts[i], strlen(texts[i]), &err), -1);
		ck_assert_ptr_nonnull(strstr(err.message, REMEMBERED_FILE));
		ck_assert_uint_eq(m.entries.n, 0);
	}
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("remembered");
	TCase *tcase = tcase_create("remembered");

	tcase_add_test(tcase, transient_commands_push_out_no_service);
	tcase_add_test(tcase, the_list_is_bounded);
	tcase_add_test(tcase, the_longest_unused_yields);
	tcase_add_test(tcase, a_name_has_one_place_and_an_address_one_name);
	tcase_add_test(tcase, a_damaged_file_is_refused);
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
