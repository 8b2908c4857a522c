/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/upkeep/inspection.h"

#include <inttypes.h>

#include <strings.h>
#include <utlist.h>

#include "common/base/log.h"
#include "statd/allocations/addresses.h"
#include "statd/upkeep/findings.h"
#include "statd/upkeep/settle.h"

#define FIRST_PAUSE_MS 2000 /* between two announcements: RFC 5227, 1.1 */
#define MOST_PAUSE_MS  60000
#define MAX_TRIES      3 /* of one round, while a caller waits */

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
	bool is_resumed;    /* the claim's status may show a problem from before a restart */
	uint64_t pause_ms;  /* before a repetition */
	struct strmap rivals;
	struct rpc_call *call; /* of diagnose; may be NULL */
	char *destination;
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

static void refuse_diagnosis(struct inspection *k, const struct err *err)
{
	if (k->call)
		rpc_reply_err(take_ptr(k->call), err);
}

static void inspection_free(struct inspection *k)
{
	if (k->call)
		rpc_call_drop(k->call);
	(void)retry_cancel(&k->s->goals.retries, &k->retry);
	DL_DELETE(k->s->goals.inspections, k);
	strmap_fini(&k->rivals);
	free(k->destination);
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
		(void)err_set(
			&err, ERR_CONFLICT, "the device is not attached to a running pod");
		refuse_diagnosis(k, &err);
		inspection_free(k);
		return;
	}
	if (retry->attempts >= MAX_TRIES) {
		(void)err_set(&err, ERR_DEADLINE,
			"netnsd or the device's manager does not answer: see 'statctl status'");
		refuse_diagnosis(k, &err);
	}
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

static const char *or_empty(const char *text)
{
	return text ? text : "";
}

void inspection_diagnose(
	void *statd, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	const struct diagnose_request *r = request;
	struct statd *s = statd;
	const struct table_row *found = NULL;
	struct inspection *k;
	struct err err;

	FOR_EACH_ROW (at, s, ALLOC_BY_CLAIM, r->claim_uid)
		if (str_equal(alloc_row_of(at)->device_name, r->device) &&
			str_equal(or_empty(alloc_row_of(at)->share_id), or_empty(r->share_id)))
			found = at;
	k = found ? find_inspection(s, found->key) : NULL;
	if (!found || s->stopping || (k && k->call)) {
		(void)err_set(&err, found ? ERR_BUSY : ERR_NOT_FOUND,
			found ? "device %s is being checked already: try again in two seconds"
			      : "the claim does not have device %s",
			r->device);
		rpc_reply_err(call, &err);
		return;
	}
	k = inspect_anew(s, found->key, 0);
	k->call = call;
	str_replace(&k->destination, r->destination);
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
	strmap_fini(&k->rivals);
	LIST_FOR_EACH (const struct strmap_entry, rival, &found->rivals)
		if (is_rival_host(k->s, row, found, rival->key, rival->value))
			strmap_set(&k->rivals, rival->key, rival->value);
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
		row->leased ? "take this one out of the DHCP server's range and "
			    : "exclude this one from the network and ");
}

static char *describe_silence(const struct alloc_row *row, const struct link_findings *found)
{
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
	if (k->call)
		rpc_reply(take_ptr(k->call), &answer, NULL);
	str_replace(&k->destination, NULL);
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
		refuse_diagnosis(k, err);
	}
	if (k->is_announcing || (err && err->kind == ERR_NO_METHOD)) {
		inspection_free(k);
		return;
	}
	if (err)
		return;
	if (k->round == 1)
		keep_rivals(k, allocation_row(g, a), found);
	if (k->round == 0 || (found->router_answers.set && !found->router_answers.v &&
				     k->round < ARRAY_SIZE(round_pauses_ms)))
		schedule_round(k, k->round + 1, round_pauses_ms[k->round]);
	else
		end_rounds(g, a, k, found);
}

/* The members of a bond may answer with their own MAC addresses. */
static bool asks_for_rivals(const struct statd *s, const struct alloc_row *row)
{
	const struct address_pool *pool = row_address_pool(s, row);

	return !config_is_member(row->config) &&
	       !(pool && pool->conflict_detection.set && !pool->conflict_detection.v);
}

void step_inspect(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	struct inspection *k = find_inspection(g->s, a->key);
	struct device_alloc alloc = row_alloc_with_place(row);
	struct device_inspect request = {.allocation = &alloc, .if_name = row->pod_if_name};
	int fds[2];

	if (!k || !k->is_due)
		return;
	k->asked_at = k->restarts;
	request.round = (struct rec_int){k->round, true};
	request.announces = (struct rec_bool){k->is_announcing, true};
	request.asks_rivals =
		(struct rec_bool){k->round <= 1 && asks_for_rivals(g->s, row), true};
	request.destination = k->destination;
	allocation_fds(g, a, fds);
	goal_call(g, allocation_manager(g, a), API_DEVICE_INSPECT, &request, &fds[1],
		on_inspected);
}
