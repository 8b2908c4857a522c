/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/routing/direct_peers.h"

#include "common/manager/routing/answer_plan.h"
#include "common/manager/routing/link_rules.h"
#include "common/wire/direct_spans.h"

/* The source of packets to a subnet; none if it is uncertain. */
struct choice {
	struct ip_prefix to, source;
};
LIST_TYPE(choice_list, struct choice);

/* In IPv4 the kernel takes the first address in the next hop's subnet: inet_select_addr(). IPv6 has too many rules to
 * follow (RFC 6724), so the link must have only one address. */
static struct ip_prefix source_of(
	const struct claimed_link *link, const struct link_route *route)
{
	const struct ip_prefix *hop =
		route->gateway.bits ? &route->gateway : &route->destination;
	struct ip_prefix only = {};
	size_t n = 0;

	if (route->source.bits && route->proto != RTPROT_KERNEL)
		return route->source;
	LIST_FOR_EACH (const struct link_address, a, &link->addresses) {
		if (a->local.bits != hop->bits || a->scope >= RT_SCOPE_LINK)
			continue;
		if (hop->bits == 32 && ip_prefix_has(&a->local, hop))
			return a->local;
		only = n++ == 0 ? a->local : (struct ip_prefix){};
	}
	return only;
}

/* A tunnel may replace a default route at any time, and the link's answers need help then. */
static void add_link(
	const struct pod_routing *pod, const struct claimed_link *link, struct choice_list *to)
{
	if (link->takes_default)
		LIST_ADD(to, (struct choice){.to = link->router.destination});
	LIST_FOR_EACH (const struct link_route, route, &pod->routes) {
		struct choice choice = {.to = route->destination};

		if (route->ifindex != link->info->ifindex || route->table != RT_TABLE_MAIN ||
			ip_prefix_is_v6(&route->destination) != pod->v6 ||
			ip_prefix_is_default(&route->destination))
			continue;
		if (route->destination.length >= least_specific_length(pod->v6) &&
			!ip_prefix_is_link_local(&route->destination))
			choice.source = source_of(link, route);
		LIST_ADD(to, choice);
	}
}

static void add_eth0(const struct cluster_plan *plan, struct choice_list *to)
{
	const struct ip_prefix none = {},
			       source = plan->has_one_address ? plan->pod_address : none;

	LIST_FOR_EACH (const struct link_route, route, &plan->routes)
		if (route->table < ANSWER_TABLES)
			LIST_ADD(to, (struct choice){route->destination,
					     route->ifindex == plan->eth0 ? source : none});
	LIST_FOR_EACH (const struct link_rule, rule, &plan->rules)
		if (rule->table == CLUSTER_TABLE && rule->destination.length > 0)
			LIST_ADD(to, (struct choice){rule->destination,
					     rule->ip_proto ? none : source});
}

/* Longer prefixes override shorter ones. A peer for which two prefixes of one length name different sources is left out. */
static struct ip_set peers_of(
	const struct choice_list *choices, const struct ip_prefix *address)
{
	struct ip_set peers = {};

	for (unsigned length = 0; length <= address->bits; length++) {
		cleanup_ip_set struct ip_set own = {}, other = {};

		LIST_FOR_EACH (const struct choice, c, choices)
			if (c->to.length == length)
				ip_set_append(
					ip_address_equal(&c->source, address) ? &own : &other,
					ip_span_of(&c->to));
		ip_set_sort(&own);
		ip_set_sort(&other);
		ip_set_add(&peers, &own);
		ip_set_remove(&peers, &other);
	}
	return peers;
}

static void add_address(const struct choice_list *choices, const struct ip_prefix *address,
	struct udp_answers *to)
{
	cleanup_ip_set struct ip_set peers = peers_of(choices, address);

	if (address->bits && peers.n > 0 && to->direct.n < MAX_ANSWER_ADDRESSES)
		udp_answers_set_direct(to, ip_address_text(address).s, &peers);
}

void direct_peers_add(const struct pod_routing *pod, const struct claimed_link *links,
	size_t n_links, const struct cluster_plan *plan, struct udp_answers *to)
{
	struct choice_list choices = {};
	bool is_needed = false;

	ARRAY_FOR_EACH (const struct claimed_link, link, links, n_links) {
		if (link->config->rules.n > 0) /* they may lead any packet anywhere */
			return;
		is_needed |= answer_plan_has_link(link);
	}
	if (!is_needed)
		return;
	ARRAY_FOR_EACH (const struct claimed_link, link, links, n_links)
		add_link(pod, link, &choices);
	add_eth0(plan, &choices);
	add_address(&choices, &plan->pod_address, to);
	ARRAY_FOR_EACH (const struct claimed_link, link, links, n_links)
		for (size_t i = 0; i < MIN(link->addresses.n, MAX_LINK_ADDRESSES); i++)
			if (ip_prefix_is_v6(&link->addresses.v[i].local) == pod->v6)
				add_address(&choices, &link->addresses.v[i].local, to);
	choice_list_fini(&choices);
}
