/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps that ask other hosts whether they have a device's addresses.
 *
 *	ASK ─▶ LISTEN ─▶ ASK ─▶ … ─▶ no host has answered
 *	 ▲                │ a host has an address of the pool
 *	 └── the next one ┘
 *
 * The node asks by its own link in the address's subnet, and the device is set up while it listens.
 * In a subnet that the node is not in, the device asks itself, during a visit (step_dhcp.c). The
 * manager is free for other pods between the rounds.
 */
#include "statd/goals/steps.h"

#include "common/base/log.h"
#include "statd/goals/addresses.h"

/* When each round begins. A host on a wire answers within a millisecond, so a taken address costs
 * little; the later rounds are for a lost packet and a busy host. */
static const uint64_t rounds_ms[] = {0, 2, 14, 32};

#define MAX_SKIPPED 256 /* for one device: more than a /24 has */

static bool is_asked(const struct allocation *a, size_t i)
{
	return a->search.asked >> i & 1;
}

static void report_skipped(struct goal *g, struct allocation *a, size_t i, const char *why)
{
	const struct alloc_row *row = allocation_row(g, a);
	cleanup_free char *source = row_address_source(row);
	cleanup_free char *note =
		xasprintf("%s: %s is skipped, because %s", source, address_at(g, a, i), why);

	if (a->search.n_skipped++ > 0) {
		LOG(DEBUG, FIELDS(F("claim", row->claim_uid)), "%s", note);
		return;
	}
	LOG(WARN, FIELDS(F("claim", row->claim_uid), F("pod", row->pod_uid)), "%s", note);
	event_pod(&g->s->events, row->claim_namespace, row->pod_name, row->pod_uid,
		EVENT_ADDRESS_SKIPPED, note);
}

static void give_up_asking(struct goal *g, const struct allocation *a)
{
	const struct ip_set all = {&(struct ip_span){.last = {UINT64_MAX, UINT64_MAX}}, 1};
	cleanup_free char *source = row_address_source(allocation_row(g, a));
	cleanup_free char *answers = taken_describe_answers(
		&g->s->address_turns.taken, &all, now_ms() - a->search.since_ms);
	struct err err;

	(void)err_set(&err, ERR_CONFLICT,
		"%s: other hosts have all %d addresses that were tried: %s", source,
		MAX_SKIPPED, answers);
	goal_fail(g, &err);
}

/* Returns 1 if the device has another address now, and -1 if the goal has failed. */
static int take_conflict(struct goal *g, struct allocation *a, size_t i, const char *mac)
{
	cleanup_free char *why = xasprintf("the host %.*s has it", TAKEN_MAC_SIZE - 1, mac);

	str_sanitize(why);
	if (i < a->search.n_static) {
		address_report_conflict(g, a, i, why);
		a->search.asked &= ~(1u << i);
		return 0;
	}
	if (address_wait_if_ordinal(g, a, i, why) < 0)
		return -1;
	taken_set_answer(&g->s->address_turns.taken, address_at(g, a, i), mac);
	report_skipped(g, a, i, why);
	if (a->search.n_skipped < MAX_SKIPPED)
		return address_skip(g, a, i, why) < 0 ? -1 : 1;
	give_up_asking(g, a);
	return -1;
}

static void on_answers(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct device_ask_result *r = result;
	bool has_new = false;

	if (err) {
		address_check_failed(g, a, err);
		return;
	}
	if (a->search.round++ == 0)
		a->wait_ms = now_ms();
	for (size_t i = 0; i < MAX_LINK_ADDRESSES; i++) {
		const char *mac =
			is_asked(a, i) ? strmap_get(&r->answers, address_at(g, a, i)) : NULL;
		const int rc = mac ? take_conflict(g, a, i, mac) : 0;

		if (rc < 0)
			return;
		has_new |= rc > 0;
	}
	if (has_new) {
		a->search.round = 0;
		goal_repeat_step(g);
	} else if (a->search.asked && a->search.round < ARRAY_SIZE(rounds_ms)) {
		a->due |= DUE(STEP_LISTEN) | DUE(g->now.step);
	} else {
		for (size_t i = 0; i < MAX_LINK_ADDRESSES; i++)
			if (is_asked(a, i))
				taken_set_answer(
					&g->s->address_turns.taken, address_at(g, a, i), NULL);
	}
}

static void call_ask(struct goal *g, struct allocation *a, enum api_method method,
	struct device_ask request, const int *fds)
{
	const bool is_first = a->search.round == 0;
	const bool is_last = a->search.round == ARRAY_SIZE(rounds_ms) - 1;

	request.is_first = (struct rec_bool){is_first, is_first};
	request.is_last = (struct rec_bool){is_last, is_last};
	for (size_t i = 0; i < MAX_LINK_ADDRESSES; i++)
		if (is_asked(a, i))
			strlist_add(&request.addresses, address_at(g, a, i));
	goal_call(g, allocation_manager(g, a), method, &request, fds, on_answers);
	strlist_fini(&request.addresses);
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
	call_ask(g, a, API_DEVICE_ASK_ALONE, request, &fds[1]);
}

/* The devices of a claim listen at the same time: each pause counts from the first round. */
void step_listen(struct goal *g, struct allocation *a)
{
	const uint64_t waited_ms = now_ms() - a->wait_ms;

	if (waited_ms < rounds_ms[a->search.round])
		goal_pause(g, rounds_ms[a->search.round] - waited_ms);
}
