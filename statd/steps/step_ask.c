/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps that ask other hosts whether they have a device's addresses.
 *
 *	ASK ─▶ LISTEN ─▶ ASK ─▶ … ─▶ no host has answered
 *	 ▲                │ a host has an address of the pool
 *	 └── the next one ┘ if there is none: is that host real? (address_doubt.h)
 *
 * The node asks by its own link in the address's subnet, and the device is set up while it listens.
 * In a subnet that the node is not in, the device asks itself, during a visit (step_dhcp.c). The
 * manager is free for other pods between the rounds.
 *
 * If the node asks, and a taken address can be replaced, the prepare does not wait for silence. The kernel
 * goes on listening while the runtime makes the sandbox, and the attach begins with the last rounds.
 *
 * The link of a running pod cannot leave for a visit. netnsd sends its probes, from inside the pod. It also asks in place of
 * the manager for an address that the node has a neighbor entry for, because the node's traffic may depend on that entry.
 */
#include "statd/steps/steps.h"

#include <strings.h>

#include "common/base/log.h"
#include "statd/steps/address_doubt.h"
#include "statd/allocations/addresses.h"
#include "statd/cluster/cluster_id.h"
#include "statd/plan/claim_identity.h"

#define N_ROUNDS          4
#define SENDING_ROUNDS    2 /* the others only read */
#define ROUNDS_OF_PREPARE 2 /* if the attach does the others */

/* When each round begins. A host on a wire answers within a millisecond, so a taken address costs
 * little; the second probe is for a lost packet, and the later rounds for a busy host. */
static const uint64_t rounds_ms[][N_ROUNDS] = {
	[PACE_USUAL] = {0, 2, 14, 32},
	[PACE_SLOW] = {0, 2, 32, 128},
	[PACE_DOUBT] = {0, 32, 200, 900},
};

#define PLUGIN_DOUBTS_AFTER 3   /* of its addresses for which one host has answered */
#define MAX_SKIPPED         256 /* for one device: more than a /24 has */
#define MAX_SILENCE_MS                                                                         \
	10000 /* an attach asks anew after that, since the kernel may forget an answer */
#define CARRIER_MS       5000 /* a copper port negotiates for some seconds */
#define CARRIER_PAUSE_MS 100

static bool is_asked(const struct allocation *a, size_t i)
{
	return a->search.asked >> i & 1;
}

static bool asks_only_for_static(const struct goal *g, const struct allocation *a)
{
	for (size_t i = 0; i < MAX_LINK_ADDRESSES; i++)
		if (is_asked(a, i) && !address_is_static(g, a, i))
			return false;
	return true;
}

/* --- from the prepare to the attach ------------------------------------------------------- */

/* A plugin must be asked again, and a pod waits for its ordinal's address: only a prepare can do these.
 * A device on vfio-pci has no attach. */
static bool attach_can_finish(const struct goal *g, const struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	const struct address_pool *pool = row_address_pool(g->s, row);

	return a->aim == AIM_PREPARED && g->now.step != STEP_ASK_ALONE &&
	       !config_driver(row->config) && a->search.pace == PACE_USUAL &&
	       !(a->due & DUE(STEP_ASK_ALONE)) && a->cached.n == 0 &&
	       (!pool || (address_pool_has_ranges(pool) && !row_has_only_address(g->s, row)));
}

/* probe NULL: no question is open. */
static void store_probe(struct goal *g, struct allocation *a, const struct address_probe *probe)
{
	struct alloc_row row;

	if (!probe && !allocation_row(g, a)->probe)
		return;
	allocation_take(g, a, &row);
	free(row.probe);
	row.probe = probe ? xmemdup(probe, sizeof(*probe)) : NULL;
	(void)allocation_put(g, a, &row);
}

static void leave_to_attach(struct goal *g, struct allocation *a, bool is_listening)
{
	store_probe(g, a,
		&(struct address_probe){{a->search.asked, true},
			{wall_ms() - (int64_t)(now_ms() - a->wait_ms), is_listening}});
}

/* If this attach fails, the next one begins with the first round. */
void address_probe_resume(struct goal *g, struct allocation *a)
{
	const struct address_probe *stored = allocation_row(g, a)->probe;
	struct address_probe probe = stored ? *stored : (struct address_probe){};
	const int64_t listened_ms = wall_ms() - probe.since_ms.v;

	if (!stored)
		return;
	a->search =
		(struct address_search){.since_ms = now_ms(), .asked = (uint32_t)probe.asked.v};
	a->due |= DUE(STEP_ASK);
	address_choose_pace(g, a);
	if (probe.since_ms.set && listened_ms >= 0 && listened_ms <= MAX_SILENCE_MS) {
		a->wait_ms = now_ms() - (uint64_t)listened_ms;
		a->search.round =
			(uint64_t)listened_ms < rounds_ms[a->search.pace][N_ROUNDS - 1]
				? ROUNDS_OF_PREPARE
				: N_ROUNDS - 1;
		a->due |= DUE(STEP_LISTEN);
	}
	probe.since_ms = (struct rec_int){};
	store_probe(g, a, &probe);
}

/* --- an answer ---------------------------------------------------------------------------- */

[[nodiscard]] static int give_up_asking(
	struct goal *g, const struct allocation *a, struct err *err)
{
	const struct ip_set all = {
		&(struct ip_span){.last = {.high = UINT64_MAX, .low = UINT64_MAX}}, 1};
	cleanup_free char *source = row_address_source(g->s, allocation_row(g, a));
	cleanup_free char *answers = taken_describe_answers(&g->s->address_turns.taken,
		row_address_space(g->s, allocation_row(g, a)), &all,
		now_ms() - a->search.since_ms);

	return err_set(err, ERR_CONFLICT,
		"%s: other hosts have all %d addresses that were tried: %s", source,
		MAX_SKIPPED, answers);
}

/* The DHCP server cannot use a declined address for a while, so address_doubt.c first rules out a proxy. The earlier pod of a
 * StatefulSet has the same MAC address, and so the same lease. */
static int take_conflict_of_lease(
	struct goal *g, struct allocation *a, size_t i, const char *mac)
{
	const struct alloc_row *row = allocation_row(g, a);
	cleanup_free char *source = row_address_source(g->s, row);
	struct err err;

	if (config_mac(row->config) && strcasecmp(config_mac(row->config), mac) == 0) {
		a->search.asked &= ~(1u << i);
		return 0;
	}
	(void)err_set(&err, ERR_BUSY,
		"%s: the DHCP server gives addresses that other hosts have, such as %s: exclude the addresses of these hosts from the server's range",
		source, row->leased);
	address_doubt_begin(g, a, i, mac, &err);
	return 1;
}

/* Says who has the address of a StatefulSet's pod, and what helps. The caller frees the text. */
static char *describe_holder_of_ordinal(
	const struct goal *g, const struct alloc_row *row, const char *mac)
{
	cleanup_free char *pod = row_sibling_with_mac(row, cluster_id(&g->s->cluster), mac);

	if (!pod)
		return xasprintf(
			"the host %.*s has it. If the StatefulSet's range has changed, delete the pod that 'kubectl netclaim pods' shows with this address",
			TAKEN_MAC_SIZE - 1, mac);
	if (str_equal(pod, row->pod_name))
		return xasprintf(
			"the host %s has it, which is the earlier pod of this name. End that pod, or switch its node off",
			mac);
	return xasprintf("the host %s has it, which is pod %s. " CURE_OF_ORDINAL, mac, pod);
}

/* Returns 1 if the rounds begin anew, and -1 if the goal has failed. */
static int take_conflict(struct goal *g, struct allocation *a, size_t i, const char *mac)
{
	const struct address_pool *pool = row_address_pool(g->s, allocation_row(g, a));
	cleanup_free char *why =
		!address_is_static(g, a, i) &&
				row_has_ordinal_address(g->s, allocation_row(g, a))
			? describe_holder_of_ordinal(g, allocation_row(g, a), mac)
			: xasprintf("the host %.*s has it", TAKEN_MAC_SIZE - 1, mac);
	cleanup_free char *address = xstrdup(address_at(g, a, i));
	struct err err;

	str_sanitize(why);
	if (address_is_static(g, a, i) && address_must_be_free(g, a, i)) {
		(void)address_refuse(g, a, i, why, &err);
		address_doubt_begin(g, a, i, mac, &err);
		return 1;
	}
	if (address_is_static(g, a, i)) {
		address_report_conflict(g, a, i, why);
		a->search.asked &= ~(1u << i);
		return 0;
	}
	if (allocation_row(g, a)->leased &&
		(a->aim == AIM_KEEP || !taken_is_next_hop(&g->s->address_turns.taken, address)))
		return take_conflict_of_lease(g, a, i, mac);
	if (!row_has_ordinal_address(g->s, allocation_row(g, a))) {
		taken_set_answer(&g->s->address_turns.taken,
			row_address_space(g->s, allocation_row(g, a)), address, mac);
		address_report_skipped(g, a, address, why);
	}
	/* the first rounds have missed this host, so others may be as slow */
	if (a->aim == AIM_ATTACHED)
		a->search.pace = PACE_SLOW;
	if ((a->search.n_skipped < MAX_SKIPPED ? address_skip(g, a, i, why, &err)
					       : give_up_asking(g, a, &err)) == 0)
		return 1;
	if (!address_pool_has_ranges(pool) &&
		taken_count_answers(&g->s->address_turns.taken, mac) < PLUGIN_DOUBTS_AFTER) {
		goal_fail(g, &err);
		return -1;
	}
	address_doubt_begin(g, a, i, mac, &err);
	return 1;
}

/* Returns as take_conflict() does. */
static int take_answers(struct goal *g, struct allocation *a, const struct strmap *answers)
{
	bool has_new = false;

	for (size_t i = 0; i < MAX_LINK_ADDRESSES && !a->search.doubt; i++) {
		const char *address = is_asked(a, i) ? address_at(g, a, i) : NULL;
		const char *mac = address ? strmap_get(answers, address) : NULL;
		const int rc =
			mac && !taken_is_by_proxy(&g->s->address_turns.taken, address, mac)
				? take_conflict(g, a, i, mac)
				: 0;

		if (rc < 0)
			return -1;
		has_new |= rc > 0;
	}
	return has_new;
}

/* --- the rounds --------------------------------------------------------------------------- */

/* Silence proves nothing without a carrier. But a link that asks alone has waited for one already, and may get it only from
 * another pod's link. Such a link, and a static address, are probed by the watch when the carrier comes. */
static bool needs_carrier(const struct goal *g, const struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	const struct address_pool *pool = row_address_pool(g->s, row);

	/* a DHCP server has just answered, so the link works without reporting a carrier */
	if (asks_only_for_static(g, a) || row->leased)
		return false;
	return g->now.step == STEP_ASK || (pool && pool->conflict_detection.v) ||
	       row_has_ordinal_address(g->s, row);
}

static void wait_for_carrier(struct goal *g, struct allocation *a, const char *link)
{
	struct err err;

	a->search.round = 0;
	if (attach_can_finish(g, a)) {
		leave_to_attach(g, a, false);
	} else if (g->now.step == STEP_ASK && now_ms() - a->search.since_ms < CARRIER_MS) {
		a->due |= DUE(STEP_LISTEN) | DUE(STEP_ASK);
	} else {
		(void)err_set(&err, ERR_BUSY,
			"%s has no carrier, so other hosts cannot be asked whether they have the address; check its cable and its port on the switch",
			g->now.step == STEP_ASK ? link : "its link");
		address_check_failed(g, a, &err);
	}
}

/* Spares the first inspection another probe. */
static void note_silence(struct goal *g, struct allocation *a)
{
	const size_t n = config_interface(allocation_row(g, a)->config)->addresses.n;
	struct alloc_row row;

	allocation_take(g, a, &row);
	row.is_probed.v = row.is_probed.set =
		n > 0 && a->search.asked == (1u << n) - 1 && !a->search.is_unsent;
	(void)allocation_put(g, a, &row);
}

static void end_rounds(struct goal *g, struct allocation *a)
{
	for (size_t i = 0; i < MAX_LINK_ADDRESSES; i++)
		if (is_asked(a, i))
			taken_set_answer(&g->s->address_turns.taken,
				row_address_space(g->s, allocation_row(g, a)),
				address_at(g, a, i), NULL);
	store_probe(g, a, NULL);
	note_silence(g, a);
	if (allocation_row(g, a)->leased)
		dhcp_use_lease(g, a);
}

static void take_round(struct goal *g, struct allocation *a)
{
	int rc;

	if (a->search.round++ == 0)
		a->wait_ms = now_ms();
	rc = a->search.doubt ? address_doubt_judge(g, a, &a->heard, a->search.round == N_ROUNDS)
			     : take_answers(g, a, &a->heard);
	if (rc < 0)
		return;
	if (rc > 0 && a->search.asked) {
		a->search.round = 0;
		goal_repeat_step(g);
	} else if (!a->search.asked || a->search.round == N_ROUNDS) {
		end_rounds(g, a);
	} else if (a->search.round == ROUNDS_OF_PREPARE && attach_can_finish(g, a)) {
		leave_to_attach(g, a, true);
	} else {
		a->due |= DUE(STEP_LISTEN) | DUE(g->now.step);
	}
}

static void add_answers(struct allocation *a, const struct strmap *answers)
{
	LIST_FOR_EACH (const struct strmap_entry, answer, answers)
		strmap_set(&a->heard, answer->key, answer->value);
}

static void list_questions(
	const struct goal *g, const struct allocation *a, struct device_ask *to)
{
	if (a->search.doubt)
		address_doubt_ask(g, a, to);
	for (size_t i = 0; i < MAX_LINK_ADDRESSES && !a->search.doubt; i++)
		if (is_asked(a, i))
			strlist_add(&to->addresses, address_at(g, a, i));
}

/* A link that is down cannot ask, nor can a netnsd without CAP_NET_RAW. The node has asked already. */
static void on_netnsd_answers(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct netns_answers *r = result;
	const bool is_in_pod = a->aim == AIM_KEEP && g->now.step == STEP_ASK_ALONE;
	const bool cannot_ask =
		err ? err->kind != ERR_DEADLINE && peer_conn(&g->s->peers, PEER_NETNSD)
		    : r->why_unasked != NULL;
	struct err why;

	if (is_in_pod && cannot_ask && !a->search.doubt) {
		end_rounds(g, a);
	} else if (err) {
		address_check_failed(g, a, err);
	} else if (is_in_pod && cannot_ask) {
		(void)err_set(&why, ERR_UNAVAILABLE, "%s", r->why_unasked);
		address_check_failed(g, a, &why);
	} else {
		add_answers(a, &r->answers);
		take_round(g, a);
	}
}

/* netnsd hears only the answers that come during its call. netns_fd is -1 for the node. */
static void call_netnsd(struct goal *g, struct allocation *a, int netns_fd)
{
	const struct alloc_row *row = allocation_row(g, a);
	const uint64_t listen_ms =
		MIN(rounds_ms[a->search.pace][N_ROUNDS - 1], PROBE_LISTEN_MS);
	const bool is_on_node = netns_fd < 0;
	struct netns_ask request = {
		.ifindex = is_on_node ? a->cached_ifindex : row->link->ifindex,
		.listen_ms = {is_on_node ? (int64_t)listen_ms : PROBE_LISTEN_MS, true},
		.shares_mac = {!is_on_node && row->prepared->shares_mac.v, true},
		.trusts_entries = {true, true}};
	struct device_ask all = {};

	list_questions(g, a, &all);
	for (size_t i = 0; i < all.addresses.n; i++) {
		char *address = all.addresses.v[i];
		const struct strmap_entry *host = LIST_FIND(&all.hosts, key, address);

		if ((!is_on_node || strlist_has(&a->cached, address)) &&
			!strmap_get(&a->heard, address))
			LIST_ADD(&request.packets,
				(struct probe_packet){
					{is_on_node ? PROBE_QUESTION : PROBE_ADDRESS, true},
					address, host ? host->value : NULL});
	}
	if (a->search.round < SENDING_ROUNDS && request.packets.n > 0)
		goal_call(g, PEER_NETNSD, is_on_node ? API_NETNS_ASK_NODE : API_NETNS_ASK,
			&request, is_on_node ? NULL : &netns_fd, on_netnsd_answers);
	else
		take_round(g, a);
	free(request.packets.v);
	strlist_fini(&all.addresses);
	strmap_fini(&all.hosts);
}

static void on_answers(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct device_ask_result *r = result;

	if (err) {
		address_check_failed(g, a, err);
		return;
	}
	if (r->no_carrier && needs_carrier(g, a)) {
		wait_for_carrier(g, a, r->no_carrier);
		return;
	}
	a->search.is_unsent |= r->no_carrier != NULL;
	add_answers(a, &r->answers);
	strlist_add_all(&a->cached, &r->cached);
	if (r->ifindex.set)
		a->cached_ifindex = r->ifindex;
	a->search.asks_netnsd = a->cached.n > 0;
	if (a->search.asks_netnsd)
		goal_repeat_step(g);
	else
		take_round(g, a);
}

/* The probes of a running pod are sent unasked. */
static bool begin_round(struct goal *g, struct allocation *a, unsigned n_packets)
{
	const unsigned round = a->search.round;
	const uint64_t granted_ms = a->granted_ms;

	if (round < SENDING_ROUNDS &&
		!step_may_send(g, a, a->aim == AIM_KEEP ? BUDGET_UNASKED : BUDGET_ASKED,
			n_packets, (SENDING_ROUNDS - 1 - round) * n_packets)) {
		if (granted_ms !=
			a->granted_ms) /* the hosts get their full time after this round */
			a->wait_ms = a->granted_ms;
		return false;
	}
	if (round == 0) {
		strlist_fini(&a->cached);
		strmap_fini(&a->heard);
	}
	return true;
}

static void call_ask(struct goal *g, struct allocation *a, enum api_method method,
	struct device_ask request, const int *fds)
{
	const bool is_first = a->search.round == 0, is_last = a->search.round == N_ROUNDS - 1;
	const bool sends = a->search.round < SENDING_ROUNDS;
	const bool reads_children =
		a->search.round == 1 && !a->search.doubt; /* once, while the hosts answer */

	if (a->search.asks_netnsd) {
		a->search.asks_netnsd = false;
		lane_release(g);
		call_netnsd(g, a, -1);
		return;
	}
	request.reads_children = (struct rec_bool){reads_children, reads_children};
	request.is_first = (struct rec_bool){is_first, is_first};
	request.sends = (struct rec_bool){sends, sends};
	request.is_last = (struct rec_bool){is_last, is_last};
	list_questions(g, a, &request);
	if (begin_round(g, a, (unsigned)request.addresses.n)) {
		request.cached = a->cached;
		if (method == API_NETNS_ASK)
			call_netnsd(g, a, fds[0]);
		else
			goal_call(
				g, allocation_manager(g, a), method, &request, fds, on_answers);
	}
	strlist_fini(&request.addresses);
	strmap_fini(&request.hosts);
}

void step_ask(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	const struct address_pool *pool = row_address_pool(g->s, row);
	struct device_alloc alloc = row_alloc(row);
	const struct device_ask request = {
		.allocation = pool && pool->conflict_detection.v ? &alloc : NULL};

	call_ask(g, a, API_DEVICE_ASK, request, NULL);
}

void step_ask_alone(struct goal *g, struct allocation *a)
{
	const struct device_ask request = {.if_name = allocation_row(g, a)->pod_if_name};
	int fds[2];

	allocation_fds(g, a, fds);
	if (a->aim == AIM_KEEP)
		call_ask(g, a, API_NETNS_ASK, request, &fds[0]);
	else
		call_ask(g, a, API_DEVICE_ASK_ALONE, request, &fds[1]);
}

/* The devices of a claim listen at the same time: each pause counts from the first round. */
void step_listen(struct goal *g, struct allocation *a)
{
	const uint64_t waited_ms = now_ms() - MIN(a->wait_ms, now_ms());
	const uint64_t due_ms = rounds_ms[a->search.pace][a->search.round];

	if (a->search.round == 0)
		goal_pause(g, CARRIER_PAUSE_MS);
	else if (waited_ms < due_ms && !attach_can_finish(g, a))
		goal_pause(g, due_ms - waited_ms);
}
