/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/upkeep/routers.h"

#include "common/record/check.h"
#include "statd/plan/claim_follow.h"

const struct next_hops *routers_hops(const struct alloc_row *row)
{
	static const struct next_hops none;

	return row->routers ? &row->routers->hops : &none;
}

/* --- remembering -------------------------------------------------------------------------- */

static bool has_family_of(const struct next_hop *a, const struct next_hop *b)
{
	return is_ipv6(a->address) == is_ipv6(b->address);
}

/* Returns the hop that a new one replaces: the previous router, or a gateway that has gone at the same time. Only a hop whose
 * silence would be a fault counts. */
static const struct next_hop *find_predecessor(
	const struct next_hop *hop, const struct next_hops *before, const struct next_hops *now)
{
	LIST_FOR_EACH (const struct next_hop, old, before)
		if (next_hop_must_answer(old) && has_family_of(old, hop) &&
			((old->is_router.v && hop->is_router.v) ||
				!next_hop_find(now, old->address)))
			return old;
	return NULL;
}

static struct next_hop remembered(const struct next_hop *hop, const struct next_hops *before,
	const struct link_findings *found)
{
	const struct next_hop *same = next_hop_find(before, hop->address);
	const struct next_hop *old =
		same && (next_hop_must_answer(same) || same->is_router.v == hop->is_router.v)
			? same
			: find_predecessor(hop, before, &found->next_hops);
	const char *answered = !old || found->is_intercepted.v ? NULL
			       : old->answers.v                ? old->address
							       : old->replaces;
	const bool has_answered = hop->answers.v || str_equal(answered, hop->address);

	return (struct next_hop){.address = xstrdup(hop->address),
		.is_router = hop->is_router,
		.answers = {has_answered, has_answered},
		.mac = xstrdup_opt(hop->answers.v ? hop->mac
				   : same         ? same->mac
						  : NULL),
		.replaces = has_answered ? NULL : xstrdup_opt(answered)};
}

/* The kernel drops the route of an advertised router some time after its silence began. The fault lasts until a router advertises
 * itself again. */
static bool has_expired(
	const struct alloc_row *row, const struct next_hop *old, const struct next_hops *now)
{
	const struct ip_prefix address = ip_prefix_from(old->address);

	LIST_FOR_EACH (const struct next_hop, hop, now)
		if (hop->is_router.v && has_family_of(hop, old))
			return false;
	return old->is_router.v && old->answers.v && ip_prefix_is_v6(&address) &&
	       ip_prefix_is_link_local(&address) && problem_find(row, PROBLEM_ROUTER_LOST) &&
	       config_takes_advertisements(row->config) && !config_refuses_routes(row->config);
}

bool link_can_send(const struct link_findings *found)
{
	return found->is_up.v && found->has_carrier.v && !found->is_stp_blocked.v;
}

void routers_remember(struct alloc_row *row, const struct link_findings *found)
{
	struct row_routers now = {};

	if (!link_can_send(found))
		return;
	LIST_FOR_EACH (const struct next_hop, hop, &found->next_hops)
		LIST_ADD(&now.hops, remembered(hop, routers_hops(row), found));
	LIST_FOR_EACH (const struct next_hop, old, routers_hops(row))
		if (now.hops.n < MAX_NEXT_HOPS && !found->is_bridged.v &&
			has_expired(row, old, &found->next_hops))
			LIST_ADD(&now.hops, remembered(old, routers_hops(row), found));
	if (row->routers) {
		now.awaits_verdict = row->routers->awaits_verdict;
		now.proxy_mac = take_ptr(row->routers->proxy_mac);
		rec_fini(&rec_row_routers, row->routers);
	}
	free(take_ptr(row->routers));
	if (now.hops.n == 0 && !now.proxy_mac)
		return;
	row->routers = xcalloc(1, sizeof(now));
	*row->routers = now;
}

void routers_remember_proxy(struct alloc_row *row, const char *mac)
{
	if (!mac)
		return;
	if (!row->routers)
		row->routers = xcalloc(1, sizeof(*row->routers));
	str_replace(&row->routers->proxy_mac, mac);
}

bool routers_have_unknown(const struct alloc_row *row)
{
	LIST_FOR_EACH (const struct next_hop, hop, routers_hops(row))
		if (!next_hop_must_answer(hop))
			return true;
	return false;
}

/* --- what other pods have heard ----------------------------------------------------------- */

/* A network's router stays known when the network gets another VLAN, so that a mistyped VLAN is reported. */
static struct known_router entry_of(const struct alloc_row *row, const struct next_hop *hop)
{
	const int64_t vlan =
		learnt_of(row->config)->has_vlan_of_network.v ? 0 : row->config->vlan.v;

	return (struct known_router){.pool = row->logical_pool,
		.vlan = {vlan, vlan != 0},
		.address = hop->address,
		.replaces = hop->replaces};
}

static bool answers_now(const struct link_findings *found, const struct next_hop *hop)
{
	const struct next_hop *now = next_hop_find(&found->next_hops, hop->address);

	return now && now->answers.v;
}

bool next_hop_is_silent(const struct next_hops *asked, const char *address)
{
	const struct next_hop *hop = next_hop_find(asked, address);

	return !hop || (hop->answers.set && !hop->answers.v);
}

static bool has_routes_of_network(const struct device_config *config)
{
	return learnt_of(config)->default_gateways.n == 0 &&
	       (config->routes.n == 0 || learnt_of(config)->routes.v ||
		       strlist_has(&learnt_of(config)->of_pool, PATH_ROUTES));
}

/* Whether the hop is the choice of the network, and not of the claim or of a program in the pod. */
static bool is_of_network(const struct alloc_row *row, const struct next_hop *hop)
{
	const struct ip_prefix address = ip_prefix_from(hop->address),
			       router = ip_prefix_from(
				       config_router(row->config, is_ipv6(hop->address)));

	LIST_FOR_EACH (const struct route_option, route, &row->config->routes)
		if (route->gateway && ip_address_equal(&route->gateway->prefix, &address) &&
			has_routes_of_network(row->config))
			return true;
	return ip_address_equal(&router, &address);
}

/* A network without a gateway has the router of the node, or an advertised one. */
static bool is_router_of_network(const struct alloc_row *row, const struct next_hop *hop)
{
	const char *configured = config_router(row->config, is_ipv6(hop->address));

	return configured ? str_equal(configured, hop->address)
			  : hop->is_router.v && has_routes_of_network(row->config);
}

/* The entry of the network's earlier router in the link's subnet, or NULL. */
static struct known_router *find_former_router(const struct alloc_row *row,
	const struct known_router *like, const struct known_routers *known)
{
	LIST_FOR_EACH (struct known_router, entry, &known->entries) {
		const struct ip_prefix router = ip_prefix_from(entry->address);

		if (!entry->is_router.v || !str_equal(entry->pool, like->pool) ||
			entry->vlan.v != like->vlan.v ||
			str_equal(entry->address, like->address) ||
			is_ipv6(entry->address) != is_ipv6(like->address))
			continue;
		for (size_t i = 0; i < row->addresses.n; i++) {
			const struct ip_prefix own = ip_prefix_from(row->addresses.v[i]);

			if (ip_prefix_has(&own, &router))
				return entry;
		}
	}
	return NULL;
}

void routers_recall(struct alloc_row *row, const struct link_findings *found,
	const struct known_routers *known)
{
	/* A change is undone only if the pod itself has lost a router, not for a new route to a host that is off. */
	if (found->is_intercepted.v || routers_await_verdict(row))
		return;
	for (size_t i = 0; i < routers_hops(row)->n; i++) {
		struct next_hop *hop = &row->routers->hops.v[i];
		const struct known_router like = entry_of(row, hop);
		const struct known_router *entry, *former;

		if (next_hop_must_answer(hop))
			continue;
		entry = known_routers_find(known, &like);
		former = is_of_network(row, hop) && is_router_of_network(row, hop)
				 ? find_former_router(row, &like, known)
				 : NULL;
		if (entry && entry->replaces)
			hop->replaces = xstrdup(entry->replaces);
		else if (entry)
			hop->answers = (struct rec_bool){true, true};
		else if (former)
			hop->replaces = xstrdup(former->address);
	}
}

bool routers_make_known(const struct alloc_row *row, const struct link_findings *found,
	struct known_routers *known)
{
	bool has_changed = false;

	LIST_FOR_EACH (const struct next_hop, hop, routers_hops(row)) {
		struct known_router entry = entry_of(row, hop), *former;
		const struct known_router *old = known_routers_find(known, &entry);
		const bool answers = answers_now(found, hop),
			   is_router = answers && is_router_of_network(row, hop);

		entry.is_router.v = entry.is_router.set =
			is_router || (old && old->is_router.v);
		entry.heard_by = old ? old->heard_by : NULL;
		former = is_router ? find_former_router(row, &entry, known) : NULL;
		if (former)
			former->is_router = (struct rec_bool){};
		if (answers || (hop->replaces && !old &&
				       (is_of_network(row, hop) || router_problem_of(row))))
			has_changed |= known_routers_set(known, &entry) || former;
	}
	return has_changed;
}

/* A replaced hop that cannot be asked had answered at the last look, so it does not excuse the change. */
bool routers_blame(const struct alloc_row *row, const struct next_hops *asked,
	const struct strlist *heard_by_others, struct known_routers *known)
{
	bool has_changed = false;

	LIST_FOR_EACH (const struct next_hop, hop, routers_hops(row)) {
		struct known_router entry = entry_of(row, hop);

		entry.is_mistake = (struct rec_bool){true, true};
		if (router_problem_of(row) && hop->replaces && is_of_network(row, hop) &&
			next_hop_is_silent(asked, hop->address) &&
			!next_hop_is_silent(asked, hop->replaces) &&
			!strlist_has(heard_by_others, hop->address))
			has_changed |= known_routers_set(known, &entry);
	}
	return has_changed;
}

bool routers_confirm_subnet(const struct alloc_row *row, const struct link_findings *found)
{
	const struct next_hop *hop =
		found->router ? next_hop_find(routers_hops(row), found->router) : NULL;

	return hop && next_hop_must_answer(hop);
}

char *routers_describe_replacement(const char *noun, const char *address, const char *replaced)
{
	return xasprintf(
		"the new %s %s does not answer, but the previous one, %s, did. Check the network's gateway and routes",
		noun, address, replaced);
}

/* --- what a change has done --------------------------------------------------------------- */

bool routers_may_change(const struct link_change *change)
{
	return change && (strlist_has(&change->paths, CHANGE_ROUTER) ||
				 strlist_has(&change->paths, PATH_ROUTES));
}

void routers_see_change(struct alloc_row *row)
{
	if (row->routers && routers_may_change(row->change) && row->state.v == STATE_ATTACHED)
		row->is_inspection_due = row->routers->awaits_verdict =
			(struct rec_bool){true, true};
}

/* A verdict says nothing about a change that the link has not got yet. */
void routers_end_change(struct alloc_row *row)
{
	if (!row->routers || (row->change && !problem_find(row, PROBLEM_OUTDATED)))
		return;
	row->routers->awaits_verdict = (struct rec_bool){};
}

bool routers_await_verdict(const struct alloc_row *row)
{
	return row->routers && row->routers->awaits_verdict.v;
}
