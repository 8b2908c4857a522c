/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/allocations/given_files.h"

#include "statd/allocations/rows.h"

/* A command of netclaim-run opens the node's own files. */
bool row_give_files(
	const struct statd *s, struct alloc_row *row, const struct file_numbers *files)
{
	if (files->n == 0 || row_is_of_command(s, row))
		return false;
	file_numbers_merge(&row->files, files);
	return file_numbers_have_changed(&row->files) &&
	       problem_set(row, PROBLEM_RESTART_NEEDED, RESTART_NEEDED_TEXT);
}

void row_forget_files(struct alloc_row *row)
{
	file_numbers_fini(&row->files);
	(void)problem_set(row, PROBLEM_RESTART_NEEDED, NULL);
}

static bool may_have_containers(const struct alloc_row *row)
{
	return row->state.v != STATE_DETACHING && row->state.v != STATE_RELEASING;
}

static bool is_listed(
	const struct file_numbers *list, const struct file_number *file, const char *function)
{
	LIST_FOR_EACH (const struct file_number, each, list)
		if (file_number_is_same(each, file) && str_equal(each->function, function))
			return true;
	return false;
}

static char *holder_of(const struct alloc_row *row)
{
	if (row->pod_name && *row->pod_name)
		return xasprintf("pod %s/%s", row->claim_namespace, row->pod_name);
	return xasprintf("the pod of claim %s/%s", row->claim_namespace, row->claim_name);
}

static void add_row(const struct alloc_row *row, struct file_numbers *to)
{
	cleanup_free char *function = device_function(row->prepared);

	LIST_FOR_EACH (const struct file_number, file, &row->files)
		if (!is_listed(to, file, function))
			LIST_ADD(to, (struct file_number){.series = file->series,
					     .number = file->number,
					     .device = xstrdup(row->device_name),
					     .function = xstrdup_opt(function),
					     .holder = holder_of(row)});
}

void given_files_of_others(
	const struct statd *s, const struct alloc_row *row, struct file_numbers *ret)
{
	if (!(manager_type_parse(row->manager)->kinds & KINDS_PCI) && !row_has_rdma(row))
		return;
	FOR_EACH_ALLOC_ROW (other, &s->tables)
		if (other != row && other->files.n > 0 && may_have_containers(other))
			add_row(other, ret);
}
