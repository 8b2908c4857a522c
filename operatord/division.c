/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each decision begins with a copy of the ledger and changes that: first it takes from the nodes what they
 * are not to have, then it gives them what they need. A decision on its own result changes nothing, so the
 * ledger is written only after news.
 *
 * A node begins with a small part, which doubles when three quarters of it are in use. So a range needs no
 * plan of how many nodes and pods there will be. If a node needs addresses and none are free, nodes that
 * have some to spare give up half of these.
 *
 * A node gives up its last unused address only for a pod that waits on another node, and only if it reports
 * that none of its own pods waits. Nodes whose pods wait are served first, so the address does not return.
 * It moves again only after another pod has begun to wait.
 *
 * The addresses of Nodes and Services are in no part. They are not in the ledger either: each decision reads them anew.
 * The same holds for the ranges that any ClusterConfig reserves for StatefulSets.
 */
#include "operatord/division.h"

#include <utlist.h>

#include "common/record/json_member.h"
#include "operatord/free_spans.h"
#include "operatord/usage.h"

/* The API server ends a request after this time. Until then a write of a former leader may still put
 * addresses into a NodeConfig, and the report of a deleted node may be on its way. */
#define SETTLE_S 60

#define MAX_FIRST_PART  64
#define MAX_SPANS       8 /* of a node in a supply: release 0.2.0 accepts 16 ranges in a pool */
/* The same if addressesPerNode cannot be met otherwise. Later releases accept 64 ranges, for both families. */
#define MAX_FIXED_SPANS 24
/* Addresses in use outside a node's own that are kept from the others. A compromised node could name all. */
#define MAX_STRAYS      256

struct division {
	struct world *w;
	int64_t hold_s, now_s, next_s;
	struct ip_set divided; /* the ranges of all ClusterConfigs */
	struct ip_set taken;   /* by any node: in its part, retired, or as its own address */
	struct ip_set shared;  /* retired by several nodes */
	struct ip_set awaited; /* the ranges in which a pod waits, and gets no address yet */
};

#define FOR_EACH_NODE(row, w) for (struct row *row = (w)->rows; row; row = row->hh.next)

static uint64_t sum(uint64_t a, uint64_t b)
{
	return a + b < a ? UINT64_MAX : a + b;
}

/* What a has and b has not. */
static struct ip_set without(const struct ip_set *a, const struct ip_set *b)
{
	struct ip_set rest = {0};

	ip_set_add(&rest, a);
	ip_set_remove(&rest, b);
	return rest;
}

static int compare_spans(const void *a, const void *b)
{
	const struct ip_span *x = a, *y = b;

	return ip_compare(x->first, y->first);
}

/* Sorts a set whose spans were appended. Returns the addresses that were in several of them. */
static struct ip_set sort_and_find_overlaps(struct ip_set *spans)
{
	struct ip_set overlaps = {0};
	struct ip reach = {0};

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

static void retire(struct row *row, const struct ip_set *addresses)
{
	ip_set_add(&row->draft.retired, addresses);
	ip_set_remove(&row->draft.part, addresses);
}

static struct ip_set unknown_of(const struct row *row, const struct ip_set *addresses)
{
	struct ip_set unknown = without(addresses, &row->draft.part);

	ip_set_remove(&unknown, &row->draft.retired);
	return unknown;
}

static void collect_taken(struct division *d)
{
	ip_set_fini(&d->taken);
	FOR_EACH_NODE (row, d->w) {
		ip_set_append_all(&d->taken, &row->draft.part);
		ip_set_append_all(&d->taken, &row->draft.retired);
	}
	ip_set_sort(&d->taken);
}

static bool has_unknown_ranges(const struct world *w)
{
	FOR_EACH_NODE (row, w) {
		cleanup_ip_set struct ip_set unknown = unknown_of(row, &row->ranges);

		if (unknown.n > 0)
			return true;
	}
	return false;
}

/* A node keeps ranges that the ledger does not have: the ledger was lost or restored from a backup, or its
 * NodeConfig was made by hand. If the ledger gives any of them to another node they are retired, so that
 * the other node loses them. Ranges that several NodeConfigs have, as release 0.2.0 made them, are nobody's. */
static void adopt_ranges(struct division *d)
{
	cleanup_ip_set struct ip_set all = {0}, contested = {0};

	if (!has_unknown_ranges(d->w))
		return;
	FOR_EACH_NODE (row, d->w)
		ip_set_append_all(&all, &row->ranges);
	contested = sort_and_find_overlaps(&all);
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
		without(&row->draft.part, row->owner ? &row->variant->ranges : &none);

	if (!row->is_kept)
		retire(row, &unwanted);
}

static void retire_reserved(struct division *d)
{
	ip_set_fini(&d->w->reserved);
	ip_set_append_all(&d->w->reserved, services_addresses(&d->w->services));
	FOR_EACH_NODE (row, d->w) {
		cleanup_ip_set struct ip_set own =
			ip_set_common(&row->node_addresses, &d->divided);

		ip_set_append_all(&d->w->reserved, &own);
	}
	for (const struct config *c = d->w->configs; c; c = c->hh.next)
		ip_set_append_all(&d->w->reserved, &c->spec.reserved);
	ip_set_sort(&d->w->reserved);
	FOR_EACH_NODE (row, d->w) {
		cleanup_ip_set struct ip_set found =
			ip_set_common(&row->draft.part, &d->w->reserved);

		retire(row, &found);
	}
}

/* Pods that began before the division have addresses from anywhere in the range. */
static void retire_strays(const struct division *d, struct row *row)
{
	cleanup_ip_set struct ip_set unknown = unknown_of(row, &row->status.in_use);
	cleanup_ip_set struct ip_set strays = ip_set_common(&unknown, &d->divided), kept = {0};
	const uint64_t n_kept =
		strays.n ? ip_set_count_common(&row->draft.retired, &row->status.in_use) : 0;

	kept = ip_set_take(&strays, MAX_STRAYS - MIN(n_kept, MAX_STRAYS), MAX_STRAYS);
	retire(row, &kept);
}

static bool has_come(struct division *d, int64_t at_s)
{
	if (at_s > d->now_s)
		d->next_s = MIN(d->next_s, at_s);
	return at_s <= d->now_s;
}

/* Only what the ledger has as retired: its generation and time are not yet those of the rest. */
static void release(struct division *d, struct row *row)
{
	const struct holding *h = &row->holding;
	cleanup_ip_set struct ip_set unused = {0};

	if (row->is_off && !row->exists && !row->write.call && row->write.expected == 0) {
		holding_fini(&row->draft);
		return;
	}
	if (h->retired.n == 0 || h->is_gone == row->is_node)
		return;
	if (h->is_gone ? row->exists || !has_come(d, h->until_s)
		       : !row->status.is_in_use_current ||
				 (row->generation <= h->generation && !has_come(d, h->until_s)))
		return;
	unused = without(&h->retired, &row->status.in_use);
	ip_set_remove(&unused, &row->ranges);
	ip_set_remove(&row->draft.retired, &unused);
}

/* An address that a pod of another node may have leaves a node's part. */
static void retire_contested(struct division *d)
{
	cleanup_ip_set struct ip_set retired = {0};

	FOR_EACH_NODE (row, d->w)
		ip_set_append_all(&retired, &row->draft.retired);
	d->shared = sort_and_find_overlaps(&retired);
	FOR_EACH_NODE (row, d->w) {
		cleanup_ip_set struct ip_set contested =
			ip_set_common(&row->draft.part, &retired);

		retire(row, &contested);
		ip_set_add(&d->shared, &contested);
	}
}

/* --- giving ------------------------------------------------------------------------------- */

/* One supply, and the nodes that can use it, by next_of_supply. */
struct giving {
	struct division *d;
	struct supply *supply;
	struct row *rows;
	size_t n_rows;
	struct free_spans free;
	struct ip_set given;
	uint64_t n_free;
	/* Nodes that are left without an unused address: those with a pod that waits, and those that
	 * report that they have none. */
	size_t n_waiting, n_idle;
	const char *idle_node;
};

/* A node's part of a supply. */
struct stock {
	uint64_t n, n_unused;
	size_t n_spans;
};

static struct stock stock_of(const struct row *row, const struct supply *supply)
{
	cleanup_ip_set struct ip_set own = ip_set_common(&row->draft.part, &supply->ranges);
	struct stock stock = {.n = ip_set_count(&own), .n_spans = own.n};

	ip_set_remove(&own, &row->status.in_use);
	stock.n_unused = ip_set_count(&own);
	return stock;
}

/* The supply of the other family in the same pool, or NULL. That of IPv4 comes first. */
static const struct supply *other_family(
	const struct node_spec *spec, const struct supply *supply)
{
	const size_t at = (size_t)(supply - spec->supplies),
		     other = supply->is_v6 ? at - 1 : at + 1;

	return other < spec->n_supplies && spec->supplies[other].pool == supply->pool
		       ? &spec->supplies[other]
		       : NULL;
}

/* Whether a pod of the node waits for a pool that the node's new spec does not have. */
static bool waits_for_unknown_pool(const struct row *row)
{
	const json_t *pools = json_object_get(row->variant->tree, "addressPools");

	JSON_FOR_EACH_MEMBER (name, count, row->status.waiting)
		if (!json_find_by(pools, "name", name))
			return true;
	return false;
}

/* Whether a pod of the node waits for an address of this supply of its owner. A pod needs both families.
 * It waits for IPv6 only when its node has an address of IPv4, so that two nodes cannot block each other
 * with one address each. */
static bool pod_waits(const struct row *row, const struct supply *supply)
{
	const struct supply *other;

	if (row->status.wants.n == 0 || row->is_down || supply->per_node ||
		!variant_has_supply(row->variant, supply))
		return false;
	/* Pools can share a subnet. In an older spec the pool may have another name. */
	if (row->status.waiting && !json_object_get(row->status.waiting, supply->pool) &&
		(row->has_spec || supply->is_fixed || !waits_for_unknown_pool(row)))
		return false;
	other = other_family(&row->owner->spec, supply);
	if (other && supply->is_v6 && stock_of(row, other).n_unused == 0)
		return false;
	return ip_set_count_common(&row->status.wants, &supply->ranges) > 0 ||
	       (other && ip_set_count_common(&row->status.wants, &other->ranges) > 0);
}

/* Whether the node reports that it cannot offer the supply's network. A waiting pod may be of another
 * network that uses the same addresses. */
static bool lacks_network(const struct row *row, const struct supply *supply)
{
	return supply->entry &&
	       json_is_string(json_object_get(row->status.networks, supply->pool)) &&
	       !json_object_get(row->status.waiting, supply->pool);
}

/* A node that reports its addresses in use is newer than release 0.2.0. While it does not report, it keeps
 * the number of spans that it has. */
static size_t max_spans(const struct row *row, const struct supply *supply)
{
	cleanup_ip_set struct ip_set held = {0};

	if (!supply->per_node)
		return MAX_SPANS;
	if (row->status.reports_in_use)
		return MAX_FIXED_SPANS;
	held = ip_set_common(&row->holding.part, &supply->ranges);
	return MIN(MAX(held.n, (size_t)MAX_SPANS), (size_t)MAX_FIXED_SPANS);
}

/* Retires what the node has of the supply beyond n addresses and max_spans(). */
static void trim(struct row *row, const struct supply *supply, uint64_t n)
{
	cleanup_ip_set struct ip_set own = ip_set_common(&row->draft.part, &supply->ranges);
	const size_t most = max_spans(row, supply);
	struct ip_set kept;

	if (own.n <= most && ip_set_count(&own) <= n)
		return;
	kept = ip_set_take(&own, n, most);
	ip_set_fini(&kept);
	retire(row, &own);
}

static size_t spans_left(const struct row *row, const struct supply *supply)
{
	const size_t n_spans = stock_of(row, supply).n_spans, most = max_spans(row, supply);

	return most - MIN(n_spans, most);
}

/* Gives the node up to n of its own retired addresses back, unless pods have all of these. */
static void give_back(const struct giving *g, struct row *row, uint64_t n)
{
	cleanup_ip_set struct ip_set own =
		ip_set_common(&row->draft.retired, &g->supply->ranges);
	cleanup_ip_set struct ip_set back = {0};

	ip_set_remove(&own, &g->d->shared);
	ip_set_remove(&own, &g->d->w->reserved);
	if (!g->supply->per_node && row->status.reports_wants && !pod_waits(row, g->supply))
		ip_set_remove(&own, &g->d->awaited);
	back = ip_set_take(&own, n, spans_left(row, g->supply));
	if (!g->supply->per_node &&
		ip_set_count_common(&back, &row->status.in_use) == ip_set_count(&back))
		return;
	ip_set_add(&row->draft.part, &back);
	ip_set_remove(&row->draft.retired, &back);
}

static void give(struct giving *g, struct row *row, uint64_t n)
{
	cleanup_ip_set struct ip_set more = free_spans_take(
		&g->free, n, MIN(spans_left(row, g->supply), (size_t)MAX_SPANS));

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
		(spans_left(row, g->supply) > 0 || retire_smallest_span(g, row)))
		give(g, row, wanted - stock_of(row, g->supply).n);
	if (stock_of(row, g->supply).n < wanted)
		count_short(g, row);
}

/* n_needy: this node and the others without an unused address that are still to be served. */
static void give_to_needy(
	struct giving *g, struct row *row, uint64_t first_part, size_t n_needy)
{
	const struct stock stock = stock_of(row, g->supply);

	if (stock.n_spans >= MAX_SPANS) /* its pods keep these without a range for them */
		trim(row, g->supply, 0);
	give_back(g, row, UINT64_MAX);
	if (stock_of(row, g->supply).n_unused == 0)
		give(g, row, MIN(MAX(stock.n, first_part), MAX(g->n_free / 2 / n_needy, 1u)));
}

static void count_unserved(struct giving *g, const struct row *row)
{
	const bool waits = pod_waits(row, g->supply);

	g->n_waiting += waits;
	if (waits || !row->status.reports_wants)
		count_short(g, row);
	else if (g->n_idle++ == 0)
		g->idle_node = row->name;
}

/* Serves the nodes without an unused address: all, or those with a pod that waits. */
static void give_to_all_needy(struct giving *g, bool only_waiting)
{
	const uint64_t first_part = MAX(MIN(g->n_free / 4 / g->n_rows, MAX_FIRST_PART), 1u);
	size_t n_needy = 0;

	for (struct row *row = g->rows; row; row = row->next_of_supply) {
		trim(row, g->supply, UINT64_MAX);
		n_needy += stock_of(row, g->supply).n_unused == 0;
	}
	for (struct row *row = g->rows; row && n_needy > 0; row = row->next_of_supply) {
		if ((only_waiting && !pod_waits(row, g->supply)) ||
			stock_of(row, g->supply).n_unused > 0)
			continue;
		give_to_needy(g, row, first_part, n_needy--);
		if (stock_of(row, g->supply).n_unused == 0)
			count_unserved(g, row);
	}
}

static void give_as_needed(struct giving *g)
{
	give_to_all_needy(g, false);
	for (struct row *row = g->rows; row; row = row->next_of_supply) {
		const struct stock stock = stock_of(row, g->supply);

		if (stock.n_unused <= stock.n / 4)
			give(g, row, MIN(stock.n, g->n_free / 2 / g->n_rows));
	}
}

/* --- a supply that is exhausted ----------------------------------------------------------- */

static struct ip_set unused_of(
	const struct ip_set *addresses, const struct row *row, const struct supply *supply)
{
	struct ip_set unused = ip_set_common(addresses, &supply->ranges);

	ip_set_remove(&unused, &row->status.in_use);
	return unused;
}

/* The node's addresses that will be free as soon as it has reported. */
static uint64_t count_coming(
	struct division *d, const struct row *row, const struct supply *supply)
{
	cleanup_ip_set struct ip_set unused = unused_of(&row->draft.retired, row, supply);

	if (unused.n == 0 || !row->is_node || row->is_down || !row->status.reports_in_use ||
		(ip_set_equal(&row->draft.retired, &row->holding.retired) &&
			has_come(d, row->holding.until_s)))
		return 0;
	return ip_set_count(&unused);
}

/* How many unused addresses the node has, if it can give up any; otherwise 0. A node that does not
 * report waiting pods could not ask for an address again, so it keeps its last one. */
static uint64_t count_spare(const struct row *row, const struct supply *supply)
{
	bool keeps_last = !row->status.reports_wants;
	uint64_t n_unused;

	if (!row->owner || row->is_down || !row->status.is_in_use_current)
		return 0;
	for (size_t i = 0; i < row->owner->spec.n_supplies; i++) {
		const struct supply *own = &row->owner->spec.supplies[i];

		if ((!own->per_node && !pod_waits(row, own)) ||
			!variant_has_supply(row->variant, own) || lacks_network(row, own) ||
			ip_set_count_common(&own->ranges, &supply->ranges) == 0)
			continue;
		if (own->per_node)
			return 0;
		keeps_last = true;
	}
	n_unused = stock_of(row, supply).n_unused;
	return n_unused == 1 && keeps_last ? 0 : n_unused;
}

/* The node keeps half of its unused addresses. Those in use are retired, too, or it would have a span for each. */
static void spare(struct row *row, const struct supply *supply)
{
	cleanup_ip_set struct ip_set unused = unused_of(&row->draft.part, row, supply);
	cleanup_ip_set struct ip_set own = ip_set_common(&row->draft.part, &supply->ranges);
	cleanup_ip_set struct ip_set kept = ip_set_take(
		&unused, MIN(ip_set_count(&unused) / 2, MAX_FIRST_PART), MAX_SPANS / 2);

	ip_set_remove(&own, &kept);
	retire(row, &own);
}

static void spare_last(struct row *row, const struct supply *supply)
{
	cleanup_ip_set struct ip_set unused = unused_of(&row->draft.part, row, supply);

	retire(row, &unused);
}

/* From the nodes of any ClusterConfig that have most; last addresses only for pods that wait. Returns
 * whether any address is on its way, or would be for such a pod. */
static bool ask_for_spare(const struct giving *g)
{
	uint64_t wanted = (g->supply->n_short + g->n_idle) * MAX(g->supply->per_node, 1u);
	uint64_t coming = 0, most = 0;

	FOR_EACH_NODE (row, g->d->w) {
		const uint64_t n_spare = count_spare(row, g->supply);

		coming = sum(coming, count_coming(g->d, row, g->supply));
		most = MAX(most, n_spare);
	}
	if (most == 1)
		wanted = g->n_waiting;
	for (struct row *row = g->d->w->rows; row && coming < wanted; row = row->hh.next)
		if (count_spare(row, g->supply) > most / 2) {
			(most == 1 ? spare_last : spare)(row, g->supply);
			coming = sum(coming, count_coming(g->d, row, g->supply));
		}
	return coming > 0 || most > 0;
}

/* --- all supplies ------------------------------------------------------------------------- */

static struct giving giving_begin(
	struct division *d, const struct config *c, struct supply *supply)
{
	const struct ip_set unclaimed = without(&supply->ranges, &d->taken);
	struct giving g = {.d = d,
		.supply = supply,
		.n_free = ip_set_count(&unclaimed),
		.free = free_spans_of(unclaimed)};
	struct row **tail = &g.rows;

	for (struct row *row = c->rows; row; row = row->next_of_owner) {
		if (!variant_has_supply(row->variant, supply) || lacks_network(row, supply) ||
			(row->is_down && !supply->per_node))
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
	g->supply->n_free = g->n_free;
	ip_set_add(&g->d->taken, &g->given);
	free_spans_fini(&g->free);
	ip_set_fini(&g->given);
}

static void serve_waiting_pods(
	struct division *d, const struct config *c, struct supply *supply)
{
	const struct row *row = c->rows;
	struct giving g;

	while (row && !pod_waits(row, supply))
		row = row->next_of_owner;
	if (!row)
		return;
	g = giving_begin(d, c, supply);
	if (g.n_rows > 0)
		give_to_all_needy(&g, true);
	if (g.n_waiting > 0)
		ip_set_add(&d->awaited, &supply->ranges);
	giving_end(&g);
}

/* A node on which no pod waits is short only if its next pod would get no address. */
static void serve_supply(struct division *d, const struct config *c, struct supply *supply)
{
	struct giving g = giving_begin(d, c, supply);

	for (struct row *row = g.rows; row && supply->per_node; row = row->next_of_supply)
		give_per_node(&g, row);
	/* A fixed address waits for its pod: an idle node could fail while it has the address. */
	if (!supply->per_node && supply->is_fixed && g.n_rows > 1)
		give_to_all_needy(&g, true);
	else if (!supply->per_node && g.n_rows > 0)
		give_as_needed(&g);
	if (supply->n_short + g.n_idle > 0 && !ask_for_spare(&g) && !supply->is_fixed) {
		if (supply->n_short == 0)
			supply->short_node = g.idle_node;
		supply->n_short += g.n_idle;
	}
	giving_end(&g);
}

static void count_retired(const struct division *d)
{
	cleanup_ip_set struct ip_set retired = {0};

	FOR_EACH_NODE (row, d->w)
		ip_set_append_all(&retired, &row->draft.retired);
	ip_set_sort(&retired);
	for (struct config *c = d->w->configs; c; c = c->hh.next)
		for (size_t i = 0; i < c->spec.n_supplies; i++)
			c->spec.supplies[i].n_retired =
				ip_set_count_common(&c->spec.supplies[i].ranges, &retired);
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
	cleanup_ip_set struct ip_set more = without(&draft->retired, &row->holding.retired);

	if (more.n == 0 && draft->is_gone != row->is_node)
		return;
	draft->is_gone = !row->is_node;
	draft->generation = row->exists ? row->generation : 0;
	draft->until_s =
		d->now_s +
		(draft->is_gone && may_have_pods(row) ? d->hold_s : MIN(d->hold_s, SETTLE_S));
}

static void divide(struct division *d)
{
	adopt_ranges(d);
	FOR_EACH_NODE (row, d->w) {
		release(d, row);
		retire_unwanted(row);
		retire_strays(d, row);
	}
	retire_reserved(d);
	retire_contested(d);
	collect_taken(d);
	ip_set_add(&d->taken, &d->w->reserved);
	for (struct config *c = d->w->configs; c; c = c->hh.next)
		for (size_t i = 0; i < c->spec.n_supplies; i++)
			serve_waiting_pods(d, c, &c->spec.supplies[i]);
	for (struct config *c = d->w->configs; c; c = c->hh.next)
		for (size_t i = 0; i < c->spec.n_supplies; i++)
			serve_supply(d, c, &c->spec.supplies[i]);
	count_retired(d);
	FOR_EACH_NODE (row, d->w)
		set_times(d, row);
}

bool division_has_released(const struct world *w)
{
	const struct row *row;

	if (!w->ledger.released || !w->ledger.is_usable)
		return false;
	row = HASH_GET(w->rows, w->ledger.released);
	return !row || !row->is_off || holding_is_empty(&row->draft);
}

int64_t division_decide(struct world *w, int64_t hold_s, int64_t now_s)
{
	struct division d = {.w = w, .hold_s = hold_s, .now_s = now_s, .next_s = INT64_MAX};

	for (struct config *c = w->configs; c; c = c->hh.next) {
		c->rows = NULL;
		ip_set_add(&d.divided, &c->spec.ranges);
		for (size_t i = 0; i < c->spec.n_supplies; i++)
			c->spec.supplies[i].n_short = 0;
	}
	FOR_EACH_NODE (row, w) {
		holding_copy(&row->draft, &row->holding);
		if (row->owner)
			LL_PREPEND2(row->owner->rows, row, next_of_owner);
	}
	if (w->ledger.is_usable)
		divide(&d);
	usage_explain_shortages(w);
	w->ledger.is_due = division_has_released(w);
	FOR_EACH_NODE (row, w) {
		const bool differs = !holding_equal(&row->draft, &row->holding);

		w->ledger.is_due |= differs;
		row->is_waiting = differs || (!w->ledger.is_usable && row->owner &&
						     row->owner->spec.n_supplies > 0);
	}
	ip_set_fini(&d.divided);
	ip_set_fini(&d.taken);
	ip_set_fini(&d.shared);
	ip_set_fini(&d.awaited);
	return d.next_s;
}
