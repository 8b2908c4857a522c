/* SPDX-License-Identifier: Apache-2.0 */
/* Rows of earlier records in the states that tests/compat/stored lacks. */
#include "statd/store/migrate.h"
#include "tests/unit/unit.h"

#define LEASE     "its address has no DHCP lease: refused"
#define IN_POD    "'SandboxID': 's1', 'ReadySince': 1"
#define ATTACHED  IN_POD ", 'State': 'attached'"
#define PREFERRED "'interface': {'defaultRoute': 'Preferred', 'addresses': ['10.0.0.5/24']}"

static const struct old_row {
	int version;
	const char *members;
	const char *result; /* the state, the problems, and the facts */
} old_rows[] = {
	{1, "'Unfinished': true", "preparing"},
	{1, "'Unfinished': true, 'Problem': 'it is being given back'", "releasing"},
	{1, "'Unfinished': true, 'ReadySince': 1, 'Problem': 'stuck'",
		"releasing failed=stuck"},
	{1, "'SandboxID': 'dhcp.1', 'ReadySince': 1", "releasing"},
	{1, "'ReadySince': 1", "prepared"},
	{1, "'HasLeft': true", "prepared"},
	{1, "'SandboxID': ''", "held"},
	{1, IN_POD ", 'Problem': 'it is being attached'", "attaching"},
	{1, IN_POD ", 'Problem': 'no route'", "attaching failed=no route"},
	{1, IN_POD ", 'Problem': 'its manager cannot restore it: gone'",
		"attached not-restored=its manager cannot restore it: gone"},
	{2, ATTACHED ", 'NotClean': 'busy'", "attached not-clean=busy"},
	{2, ATTACHED ", 'Note': 'slow'", "attached incomplete=slow"},
	{2, ATTACHED ", 'Note': '" LEASE "'", "attached no-lease=" LEASE},
	{2, ATTACHED ", 'Note': 'slow; " LEASE "'",
		"attached no-lease=" LEASE " incomplete=slow"},
	{2, ATTACHED ", 'Note': 'BPF programs of the host were detached: 7'", "attached"},
	{2, ATTACHED ", 'Note': 'its ipvlan mode is l3s'", "attached"},
	{5,
		ATTACHED
		", 'Routers': {'problem': {'kind': 'router-lost', 'message': 'dead', 'since': 7}}",
		"attached router-lost=dead@7"},
	{5, ATTACHED ", 'Config': {" PREFERRED "}", "attached without-default old-routes"},
	{5, ATTACHED ", 'Routers': {}, 'Config': {" PREFERRED "}", "attached without-default"},
	{5,
		ATTACHED ", 'Routers': {}, 'Config': {" PREFERRED
			 ", 'learnt': {'awaitsGateway': true}}",
		"attached"},
	{5,
		ATTACHED ", 'Routers': {}, 'Config': {" PREFERRED
			 ", 'routes': [{'destination': '0.0.0.0/0', 'gateway': '10.0.0.1'}]}",
		"attached"},
	{5, ATTACHED ", 'Answers': {'revision': 1}, 'Config': {" PREFERRED "}",
		"attached without-default"},
	{5, "'State': 'prepared', 'Config': {" PREFERRED "}", "prepared without-default"},
	{5, "'State': 'held', 'Config': {" PREFERRED "}", "held"},
};

static char *describe(const struct alloc_row *row)
{
	struct buf text = BUF_INIT;

	buf_puts(&text, allocation_state_names[row->state.v]);
	LIST_FOR_EACH (const struct problem, problem, &row->problems) {
		buf_printf(&text, " %s=%s", problem_names[problem->kind.v], problem->message);
		if (problem->since_ms.set)
			buf_printf(&text, "@%d", (int)problem->since_ms.v);
	}
	buf_puts(&text, learnt_of(row->config)->without_default[0].v ? " without-default" : "");
	buf_puts(&text, row->has_old_routes.v ? " old-routes" : "");
	return buf_take(&text);
}

START_TEST(old_row_is_converted)
{
	cleanup_free char *text =
		xasprintf("{'devices': [{'DeviceName': 'd', 'Manager': 'dummy', %s}]}",
			old_rows[_i].members);
	struct alloc_row row = {};
	struct claim_record record = {
		.version = {old_rows[_i].version, true}, .devices = {&row, 1}};
	cleanup_free char *result = NULL;
	json_auto_t *tree = NULL;
	struct err err;

	for (char *at = text; *at; at++)
		*at = *at == '\'' ? '"' : *at;
	tree = json_loads(text, 0, NULL);
	ck_assert_msg(
		rec_decode(&rec_alloc_row, json_array_get(json_object_get(tree, "devices"), 0),
			REC_LENIENT, "", NULL, &row, &err) == 0,
		"%s", err.message);
	record_migrate(tree, &record);
	result = describe(&row);
	ck_assert_str_eq(result, old_rows[_i].result);
	rec_fini(&rec_alloc_row, &row);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("migrate");
	TCase *rows = tcase_create("rows");

	tcase_add_loop_test(rows, old_row_is_converted, 0, ARRAY_SIZE(old_rows));
	suite_add_tcase(suite, rows);
	return unit_run(suite);
}
