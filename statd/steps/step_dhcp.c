/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps for addresses from DHCP servers, by ipam-dhcp.
 *
 * A server sees a device's link, so the link must be up before the pod exists. On the host that
 * would connect the host to the pod's network, and the owner of a packet socket can send by every
 * link of the socket's namespace. So the link visits a sandbox of its own, a new namespace that has
 * nothing else, and leaves it like any other sandbox:
 *
 *	VISIT ─▶ SOCKET ─▶ VISIT_ATTACH ─▶ PROBE ─▶ PACKET_SOCKET ─▶ LEASE or RELEASE ─▶ DETACH
 *
 * LEASE follows the setup, which decides the link's MAC address and VLAN. RELEASE precedes the
 * free. While the pod runs, ipam-dhcp has a socket in the pod's namespace (RENEW). Only the first
 * depends on the pool: the row has the address, whatever the configuration says later. An attach
 * repeats LEASE in the pod's namespace if an earlier sandbox has had the address (leases.h).
 *
 * Before the pod gets a leased address, other hosts are asked for it (step_ask.c). If one has it, LEASE is
 * repeated, and ipam-dhcp declines the address: RFC 2131, 3.1. A link with an address from a range visits such a
 * namespace too if it has to send the probe itself, but gets no lease there.
 *
 * A running pod whose lease is over gets the next one as the answer to RENEW, with the same checks (leases.h).
 *
 * During a visit the allocation stays preparing or releasing. If this process ends, the namespace
 * does too, and the device is freed.
 */
#include "statd/steps/steps.h"

#include <string.h>
#include <strings.h>

#include "common/base/log.h"
#include "statd/claims/claim.h"
#include "statd/claims/claim_bond.h"
#include "statd/addresses/claim_defaults.h"
#include "statd/allocations/address_rivals.h"
#include "statd/allocations/addresses.h"
#include "statd/plan/claim_follow.h"
#include "statd/plan/claim_limits.h"
#include "statd/upkeep/follow.h"
#include "statd/observer/inspection.h"
#include "statd/upkeep/leases.h"
#include "statd/upkeep/renewals.h"

#define DUE_OF_DHCP                                                                            \
	(DUE(STEP_VISIT_ATTACH) | DUE(STEP_PAUSE) | DUE(STEP_PROBE) | DUE(STEP_LEASE) |        \
		DUE(STEP_RELEASE) | DUE(STEP_RENEW) | DUE(STEP_ASK_ALONE))

#define MAX_DECLINES 3 /* in one goal; each costs ten seconds */

int dhcp_check(const struct statd *s, const struct alloc_row *row, struct err *err)
{
	static const enum peer_role needed[] = {PEER_IPAM_DHCP, PEER_NETNSD_DHCP};
	cleanup_free char *source = row_address_source(s, row);

	if (!manager_type_parse(row->manager)->moves_link || !row_needs_attach(row))
		return err_set(err, ERR_INVALID,
			"%s has DHCP, for which device %s has no link of its own", source,
			row->device_name);
	for (size_t i = 0; i < ARRAY_SIZE(needed); i++)
		if (!peer_conn(&s->peers, needed[i]))
			return err_set(err, ERR_UNAVAILABLE,
				"%s needs %s, which is not connected; %s", source,
				peer_role_name(needed[i]), peer_advice(needed[i]));
	return 0;
}

static void forget_lease(struct goal *g, struct allocation *a)
{
	struct alloc_row row;

	allocation_take(g, a, &row);
	free(take_ptr(row.leased));
	(void)allocation_put(g, a, &row);
}

/* A daemon that has ended gets all leases when it connects again. */
static void renewal_failed(struct goal *g, struct allocation *a, const struct err *err)
{
	struct err why = *err;

	if (!peer_conn(&g->s->peers, PEER_IPAM_DHCP))
		(void)err_set(&why, ERR_UNAVAILABLE, "ipam-dhcp does not run on this node; %s",
			peer_advice(PEER_IPAM_DHCP));
	if (err->kind == ERR_DEADLINE || err->kind == ERR_BUSY) {
		a->claim->chores |= DUE(STEP_RENEW);
		g->silent = g->peer;
	} else {
		g->silent = PEER_NONE;
	}
	renewal_end(g, a, &why, NULL);
}

void dhcp_failed(struct goal *g, struct allocation *a, const struct err *err)
{
	a->due &= ~DUE_OF_DHCP;
	if (a->aim == AIM_PREPARED) {
		goal_fail(g, err);
	} else if (a->aim == AIM_ATTACHED) {
		attach_failed(g, a, err, NULL);
	} else if (a->aim == AIM_KEEP) {
		renewal_failed(g, a, err);
	} else {
		LOG(INFO,
			FIELDS(F("device", allocation_row(g, a)->device_name),
				F("err", err->message)),
			"the address is not given back to its DHCP server; its lease ends later");
		forget_lease(g, a);
	}
}

/* --- the visit ---------------------------------------------------------------------------- */

static void set_sandbox(struct goal *g, struct allocation *a, const char *sandbox_id)
{
	struct alloc_row row;

	allocation_take(g, a, &row);
	row_set_sandbox(
		&row, sandbox_id, sandbox_id ? plan_if_name(row.config, row.prepared) : NULL);
	(void)allocation_put(g, a, &row);
}

[[nodiscard]] static int enter(
	struct goal *g, struct allocation *a, int netns_fd, struct err *err)
{
	cleanup_free char *sandbox_id = xasprintf("dhcp.%s", a->claim->uid);

	if (sandbox_put(&g->s->sandboxes, sandbox_id, netns_fd, err) < 0)
		return -1;
	if (a->is_from_boot)
		allocation_set_state(g, a, STATE_PREPARING);
	set_sandbox(g, a, sandbox_id);
	if (goal_record(g, err) == 0)
		return 0;
	set_sandbox(g, a, NULL);
	sandbox_drop_unused(g->s, sandbox_id);
	return -1;
}

static void on_namespace(struct goal *g, struct allocation *a, const struct err *err,
	const void *result UNUSED, int *fds)
{
	const enum goal_step purpose = a->due & DUE(STEP_ASK_ALONE) ? STEP_ASK_ALONE
				       : a->aim == AIM_FREE         ? STEP_RELEASE
								    : STEP_LEASE;
	struct err failure;

	if (err)
		dhcp_failed(g, a, err);
	else if (enter(g, a, fds[0], &failure) < 0)
		dhcp_failed(g, a, &failure);
	else
		a->due |= DUE(STEP_VISIT_ATTACH) | DUE(purpose);
}

void step_visit(struct goal *g, struct allocation *a)
{
	const struct empty nothing = {};
	struct err err;

	if (a->due & DUE(STEP_ASK_ALONE))
		goal_call(g, PEER_NETNSD, API_NETNS_CREATE, &nothing, NULL, on_namespace);
	else if (dhcp_check(g->s, allocation_row(g, a), &err) < 0)
		dhcp_failed(g, a, &err);
	else if (a->aim == AIM_FREE || step_may_send(g, a, BUDGET_LEASE, 1, 0))
		goal_call(g, PEER_NETNSD_DHCP, API_NETNS_CREATE, &nothing, NULL, on_namespace);
}

static void on_attached(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct device_attach_result *attached = result;
	struct alloc_row row;

	if (err) {
		dhcp_failed(g, a, err);
		return;
	}
	allocation_take(g, a, &row);
	row_set_sandbox(&row, row.sandbox_id, attached->if_name);
	(void)allocation_put(g, a, &row);
	a->due |= DUE(STEP_PROBE);
	a->wait_ms = now_ms();
}

/* The earlier pod of a StatefulSet may still have this MAC address, and a claim may choose any host's. These would neither see
 * the question nor send their answer. So a child asks with another one; a function may be unable to. */
static char *mac_for_asking(const struct goal *g, const struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	char *mac;

	if (!(a->due & DUE(STEP_ASK_ALONE)) || !config_mac(row->config) ||
		manager_type_parse(row->manager)->kinds != KIND_CHILD ||
		!(row_has_ordinal_address(g->s, row) || a->has_chosen_mac))
		return NULL;
	mac = xstrdup(config_mac(row->config));
	mac[1] = mac[1] == '2' ? '6' : '2'; /* locally administered, unicast */
	return mac;
}

void step_visit_attach(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	struct device_alloc alloc = row_alloc(row);
	const struct device_attach request = {.allocation = &alloc,
		.if_name = row->pod_if_name,
		.sandbox_id = row->sandbox_id};
	cleanup_free char *mac = mac_for_asking(g, a);
	struct bare_config bare;
	int fds[2];

	alloc.config = config_without_addresses(row->config, &bare);
	bare.interface.stays_down = (struct rec_bool){};
	if (mac)
		bare.interface.mac = mac;
	allocation_fds(g, a, fds);
	goal_call(g, allocation_manager(g, a), API_DEVICE_ATTACH, &request, fds, on_attached);
}

/* --- the server --------------------------------------------------------------------------- */

static void on_packet_socket(struct goal *g, struct allocation *a, const struct err *err,
	const void *result UNUSED, int *fds)
{
	if (err)
		dhcp_failed(g, a, err);
	else
		g->sockets.packet_fd = take_fd(&fds[0]);
}

/* The MAC address from which a lease is renewed if a guest may have the leased address, or NULL. A veth on a bridge is meant
 * for guests, so its renewals do not depend on when statd learns of one. */
static char *mac_of_guest(const struct allocation *a, const struct alloc_row *row)
{
	if (a->aim != AIM_KEEP || !(row->is_bridged.v || alloc_row_is_on_bridge(row)))
		return NULL;
	return xstrdup_opt(config_mac(row->config) ? config_mac(row->config)
						   : learnt_of(row->config)->client_mac);
}

/* A pod may give its link's name to another one. A bond is known only by its name. */
void step_packet_socket(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	const bool has_index =
		a->aim == AIM_KEEP && row->link && !config_is_member(row->config);
	cleanup_free char *mac = mac_of_guest(a, row);
	const struct netns_socket request = {.protocol = {NETNS_DHCP, true},
		.if_name = row->pod_if_name,
		.ifindex = has_index ? row->link->ifindex : (struct rec_int){},
		.has_frames = {mac != NULL, mac != NULL}};
	const int netns_fd = sandbox_netns(&g->s->sandboxes, row->sandbox_id);

	goal_call(g, PEER_NETNSD_DHCP, API_NETNS_SOCKET, &request, &netns_fd, on_packet_socket);
}

/* The index of the leased address in interface.addresses, or the length of that list if it has none. */
static size_t index_of_lease(const struct device_config *config)
{
	const struct interface_options *options = config_interface(config);
	size_t i = 0;

	while (i < options->addresses.n &&
		config_origin(config, options->addresses.v[i].address) != ORIGIN_DHCP)
		i++;
	return i;
}

static void drop_leased_address(struct device_config *config)
{
	struct interface_options *options = config->interface;
	const size_t i = index_of_lease(config);
	struct address_option *v = options->addresses.v;

	if (i == options->addresses.n)
		return;
	config_set_origin(config, v[i].address, ORIGIN_STATIC);
	rec_fini(&rec_address_option, &v[i]);
	memmove(&v[i], &v[i + 1], (--options->addresses.n - i) * sizeof(*v));
}

/* Without a stable MAC address in the client identifier, the next pod is another client. */
static bool is_stable_client(const struct device_config *config, const char *client_mac)
{
	const char *stable =
		config_mac(config) ? config_mac(config) : learnt_of(config)->client_mac;

	return stable && client_mac && strcasecmp(stable, client_mac) == 0;
}

/* The row has the lease also after a failure, so that an undo gives it back. */
[[nodiscard]] static int learn_lease(struct goal *g, struct alloc_row *row,
	const struct address_result *result, struct err *err)
{
	const struct taken_addresses *taken = &g->s->address_turns.taken;
	const char *why = taken_is_next_hop(taken, result->addresses.v[0])
				  ? NULL
				  : taken_node_use(taken, result->addresses.v[0]);
	struct learnt *learnt = config_learnt(row->config);
	cleanup_free char *host_name = NULL;
	int rc;

	drop_leased_address(row->config);
	rc = why ? err_set(err, ERR_BUSY, "the DHCP server has given %s, but %s",
			   result->addresses.v[0], why)
		 : row_learn(g->s, row, result, ORIGIN_DHCP, err);
	str_replace(&row->leased, result->addresses.v[0]);
	free(learnt->lease);
	learnt->lease = rec_ip_new(row->leased);
	learnt->returns.v &= is_stable_client(row->config, result->client_mac);
	str_replace(&learnt->client_mac, result->client_mac);
	lease_set_granted(row, result);
	host_name = row_host_name(g->s, row);
	str_replace(&learnt->host_name, host_name);
	return rc;
}

/* Returns the step that probes a newly leased address, or 0. Usually the link sends the probe itself (STEP_ASK_ALONE).
 * The node sends it (STEP_ASK) for a link that is in its pod already, whose probe would have the pod's cluster
 * address as its source.
 *
 * The server may have reserved a next hop of the node for a pod that is the router. If a host answers for it,
 * the next try refuses it. */
static uint64_t probe_of_lease(const struct goal *g, const struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	const struct address_pool *pool = row_address_pool(g->s, row);

	if (taken_is_next_hop(&g->s->address_turns.taken, row->leased))
		return DUE_IF(a->aim == AIM_PREPARED, STEP_ASK);
	if (!pool || (pool->conflict_detection.set && !pool->conflict_detection.v))
		return 0;
	if (a->aim == AIM_PREPARED)
		return DUE(STEP_ASK_ALONE);
	return DUE_IF(!pool->address_space, STEP_ASK);
}

/* Whether the link of a running pod can probe after the node, which reaches only its own subnets. The members of a bond may
 * answer with their own MAC addresses. */
static bool can_probe_in_pod(const struct goal *g, const struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);

	return a->search.asked && g->now.step != STEP_ASK_ALONE && row->link &&
	       !config_is_member(row->config);
}

/* The rows of a bond's other members have its addresses, too. */
static void update_other_members(struct goal *g, const struct allocation *a)
{
	FOR_EACH_ALLOCATION (other, g) {
		if (other == a || other->aim != AIM_KEEP ||
			!bond_is_same(
				allocation_row(g, a)->config, allocation_row(g, other)->config))
			continue;
		link_add_change(g, other, CHANGE_NODE);
		a->claim->chores |= DUE(STEP_UPDATE);
	}
}

/* In a pod the link is up already, and gets the address as an update. */
void dhcp_use_lease(struct goal *g, struct allocation *a)
{
	struct alloc_row row;

	if (a->aim == AIM_KEEP && can_probe_in_pod(g, a)) {
		a->search.round = 0;
		a->due |= DUE(STEP_ASK_ALONE);
		return;
	}
	if (a->aim == AIM_KEEP &&
		row_find_rival(g->s, allocation_row(g, a), allocation_row(g, a)->leased)) {
		a->due |= DUE(STEP_RENEW); /* it has come during the probe; check again */
		return;
	}
	if (a->aim == AIM_PREPARED)
		return;
	allocation_take(g, a, &row);
	if (a->aim == AIM_KEEP) {
		lease_set_found(g, &row);
		inspection_start(g->s, a->key, &row, false);
		update_other_members(g, a);
		a->due |= DUE(STEP_RENEW);
	}
	lease_set_withheld(&row, false);
	(void)problem_set(&row, PROBLEM_NO_LEASE, NULL);
	(void)allocation_put(g, a, &row);
	allocation_changes_status(a, STATUS_DELAY_MS);
	link_describe(g, a);
	link_reach(g, a, a->aim == AIM_KEEP ? LINK_IN_USE : LINK_UP);
	a->due |= DUE(STEP_UPDATE);
}

/* For a running pod. */
static void decline_new_lease(
	struct goal *g, struct allocation *a, const char *address, const struct err *why)
{
	str_replace(&a->declined, address);
	a->due |= DUE(STEP_RENEW);
	lease_set_lacking(g, a, why->message);
}

void dhcp_decline_lease(struct goal *g, struct allocation *a, const struct err *failure)
{
	if (a->aim == AIM_KEEP)
		decline_new_lease(g, a, allocation_row(g, a)->leased, failure);
	else if (a->search.n_skipped > MAX_DECLINES)
		dhcp_failed(g, a, failure);
	else
		a->due |= DUE(a->aim == AIM_PREPARED && g->now.step == STEP_ASK ? STEP_VISIT
										: STEP_LEASE);
}

static void take_lease(
	struct goal *g, struct allocation *a, const struct address_result *result)
{
	struct alloc_row row;
	uint64_t probe;
	struct err err;

	lease_drop_news(g, a);
	allocation_take(g, a, &row);
	if (!result->is_unanswered.v && learn_lease(g, &row, result, &err) < 0)
		goal_fail(g, &err);
	row.is_lease_new = (struct rec_bool){true, true};
	(void)allocation_put(g, a, &row);
	if (goal_has_failed(g))
		return;
	probe = result->is_unanswered.v ? 0 : probe_of_lease(g, a);
	if (!probe) {
		dhcp_use_lease(g, a);
		return;
	}
	a->search = (struct address_search){
		.since_ms = a->search.n_skipped > 0 ? a->search.since_ms : now_ms(),
		.asked = (a->aim == AIM_PREPARED ? a->search.asked : 0) | /* static ones */
			 1u << index_of_lease(allocation_row(g, a)->config),
		.n_skipped = a->search.n_skipped};
	a->due |= probe;
}

/* --- a new lease for a running pod -------------------------------------------------------- */

void new_lease_postpone(struct goal *g, struct allocation *a, const struct err *err)
{
	free(take_ptr(a->search.doubt));
	a->due &= ~DUE(STEP_RENEW);
	a->claim->chores |= DUE(STEP_RENEW);
	lease_set_lacking(g, a, err->message);
}

/* What a running pod may not be given. It can write its server's answers itself, so it gets no next hop of the node that it
 * did not have before. */
static struct ip_set addresses_of_node(const struct statd *s, const struct alloc_row *row)
{
	struct ip_set set = {};
	struct ip own = {};

	taken_add_node(&s->address_turns.taken, &set);
	if (taken_is_next_hop(&s->address_turns.taken, lease_known_address(row)) &&
		ip_parse(lease_known_address(row), &own))
		ip_set_remove(&set, &(struct ip_set){&(struct ip_span){own, own}, 1});
	return set;
}

/* Returns 1, with err, if another device or the node has the address. */
[[nodiscard]] static int check_new_lease(const struct statd *s, const struct alloc_row *row,
	const char *address, struct err *err)
{
	cleanup_ip_set struct ip_set of_node = addresses_of_node(s, row);
	const struct alloc_row *rival = row_find_rival(s, row, address);
	struct ip ip = {};

	(void)ip_parse(address, &ip);
	if (rival || ip_set_has(&of_node, ip)) {
		(void)err_set(err, ERR_BUSY,
			"the DHCP server has given %s, which %s%s has already", address,
			rival ? "device " : "the node or one of its next hops",
			rival ? rival->device_name : "");
		return 1;
	}
	if (!str_equal(address, lease_known_address(row)) &&
		limits_check_row(&s->config.spec.pools, row, err) < 0)
		return err_wrap(err, "the DHCP server has given %s", address);
	return 0;
}

/* Puts the lease into the row, whose link stays without it. */
[[nodiscard]] static int store_new_lease(struct goal *g, struct allocation *a,
	const struct address_result *lease, struct err *err)
{
	struct device_config config;
	struct alloc_row row;

	allocation_take(g, a, &row);
	if (!learnt_of(row.config)->former_lease)
		config_learnt(row.config)->former_lease = xstrdup(row.leased);
	if (learn_lease(g, &row, lease, err) < 0) {
		rec_fini(&rec_alloc_row, &row);
		return -1;
	}
	config = *row.config;
	config.learnt->lease_end = (struct rec_int){0, true};
	rec_copy(&rec_device_config, row.config, allocation_row(g, a)->config);
	follow_change(&row, &config);
	(void)allocation_put(g, a, &row);
	return 0;
}

static void take_new_lease(
	struct goal *g, struct allocation *a, const struct address_result *lease)
{
	const struct alloc_row *row = allocation_row(g, a);
	const struct address_pool *pool = row_address_pool(g->s, row);
	struct err err;
	int rc;

	lease_drop_news(g, a);
	if (strlist_has(
		    &row->addresses, row->leased)) { /* STEP_UPDATE has failed to remove it */
		a->claim->chores |= DUE(STEP_UPDATE) | DUE(STEP_RENEW);
		return;
	}
	rc = check_new_lease(g->s, row, lease->addresses.v[0], &err);
	if (rc > 0) {
		decline_new_lease(g, a, lease->addresses.v[0], &err);
		return;
	}
	if (rc < 0 || store_new_lease(g, a, lease, &err) < 0) {
		new_lease_postpone(g, a, &err);
		return;
	}
	a->search = (struct address_search){.since_ms = now_ms()};
	if (!pool->conflict_detection.set || pool->conflict_detection.v)
		a->search.asked = 1u << index_of_lease(allocation_row(g, a)->config);
	if (a->search.asked && !pool->address_space)
		a->due |= DUE(STEP_ASK);
	else
		dhcp_use_lease(g, a);
}

static void take_renewal(
	struct goal *g, struct allocation *a, const struct address_renewed *answer)
{
	const struct address_result *lease = answer->lease;
	const bool is_wanted = a->is_seeking && lease_is_sought(g->s, allocation_row(g, a));

	if (!a->is_seeking)
		lease_take_answer(g, a, lease);
	renewal_end(g, a, NULL, answer->overdue);
	if (is_wanted && lease && !a->declined)
		take_new_lease(g, a, lease);
	else
		free(take_ptr(a->declined));
}

/* --- the calls ---------------------------------------------------------------------------- */

static void on_asked(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	struct err wrapped;

	if (err) {
		cleanup_free char *source = row_address_source(g->s, allocation_row(g, a));

		wrapped = *err;
		(void)err_wrap(&wrapped, "%s", source);
		dhcp_failed(g, a, &wrapped);
	} else if (g->now.step == STEP_LEASE) {
		take_lease(g, a, result);
	} else if (g->now.step == STEP_RELEASE) {
		forget_lease(g, a);
	} else {
		take_renewal(g, a, result);
	}
}

/* A device may have the same MAC address as one in another VLAN, and the same server. One that shares its address with others in its VLAN is known by its claim. */
static struct rec_int iaid_of(const struct alloc_row *row)
{
	return (struct rec_int){row->config->vlan.v, !row->prepared->shares_mac.v};
}

/* A lease is over if a server has given its withheld address to another device of the node. */
static struct rec_int seconds_of(const struct statd *s, const struct alloc_row *row)
{
	if (config_withholds_lease(row->config) && row_find_rival(s, row, row->leased))
		return (struct rec_int){0, true};
	return lease_seconds_left(row);
}

/* seek may be NULL. */
static void ask(struct goal *g, const struct allocation *a, enum api_method method,
	struct address_seek *seek)
{
	const struct alloc_row *row = allocation_row(g, a);
	cleanup_free char *id = row_address_id(row), *host_name = row_host_name(g->s, row);
	cleanup_free char *mac = mac_of_guest(a, row);
	const struct address_leased request = {
		.seek = seek,
		.mac = mac,
		.id = id,
		.address = row->leased,
		.iaid = iaid_of(row),
		.client_mac = learnt_of(row->config)->client_mac,
		.host_name = host_name,
		.has_plain_id = learnt_of(row->config)->has_plain_id,
		.seconds = method == API_ADDRESS_RENEW ? seconds_of(g->s, row)
						       : (struct rec_int){},
		.terms = learnt_of(row->config)->lease_terms,
		.is_withheld = {method == API_ADDRESS_RENEW &&
					config_withholds_lease(row->config),
			true},
	};

	goal_call(g, PEER_IPAM_DHCP, method, &request, &g->sockets.packet_fd, on_asked);
	close_fd(&g->sockets.packet_fd);
}

/* Adds the addresses for which hosts have answered in this goal. */
static void add_declined(
	const struct goal *g, const struct allocation *a, struct address_device *to)
{
	const struct taken_addresses *taken = &g->s->address_turns.taken;

	LIST_FOR_EACH (const struct taken_answer, answer, &taken->answers) {
		const struct ip_prefix address = ip_to_prefix(answer->ip);

		if (answer->at_ms >= a->search.since_ms && to->taken.n < REC_MAX_ITEMS)
			strlist_add(&to->taken, ip_prefix_text(&address).s);
	}
	to->seconds = (struct rec_int){0, true}; /* the earlier lease must not be used again */
}

/* A server on the port of a bond's other member would send a unicast to that member, if both have
 * one MAC address. The bond does not exist yet to receive it. */
static struct rec_bool needs_broadcast(const struct alloc_row *row)
{
	if (config_is_member(row->config) && config_mac(row->config))
		return (struct rec_bool){true, true};
	return row->prepared->shares_mac;
}

/* The server may have lost its leases in the same power cut. */
static void add_remembered(
	const struct statd *s, const struct alloc_row *row, struct address_device *to)
{
	to->address = remembered_find_lease(&s->address_turns.remembered, row);
	to->seconds = (struct rec_int){}; /* so it is not used without an answer */
}

void step_lease(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	cleanup_free char *id = row_address_id(row), *host_name = row_host_name(g->s, row);
	struct address_device request = {
		.id = id,
		.iaid = iaid_of(row),
		.broadcast = needs_broadcast(row),
		.client_mac = learnt_of(row->config)->client_mac,
		.host_name = host_name,
		.has_plain_id = learnt_of(row->config)->has_plain_id,
		.address = row->leased,
		.seconds = seconds_of(g->s, row),
		.terms = learnt_of(row->config)->lease_terms,
		.vlan = {alloc_row_host_vlan(row), alloc_row_host_vlan(row) > 0},
	};
	cleanup_ip_set struct ip_set of_node = {};

	row_rival_addresses(g->s, row, &request.taken);
	if (a->search.n_skipped > 0)
		add_declined(g, a, &request);
	else if (!row->leased && row_is_of_command(g->s, row))
		add_remembered(g->s, row, &request);
	taken_add_living_node(&g->s->address_turns.taken,
		row_address_space(g->s, allocation_row(g, a)), &of_node);
	of_node.n = MIN(of_node.n, REC_MAX_ITEMS);
	ip_set_format(&of_node, &request.of_node);
	goal_call(g, PEER_IPAM_DHCP, API_ADDRESS_LEASE, &request, &g->sockets.packet_fd,
		on_asked);
	close_fd(&g->sockets.packet_fd);
	strlist_fini(&request.taken);
	strlist_fini(&request.of_node);
}

void step_release(struct goal *g, struct allocation *a)
{
	ask(g, a, API_ADDRESS_RELEASE, NULL);
}

void step_renew(struct goal *g, struct allocation *a)
{
	struct address_seek seek = {.declined = a->declined};
	cleanup_ip_set struct ip_set of_node = {};

	a->is_seeking = lease_is_sought(g->s, allocation_row(g, a));
	if (a->is_seeking)
		of_node = addresses_of_node(g->s, allocation_row(g, a));
	of_node.n = MIN(of_node.n, REC_MAX_ITEMS);
	ip_set_format(&of_node, &seek.of_node);
	ask(g, a, API_ADDRESS_RENEW, a->is_seeking ? &seek : NULL);
	strlist_fini(&seek.of_node);
}
