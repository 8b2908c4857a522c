/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps that wait until a link which is up can be used: in a pod before its containers start, and
 * before a DHCP server is asked. A link in use is probed once, to announce a new MAC address.
 *
 *	PROBE ─▶ it waits for nothing, and its manager has announced its addresses
 *	 ▲ │
 *	 │ ▼ no carrier, a tentative address, or no router yet
 *	PAUSE
 *
 * The manager is free for other pods during a pause. A link without a carrier does not stop its pod,
 * because a cable can be plugged in later. An address that the claim asks for and that does not come does.
 */
#include "statd/steps/steps.h"

#include "statd/plan/claim_follow.h"
#include "statd/addresses/link_sysctls.h"
#include "statd/upkeep/follow.h"

#define CARRIER_MS     5000  /* a copper port negotiates for some seconds */
#define ADDRESS_MS     20000 /* pod.attach has 30 s */
#define LEAST_PAUSE_MS 2
#define MOST_PAUSE_MS  100

static bool is_visit(const struct goal *g, const struct allocation *a)
{
	return allocation_place(g, a) == PLACE_VISIT;
}

static void probe_failed(struct goal *g, struct allocation *a, const struct err *err)
{
	if (is_visit(g, a))
		dhcp_failed(g, a, err);
	else
		attach_failed(g, a, err, NULL);
}

static void give_up(struct goal *g, struct allocation *a, enum link_wait wait)
{
	static const char *const reasons[] = {
		[LINK_WAIT_CARRIER] =
			"its link has no carrier, so no router can give it an address",
		[LINK_WAIT_DAD] = "duplicate address detection has not ended",
		[LINK_WAIT_ROUTER] = "no router has advertised a prefix for SLAAC",
	};
	struct err err;

	(void)err_set(&err, ERR_BUSY, "after %d s %s", ADDRESS_MS / 1000, reasons[wait]);
	probe_failed(g, a, &err);
}

static void go_on(struct goal *g, struct allocation *a, enum link_wait wait)
{
	const struct alloc_row *row = allocation_row(g, a);
	const struct vf_options *vf = row->config->vf;
	const bool is_disabled = vf && vf->link_state.v == VF_LINK_DISABLE;
	const uint64_t waited_ms = now_ms() - a->wait_ms;

	if (wait == LINK_WAIT_CARRIER && (is_disabled || waited_ms >= CARRIER_MS) &&
		(is_visit(g, a) ||
			config_interface(row->config)->addressing.v != ADDRESSING_SLAAC)) {
		if (!is_visit(g, a) && !is_disabled)
			row_report(g->s, row, EVENT_ATTACH_INCOMPLETE,
				"device %s has no carrier, so the pod starts before its addresses can be used",
				row->device_name);
	} else if (waited_ms >= ADDRESS_MS) {
		give_up(g, a, wait);
	} else {
		a->due |= DUE(STEP_PAUSE) | DUE(STEP_PROBE);
	}
}

/* With SLAAC the link has its address and its router only now, so its rules are planned again. */
static void take_usable_link(
	struct goal *g, struct allocation *a, const struct strlist *addresses)
{
	attach_take_addresses(g, a, addresses);
	if (config_interface(allocation_row(g, a)->config)->addressing.v != ADDRESSING_SLAAC)
		return;
	link_add_change(g, a, CHANGE_NODE);
	a->due |= DUE(STEP_UPDATE);
}

static void probe_take_result(
	struct goal *g, struct allocation *a, const struct device_probe_result *result)
{
	a->waits_for = result->waits_for.v;
	if (result->waits_for.v != LINK_WAIT_NOTHING)
		go_on(g, a, result->waits_for.v);
	else if (!is_visit(g, a))
		take_usable_link(g, a, &result->addresses);
}

static void on_probed(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct device_attach_result *r = result;

	if (a->aim == AIM_KEEP)
		return;
	if (err)
		probe_failed(g, a, err);
	else if (r->probed)
		probe_take_result(g, a, r->probed);
}

static struct device_probe probe_request(const struct goal *g, const struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	const bool ipv6 = !is_visit(g, a) && a->aim != AIM_KEEP && link_needs_ipv6(row->config);
	const bool slaac =
		ipv6 && config_interface(row->config)->addressing.v == ADDRESSING_SLAAC;

	return (struct device_probe){row->pod_if_name, {ipv6, ipv6}, {slaac, slaac}};
}

static void on_up(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct device_attach_result *r = result;

	if (err) {
		attach_failed(g, a, err,
			err->kind == ERR_NOT_FOUND ? "its link was deleted before it was up"
						   : NULL);
		return;
	}
	a->wait_ms = now_ms();
	attach_take_up(g, a, r);
	if (r->probed)
		probe_take_result(g, a, r->probed);
}

/* The call that sets the link up is also its first probe. */
void step_up(struct goal *g, struct allocation *a)
{
	struct device_probe probe = probe_request(g, a);
	struct device_attach request = {.stage = {ATTACH_BRING_UP, true}};
	struct err err;

	if (!step_may_send(g, a, BUDGET_ANNOUNCE,
		    (unsigned)config_interface(allocation_row(g, a)->config)->addresses.n, 0))
		return;
	/* the next statd must know that this link has come up without its address */
	if (config_withholds_lease(allocation_row(g, a)->config) && goal_record(g, &err) < 0) {
		attach_failed(g, a, &err, NULL);
		return;
	}
	request.probe = config_has_addresses(allocation_row(g, a)->config) ? &probe : NULL;
	call_attach(g, a, request, on_up);
}

void step_probe(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	struct device_probe probe = probe_request(g, a);
	struct device_alloc alloc = row_alloc(row);
	const struct device_attach request = {&alloc, row->pod_if_name, row->sandbox_id,
		.stage = {ATTACH_PROBE, true}, .probe = &probe};
	int fds[2];

	allocation_fds(g, a, fds);
	goal_call(g, allocation_manager(g, a), API_DEVICE_ATTACH, &request, fds, on_probed);
}

/* A quarter of the time so far: the link is found ready soon, with few calls. */
void step_pause(struct goal *g, struct allocation *a)
{
	const uint64_t pause_ms = (now_ms() - a->wait_ms) / 4;

	goal_pause(g, MAX(LEAST_PAUSE_MS, MIN(pause_ms, MOST_PAUSE_MS)));
}
