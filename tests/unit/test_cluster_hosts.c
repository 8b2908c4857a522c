/* SPDX-License-Identifier: Apache-2.0 */
/* Which addresses the operator passes on for nodesViaEth0, and when. */
#include "operatord/world/cluster_hosts.h"
#include "tests/unit/records.h"
#include "tests/unit/unit.h"

static struct ip_set set_of(const char *spans)
{
	cleanup_free char *text = xstrdup(spans);
	cleanup_strlist struct strlist words = {};

	for (char *rest = text, *word; (word = strsep(&rest, ","));)
		strlist_add(&words, word);
	return ip_set_parse(&words);
}

#define SLICE(addresses) "{'endpoints': [{'addresses': [" addresses "]}]}"

/* room: the routes that the addresses of Services leave; 0: there are no such addresses. */
static const struct {
	const char *nodes, *slice, *wanted;
	size_t room;
	bool is_cut;
} cases[] = {
	{"", "{'endpoints': null}", NULL, 0, false},
	{"10.0.0.2,fd00::2", "{}", "10.0.0.2,fd00::2", 0, false},
	{"10.0.0.2,10.0.0.3", SLICE("'10.0.0.3'"), "10.0.0.2-10.0.0.3", 0, false},
	{"10.0.0.2", SLICE("'10.0.0.9', 'fd00::9', 'api', 7"), "10.0.0.2,10.0.0.9,fd00::9", 0,
		false},
	{"10.0.0.0-10.0.3.255", SLICE("'10.0.1.7'"), "10.0.0.0-10.0.3.255,", 1, false},
	{"10.0.0.1-10.0.0.4", "{}", "10.0.0.1-10.0.0.4,", 3, false},
	{"10.0.0.1-10.0.0.4", "{}", "10.0.0.1-10.0.0.3,", 2, true},
	{"10.0.0.1,10.0.0.3", SLICE("'10.0.0.9'"), "10.0.0.1,10.0.0.9,", 2, true},
	{"10.0.0.1", SLICE("'10.0.0.7', '10.0.0.9'"), "10.0.0.7,", 1, true},
};

START_TEST(passed_addresses)
{
	cleanup_ip_set struct ip_set nodes = set_of(cases[_i].nodes), services = {};
	json_auto_t *slice = tree_of(cases[_i].slice);
	struct cluster_hosts h = {};
	struct ip ip;

	ck_assert(ip_parse("172.16.0.0", &ip));
	while (cases[_i].room && services.n < MAX_SERVICE_SPANS - cases[_i].room) {
		ip_set_append(&services, (struct ip_span){ip, ip});
		ip = ip_after(ip, 2);
	}
	cluster_hosts_read_slice(&h, slice);
	(void)cluster_hosts_update(&h, &nodes, 1, 0);
	cluster_hosts_annotate(&h, &services);
	if (cases[_i].room) {
		ck_assert_ptr_nonnull(strstr(h.with_services, "172.16.0.0,"));
		*strstr(h.with_services, "172.16.0.0,") = '\0';
	}
	ck_assert_pstr_eq(h.with_services, cases[_i].wanted);
	ck_assert_int_eq(h.problem != NULL, cases[_i].is_cut);
	cluster_hosts_fini(&h);
}
END_TEST

START_TEST(changes_of_many_nodes_are_collected)
{
	static const struct {
		uint64_t now, next;
		const char *nodes, *wanted;
	} steps[] = {
		{1000, UINT64_MAX, "10.0.0.1", "10.0.0.1"},
		{2000, 51000, "10.0.0.1-10.0.0.2", "10.0.0.1"},
		{50999, 51000, "10.0.0.2-10.0.0.3", "10.0.0.1"},
		{51000, UINT64_MAX, "10.0.0.2-10.0.0.3", "10.0.0.2-10.0.0.3"},
		{200000, UINT64_MAX, "10.0.0.2-10.0.0.3", "10.0.0.2-10.0.0.3"},
		{200001, UINT64_MAX, "10.0.0.3", "10.0.0.3"},
	};
	struct cluster_hosts h = {};

	for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
		cleanup_ip_set struct ip_set nodes = set_of(steps[i].nodes);

		ck_assert_uint_eq(
			cluster_hosts_update(&h, &nodes, 1000, steps[i].now), steps[i].next);
		cluster_hosts_annotate(&h, &(struct ip_set){});
		ck_assert_str_eq(h.with_services, steps[i].wanted);
	}
	cluster_hosts_fini(&h);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("hosts of the cluster");
	TCase *tc = tcase_create("tables");

	tcase_add_loop_test(tc, passed_addresses, 0, ARRAY_SIZE(cases));
	tcase_add_test(tc, changes_of_many_nodes_are_collected);
	suite_add_tcase(suite, tc);
	return unit_run(suite);
}
