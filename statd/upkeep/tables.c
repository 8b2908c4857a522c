/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/upkeep/tables.h"

#include "common/base/siphash.h"

#define FOR_EACH_KIND(kind, kinds)                                                             \
	for (enum pod_table_kind kind = 0; kind < POD_TABLE_MAX; kind++)                       \
		if ((kinds) & TABLE_BIT(kind))

static struct sandbox *sandbox_of(const struct statd *s, const struct alloc_row *row)
{
	return row->sandbox_id ? sandbox_find(&s->sandboxes, row->sandbox_id) : NULL;
}

static uint64_t name_of(const struct alloc_row *row, enum pod_table_kind kind)
{
	char member[BOND_NAME_SIZE];
	const char *link = pod_table_link(row, kind, member);

	return (link ? siphash_stable(link, strlen(link)) : 0) + kind;
}

static struct applied_table *find_applied(
	const struct statd *s, const struct alloc_row *row, enum pod_table_kind kind)
{
	const struct sandbox *sandbox = sandbox_of(s, row);
	const uint64_t name = name_of(row, kind);

	for (size_t i = 0; sandbox && i < sandbox->applied.n; i++)
		if (sandbox->applied.v[i].name == name)
			return &sandbox->applied.v[i];
	return NULL;
}

/* Of the tables that are kept, only the filter is known to have existed. */
struct table_states tables_compare(
	const struct statd *s, const struct alloc_row *row, const struct pod_description *d)
{
	const struct sandbox *sandbox = sandbox_of(s, row);
	const bool may_have_any = sandbox && sandbox->may_have_tables && row->link;
	const unsigned of_others = TABLES_OF_LINK & ~tables_concerning(row);
	struct table_states states = {};

	FOR_EACH_KIND (kind, ALL_TABLES) {
		const struct applied_table *applied = find_applied(s, row, kind);
		const bool is_other = d->digests[kind] != (applied ? applied->digest : 0);

		if ((d->tables[kind].is_kept.v && kind != POD_TABLE_FILTER) ||
			(!d->digests[kind] && TABLE_BIT(kind) & of_others))
			continue;
		if (is_other || (applied ? !applied->is_in_force : may_have_any))
			states.lacking |= TABLE_BIT(kind);
		if (is_other && (applied || !may_have_any))
			states.untried |= TABLE_BIT(kind);
		if (is_other && (applied || !may_have_any) && !d->tables[kind].is_kept.v)
			states.outdated |= TABLE_BIT(kind);
	}
	return states;
}

struct table_states tables_of_row(const struct statd *s, const struct alloc_row *row)
{
	cleanup_pod_description struct pod_description d;

	pod_describe(&s->config.spec.pools, &s->tables, row, false, &d);
	return tables_compare(s, row, &d);
}

void tables_send(struct statd *s, const struct alloc_row *row, const struct pod_description *d,
	unsigned kinds)
{
	struct sandbox *sandbox = sandbox_get(&s->sandboxes, row->sandbox_id);

	FOR_EACH_KIND (kind, kinds) {
		const struct applied_table sent = {name_of(row, kind), d->digests[kind], false};
		struct applied_table *applied = find_applied(s, row, kind);

		if (applied)
			*applied = sent;
		else
			LIST_ADD(&sandbox->applied, sent);
	}
}

/* Another claim of the pod may have sent a newer one. */
void table_confirm(
	struct statd *s, const struct alloc_row *row, enum pod_table_kind kind, uint64_t digest)
{
	struct applied_table *applied = find_applied(s, row, kind);

	if (applied && applied->digest == digest)
		applied->is_in_force = true;
}

void tables_forget(struct statd *s, const struct alloc_row *row, unsigned kinds)
{
	FOR_EACH_KIND (kind, kinds) {
		struct applied_table *applied = find_applied(s, row, kind);

		if (applied)
			applied->digest = 0;
	}
}

unsigned tables_in_force(const struct statd *s, const struct alloc_row *row, bool *ret_is_all)
{
	unsigned kinds = 0;

	*ret_is_all = true;
	FOR_EACH_KIND (kind, tables_concerning(row)) {
		const struct applied_table *applied = find_applied(s, row, kind);

		if (applied && applied->is_in_force && applied->digest)
			kinds |= TABLE_BIT(kind);
		*ret_is_all &= !applied || applied->is_in_force;
	}
	return kinds;
}

void tables_list(const struct alloc_row *row, unsigned kinds, struct pod_tables *to)
{
	char member[BOND_NAME_SIZE];

	FOR_EACH_KIND (kind, kinds)
		LIST_ADD(to, (struct pod_table){.kind = {kind, true},
				     .link = xstrdup_opt(pod_table_link(row, kind, member))});
}

void pod_tables_fini(struct pod_tables *list)
{
	LIST_FOR_EACH (struct pod_table, table, list)
		free(table->link);
	free(list->v);
}
