/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/upkeep/inspection.h"

#include <inttypes.h>

#include <strings.h>
#include <utlist.h>

#include "common/base/log.h"
#include "statd/allocations/addresses.h"
#include "statd/upkeep/findings.h"
#include "statd/upkeep/follow.h"
#include "statd/upkeep/settle.h"

#define FIRST_PAUSE_MS 2000 /* between two announcements: RFC 5227, 1.1 */
#define MOST_PAUSE_MS  60000
#define MAX_PROBES     16 /* at the same time, without those of diagnoses: each is a process */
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
	bool is_resumed;    /* the claim's status may show a problem from before a restart */
	uint64_t pause_ms;  /* before a repetition */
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

static void inspection_free(struct inspection *k)
{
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
	k->is_announcing = false;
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
	if (!find_inspection(s, key) && !s->stopping)
		inspect_anew(s, key, FIRST_PAUSE_MS)->is_resumed = true;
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

/* The members of a bond may answer with their own MAC addresses. Returns why no host is asked, or NULL. */
static const char *why_not_asked(const struct statd *s, const struct alloc_row *row)
{
	const struct address_pool *pool = row_address_pool(s, row);

	if (config_is_member(row->config))
		return "the answers of a bond's own members look like those of other hosts";
	return pool && pool->conflict_detection.set && !pool->conflict_detection.v
		       ? "the network has conflictDetection: false"
		       : NULL;
}

/* The node's requests reach neither other subnets nor the macvlans on its own link, so the pod's link asks, too. It asks only
 * for addresses of the allocation. */
static void end_first_round(
	struct inspection *k, const struct alloc_row *row, const struct link_findings *found)
{
	strmap_fini(&k->rivals);
	str_replace(&k->unasked, why_not_asked(k->s, row));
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

/* A pod answers ARP for each of its addresses on each of its links, and a router may be a proxy. */
static bool is_rival_host(const struct statd *s, const struct alloc_row *row,
	const struct link_findings *found, const char *address, const char *mac)
{
	FOR_EACH_ALLOC_ROW_WITH (other, &s->tables, ALLOC_BY_SANDBOX, row->sandbox_id)
		if (other->mac && strcasecmp(other->mac, mac) == 0)
			return false;
	return !str_equal(found->router_mac, mac) &&
	       !taken_is_by_proxy(&s->address_turns.taken, address, mac);
}

static void keep_rivals(
	struct inspection *k, const struct alloc_row *row, const struct link_findings *found)
{
	struct strmap probed = k->rivals;
	const struct strmap *sources[] = {&probed, &found->rivals};

	k->rivals = (struct strmap){0};
	for (size_t i = 0; i < ARRAY_SIZE(sources); i++)
		LIST_FOR_EACH (const struct strmap_entry, rival, sources[i])
			if (is_rival_host(k->s, row, found, rival->key, rival->value))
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

static char *describe_silence(const struct alloc_row *row, const struct link_findings *found)
{
	LIST_FOR_EACH (const struct difference, difference, &found->differences)
		if (difference->part.v ==
			PART_LINK) /* the pod's own change may be the reason */
			return NULL;
	if (found->is_stp_blocked.v)
		return xstrdup(STP_BLOCKS ": " ADVICE_STP);
	if (!found->router || found->router_answers.v || !found->router_answers_node.v)
		return NULL;
	if (found->lacks_uplink.v)
		return xstrdup(LACKS_UPLINK ": " ADVICE_UPLINK);
	if (alloc_row_host_vlan(row))
		return xasprintf(
			"the router %s answers the node, but not the pod in VLAN %" PRId64
			". Check the network's parent and vlan. " ADVICE_VLAN_BYPASS,
			found->router, alloc_row_host_vlan(row));
	return xasprintf("the router %s answers the node, but not the pod. %s", found->router,
		row->prepared->shares_mac.v
			? "Check the network's parent and vlan, and whether the switch or the cloud drops addresses that it has not assigned"
			: "A hypervisor or switch may drop frames from the pod's MAC address: allow them, or use the type ipvlan. Otherwise check the network's parent and vlan");
}

/* Returns whether there is a problem. */
static bool take_findings(struct goal *g, struct allocation *a, struct inspection *k,
	const struct link_findings *found)
{
	cleanup_free char *conflict = describe_conflict(k, allocation_row(g, a));
	cleanup_free char *silence = describe_silence(allocation_row(g, a), found);
	bool has_changed = k->is_resumed;
	struct alloc_row row;

	allocation_take(g, a, &row);
	has_changed |=
		finding_set(g->s, &row, PROBLEM_CONFLICT, EVENT_ADDRESS_CONFLICT, conflict);
	has_changed |=
		finding_set(g->s, &row, PROBLEM_ROUTER_SILENT, EVENT_ROUTER_SILENT, silence);
	if (has_changed)
		allocation_changes_status(a, STATUS_DELAY_MS);
	row.is_inspection_due.v = row.is_inspection_due.set =
		conflict || silence || problem_find(&row, PROBLEM_NO_CARRIER);
	(void)allocation_put(g, a, &row);
	k->is_resumed = false;
	return conflict || silence;
}

static void end_rounds(struct goal *g, struct allocation *a, struct inspection *k,
	const struct link_findings *found)
{
	const bool has_problem = take_findings(g, a, k, found);
	struct link_findings answer = *found;

	answer.rivals = k->rivals;
	answer.unasked = k->unasked;
	end_order(k, &answer, NULL);
	if (has_problem) {
		schedule_round(k, 0, k->pause_ms);
		k->pause_ms = MIN(2 * k->pause_ms, MOST_PAUSE_MS);
	} else if (k->announces) {
		k->is_announcing = true;
		a->due |= DUE(STEP_INSPECT);
	} else {
		inspection_free(k);
	}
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
	else if (found->router_answers.set && !found->router_answers.v &&
		 k->round < ARRAY_SIZE(round_pauses_ms))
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
	request.asks_rivals =
		(struct rec_bool){k->round <= 1 && !why_not_asked(g->s, row), true};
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
