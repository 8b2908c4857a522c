/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/upkeep/inspection.h"

#include <utlist.h>

#include "common/base/log.h"
#include "statd/plan/claim_follow.h"
#include "statd/upkeep/findings.h"
#include "statd/upkeep/follow.h"
#include "statd/upkeep/routers.h"
#include "statd/upkeep/settle.h"

#define FIRST_PAUSE_MS   2000 /* between two announcements: RFC 5227, 1.1 */
#define MOST_PAUSE_MS    60000
#define CONFIRM_PAUSE_MS 3000 /* between the inspections that confirm a silence */
#define CHANGE_PAUSE_MS  100  /* a change may come in several steps */
#define CHANGE_ATTEMPTS  3 /* after which a link that cannot be inspected holds up no rollout */
#define MAX_PROBES       16 /* at the same time, without those of diagnoses: each is a process */
#define PROBE_WAIT_MS                                                                          \
	60000 /* for its turn and its answer; then the next round begins without it */

/* Before each round after the first. */
static const uint64_t round_pauses_ms[] = {300, 500, 700};

struct inspection {
	struct inspection *prev, *next;
	struct statd *s;
	char *key;
	struct retry retry;
	unsigned round;
	bool is_due;        /* the claim's next settle does the round */
	bool announces;     /* the last step is still to come */
	bool is_announcing; /* it is next */
	bool has_new_mac;   /* the next round begins by announcing it */
	bool is_of_change;  /* a change of the link has started it, and it has no verdict yet */
	bool is_resumed;    /* the claim's status may show a problem from before a restart */
	bool is_pending;    /* the last verdict waits for a confirmation */
	bool skips_rivals;
	struct silence silence;
	uint64_t pause_ms; /* before a repetition */
	struct strmap rivals;
	struct inspection_order order; /* of a diagnosis; without done() there is none */
	/* the probe from the pod's own link, between the first two rounds */
	struct netns_probe question; /* has addresses while it waits for its turn */
	struct rpc_pending *probe;
	char *unasked; /* why it has failed */
	unsigned
		restarts; /* so far; the answer to a round from before the last one is ignored */
	unsigned asked_at; /* restarts when the last round was sent */
};

static struct inspection *find_inspection(const struct statd *s, const char *key)
{
	struct inspection *k = s->goals.inspections;

	while (k && strcmp(k->key, key) != 0)
		k = k->next;
	return k;
}

/* --- the life of an inspection ------------------------------------------------------------ */

static void end_order(
	struct inspection *k, const struct link_findings *found, const struct err *err)
{
	const struct inspection_order order = k->order;

	k->order = (struct inspection_order){0};
	if (order.done)
		order.done(order.ctx, found, err);
}

static void send_waiting_probes(struct statd *s);

static void cancel_probe(struct inspection *k)
{
	strlist_fini(&k->question.addresses);
	if (!k->probe)
		return;
	rpc_cancel(take_ptr(k->probe));
	send_waiting_probes(k->s);
}

static void end_change(struct inspection *k)
{
	if (k->is_of_change && !k->s->stopping)
		config_status_changed(&k->s->cluster.status);
	k->is_of_change = false;
}

static void inspection_free(struct inspection *k)
{
	end_change(k);
	end_order(k, NULL, NULL);
	cancel_probe(k);
	(void)retry_cancel(&k->s->goals.retries, &k->retry);
	DL_DELETE(k->s->goals.inspections, k);
	strmap_fini(&k->rivals);
	free(k->unasked);
	free(k->key);
	free(k);
}

static void drop_inspection(struct retry *retry)
{
	inspection_free(container_of(retry, struct inspection, retry));
}

/* If the settle does not get as far as the step, the retry asks again. */
static void on_round_due(struct retry *retry)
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
		inspection_free(k);
		return;
	}
	cancel_probe(k);
	k->is_due = true;
	settle_soon(k->s, row->claim_uid)->chores |= DUE(STEP_INSPECT);
	retry_later(&k->s->goals.retries, retry, PEER_NONE, RETRY_NO_LIMIT);
}

static void schedule_round(struct inspection *k, unsigned round, uint64_t delay_ms)
{
	k->round = round;
	k->is_due = false;
	k->retry.attempts = 0;
	retry_in(&k->s->goals.retries, &k->retry, delay_ms);
}

static struct inspection *inspect_anew(struct statd *s, const char *key, uint64_t delay_ms)
{
	struct inspection *k = find_inspection(s, key);

	if (!k) {
		k = NEW(struct inspection, .s = s, .key = xstrdup(key),
			.retry = {.run = on_round_due, .drop = drop_inspection},
			.pause_ms = FIRST_PAUSE_MS);
		DL_APPEND(s->goals.inspections, k);
	}
	k->restarts++;
	cancel_probe(k);
	k->is_announcing = k->skips_rivals = false;
	schedule_round(k, 0, delay_ms);
	return k;
}

static bool manager_inspects(const struct statd *s, const struct alloc_row *row)
{
	return manager_type_parse(row->manager)->moves_link &&
	       peer_can(&s->peers, peer_role_of_manager(row->manager), ABILITY_INSPECT);
}

void inspection_start(struct statd *s, const char *key, struct alloc_row *row)
{
	if (s->stopping || !manager_inspects(s, row) ||
		(!config_has_addresses(row->config) && !alloc_row_is_on_bridge(row) &&
			!row->is_inspection_due.v))
		return;
	row->is_inspection_due = (struct rec_bool){true, true};
	inspect_anew(s, key, FIRST_PAUSE_MS)->announces = true;
}

void inspection_resume(struct statd *s, const char *key)
{
	struct inspection *k;

	if (find_inspection(s, key) || s->stopping)
		return;
	k = inspect_anew(s, key, FIRST_PAUSE_MS);
	k->is_resumed = true;
	k->is_of_change = routers_await_verdict(table_get(s->tables.allocations, key));
}

void inspection_see_new_mac(struct statd *s, const char *key)
{
	if (!s->stopping && manager_inspects(s, table_get(s->tables.allocations, key)))
		inspect_anew(s, key, 0)->has_new_mac = true;
}

/* Another host may have taken an address while the cable was out. */
void inspection_see_carriers(struct statd *s)
{
	TABLE_FOR_EACH (at, s->tables.allocations) {
		const struct alloc_row *row = alloc_row_of(at);
		const char *fault = carrier_fault(s, row);

		if (s->stopping || str_equal(fault, problem_text(row, PROBLEM_NO_CARRIER)))
			continue;
		(void)settle_soon(s, row->claim_uid); /* which calls carrier_follow() */
		if (!fault && manager_inspects(s, row))
			inspect_anew(s, at->key, FIRST_PAUSE_MS)->announces = true;
	}
}

bool inspection_is_under_way(const struct statd *s, const char *key)
{
	return find_inspection(s, key) != NULL;
}

void inspection_soon(struct statd *s, const char *key)
{
	if (!find_inspection(s, key) && !s->stopping &&
		manager_inspects(s, table_get(s->tables.allocations, key)))
		(void)inspect_anew(s, key, 0);
}

/* The probes for address conflicts are left out: a change cannot cause a conflict, and probing all pods would delay the verdict. */
void inspection_see_change(struct statd *s, const char *key)
{
	struct inspection *k = find_inspection(s, key);
	const bool skips_rivals = !k || k->skips_rivals;

	if (s->stopping || !manager_inspects(s, table_get(s->tables.allocations, key)))
		return;
	k = inspect_anew(s, key, CHANGE_PAUSE_MS);
	k->is_of_change = true;
	k->skips_rivals = skips_rivals;
	k->silence = (struct silence){0};
	k->pause_ms = FIRST_PAUSE_MS;
}

bool inspections_judge_a_change(const struct statd *s)
{
	const struct inspection *k = s->goals.inspections;

	while (k && !k->is_of_change)
		k = k->next;
	return k != NULL;
}

bool inspection_order(struct statd *s, const char *key, const struct inspection_order *order)
{
	const struct inspection *k = find_inspection(s, key);

	if (s->stopping || (k && k->order.done))
		return false;
	inspect_anew(s, key, 0)->order = *order;
	return true;
}

void inspection_withdraw(struct statd *s, const char *key)
{
	struct inspection *k = find_inspection(s, key);

	if (k)
		k->order = (struct inspection_order){0};
}

/* --- the probe from the pod's own link ---------------------------------------------------- */

static void on_probed(void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	const struct device_ask_result *r = result;
	struct inspection *k = ctx;

	k->probe = NULL;
	if (err)
		k->unasked = xstrdup(err->kind == ERR_NO_METHOD ? "netnsd is older than statd"
								: err->message);
	for (size_t i = 0; !err && i < r->answers.n; i++)
		strmap_set(&k->rivals, r->answers.v[i].key, r->answers.v[i].value);
	schedule_round(k, 1, round_pauses_ms[0] - (err ? 0 : PROBE_LISTEN_MS));
	send_waiting_probes(k->s);
}

/* Returns false if the link has left its pod. Its next round then ends the inspection. */
static bool send_probe(struct inspection *k)
{
	const struct alloc_row *row = table_get(k->s->tables.allocations, k->key);
	const int netns_fd = row_can_be_inspected(k->s, row)
				     ? sandbox_netns(&k->s->sandboxes, row->sandbox_id)
				     : -1;

	if (netns_fd >= 0)
		k->probe = rpc_start(k->s->loop, peer_conn(&k->s->peers, PEER_NETNSD),
			API_NETNS_PROBE, &k->question, &netns_fd, 0, on_probed, k);
	else
		schedule_round(k, 0, 0);
	strlist_fini(&k->question.addresses);
	return netns_fd >= 0;
}

static void send_waiting_probes(struct statd *s)
{
	size_t n = 0;

	for (const struct inspection *k = s->goals.inspections; k; k = k->next)
		n += k->probe != NULL;
	for (struct inspection *k = s->goals.inspections; k && !s->stopping; k = k->next)
		if (k->question.addresses.n > 0 && (n < MAX_PROBES || k->order.done))
			n += send_probe(k);
}

/* The node's requests reach neither other subnets nor the macvlans on its own link, so the pod's link asks, too. It asks only
 * for addresses of the allocation. */
static void end_first_round(
	struct inspection *k, const struct alloc_row *row, const struct link_findings *found)
{
	strmap_fini(&k->rivals);
	str_replace(&k->unasked, why_rivals_are_not_asked(k->s, row));
	k->question.ifindex = found->ifindex;
	for (size_t i = 0; found->is_asked_by_node.set && i < found->addresses.n; i++)
		if (strlist_has(&row->addresses, found->addresses.v[i]))
			strlist_add(&k->question.addresses, found->addresses.v[i]);
	if (!found->ifindex.set && !k->unasked)
		k->unasked = xstrdup("the device's manager is older than statd");
	schedule_round(k, 1, k->question.addresses.n > 0 ? PROBE_WAIT_MS : round_pauses_ms[0]);
	send_waiting_probes(k->s);
}

/* --- the findings ------------------------------------------------------------------------- */

static void keep_rivals(
	struct inspection *k, const struct alloc_row *row, const struct link_findings *found)
{
	struct strmap probed = k->rivals;
	const struct strmap *sources[] = {&probed, &found->rivals};

	k->rivals = (struct strmap){0};
	for (size_t i = 0; i < ARRAY_SIZE(sources); i++)
		LIST_FOR_EACH (const struct strmap_entry, rival, sources[i])
			if (!str_equal(found->router_mac, rival->value) &&
				is_rival_host(k->s, row, &found->next_hops, rival))
				strmap_set(&k->rivals, rival->key, rival->value);
	strmap_fini(&probed);
	if (found->is_asked_by_node.v)
		str_replace(&k->unasked, NULL);
}

/* The link may have lost the address since the question. */
static char *describe_conflict(const struct inspection *k, const struct alloc_row *row)
{
	if (k->rivals.n == 0 || (config_withholds_lease(row->config) &&
					str_equal(row->leased, k->rivals.v[0].key)))
		return NULL;
	return xasprintf(
		"the host %.*s also has its address %s: give that host another address, or %sdelete the pod",
		TAKEN_MAC_SIZE - 1, k->rivals.v[0].value, k->rivals.v[0].key,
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
			inspection_soon(s, at->key);
	}
}

static void save_known_routers(struct statd *s)
{
	struct err err;

	known_routers_keep(&s->watch.known, &s->config.spec.pools);
	config_status_changed(&s->cluster.status);
	if (s->options->claims_dir &&
		known_routers_save(&s->watch.known, store_dir_fd(s->store), &err) < 0)
		LOG(WARN, FIELDS(F("err", err.message)),
			"cannot save which routers have answered; one that is dead at the next boot is not reported");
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
	routers_store_problem(row);
	if (!k->is_pending)
		routers_end_change(row);
	if (care != ROUTERS_UNWATCHED && pool_of_row(&k->s->config.spec, row) &&
		routers_make_known(row, &k->s->watch.known)) {
		save_known_routers(k->s);
		inspect_latecomers(k->s, row);
	}
	free(verdict.message);
	return has_changed;
}

/* Returns whether there is a problem, or may be one. */
static bool take_findings(struct goal *g, struct allocation *a, struct inspection *k,
	const struct link_findings *found)
{
	cleanup_free char *conflict = describe_conflict(k, allocation_row(g, a));
	bool has_changed = k->is_resumed, has_problem;
	struct alloc_row row;

	allocation_take(g, a, &row);
	has_changed |=
		finding_set(g->s, &row, PROBLEM_CONFLICT, EVENT_ADDRESS_CONFLICT, conflict);
	has_changed |= take_routers(k, &row, found);
	if (has_changed)
		allocation_changes_status(a, STATUS_DELAY_MS);
	has_problem = conflict || k->is_pending || problem_find(&row, PROBLEM_ROUTER_SILENT) ||
		      problem_find(&row, PROBLEM_ROUTER_LOST);
	row.is_inspection_due.v = row.is_inspection_due.set =
		has_problem || problem_find(&row, PROBLEM_NO_CARRIER) ||
		routers_await_verdict(&row);
	(void)allocation_put(g, a, &row);
	k->is_resumed = false;
	return has_problem;
}

/* A short interval of the watch also shortens the pauses. */
static void repeat_later(struct inspection *k)
{
	const uint64_t interval_ms = (uint64_t)k->s->options->watch_interval_ms;
	const uint64_t pause_ms = k->is_pending ? CONFIRM_PAUSE_MS : k->pause_ms;

	schedule_round(k, 0, interval_ms > 0 ? MIN(pause_ms, interval_ms) : pause_ms);
	if (!k->is_pending)
		k->pause_ms = MIN(2 * k->pause_ms, MOST_PAUSE_MS);
}

static void end_rounds(struct goal *g, struct allocation *a, struct inspection *k,
	const struct link_findings *found)
{
	const bool has_problem = take_findings(g, a, k, found);
	struct link_findings answer = *found;

	answer.rivals = k->rivals;
	answer.unasked = k->unasked;
	if (routers_confirm_subnet(allocation_row(g, a), found))
		answer.other_subnet = NULL; /* or statctl would blame the network's subnet */
	end_order(k, &answer, NULL);
	if (!k->is_pending)
		end_change(k);
	if (has_problem) {
		k->skips_rivals = false;
		repeat_later(k);
	} else if (k->announces) {
		k->is_announcing = true;
		a->due |= DUE(STEP_INSPECT);
	} else {
		inspection_free(k);
	}
}

static bool has_silent_hop(const struct link_findings *found)
{
	LIST_FOR_EACH (const struct next_hop, hop, &found->next_hops)
		if (!hop->answers.v)
			return true;
	return found->router_answers.set && !found->router_answers.v; /* of an older manager */
}

static void on_inspected(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	struct inspection *k = find_inspection(g->s, a->key);
	const struct link_findings *found = result;

	if (!k || k->asked_at != k->restarts || (err && g->silent != PEER_NONE))
		return;
	if (err) {
		LOG(DEBUG, FIELDS(F("claim", a->claim->uid), F("err", err->message)),
			"a link cannot be inspected");
		end_order(k, NULL, err);
		if (k->retry.attempts >= CHANGE_ATTEMPTS)
			end_change(k);
	}
	if (k->is_announcing || (err && err->kind == ERR_NO_METHOD)) {
		inspection_free(k);
		return;
	}
	if (err)
		return;
	k->has_new_mac = false;
	if (k->round == 1)
		keep_rivals(k, allocation_row(g, a), found);
	if (k->round == 0)
		end_first_round(k, allocation_row(g, a), found);
	else if (has_silent_hop(found) && k->round < ARRAY_SIZE(round_pauses_ms))
		schedule_round(k, k->round + 1, round_pauses_ms[k->round]);
	else
		end_rounds(g, a, k, found);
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
	request.round = (struct rec_int){k->round, true};
	request.has_new_mac = (struct rec_bool){k->has_new_mac, k->has_new_mac};
	request.announces = (struct rec_bool){k->is_announcing, true};
	request.asks_rivals = (struct rec_bool){
		k->round <= 1 && !k->skips_rivals && !why_rivals_are_not_asked(g->s, row),
		true};
	request.destination = k->order.destination;
	if (k->order.done && k->round > 0) {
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
