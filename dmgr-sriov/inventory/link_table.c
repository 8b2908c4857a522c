/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/inventory/link_table.h"

#include <string.h>

/* Sorted. */
struct wanted {
	const char **names;
	size_t n;
};

static struct wanted wanted_of(const char *const *names, size_t n)
{
	struct wanted w = {.names = xcalloc(n, sizeof(*w.names))};

	for (size_t i = 0; i < n; i++)
		if (*names[i])
			w.names[w.n++] = names[i];
	qsort(w.names, w.n, sizeof(*w.names), str_compare_p);
	return w;
}

static bool is_wanted(const void *ctx, const struct link_info *link)
{
	const struct wanted *w = ctx;
	const char *name = link->name;

	return bsearch(&name, w->names, w->n, sizeof(*w->names), str_compare_p);
}

static bool is_needed(const void *ctx, const struct link_info *link)
{
	return is_wanted(ctx, link) || link_is_upper(link);
}

/* Removes the links that are not wanted from the list, and returns them. */
static struct link_list take_others(struct link_list *list, const struct wanted *w)
{
	struct link_list others = {};
	size_t n = 0;

	LIST_FOR_EACH (const struct link_info, link, list)
		if (is_wanted(w, link))
			list->v[n++] = *link;
		else
			LIST_ADD(&others, *link);
	list->n = n;
	return others;
}

static int compare_links(const void *a, const void *b)
{
	const struct link_info *la = a, *lb = b;

	return strcmp(la->name, lb->name);
}

int link_table_read(
	struct nl *nl, const char *const *names, size_t n_names, struct link_table *ret, struct err *err)
{
	struct wanted w = wanted_of(names, n_names);
	int rc = 0;

	*ret = (struct link_table){};
	if (w.n)
		rc = nl_link_find_all(nl, is_needed, &w, &ret->links, err);
	ret->uppers = uppers_of(take_others(&ret->links, &w));
	if (ret->links.n)
		qsort(ret->links.v, ret->links.n, sizeof(*ret->links.v), compare_links);
	free(w.names);
	return rc;
}

static int compare_name(const void *name, const void *link)
{
	const struct link_info *l = link;

	return strcmp(name, l->name);
}

const struct link_info *link_table_find(const struct link_table *table, const char *name)
{
	const struct link_list *links = &table->links;

	if (!links->n)
		return NULL;
	return bsearch(name, links->v, links->n, sizeof(*links->v), compare_name);
}

void link_table_fini(struct link_table *table)
{
	link_list_fini(&table->links);
	uppers_fini(&table->uppers);
}
