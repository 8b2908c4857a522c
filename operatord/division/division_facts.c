/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node is at rest if its NodeConfig and its pods have only addresses of its part, no pod waits,
 * and each of its parts has room and is of a range that is not scarce. The division then does
 * nothing for the node, and takes nothing from it. So the hash has only what is not at rest.
 */
#include "operatord/division/division_facts.h"

#include "operatord/division/stock.h"

struct facts {
	uint64_t hash;
	bool is_restless;
};

static void add_bytes(struct facts *f, const void *bytes, size_t size)
{
	const uint64_t both[] = {f->hash, size > 0 ? hash_bytes_64(bytes, size) : 0};

	f->hash = hash_bytes_64(both, sizeof(both));
}

#define ADD_NUMBERS(f, ...)                                                                    \
	add_bytes(f, (const uint64_t[]){__VA_ARGS__}, sizeof((const uint64_t[]){__VA_ARGS__}))

static void add_set(struct facts *f, const struct ip_set *set)
{
	add_bytes(f, set->v, set->n * sizeof(*set->v));
}

/* Adds what the node's pods and its NodeConfig have of these addresses. */
static void add_use_of(struct facts *f, const struct row *row, const struct ip_set *addresses)
{
	cleanup_ip_set struct ip_set used = ip_set_common(&row->status.in_use, addresses);
	cleanup_ip_set struct ip_set configured = ip_set_common(&row->ranges, addresses);

	add_set(f, &used);
	add_set(f, &configured);
	f->is_restless = true;
}

static void add_outside_part(struct facts *f, const struct world *w, const struct row *row)
{
	cleanup_ip_set struct ip_set used =
		ip_set_common(&row->status.in_use, &w->divided.ranges);
	cleanup_ip_set struct ip_set outside = ip_set_without(&row->ranges, &row->draft.part);

	ip_set_remove(&used, &row->draft.part);
	ip_set_add(&outside, &used);
	ip_set_add(&outside, &row->draft.retired);
	ip_set_add(&outside, &row->holding.retired);
	if (outside.n > 0)
		add_use_of(f, row, &outside);
}

static void add_supplies(struct facts *standing, struct facts *f, const struct row *row)
{
	for (size_t i = 0; row->owner && i < row->variant->supplies.n; i++) {
		const struct supply *supply = row->variant->supplies.v[i];

		if (!draws_from(row, supply)) {
			ADD_NUMBERS(standing, i);
		} else if (!has_room(row, supply)) {
			ADD_NUMBERS(f, i);
			add_use_of(f, row, &supply->ranges);
		}
	}
}

struct division_facts division_facts_of(const struct world *w, const struct row *row)
{
	const struct ip_set *scarce = &w->divided.scarce;
	const struct node_status *s = &row->status;
	const struct holding *h = &row->holding;
	struct facts standing = {}, f = {};

	ADD_NUMBERS(&standing, row->is_node, row->is_down, row->is_stopping, row->is_off,
		row->is_kept, is_emptying(row));
	add_outside_part(&f, w, row);
	add_supplies(&standing, &f, row);
	if (ip_set_count_common(scarce, &row->draft.part) > 0 ||
		(row->variant && ip_set_count_common(scarce, &row->variant->ranges) > 0))
		add_use_of(&f, row, scarce);
	if (s->wants.n > 0 || s->waiting) {
		ADD_NUMBERS(&f, json_hash(s->waiting), row->has_spec);
		add_set(&f, &s->wants);
		add_use_of(&f, row, &w->divided.ranges);
	}
	if (!f.is_restless && !row->is_off)
		return (struct division_facts){standing.hash, f.hash};
	ADD_NUMBERS(&f, row->exists, (uint64_t)row->generation, row->report == REPORT_NONE,
		row->is_silent, row->is_off && (row->write.call || row->write.expected),
		s->reports_in_use, s->is_in_use_current, s->reports_wants, s->in_use.n > 0,
		(uint64_t)h->generation, (uint64_t)h->until_s, h->is_gone);
	add_set(&f, &s->other_hosts);
	add_set(&f, &h->part);
	add_set(&f, &h->retired);
	return (struct division_facts){standing.hash, f.hash};
}
