/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/division/scope.h"

#include "operatord/division/stock.h"

static void add_difference(struct ip_set *scope, const struct ip_set *a, const struct ip_set *b)
{
	cleanup_ip_set struct ip_set only_a = ip_set_without(a, b),
				     only_b = ip_set_without(b, a);

	ip_set_append_all(scope, &only_a);
	ip_set_append_all(scope, &only_b);
}

void scope_add_draft(struct ip_set *scope, const struct row *row)
{
	add_difference(scope, &row->draft.part, &row->holding.part);
	add_difference(scope, &row->draft.retired, &row->holding.retired);
}

void scope_mark_needs(const struct row *row)
{
	for (size_t i = 0; row->owner && i < row->variant->supplies.n; i++) {
		struct supply *supply = row->variant->supplies.v[i];

		if (!supply->is_due && draws_from(row, supply))
			supply->is_due =
				!has_room(row, supply) || pods_waiting(row, supply) > 0;
	}
}

/* Appends the ranges that the scope lacks to *more. Returns whether another supply has become due. */
static bool mark_supplies(
	const struct supplies *all, const struct ip_set *scope, struct ip_set *more)
{
	bool has_marked = false;

	FOR_EACH_SUPPLY (supply, all) {
		const struct supply *other = other_family(supply);
		cleanup_ip_set struct ip_set lacking = {};

		if (!supply->is_due && !(other && other->is_due) &&
			ip_set_count_common(scope, &supply->ranges) == 0)
			continue;
		has_marked |= !supply->is_due;
		supply->is_due = true;
		lacking = ip_set_without(&supply->ranges, scope);
		ip_set_append_all(more, &lacking);
	}
	return has_marked;
}

void scope_close(struct ip_set *scope, const struct world *w)
{
	ip_set_sort(scope);
	for (bool has_grown = true; has_grown;) {
		cleanup_ip_set struct ip_set more = {};

		has_grown = mark_supplies(&w->supplies, scope, &more);
		has_grown |= more.n > 0;
		ip_set_add(scope, &more);
	}
}
