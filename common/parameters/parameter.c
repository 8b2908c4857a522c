/* SPDX-License-Identifier: Apache-2.0 */
/* Walks over the rows, and what follows from one of their columns: main paths, and the parameters of a scope. */
#include "common/parameters/parameter.h"

#include <assert.h>
#include <string.h>
#include <strings.h>

static_assert(offsetof(struct parameter, phrase) == sizeof(struct rec_field) &&
		      offsetof(struct parameter_part, phrase) == sizeof(struct rec_field),
	"a phrase follows its field");

const char *parameter_phrase(const struct rec_field *field)
{
	return *(const char *const *)(const void *)(field + 1);
}

static const struct parameter *row_at(const struct rec_desc *desc, size_t i)
{
	return (const void *)rec_field_at(desc, i);
}

/* The table of the rows below one; NULL: none. */
static const struct rec_desc *rows_below(const struct parameter *outer)
{
	return outer->field.type == REC_TYPE_SUB ? outer->field.sub : outer->keys;
}

static const struct parameter *find_row(
	const struct rec_desc *desc, const char *name, size_t len)
{
	for (size_t i = 0; desc && i < desc->n_fields; i++) {
		const char *own = row_at(desc, i)->field.name;

		if (strncasecmp(own, name, len) == 0 && !own[len])
			return row_at(desc, i);
	}
	return NULL;
}

const struct parameter *parameter_find(const char *path, const struct parameter **ret_outer)
{
	const size_t len = strcspn(path, ".");

	*ret_outer = find_row(&rec_parameters, path, len);
	if (!*ret_outer || !path[len])
		return *ret_outer;
	return find_row(rows_below(*ret_outer), path + len + 1, strlen(path + len + 1));
}

/* --- the walk ----------------------------------------------------------------------------- */

/* Goes to the next row of the table that rec sets, or to any if rec is NULL. */
static bool next_row(
	const struct rec_desc *desc, const void *rec, size_t *index, struct parameter_at *at)
{
	while (desc && *index < desc->n_fields) {
		const struct parameter *row = row_at(desc, (*index)++);

		if (rec && !rec_is_given(&row->field, rec))
			continue;
		at->row = row;
		at->value = rec ? (const char *)rec + row->field.offset : NULL;
		at->is_empty = rec && !rec_is_set(&row->field, at->value);
		return true;
	}
	return false;
}

/* Returns the second name of the next path below at->outer; NULL: there is none. */
static const char *next_inner(const struct device_config *config, struct parameter_at *at)
{
	const struct parameter *outer = at->outer;
	const void *below = config ? rec_below(&outer->field, config) : NULL;
	const struct strmap *map = below;
	const struct strmap_entry *entry;

	if (config && !below) /* the caller has cleared it */
		return NULL;
	if (!map || outer->field.type != REC_TYPE_STRMAP)
		return next_row(rows_below(outer), below, &at->k, at) ? at->row->field.name
								      : NULL;
	if (at->k >= map->n)
		return NULL;
	entry = &map->v[at->k++];
	at->row = find_row(outer->keys, entry->key, strlen(entry->key));
	at->row = at->row ? at->row : outer;
	at->value = entry->value;
	return entry->key;
}

/* Every check walks the parameters, and snprintf() would be most of a step. */
static void set_path(struct parameter_at *at, const char *inner)
{
	const char *const parts[] = {at->outer->field.name, inner ? "." : NULL, inner};
	size_t len = 0;

	for (size_t i = 0; i < ARRAY_SIZE(parts) && parts[i]; i++) {
		const size_t n = strnlen(parts[i], sizeof(at->path) - 1 - len);

		memcpy(at->path + len, parts[i], n);
		len += n;
	}
	at->path[len] = '\0';
}

bool parameter_next(const struct device_config *config, struct parameter_at *at)
{
	const char *inner = at->outer ? next_inner(config, at) : NULL;

	if (!inner && !next_row(&rec_parameters, config, &at->i, at))
		return false;
	if (!inner) {
		at->outer = at->row;
		at->k = 0;
	}
	at->is_leaf = inner || (at->row->field.type != REC_TYPE_SUB &&
				       at->row->field.type != REC_TYPE_STRMAP);
	set_path(at, inner);
	return true;
}

/* --- main paths --------------------------------------------------------------------------- */

static void add_main(struct strlist *to, const struct parameter *row, const char *path)
{
	const char *const own[2] = {path};
	const char *const *paths = row && row->main[0] ? row->main : own;

	for (size_t i = 0; i < ARRAY_SIZE(own) && paths[i]; i++)
		strlist_add_once(to, paths[i]);
}

void parameter_add_main(struct strlist *to, const char *path)
{
	const struct parameter *outer;

	add_main(to, parameter_find(path, &outer), path);
}

void parameters_list(const struct device_config *config, struct strlist *to)
{
	FOR_EACH_PARAMETER (at, config)
		if (at.is_leaf)
			add_main(to, at.row, at.path);
}

/* --- one parameter ------------------------------------------------------------------------ */

/* A table with only this row. Its size is 0, so that rec_fini() leaves the other members. */
static struct rec_desc table_of_row(const struct parameter *row)
{
	return (struct rec_desc){.rows = row, .n_fields = 1, .row_size = sizeof(*row)};
}

static bool is_in_interface(const struct parameter *outer, const struct parameter *row)
{
	return row && row != outer && outer->field.sub == &rec_interface_options;
}

/* The record that has the rows below outer, or one without a set field. */
static const void *record_below(
	const struct parameter *outer, const struct device_config *config, const void *none)
{
	const void *record =
		*(void *const *)(const void *)((const char *)config + outer->field.offset);

	return record ? record : none;
}

bool parameter_is_equal(
	const struct device_config *a, const struct device_config *b, const char *path)
{
	const struct parameter *outer, *row = parameter_find(path, &outer);
	const struct rec_desc one = table_of_row(row);
	const char *key = strchr(path, '.');
	cleanup_free void *none = NULL;

	if (outer && key && outer->field.type == REC_TYPE_STRMAP)
		return str_equal(strmap_get(rec_below(&outer->field, a), key + 1),
			strmap_get(rec_below(&outer->field, b), key + 1));
	if (!row || row == outer)
		return !row || rec_equal(&one, a, b);
	none = xcalloc(1, outer->field.sub->size);
	return rec_equal(&one, record_below(outer, a, none), record_below(outer, b, none));
}

static void drop_key(struct strmap *map, const char *key)
{
	struct strmap rest = {};

	LIST_FOR_EACH (const struct strmap_entry, entry, map)
		if (strcmp(entry->key, key) != 0)
			strmap_put(&rest, entry->key, entry->value);
	strmap_fini(map);
	*map = rest;
}

void parameter_drop(struct device_config *config, const char *path)
{
	const struct parameter *outer, *row = parameter_find(path, &outer);
	const struct rec_desc one = table_of_row(row);
	void *rec = is_in_interface(outer, row) ? (void *)config->interface : config;
	const char *key = strchr(path, '.');

	if (outer && key && outer->field.type == REC_TYPE_STRMAP) {
		drop_key((void *)((char *)config + outer->field.offset), key + 1);
	} else if (rec && row && (row == outer || rec != config)) {
		rec_fini(&one, rec);
		rec_forget(&row->field, rec);
	}
}

/* --- scopes ------------------------------------------------------------------------------- */

/* Only `interface` has rows of several scopes, so only it is copied. */
struct device_config *parameters_select(
	const struct device_config *config, unsigned scopes, struct bare_config *ret)
{
	*ret = (struct bare_config){*config, *config_interface(config)};
	if (config->interface)
		ret->config.interface = &ret->interface;
	FOR_EACH_PARAMETER (at, &ret->config) {
		assert(at.row == at.outer || at.row->scopes == at.outer->scopes ||
			at.outer->field.sub == &rec_interface_options);
		if (!(at.row->scopes & scopes))
			rec_forget(&at.row->field,
				at.row == at.outer ? (void *)&ret->config : &ret->interface);
	}
	return &ret->config;
}

struct device_config *config_of_member(
	const struct device_config *config, struct bare_config *ret)
{
	return parameters_select(config, SCOPE_PORT | SCOPE_MEMBER | SCOPE_BOND, ret);
}

struct device_config *config_without_addresses(
	const struct device_config *config, struct bare_config *ret)
{
	parameters_select(config, SCOPE_PORT | SCOPE_MEMBER | SCOPE_LINK, ret)->learnt = NULL;
	return &ret->config;
}
