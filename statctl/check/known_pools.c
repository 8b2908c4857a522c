/* SPDX-License-Identifier: Apache-2.0 */
/*
 * CEL is not evaluated. A class is of a pool if one of its selectors requires `pool == "NAME"` and has
 * no operator that could undo that. Otherwise its name decides, as for netclaim-run. For the pools of a vfPool,
 * the class's parameter decides.
 */
#include "statctl/check/known_pools.h"

#include <string.h>

#include "common/record/json_member.h"
#include "common/record/spelling.h"
#include "statd/example/example_claim.h"
#include "statd/plan/claim_final.h"

#define SPACE " \t\r\n"

void known_pools_init(struct known_pools *all)
{
	*all = (struct known_pools){
		.index = json_object(), .of_class = json_object(), .missing = json_object()};
}

/* --- their devices ------------------------------------------------------------------------ */

/* The filter shows in the examples. An encoded record does not distinguish an empty list from an absent one. */
static struct known_pool *find_or_add(struct known_pools *all, const struct pool *pool)
{
	cleanup_buf struct buf key = BUF_INIT;
	struct pool rest = *pool;
	const json_t *at;

	rest.filter = NULL;
	rest.attributes = NULL;
	rec_pack(&rec_pool, &rest, &key);
	buf_puts(&key, pool_title(pool).noun);
	for (size_t i = 0; i < pool->limits.n; i++)
		for (size_t k = 0; k < rec_limit.n_fields; k++)
			buf_puts(&key,
				rec_is_given(rec_field_at(&rec_limit, k), &pool->limits.v[i])
					? "1"
					: "0");
	at = json_object_getn(all->index, key.data, key.len);
	if (at)
		return &all->v[json_integer_value(at)];
	(void)json_object_setn_new_nocheck(
		all->index, key.data, key.len, json_integer((json_int_t)all->n));
	LIST_ADD(all, (struct known_pool){.address_pools = json_object()});
	rec_copy(&rec_pool, &all->v[all->n - 1].pool, &rest);
	all->v[all->n - 1].pool.is_network = pool->is_network;
	all->has_limits |= pool->limits.n > 0;
	return &all->v[all->n - 1];
}

static void add_example(
	struct known_pools *all, struct known_pool *to, const struct example *example)
{
	struct examples *list = &to->examples;
	cleanup_buf struct buf key = BUF_INIT;

	buf_printf(
		&key, "%td %s %d", to - all->v, example->manager->name, example->is_unlikely);
	rec_pack(&rec_device, &example->device, &key);
	if (json_object_getn(all->index, key.data, key.len))
		return;
	(void)json_object_setn_new_nocheck(all->index, key.data, key.len, json_null());
	list->v = xrealloc(list->v, list->n + 1, sizeof(*list->v));
	list->v[list->n] = *example;
	rec_copy(&rec_device, &list->v[list->n++].device, &example->device);
}

/* An administrator may have bound a function to vfio-pci. The filter says whether that is expected. */
static void add_with_drivers(struct known_pools *all, struct known_pool *to,
	const struct strlist *drivers, const struct example *example)
{
	struct example bound = *example;
	size_t n_vfio = 0;

	for (size_t i = 0; i < drivers->n; i++)
		n_vfio += spelling_is_same_driver(drivers->v[i], DRIVER_VFIO);
	if (!(example->manager->kinds & KINDS_VFIO) || drivers->n == 0 || n_vfio < drivers->n)
		add_example(all, to, example);
	if (!(example->manager->kinds & KINDS_VFIO) || (drivers->n > 0 && n_vfio == 0))
		return;
	bound.is_unlikely = drivers->n == 0;
	bound.device.kernel_if_name = NULL;
	bound.device.attributes = packed_take(json_pack("{s{ss} s{ss}}", "driver", "string",
		DRIVER_VFIO, "resource.kubernetes.io/pciBusID", "string", "0000:00:00.0"));
	add_example(all, to, &bound);
	free(bound.device.attributes);
}

void known_pools_add(struct known_pools *all, const struct node_config *config)
{
	struct examples examples = {};

	examples_list(config, &examples);
	LIST_FOR_EACH (const struct pool, pool, &config->spec.pools.pools) {
		struct known_pool *known = find_or_add(all, pool);

		LIST_FOR_EACH (const struct address_pool, a, &config->spec.address_pools.pools)
			(void)json_object_set_new(known->address_pools, a->name,
				json_boolean(address_pool_is_foreign(
					&config->spec.pools, pool, a->name)));
		LIST_FOR_EACH (struct example, example, &examples)
			if (pool_match_example(pool, example->manager, &example->device))
				add_with_drivers(all, known, &pool->filter->drivers, example);
	}
	examples_fini(&examples);
}

char *pool_why_empty(const struct node_config *config, const struct examples *examples,
	const struct pool *pool)
{
	if (!pool->filter)
		return NULL;
	for (size_t i = 0; i < examples->n; i++)
		if (pool_match_example(pool, examples->v[i].manager, &examples->v[i].device))
			return NULL;
	for (size_t i = 0; i < pool->filter->device_managers.n; i++) {
		const struct manager_type *manager =
			manager_type_parse(pool->filter->device_managers.v[i]);

		if (!config_section(config, manager))
			return xasprintf(
				"it is for manager %s, and deviceManagerConfigs.%s does not have \"enabled: true\"",
				manager->name, manager->section);
	}
	return xstrdup(
		"its filter matches nothing that deviceManagerConfigs offers: compare the names, and see that enabled and count are set");
}

/* --- a claim without parameters ----------------------------------------------------------- */

char *pool_why_refusing(const struct node_config *config, const struct examples *examples,
	const struct pool *pool)
{
	cleanup_free char *first = NULL;
	struct err err;

	LIST_FOR_EACH (const struct example, example, examples) {
		const struct example_claim claim = {.spec = &config->spec,
			.pool = pool,
			.manager = example->manager,
			.device = &example->device};

		if (!pool->parameters ||
			!pool_match_example(pool, example->manager, &example->device))
			continue;
		if (example_claim_plan(&claim, NULL, &err) == 0)
			return NULL;
		if (!first)
			first = xstrdup(err.message);
	}
	return take_ptr(first);
}

/* --- their classes ------------------------------------------------------------------------ */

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
	char *pool = NULL;

	*ret_is_ours = false;
	JSON_FOR_EACH (selector, json_object_get(json_object_get(class, "spec"), "selectors")) {
		const char *expression = json_string_value(
			json_object_get(json_object_get(selector, "cel"), "expression"));

		if (!expression || !strstr(expression, driver))
			continue;
		*ret_is_ours = true;
		pool = pool ? pool : pool_of_expression(expression);
	}
	return pool;
}

/* The pool with a vfPool that the class names in its parameter pool, or NULL. A selector cannot tell such pools apart. */
static const char *pool_in_vf_pool(
	const struct known_pools *all, const json_t *class, const char *driver)
{
	JSON_FOR_EACH (config, json_at(class, "spec", "config")) {
		const json_t *opaque = json_object_get(config, "opaque");

		for (size_t i = 0; i < all->n && str_equal(text_at(opaque, "driver"), driver);
			i++)
			if (all->v[i].pool.vf_pool &&
				str_equal(all->v[i].pool.name,
					text_at(json_object_get(opaque, "parameters"), "pool")))
				return all->v[i].pool.name;
	}
	return NULL;
}

static void add_class(struct known_pools *all, size_t at, const char *class)
{
	strlist_add(&all->v[at].classes, class);
	(void)json_array_append_new(json_get_or_add(all->of_class, class, json_array),
		json_integer((json_int_t)at));
	(void)json_object_del(all->missing, class);
}

void known_pools_find_classes(
	struct known_pools *all, const json_t *classes, const char *driver)
{
	json_auto_t *selecting = json_object(); /* pool -> [class, ...] */
	json_auto_t *selected = json_object();  /* class -> pool */

	JSON_FOR_EACH_MEMBER (name, class, classes) {
		bool is_ours;
		cleanup_free char *by_selector = pool_of_class(class, driver, &is_ours);
		const char *named = pool_in_vf_pool(all, class, driver),
			   *pool = named ? named : by_selector;

		if (pool) {
			(void)json_object_set_new(selected, name, json_string(pool));
			(void)json_array_append_new(
				json_get_or_add(selecting, pool, json_array),
				json_string(name));
		} else if (is_ours && all->has_limits) {
			strlist_add(&all->unknown, name);
		}
	}
	if (all->n > 0)
		(void)json_object_update(all->missing, selected);
	for (size_t i = 0; i < all->n; i++) {
		cleanup_free char *long_name = xasprintf("%s.%s", all->v[i].pool.name, driver);
		const char *const by_name[] = {all->v[i].pool.name, long_name};

		for (size_t k = 0; k < ARRAY_SIZE(by_name); k++)
			if (!json_object_get(selected, by_name[k])) {
				add_class(all, i, by_name[k]);
				strlist_remove(&all->unknown, by_name[k]);
			}
		JSON_FOR_EACH (class, json_object_get(selecting, all->v[i].pool.name))
			add_class(all, i, json_string_value(class));
	}
}

void known_pools_fini(struct known_pools *all)
{
	for (size_t i = 0; i < all->n; i++) {
		rec_fini(&rec_pool, &all->v[i].pool);
		strlist_fini(&all->v[i].classes);
		examples_fini(&all->v[i].examples);
		json_decref(all->v[i].address_pools);
	}
	free(all->v);
	json_decref(all->index);
	json_decref(all->of_class);
	json_decref(all->missing);
	strlist_fini(&all->unknown);
}
