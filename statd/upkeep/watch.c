/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/upkeep/watch.h"

#include <utlist.h>

#include "common/base/hash.h"
#include "common/base/log.h"
#include "statd/plan/claim_filter.h"
#include "statd/probes/probes.h"
#include "statd/upkeep/findings.h"
#include "statd/upkeep/inspection.h"
#include "statd/upkeep/restore.h"
#include "statd/upkeep/routers.h"
#include "statd/upkeep/settle.h"

#define MAX_LOOKS         32   /* at the same time: each is a process */
#define LEAST_TURN_MS     2000 /* or the turns would use up the budget */
#define UNKNOWN_EVERY     4 /* a router that has never answered is asked at every fourth turn */
/* The kernel copies a macvlan's broadcast to all others of its parent. So that this does not cost the square of their number, a node
 * with more pods than this asks its own macvlans only with some probes. */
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
	struct probe_order *probe; /* NULL: none waits */
	uint64_t due_ms;
	unsigned n_probes;
	bool is_mute;     /* the link could not ask at the last look */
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
	if (!watch->all)
		(void)retry_cancel(&s->goals.retries, &watch->turn_alarm);
	else if (!watch->turn_alarm.is_waiting)
		retry_in(&s->goals.retries, &watch->turn_alarm,
			MAX(interval_ms(s), LEAST_TURN_MS));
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
	w->n_probes = s->watch.n_added; /* so that the rarer probes are spread, too */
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
	probes_cancel(w->probe);
	HASH_DEL(watch->all, w);
	free(w);
}

/* --- the turns ---------------------------------------------------------------------------- */

/* Whether the row has a next hop that no other link asks in this turn. If so, adds its hops to that set. */
static bool takes_turn(const struct watched *w, const struct alloc_row *row, json_t *asked)
{
	cleanup_free char *network = NULL;
	const size_t n_before = json_object_size(asked);

	if (!row_may_be_probed(w->s, row) || w->is_mute || !row->routers ||
		router_problem_of(row) || problem_find(row, PROBLEM_CONFLICT))
		return false;
	network = row_network_key(row);
	LIST_FOR_EACH (const struct next_hop, hop, &row->routers->hops) {
		const bool must_answer = next_hop_must_answer(hop);
		cleanup_free char *key =
			xasprintf("%s %s %d", network, hop->address, must_answer);

		if (must_answer || w->s->watch.n_turns % UNKNOWN_EVERY == 0)
			(void)json_object_set_new_nocheck(asked, key, json_true());
	}
	return json_object_size(asked) > n_before;
}

/* A switch may drop the frames of single MAC addresses, so a link that has asked goes to the end of the table. */
static void on_turn(struct retry *alarm)
{
	struct statd *s = container_of(alarm, struct statd, watch.turn_alarm);
	json_auto_t *asked = json_object();
	unsigned n_left = HASH_COUNT(s->watch.all);

	s->watch.n_turns++;
	for (struct watched *w = s->watch.all, *next; s->ready && n_left > 0;
		w = next, n_left--) {
		next = w->hh.next;
		if (!takes_turn(w, table_get(s->tables.allocations, w->key), asked))
			continue;
		inspection_soon(s, w->key, INSPECT_TURN);
		HASH_DEL(s->watch.all, w);
		HASH_ADD_STR(s->watch.all, key, w);
	}
	set_alarm(s);
}

/* --- the addresses ------------------------------------------------------------------------ */

static void on_probed(void *ctx, struct probe_result *result)
{
	const struct next_hops none = {};
	struct watched *w = ctx;
	const struct alloc_row *row = table_get(w->s->tables.allocations, w->key);

	w->probe = NULL;
	LIST_FOR_EACH (const struct strmap_entry, answer, &result->rivals)
		if (row_may_be_probed(w->s, row) &&
			is_rival_host(
				w->s, row, row->routers ? &row->routers->hops : &none, answer))
			inspection_soon(w->s, w->key, INSPECT_RIVAL);
	probe_result_fini(result);
}

static void list_addresses(const struct alloc_row *row, struct strlist *to)
{
	LIST_FOR_EACH (
		const struct address_option, option, &config_interface(row->config)->addresses)
		if (!config_withholds(row->config, option->address))
			strlist_add(to, option->address->text);
}

/* If a port has more addresses than its budget allows in an interval, each is probed less often. */
static void order_probe(struct watched *w, const struct alloc_row *row)
{
	const unsigned siblings_every =
		1 + (HASH_COUNT(w->s->watch.all) - 1) / SIBLINGS_PER_LOOK;
	struct probe_request request = {
		.urgency = URGENCY_ROUTINE, .probes = true, .n_tries = 1};

	if (w->probe || why_rivals_are_not_asked(w->s, row))
		return;
	list_addresses(row, &request.addresses);
	request.spares_siblings = ++w->n_probes % siblings_every != 0;
	if (request.addresses.n > 0)
		w->probe = probes_order(w->s, w->key, &request, on_probed, w);
	strlist_fini(&request.addresses);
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

static bool has_news_of_hop(const struct alloc_row *row, const struct look_findings *found)
{
	LIST_FOR_EACH (const struct next_hop, hop, &found->next_hops) {
		const struct next_hop *known =
			row->routers ? next_hop_find(&row->routers->hops, hop->address) : NULL;

		if (known && (hop->answers.v ? !known->answers.v : next_hop_must_answer(known)))
			return true;
	}
	return false;
}

/* The pod may have handed a missing address to a guest, which would answer a probe. An inspection of a conflict has its own
 * probes. */
static void take_look(struct watched *w, const struct look_findings *found)
{
	struct statd *s = w->s;
	const struct alloc_row *row = table_get(s->tables.allocations, w->key);

	s->watch.n_looks++;
	w->is_mute = !found->can_ask.v;
	if (s->stopping || !found->is_up.set || !row_can_be_inspected(s, row))
		return;
	restore_soon(s, w->key,
		(found->lacks_address.v ? MISSING_ADDRESS : 0) |
			(found->lacks_table.v ? MISSING_TABLE : 0));
	if (found->has_old_copy.v && config_has_routing(row->config))
		settle_soon(s, row->claim_uid)->chores |= DUE(STEP_TABLES);
	if (!row_may_be_probed(s, row) || w->is_mute || found->lacks_address.v ||
		problem_find(row, PROBLEM_CONFLICT))
		probes_cancel(take_ptr(w->probe));
	else if (!row->is_inspection_due.v || row->problems.n > 0)
		order_probe(w, row);
	if (inspection_is_under_way(s, w->key))
		return;
	if (row_may_be_probed(s, row) && has_news_of_hop(row, found))
		inspection_soon(s, w->key, INSPECT_NEWS);
	else if (row_may_be_probed(s, row) &&
		 (w->is_outdated || (w->shape ? w->shape != shape_of(found) : !row->routers)))
		inspection_soon(s, w->key, INSPECT_OUTDATED);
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

/* A member's index is not its bond's, so a bond is read by name. */
static void send_look(struct watched *w, const struct alloc_row *row)
{
	struct statd *s = w->s;
	const int netns_fd = sandbox_netns(&s->sandboxes, row->sandbox_id);
	char member[BOND_NAME_SIZE];
	struct netns_verify tables = filter_expected_tables(row, member);
	struct netns_look request = {.if_name = row->pod_if_name,
		.since_ms = {(int64_t)interval_ms(s), true},
		.tables = &tables};

	if (row->link && !config_is_member(row->config))
		request.ifindex = row->link->ifindex;
	if (row->routers)
		request.next_hops = row->routers->hops;
	list_addresses(row, &request.addresses);
	s->watch.n_running++;
	w->look = rpc_start(s->loop, peer_conn(&s->peers, PEER_NETNSD), API_NETNS_LOOK,
		&request, &netns_fd, 0, on_looked, w);
	strlist_fini(&request.addresses);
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
			!is_due) { /* 'watch: false' ends the report of a missing address */
			restore_soon(s, w->key, 0);
			probes_cancel(take_ptr(w->probe));
		}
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

/* Only other routes or gateways are inspected at once. Any other change is left to the next look, and causes no packet. */
static void follow_link(
	struct watched *w, const struct alloc_row *before, const struct alloc_row *now)
{
	if (!before->change || !config_has_addresses(now->config) || !row_is_watched(w->s, now))
		return;
	if (routers_may_change(before->change) && !routers_may_change(now->change) &&
		row_can_be_inspected(w->s, now))
		inspection_see_change(w->s, w->key);
	else if (!now->change)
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
	s->watch.turn_alarm.run = on_turn;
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
