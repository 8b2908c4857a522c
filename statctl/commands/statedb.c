/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The command "statedb": the tables in the form of 'cilium-dbg statedb', so that scripts for
 * that output work: the same two tables, keys and columns, one row per line.
 */
#include <string.h>

#include "statctl/commands/commands.h"

static void put_table(const char *name, const struct rec_desc *desc, const void *rows, size_t n, bool last)
{
	printf("  \"%s\": [\n", name);
	for (size_t i = 0; i < n; i++) {
		json_auto_t *tree = rec_encode(desc, (const char *)rows + i * desc->size);

		printf("    ");
		(void)json_dumpf(tree, stdout, JSON_COMPACT);
		printf("%s\n", i + 1 == n ? "" : ",");
	}
	printf("  ]%s\n", last ? "" : ",");
}

int run_statedb(struct statctl *s, const struct request *request, struct err *err)
{
	const struct rec_desc *desc = api_method_info(API_TABLE_LIST)->result;
	struct table_list_result rows = {};
	struct table_list list = {};
	bool all;

	if (table_name_of(request->operands[0], &list.table, err) < 0)
		return RUN_USAGE;
	all = list.table == NULL;
	if (statctl_call(s, API_TABLE_LIST, &list, &rows, err) < 0)
		return -1;
	printf("{\n");
	if (all || strcmp(list.table, TABLE_DEVICES) == 0)
		put_table(TABLE_DEVICES, &rec_device_row_statedb, rows.devices.v, rows.devices.n, !all);
	if (all || strcmp(list.table, TABLE_ALLOCATIONS) == 0)
		put_table(TABLE_ALLOCATIONS, &rec_alloc_row_statedb, rows.allocations.v, rows.allocations.n, true);
	printf("}\n");
	rec_fini(desc, &rows);
	return 0;
}
