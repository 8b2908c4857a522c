/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps that set a device's packet filter in its sandbox (netnsd/tables/tables.h).
 *
 *	FILTER ─▶ ATTACH, down ─▶ SYSCTL ─▶ GUARD ─▶ UP ─▶ GUARD ─▶ PROBE ─▶ GUARD
 *
 * FILTER is for ingress and egress, and precedes the link. GUARD is for antiSpoofing and a booked
 * bandwidth, and needs the link. It is repeated for the addresses that the kernel gives the link.
 *
 * The row says which tables are in force, and is recorded as uncertain before they change. So after a
 * restart or a change of the configuration only those are written that differ. If that fails for a
 * running pod, it keeps its earlier tables and has a problem until a retry succeeds. A link that is
 * not up yet stays down, and the attach fails.
 *
 * A running pod gets its tables also if the record cannot be written. So the next statd compares the
 * pod's tables with what its record says (step_tables.c).
 *
 * The steps have the manager's lane, so that an attach overtakes the updates of all other pods.
 */
#include "statd/steps/steps.h"

#include <string.h>

#include "common/base/log.h"
#include "statd/claims/claim_bond.h"
#include "statd/plan/claim_filter.h"
#include "statd/addresses/link_sysctls.h"
#include "statd/upkeep/follow.h"
#include "statd/upkeep/leases.h"
#include "statd/upkeep/restore.h"

static const struct rec_int uncertain = {0, true};

static struct row_filter wanted_of(const struct statd *s, const struct alloc_row *row)
{
	return filter_wanted(&s->config.spec.pools, &s->tables, row);
}

static bool differs(struct rec_int a, struct rec_int b)
{
	return a.set != b.set || a.v != b.v;
}

#define SETTING_FILTER "setting its filter"

static bool has_address(const struct interface_options *options, const char *text)
{
	const struct ip_prefix address = ip_prefix_from(text);

	LIST_FOR_EACH (const struct address_option, option, &options->addresses)
		if (ip_prefix_equal(&option->address->prefix, &address))
			return true;
	return false;
}

/* The table for sources hangs on one link, and has its MAC address. That for bridged frames has its index. */
void filter_see_link(
	struct alloc_row *row, const struct device_attach_result *link, bool is_new)
{
	const struct interface_options *options = config_interface(row->config);

	if (!row->filter)
		return;
	if (is_new || !str_equal(row->mac, link->mac))
		row->filter->anti_spoofing.v = 0;
	if (link->link && (!row->link || row->link->ifindex.v != link->link->ifindex.v) &&
		alloc_row_is_on_bridge(row))
		row->filter->rules.v = 0;
	for (size_t i = 0; i < link->addresses.n; i++)
		if (!strlist_has(&row->addresses, link->addresses.v[i]) &&
			!has_address(options, link->addresses.v[i]))
			row->filter->rules.v = row->filter->anti_spoofing.v = 0;
	for (size_t i = 0; link->addresses.n > 0 && i < row->addresses.n; i++)
		if (!strlist_has(&link->addresses, row->addresses.v[i]) &&
			!has_address(options, row->addresses.v[i]))
			row->filter->rules.v = 0;
}

/* --- results ------------------------------------------------------------------------------ */

/* Gives the part of row->filter that the running step sets this value. */
static void set_present(struct goal *g, struct allocation *a, struct rec_int value)
{
	struct row_filter present;
	struct alloc_row row;

	allocation_take(g, a, &row);
	present = filter_present(&row);
	*(g->now.step == STEP_FILTER ? &present.rules : &present.anti_spoofing) = value;
	free(take_ptr(row.filter));
	if (present.rules.set || present.anti_spoofing.set)
		row.filter = xmemdup(&present, sizeof(present));
	if (!differs(wanted_of(g->s, &row).rules, present.rules) &&
		!differs(wanted_of(g->s, &row).anti_spoofing, present.anti_spoofing) &&
		problem_set(&row, PROBLEM_FILTER, NULL))
		allocation_changes_status(a, STATUS_DELAY_MS);
	(void)allocation_put(g, a, &row);
}

static void on_set(struct goal *g, struct allocation *a, const struct err *err,
	const void *result UNUSED, int *fds UNUSED)
{
	const bool was_due = a->claim->is_record_due;

	if (err) {
		link_step_failed(g, a, err, SETTING_FILTER, true);
		return;
	}
	set_present(g, a, a->filter_value);
	restoration_see_table(g, a);
	/* "uncertain" stays true, and the end of the attach writes the record anyway */
	if (a->aim == AIM_ATTACHED && allocation_row(g, a)->state.v == STATE_ATTACHING)
		a->claim->is_record_due = was_due;
}

/* Returns whether the call can follow, which makes this value true. */
static bool begin_change(struct goal *g, struct allocation *a, struct rec_int value)
{
	struct err err;

	if (filter_fits_row(&g->s->config.spec.pools, allocation_row(g, a), &err) < 0) {
		link_step_failed(g, a, &err, SETTING_FILTER, false);
		return false;
	}
	a->filter_value = value;
	set_present(g, a, uncertain);
	if (goal_record(g, &err) == 0 || link_was_in_use(a))
		return true;
	link_step_failed(g, a, &err, SETTING_FILTER, true);
	return false;
}

static void call(struct goal *g, const struct allocation *a, enum api_method method,
	const void *request, step_answer_fn *on_answer)
{
	int fds[2];

	allocation_fds(g, a, fds);
	goal_call(g, PEER_NETNSD, method, request, fds, on_answer);
}

/* The first member of a bond has its addresses. */
static const struct alloc_row *row_of_interface(
	const struct statd *s, const struct alloc_row *row)
{
	const struct table_row *at = NULL;

	while ((at = bond_next_row(&s->tables, row, at)))
		if (config_is_first_member(alloc_row_of(at)->config))
			return alloc_row_of(at);
	return row;
}

/* An address whose lease is over may be another host's. */
static void add_configured(const struct alloc_row *row, size_t max, struct strlist *to)
{
	LIST_FOR_EACH (
		const struct address_option, address, &config_interface(row->config)->addresses)
		if (to->n < max && !(lease_is_over(row) &&
					   config_withholds(row->config, address->address)))
			strlist_add(to, address->address->text);
}

/* A veth on a bridge is meant for guests behind a bridge in the pod, whose frames no filter could examine. */
static struct rec_int unbridged_link(const struct statd *s, const struct alloc_row *row)
{
	const struct row_filter wanted = wanted_of(s, row);

	if (!row->link || !alloc_row_is_on_bridge(row))
		return (struct rec_int){};
	return wanted.rules.set || wanted.anti_spoofing.set ? row->link->ifindex
							    : (struct rec_int){0, true};
}

/* The only source that the link's frames may have, if nothing else of them is checked; else NULL. A virtual machine
 * takes the configured address, and its launcher may give the link another one. */
static const char *only_mac(const struct statd *s, const struct alloc_row *row)
{
	if (wanted_of(s, row).anti_spoofing.v != GUARDS_MAC)
		return NULL;
	if (config_is_member(row->config) &&
		row->config->bond->fail_over_mac.v == BOND_MAC_OF_ACTIVE)
		return NULL; /* it changes with each failover */
	return config_mac(row->config) ? config_mac(row->config) : row->mac;
}

static const char *guest_mac(const struct statd *s, const struct alloc_row *row)
{
	return wanted_of(s, row).rules.set ? NULL : only_mac(s, row);
}

/* --- FILTER ------------------------------------------------------------------------------- */

/* A socket can be bound to a member of a bond. */
static void list_links(const struct alloc_row *row, struct strlist *ret)
{
	char member[BOND_NAME_SIZE];

	strlist_add(ret, plan_if_name(row->config, row->prepared));
	for (int64_t i = 0; config_is_member(row->config) && i < row->config->learnt->members.v;
		i++)
		strlist_add(ret, bond_member_name(row->config->pod_if_name, i, member));
}

void filter_request_init(
	const struct statd *s, const struct alloc_row *row, struct filter_request *ret)
{
	const struct pool *pool =
		pool_find(&s->config.spec.pools, row->logical_pool ? row->logical_pool : "");
	struct netns_filter *r = &ret->message;

	*r = (struct netns_filter){.name = filter_link_name(row, ret->member),
		.filters.v = ret->filters,
		.unbridged = unbridged_link(s, row),
		.guest_mac = guest_mac(s, row)};
	if (pool && packet_filter_field(&pool->packets))
		ret->filters[r->filters.n++] = pool->packets;
	if (row->config && packet_filter_field(&row->config->packets))
		ret->filters[r->filters.n++] = row->config->packets;
	list_links(row, &r->links);
	/* a VRF's addresses are unknown outside of it, and its own packets do not come by the loopback */
	if (!config_interface(row->config)->vrf) {
		add_configured(row_of_interface(s, row), MAX_LINK_ADDRESSES, &r->addresses);
		strlist_add_all(&r->addresses, &row->addresses);
	}
}

void filter_request_fini(struct filter_request *request)
{
	strlist_fini(&request->message.addresses);
	strlist_fini(&request->message.links);
}

static void call_filter(struct goal *g, const struct allocation *a)
{
	struct filter_request request;

	filter_request_init(g->s, allocation_row(g, a), &request);
	call(g, a, API_NETNS_FILTER, &request.message, on_set);
	filter_request_fini(&request);
}

void step_filter(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	const struct rec_int wanted = wanted_of(g->s, row).rules;
	struct err err;

	if (!differs(wanted, filter_present(row).rules)) { /* only its problem is over */
		set_present(g, a, wanted);
	} else if (filter_is_unknown(&g->s->config.spec.pools, row)) {
		const struct title title =
			pool_title_by_name(&g->s->config.spec.pools, row->logical_pool);

		(void)err_set(&err, ERR_INVALID,
			"%s had a filter, and is no longer in the configuration: restore the %s, or delete the pod",
			title.s, title.noun);
		link_step_failed(g, a, &err, SETTING_FILTER, false);
	} else if (begin_change(g, a, wanted)) {
		call_filter(g, a);
	}
}

/* --- GUARD -------------------------------------------------------------------------------- */

static bool has_autoconf(const struct alloc_row *row)
{
	struct netns_sysctl sysctls = {};
	bool is_on = true;

	link_sysctls(row, &sysctls);
	LIST_FOR_EACH (const struct sysctl_setting, setting, &sysctls.settings)
		if (setting->family.v == SYSCTL_IPV6 && strcmp(setting->value, "0") == 0 &&
			(strcmp(setting->leaf, "autoconf") == 0 ||
				strcmp(setting->leaf, "accept_ra") == 0))
			is_on = false;
	free(sysctls.settings.v);
	return is_on;
}

struct netns_guard guard_request(const struct statd *s, const struct alloc_row *own)
{
	const struct alloc_row *row = row_of_interface(s, own);
	struct netns_guard request = {
		.if_name = plan_if_name(row->config, row->prepared),
		.anti_spoofing = {wanted_of(s, own).anti_spoofing.set, true},
		.autoconf = {has_autoconf(row), true},
		.bits_per_s = filter_bandwidth(own),
		.unbridged = unbridged_link(s, own),
		.guest_mac = guest_mac(s, own),
		.only_mac = only_mac(s, row),
	};

	add_configured(row, NETNS_MAX_SOURCES, &request.addresses);
	if (config_interface(row->config)->addressing.v == ADDRESSING_INHERIT)
		strlist_add_all(&request.addresses, &row->addresses);
	for (size_t i = 0; row->config && i < row->config->neighbors.n; i++)
		if (row->config->neighbors.v[i].proxy.v)
			strlist_add(&request.addresses,
				row->config->neighbors.v[i].destination->text);
	/* without source routing, the answers for all addresses in one subnet leave by one link */
	FOR_EACH_ROW (at, s, ALLOC_BY_POD, own->pod_uid)
		if (*own->pod_uid && alloc_row_of(at) != row &&
			str_equal(alloc_row_of(at)->logical_pool, own->logical_pool))
			add_configured(alloc_row_of(at), NETNS_MAX_SOURCES, &request.addresses);
	return request;
}

static void call_guard(struct goal *g, const struct allocation *a, step_answer_fn *on_answer)
{
	struct netns_guard request = guard_request(g->s, allocation_row(g, a));

	call(g, a, API_NETNS_GUARD, &request, on_answer);
	strlist_fini(&request.addresses);
}

/* The qdisc limits all other traffic, so a node that cannot do this still serves the claim. */
static void on_bandwidth_set(struct goal *g, struct allocation *a, const struct err *err,
	const void *result UNUSED, int *fds UNUSED)
{
	cleanup_free char *note = NULL;
	struct alloc_row row;

	if (!err) {
		restoration_see_table(g, a);
		return;
	}
	if (g->silent == PEER_NETNSD) {
		link_step_failed(g, a, err, "limiting its bandwidth", true);
		return;
	}
	note = xasprintf(
		"the booked bandwidth is not enforced for packet sockets: %s", err->message);
	allocation_take(g, a, &row);
	if (!problem_find(&row, PROBLEM_INCOMPLETE)) {
		a->is_incomplete |= problem_set(&row, PROBLEM_INCOMPLETE, note);
		allocation_changes_status(a, STATUS_DELAY_MS);
	}
	(void)allocation_put(g, a, &row);
}

void step_guard(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	const struct rec_int wanted = wanted_of(g->s, row).anti_spoofing;

	if (wanted.set || filter_present(row).anti_spoofing.set) {
		if (begin_change(g, a, wanted))
			call_guard(g, a, on_set);
	} else if (a->stage != LINK_UP && filter_bandwidth(row).set) {
		call_guard(g, a, on_bandwidth_set);
	}
}

/* --- after the link has left -------------------------------------------------------------- */

static void on_removed(
	void *ctx UNUSED, const struct err *err, const void *result UNUSED, int *fds UNUSED)
{
	if (err)
		LOG(WARN, FIELDS(F("err", err->message)),
			"a device's filter stays in the namespace of its command");
}

/* netnsd serves its calls in order, so the next device there need not wait for these answers. */
void filter_remove(struct goal *g, const struct alloc_row *row)
{
	const int netns_fd = sandbox_netns(&g->s->sandboxes, row->sandbox_id);
	struct rpc_conn *netnsd = peer_conn(&g->s->peers, PEER_NETNSD);
	char member[BOND_NAME_SIZE];
	struct netns_filter filter = {.unbridged = {0, alloc_row_is_on_bridge(row)}};

	if (netns_fd < 0 || !netnsd || !row_is_of_command(g->s, row))
		return;
	if (filter_present(row).rules.set) {
		filter.name = filter_link_name(row, member);
		list_links(row, &filter.links);
		(void)rpc_start(g->s->loop, netnsd, API_NETNS_FILTER, &filter, &netns_fd, 0,
			on_removed, NULL);
		strlist_fini(&filter.links);
	}
	if (filter_present(row).anti_spoofing.set || filter_bandwidth(row).set)
		(void)rpc_start(g->s->loop, netnsd, API_NETNS_GUARD,
			&(struct netns_guard){
				.if_name = plan_if_name(row->config, row->prepared),
				.unbridged = filter.unbridged},
			&netns_fd, 0, on_removed, NULL);
}
