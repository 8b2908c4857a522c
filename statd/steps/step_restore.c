/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps that restore a running pod's port and addresses. upkeep/restore.c decides whether they may.
 *
 *	VERIFY ─▶ MEND                               the port differs from the claim
 *	FIND_LOST ─▶ PROBE_LOST ─▶ RESTORE_LOST      the watch has missed an address
 *
 * FIND_LOST and RESTORE_LOST are updates of the link, in which the manager judges whether the pod uses the link in its own
 * way. PROBE_LOST has netnsd look for a network stack in user space, and ask whether another host has an address by now.
 */
#include "statd/steps/steps.h"

#include "common/base/log.h"
#include "common/wire/api_diagnosis.h"
#include "statd/allocations/addresses.h"
#include "statd/probes/probes.h"
#include "statd/upkeep/findings.h"
#include "statd/upkeep/restore.h"

/* --- the port ----------------------------------------------------------------------------- */

void port_take_state(struct goal *g, struct allocation *a, const struct port_state *port)
{
	cleanup_free char *what = NULL;

	if (!port->difference) {
		restoration_end(g, a, OWN_PORT);
		return;
	}
	what = xasprintf("changed the VF's port to %s", port->difference);
	a->is_port_cut_off = port->is_cut_off.v;
	a->due |=
		DUE_IF(restoration_begin(g, a, OWN_PORT, what, port->is_cut_off.v), STEP_MEND);
}

/* An adapter that is being reset is no reason to use up the tries. */
static void on_mended(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct port_state *before = result;

	if (err && err->kind != ERR_BUSY && g->silent == PEER_NONE) {
		restoration_fail(g, a, OWN_PORT, NULL, err->message, a->is_port_cut_off);
		return;
	}
	if (err || !before->difference)
		restoration_cancel(g, a, OWN_PORT);
	if (err)
		strlist_add_once(&a->claim->suspects, a->key);
	else
		restoration_end(g, a, OWN_PORT);
}

void step_mend(struct goal *g, struct allocation *a)
{
	const struct device_alloc alloc = row_alloc_with_place(allocation_row(g, a));

	goal_call(g, allocation_manager(g, a), API_DEVICE_MEND, &alloc, NULL, on_mended);
}

/* --- the addresses ------------------------------------------------------------------------ */

static char *describe_loss(const struct allocation *a)
{
	cleanup_free char *list = strlist_join(&a->lost.addresses, " and ");

	return xasprintf("removed the address%s %s", a->lost.addresses.n > 1 ? "es" : "", list);
}

/* After a failure the next look of the watch begins again. */
static void on_lost_found(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct device_attach_result *r = result;

	if (err && g->silent != PEER_NONE)
		return;
	if (!err)
		attach_take_update(g, a, r);
	if (err || !r->lost) {
		restoration_leave_addresses(g, a);
		return;
	}
	a->lost.ifindex = r->lost->ifindex;
	strlist_add_all(&a->lost.addresses, &r->lost->addresses);
	a->due |= DUE(STEP_PROBE_LOST);
}

/* Without a carrier, silence does not show that an address is free. */
void step_find_lost(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	struct device_attach request = attach_request(ATTACH_UPDATE);
	struct lost_addresses none = {};

	if (!restoration_takes_addresses(g, a))
		return;
	if (!row_is_watched(g->s, row)) {
		restoration_end(g, a, OWN_ADDRESSES);
		return;
	}
	if (problem_find(row, PROBLEM_NO_CARRIER) || !row_can_be_inspected(g->s, row))
		return;
	a->stage = LINK_IN_USE;
	request.restore = &none;
	call_attach(g, a, request, on_lost_found);
}

/* NULL: no other host has a lost address. */
static const struct strmap_entry *find_rival(
	const struct statd *s, const struct alloc_row *row, const struct netns_answers *r)
{
	const struct next_hops none = {};

	LIST_FOR_EACH (const struct strmap_entry, answer, &r->answers)
		if (is_rival_host(s, row, row->routers ? &row->routers->hops : &none, answer))
			return answer;
	return NULL;
}

/* A netnsd without NET_RAW, or a link that is not of Ethernet, cannot ask. */
static void on_lost_probed(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct netns_answers *r = result;
	const struct strmap_entry *rival =
		err ? NULL : find_rival(g->s, allocation_row(g, a), r);
	cleanup_free char *what = describe_loss(a), *why = NULL;

	if (err && (err->kind != ERR_UNAVAILABLE || g->silent != PEER_NONE)) {
		LOG(DEBUG, FIELDS(F("claim", a->claim->uid), F("err", err->message)),
			"cannot ask other hosts for a lost address yet");
	} else if (!err && r->has_stack.v) {
		restoration_leave_addresses(g, a);
	} else if (rival) {
		why = xasprintf(
			"the host %.*s has %s now. Give that host another address, or delete the pod",
			TAKEN_MAC_SIZE - 1, rival->value, rival->key);
		restoration_fail(g, a, OWN_ADDRESSES, what, why, true);
	} else if (restoration_begin(g, a, OWN_ADDRESSES, what, true)) {
		a->due |= DUE(STEP_RESTORE_LOST);
	}
}

void step_probe_lost(struct goal *g, struct allocation *a)
{
	const struct address_pool *pool = row_address_pool(g->s, allocation_row(g, a));
	const bool probes =
		!pool || !pool->conflict_detection.set || pool->conflict_detection.v;
	const size_t n = probes ? a->lost.addresses.n : 0;
	const size_t n_packets = 2 * n <= BUDGET_MAX_SLOTS ? 2 * n : n; /* one may be lost */
	struct netns_ask request = {.ifindex = a->lost.ifindex,
		.listen_ms = {PROBE_LISTEN_MS, true},
		.shares_mac = allocation_row(g, a)->prepared->shares_mac,
		.spares_stack = {true, true}};
	int fds[2];

	if (!step_may_send(g, a, BUDGET_UNASKED, (unsigned)n_packets, 0))
		return;
	for (size_t i = 0; i < n_packets; i++)
		LIST_ADD(&request.packets, (struct probe_packet){.kind = {PROBE_ADDRESS, true},
						   .address = a->lost.addresses.v[i % n]});
	allocation_fds(g, a, fds);
	goal_call(g, PEER_NETNSD, API_NETNS_ASK, &request, fds, on_lost_probed);
	free(request.packets.v);
}

static void on_lost_restored(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct device_attach_result *r = result;

	if (!err)
		attach_take_update(g, a, r);
	if (!err && r->lost && r->lost->are_restored.v) {
		probes_announce(g->s, a->key, URGENCY_NETWORK, true);
		restoration_end(g, a, OWN_ADDRESSES);
	} else if (!err && r->lost && r->outdated) {
		restoration_fail(g, a, OWN_ADDRESSES, NULL, r->outdated, true);
	} else {
		restoration_cancel(g, a, OWN_ADDRESSES);
		if (!err)
			restoration_leave_addresses(g, a);
	}
}

void step_restore_lost(struct goal *g, struct allocation *a)
{
	struct device_attach request = attach_request(ATTACH_UPDATE);

	request.restore = &a->lost;
	call_attach(g, a, request, on_lost_restored);
}
