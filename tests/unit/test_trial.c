/* SPDX-License-Identifier: Apache-2.0 */
/* The decisions of `statctl test`, and the causes of a silent wire. */
#include "statctl/diagnosis/silence.h"
#include "statctl/proving/test_report.h"
#include "tests/unit/records.h"
#include "tests/unit/unit.h"

/* --- causes ------------------------------------------------------------------------------- */

static const struct {
	struct silence_facts facts;
	const char *causes;
} silences[] = {
	{{.is_router = true}, "gateway mac-filter parent"},
	{{.is_router = false}, "mac-filter parent"},
	{{.is_router = true, .is_outside_subnet = true}, "subnet gateway mac-filter parent"},
	{{.is_router = true, .answers_node = true}, "mac-filter parent"},
	{{.is_router = true, .answers_node = true, .shares_mac = true},
		"address-filter parent"},
	{{.is_router = true, .ignores_node = true}, "gateway parent"},
	{{.is_router = true, .reaches_other_node = true}, "gateway parent"},
	{{.is_router = true, .has_vlan = true}, "vlan gateway mac-filter parent"},
	{{.is_router = true, .answers_node = true, .has_vlan = true, .is_vlan_of_node = true},
		"vlan vlan-bypass gateway mac-filter parent"},
	{{.answers_arp = true}, "address-filter"},
	{{.answers_arp = true, .is_on_bridge = true}, "forward-chain address-filter"},
	{{.is_on_bridge = true, .is_stp_blocked = true, .lacks_uplink = true}, "stp"},
	{{.is_on_bridge = true, .lacks_uplink = true}, "uplink"},
};

START_TEST(causes_fit_the_facts)
{
	const unsigned causes = silence_find_causes(&silences[_i].facts);
	cleanup_strlist struct strlist names = {};
	cleanup_free char *text = NULL;

	for (unsigned i = 0; i < N_SILENCE_CAUSES; i++)
		if (causes & SILENCE_BIT(i))
			strlist_add(&names, silence_cause_name((enum silence_cause)i));
	text = strlist_join(&names, " ");
	ck_assert_str_eq(text, silences[_i].causes);
}
END_TEST

/* --- whether a pod may start -------------------------------------------------------------- */

#define POOL(n_free, settings)                                                                 \
	"{'name': 'lan', 'freeDevices': " #n_free ", 'settings': {" settings "}}"

static const struct {
	const char *pool, *skipped;
	bool takes_last_device, has_one_address, is_unavailable;
} admissions[] = {
	{.pool = POOL(2, "")},
	{.pool = POOL(1, ""), .skipped = "--last-device"},
	{.pool = POOL(1, ""), .takes_last_device = true},
	{.pool = POOL(0, ""), .takes_last_device = true, .skipped = "no free device"},
	{.pool = POOL(1, ""),
		.takes_last_device = true,
		.has_one_address = true,
		.skipped = "two free addresses"},
	{.pool = POOL(2, "'address': '10.0.0.2/24'"),
		.takes_last_device = true,
		.skipped = "fixed address"},
	{.pool = POOL(2, "'limits': [{'namespaces': ['other']}]"), .skipped = "with -n"},
	{.pool = "{'name': 'lan', 'settings': {}, 'whyUnavailable': 'no parent'}",
		.skipped = "no parent",
		.is_unavailable = true},
};

START_TEST(pod_takes_only_what_it_may)
{
	const struct trial_budget budget = {
		.n_free_addresses = admissions[_i].has_one_address ? 1 : 2,
		.takes_last_device = admissions[_i].takes_last_device,
		.namespace = "team"};
	struct pool_status pool;
	struct trial trial;

	rec_of(&rec_pool_status, admissions[_i].pool, &pool);
	trial_init(&trial, "lan", "a", &pool, budget.namespace);
	trial_admit(&trial, &pool, &budget);
	if (admissions[_i].skipped)
		ck_assert(trial.skipped && strstr(trial.skipped, admissions[_i].skipped));
	else
		ck_assert_ptr_null(trial.skipped);
	ck_assert_int_eq(trial.is_unavailable, admissions[_i].is_unavailable);
	trial_fini(&trial);
	rec_fini(&rec_pool_status, &pool);
}
END_TEST

/* --- checks ------------------------------------------------------------------------------- */

#define LINK(hosts)   "{'mtu': 1500, 'addresses': ['10.0.0.2/24'], 'hosts': [" hosts "]}"
#define HOST(fields)  "{'address': '10.0.0.1', " fields "}"
#define ANSWERS       HOST("'answers': true, 'largest': 1500")
#define SILENT        HOST("'answers': false")
#define ONLY_ARP      HOST("'isNeighbor': true, 'refusesUDP': false")
#define FILTERED      HOST("'isFiltered': true")
#define VIEW(fields)  "{'pods': [{'network': 'lan', " fields "}]}"
#define OF_NODE(host) VIEW("'routers': [" host "]")

/* results has a letter for address, router, other node and MTU: + good, ? not checked, ! bad */
static const struct judgment {
	const char *link, *to_peer, *view, *results, *reason, *last_line;
	struct network_traits traits;
} judgments[] = {
	{.link = LINK(ANSWERS),
		.to_peer = LINK(ANSWERS),
		.results = "++++",
		.last_line = "All 4 checks passed. A host outside the cluster answered."},
	{.link = LINK(""),
		.to_peer = LINK(ANSWERS),
		.results = "+?++",
		.last_line =
			"3 checks passed, and 1 could not be made. No host outside the cluster answered."},
	{.link = LINK(""),
		.view = VIEW("'otherSubnet': '10.1.0.0/24'"),
		.results = "+???",
		.reason = "outside the subnet 10.1.0.0/24"},
	{.link = LINK(ANSWERS),
		.view = VIEW("'nodeAddresses': ['10.0.0.1']"),
		.results = "++?+",
		.last_line = "No host outside"},
	{.link = "{}", .results = "?", .last_line = "Not checked: no check could be made."},
	{.link = "{'mtu': 1500, 'carrier': false}", .results = "+!??", .reason = "its cable"},
	{.link = LINK(SILENT),
		.results = "+!??",
		.reason = "hypervisor",
		.last_line = "1 check failed."},
	{.link = LINK(ANSWERS ", " SILENT), .results = "+!??"},
	{.link = LINK(ONLY_ARP ", " ANSWERS), .results = "+??+"},
	{.link = LINK(FILTERED),
		.to_peer = LINK(FILTERED),
		.results = "+???",
		.reason = "egress"},
	{.link = LINK(ONLY_ARP), .results = "+???", .reason = "could not send one"},
	{.link = LINK(ONLY_ARP),
		.view = OF_NODE(SILENT),
		.results = "+???",
		.reason = "not even"},
	{.link = LINK(ONLY_ARP),
		.view = OF_NODE(ANSWERS),
		.traits.is_on_bridge = true,
		.results = "+!??",
		.reason = "FORWARD"},
	{.link = LINK(ONLY_ARP),
		.view = OF_NODE(HOST("'refusesUDP': true")),
		.results = "+!??"},
	{.link = LINK(ONLY_ARP),
		.view = OF_NODE(HOST("'refusesUDP': true")),
		.traits.has_egress = true,
		.results = "+???"},
	{.link = LINK(HOST("'isNeighbor': true, 'refusesUDP': true")),
		.view = OF_NODE(HOST("'refusesUDP': true")),
		.results = "+???"},
	{.link = LINK(ANSWERS),
		.to_peer = LINK(ONLY_ARP),
		.results = "++!?",
		.reason = "no IP packet"},
	{.link = LINK(ANSWERS),
		.to_peer = LINK(ONLY_ARP),
		.traits.has_ingress = true,
		.results = "++??",
		.reason = "ingress"},
	{.link = LINK(ANSWERS),
		.to_peer = LINK(SILENT),
		.traits.has_ingress = true,
		.results = "++!?"},
	{.link = LINK(ANSWERS), .to_peer = "{}", .results = "++??"},
	{.link = LINK(SILENT),
		.to_peer = LINK(ANSWERS),
		.results = "+!++",
		.reason = "reach each other"},
	{.link = LINK(HOST("'answers': true, 'largest': 1400")),
		.results = "++?!",
		.reason = "more than 1400 bytes"},
};

START_TEST(only_an_ip_packet_is_good)
{
	static const char letters[] = {
		[CHECK_NOT_MADE] = '?', [CHECK_GOOD] = '+', [CHECK_BAD] = '!'};
	const struct judgment *j = &judgments[_i];
	const struct trial peer = {
		.pod.node = "b", .traits = j->traits, .link.mtu = {1500, true}};
	struct trial trial = {.network = xstrdup("lan"),
		.pod.node = "a",
		.traits = j->traits,
		.has_answered = true,
		.peer = j->to_peer ? &peer : NULL};
	char results[N_TEST_SUBJECTS + 1] = "";
	cleanup_free char *last_line = NULL;
	struct test_rows rows = {};
	struct node_view view;
	bool has_reason = !j->reason;

	rec_of(&rec_probed_link, j->link, &trial.link);
	rec_of(&rec_probed_link, j->to_peer ? j->to_peer : "{}", &trial.to_peer);
	rec_of(&rec_node_view, j->view ? j->view : "{}", &view);
	trial.view = view.pods.n > 0 ? view.pods.v : NULL;
	trial_judge(&trial, &rows);
	for (size_t i = 0; i < N_TEST_SUBJECTS && rows.v[0].checks[i].summary; i++) {
		const struct check_verdict *verdict = &rows.v[0].checks[i].verdict;

		results[i] = letters[verdict->result.v];
		has_reason =
			has_reason || (verdict->reason && strstr(verdict->reason, j->reason));
	}
	ck_assert_str_eq(results, j->results);
	ck_assert(has_reason);
	ck_assert_int_eq(test_report_result(&rows), strchr(results, '!')   ? CHECK_BAD
						    : strchr(results, '?') ? CHECK_NOT_MADE
									   : CHECK_GOOD);
	last_line = test_report_last_line(&rows, true);
	ck_assert_msg(!j->last_line || strstr(last_line, j->last_line), "%s", last_line);
	test_rows_fini(&rows);
	trial_fini(&trial);
	rec_fini(&rec_node_view, &view);
}
END_TEST

START_TEST(run_without_a_check_is_not_checked)
{
	ck_assert_int_eq(test_report_result(&(struct test_rows){}), CHECK_NOT_MADE);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("trial");
	TCase *tcase = tcase_create("trial");

	tcase_add_loop_test(tcase, causes_fit_the_facts, 0, ARRAY_SIZE(silences));
	tcase_add_loop_test(tcase, pod_takes_only_what_it_may, 0, ARRAY_SIZE(admissions));
	tcase_add_loop_test(tcase, only_an_ip_packet_is_good, 0, ARRAY_SIZE(judgments));
	tcase_add_test(tcase, run_without_a_check_is_not_checked);
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
