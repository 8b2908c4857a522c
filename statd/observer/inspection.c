/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/observer/inspection.h"

#include "common/base/log.h"
#include "common/record/check.h"
#include "statd/observer/observed.h"
#include "statd/upkeep/routers.h"
#include "statd/plan/claim_follow.h"
#include "statd/upkeep/findings.h"
#include "statd/upkeep/follow.h"
#include "statd/upkeep/settle.h"

#define FIRST_PAUSE_MS    2000 /* between two announcements: RFC 5227, 1.1 */
#define MOST_PAUSE_MS     60000
#define CONFIRM_PERIOD_MS 4000 /* of the rounds that confirm a silence */
#define LEAST_PAUSE_MS    500
#define CHANGE_PAUSE_MS   100 /* a change may come in several steps */
#define CHANGE_ATTEMPTS 3 /* after which a link that cannot be inspected holds up no rollout */
#define ASK_ATTEMPTS    3 /* after which a round is judged without its answers */
#define UNHEARD_MS      60000 /* STP of a switch forwards after up to 50 s */
#define SUCCESSOR_WAIT_MS 60000
#define SHARING_MS        1000 /* a repetition accepts another link's result of this age */
#define PROBE_LASTS_MS 30000 /* for so long an address is not probed again before a question */
#define CONFIRMED_MS                                                                           \
	5000 /* a hop that the kernel has heard from within this time is not asked */

struct inspection {
	struct observed_link *link;
	struct statd *s;
	char *pool;
	enum probe_urgency urgency;
	bool has_answers; /* the next reading is the second one of its round */
	bool is_new;      /* the link has had no round yet */
	bool probes;      /* this round probes the addresses */
	bool owes_probe;  /* a round must do that when the next hops are judged */
	bool announces;   /* at the end */
	bool is_late; /* its first announcement may have reached nobody, so that one has IPv6, too */
	bool has_new_mac;  /* the next round begins by announcing it */
	bool is_of_change; /* a change of the link has started it, and it has no verdict yet */
	bool is_pending;   /* the last verdict waits for a confirmation */
	bool takes_turn;
	bool is_suspect;    /* it may be cut off alone, so only an answer to itself counts */
	bool has_warned;    /* the other links of its network know of the silence */
	uint64_t pause_ms;  /* before a repetition */
	uint64_t began_ms;  /* this round */
	uint64_t since_ms;  /* as in struct probe_request */
	uint64_t asked_ms;  /* when the last answers came */
	uint64_t probed_ms; /* when no host had answered for the addresses; 0: never */
	struct inspection_order order; /* of a diagnosis; without done() there is none */
	struct probe_order *questions;
	struct probe_result answers;
	unsigned n_failures; /* of the questions, in a row */
	unsigned n_unread;   /* readings that have failed, in a row */
};

static struct inspection *find_inspection(const struct statd *s, const char *key)
{
	const struct observed_link *link = HASH_GET(s->watch.links, key);

	return link ? link->inspection : NULL;
}

static uint64_t ago(uint64_t span_ms)
{
	return MAX(now_ms(), span_ms) - span_ms;
}

/* --- the verdict on a change -------------------------------------------------------------- */

static void on_no_successor(struct retry *alarm)
{
	struct statd *s = container_of(alarm, struct statd, goals.unjudged_alarm);

	strlist_fini(&s->goals.unjudged);
	config_status_changed(&s->cluster.status);
}

static void await_successor(struct statd *s, const char *pool)
{
	strlist_add_once(&s->goals.unjudged, pool);
	s->goals.unjudged_alarm.run = on_no_successor;
	retry_in(&s->goals.retries, &s->goals.unjudged_alarm, SUCCESSOR_WAIT_MS);
}

/* The first verdict of any other link of the network is taken instead. */
static void hand_over_change(struct inspection *k)
{
	if (!k->is_of_change || !k->pool)
		return;
	await_successor(k->s, k->pool);
	TABLE_FOR_EACH (at, k->s->tables.allocations)
		if (str_equal(alloc_row_of(at)->logical_pool, k->pool) &&
			row_may_be_probed(k->s, alloc_row_of(at)) &&
			!str_equal(at->key, k->link->key)) {
			inspection_soon(k->s, at->key, INSPECT_OUTDATED);
			return;
		}
}

static void end_change(struct inspection *k)
{
	if (k->is_of_change && !k->s->stopping)
		config_status_changed(&k->s->cluster.status);
	k->is_of_change = false;
}

static void take_over_change(struct inspection *k)
{
	struct goals *goals = &k->s->goals;

	if (!k->pool || !strlist_has(&goals->unjudged, k->pool))
		return;
	k->is_of_change = true;
	strlist_remove(&goals->unjudged, k->pool);
	if (goals->unjudged.n == 0)
		(void)retry_cancel(&goals->retries, &goals->unjudged_alarm);
}

bool inspections_judge_a_change(const struct statd *s)
{
	const struct observed_link *link = s->watch.links;

	while (link && !(link->inspection && link->inspection->is_of_change))
		link = link->hh.next;
	return link || s->goals.unjudged.n > 0;
}

/* --- the life of an inspection ------------------------------------------------------------ */

static void end_order(
	struct inspection *k, const struct link_findings *found, const struct err *err)
{
	const struct inspection_order order = k->order;

	k->order = (struct inspection_order){};
	if (order.done)
		order.done(order.ctx, found, err);
}

static void inspection_free(struct inspection *k)
{
	end_change(k);
	end_order(k, NULL, NULL);
	probes_cancel(k->questions);
	observed_link_at(k->link, AT_ROUND, 0);
	k->link->inspection = NULL;
	probe_result_fini(&k->answers);
	free(k->pool);
	free(k);
}

void inspection_abort(struct observed_link *link)
{
	const struct alloc_row *row = observed_row(link);
	struct err err;

	if (!link->inspection)
		return;
	(void)err_set(&err, ERR_CONFLICT, "%s",
		row && row->state.v == STATE_ATTACHED
			? "netclaim has just restarted, and the container runtime has not passed it the pod yet. Try again in a few seconds"
			: "the device is not attached to a running pod");
	if (!link->s->stopping) {
		end_order(link->inspection, NULL, &err);
		hand_over_change(link->inspection);
	}
	inspection_free(link->inspection);
}

/* A peer that does not answer may only be restarting. */
void inspection_fail(struct observed_link *link, const struct err *err)
{
	struct inspection *k = link->inspection;
	const bool is_unanswered = err->kind == ERR_UNAVAILABLE || err->kind == ERR_DEADLINE;
	const uint64_t pause_ms = (uint64_t)CHANGE_PAUSE_MS << MIN(k->n_unread, 10);

	if (++k->n_unread >= CHANGE_ATTEMPTS && !is_unanswered)
		end_change(k);
	if (!is_unanswered)
		end_order(k, NULL, err);
	observed_link_at(link, AT_ROUND,
		now_ms() + MIN(pause_ms, is_unanswered ? FIRST_PAUSE_MS : MOST_PAUSE_MS));
}

static void schedule_round(struct inspection *k, enum probe_urgency urgency, uint64_t delay_ms)
{
	probes_cancel(take_ptr(k->questions));
	k->has_answers = false;
	k->urgency = k->order.done ? URGENCY_DIAGNOSIS : urgency;
	k->began_ms = k->since_ms = now_ms() + delay_ms;
	observed_link_at(k->link, AT_ROUND, k->began_ms);
}

/* A probe that only routine has asked for must not delay a more urgent round. */
static struct inspection *inspect_anew(
	struct statd *s, const char *key, enum probe_urgency urgency, uint64_t delay_ms)
{
	struct observed_link *link = observed_link_get(s, key);
	struct inspection *k = link->inspection;

	if (!k) {
		k = link->inspection = NEW(struct inspection, link, s,
			xstrdup_opt(observed_row(link)->logical_pool),
			.pause_ms = FIRST_PAUSE_MS);
		link->history.silence = (struct silence){};
	}
	if (k->urgency == URGENCY_ROUTINE && k->probes) {
		k->probes = false;
		k->owes_probe = true;
	}
	schedule_round(k, urgency, delay_ms);
	return k;
}

static bool manager_inspects(const struct alloc_row *row)
{
	return manager_type_parse(row->manager)->moves_link;
}

void inspection_start(struct statd *s, const char *key, struct alloc_row *row, bool is_late)
{
	const bool is_probed = row->is_probed.v;
	struct inspection *k;

	row->is_probed = (struct rec_bool){};
	if (s->stopping || !manager_inspects(row) ||
		(!config_has_addresses(row->config) && !alloc_row_is_on_bridge(row) &&
			!row->is_inspection_due.v))
		return;
	row->is_inspection_due = (struct rec_bool){true, true};
	k = inspect_anew(s, key, URGENCY_POD, FIRST_PAUSE_MS);
	k->is_new = k->announces = true;
	k->is_late = is_late;
	k->link->unheard = (struct unheard){.since_ms = now_ms()};
	k->probes = !is_probed;
	k->probed_ms = is_probed ? now_ms() : 0;
}

void inspection_resume(struct statd *s, const char *key)
{
	const struct alloc_row *row = table_get(s->tables.allocations, key);
	struct inspection *k;

	if (find_inspection(s, key) || s->stopping)
		return;
	k = inspect_anew(s, key, URGENCY_POD, FIRST_PAUSE_MS);
	k->probes = true;
	k->is_suspect = router_problem_of(row) != NULL;
	k->is_of_change = routers_await_verdict(row);
}

void inspection_see_new_mac(struct statd *s, const char *key)
{
	const struct alloc_row *row = table_get(s->tables.allocations, key);
	uint64_t start_ms;

	if (s->stopping || !manager_inspects(row))
		return;
	start_ms = port_reserve(s, row, BUDGET_UNASKED, (unsigned)row->addresses.n);
	inspect_anew(s, key, URGENCY_POD, start_ms - MIN(start_ms, now_ms()))->has_new_mac =
		true;
}

/* Another host may have taken an address while the cable was out. */
void inspection_see_carriers(struct statd *s)
{
	TABLE_FOR_EACH (at, s->tables.allocations) {
		const struct alloc_row *row = alloc_row_of(at);
		const char *fault = carrier_fault(s, row);
		struct inspection *k;

		if (s->stopping || str_equal(fault, problem_text(row, PROBLEM_NO_CARRIER)))
			continue;
		(void)settle_soon(s, row->claim_uid); /* which calls carrier_follow() */
		if (fault || !manager_inspects(row))
			continue;
		k = inspect_anew(s, at->key, URGENCY_NETWORK, FIRST_PAUSE_MS);
		k->owes_probe = k->announces = k->is_late = true;
		k->link->unheard = (struct unheard){.since_ms = now_ms()};
		k->probed_ms = 0;
	}
}

void inspection_soon(struct statd *s, const char *key, enum inspection_cause cause)
{
	const enum probe_urgency urgency =
		cause <= INSPECT_SILENCE ? URGENCY_NETWORK : URGENCY_POD;
	const struct alloc_row *row = table_get(s->tables.allocations, key);
	struct inspection *k = find_inspection(s, key);
	bool is_enough;

	if (s->stopping || !manager_inspects(row))
		return;
	if (k && cause == INSPECT_RIVAL)
		k->owes_probe = true;
	is_enough = k && (k->urgency <= urgency || k->is_pending || k->has_new_mac);
	if (!is_enough)
		k = inspect_anew(s, key, urgency, 0);
	k->is_of_change |= routers_await_verdict(row);
	if (is_enough)
		return;
	k->takes_turn |= cause == INSPECT_TURN;
	k->has_warned |= cause == INSPECT_SILENCE;
	k->probes |= cause == INSPECT_RIVAL;
	if (cause == INSPECT_OUTDATED)
		k->since_ms = ago(2 * watch_interval_ms(s));
}

void inspection_see_change(struct statd *s, const char *key)
{
	struct inspection *k;

	if (s->stopping || !manager_inspects(table_get(s->tables.allocations, key)))
		return;
	k = inspect_anew(s, key, URGENCY_NETWORK, CHANGE_PAUSE_MS);
	k->is_of_change = k->has_warned = true;
	k->is_suspect = false;
	k->link->history.silence = (struct silence){};
	k->pause_ms = FIRST_PAUSE_MS;
	k->since_ms = ago(SHARING_MS);
}

bool inspection_order(struct statd *s, const char *key, const struct inspection_order *order)
{
	struct inspection *k = find_inspection(s, key);

	if (s->stopping || (k && k->order.done))
		return false;
	k = inspect_anew(s, key, URGENCY_DIAGNOSIS, 0);
	k->order = *order;
	k->probes = true;
	return true;
}

void inspection_withdraw(struct statd *s, const char *key)
{
	struct inspection *k = find_inspection(s, key);

	if (k)
		k->order = (struct inspection_order){};
}

/* --- the questions ------------------------------------------------------------------------ */

static void on_answers(void *ctx, struct probe_result *result)
{
	struct inspection *k = ctx;

	k->questions = NULL;
	probe_result_fini(&k->answers);
	k->answers = *result;
	k->asked_ms = now_ms();
	k->n_failures = result->has_failed ? k->n_failures + 1 : 0;
	if (result->has_failed && k->n_failures < ASK_ATTEMPTS && !k->order.done) {
		schedule_round(k, k->urgency, LEAST_PAUSE_MS);
		return;
	}
	k->has_answers = true;
	observed_link_at(k->link, AT_ROUND, now_ms());
}

static bool can_ask(const struct link_findings *found)
{
	return link_can_send(found) && !found->is_bridged.v && !found->lacks_arp.v;
}

/* The replaced hop of a silent one is asked, too: routers_blame(). The list borrows its texts. */
static void list_hops(const struct inspection *k, const struct alloc_row *row,
	const struct link_findings *found, struct next_hops *to)
{
	const bool is_suspect = k->is_suspect || problem_find(row, PROBLEM_ROUTER_SILENT);

	LIST_FOR_EACH (const struct next_hop, hop, &found->next_hops) {
		const struct next_hop *known = next_hop_find(routers_hops(row), hop->address);
		struct next_hop asked = *hop;

		asked.answers.set =
			hop->answers.v ||
			(known && next_hop_must_answer(known) && hop->answers.set) ||
			is_suspect;
		if (!asked.mac && known)
			asked.mac = known->mac;
		LIST_ADD(to, asked);
		if (known && known->replaces &&
			!next_hop_find(&found->next_hops, known->replaces) &&
			!next_hop_find(to, known->replaces))
			LIST_ADD(to, (struct next_hop){.address = known->replaces});
	}
}

/* A probe may be lost. That must neither end a conflict, nor hide one from a diagnosis or a new link. */
static void order_questions(
	struct inspection *k, const struct alloc_row *row, const struct link_findings *found)
{
	const bool has_conflict = problem_find(row, PROBLEM_CONFLICT) != NULL;
	const bool is_probed =
		k->probed_ms > 0 && (k->is_new || k->probed_ms > ago(PROBE_LASTS_MS));
	struct probe_request request = {.urgency = k->urgency,
		.probes = k->probes || has_conflict,
		.n_tries = has_conflict                                 ? 3
			   : k->probes && k->urgency != URGENCY_ROUTINE ? 2
									: 1,
		.proxy_mac = row->routers && row->routers->proxy_mac
				     ? row->routers->proxy_mac
				     : taken_proxy(&k->s->address_turns.taken),
		.since_ms = k->since_ms,
		.asks_itself = k->takes_turn || k->order.done,
		.is_new = k->is_new,
		.is_deaf = found->is_intercepted.v,
		.node_ifindex = found->node_ifindex.v,
		.router = found->router};

	for (size_t i = 0; can_ask(found) && i < found->addresses.n; i++)
		if ((request.probes || !is_probed) && !why_rivals_are_not_asked(k->s, row) &&
			strlist_has(&row->addresses, found->addresses.v[i]))
			strlist_add(&request.addresses, found->addresses.v[i]);
	list_hops(k, row, found, &request.hops);
	k->questions = probes_order(k->s, k->link->key, &request, on_answers, k);
	strlist_fini(&request.addresses);
	free(request.hops.v);
}

/* --- the findings ------------------------------------------------------------------------- */

static void add_answers_of_hops(const struct inspection *k, struct link_findings *to)
{
	const struct next_hop *router;

	LIST_FOR_EACH (struct next_hop, hop, &to->next_hops) {
		const struct next_hop *asked = next_hop_find(&k->answers.hops, hop->address);

		hop->answers = asked ? asked->answers : (struct rec_bool){};
		str_replace(&hop->mac, asked ? asked->mac : NULL);
		if (to->ways && hop->answers.set &&
			str_equal(to->ways->out->gateway, hop->address))
			to->ways->out->next_hop.v = hop->answers.v ? HOP_ANSWERS : HOP_SILENT;
	}
	router = to->router ? next_hop_find(&to->next_hops, to->router) : NULL;
	if (!router)
		return;
	to->router_answers = router->answers;
	to->router_answers_node = k->answers.answers_node;
	if (!router->answers.set)
		to->router_unasked = xstrdup(k->answers.why_unasked ? k->answers.why_unasked
								    : "it has just changed");
	if (router->answers.v)
		to->lacks_uplink = (struct rec_bool){};
}

static void add_rivals(
	const struct inspection *k, const struct alloc_row *row, struct link_findings *to)
{
	struct strmap siblings = to->rivals;
	const struct strmap *sources[] = {&k->answers.rivals, &siblings};
	const char *why = why_rivals_are_not_asked(k->s, row);

	to->rivals = (struct strmap){};
	for (size_t i = 0; i < ARRAY_SIZE(sources); i++)
		LIST_FOR_EACH (const struct strmap_entry, rival, sources[i])
			if (is_rival_host(k->s, row, &to->next_hops, rival))
				strmap_set(&to->rivals, rival->key, rival->value);
	strmap_fini(&siblings);
	str_replace(&to->unasked, why ? why : k->answers.why_unprobed);
}

/* Pods that have started since a router fell silent have never heard it. */
static void inspect_latecomers(struct statd *s, const struct alloc_row *first)
{
	TABLE_FOR_EACH (at, s->tables.allocations) {
		const struct alloc_row *row = alloc_row_of(at);

		if (routers_have_unknown(row) &&
			str_equal(row->logical_pool, first->logical_pool) &&
			row_can_be_inspected(s, row))
			inspection_soon(s, at->key, INSPECT_OUTDATED);
	}
}

/* Only one link of a network asks its next hops, so the others learn of a silence from that link. */
static void warn_network(struct inspection *k, const struct alloc_row *first)
{
	k->has_warned = true;
	TABLE_FOR_EACH (at, k->s->tables.allocations) {
		const struct alloc_row *row = alloc_row_of(at);

		if (!row->routers || router_problem_of(row) ||
			!str_equal(row->logical_pool, first->logical_pool) ||
			!row_may_be_probed(k->s, row) || strcmp(at->key, k->link->key) == 0)
			continue;
		LIST_FOR_EACH (const struct next_hop, hop, &k->answers.hops)
			if (hop->answers.set && !hop->answers.v &&
				next_hop_find(&row->routers->hops, hop->address))
				inspection_soon(k->s, at->key, INSPECT_SILENCE);
	}
}

static void save_known_routers(struct statd *s)
{
	struct err err;

	known_routers_keep(&s->watch.known, &s->config.spec);
	config_status_changed(&s->cluster.status);
	if (s->options->claims_dir &&
		known_routers_save(&s->watch.known, store_dir_fd(s->store), &err) < 0)
		LOG(WARN, FIELDS(F("err", err.message)),
			"cannot save which routers have answered; one that is dead at the next boot is not reported");
}

static void share_with_node(
	struct inspection *k, const struct alloc_row *row, const struct link_findings *found)
{
	struct known_routers *known = &k->s->watch.known;
	const bool has_news = routers_make_known(row, found, known);
	const bool has_mistake = !k->is_pending && routers_blame(row, &k->answers.hops,
							   &k->answers.heard_by_others, known);

	if (has_news || has_mistake)
		save_known_routers(k->s);
	if (has_news)
		inspect_latecomers(k->s, row);
}

uint64_t inspection_add_answers(
	struct observed_link *link, struct alloc_row *row, struct observation *seen)
{
	struct inspection *k = link->inspection;

	k->n_unread = 0;
	if (!k->has_answers)
		return 0;
	seen->has_answers = true;
	seen->has_probed = k->answers.has_probed;
	add_answers_of_hops(k, &seen->link);
	add_rivals(k, row, &seen->link);
	routers_remember(row, &seen->link);
	routers_remember_proxy(row, taken_proxy(&k->s->address_turns.taken));
	routers_recall(row, &seen->link, &k->s->watch.known);
	if (k->answers.has_probed)
		k->probed_ms = seen->link.rivals.n == 0 ? now_ms() : 0;
	k->owes_probe &= !k->answers.has_probed && can_ask(&seen->link);
	if (can_ask(&seen->link))
		take_over_change(k);
	return k->began_ms;
}

static bool has_problem(const struct inspection *k, const struct alloc_row *row)
{
	return k->is_pending || problem_find(row, PROBLEM_CONFLICT) || router_problem_of(row);
}

void inspection_update_row(
	struct observed_link *link, struct alloc_row *row, const struct consequences *c)
{
	struct inspection *k = link->inspection;

	k->is_pending = c->is_pending;
	row->is_inspection_due.v = row->is_inspection_due.set =
		has_problem(k, row) || problem_find(row, PROBLEM_NO_CARRIER) ||
		routers_await_verdict(row) || (k->owes_probe && row->is_inspection_due.v);
}

/* A short interval of the watch also shortens the pauses. */
static void repeat_later(struct inspection *k)
{
	const uint64_t confirm_ms =
		MAX(k->began_ms + CONFIRM_PERIOD_MS, now_ms() + LEAST_PAUSE_MS) - now_ms();
	const uint64_t pause_ms =
		MIN(k->is_pending ? confirm_ms : k->pause_ms, watch_interval_ms(k->s));

	schedule_round(k, k->is_pending ? URGENCY_NETWORK : URGENCY_POD, pause_ms);
	k->since_ms -= MIN(pause_ms, SHARING_MS);
	if (!k->is_pending)
		k->pause_ms = MIN(2 * k->pause_ms, MOST_PAUSE_MS);
}

/* A broadcast from the link's only IPv4 address has announced it already. */
static void see_broadcast(struct inspection *k, const struct alloc_row *row)
{
	size_t n_ipv4 = 0;

	for (size_t i = 0; i < row->addresses.n; i++)
		n_ipv4 += !is_ipv6(row->addresses.v[i]);
	k->announces &= !(k->is_new && k->answers.has_broadcast && n_ipv4 == 1);
}

/* The path to the LAN may begin to work after the link has announced itself, as behind a switch with STP. Only the first answer of
 * a next hop shows that, so a new link asks a silent one again for a while. */
static void see_path(struct inspection *k, const struct link_findings *found,
	const struct link_check *routers)
{
	struct observed_link *link = k->link;
	const uint64_t age_ms = now_ms() - link->unheard.since_ms;

	if (!link->unheard.since_ms)
		return;
	if (routers->result == CHECK_GOOD || (can_ask(found) && found->next_hops.n == 0)) {
		k->announces |= link->unheard.was_silent;
		k->is_late |= link->unheard.was_silent;
		link->unheard = (struct unheard){};
		return;
	}
	link->unheard.was_silent = true;
	if (routers->cause == CAUSE_NO_KNOWN_HOP && age_ms < UNHEARD_MS) {
		link->asks_again = true;
		observed_link_by(link, AT_LOOK, now_ms() + MAX(age_ms, CONFIRM_PERIOD_MS));
	}
}

static void end_round(
	struct inspection *k, struct link_findings *found, const struct link_check *routers)
{
	const struct alloc_row *row = observed_row(k->link);

	if (row_is_watched(k->s, row) && pool_of_row(&k->s->config.spec, row))
		share_with_node(k, row, found);
	if (!k->has_warned && routers->result == CHECK_BAD)
		warn_network(k, row);
	see_broadcast(k, row);
	see_path(k, found, routers);
	if (routers_confirm_subnet(row, found))
		free(take_ptr(
			found->other_subnet)); /* or statctl would blame the network's subnet */
	found->lost_hop = xstrdup_opt(routers->hop);
	end_order(k, found, NULL);
	if (!k->is_pending)
		end_change(k);
	k->is_suspect = routers->result != CHECK_GOOD &&
			(k->is_suspect || k->answers.has_asked_in_vain);
	k->is_new = k->takes_turn = k->probes = false;
	if (has_problem(k, row)) {
		repeat_later(k);
	} else if (k->owes_probe) {
		k->probes = true;
		k->owes_probe = false;
		schedule_round(k, URGENCY_ROUTINE, 0);
		k->since_ms = 0;
	} else {
		if (k->announces && can_ask(found))
			probes_announce(
				k->s, k->link->key, MAX(k->urgency, URGENCY_POD), k->is_late);
		inspection_free(k);
	}
}

void inspection_go_on(
	struct observed_link *link, struct observation *seen, const struct link_checks *checks)
{
	struct inspection *k = link->inspection;

	if (seen->has_answers) {
		end_round(k, &seen->link, &checks->of[SUBJECT_ROUTERS]);
	} else if (k->has_new_mac) {
		k->has_new_mac = false;
		link->steps |= can_ask(&seen->link) ? ANNOUNCES_MAC : 0;
		schedule_round(k, k->urgency, CHANGE_PAUSE_MS);
	} else {
		order_questions(k, observed_row(link), &seen->link);
	}
}

/* --- the readings ------------------------------------------------------------------------- */

static bool has_silent_hop(const struct next_hops *hops)
{
	LIST_FOR_EACH (const struct next_hop, hop, hops)
		if (hop->answers.set && !hop->answers.v)
			return true;
	return false;
}

/* A switch's answer to the last round's broadcast has also confirmed the kernel's entry, so only a later confirmation counts. */
static uint64_t confirmation_ms(const struct inspection *k)
{
	return MIN(MIN(CONFIRMED_MS, watch_interval_ms(k->s) / 2), now_ms() - k->asked_ms);
}

void inspection_prepare(
	struct observed_link *link, struct device_read *to, struct device_attach *description)
{
	const struct alloc_row *row = observed_row(link);
	const struct inspection *k = link->inspection;

	to->confirmed_ms.v = (int64_t)confirmation_ms(k);
	to->failed_ms.v = (int64_t)MIN(2 * watch_interval_ms(k->s), now_ms() - k->asked_ms);
	to->destination = k->order.destination;
	if (!k->has_answers)
		return;
	to->has_silence = (struct rec_bool){has_silent_hop(&k->answers.hops), true};
	to->reads_children = (struct rec_bool){
		(k->answers.has_probed || k->is_new) && !why_rivals_are_not_asked(k->s, row),
		true};
	to->reads_macvlans =
		(struct rec_bool){k->order.done || problem_find(row, PROBLEM_CONFLICT), true};
	if (!k->order.done)
		return;
	attach_add_cluster(k->s, row, description);
	to->description = description;
	to->connection = k->order.connection;
}
