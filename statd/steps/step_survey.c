/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The step that holds a device's addresses against the node's, before the setup.
 *
 *	an address     that the node has or uses as a next hop
 *	of a range     is replaced
 *	of an ordinal  fails this try: the pod waits for it
 *	of a plugin    fails this try: the plugin is asked again
 *	of the claim   is refused, as is one that the configuration or another pod has
 *	of its class   is refused if the node has it in the device's network, and else reported
 *
 * A next hop may be the pod itself, as a router. So the pod gets that address if its source has no
 * other one, and no host answers for it.
 *
 * The manager is asked for each device, so its answer also has what the node got a moment ago. It
 * decides which addresses other hosts are asked for (step_ask.c).
 */
#include "statd/steps/steps.h"

#include "common/record/check.h"
#include "statd/plan/address_holders.h"
#include "statd/addresses/claim_defaults.h"
#include "statd/addresses/link_sysctls.h"
#include "statd/allocations/address_rivals.h"
#include "statd/allocations/addresses.h"
#include "statd/allocations/rows.h"
#include "statd/plan/claim_final.h"
#include "statd/plan/claim_follow.h"
#include "statd/plan/claim_limits.h"

const char *address_at(const struct goal *g, const struct allocation *a, size_t i)
{
	return config_interface(allocation_row(g, a)->config)->addresses.v[i].address->text;
}

bool address_is_static(const struct goal *g, const struct allocation *a, size_t i)
{
	const struct device_config *config = allocation_row(g, a)->config;

	return !config_was_given(config, config->interface->addresses.v[i].address);
}

static size_t count_addresses(const struct goal *g, const struct allocation *a)
{
	return config_interface(allocation_row(g, a)->config)->addresses.n;
}

/* --- what is done about an address that is taken ------------------------------------------ */

void address_check_failed(struct goal *g, struct allocation *a, const struct err *err)
{
	struct err wrapped = *err;

	(void)err_wrap(&wrapped, "checking the addresses of device %s",
		allocation_row(g, a)->device_name);
	if (a->aim == AIM_KEEP)
		new_lease_postpone(g, a, &wrapped);
	else
		goal_fail(g, &wrapped);
}

void address_report_conflict(struct goal *g, struct allocation *a, size_t i, const char *why)
{
	const struct alloc_row *row = allocation_row(g, a);

	row_report(g->s, row, EVENT_ADDRESS_CONFLICT,
		"device %s gets the static address %s, although %s", row->device_name,
		address_at(g, a, i), why);
}

bool address_must_be_free(const struct goal *g, const struct allocation *a, size_t i)
{
	const struct alloc_row *row = allocation_row(g, a);

	return row_must_have_free_address(&g->s->config.spec, row,
		&config_interface(row->config)->addresses.v[i].address->prefix);
}

int address_refuse(const struct goal *g, const struct allocation *a, size_t i, const char *why,
	struct err *err)
{
	(void)err_set(err, ERR_CONFLICT,
		"device %s cannot have the static address %s, because %s",
		allocation_row(g, a)->device_name, address_at(g, a, i), why);
	return err_advise(err, "Choose a free address.");
}

[[nodiscard]] static int replace(struct goal *g, struct allocation *a,
	const struct address_pool *pool, size_t i, struct err *err)
{
	struct address_swap swap = {.at = i, .search_ms = now_ms() - a->search.since_ms};
	struct statd *s = g->s;
	struct alloc_row row;
	int rc;

	allocation_take(g, a, &row);
	swap.namespace = row.claim_namespace;
	swap.claim_name = row.claim_name;
	swap.pod_uid = row.pod_uid;
	swap.network = pool_of_row(&s->config.spec, &row);
	rc = claim_replace_address(&s->config.spec.address_pools, &s->tables, &s->address_turns,
		&swap, row.config, err);
	if (rc == 0 && a->aim == AIM_ATTACHED) {
		row_outdate_files(&row);
		allocation_changes_status(a, STATUS_DELAY_MS);
	}
	(void)allocation_put(g, a, &row);
	/* the operator enlarges a part whose addresses are taken */
	if (rc < 0 && s->cluster.object.is_operators && !pool->node_local.v)
		err->kind = ERR_BUSY;
	config_status_changed(&s->cluster.status);
	return rc;
}

int address_skip(
	struct goal *g, struct allocation *a, size_t i, const char *why, struct err *err)
{
	const struct alloc_row *row = allocation_row(g, a);
	const struct address_pool *pool = row_address_pool(g->s, row);
	const char *address = address_at(g, a, i);
	cleanup_free char *source = row_address_source(g->s, row);

	if (pool && address_pool_range_of_pod(
			    pool, row->claim_namespace, row->pod_name, is_ipv6(address)))
		return err_set(err, ERR_BUSY, "%s: pod %s waits for its address %s, because %s",
			source, row->pod_name, address, why);
	if (pool && address_pool_has_ranges(pool))
		return replace(g, a, pool, i, err);
	g->gets_other_address = true;
	return err_set(err, ERR_BUSY, "%s has given %s, but %s", source, address, why);
}

/* --- the survey --------------------------------------------------------------------------- */

/* Pods of other networks may be on another wire. If they are not, they answer a probe. */
static bool is_on_same_wire(const struct alloc_row *a, const struct alloc_row *b)
{
	return str_equal(a->logical_pool, b->logical_pool) ||
	       (a->prepared->parent && str_equal(a->prepared->parent, b->prepared->parent)) ||
	       (a->prepared->part_of && str_equal(a->prepared->part_of, b->prepared->part_of));
}

/* Returns 1 if other hosts need not be asked for the address. */
[[nodiscard]] static int check_static(struct goal *g, struct allocation *a, size_t i,
	const struct device_survey_result *survey, struct err *err)
{
	const struct alloc_row *row = allocation_row(g, a);
	const struct rec_ip *address = config_interface(row->config)->addresses.v[i].address;
	const char *link = strmap_get(&survey->holders, address->text);
	const struct alloc_row *rival = row_find_rival(g->s, row, address->text);
	const bool must_be_free = address_must_be_free(g, a, i);
	const bool is_of_claim = must_be_free && row_claim_sets(row, "interface.addresses");
	const bool is_of_same_pod = rival && str_equal(rival->pod_uid, row->pod_uid);
	cleanup_free char *why = NULL;

	if (link && strlist_has(&survey->shared, address->text))
		return err_field(err,
			"parameters.interface.addresses: the node has %s itself, on %s in the network of device %s: choose another address",
			address->text, link, row->device_name);
	if (link)
		why = xasprintf("the node has it on %s", link);
	else if (ip_set_has(&g->s->address_turns.taken.next_hops, ip_of(&address->prefix)))
		why = xstrdup("the node uses it as a next hop");
	else if (is_of_claim)
		why = address_configured_holder(&g->s->config, row, address);
	if (why && is_of_claim)
		return address_refuse(g, a, i, why, err);
	if (rival && !why)
		why = xasprintf("device %s of this node has it, too", rival->device_name);
	if (rival && must_be_free && !is_of_same_pod && is_on_same_wire(row, rival))
		return address_refuse(g, a, i, why, err);
	if (why)
		address_report_conflict(g, a, i, why);
	return why && (!must_be_free || link || is_of_same_pod);
}

/* Whether the address is a next hop of the node, and the only one that the pod's source gives it. */
static bool may_be_router(struct goal *g, const struct allocation *a, const char *address)
{
	struct taken_addresses *taken = &g->s->address_turns.taken;
	const struct alloc_row *row = allocation_row(g, a);
	const struct address_pool *pool = row_address_pool(g->s, row);

	if (!pool || !taken_is_next_hop(taken, address))
		return false;
	return pool->ipam ? taken_is_given_again(taken, address)
			  : row_has_only_address(g->s, row);
}

/* Returns 1 if one was replaced, and -1 if the goal has failed. */
static int skip_those_of_node(struct goal *g, struct allocation *a)
{
	int n_skipped = 0;
	struct err err;

	for (size_t i = 0; i < count_addresses(g, a); i++) {
		const char *why =
			taken_node_use(&g->s->address_turns.taken, address_at(g, a, i));

		if (!why || address_is_static(g, a, i) ||
			may_be_router(g, a, address_at(g, a, i)))
			continue;
		if (address_skip(g, a, i, why, &err) < 0) {
			goal_fail(g, &err);
			return -1;
		}
		n_skipped++;
	}
	return n_skipped > 0;
}

/* The network's decision also holds for the static addresses that replace those of its range. */
static struct rec_bool conflict_detection_of(const struct statd *s, const struct alloc_row *row)
{
	const struct address_source source = source_of_row(&s->config.spec, row);
	const struct address_pool *pool = source.pool ? source.pool : source.of_network;

	return pool ? pool->conflict_detection : (struct rec_bool){};
}

/* Whether other hosts are asked for the address. A dummy link has none of its own to ask. */
static bool is_asked_for(const struct statd *s, const struct alloc_row *row, bool is_near)
{
	const struct rec_bool is_wanted = conflict_detection_of(s, row);

	return is_wanted.set ? is_wanted.v : is_near || link_is_wired(row);
}

/* The kubelet tries until it succeeds, so one late answer must not count as the host's end. */
void address_choose_pace(const struct goal *g, struct allocation *a)
{
	for (size_t i = 0; i < count_addresses(g, a); i++)
		if (a->search.asked >> i & 1 &&
			taken_is_awaited(&g->s->address_turns.taken, address_at(g, a, i)))
			a->search.pace = PACE_DOUBT;
}

static void choose_questions(
	struct goal *g, struct allocation *a, const struct device_survey_result *survey)
{
	const struct alloc_row *row = allocation_row(g, a);
	const struct address_pool *pool = row_address_pool(g->s, row);
	bool has_far = false;
	struct err err;

	for (size_t i = 0; i < count_addresses(g, a); i++) {
		const bool is_static = address_is_static(g, a, i);
		const bool is_near = strlist_has(&survey->near, address_at(g, a, i));
		const int rc = is_static ? check_static(g, a, i, survey, &err) : 0;
		bool is_far;

		if (rc < 0) {
			goal_fail(g, &err);
			return;
		}
		if (rc > 0 ||
			!(is_asked_for(g->s, row, is_near) ||
				(!is_static && taken_is_next_hop(&g->s->address_turns.taken,
						       address_at(g, a, i)))))
			continue;
		/* in another address space, the node's subnet may be that of another network */
		is_far = !is_near || (pool && pool->address_space);
		if (is_far && config_driver(row->config)) /* it has no link that could ask */
			continue;
		a->search.asked |= 1u << i;
		has_far |= is_far;
	}
	address_choose_pace(g, a);
	if (has_far && pool && pool->dhcp) /* the visit for the lease asks for them, too */
		return;
	a->due |= has_far ? DUE(STEP_VISIT) | DUE(STEP_ASK_ALONE)
			  : DUE_IF(a->search.asked, STEP_ASK);
}

static void on_surveyed(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct device_survey_result *survey = result;
	struct taken_addresses *taken = &g->s->address_turns.taken;
	struct err refusal;
	int rc;

	if (err) {
		address_check_failed(g, a, err);
		return;
	}
	if (survey->mac_holder) {
		(void)err_set(&refusal, ERR_CONFLICT,
			"device %s cannot have the MAC address %s, because %s",
			allocation_row(g, a)->device_name,
			config_mac(allocation_row(g, a)->config), survey->mac_holder);
		(void)err_advise(&refusal, "Choose another address.");
		str_sanitize(refusal.message);
		goal_fail(g, &refusal);
		return;
	}
	if (!a->search.hash.set || survey->hash.v != a->search.hash.v)
		taken_set_node(taken, survey);
	if (a->aim == AIM_KEEP) /* for a lease that is still to come */
		return;
	/* another manager may have reported another state since the request */
	rc = survey->hash.v == taken->hash.v ? skip_those_of_node(g, a) : 1;
	if (rc > 0)
		goal_repeat_step(g);
	else if (rc == 0)
		choose_questions(g, a, survey);
}

bool row_needs_mac_survey(const struct statd *s, const struct alloc_row *row)
{
	return manager_type_parse(row->manager)->kinds != KIND_LINK &&
	       row_must_have_free_mac(&s->config.spec, row);
}

void step_survey(struct goal *g, struct allocation *a)
{
	struct device_alloc alloc = row_alloc(allocation_row(g, a));
	const struct device_survey request = {
		&alloc, g->s->address_turns.taken.hash, {a->has_chosen_mac, a->has_chosen_mac}};

	a->search.hash = request.hash;
	goal_call(g, allocation_manager(g, a), API_DEVICE_SURVEY, &request, NULL, on_surveyed);
}
