/* SPDX-License-Identifier: Apache-2.0 */
/*
 * CEL is not evaluated. A class is of a pool if one of its selectors requires `pool == "NAME"` and has
 * no operator that could undo that. Otherwise its name decides, as for netclaim-run.
 */
#include "statctl/limited_pools.h"

#include <string.h>

#define SPACE " \t\r\n"

/* rec_equal() takes an empty list for an absent one. */
static bool is_same_limit(const struct limit *a, const struct limit *b)
{
	for (size_t i = 0; i < rec_limit.n_fields; i++)
		if (rec_is_given(rec_field_at(&rec_limit, i), a) !=
			rec_is_given(rec_field_at(&rec_limit, i), b))
			return false;
	return rec_equal(&rec_limit, a, b);
}

static bool is_same_pool(const struct pool *a, const struct pool *b)
{
	bool is_same = strcmp(a->name, b->name) == 0 && a->limits.n == b->limits.n;

	for (size_t i = 0; is_same && i < a->limits.n; i++)
		is_same = is_same_limit(&a->limits.v[i], &b->limits.v[i]);
	return is_same;
}

void limited_pools_add(struct limited_pools *all, const struct pool_list *pools)
{
	for (const struct pool *pool = pools->pools.v; pool < pools->pools.v + pools->pools.n;
		pool++) {
		size_t i = 0;

		while (pool->limits.n > 0 && i < all->n && !is_same_pool(&all->v[i].pool, pool))
			i++;
		if (pool->limits.n == 0 || i < all->n)
			continue;
		all->v = xrealloc(all->v, all->n + 1, sizeof(*all->v));
		all->v[all->n] = (struct limited_pool){0};
		rec_copy(&rec_pool, &all->v[all->n++].pool, pool);
	}
}

/* The caller's; NULL: the expression does not say. */
static char *pool_of_expression(const char *expression)
{
	static const char *const spellings[] = {".pool", "[\"pool\"]", "['pool']"};

	if (strstr(expression, "||") || strstr(expression, "!(") || strchr(expression, '?'))
		return NULL;
	for (size_t i = 0; i < ARRAY_SIZE(spellings); i++) {
		for (const char *at = expression; (at = strstr(at, spellings[i]));) {
			at += strlen(spellings[i]);
			at += strspn(at, SPACE);
			if (!str_has_prefix(at, "=="))
				continue;
			at += 2 + strspn(at + 2, SPACE);
			if ((*at == '"' || *at == '\'') && strchr(at + 1, *at))
				return xmemdup0(at + 1, (size_t)(strchr(at + 1, *at) - at - 1));
		}
	}
	return NULL;
}

/* *ret_is_ours: a selector names the driver. */
static char *pool_of_class(const json_t *class, const char *driver, bool *ret_is_ours)
{
	const json_t *selector;
	char *pool = NULL;
	size_t i;

	*ret_is_ours = false;
	json_array_foreach (
		json_object_get(json_object_get(class, "spec"), "selectors"), i, selector) {
		const char *expression = json_string_value(
			json_object_get(json_object_get(selector, "cel"), "expression"));

		if (!expression || !strstr(expression, driver))
			continue;
		*ret_is_ours = true;
		pool = pool ? pool : pool_of_expression(expression);
	}
	return pool;
}

/* Unless the class is in the files and selects otherwise. */
static bool add_by_name(struct limited_pool *to, const char *name, const json_t *selected)
{
	if (json_object_get(selected, name))
		return false;
	strlist_add(&to->classes, name);
	return true;
}

void limited_pools_find_classes(
	struct limited_pools *all, const json_t *classes, const char *driver)
{
	json_t *selected = json_object(), *class; /* class -> pool */
	const char *name;

	json_object_foreach ((json_t *)(uintptr_t)classes, name, class) {
		bool is_ours;
		cleanup_free char *pool = pool_of_class(class, driver, &is_ours);

		if (pool)
			(void)json_object_set_new(selected, name, json_string(pool));
		else if (is_ours && all->n > 0)
			strlist_add(&all->unknown, name);
	}
	for (struct limited_pool *p = all->v; p < all->v + all->n; p++) {
		cleanup_free char *long_name = xasprintf("%s.%s", p->pool.name, driver);

		if (add_by_name(p, p->pool.name, selected))
			strlist_remove(&all->unknown, p->pool.name);
		if (add_by_name(p, long_name, selected))
			strlist_remove(&all->unknown, long_name);
		json_object_foreach (selected, name, class)
			if (str_equal(json_string_value(class), p->pool.name))
				strlist_add(&p->classes, name);
	}
	json_decref(selected);
}

void limited_pools_fini(struct limited_pools *all)
{
	for (size_t i = 0; i < all->n; i++) {
		rec_fini(&rec_pool, &all->v[i].pool);
		strlist_fini(&all->v[i].classes);
	}
	free(all->v);
	strlist_fini(&all->unknown);
}
