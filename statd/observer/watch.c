/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The watch: what the look at each device, once in --watch-interval, has statd ask other hosts. So a fault is reported before
 * anybody asks.
 *
 *	look ─┬─▶ an address is lost ─▶ probe it ─▶ judge_lost()
 *	      ├─▶ the kernel has lost a next hop ────────────────┐
 *	      └─▶ probe the addresses ─▶ another host answers ───┼─▶ inspection.h
 *	turn: one link of each network asks its next hops ───────┘
 */
#include "statd/allocations/addresses.h"
#include "statd/observer/inspection.h"
#include "statd/observer/observed.h"
#include "statd/upkeep/routers.h"
#include "statd/upkeep/findings.h"
#include "statd/upkeep/settle.h"

#define LEAST_TURN_MS 2000 /* or the turns would use up the budget */
#define UNKNOWN_EVERY 4    /* a router that has never answered is asked at every fourth turn */
#define UNHEARD_TURNS                                                                          \
	8 /* but at each of the first turns of a link, which announces itself after the answer */
/* The kernel copies a macvlan's broadcast to all others of its parent. So that this does not cost the square of their number, a node
 * with more pods than this asks its own macvlans only with some probes. */
#define SIBLINGS_PER_LOOK 25

/* --- the turns ---------------------------------------------------------------------------- */

/* Whether the row has a next hop that no other link asks in this turn. If so, adds its hops to that set. */
static bool takes_turn(
	const struct observed_link *link, const struct alloc_row *row, json_t *asked)
{
	cleanup_free char *network = NULL;
	const size_t n_before = json_object_size(asked);
	const bool awaits_path =
		link->unheard.since_ms &&
		now_ms() - link->unheard.since_ms < UNHEARD_TURNS * watch_interval_ms(link->s);

	if (!row_may_be_probed(link->s, row) || link->is_mute || link->history.lost_ms ||
		!row->routers || router_problem_of(row) || problem_find(row, PROBLEM_CONFLICT))
		return false;
	network = row_network_key(row);
	LIST_FOR_EACH (const struct next_hop, hop, &row->routers->hops) {
		const bool must_answer = next_hop_must_answer(hop);
		cleanup_free char *key =
			xasprintf("%s %s %d", network, hop->address, must_answer);

		if (must_answer || awaits_path || link->s->watch.n_turns % UNKNOWN_EVERY == 0)
			(void)json_object_set_new_nocheck(asked, key, json_true());
	}
	return json_object_size(asked) > n_before;
}

/* A switch may drop the frames of single MAC addresses, so a link that has asked goes to the end of the table. */
static void on_turn(struct retry *alarm)
{
	struct statd *s = container_of(alarm, struct statd, watch.turn_alarm);
	json_auto_t *asked = json_object();
	unsigned n_left = HASH_COUNT(s->watch.links);

	s->watch.n_turns++;
	for (struct observed_link *link = s->watch.links, *next; s->ready && n_left > 0;
		link = next, n_left--) {
		next = link->hh.next;
		if (!takes_turn(link, observed_row(link), asked))
			continue;
		inspection_soon(s, link->key, INSPECT_TURN);
		HASH_DEL(s->watch.links, link);
		HASH_ADD_STR(s->watch.links, key, link);
	}
	watch_set_turns(s);
}

void watch_set_turns(struct statd *s)
{
	s->watch.turn_alarm.run = on_turn;
	if (!s->watch.links || s->options->watch_interval_ms == 0)
		(void)retry_cancel(&s->goals.retries, &s->watch.turn_alarm);
	else if (!s->watch.turn_alarm.is_waiting)
		retry_in(&s->goals.retries, &s->watch.turn_alarm,
			MAX(watch_interval_ms(s), LEAST_TURN_MS));
}

/* --- the addresses ------------------------------------------------------------------------ */

void watch_cancel_probe(struct observed_link *link)
{
	struct link_checks rest = {
		.of[0] = link->of_lost ? *link->of_lost : (struct link_check){}};

	probes_cancel(take_ptr(link->probe));
	strlist_fini(&link->lost);
	link_checks_fini(&rest);
	free(take_ptr(link->of_lost));
}

static const struct strmap_entry *find_rival(
	const struct observed_link *link, const struct probe_result *result)
{
	const struct alloc_row *row = observed_row(link);

	LIST_FOR_EACH (const struct strmap_entry, answer, &result->rivals)
		if (is_rival_host(link->s, row, routers_hops(row), answer))
			return answer;
	return NULL;
}

static void on_probed(void *ctx, struct probe_result *result)
{
	struct observed_link *link = ctx;

	link->probe = NULL;
	if (row_may_be_probed(link->s, observed_row(link)) && find_rival(link, result))
		inspection_soon(link->s, link->key, INSPECT_RIVAL);
	probe_result_fini(result);
}

/* If a port has more addresses than its budget allows in an interval, each is probed less often. */
static void order_probe(struct observed_link *link, const struct alloc_row *row)
{
	const unsigned siblings_every =
		1 + (HASH_COUNT(link->s->watch.links) - 1) / SIBLINGS_PER_LOOK;
	struct probe_request request = {
		.urgency = URGENCY_ROUTINE, .probes = true, .n_tries = 1};

	if (link->probe || why_rivals_are_not_asked(link->s, row))
		return;
	FOR_EACH_ADDRESS (option, row->config)
		if (!config_withholds(row->config, option->address))
			strlist_add(&request.addresses, option->address->text);
	request.spares_siblings = ++link->n_probes % siblings_every != 0;
	if (request.addresses.n > 0)
		link->probe = probes_order(link->s, link->key, &request, on_probed, link);
	strlist_fini(&request.addresses);
}

/* After a failure the next look begins again. */
static void on_lost_probed(void *ctx, struct probe_result *result)
{
	struct observed_link *link = ctx;

	link->probe = NULL;
	if (result->has_failed) {
		strlist_fini(&link->lost);
	} else {
		link->of_lost = xmemdup((struct link_check[]){judge_lost(&link->lost,
						find_rival(link, result), result->has_stack)},
			sizeof(*link->of_lost));
		(void)settle_soon(link->s, observed_row(link)->claim_uid);
	}
	probe_result_fini(result);
}

/* One probe may be lost. */
void watch_probe_lost(struct observed_link *link, const struct strlist *lost)
{
	const struct address_pool *pool = row_address_pool(link->s, observed_row(link));
	const bool sends = !pool || !pool->conflict_detection.set || pool->conflict_detection.v;

	if (link->probe && link->lost.n > 0)
		return;
	watch_cancel_probe(link);
	strlist_add_all(&link->lost, lost);
	link->probe = probes_order(link->s, link->key,
		&(struct probe_request){URGENCY_NETWORK, *lost, .probes = true,
			.n_tries = sends ? 2 : 0, .spares_stack = true},
		on_lost_probed, link);
}

/* --- a look ------------------------------------------------------------------------------- */

/* The facts of a link as bits. If one of them changes, the link may have other routers, or none. */
static unsigned shape_of(const struct link_findings *found)
{
	const bool facts[] = {found->is_up.v, found->has_carrier.v, found->is_port.v,
		found->has_xdp.v, found->lacks_address.v};
	unsigned shape = 1;

	for (size_t i = 0; i < ARRAY_SIZE(facts); i++)
		shape = shape << 1 | facts[i];
	return shape;
}

static bool has_news_of_hop(const struct alloc_row *row, const struct link_findings *found)
{
	LIST_FOR_EACH (const struct next_hop, hop, &found->next_hops) {
		const struct next_hop *known = next_hop_find(routers_hops(row), hop->address);

		if (known && hop->answers.set &&
			(hop->answers.v ? !known->answers.v : next_hop_must_answer(known)))
			return true;
	}
	return false;
}

/* The pod may have handed a missing address to a guest, which would answer a probe. An inspection of a conflict has its own
 * probes. */
void watch_take_look(struct observed_link *link, const struct link_findings *found)
{
	struct statd *s = link->s;
	const struct alloc_row *row = observed_row(link);
	const bool may_ask = row_may_be_probed(s, row);

	s->watch.n_looks++;
	link->is_mute = !found->is_up.v || !found->has_carrier.v || found->lacks_arp.v;
	if (found->has_old_copy.v)
		link->steps |= RESTORES_ROUTING;
	if (found->lost.n == 0 &&
		(link->lost.n > 0 || !may_ask || link->is_mute || found->lacks_address.v ||
			problem_find(row, PROBLEM_CONFLICT)))
		watch_cancel_probe(link);
	if (may_ask && !link->is_mute && !found->lacks_address.v &&
		!problem_find(row, PROBLEM_CONFLICT) &&
		(!row->is_inspection_due.v || row->problems.n > 0))
		order_probe(link, row);
	if (link->inspection || !found->is_up.set || found->lost.n > 0)
		return;
	if (may_ask && (link->asks_again || has_news_of_hop(row, found)))
		inspection_soon(s, link->key, INSPECT_NEWS);
	else if (may_ask && (link->is_outdated || (link->shape ? link->shape != shape_of(found)
							       : !row->routers)))
		inspection_soon(s, link->key, INSPECT_OUTDATED);
	link->shape = shape_of(found);
	link->is_outdated = link->asks_again = false;
}

/* Only other routes or gateways are inspected at once. Any other change is left to the next look, and causes no packet. */
void watch_follow_change(struct observed_link *link, const struct alloc_row *before)
{
	const struct alloc_row *now = observed_row(link);

	if (!before->change || !config_has_addresses(now->config) ||
		!row_is_watched(link->s, now))
		return;
	if (routers_may_change(before->change) && !routers_may_change(now->change) &&
		row_can_be_inspected(link->s, now))
		inspection_see_change(link->s, link->key);
	else if (!now->change)
		link->is_outdated = true;
}
