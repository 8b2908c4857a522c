/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A table has a copy of the routes that the pod's own network has made. The rules are:
 *
 *	from <address of eth0>                    the main table, unless that names a claimed link
 *	from <address of eth0>                    the copy: answers leave where their request has arrived
 *	to <address of the node>, without source  the copy: a socket that is not bound reaches the node as before
 *	without source                            a table with the load balancer addresses that the link covers
 *	to <subnet of the cluster>                the main table, if that has a route within the subnet
 *	to <subnet of the cluster>, without source  the copy
 *
 * So the copy only replaces routes of claimed links, and later routes of the pod keep their effect.
 * A socket that is bound to the claimed link or to its address is led nowhere else by them.
 *
 * The rules come last before the main table, so that those of service meshes, VPNs and other
 * plugins keep their effect, but before the claim's own (rule_order.h). All links of a pod share the table. Once it
 * exists it stands for the pod's own network, because the pod may change the main table, as a VPN does.
 */
#include "common/manager/routing/cluster_plan.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include "common/base/log.h"
#include "common/base/siphash.h"
#include "common/manager/routing/link_rules.h"
#include "common/record/check.h"

#define MAX_SOURCES 4 /* addresses of eth0 in one family; Kubernetes has one */
#define MAX_NODE_RULES                                                                         \
	200 /* addresses of one family: each is compared with each new connection */
#define MAX_PLANNED_ROUTES 400 /* of one family; all must fit into MAX_FOUND_ROUTES */
#define NO_ROUTE           (-1)

/* The default of Kubernetes. The ports of clients begin above. */
#define FIRST_NODE_PORT 30000
#define LAST_NODE_PORT  32767

static const struct ip_prefix any; /* as the source or destination of a rule */

/* One family of one claimed link. */
struct planning {
	const struct link_cluster *cluster;
	const struct pod_routing *pod;
	const struct claimed_link *link;
	const struct device_config *config; /* the link's */
	bool v6;
	uint32_t own_table; /* that has the routes of the pod's own network */
	const struct link_route *own_default;
	struct ip_prefix sources[MAX_SOURCES]; /* of eth0, with the length of one address */
	size_t n_sources;
	bool uses_source; /* the claim sends from an address of eth0 */
	uint32_t priority;
	struct cluster_plan *plan;
};

/* --- whether there is something to do ----------------------------------------------------- */

static bool overlaps(const struct ip_set *set, struct ip_span span)
{
	cleanup_ip_set struct ip_set both = ip_set_common(&(struct ip_set){&span, 1}, set);

	return both.n > 0;
}

/* Whether the link must leave the other nodes to eth0. RDMA reaches them only by the link. */
static bool avoids_nodes(const struct link_cluster *c, const struct device_config *config)
{
	return c->has_nodes || (c->node_addresses.n > 0 && !config->rdma.v);
}

/* Whether the subnet has addresses of this node or of the cluster. With nodesViaEth0, those of other nodes count too. */
static bool is_near(const struct link_cluster *c, const struct device_config *config,
	const struct ip_prefix *address)
{
	const struct strlist *nodes = c->has_nodes ? c->service_addresses : &c->node_addresses;
	const struct ip_span subnet = ip_span_of(address);
	struct ip_span other;

	for (size_t i = 0; i < c->subnets->n; i++)
		if (ip_span_of_subnet(c->subnets->v[i], &other) &&
			overlaps(&(struct ip_set){&other, 1}, subnet))
			return true;
	for (size_t i = 0; avoids_nodes(c, config) && i < nodes->n; i++)
		if (ip_span_parse(nodes->v[i], &other) &&
			overlaps(&(struct ip_set){&other, 1}, subnet))
			return true;
	return overlaps(&c->node->subnets, subnet) || overlaps(&c->node->addresses, subnet) ||
	       overlaps(&c->node->next_hops, subnet);
}

/* Of SLAAC and Inherit the parameters do not show the subnets. */
static bool may_be_near(const struct link_cluster *c, const struct device_config *config)
{
	const struct interface_options *options = config_interface(config);

	for (size_t i = 0; i < options->addresses.n; i++)
		if (is_near(c, config, &options->addresses.v[i].address->prefix))
			return true;
	return options->addressing.v == ADDRESSING_SLAAC ||
	       options->addressing.v == ADDRESSING_INHERIT;
}

bool link_cluster_is_touched(const struct link_cluster *c, const struct device_config *config)
{
	if (!c->node || !config || config_interface(config)->vrf ||
		config_interface(config)->plain.v)
		return false;
	return config->routes.n > 0 || config_router(config, false) ||
	       config_router(config, true) || config_interface(config)->source_routing_only.v ||
	       may_be_near(c, config);
}

/* Whether the link's settings may depend on this address of the node. */
static bool may_cover(const struct device_config *config, const struct own_address *a)
{
	const struct interface_options *options = config_interface(config);

	LIST_FOR_EACH (const struct address_option, option, &options->addresses) {
		struct ip_span subnet = ip_span_of(&option->address->prefix);

		if (overlaps(&(struct ip_set){&subnet, 1}, a->subnet))
			return true;
	}
	return !config || config->routes.n > 0 || options->addressing.v == ADDRESSING_SLAAC ||
	       options->addressing.v == ADDRESSING_INHERIT ||
	       (ip_is_v6(a->ip) && own_address_has_subnet(a));
}

/* Some pod networks give the node one address on the link of each pod. It counts once. */
uint64_t link_cluster_hash(const struct node_net *node, const struct device_config *config)
{
	uint64_t hash = 0;

	for (size_t i = 0, next; i < node->own.n; i = next) {
		const struct own_address *a = &node->own.v[i];
		const struct ip_prefix router = node_net_router(node, a);
		uint64_t facts[] = {a->ip.high, a->ip.low, a->length, a->is_on_uplink, 0,
			siphash_stable(router.bytes, sizeof(router.bytes))};

		for (next = i + 1; next < node->own.n; next++)
			if (ip_compare(node->own.v[next].ip, a->ip) != 0)
				break;
		if (next == i + 1)
			facts[4] = (uint64_t)a->ifindex;
		if (may_cover(config, a))
			hash += siphash_stable(facts, sizeof(facts));
	}
	return hash;
}

/* --- the pod's routes --------------------------------------------------------------------- */

static bool is_own(const struct planning *k, const struct link_route *route)
{
	LIST_FOR_EACH (const struct link_info, claimed, &k->pod->marked)
		if (claimed->ifindex == route->ifindex)
			return false;
	return ip_prefix_is_v6(&route->destination) == k->v6 && route->table == k->own_table &&
	       route->ifindex != k->link->info->ifindex &&
	       (route->proto == CLUSTER_PROTO) == (k->own_table == CLUSTER_TABLE) &&
	       !ip_prefix_is_link_local(&route->destination);
}

/* The length of the route's prefix, if that contains all of the destination. */
static int length_if_covers(const struct link_route *route, const struct ip_prefix *destination)
{
	if (route->destination.length > destination->length ||
		!ip_prefix_has(&route->destination, destination))
		return NO_ROUTE;
	return (int)route->destination.length;
}

/* The route that the pod has used without claimed links; NULL: none. */
static const struct link_route *find_own(const struct planning *k, const struct ip_prefix *to)
{
	const struct link_route *best = NULL;
	int best_length = NO_ROUTE;

	LIST_FOR_EACH (const struct link_route, route, &k->pod->routes) {
		const int length = is_own(k, route) ? length_if_covers(route, to) : NO_ROUTE;

		if (length > best_length ||
			(best && length == best_length && route->metric < best->metric)) {
			best = route;
			best_length = length;
		}
	}
	return best;
}

/* Whether packets without a source may take this route of the claimed link. */
static bool is_in_force(const struct planning *k, const struct link_route *route)
{
	if (route->ifindex != k->link->info->ifindex || route->proto == CLUSTER_PROTO ||
		ip_prefix_is_v6(&route->destination) != k->v6)
		return false;
	if (route->table != RT_TABLE_MAIN)
		return k->config->rules.n > 0;
	return !ip_prefix_is_default(&route->destination) ||
	       config_interface(k->config)->default_route.v == DEFAULT_ROUTE_PREFERRED ||
	       !k->own_default || route->metric < k->own_default->metric;
}

/* The longest prefix by which the claimed link covers the destination in a table; 0: in any. A
 * default route from a router comes later. */
static int claimed_length(
	const struct planning *k, uint32_t table, const struct ip_prefix *destination)
{
	const struct interface_options *options = config_interface(k->config);
	const bool prefers_router = k->v6 && (!table || table == RT_TABLE_MAIN) &&
				    options->default_route.v == DEFAULT_ROUTE_PREFERRED;
	int length = prefers_router ? 0 : NO_ROUTE;

	for (size_t i = 0; i < k->pod->routes.n; i++)
		if (is_in_force(k, &k->pod->routes.v[i]) &&
			(!table || k->pod->routes.v[i].table == table))
			length = MAX(
				length, length_if_covers(&k->pod->routes.v[i], destination));
	return length;
}

/* Whether the claimed link sends to the address without a router. One of them may advertise any of
 * the node's subnets of IPv6. */
static bool is_on_link(
	const struct planning *k, const struct own_address *a, const struct ip_prefix *address)
{
	for (size_t i = 0; i < k->pod->routes.n; i++)
		if (is_in_force(k, &k->pod->routes.v[i]) && !k->pod->routes.v[i].gateway.bits &&
			length_if_covers(&k->pod->routes.v[i], address) > DEFAULT_ROUTE_MAX_LEN)
			return true;
	return k->v6 && own_address_has_subnet(a) && a->is_on_uplink &&
	       config_interface(k->config)->addressing.v == ADDRESSING_SLAAC;
}

static bool has_routes_in_force(const struct planning *k)
{
	for (size_t i = 0; i < k->pod->routes.n; i++)
		if (is_in_force(k, &k->pod->routes.v[i]) &&
			k->pod->routes.v[i].proto != RTPROT_KERNEL)
			return true;
	return false;
}

const struct link_route *cluster_plan_find_route(
	const struct route_list *routes, const struct link_route *route)
{
	LIST_FOR_EACH (const struct link_route, other, routes)
		if (other->proto == CLUSTER_PROTO && other->table == route->table &&
			other->metric == route->metric && other->ifindex == route->ifindex &&
			ip_address_equal(&other->gateway, &route->gateway) &&
			ip_prefix_equal(&other->destination, &route->destination))
			return other;
	return NULL;
}

void cluster_plan_add_route(struct cluster_plan *plan, struct link_route route)
{
	route.proto = CLUSTER_PROTO;
	if (!cluster_plan_find_route(&plan->routes, &route))
		LIST_ADD(&plan->routes, route);
}

/* Routes without a gateway come first, because they lead to the gateways. The default route comes
 * last, because it shows that the copy is complete. */
static void copy_own_routes(const struct planning *k)
{
	for (int turn = 0; turn <= 2; turn++)
		LIST_FOR_EACH (const struct link_route, route, &k->pod->routes) {
			const bool is_default = ip_prefix_is_default(&route->destination);
			struct link_route copy = *route;

			copy.table = CLUSTER_TABLE;
			if (is_own(k, route) &&
				turn == (is_default ? 2 : route->gateway.bits > 0))
				cluster_plan_add_route(k->plan, copy);
		}
}

/* --- the addresses of eth0 ---------------------------------------------------------------- */

static bool is_usable(const struct planning *k, const struct link_address *a)
{
	return ip_prefix_is_v6(&a->local) == k->v6 && a->scope < RT_SCOPE_LINK;
}

[[nodiscard]] static int read_sources(struct planning *k, struct err *err)
{
	cleanup_address_list struct address_list own = {};

	if (nl_address_list_all(k->pod->nl, k->own_default->ifindex, &own, err) < 0)
		return -1;
	for (size_t i = 0; i < own.n && k->n_sources < MAX_SOURCES; i++)
		if (is_usable(k, &own.v[i]))
			k->sources[k->n_sources++] = ip_prefix_host(&own.v[i].local);
	return 0;
}

/* A route has an address of eth0 as its source if it names one, or if its link has none. */
static bool claim_uses_source(const struct planning *k)
{
	const struct interface_options *options = config_interface(k->config);
	bool has_address = options->addressing.v == ADDRESSING_INHERIT ||
			   (k->v6 && options->addressing.v == ADDRESSING_SLAAC);

	for (size_t i = 0; i < options->addresses.n; i++)
		has_address |= rec_ip_is_v6(options->addresses.v[i].address) == k->v6;
	for (size_t i = 0; i < k->pod->routes.n; i++)
		for (size_t n = 0; n < k->n_sources; n++)
			if (is_in_force(k, &k->pod->routes.v[i]) &&
				ip_address_equal(&k->sources[n], &k->pod->routes.v[i].source))
				return true;
	return !has_address && has_routes_in_force(k);
}

/* --- rules -------------------------------------------------------------------------------- */

static uint32_t choose_priority(const struct rule_list *rules)
{
	LIST_FOR_EACH (const struct link_rule, rule, rules)
		if (rule->proto == LINK_PROTO)
			return PRIORITY_BEFORE_CLAIMS;
	return PRIORITY_OWN;
}

void cluster_plan_add_rule(struct cluster_plan *plan, bool v6, struct link_rule rule)
{
	struct rule_list *rules = &plan->rules;
	size_t at = rules->n;

	rule.family = v6 ? AF_INET6 : AF_INET;
	rule.proto = CLUSTER_PROTO;
	LIST_FOR_EACH (const struct link_rule, other, rules)
		if (link_rule_equal(other, &rule))
			return;
	LIST_ADD(rules, rule);
	for (; at > 0 && rules->v[at - 1].priority > rule.priority; at--)
		rules->v[at] = rules->v[at - 1];
	rules->v[at] = rule;
}

/* Adds a rule. Its table defaults to CLUSTER_TABLE, and its priority to that of the plan. */
static void want_rule(const struct planning *k, struct link_rule rule,
	const struct ip_prefix *source, const struct ip_prefix *destination)
{
	rule.priority = rule.priority ? rule.priority : k->priority;
	rule.table = rule.table ? rule.table : CLUSTER_TABLE;
	rule.finds_source = k->v6 && source->bits && destination->bits;
	rule.source = *source;
	rule.destination = *destination;
	cluster_plan_add_rule(k->plan, k->v6, rule);
}

/* A lookup without a source has 0.0.0.0 in IPv4. In IPv6 it matches a rule only by the source that
 * the route would give it: fib6_rule_saddr(), net/ipv6/fib6_rules.c. */
static void want_unbound_rule(
	const struct planning *k, struct link_rule rule, const struct ip_prefix *address)
{
	if (k->uses_source)
		want_rule(k, rule, &any, address);
	else if (!k->v6)
		want_rule(k, rule, &(struct ip_prefix){.bits = 32, .length = 32}, address);
	else
		for (size_t i = 0; i < k->n_sources; i++)
			want_rule(k, rule, &k->sources[i], address);
}

/* A lookup without a source also serves the answers of a UDP server, rdma_cm, and the reverse path
 * filter of a broadcast. These need the link by which the node has sent. So of UDP only the ports of
 * Services stay on eth0: NodePorts, and hostPorts for a macvlan or ipvlan, which gets no broadcasts of its parent. */
static void keep_node_address(
	const struct planning *k, enum node_reach reach, const struct ip_prefix *address)
{
	const uint8_t icmp = k->v6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP;
	const struct link_rule to_services = {.ip_proto = IPPROTO_UDP,
		.ports = {k->link->info->far_lower ? 1 : FIRST_NODE_PORT, LAST_NODE_PORT}};

	want_unbound_rule(k,
		(struct link_rule){.ip_proto = reach == REACH_NONE ? 0 : IPPROTO_TCP}, address);
	if (reach != REACH_NONE)
		want_unbound_rule(k, (struct link_rule){.ip_proto = icmp}, address);
	if (reach != REACH_NONE && k->plan->rules.n < MAX_NODE_RULES)
		want_unbound_rule(k, to_services, address);
}

/* If the claim sends from the address, one rule that only matches within the pod shows that there
 * is something to delete. */
static void keep_source(const struct planning *k, const struct ip_prefix *source)
{
	const struct link_rule in_main = {
		.table = RT_TABLE_MAIN, .suppressed_group = LINK_GROUP_CLAIMED};

	if (!k->uses_source)
		want_rule(k, in_main, source, &any);
	if (!k->uses_source && k->link->answers)
		strlist_add_once(&k->link->answers->addresses, ip_address_text(source).s);
	want_rule(k, (struct link_rule){}, source, k->uses_source ? source : &any);
}

static bool is_in_cluster(const struct link_cluster *c, const struct ip_prefix *address)
{
	struct ip_prefix subnet;

	for (size_t i = 0; i < c->subnets->n; i++)
		if (ip_prefix_parse(c->subnets->v[i], &subnet) &&
			ip_prefix_has(&subnet, address))
			return true;
	return false;
}

/* REACH_DIRECT: the address needs no rule. A router may advertise any of the node's subnets of IPv6.
 * A route of the claim to this very address is meant. With IPVS the node has the address of each
 * Service. */
static enum node_reach reach_of(
	const struct planning *k, const struct own_address *a, const struct ip_prefix *address)
{
	const struct link_route *own = find_own(k, address);
	int length;

	if (!own)
		return REACH_DIRECT;
	length = claimed_length(k, 0, address);
	if (length == (int)address->bits ||
		(!own_address_has_subnet(a) && is_in_cluster(k->cluster, address)))
		return REACH_DIRECT;
	if (k->v6 && own_address_has_subnet(a))
		length = MAX(length, (int)a->length);
	if (length == NO_ROUTE ||
		(k->config->rules.n == 0 && length < length_if_covers(own, address)))
		return REACH_DIRECT;
	if (k->uses_source || !is_on_link(k, a, address))
		return REACH_NONE;
	return node_reach_of(k->cluster->host, k->link->info, &k->link->neighbors, a);
}

/* For the addresses with a subnet, or for the others. *n counts those that get a rule. */
static void keep_node_addresses(const struct planning *k, bool with_subnet, size_t *n)
{
	const struct node_net *node = k->cluster->node;
	const struct own_address *last = NULL;

	for (size_t i = 0; i < node->own.n && *n <= MAX_NODE_RULES; i++) {
		const struct own_address *a = &node->own.v[i];
		enum node_reach reach;
		const struct ip_prefix host = ip_to_prefix(a->ip);

		if (ip_is_v6(a->ip) != k->v6 || own_address_has_subnet(a) != with_subnet ||
			(last && ip_compare(last->ip, a->ip) == 0))
			continue;
		last = a;
		reach = reach_of(k, a, &host);
		if (reach == REACH_DIRECT)
			continue;
		if (++*n > MAX_NODE_RULES)
			LOG(WARN, FIELDS(F("address", ip_address_text(&host).s)),
				"a pod's routes cover more than %d addresses of the node; it may lose this one and others: name their subnet in clusterSubnets",
				MAX_NODE_RULES);
		else
			keep_node_address(k, reach, &host);
	}
}

/* --- the subnets of the cluster ----------------------------------------------------------- */

/* Whether the claimed link would take the subnet. It keeps one that it covers by a longer prefix than
 * longest. */
static bool is_taken(
	const struct planning *k, uint32_t table, const struct ip_prefix *subnet, int longest)
{
	const struct link_route *own = find_own(k, subnet);
	const int length = claimed_length(k, table, subnet);

	return own && length != NO_ROUTE && length <= longest && length < (int)subnet->length &&
	       (table != RT_TABLE_MAIN || length >= length_if_covers(own, subnet));
}

/* Adds a route to the subnet to this table, with the next hop that eth0 has for it. */
static void copy_own_route(
	const struct planning *k, uint32_t table, const struct ip_prefix *subnet)
{
	struct link_route route = *find_own(k, subnet);

	route.table = table;
	route.metric = CLUSTER_METRIC;
	/* the kernel looks for the gateway in the route's table, and then by the claim's rule */
	route.on_link |= table != RT_TABLE_MAIN && route.gateway.bits &&
			 !ip_prefix_is_link_local(&route.gateway);
	route.destination = *subnet;
	cluster_plan_add_route(k->plan, route);
}

/* For a table to which a rule of the claim leads. */
static void keep_in_table(
	const struct planning *k, uint32_t table, const struct ip_prefix *subnet, int longest)
{
	if (is_taken(k, table, subnet, longest))
		copy_own_route(k, table, subnet);
}

/* Both rules come after the claim's own. */
static void keep_by_rules(const struct planning *k, const struct ip_prefix *subnet)
{
	const struct link_rule in_main = {.priority = PRIORITY_OWN,
		.table = RT_TABLE_MAIN,
		.least_length = subnet->length};

	want_rule(k, in_main, &any, subnet);
	want_unbound_rule(k, (struct link_rule){.priority = in_main.priority}, subnet);
}

/* Whether the rule sends ordinary packets for the subnet, and others, to a table of the claim. */
static bool diverts(const struct rule_option *rule, const struct ip_prefix *subnet, int longest)
{
	const struct ip_prefix *to = rec_ip_prefix(rule->destination);

	if (rule->source || rule->mark.set || rule->incoming.v || !rule->table.v ||
		rule->table.v == RT_TABLE_MAIN)
		return false;
	if (!rule->destination)
		return subnet->bits == 32;
	return to->length < subnet->length && (int)to->length <= longest &&
	       ip_prefix_has(to, subnet);
}

static void keep_subnet(const struct planning *k, struct ip_prefix subnet, int longest)
{
	if (subnet.bits != k->own_default->destination.bits)
		return;
	LIST_FOR_EACH (const struct rule_option, rule, &k->config->rules)
		if (diverts(rule, &subnet, longest))
			keep_in_table(k, (uint32_t)rule->table.v, &subnet, longest);
	if (is_taken(k, RT_TABLE_MAIN, &subnet, longest))
		keep_by_rules(k, &subnet);
}

/* A rule that only sends a destination to the main table asks for the pod's own default route. */
static bool is_exception(const struct planning *k, const struct rule_option *rule)
{
	return config_interface(k->config)->default_route.v == DEFAULT_ROUTE_PREFERRED &&
	       rule->destination && !rule->source && !rule->mark.set && !rule->incoming.v &&
	       (rule->table.v == 0 || rule->table.v == RT_TABLE_MAIN);
}

static void keep_subnets(const struct planning *k)
{
	struct ip_prefix pods = k->sources[0];

	for (size_t i = 0; i < k->cluster->subnets->n; i++)
		keep_subnet(k, ip_prefix_from(k->cluster->subnets->v[i]), INT32_MAX);
	LIST_FOR_EACH (const struct rule_option, rule, &k->config->rules)
		if (is_exception(k, rule) && rec_ip_is_v6(rule->destination) == k->v6)
			keep_in_table(k, RT_TABLE_MAIN, &rule->destination->prefix,
				DEFAULT_ROUTE_MAX_LEN);
	pods.length = k->v6 ? GUESSED_LENGTH_IPV6 : GUESSED_LENGTH_IPV4;
	if (k->cluster->guesses_pods)
		keep_subnet(k, ip_prefix_subnet(&pods), INT32_MAX);
}

/* --- load balancer and external addresses ------------------------------------------------- */

static void remove_router(const struct planning *k, const struct ip_set *nodes,
	const struct ip_prefix *router, struct ip_set *from)
{
	struct ip_span span = {ip_of(router), ip_of(router)};

	if (router->bits && !k->cluster->has_nodes && !ip_set_has(nodes, span.first))
		ip_set_remove(from, &(struct ip_set){&span, 1});
}

/* A route of the claim whose destination consists of addresses of Services takes these to the link. */
static void remove_if_named(
	struct ip_set *from, const struct ip_set *services, const struct link_route *route)
{
	struct ip_span span = ip_span_of(&route->destination);
	const struct ip_set destination = {&span, 1};
	cleanup_ip_set struct ip_set both = ip_set_common(&destination, services);

	if (ip_set_equal(&both, &destination))
		ip_set_remove(from, &destination);
}

/* The addresses of Services that the link's routes cover. The link's routers are left out, unless one of them may be a
 * node or the API server. The pod can still use such a router as a next hop. */
static struct ip_set covered_services(const struct planning *k)
{
	cleanup_ip_set struct ip_set services = ip_set_parse(k->cluster->service_addresses);
	cleanup_ip_set struct ip_set nodes = ip_set_parse(&k->cluster->node_addresses);
	cleanup_ip_set struct ip_set wanted = {}, covered = {};

	if (avoids_nodes(k->cluster, k->config))
		ip_set_add(&services, &nodes);
	wanted = ip_set_of_family(&services, k->v6);
	remove_router(k, &nodes, &k->link->router.gateway, &wanted);
	LIST_FOR_EACH (const struct link_route, route, &k->pod->routes) {
		if (!is_in_force(k, route))
			continue;
		remove_router(k, &nodes, &route->gateway, &wanted);
		remove_if_named(&wanted, &services, route);
		ip_set_append(&covered, ip_span_of(&route->destination));
	}
	ip_set_sort(&covered);
	return ip_set_common(&wanted, &covered);
}

/* They get routes instead of rules, so that a lookup takes no longer if there are many. */
static void keep_services(const struct planning *k)
{
	cleanup_ip_set struct ip_set rest = covered_services(k);

	if (rest.n > 0)
		want_unbound_rule(k, (struct link_rule){.table = SERVICES_TABLE},
			&k->own_default->destination);
	while (rest.n > 0 && k->plan->routes.n < MAX_PLANNED_ROUTES) {
		const struct ip_prefix subnet = ip_span_first_subnet(rest.v[0]);
		struct ip_span done = ip_span_of(&subnet);

		copy_own_route(k, SERVICES_TABLE, &subnet);
		ip_set_remove(&rest, &(struct ip_set){&done, 1});
	}
	if (rest.n > 0)
		LOG(WARN, FIELDS(F("link", k->link->info->name)),
			"a pod's routes cover too many addresses of load balancers or nodes, so it may not reach some: name their subnet in clusterSubnets");
}

/* --- one link ----------------------------------------------------------------------------- */

bool cluster_plan_may_add(const struct link_cluster *cluster, const struct claimed_link *link)
{
	return link->router.gateway.bits || link_cluster_is_touched(cluster, link->config);
}

/* Whether the link and eth0 may have peers in common. If the link's subnet has a router, its hosts can also
 * reach eth0, by a NodePort. */
static bool may_share_peers(const struct planning *k)
{
	if (k->link->router.gateway.bits || config_interface(k->config)->source_routing_only.v)
		return true;
	return link_cluster_is_touched(k->cluster, k->config) &&
	       (may_be_near(k->cluster, k->config) || has_routes_in_force(k));
}

int cluster_plan_add(const struct link_cluster *cluster, const struct pod_routing *pod,
	struct claimed_link *link, struct cluster_plan *to, struct err *err)
{
	const struct ip_prefix everything = {.bits = pod->v6 ? 128 : 32};
	struct planning k = {.cluster = cluster,
		.pod = pod,
		.link = link,
		.config = link->config,
		.v6 = pod->v6,
		.own_table = CLUSTER_TABLE,
		.priority = choose_priority(&pod->rules),
		.plan = to};
	size_t n_addresses = 0;

	if (!find_own(&k, &everything))
		k.own_table = RT_TABLE_MAIN;
	k.own_default = find_own(&k, &everything);
	link->takes_default = claimed_length(&k, RT_TABLE_MAIN, &everything) != NO_ROUTE;
	link->overlaps = k.own_default && may_share_peers(&k);
	if (!link->overlaps)
		return 0;
	to->eth0 = k.own_default->ifindex;
	if (read_sources(&k, err) < 0)
		return -1;
	if (k.n_sources == 0)
		return 0;
	k.uses_source = claim_uses_source(&k);
	to->pod_address = k.sources[0];
	to->has_one_address = k.n_sources == 1;
	for (size_t i = 0; i < k.n_sources; i++)
		keep_source(&k, &k.sources[i]);
	/* if there are too many, the addresses with a subnet come first: the others are virtual ones */
	keep_node_addresses(&k, true, &n_addresses);
	keep_node_addresses(&k, false, &n_addresses);
	copy_own_routes(&k);
	keep_subnets(&k);
	keep_services(&k);
	return 0;
}
