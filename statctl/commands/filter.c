/* SPDX-License-Identifier: Apache-2.0 */
/* Which rows the operands and options of the command line name. */
#include <fnmatch.h>
#include <string.h>

#include "statctl/commands/commands.h"

#define MIN_UID 8 /* characters of a UID as tables show it */

static bool matches(const char *pattern, const char *text)
{
	return !pattern || fnmatch(pattern, text ? text : "", 0) == 0;
}

bool filter_object(
	const char *pattern, const char *namespace, const char *name, const char *uid)
{
	cleanup_free char *full =
		xasprintf("%s/%s", namespace ? namespace : "", name ? name : "");

	if (!pattern || matches(pattern, strchr(pattern, '/') ? full : name))
		return true;
	return uid && (strcmp(uid, pattern) == 0 ||
			      (strlen(pattern) >= MIN_UID && str_has_prefix(uid, pattern)));
}

bool filter_name(const struct request *r, const char *name)
{
	if (!r->operands[0])
		return true;
	for (char *const *operand = r->operands; *operand; operand++)
		if (matches(*operand, name))
			return true;
	return false;
}

static bool has_users(const struct request *r, const struct alloc_row *a)
{
	return filter_object(r->claim, a->claim_namespace, a->claim_name, a->claim_uid) &&
	       filter_object(r->pod, a->claim_namespace, a->pod_name, a->pod_uid);
}

bool filter_device(const struct request *r, const struct device_row *d,
	const struct table_list_result *rows)
{
	if (!filter_name(r, d->name) || !matches(r->pool, d->pool) ||
		!matches(r->manager, d->manager))
		return false;
	for (size_t i = 0; i < rows->allocations.n; i++)
		if (strcmp(rows->allocations.v[i].device_name, d->name) == 0 &&
			has_users(r, &rows->allocations.v[i]))
			return true;
	return !r->pod && !r->claim;
}

bool filter_allocation(const struct request *r, const struct alloc_row *a)
{
	return filter_name(r, a->device_name) && matches(r->pool, a->logical_pool) &&
	       matches(r->manager, a->manager) && has_users(r, a);
}

bool filter_is_set(const struct request *r)
{
	return r->operands[0] || r->pod || r->claim || r->pool || r->manager;
}

/* The devices first: their check needs the allocations. */
void filter_rows(const struct request *r, struct table_list_result *rows)
{
	size_t n = 0;

	LIST_FOR_EACH (struct device_row, d, &rows->devices) {
		if (filter_device(r, d, rows))
			rows->devices.v[n++] = *d;
		else
			rec_fini(&rec_device_row, d);
	}
	rows->devices.n = n;
	n = 0;
	LIST_FOR_EACH (struct alloc_row, a, &rows->allocations) {
		if (filter_allocation(r, a))
			rows->allocations.v[n++] = *a;
		else
			rec_fini(&rec_alloc_row, a);
	}
	rows->allocations.n = n;
}

int filter_check(const struct request *r, const char *what, const struct output_table *table,
	const void *rows, size_t n, struct err *err)
{
	for (char *const *operand = r->operands; *operand; operand++)
		if (!output_table_has(table, rows, n, *operand))
			return err_set(err, ERR_NOT_FOUND, "there is no %s %.64s; 'statctl %ss' lists them",
				what, *operand, what);
	return 0;
}
