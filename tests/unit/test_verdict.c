/* SPDX-License-Identifier: Apache-2.0 */
/* The status of a node's configuration: what it says, and when it has to be written again. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "statd/addresses/address_wants.h"
#include "statd/config/verdict.h"
#include "tests/unit/unit.h"

#define NOW_MS   INT64_C(1798070400000) /* 2026-12-24T00:00:00Z */
#define LATER_MS (NOW_MS + 60000)

static const char *field(const json_t *status, size_t condition, const char *name)
{
	const json_t *conditions = json_object_get(status, "conditions");

	return json_string_value(json_object_get(json_array_get(conditions, condition), name));
}

static void assert_condition(const json_t *status, size_t at, const char *type, const char *value,
	const char *reason, const char *since)
{
	ck_assert_str_eq(field(status, at, "type"), type);
	ck_assert_str_eq(field(status, at, "status"), value);
	ck_assert_str_eq(field(status, at, "reason"), reason);
	ck_assert_str_eq(field(status, at, "lastTransitionTime"), since);
}

#define NOW   "2026-12-24T00:00:00Z"
#define LATER "2026-12-24T00:01:00Z"

START_TEST(from_refused_to_applied)
{
	struct verdict v = {.generation = 2, .refused = "spec.pools[0].name: no"};
	json_t *refused, *applied, *again;
	char waits[] = "dmgr-dummy is not connected";

	refused = verdict_status(&v, NULL, NOW_MS);
	assert_condition(refused, 0, "Accepted", "False", "Invalid", NOW);
	assert_condition(refused, 1, "Applied", "False", "NotAccepted", NOW);
	ck_assert_str_eq(field(refused, 0, "message"), "spec.pools[0].name: no");
	ck_assert_int_eq(json_integer_value(json_object_get(refused, "observedGeneration")), 2);
	ck_assert_ptr_null(verdict_status(&v, refused, LATER_MS));

	v = (struct verdict){.generation = 3, .reason = VERDICT_DEGRADED, .message = waits};
	applied = verdict_status(&v, refused, LATER_MS);
	assert_condition(applied, 0, "Accepted", "True", "Valid", LATER);
	assert_condition(applied, 1, "Applied", "False", "Degraded", NOW);
	ck_assert_str_eq(field(applied, 1, "message"), waits);

	v = (struct verdict){.generation = 3};
	again = verdict_status(&v, applied, LATER_MS);
	assert_condition(again, 1, "Applied", "True", "Applied", LATER);
	ck_assert_ptr_null(verdict_status(&v, again, NOW_MS));
	v.generation = 4; /* another spec, and the node runs it as well */
	json_decref(refused);
	refused = verdict_status(&v, again, NOW_MS);
	assert_condition(refused, 1, "Applied", "True", "Applied", LATER);
	json_decref(refused);
	json_decref(applied);
	json_decref(again);
}
END_TEST

/* What somebody else has written is replaced, whatever it is. */
START_TEST(odd_status)
{
	static const char *const present[] = {"[]", "{}", "{\"conditions\": 7}",
		"{\"observedGeneration\": 1, \"conditions\": [{\"type\": \"Accepted\", \"status\": \"True\"}, 3]}"};
	const struct verdict v = {.generation = 1};
	json_t *before = json_loads(present[_i], 0, NULL), *status = verdict_status(&v, before, NOW_MS);

	assert_condition(status, 0, "Accepted", "True", "Valid", NOW);
	assert_condition(status, 1, "Applied", "True", "Applied", NOW);
	json_decref(before);
	json_decref(status);
}
END_TEST

START_TEST(long_message)
{
	char text[2 * VERDICT_MAX_MESSAGE + 1] = ""; /* of two bytes each */
	struct verdict v = {.generation = 1, .refused = text};
	const char *message;
	json_t *status;

	for (size_t i = 0; i + 2 < sizeof(text); i += 2)
		memcpy(text + i, "\xc3\xa4", 2);
	status = verdict_status(&v, NULL, NOW_MS);
	message = field(status, 0, "message");
	ck_assert_uint_le(strlen(message), VERDICT_MAX_MESSAGE);
	ck_assert_uint_ge(strlen(message), VERDICT_MAX_MESSAGE - 1);
	ck_assert_str_eq(message + strlen(message) - 5, "\xc3\xa4...");
	ck_assert_ptr_null(strchr(message, '?'));
	json_decref(status);
}
END_TEST

START_TEST(pod_that_waits)
{
	struct verdict v = {.generation = 1, .wanted = json_array()};
	json_t *none = verdict_status(&v, NULL, NOW_MS), *waits, *pruned;

	assert_condition(none, 2, "PodsHaveAddresses", "True", "NoPodWaits", NOW);
	(void)json_array_append_new(v.wanted, json_string("10.0.0.0/24"));
	waits = verdict_status(&v, none, LATER_MS);
	assert_condition(waits, 2, "PodsHaveAddresses", "False", "PodWaits", LATER);
	ck_assert_str_eq(field(waits, 2, "message"), "a pod waits for an address in 10.0.0.0/24");
	ck_assert(verdict_optional_members(waits));
	ck_assert_ptr_null(verdict_status(&v, waits, LATER_MS));
	v.omitted = verdict_optional_members(waits);
	pruned = verdict_status(&v, waits, LATER_MS);
	ck_assert(pruned && !verdict_optional_members(pruned));
	ck_assert_ptr_null(verdict_status(&v, pruned, LATER_MS));
	json_decref(none);
	json_decref(waits);
	json_decref(pruned);
	json_decref(v.wanted);
}
END_TEST

START_TEST(pods_that_fail)
{
	json_auto_t *none = json_array(), *failures = json_pack("[{ss ss} {ss ss}]", "cause", "router-lost", "message", "all fail",
						  "cause", "router-lost", "message", "all fail");
	struct verdict v = {.generation = 1, .failures = none};
	json_auto_t *healthy = verdict_status(&v, NULL, NOW_MS), *failing = NULL, *pruned = NULL, *recovered = NULL;

	ck_assert_ptr_null(find_condition(healthy, "NetworksHealthy"));
	v.failures = failures;
	failing = verdict_status(&v, healthy, LATER_MS);
	assert_condition(failing, 1, "Applied", "True", "Applied", NOW);
	assert_condition(failing, 2, "NetworksHealthy", "False", "RouterLost", LATER);
	ck_assert_str_eq(field(failing, 2, "message"), "all fail");
	ck_assert_ptr_null(find_condition(failing, CONDITION_STALLED));

	v.omitted = verdict_optional_members(failing); /* an older CRD */
	pruned = verdict_status(&v, failing, LATER_MS);
	ck_assert(pruned && !verdict_optional_members(pruned));
	ck_assert_ptr_null(verdict_status(&v, pruned, LATER_MS));

	v = (struct verdict){.generation = 1}; /* statd is starting, or pauses */
	ck_assert_ptr_null(verdict_status(&v, failing, LATER_MS));
	v.failures = none;
	recovered = verdict_status(&v, failing, LATER_MS);
	ck_assert(json_equal(recovered, healthy));
}
END_TEST

START_TEST(wants_end)
{
	char name[] = "lan", other[] = "gone";
	cleanup_free struct rec_ip *subnet = rec_ip_new("10.0.0.0/24");
	struct address_range range = {.subnet = subnet};
	struct address_pool pool = {.name = name, .ranges = {&range, 1}};
	const struct address_pool_list pools = {{&pool, 1}};
	cleanup_strlist struct strlist subnets = {};
	struct address_wants wants = {};
	const uint64_t begun_ms = now_ms();

	strlist_add(&pool.without_part, "fd00::/64");
	address_wants_set(&wants, &(struct address_pool){.name = other}, "ns", "a", false, true);
	address_wants_set(&wants, &pool, "ns", "a", true, true);
	address_wants_set(&wants, &pool, "ns", "b", false, true);
	address_wants_set(&wants, &pool, "ns", "c", false, false); /* its success ends no other claim's want */
	address_wants_expire(&wants, &pools, begun_ms);
	ck_assert_uint_eq(wants.n, 2); /* the first is not configured */

	wants.v[0].asked_ms = wants.v[1].asked_ms = begun_ms - 1;
	wants.has_changed = false;
	address_wants_set(&wants, &pool, "ns", "b", false, true); /* the kubelet tries again */
	ck_assert(!wants.has_changed);
	address_wants_expire(&wants, &pools, begun_ms - 1 + ADDRESS_WANT_MS);
	address_wants_subnets(&wants, &pools, &subnets);
	ck_assert_uint_eq(subnets.n, 1);
	ck_assert_str_eq(subnets.v[0], subnet->text);

	pool.node_local.v = true;
	address_wants_expire(&wants, &pools, begun_ms);
	ck_assert_uint_eq(wants.n, 0);
	address_wants_fini(&wants);
	strlist_fini(&pool.without_part);
}
END_TEST

/* One letter for each report: the node offers the network with the device settings A, B or C, or lacks it
 * with a, b or c; '-' is a statd that is not ready. Then whether a change has taken the network. */
static const struct {
	const char *reports;
	bool is_lost;
} histories[] = {{"a", false}, {"ab", false}, {"Aa", false}, {"Aab", false}, {"Ab", true}, {"Abc", true},
	{"A-b", true}, {"Aba", false}, {"AbBb", false}};

START_TEST(lost_network)
{
	json_auto_t *status = NULL;
	const json_t *network;

	for (const char *at = histories[_i].reports; *at; at++) {
		struct verdict v = {.generation = at - histories[_i].reports, .devices_id = (uint32_t)(*at | ' ')};
		json_auto_t *before = status;

		if (*at != '-')
			v.networks = json_pack("{ss?}", "lan", *at >= 'a' ? "no parent" : NULL);
		status = verdict_status(&v, before, NOW_MS);
		verdict_fini(&v);
	}
	network = json_array_get(json_object_get(find_condition(status, CONDITION_OFFERED), CONDITION_NETWORKS), 0);
	ck_assert_ptr_nonnull(json_object_get(network, "problem"));
	ck_assert_int_eq(json_object_get(network, "offeredWith") != NULL, histories[_i].is_lost);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("verdict");
	TCase *tcase = tcase_create("verdict");

	tcase_add_test(tcase, from_refused_to_applied);
	tcase_add_loop_test(tcase, odd_status, 0, 4);
	tcase_add_test(tcase, long_message);
	tcase_add_test(tcase, pod_that_waits);
	tcase_add_test(tcase, pods_that_fail);
	tcase_add_test(tcase, wants_end);
	tcase_add_loop_test(tcase, lost_network, 0, ARRAY_SIZE(histories));
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
