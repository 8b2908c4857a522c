/* SPDX-License-Identifier: Apache-2.0 */
/* Which CPUs of a container are exclusive, and on which NUMA nodes they are. */
#include <check.h>

#include "nrihookd/cpus.h"
#include "tests/unit/unit.h"

#define GUARANTEED "/kubepods/pod1f"

static const struct {
	const char *cpuset;
	uint64_t shares;
	const char *cgroup_parent, *variables[2];
	const char *nodes;
} rows[] = {
	{"2-3", 2048, GUARANTEED, {}, "0"},
	{"4,68", 2048, "kubepods-pod1f.slice", {}, "1"},
	{"3-4,64", 3072, GUARANTEED, {}, "0 1"},
	/* shared pools */
	{"", 2048, GUARANTEED, {}, ""},
	{"", 0, GUARANTEED, {}, ""},
	{"0-3", 2048, GUARANTEED, {}, ""},
	{"0-1", 1536, GUARANTEED, {}, ""},
	{"0-1", 2048, "/kubepods/burstable/pod1f", {}, ""},
	{"0-1", 2048, "kubepods-besteffort-pod1f.slice", {}, ""},
	/* dra-driver-cpu, before and after its plugin */
	{"", 2, "/kubepods/besteffort/pod1f", {"DRA_CPUSET_1f=5-6"}, "1"},
	{"0,5", 2048, GUARANTEED, {"DRA_CPUSET_1f=0", "DRA_CPUSET_2e=5"}, "0 1"},
	{"", 2, GUARANTEED, {"CPUSET=5", "DRA_CPUSET_1f"}, ""},
	/* CPUs that no node has, and invalid lists */
	{"3,8", 2048, GUARANTEED, {}, ""},
	{"8192", 1024, GUARANTEED, {}, ""},
	{"0-99999999999999999999", 1024, GUARANTEED, {}, ""},
	{"3-2", 0, GUARANTEED, {}, ""},
	{"2-", 1024, GUARANTEED, {}, ""},
	{"2x", 1024, GUARANTEED, {}, ""},
	{"2", 1024, GUARANTEED, {"DRA_CPUSET_1f=1,-1"}, ""},
};

START_TEST(nodes_of_exclusive_cpus)
{
	struct container_cpus c = {.cpuset = rows[_i].cpuset,
		.shares = rows[_i].shares,
		.cgroup_parent = rows[_i].cgroup_parent};
	cleanup_strlist struct strlist found = {};
	cleanup_free char *text = NULL;
	struct strmap nodes = {};

	strmap_put(&nodes, "0", "0-3,64-67\n");
	strmap_put(&nodes, "1", "4-7,68-71\n");
	strmap_put(&nodes, "2", "\n"); /* it has only memory */
	for (size_t i = 0; i < ARRAY_SIZE(rows[_i].variables) && rows[_i].variables[i]; i++)
		cpus_see_variable(&c, rows[_i].variables[i]);
	cpus_find_nodes(&nodes, &c, &found);
	text = strlist_join(&found, " ");
	ck_assert_str_eq(text, rows[_i].nodes);
	strlist_fini(&c.claimed);
	strmap_fini(&nodes);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("cpus");
	TCase *nodes = tcase_create("nodes");

	tcase_add_loop_test(nodes, nodes_of_exclusive_cpus, 0, (int)ARRAY_SIZE(rows));
	suite_add_tcase(suite, nodes);
	return unit_run(suite);
}
