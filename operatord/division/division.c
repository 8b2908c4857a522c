/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each decision begins with a copy of the ledger and changes that: first it takes from the nodes what they
 * are not to have, then giving.c gives them what they need. Deciding twice gives the same result, so
 * the ledger is written only when an input changes.
 *
 * A decision takes time for every node. It is therefore made only if something has changed that it reads:
 * the configurations, the ledger, the time, or the division_facts_of() a node that an event has touched.
 * If only the needs of some nodes have changed, it takes only from these nodes, and gives only within the
 * scope of scope.h. The result is that of a whole division.
 *
 * The addresses of Nodes, Services and Multus's pods are in no part. They are not in the ledger either: each decision reads them anew.
 * The same holds for the ranges that any network or address pool reserves for StatefulSets.
 */
#include "operatord/division/division.h"

#include <utlist.h>

#include "common/record/address_range.h"
#include "common/record/json_member.h"
#include "operatord/division/division_facts.h"
#include "operatord/division/giving.h"
#include "operatord/division/scope.h"
#include "operatord/division/stock.h"
#include "operatord/division/usage.h"

/* The API server ends a request after this time. Until then a write of a former leader may still put
 * addresses into a NodeConfig, and the report of a deleted node may be on its way. */
#define SETTLE_S 60

/* A draft has times that count from its decision, so one that waits for the ledger is made again. */
#define DRAFT_S    5
/* Addresses in use outside a node's own that are kept from the others. A compromised node could name all. */
#define MAX_STRAYS 256

static int compare_spans(const void *a, const void *b)
{
	const struct ip_span *x = a, *y = b;

	return ip_compare(x->first, y->first);
}

/* Sorts a set whose spans were appended. Returns the addresses that were in several of them. */
static struct ip_set sort_and_find_overlaps(struct ip_set *spans)
{
	struct ip_set overlaps = {};
	struct ip reach = {};

	if (spans->n > 1)
		qsort(spans->v, spans->n, sizeof(*spans->v), compare_spans);
	for (size_t i = 0; i < spans->n; i++) {
		const struct ip_span span = spans->v[i];
		const bool goes_further = i == 0 || ip_compare(span.last, reach) > 0;

		if (i > 0 && ip_compare(span.first, reach) <= 0)
			ip_set_append(&overlaps,
				(struct ip_span){span.first, goes_further ? reach : span.last});
		if (goes_further)
			reach = span.last;
	}
	ip_set_sort(spans);
	ip_set_sort(&overlaps);
	return overlaps;
}

/* --- taking ------------------------------------------------------------------------------- */

static struct ip_set unknown_of(const struct row *row, const struct ip_set *addresses)
{
	struct ip_set unknown = ip_set_without(addresses, &row->draft.part);

	ip_set_remove(&unknown, &row->draft.retired);
	return unknown;
}

static void append_in_scope(
	const struct division *d, struct ip_set *to, const struct ip_set *addresses)
{
	cleanup_ip_set struct ip_set common =
		d->is_whole ? (struct ip_set){} : ip_set_common(addresses, &d->scope);

	ip_set_append_all(to, d->is_whole ? addresses : &common);
}

static void collect_taken(struct division *d)
{
	ip_set_fini(&d->taken);
	FOR_EACH_NODE (row, d->w) {
		append_in_scope(d, &d->taken, &row->draft.part);
		append_in_scope(d, &d->taken, &row->draft.retired);
	}
	ip_set_sort(&d->taken);
}

static bool has_unknown_ranges(const struct row *row)
{
	cleanup_ip_set struct ip_set unknown = ip_set_without(&row->ranges, &row->holding.part);

	ip_set_remove(&unknown, &row->holding.retired);
	return unknown.n > 0;
}

/* A node keeps ranges that the ledger does not have: the ledger was lost or restored from a backup, or its
 * NodeConfig was made by hand. If the ledger gives any of them to another node they are retired, so that
 * the other node loses them. Ranges that several NodeConfigs have, as Cilium's operator makes them, are nobody's. */
static void adopt_ranges(struct division *d)
{
	cleanup_ip_set struct ip_set all = {}, contested = {};

	FOR_EACH_NODE (row, d->w)
		d->w->divided.has_adopted |= has_unknown_ranges(row);
	if (!d->w->divided.has_adopted)
		return;
	FOR_EACH_NODE (row, d->w)
		ip_set_append_all(&all, &row->ranges);
	contested = sort_and_find_overlaps(&all);
	ip_set_add(&d->w->divided.scarce, &contested);
	collect_taken(d);
	FOR_EACH_NODE (row, d->w) {
		cleanup_ip_set struct ip_set unknown = unknown_of(row, &row->ranges);

		if (ip_set_count_common(&unknown, &contested) == 0)
			ip_set_add(holding_is_empty(&row->draft) &&
						   ip_set_count_common(&unknown, &d->taken) == 0
					   ? &row->draft.part
					   : &row->draft.retired,
				&unknown);
	}
}

static void retire_unwanted(struct row *row)
{
	static const struct ip_set none;
	cleanup_ip_set struct ip_set unwanted =
		ip_set_without(&row->draft.part, row->owner ? &row->variant->ranges : &none);

	if (!row->is_kept)
		retire(row, &unwanted);
}

/* In a graceful shutdown the kubelet first sets Ready to False, then ends the pods, and netclaim's pod last. The whole part
 * is retired then, so an address is free as soon as the node reports that its pod has ended. The same holds for a node that is
 * drained: once it is deleted, it can confirm nothing. A node that only stops answering keeps its part. */
static void retire_if_stopping(struct row *row)
{
	cleanup_ip_set struct ip_set part = {};

	if (!(row->is_stopping || is_emptying(row)) || !row->owner ||
		!row->status.reports_wants)
		return;
	ip_set_add(&part, &row->draft.part);
	FOR_EACH_SUPPLY (supply, &row->variant->supplies)
		if (supply->per_node)
			ip_set_remove(&part, &supply->ranges);
	retire(row, &part);
}

/* Pods keep their addresses when their pool gets another address space. So what a node has in the old
 * space is its own in the new one, too, until it runs the new spec and reports. */
static void retire_in_new_space(struct row *row)
{
	cleanup_ip_set struct ip_set held = {};
	json_auto_t *spec = NULL;

	if (!row->owner || !row->exists || !(row->has_spaces || row->variant->has_spaces) ||
		row->has_spec)
		return;
	spec = json_loads(row->text, JSON_ALLOW_NUL, NULL);
	ip_set_add(&held, &row->draft.part);
	ip_set_add(&held, &row->draft.retired);
	FOR_EACH_SUPPLY (supply, &row->variant->supplies) {
		const json_t *pool = json_find_by(
			json_object_get(spec, "addressPools"), "name", supply->pool);
		cleanup_ip_set struct ip_set ranges = {}, old = {}, moved = {}, unknown = {};

		if (!pool || address_space_of_pool(pool) == supply->space)
			continue;
		ranges = ip_set_in_space(&supply->ranges, address_space_of_pool(pool));
		old = ip_set_common(&held, &ranges);
		moved = ip_set_in_space(&old, supply->space);
		unknown = unknown_of(row, &moved);
		retire(row, &unknown);
	}
}

/* A pod reaches Nodes and Services through its cluster, so no address space has their addresses. The address
 * space of a pod of Multus is unknown. */
static void collect_reserved(struct world *w)
{
	cleanup_ip_set struct ip_set hosts = {};

	ip_set_append_all(&hosts, services_addresses(&w->services));
	multus_pods_add_addresses(&w->multus_pods, &hosts);
	FOR_EACH_NODE (row, w)
		ip_set_append_all(&hosts, &row->node_addresses);
	ip_set_sort(&hosts);
	ip_set_fini(&w->reserved);
	ip_set_add(&w->reserved, &w->of_stateful_sets);
	FOR_EACH_SUPPLY (supply, &w->supplies) {
		cleanup_ip_set struct ip_set ranges = ip_set_in_space(&supply->configured, 0);
		cleanup_ip_set struct ip_set found = ip_set_common(&ranges, &hosts);

		if (found.n > 0)
			ip_set_add_in_space(&w->reserved, &found, supply->space);
	}
}

static void retire_reserved(const struct division *d, struct row *row)
{
	cleanup_ip_set struct ip_set found = ip_set_common(&row->draft.part, &d->w->reserved);

	retire(row, &found);
}

/* How much of the node's limit MAX_STRAYS is used up. A stray address counts until it is released, because a node could
 * name others in each report. The exception is an address that no pod uses, but that is still among the ranges in the
 * node's NodeConfig: it cannot be released before the operator has removed it there, so the node is not to blame. */
static uint64_t count_kept_strays(const struct row *row)
{
	cleanup_ip_set struct ip_set kept = ip_set_common(&row->strays, &row->holding.retired);
	cleanup_ip_set struct ip_set unused = ip_set_without(&row->ranges, &row->status.in_use);

	ip_set_remove(&kept, &unused);
	return ip_set_count_common(&kept, &row->draft.retired);
}

/* Pods that began before the division have addresses from anywhere in the range. */
static void retire_strays(const struct division *d, struct row *row)
{
	cleanup_ip_set struct ip_set unknown = unknown_of(row, &row->status.in_use);
	cleanup_ip_set struct ip_set strays = ip_set_common(&unknown, &d->w->divided.ranges);
	const uint64_t n_kept = strays.n ? count_kept_strays(row) : 0;

	ip_set_fini(&row->draft_strays);
	row->draft_strays =
		ip_set_take(&strays, MAX_STRAYS - MIN(n_kept, MAX_STRAYS), MAX_STRAYS);
	retire(row, &row->draft_strays);
}

/* Only what the ledger has as retired: its generation and time are not yet those of the rest. */
static void release(struct division *d, struct row *row)
{
	const struct holding *h = &row->holding;
	cleanup_ip_set struct ip_set unused = {};

	if (row->is_off && !row->exists && !row->write.call && row->write.expected == 0) {
		holding_fini(&row->draft);
		return;
	}
	if (h->retired.n == 0 || h->is_gone == row->is_node)
		return;
	if (h->is_gone ? row->exists || !division_time_has_come(d, h->until_s)
		       : !row->status.is_in_use_current ||
				 (row->generation <= h->generation &&
					 !division_time_has_come(d, h->until_s)))
		return;
	unused = ip_set_without(&h->retired, &row->status.in_use);
	ip_set_remove(&unused, &row->ranges);
	ip_set_remove(&row->draft.retired, &unused);
}

/* An address that a pod of another node may have leaves a node's part. */
static void retire_contested(struct division *d)
{
	cleanup_ip_set struct ip_set retired = {};

	FOR_EACH_NODE (row, d->w)
		append_in_scope(d, &retired, &row->draft.retired);
	d->shared = sort_and_find_overlaps(&retired);
	FOR_EACH_NODE (row, d->w) {
		cleanup_ip_set struct ip_set contested =
			ip_set_common(&row->draft.part, &retired);

		retire(row, &contested);
		ip_set_add(&d->shared, &contested);
	}
}

/* --- one division ------------------------------------------------------------------------- */

static void count_addresses(const struct division *d)
{
	cleanup_ip_set struct ip_set retired = {};

	FOR_EACH_NODE (row, d->w)
		append_in_scope(d, &retired, &row->draft.retired);
	ip_set_sort(&retired);
	FOR_EACH_SUPPLY (supply, &d->w->supplies) {
		cleanup_ip_set struct ip_set unclaimed = {};

		if (!supply->is_due)
			continue;
		unclaimed = ip_set_without(&supply->ranges, &d->taken);
		supply->n_free = ip_set_count(&unclaimed);
		supply->n_retired = ip_set_count_common(&supply->ranges, &retired);
	}
}

/* A machine may go on without its Node, and so may its pods. One that netclaim never ran on has none with addresses. */
static bool may_have_pods(const struct row *row)
{
	if (row->status.is_in_use_current)
		return row->status.in_use.n > 0;
	return !row->exists || row->report != REPORT_NONE;
}

static void set_times(const struct division *d, struct row *row)
{
	struct holding *draft = &row->draft;
	cleanup_ip_set struct ip_set more =
		ip_set_without(&draft->retired, &row->holding.retired);

	if (more.n == 0 && draft->is_gone != row->is_node)
		return;
	draft->is_gone = !row->is_node;
	draft->generation = row->exists ? row->generation : 0;
	draft->until_s =
		d->now_s +
		(draft->is_gone && may_have_pods(row) ? d->hold_s : MIN(d->hold_s, SETTLE_S));
}

static void take_from(struct division *d, struct row *row)
{
	release(d, row);
	retire_unwanted(row);
	retire_if_stopping(row);
	retire_strays(d, row);
	retire_in_new_space(row);
	retire_reserved(d, row);
	if (d->is_whole)
		return;
	scope_add_draft(&d->scope, row);
	scope_mark_needs(row);
}

static void divide(struct division *d)
{
	if (d->is_whole) {
		adopt_ranges(d);
		collect_reserved(d->w);
	}
	FOR_EACH_NODE (row, d->w)
		if (row->is_due)
			take_from(d, row);
	if (!d->is_whole)
		scope_close(&d->scope, d->w);
	retire_contested(d);
	collect_taken(d);
	ip_set_add(&d->taken, &d->w->reserved);
	give_addresses(d);
	count_addresses(d);
	FOR_EACH_NODE (row, d->w)
		set_times(d, row);
}

/* Whether more has changed than the needs of some nodes. adopt_ranges() compares all nodes and networks. */
static bool needs_whole_division(const struct world *w)
{
	if (!w->divided.is_current || w->divided.has_adopted)
		return true;
	FOR_EACH_NODE (row, w)
		if (row->is_due && has_unknown_ranges(row))
			return true;
	return false;
}

static void forget_last_division(struct world *w)
{
	struct divided *last = &w->divided;

	ip_set_fini(&last->ranges);
	*last = (struct divided){.is_current = true, .next_s = INT64_MAX};
	FOR_EACH_CONFIG (c, &w->owners)
		c->rows = NULL;
	FOR_EACH_SUPPLY (supply, &w->supplies)
		ip_set_append_all(&last->ranges, &supply->configured);
	ip_set_sort(&last->ranges);
	ip_set_remove(&last->ranges, &w->of_stateful_sets);
	FOR_EACH_NODE (row, w)
		if (row->owner)
			LL_PREPEND2(row->owner->rows, row, next_of_owner);
}

/* A draft that the ledger does not have yet is made anew, and so is all that may depend on it. */
static void reset_drafts(struct division *d)
{
	FOR_EACH_SUPPLY (supply, &d->w->supplies) {
		supply->is_due = d->is_whole || supply->is_contended;
		supply->n_short = 0;
	}
	FOR_EACH_NODE (row, d->w) {
		if (row->has_draft && !d->is_whole)
			scope_add_draft(&d->scope, row);
		row->is_due |= d->is_whole || row->has_draft;
		if (row->is_due)
			holding_copy(&row->draft, &row->holding);
	}
}

/* The facts of every node depend on the scarce ranges. */
static void record_results(struct world *w, bool has_scarce_changed)
{
	FOR_EACH_NODE (row, w) {
		row->has_draft = !holding_equal(&row->draft, &row->holding);
		if (row->is_due || row->has_draft || has_scarce_changed)
			row->facts = division_facts_of(w, row);
		row->is_due = false;
	}
	w->divided.has_due_rows = w->ledger.is_full = false;
	world_ledger_find_due(w);
}

static void compare_facts(struct world *w, struct row *row)
{
	const struct division_facts facts = division_facts_of(w, row);

	w->divided.is_current &= facts.standing == row->facts.standing;
	row->is_due |= facts.needs != row->facts.needs;
	w->divided.has_due_rows |= row->is_due;
}

bool division_is_current(struct world *w, int64_t now_s)
{
	struct divided *last = &w->divided;

	if (w->replan || w->has_new_specs || w->services.is_outdated ||
		w->multus_pods.has_changed || now_s >= last->next_s ||
		(w->ledger.is_due && now_s >= last->at_s + DRAFT_S))
		last->is_current = false;
	for (struct row *row; (row = world_next_touched(w));)
		if (last->is_current)
			compare_facts(w, row);
	return last->is_current && !last->has_due_rows;
}

int64_t division_decide(struct world *w, int64_t hold_s, int64_t now_s)
{
	struct division d = {.w = w, .hold_s = hold_s, .now_s = now_s};
	cleanup_ip_set struct ip_set scarce_before = {};

	if (division_is_current(w, now_s))
		return w->divided.next_s;
	w->n_changes++;
	scarce_before = w->divided.scarce;
	w->divided.scarce = (struct ip_set){};
	d.is_whole = needs_whole_division(w);
	if (d.is_whole)
		forget_last_division(w);
	w->divided.at_s = now_s;
	reset_drafts(&d);
	if (w->ledger.is_usable)
		divide(&d);
	usage_explain_shortages(w);
	record_results(w, !ip_set_equal(&scarce_before, &w->divided.scarce));
	ip_set_fini(&d.scope);
	ip_set_fini(&d.taken);
	ip_set_fini(&d.shared);
	ip_set_fini(&d.awaited);
	return w->divided.next_s;
}
