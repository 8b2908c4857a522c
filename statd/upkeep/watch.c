/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/upkeep/watch.h"

#include <utlist.h>

#include "common/base/hash.h"
#include "common/base/log.h"
#include "statd/plan/claim_filter.h"
#include "statd/upkeep/findings.h"
#include "statd/upkeep/inspection.h"
#include "statd/upkeep/restore.h"
#include "statd/upkeep/settle.h"

#define MAX_LOOKS 32 /* at the same time: each is a process for a quarter of a second */
#define FRESH_MS                                                                               \
	5000 /* a router that the kernel has heard from within this time is not asked */
#define UNKNOWN_EVERY     4 /* a router that has never answered is asked at every fourth look */
/* The kernel copies a macvlan's broadcast to all others of its parent. So that this does not cost the square of their number, a node
 * with more pods than this asks its own macvlans only at some looks. */
#define SIBLINGS_PER_LOOK 25
/* Much of a look's cost is waking an idle processor and filling its caches, so up to this many looks share a wake-up. */
#define LOOKS_PER_WAKE_UP 8
#define MAX_EARLY_PART                                                                         \
	10 /* a look may come earlier by this part of the interval, to share one */

struct watched {
	UT_hash_handle hh;
	struct watched *prev, *next; /* in the queue, unless its look is under way */
	struct statd *s;
	struct rpc_pending *look;
	uint64_t due_ms;
	unsigned n_looks;
	unsigned shape;   /* shape_of() the last look; 0: there was none */
	bool is_outdated; /* the link may have other routers than at its last inspection */
	char key[];
};

static uint64_t interval_ms(const struct statd *s)
{
	return (uint64_t)s->options->watch_interval_ms;
}

/* --- the queue ---------------------------------------------------------------------------- */

static void set_alarm(struct statd *s)
{
	struct watch *watch = &s->watch;
	const uint64_t now = now_ms();

	if (watch->queue && watch->n_running < MAX_LOOKS)
		retry_in(
			&s->goals.retries, &watch->alarm, MAX(watch->queue->due_ms, now) - now);
	else
		(void)retry_cancel(&s->goals.retries, &watch->alarm);
}

/* Searches from the end, where a new time usually belongs. */
static void enqueue(struct watched *w, uint64_t due_ms)
{
	struct watch *watch = &w->s->watch;
	struct watched *before = watch->queue ? watch->queue->prev : NULL;

	while (before && before->due_ms > due_ms)
		before = before == watch->queue ? NULL : before->prev;
	w->due_ms = due_ms;
	DL_APPEND_ELEM(watch->queue, before, w);
}

static void enqueue_again(struct watched *w)
{
	enqueue(w, MAX(w->due_ms + interval_ms(w->s), now_ms() + 1));
}

/* Multiples of the golden ratio are spread evenly over the interval, however many there are. */
static void add_watched(struct statd *s, const char *key)
{
	const uint16_t fraction = (uint16_t)(++s->watch.n_added * 40503u);
	struct watched *w = xcalloc(1, sizeof(*w) + strlen(key) + 1);

	w->s = s;
	w->n_looks = s->watch.n_added; /* so that the rarer probes are spread, too */
	memcpy(w->key, key, strlen(key));
	HASH_ADD_STR(s->watch.all, key, w);
	enqueue(w, now_ms() + (interval_ms(s) * fraction >> 16));
}

static void drop_watched(struct watched *w)
{
	struct watch *watch = &w->s->watch;

	if (w->look) {
		rpc_cancel(w->look);
		watch->n_running--;
	} else {
		DL_DELETE(watch->queue, w);
	}
	HASH_DEL(watch->all, w);
	free(w);
}

/* --- a look ------------------------------------------------------------------------------- */

/* The facts of a link as bits. If one of them changes, the link may have other routers, or none. */
static unsigned shape_of(const struct look_findings *found)
{
	const bool facts[] = {found->is_up.v, found->has_carrier.v, found->is_port.v,
		found->has_xdp.v, found->lacks_address.v};
	unsigned shape = 1;

	for (size_t i = 0; i < ARRAY_SIZE(facts); i++)
		shape = shape << 1 | facts[i];
	return shape;
}

static bool may_probe(const struct alloc_row *row)
{
	return config_has_addresses(row->config) && !config_interface(row->config)->plain.v;
}

static bool is_unusual(
	const struct watched *w, const struct alloc_row *row, const struct look_findings *found)
{
	LIST_FOR_EACH (const struct next_hop, hop, &found->next_hops) {
		const struct next_hop *known =
			row->routers ? next_hop_find(&row->routers->hops, hop->address) : NULL;

		if (known && (hop->answers.v ? !known->answers.v : next_hop_must_answer(known)))
			return true;
	}
	LIST_FOR_EACH (const struct strmap_entry, answer, &found->rivals)
		if (is_rival_host(w->s, row, &found->next_hops, answer))
			return true;
	return w->is_outdated || (w->shape ? w->shape != shape_of(found) : !row->routers);
}

static void take_look(struct watched *w, const struct look_findings *found)
{
	struct statd *s = w->s;
	const struct alloc_row *row = table_get(s->tables.allocations, w->key);

	s->watch.n_looks++;
	s->watch.n_probes += (uint64_t)found->n_probes.v;
	if (s->stopping || !found->is_up.set || !row_can_be_inspected(s, row))
		return;
	restore_soon(s, w->key,
		(found->lacks_address.v ? MISSING_ADDRESS : 0) |
			(found->lacks_table.v ? MISSING_TABLE : 0));
	if (inspection_is_under_way(s, w->key))
		return;
	if (may_probe(row) && is_unusual(w, row, found))
		inspection_soon(s, w->key);
	w->shape = shape_of(found);
	w->is_outdated = false;
}

static void on_looked(void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	struct watched *w = ctx;

	w->look = NULL;
	w->s->watch.n_running--;
	enqueue_again(w);
	set_alarm(w->s);
	if (err)
		LOG(DEBUG, FIELDS(F("err", err->message)), "the watch cannot look at a link");
	else
		take_look(w, result);
}

static void add_probes(struct watched *w, const struct alloc_row *row, struct netns_look *to)
{
	const unsigned siblings_every =
		1 + (HASH_COUNT(w->s->watch.all) - 1) / SIBLINGS_PER_LOOK;

	to->asks_rivals = (struct rec_bool){!why_rivals_are_not_asked(w->s, row), true};
	to->shares_mac = row->prepared->shares_mac;
	to->spares_siblings = (struct rec_bool){w->n_looks % siblings_every != 0, true};
	to->fresh_ms = (struct rec_int){(int64_t)MIN(FRESH_MS, interval_ms(w->s) / 2), true};
	for (size_t i = 0; row->routers && i < row->routers->hops.n; i++)
		if (next_hop_must_answer(&row->routers->hops.v[i]) ||
			w->n_looks % UNKNOWN_EVERY == 0)
			LIST_ADD(&to->next_hops, row->routers->hops.v[i]);
}

/* A member's index is not its bond's, so a bond is read by name. An inspection sends its own probes. */
static void send_look(struct watched *w, const struct alloc_row *row)
{
	struct statd *s = w->s;
	const int netns_fd = sandbox_netns(&s->sandboxes, row->sandbox_id);
	char member[BOND_NAME_SIZE];
	struct netns_verify tables = filter_expected_tables(row, member);
	struct netns_look request = {.if_name = row->pod_if_name, .tables = &tables};

	if (row->link && !config_is_member(row->config))
		request.ifindex = row->link->ifindex;
	LIST_FOR_EACH (
		const struct address_option, option, &config_interface(row->config)->addresses)
		if (!config_withholds(row->config, option->address))
			strlist_add(&request.addresses, option->address->text);
	w->n_looks++;
	if (may_probe(row) && !inspection_is_under_way(s, w->key))
		add_probes(w, row, &request);
	s->watch.n_running++;
	w->look = rpc_start(s->loop, peer_conn(&s->peers, PEER_NETNSD), API_NETNS_LOOK,
		&request, &netns_fd, 0, on_looked, w);
	strlist_fini(&request.addresses);
	free(request.next_hops.v);
}

static bool starts_next(const struct statd *s, uint64_t now, unsigned n_started)
{
	const uint64_t early_ms =
		n_started < LOOKS_PER_WAKE_UP ? interval_ms(s) / MAX_EARLY_PART : 0;

	return s->watch.queue && s->watch.queue->due_ms <= now + early_ms &&
	       s->watch.n_running < MAX_LOOKS;
}

/* A look that comes early keeps its new time, so the next one follows within one interval. */
static void on_alarm(struct retry *alarm)
{
	struct statd *s = container_of(alarm, struct statd, watch.alarm);
	const uint64_t now = now_ms();

	for (unsigned n_started = 0; starts_next(s, now, n_started); n_started++) {
		struct watched *w = s->watch.queue;
		const struct alloc_row *row = table_get(s->tables.allocations, w->key);
		const bool is_due = s->ready && row_is_watched(s, row);

		DL_DELETE(s->watch.queue, w);
		w->due_ms = MIN(w->due_ms, now);
		if (s->ready &&
			!is_due) /* 'watch: false' ends the report of a missing address */
			restore_soon(s, w->key, 0);
		if (is_due && manager_type_parse(row->manager)->has_port)
			settle_suspect(s, row->claim_uid, w->key);
		if (is_due && row_can_be_inspected(s, row) && row->pod_if_name &&
			peer_conn(&s->peers, PEER_NETNSD))
			send_look(w, row);
		else
			enqueue_again(w);
	}
	set_alarm(s);
}

/* --- following the allocations ------------------------------------------------------------ */

/* A device on vfio-pci needs no attach. row may be NULL. */
static bool is_in_use(const struct alloc_row *row)
{
	const struct manager_type *type = row ? manager_type_parse(row->manager) : NULL;

	if (!type || row->multus)
		return false;
	if (row->state.v == STATE_PREPARED)
		return type->has_port && !row_needs_attach(row);
	return row->state.v == STATE_ATTACHED && type->moves_link;
}

/* Whether a step has just put the row's changed settings in force. Changes of the node and the cluster reach all pods at any time,
 * and are left to the next look. */
static bool has_new_settings(const struct link_change *before, const struct link_change *now)
{
	if (before->sysctls.n > 0 && (!now || now->sysctls.n == 0))
		return true;
	for (size_t i = 0; (!now || now->paths.n == 0) && i < before->paths.n; i++)
		if (!str_equal(before->paths.v[i], CHANGE_NODE) &&
			!str_equal(before->paths.v[i], CHANGE_CLUSTER))
			return true;
	return false;
}

static void follow_link(
	struct watched *w, const struct alloc_row *before, const struct alloc_row *now)
{
	if (!before->change || !config_has_addresses(now->config) || !row_is_watched(w->s, now))
		return;
	if (has_new_settings(before->change, now->change) && row_can_be_inspected(w->s, now))
		inspection_see_change(w->s, w->key);
	else if (!now->change && strlist_has(&before->change->paths, CHANGE_NODE))
		w->is_outdated = true;
}

static void on_rows_changed(void *ctx, const struct table_commit *commit)
{
	struct statd *s = ctx;

	for (size_t i = 0; i < commit->n_changes; i++) {
		const struct table_change *change = &commit->changes[i];
		const struct alloc_row *row = table_get(s->tables.allocations, change->key);
		struct watched *w = HASH_GET(s->watch.all, change->key);

		if (w && is_in_use(row)) {
			if (change->old_rec && change->new_rec)
				follow_link(w, change->old_rec, change->new_rec);
			continue;
		}
		if (w)
			drop_watched(w);
		else if (is_in_use(row))
			add_watched(s, change->key);
		else
			continue;
		set_alarm(s);
	}
}

void watch_start(struct statd *s)
{
	s->watch.alarm.run = on_alarm;
	if (interval_ms(s) > 0)
		s->watch.rows = table_watch(s->tables.allocations, on_rows_changed, s);
}

void watch_close(struct statd *s)
{
	table_unwatch(take_ptr(s->watch.rows));
	HASH_FOR_EACH (struct watched, w, s->watch.all)
		drop_watched(w);
	set_alarm(s);
	known_routers_fini(&s->watch.known);
}
