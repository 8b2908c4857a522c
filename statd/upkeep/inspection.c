/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/upkeep/inspection.h"

#include "common/base/log.h"
#include "common/record/check.h"
#include "statd/plan/claim_follow.h"
#include "statd/probes/probes.h"
#include "statd/upkeep/findings.h"
#include "statd/upkeep/follow.h"
#include "statd/upkeep/routers.h"
#include "statd/upkeep/settle.h"

#define FIRST_PAUSE_MS    2000 /* between two announcements: RFC 5227, 1.1 */
#define MOST_PAUSE_MS     60000
#define CONFIRM_PERIOD_MS 4000 /* of the rounds that confirm a silence */
#define LEAST_PAUSE_MS    500
#define CHANGE_PAUSE_MS   100 /* a change may come in several steps */
#define CHANGE_ATTEMPTS 3 /* after which a link that cannot be inspected holds up no rollout */
#define ASK_ATTEMPTS    3 /* after which a round is judged without its answers */
#define SUCCESSOR_WAIT_MS 60000
#define SHARING_MS        1000 /* a repetition accepts another link's result of this age */
#define PROBE_LASTS_MS 30000 /* for so long an address is not probed again before a question */
#define CONFIRMED_MS                                                                           \
	5000 /* a hop that the kernel has heard from within this time is not asked */

struct inspection {
	UT_hash_handle hh;
	struct statd *s;
	struct retry retry;
	char *pool;
	enum probe_urgency urgency;
	bool is_due;       /* the claim's next settle reads the link */
	bool has_answers;  /* that reading is the second one of its round */
	bool is_new;       /* the link has had no round yet */
	bool probes;       /* this round probes the addresses */
	bool owes_probe;   /* a round must do that when the next hops are judged */
	bool announces;    /* at the end */
	bool has_new_mac;  /* the next round begins by announcing it */
	bool is_of_change; /* a change of the link has started it, and it has no verdict yet */
	bool is_resumed;   /* the claim's status may show a problem from before a restart */
	bool is_pending;   /* the last verdict waits for a confirmation */
	bool takes_turn;
	bool is_suspect; /* the link may be the only one that is cut off */
	bool has_warned; /* the other links of its network know of the silence */
	struct silence silence;
	uint64_t pause_ms;  /* before a repetition */
	uint64_t began_ms;  /* this round */
	uint64_t since_ms;  /* as in struct probe_request */
	uint64_t asked_ms;  /* when the last answers came */
	uint64_t probed_ms; /* when no host had answered for the addresses; 0: never */
	struct inspection_order order; /* of a diagnosis; without done() there is none */
	struct probe_order *questions;
	struct probe_result answers;
	unsigned n_failures; /* of the questions, in a row */
	unsigned
		restarts; /* so far; the answer to a reading from before the last one is ignored */
	unsigned asked_at; /* restarts when the last reading was sent */
	char key[];
};

static struct inspection *find_inspection(const struct statd *s, const char *key)
{
	return HASH_GET(s->goals.inspections, key);
}

static uint64_t interval_ms(const struct statd *s)
{
	return s->options->watch_interval_ms > 0 ? (uint64_t)s->options->watch_interval_ms
						 : WATCH_INTERVAL_S * UINT64_C(1000);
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
			row_may_be_probed(k->s, alloc_row_of(at))) {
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
	const struct inspection *k = s->goals.inspections;

	while (k && !k->is_of_change)
		k = k->hh.next;
	return k || s->goals.unjudged.n > 0;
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
	(void)retry_cancel(&k->s->goals.retries, &k->retry);
	HASH_DEL(k->s->goals.inspections, k);
	probe_result_fini(&k->answers);
	free(k->pool);
	free(k);
}

static void drop_inspection(struct retry *retry)
{
	inspection_free(container_of(retry, struct inspection, retry));
}

/* If the settle does not get as far as the step, the retry asks again. */
static void on_reading_due(struct retry *retry)
{
	struct inspection *k = container_of(retry, struct inspection, retry);
	const struct alloc_row *row = table_get(k->s->tables.allocations, k->key);
	struct err err;

	if (!row_can_be_inspected(k->s, row)) {
		(void)err_set(&err, ERR_CONFLICT, "%s",
			row && row->state.v == STATE_ATTACHED
				? "netclaim has just restarted, and the container runtime has not passed it the pod yet. Try again in a few seconds"
				: "the device is not attached to a running pod");
		end_order(k, NULL, &err);
		hand_over_change(k);
		inspection_free(k);
		return;
	}
	if (k->questions) { /* the alarm only keeps it in the list of what a stop frees */
		retry_in(&k->s->goals.retries, retry, MOST_PAUSE_MS);
		return;
	}
	k->is_due = true;
	settle_soon(k->s, row->claim_uid)->chores |= DUE(STEP_INSPECT);
	retry_later(&k->s->goals.retries, retry, PEER_NONE, RETRY_NO_LIMIT);
}

static void schedule_reading(struct inspection *k, uint64_t delay_ms)
{
	k->is_due = false;
	k->retry.attempts = 0;
	retry_in(&k->s->goals.retries, &k->retry, delay_ms);
}

static void schedule_round(struct inspection *k, enum probe_urgency urgency, uint64_t delay_ms)
{
	probes_cancel(take_ptr(k->questions));
	k->restarts++;
	k->has_answers = false;
	k->urgency = k->order.done ? URGENCY_DIAGNOSIS : urgency;
	k->began_ms = k->since_ms = now_ms() + delay_ms;
	schedule_reading(k, delay_ms);
}

/* A probe that only routine has asked for must not delay a more urgent round. */
static struct inspection *inspect_anew(
	struct statd *s, const char *key, enum probe_urgency urgency, uint64_t delay_ms)
{
	struct inspection *k = find_inspection(s, key);

	if (!k) {
		const struct alloc_row *row = table_get(s->tables.allocations, key);

		k = xcalloc(1, sizeof(*k) + strlen(key) + 1);
		memcpy(k->key, key, strlen(key) + 1);
		k->s = s;
		k->pool = row ? xstrdup_opt(row->logical_pool) : NULL;
		k->retry = (struct retry){.run = on_reading_due, .drop = drop_inspection};
		k->pause_ms = FIRST_PAUSE_MS;
		HASH_ADD_STR(s->goals.inspections, key, k);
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

void inspection_start(struct statd *s, const char *key, struct alloc_row *row)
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
	k->is_resumed = k->probes = true;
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
		k->owes_probe = k->announces = true;
		k->probed_ms = 0;
	}
}

bool inspection_is_under_way(const struct statd *s, const char *key)
{
	return find_inspection(s, key) != NULL;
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
		k->since_ms = ago(2 * interval_ms(s));
}

void inspection_see_change(struct statd *s, const char *key)
{
	struct inspection *k;

	if (s->stopping || !manager_inspects(table_get(s->tables.allocations, key)))
		return;
	k = inspect_anew(s, key, URGENCY_NETWORK, CHANGE_PAUSE_MS);
	k->is_of_change = k->has_warned = true;
	k->is_suspect = false;
	k->silence = (struct silence){};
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
	schedule_reading(k, 0);
}

static bool can_ask(const struct link_findings *found)
{
	return found->is_up.v && found->has_carrier.v && !found->is_bridged.v &&
	       !found->is_stp_blocked.v && !found->lacks_arp.v;
}

/* The replaced hop of a silent one is asked, too: routers_blame(). The list borrows its texts. */
static void list_hops(const struct inspection *k, const struct alloc_row *row,
	const struct link_findings *found, struct next_hops *to)
{
	const bool is_suspect = k->is_suspect || problem_find(row, PROBLEM_ROUTER_SILENT);

	LIST_FOR_EACH (const struct next_hop, hop, &found->next_hops) {
		const struct next_hop *known =
			row->routers ? next_hop_find(&row->routers->hops, hop->address) : NULL;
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
	k->questions = probes_order(k->s, k->key, &request, on_answers, k);
	schedule_reading(k, MOST_PAUSE_MS);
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
		if (hop->answers.set && str_equal(to->route_gateway, hop->address))
			to->next_hop_is_silent = (struct rec_bool){!hop->answers.v, true};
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

/* The link may have lost the address since the question. */
static char *describe_conflict(const struct link_findings *found, const struct alloc_row *row)
{
	if (found->rivals.n == 0 || (config_withholds_lease(row->config) &&
					    str_equal(row->leased, found->rivals.v[0].key)))
		return NULL;
	return xasprintf(
		"the host %.*s also has its address %s: give that host another address, or %sdelete the pod",
		TAKEN_MAC_SIZE - 1, found->rivals.v[0].value, found->rivals.v[0].key,
		row->leased
			? "take this one out of the DHCP server's range and "
			: "exclude this one from the network (or choose another, if it is static) and ");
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
			!row_may_be_probed(k->s, row) || strcmp(at->key, k->key) == 0)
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

/* Returns whether the row has changed. */
static bool take_routers(
	struct inspection *k, struct alloc_row *row, const struct link_findings *found)
{
	const enum routers_care care = !row_is_watched(k->s, row) ? ROUTERS_UNWATCHED
				       : k->order.done            ? ROUTERS_DIAGNOSED
								  : ROUTERS_WATCHED;
	struct routers_verdict verdict;
	bool has_changed = false;

	routers_remember(row, found);
	routers_remember_proxy(row, taken_proxy(&k->s->address_turns.taken));
	routers_recall(row, found, &k->s->watch.known);
	verdict = routers_judge(row, found, care, &k->silence);
	k->is_pending = verdict.is_pending;
	for (enum problem_kind kind = PROBLEM_ROUTER_SILENT; kind <= PROBLEM_ROUTER_LOST;
		kind++) {
		const enum event_reason reason =
			kind == PROBLEM_ROUTER_LOST ? EVENT_ROUTER_LOST : EVENT_ROUTER_SILENT;

		/* a problem that only gets another cause is not over */
		has_changed |= verdict.message && kind != verdict.kind
				       ? problem_set(row, kind, NULL)
				       : finding_set(k->s, row, kind, reason, verdict.message);
	}
	if (!k->is_pending)
		routers_end_change(row);
	if (care != ROUTERS_UNWATCHED && pool_of_row(&k->s->config.spec, row))
		share_with_node(k, row, found);
	if (!k->has_warned && (k->silence.n_silent > 0 || verdict.message))
		warn_network(k, row);
	free(verdict.message);
	return has_changed;
}

/* Returns whether there is a problem, or may be one. */
static bool take_findings(struct goal *g, struct allocation *a, struct inspection *k,
	const struct link_findings *found)
{
	cleanup_free char *conflict = describe_conflict(found, allocation_row(g, a));
	bool has_changed = k->is_resumed, has_problem;
	struct alloc_row row;

	allocation_take(g, a, &row);
	if (found->has_carrier.v || !found->is_up.v) /* a lost carrier ends no conflict */
		has_changed |= finding_set(
			g->s, &row, PROBLEM_CONFLICT, EVENT_ADDRESS_CONFLICT, conflict);
	has_changed |= take_routers(k, &row, found);
	if (has_changed)
		allocation_changes_status(a, STATUS_DELAY_MS);
	has_problem = conflict || k->is_pending || problem_find(&row, PROBLEM_ROUTER_SILENT) ||
		      problem_find(&row, PROBLEM_ROUTER_LOST);
	row.is_inspection_due.v = row.is_inspection_due.set =
		has_problem || problem_find(&row, PROBLEM_NO_CARRIER) ||
		routers_await_verdict(&row) || (k->owes_probe && row.is_inspection_due.v);
	(void)allocation_put(g, a, &row);
	k->is_resumed = false;
	return has_problem;
}

/* A short interval of the watch also shortens the pauses. */
static void repeat_later(struct inspection *k)
{
	const uint64_t confirm_ms =
		MAX(k->began_ms + CONFIRM_PERIOD_MS, now_ms() + LEAST_PAUSE_MS) - now_ms();
	const uint64_t pause_ms =
		MIN(k->is_pending ? confirm_ms : k->pause_ms, interval_ms(k->s));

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

static void end_round(struct goal *g, struct allocation *a, struct inspection *k,
	const struct link_findings *read)
{
	struct link_findings found;
	bool has_problem;

	rec_copy(&rec_link_findings, &found, read);
	add_answers_of_hops(k, &found);
	add_rivals(k, allocation_row(g, a), &found);
	if (k->answers.has_probed)
		k->probed_ms = found.rivals.n == 0 ? now_ms() : 0;
	k->owes_probe &= !k->answers.has_probed && can_ask(&found);
	if (can_ask(&found))
		take_over_change(k);
	has_problem = take_findings(g, a, k, &found);
	see_broadcast(k, allocation_row(g, a));
	if (routers_confirm_subnet(allocation_row(g, a), &found))
		free(take_ptr(
			found.other_subnet)); /* or statctl would blame the network's subnet */
	end_order(k, &found, NULL);
	if (!k->is_pending)
		end_change(k);
	k->is_suspect = k->answers.is_cut_off_alone;
	k->is_new = k->takes_turn = k->probes = false;
	if (has_problem) {
		repeat_later(k);
	} else if (k->owes_probe) {
		k->probes = true;
		k->owes_probe = false;
		schedule_round(k, URGENCY_ROUTINE, 0);
		k->since_ms = 0;
	} else {
		if (k->announces && can_ask(&found))
			probes_announce(k->s, k->key, MAX(k->urgency, URGENCY_POD), false);
		inspection_free(k);
	}
	rec_fini(&rec_link_findings, &found);
}

static void on_inspected(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	struct inspection *k = find_inspection(g->s, a->key);

	if (!k || k->asked_at != k->restarts || (err && g->silent != PEER_NONE))
		return;
	if (err) {
		LOG(DEBUG, FIELDS(F("claim", a->claim->uid), F("err", err->message)),
			"a link cannot be inspected");
		end_order(k, NULL, err);
		if (k->retry.attempts >= CHANGE_ATTEMPTS)
			end_change(k);
		return;
	}
	k->has_new_mac = false;
	if (k->has_answers)
		end_round(g, a, k, result);
	else
		order_questions(k, allocation_row(g, a), result);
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
	return MIN(MIN(CONFIRMED_MS, interval_ms(k->s) / 2), now_ms() - k->asked_ms);
}

void step_inspect(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	struct inspection *k = find_inspection(g->s, a->key);
	struct device_alloc alloc = row_alloc_with_place(row);
	struct device_inspect request = {.allocation = &alloc, .if_name = row->pod_if_name};
	struct device_attach description = {.allocation = &alloc,
		.if_name = plan_if_name(row->config, row->prepared),
		.sandbox_id = row->sandbox_id};
	int fds[2];

	if (!k || !k->is_due)
		return;
	k->asked_at = k->restarts;
	request.has_new_mac = (struct rec_bool){k->has_new_mac, k->has_new_mac};
	request.confirmed_ms = (struct rec_int){(int64_t)confirmation_ms(k), true};
	request.failed_ms = (struct rec_int){
		(int64_t)MIN(2 * interval_ms(g->s), now_ms() - k->asked_ms), true};
	request.is_last = (struct rec_bool){k->has_answers, true};
	request.has_silence =
		(struct rec_bool){k->has_answers && has_silent_hop(&k->answers.hops), true};
	request.reads_children =
		(struct rec_bool){k->has_answers && (k->answers.has_probed || k->is_new) &&
					  !why_rivals_are_not_asked(g->s, row),
			true};
	request.destination = k->order.destination;
	if (k->order.done && k->has_answers) {
		attach_add_cluster(g->s, row, &description);
		request.description = &description;
		request.mac = row->mac;
		request.connection = k->order.connection;
	}
	allocation_fds(g, a, fds);
	goal_call(g, allocation_manager(g, a), API_DEVICE_INSPECT, &request, &fds[1],
		on_inspected);
	attach_drop_cluster(&description);
}
