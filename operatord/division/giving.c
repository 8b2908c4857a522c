/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node begins with a small part, which doubles when three quarters of it are in use. So a range needs no
 * plan of how many nodes and pods there will be. If a node needs addresses and none are free, nodes that
 * have some to spare give up half of these.
 *
 * Pods that wait are served first, all in one round: the other nodes give up as many addresses as these
 * pods need. A node gives up its last unused address only for such a pod, and only if it reports that
 * none of its own pods needs it. So the address does not return, and moves again only after another pod
 * has begun to wait.
 */
#include "operatord/division/giving.h"

#include "common/kube/objects/address_parts.h"
#include "operatord/division/free_spans.h"
#include "operatord/division/stock.h"

#define MAX_FIRST_PART 64

/* One supply, and the nodes that can use it, by next_of_supply. */
struct giving {
	struct division *d;
	struct supply *supply;
	struct row *rows;
	size_t n_rows;
	struct free_spans free;
	struct ip_set given;
	uint64_t n_free;
	uint64_t n_waiting; /* pods that are left without an address */
	size_t n_idle; /* nodes that are left without an unused address, and report no such pod */
	const char *idle_node;
};

static uint64_t sum(uint64_t a, uint64_t b)
{
	return a + b < a ? UINT64_MAX : a + b;
}

/* --- one node ----------------------------------------------------------------------------- */

/* Retires what the node has of the supply beyond n addresses and max_spans(). */
static void trim(struct row *row, const struct supply *supply, uint64_t n)
{
	cleanup_ip_set struct ip_set own = ip_set_common(&row->draft.part, &supply->ranges);
	struct ip_set kept;

	if (own.n <= MAX_SPANS && ip_set_count(&own) <= n)
		return;
	kept = ip_set_take(&own, n, max_spans(row, supply));
	ip_set_fini(&kept);
	retire(row, &own);
}

/* Makes room in a part that has many spans. Pods keep their addresses without a range for them. */
static void retire_full_spans(struct row *row, const struct supply *supply)
{
	cleanup_ip_set struct ip_set own = ip_set_common(&row->draft.part, &supply->ranges);

	for (size_t i = 0; own.n >= MAX_SPANS && i < own.n; i++) {
		const struct ip_set span = {&own.v[i], 1};

		if (ip_set_count_common(&span, &row->status.in_use) == span_size(own.v[i]))
			retire(row, &span);
	}
}

/* A part has more than MAX_SPANS only for addresses that the node must have. */
static size_t spans_left(const struct row *row, const struct supply *supply, bool is_needed)
{
	const size_t n_spans = stock_of(row, supply).n_spans,
		     most = is_needed ? max_spans(row, supply) : MAX_SPANS;

	return most - MIN(n_spans, most);
}

/* Gives the node up to n of its own retired addresses back, unless pods have all of these. */
static void give_back(const struct giving *g, struct row *row, uint64_t n)
{
	cleanup_ip_set struct ip_set own =
		ip_set_common(&row->draft.retired, &g->supply->ranges);
	cleanup_ip_set struct ip_set back = {};
	const bool is_needed =
		g->supply->per_node ||
		(own.n > 0 && stock_of(row, g->supply).n_unused < pods_waiting(row, g->supply));

	if (own.n == 0)
		return;
	ip_set_remove(&own, &g->d->shared);
	ip_set_remove(&own, &g->d->w->reserved);
	if (!is_needed && row->status.reports_wants)
		ip_set_remove(&own, &g->d->awaited);
	back = ip_set_take(&own, n, spans_left(row, g->supply, is_needed));
	if (!g->supply->per_node &&
		ip_set_count_common(&back, &row->status.in_use) == ip_set_count(&back))
		return;
	ip_set_add(&row->draft.part, &back);
	ip_set_remove(&row->draft.retired, &back);
}

static void give(struct giving *g, struct row *row, uint64_t n, size_t n_spans)
{
	cleanup_ip_set struct ip_set more = free_spans_take(&g->free, n, n_spans);

	ip_set_add(&row->draft.part, &more);
	ip_set_append_all(&g->given, &more);
	if (g->n_free < UINT64_MAX)
		g->n_free -= ip_set_count(&more);
}

static void count_short(const struct giving *g, const struct row *row)
{
	if (g->supply->n_short++ == 0)
		g->supply->short_node = row->name;
}

/* --- addressesPerNode --------------------------------------------------------------------- */

/* Makes room in a part for a larger free span. Returns false if there is no larger one. */
static bool retire_smallest_span(struct giving *g, struct row *row)
{
	cleanup_ip_set struct ip_set own = ip_set_common(&row->draft.part, &g->supply->ranges);
	size_t smallest = 0;

	for (size_t i = 1; i < own.n; i++)
		if (span_size(own.v[i]) < span_size(own.v[smallest]))
			smallest = i;
	if (span_size(own.v[smallest]) >= free_spans_largest(&g->free))
		return false;
	retire(row, &(struct ip_set){&own.v[smallest], 1});
	return true;
}

static void give_per_node(struct giving *g, struct row *row)
{
	const uint64_t wanted = g->supply->per_node;
	struct stock stock;

	trim(row, g->supply, wanted);
	stock = stock_of(row, g->supply);
	if (stock.n == wanted)
		return;
	give_back(g, row, wanted - stock.n);
	while (stock_of(row, g->supply).n < wanted && !free_spans_is_empty(&g->free) &&
		(spans_left(row, g->supply, true) > 0 || retire_smallest_span(g, row)))
		give(g, row, wanted - stock_of(row, g->supply).n,
			MIN(spans_left(row, g->supply, true), (size_t)MAX_SPANS));
	if (stock_of(row, g->supply).n < wanted)
		count_short(g, row);
}

/* --- as many as a node needs -------------------------------------------------------------- */

/* How many pods of the node wait beyond its unused addresses. */
static uint64_t count_lacking(const struct row *row, const struct supply *supply)
{
	const uint64_t n = pods_waiting(row, supply);

	return n > 0 ? n - MIN(stock_of(row, supply).n_unused, n) : 0;
}

static void give_to_waiting(struct giving *g, struct row *row)
{
	if (count_lacking(row, g->supply) == 0)
		return;
	trim(row, g->supply, UINT64_MAX);
	retire_full_spans(row, g->supply);
	give_back(g, row, UINT64_MAX);
	give(g, row, count_lacking(row, g->supply), spans_left(row, g->supply, true));
	g->n_waiting += count_lacking(row, g->supply);
}

/* n_needy: this node and the others without an unused address that are still to be served. */
static void give_to_needy(
	struct giving *g, struct row *row, uint64_t first_part, size_t n_needy)
{
	const struct stock stock = stock_of(row, g->supply);

	retire_full_spans(row, g->supply);
	give_back(g, row, UINT64_MAX);
	if (stock_of(row, g->supply).n_unused == 0)
		give(g, row, MIN(MAX(stock.n, first_part), MAX(g->n_free / 2 / n_needy, 1u)),
			spans_left(row, g->supply, false));
}

/* Doubles a part that is nearly full. n_busy: the nodes with pods that wait, which share half of the
 * free addresses among themselves alone. */
static void grow(struct giving *g, struct row *row, size_t n_busy)
{
	const struct stock stock = stock_of(row, g->supply);
	const uint64_t n_waiting = MIN(pods_waiting(row, g->supply), stock.n_unused);

	if (!part_has_room(stock.n, stock.n - stock.n_unused + n_waiting))
		give(g, row,
			MIN(stock.n,
				g->n_free / 2 /
					(n_waiting > 0 && n_busy > 0 ? n_busy : g->n_rows)),
			spans_left(row, g->supply, false));
}

/* A fixed address goes only to a node whose pod waits: an idle node could fail while it has the address. */
static bool waits_for_pod(const struct giving *g)
{
	return g->supply->is_fixed && g->n_rows > 1;
}

static void count_unserved(struct giving *g, const struct row *row)
{
	const uint64_t n_lacking = count_lacking(row, g->supply);
	const bool has_none = !waits_for_pod(g) && stock_of(row, g->supply).n_unused == 0;

	g->n_waiting += n_lacking;
	if (n_lacking > 0 || (has_none && !row->status.reports_wants))
		count_short(g, row);
	else if (has_none && g->n_idle++ == 0)
		g->idle_node = row->name;
}

static void give_as_needed(struct giving *g)
{
	const uint64_t first_part = MAX(MIN(g->n_free / 4 / g->n_rows, MAX_FIRST_PART), 1u);
	size_t n_needy = 0, n_busy = 0;

	for (struct row *row = g->rows; row; row = row->next_of_supply) {
		trim(row, g->supply, UINT64_MAX);
		n_needy += stock_of(row, g->supply).n_unused == 0;
		n_busy += pods_waiting(row, g->supply) > 0;
	}
	for (struct row *row = g->rows; row && n_needy > 0; row = row->next_of_supply)
		if (stock_of(row, g->supply).n_unused == 0)
			give_to_needy(g, row, first_part, n_needy--);
	for (struct row *row = g->rows; row; row = row->next_of_supply)
		grow(g, row, n_busy);
}

/* --- a supply that is exhausted ----------------------------------------------------------- */

/* The node's addresses that will be free as soon as it has reported. */
static uint64_t count_coming(
	const struct division *d, const struct row *row, const struct supply *supply)
{
	cleanup_ip_set struct ip_set unused = unused_of(&row->draft.retired, row, supply);

	if (unused.n == 0 || !row->is_node || row->is_down || !row->status.reports_in_use ||
		(ip_set_equal(&row->draft.retired, &row->holding.retired) &&
			division_time_has_come(d, row->holding.until_s)))
		return 0;
	return ip_set_count(&unused);
}

/* How many unused addresses the node keeps in any case; UINT64_MAX: all. A node that does not
 * report waiting pods could not ask for an address again, so it keeps its last one. */
static uint64_t count_kept(const struct row *row, const struct supply *supply)
{
	uint64_t n_waiting = 0;

	if (!row->owner || row->is_down || !row->status.is_in_use_current)
		return UINT64_MAX;
	FOR_EACH_SUPPLY (own, &row->variant->supplies) {
		if ((!own->per_node && row->status.wants.n == 0) || !draws_from(row, own) ||
			ip_set_count_common(&own->ranges, &supply->ranges) == 0)
			continue;
		if (own->per_node)
			return UINT64_MAX;
		n_waiting += pods_waiting(row, own);
	}
	return MAX(n_waiting, (uint64_t)!row->status.reports_wants);
}

/* How many unused addresses the node has, if it can give up any; otherwise 0. */
static uint64_t count_spare(const struct row *row, const struct supply *supply)
{
	const uint64_t n_unused = stock_of(row, supply).n_unused;

	return n_unused > 0 && n_unused > count_kept(row, supply) ? n_unused : 0;
}

/* The node keeps half of its unused addresses. Those in use are retired, too, or it would have a span for each. */
static void spare_half(struct row *row, const struct supply *supply)
{
	cleanup_ip_set struct ip_set unused = unused_of(&row->draft.part, row, supply);
	cleanup_ip_set struct ip_set own = ip_set_common(&row->draft.part, &supply->ranges);
	const uint64_t least = count_kept(row, supply);
	cleanup_ip_set struct ip_set kept =
		ip_set_take(&unused, MAX(MIN(ip_set_count(&unused) / 2, MAX_FIRST_PART), least),
			least > 1 ? max_spans(row, supply) : MAX_SPANS / 2);

	ip_set_remove(&own, &kept);
	retire(row, &own);
}

/* Takes the last unused address of n nodes: adjacent ones where possible, because a part has few spans. */
static void spare_last(const struct giving *g, uint64_t n)
{
	cleanup_ip_set struct ip_set chosen = {};
	struct ip_set all = {};
	struct free_spans spans;

	FOR_EACH_NODE (row, g->d->w) {
		cleanup_ip_set struct ip_set unused =
			unused_of(&row->draft.part, row, g->supply);

		if (count_spare(row, g->supply) > 0)
			ip_set_append_all(&all, &unused);
	}
	ip_set_sort(&all);
	spans = free_spans_of(all);
	while (ip_set_count(&chosen) < n && !free_spans_is_empty(&spans)) {
		cleanup_ip_set struct ip_set more =
			free_spans_take(&spans, n - ip_set_count(&chosen), MAX_SPANS);

		ip_set_add(&chosen, &more);
	}
	free_spans_fini(&spans);
	FOR_EACH_NODE (row, g->d->w) {
		cleanup_ip_set struct ip_set own = ip_set_common(&row->draft.part, &chosen);

		retire(row, &own);
	}
}

/* The most addresses that any node can spare, and in *ret_coming those that are on their way. */
static uint64_t survey_spare(const struct giving *g, uint64_t *ret_coming)
{
	uint64_t most = 0;

	*ret_coming = 0;
	FOR_EACH_NODE (row, g->d->w) {
		*ret_coming = sum(*ret_coming, count_coming(g->d, row, g->supply));
		most = MAX(most, count_spare(row, g->supply));
	}
	return most;
}

/* Halves the unused addresses of nodes that have more than most / 2, until `wanted` addresses are on their way. */
static void halve_richest(
	const struct giving *g, uint64_t most, uint64_t coming, uint64_t wanted)
{
	for (struct row *row = g->d->w->rows; row && coming < wanted; row = row->hh.next) {
		const uint64_t before = count_coming(g->d, row, g->supply);

		if (count_spare(row, g->supply) <= most / 2)
			continue;
		spare_half(row, g->supply);
		coming = sum(coming - before, count_coming(g->d, row, g->supply));
	}
}

/* Takes from the nodes with most unused addresses, of any ClusterConfig. A last one goes only to a pod that waits. Returns
 * whether any address is on its way, or would be for such a pod. */
static bool ask_for_spare(const struct giving *g)
{
	const uint64_t for_nodes =
		(g->supply->n_short + g->n_idle) * MAX(g->supply->per_node, 1u);
	const uint64_t for_pods = g->n_waiting - MIN(g->n_free, g->n_waiting);
	uint64_t coming, most = survey_spare(g, &coming), wanted = MAX(for_nodes, for_pods);
	const bool has_any = coming > 0 || most > 0;

	for (; most > 1 && coming < wanted; wanted = for_pods) {
		halve_richest(g, most, coming, wanted);
		most = survey_spare(g, &coming);
	}
	if (most == 1 && coming < for_pods)
		spare_last(g, for_pods - coming);
	return has_any;
}

/* --- all supplies ------------------------------------------------------------------------- */

static struct giving giving_begin(struct division *d, struct supply *supply)
{
	const struct ip_set unclaimed = ip_set_without(&supply->ranges, &d->taken);
	struct giving g = {.d = d,
		.supply = supply,
		.n_free = ip_set_count(&unclaimed),
		.free = free_spans_of(unclaimed)};
	struct row **tail = &g.rows;

	FOR_EACH_NODE_OF (row, d->w, supply->piece->unit) {
		if (!draws_from(row, supply))
			continue;
		*tail = row;
		tail = &row->next_of_supply;
		g.n_rows++;
	}
	*tail = NULL;
	supply->n_short = 0;
	return g;
}

static void giving_end(struct giving *g)
{
	ip_set_add(&g->d->taken, &g->given);
	free_spans_fini(&g->free);
	ip_set_fini(&g->given);
}

static void serve_waiting_pods(struct division *d, struct supply *supply)
{
	const struct unit *u = supply->piece->unit;
	struct row *row = node_of_unit(d->w, u, NULL);
	struct giving g;

	while (row && count_lacking(row, supply) == 0)
		row = node_of_unit(d->w, u, row);
	if (!row)
		return;
	g = giving_begin(d, supply);
	for (row = g.rows; row; row = row->next_of_supply)
		give_to_waiting(&g, row);
	if (g.n_waiting > 0)
		ip_set_add(&d->awaited, &supply->ranges);
	giving_end(&g);
}

/* Whether addresses are free only because the part of a node with waiting pods has no room for more spans. */
static bool is_kept_for_pods(const struct giving *g)
{
	for (const struct row *row = g->rows; row && g->n_free > 0; row = row->next_of_supply)
		if (count_lacking(row, g->supply) >= g->n_free)
			return true;
	return false;
}

static bool has_waiting_pods(const struct giving *g)
{
	for (const struct row *row = g->rows; row; row = row->next_of_supply)
		if (pods_waiting(row, g->supply) > 0)
			return true;
	return false;
}

/* The counterpart of waits_for_pod(). */
static void retire_unused_fixed(const struct giving *g)
{
	for (struct row *row = g->rows; row; row = row->next_of_supply)
		if (count_spare(row, g->supply) > 0)
			retire(row, &g->supply->ranges);
}

/* A node on which no pod waits is short only if its next pod would get no address. */
static void serve_supply(struct division *d, struct supply *supply)
{
	struct giving g = giving_begin(d, supply);

	if (waits_for_pod(&g))
		retire_unused_fixed(&g);
	for (struct row *row = g.rows; row && supply->per_node; row = row->next_of_supply)
		give_per_node(&g, row);
	if (!supply->per_node && g.n_rows > 0 && !waits_for_pod(&g) && !is_kept_for_pods(&g))
		give_as_needed(&g);
	for (const struct row *row = g.rows; row && !supply->per_node;
		row = row->next_of_supply)
		count_unserved(&g, row);
	if (supply->n_short + g.n_idle > 0) {
		ip_set_add(&d->w->divided.scarce, &supply->ranges);
		if (!ask_for_spare(&g) && !supply->is_fixed) {
			if (supply->n_short == 0)
				supply->short_node = g.idle_node;
			supply->n_short += g.n_idle;
		}
	}
	supply->is_contended = supply->n_short + g.n_idle > 0 || has_waiting_pods(&g);
	giving_end(&g);
}

void give_addresses(struct division *d)
{
	FOR_EACH_SUPPLY (supply, &d->w->supplies)
		if (supply->is_due)
			serve_waiting_pods(d, supply);
	FOR_EACH_SUPPLY (supply, &d->w->supplies)
		if (supply->is_due)
			serve_supply(d, supply);
}
