/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the table of methods with which both ends of every socket are compiled. */
#include "statctl/commands/methods.h"

#include "common/base/util.h"
#include "common/wire/api.h"
#include "statctl/output/table.h"

#define NUMBER_CELL(function, member)                                                          \
	static void function(const void *row, struct buf *out)                                 \
	{                                                                                      \
		const struct api_method_info *m = row;                                         \
                                                                                               \
		buf_printf(out, "%u", m->member);                                              \
	}
NUMBER_CELL(cell_fds_in, request_fds)
NUMBER_CELL(cell_fds_out, result_fds)

/* A notification has none. */
static void cell_deadline(const void *row, struct buf *out)
{
	const struct api_method_info *m = row;

	if (m->result)
		buf_printf(out, "%u", m->deadline_ms);
}

static void show(void)
{
	static const struct output_column columns[] = {
		{.heading = "METHOD", COLUMN_TEXT(struct api_method_info, name)},
		{.heading = "FROM", COLUMN_TEXT(struct api_method_info, from)},
		{.heading = "TO", COLUMN_TEXT(struct api_method_info, to)},
		{.heading = "DEADLINE-MS", .text = cell_deadline, .number = true},
		{.heading = "FDS-IN", .text = cell_fds_in, .number = true, .spare = 1},
		{.heading = "FDS-OUT", .text = cell_fds_out, .number = true, .spare = 1},
		{.heading = "WHAT", COLUMN_TEXT(struct api_method_info, doc), .is_prose = true},
	};
	const struct output_table table = {
		columns, ARRAY_SIZE(columns), sizeof(struct api_method_info), NULL};

	output_table_print(&table, api_method_info((enum api_method)0), API_METHOD_MAX, OUTPUT_TABLE);
}

/* The fields of a record with their documentation; null if there is no record. */
static json_t *encode_record(const struct rec_desc *desc)
{
	json_t *fields = desc ? json_object() : json_null();

	for (size_t i = 0; desc && i < desc->n_fields; i++)
		(void)json_object_set_new(
			fields, rec_field_at(desc, i)->name, json_string(rec_field_at(desc, i)->doc));
	return fields;
}

static json_t *encode_methods(void)
{
	json_t *methods = json_object();

	for (int i = 0; i < API_METHOD_MAX; i++) {
		const struct api_method_info *m = api_method_info((enum api_method)i);

		(void)json_object_set_new(methods, m->name,
			json_pack("{ss ss sI sI sI ss so so}", "from", m->from, "to", m->to,
				"deadlineMs", (json_int_t)m->deadline_ms, "requestFds",
				(json_int_t)m->request_fds, "resultFds",
				(json_int_t)m->result_fds, "what", m->doc, "params",
				encode_record(m->request), "result", encode_record(m->result)));
	}
	return methods;
}

int methods_show(enum output_format format)
{
	if (format == OUTPUT_JSON || format == OUTPUT_YAML)
		output_tree(format, encode_methods());
	else
		show();
	return EXIT_SUCCESS;
}
