/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A table has a copy of the routes that the pod's own network has made. The rules are:
 *
 *	from <address of eth0>                    the main table, unless that names a claimed link
 *	from <address of eth0>                    the copy: answers leave where their request has arrived
 *	to <address of the node>, without source  the copy: a socket that is not bound reaches the node as before
 *	to <subnet of the cluster>                the main table, if that has a route within the subnet
 *	to <subnet of the cluster>, without source  the copy
 *
 * So the copy only replaces routes of claimed links, and later routes of the pod keep their effect.
 * A socket that is bound to the claimed link or to its address is led nowhere else by them.
 *
 * The rules come last before the main table, so that those of service meshes, VPNs and other
 * plugins keep their effect, but before the claim's own. All links of a pod share the table. The
 * rules are added first and deleted last, so they show after a kill that there is something to delete.
 */
#include "common/manager/link_cluster.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include "common/base/log.h"
#include "common/manager/link_mark.h"
#include "common/manager/link_net.h"
#include "common/manager/link_rules.h"
#include "common/record/check.h"

#define CLUSTER_PROTO  (LINK_PROTO + 2)
#define CLUSTER_TABLE  2110000000 /* far from those that people and other programs choose */
#define CLUSTER_METRIC 65535      /* behind a claim's route to the same destination */
#define MAX_SOURCES    4          /* addresses of eth0 in one family; Kubernetes has one */
#define MAX_NODE_RULES                                                                         \
	200 /* addresses of one family: each is compared with each new connection */
#define NO_ROUTE (-1)

/* The length of the pods' subnet in the usual installations of Calico, Cilium, flannel and k3s. */
#define GUESSED_LENGTH_IPV4 16
#define GUESSED_LENGTH_IPV6 48

static const struct ip_prefix any; /* as the source or destination of a rule */

/* One family of a pod. */
struct keeping {
	struct nl *pod;
	int ifindex; /* of the claimed link */
	const struct link_cluster *cluster;
	const struct device_config *config;
	const struct link_list *claimed;
	const struct route_list *routes;
	bool v6;
	const struct link_route *own_default;
	struct ip_prefix sources[MAX_SOURCES]; /* of eth0, with the length of one address */
	size_t n_sources;
	bool uses_source; /* the claim sends from an address of eth0 */
	uint32_t priority;
};

/* --- whether there is something to do ----------------------------------------------------- */

static bool overlaps(const struct ip_set *set, struct ip_span span)
{
	cleanup_ip_set struct ip_set both = ip_set_common(&(struct ip_set){&span, 1}, set);

	return both.n > 0;
}

static bool is_near(const struct link_cluster *c, const char *address)
{
	struct ip_span subnet, other;

	if (!ip_span_of_subnet(address, &subnet))
		return false;
	for (size_t i = 0; i < c->subnets->n; i++)
		if (ip_span_of_subnet(c->subnets->v[i], &other) &&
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
		if (is_near(c, options->addresses.v[i].address))
			return true;
	return options->addressing.v == ADDRESSING_SLAAC ||
	       options->addressing.v == ADDRESSING_INHERIT;
}

bool link_cluster_is_touched(const struct link_cluster *c, const struct device_config *config)
{
	if (!c->node || !config || config_interface(config)->vrf)
		return false;
	return config->routes.n > 0 || may_be_near(c, config);
}

/* --- the pod's routes --------------------------------------------------------------------- */

static bool is_own(const struct keeping *k, const struct link_route *route)
{
	for (size_t i = 0; i < k->claimed->n; i++)
		if (k->claimed->v[i].ifindex == route->ifindex)
			return false;
	return ip_prefix_is_v6(&route->destination) == k->v6 && route->table == RT_TABLE_MAIN &&
	       route->ifindex != k->ifindex && route->proto != CLUSTER_PROTO &&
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
static const struct link_route *find_own(const struct keeping *k, const struct ip_prefix *to)
{
	const struct link_route *best = NULL;
	int best_length = NO_ROUTE;

	LIST_FOR_EACH (const struct link_route, route, k->routes) {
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
static bool is_in_force(const struct keeping *k, const struct link_route *route)
{
	if (route->ifindex != k->ifindex || ip_prefix_is_v6(&route->destination) != k->v6)
		return false;
	if (route->table != RT_TABLE_MAIN)
		return k->config->rules.n > 0;
	return !ip_prefix_is_default(&route->destination) ||
	       route->metric < k->own_default->metric;
}

/* The longest prefix by which the claimed link covers the destination in a table; 0: in any. A
 * default route from a router comes later. */
static int claimed_length(
	const struct keeping *k, uint32_t table, const struct ip_prefix *destination)
{
	const struct interface_options *options = config_interface(k->config);
	const bool prefers_router = k->v6 && (!table || table == RT_TABLE_MAIN) &&
				    options->default_route.v == DEFAULT_ROUTE_PREFERRED;
	int length = prefers_router ? 0 : NO_ROUTE;

	for (size_t i = 0; i < k->routes->n; i++)
		if (is_in_force(k, &k->routes->v[i]) &&
			(!table || k->routes->v[i].table == table))
			length = MAX(length, length_if_covers(&k->routes->v[i], destination));
	return length;
}

/* Whether the claimed link sends to the address without a router. One of them may advertise any of
 * the node's subnets of IPv6. */
static bool is_on_link(
	const struct keeping *k, const struct own_address *a, const struct ip_prefix *address)
{
	for (size_t i = 0; i < k->routes->n; i++)
		if (is_in_force(k, &k->routes->v[i]) && !k->routes->v[i].gateway.bits &&
			length_if_covers(&k->routes->v[i], address) > DEFAULT_ROUTE_MAX_LEN)
			return true;
	return k->v6 && own_address_has_subnet(a) && a->is_on_uplink &&
	       config_interface(k->config)->addressing.v == ADDRESSING_SLAAC;
}

static bool has_routes_in_force(const struct keeping *k)
{
	for (size_t i = 0; i < k->routes->n; i++)
		if (is_in_force(k, &k->routes->v[i]) && k->routes->v[i].proto != RTPROT_KERNEL)
			return true;
	return false;
}

static int add_route_once(const struct keeping *k, struct link_route route, struct err *err)
{
	route.proto = CLUSTER_PROTO;
	if (nl_route_add(k->pod, &route, err) < 0 && err->kind != ERR_CONFLICT)
		return err_wrap(err, "route to %s", ip_prefix_text(&route.destination).s);
	return 0;
}

static int copy_own_routes(const struct keeping *k, bool with_gateway, struct err *err)
{
	for (size_t i = 0; i < k->routes->n; i++) {
		struct link_route copy = k->routes->v[i];

		if (!is_own(k, &copy) || (copy.gateway.bits > 0) != with_gateway)
			continue;
		copy.table = CLUSTER_TABLE;
		if (add_route_once(k, copy, err) < 0)
			return -1;
	}
	return 0;
}

/* --- the addresses of eth0 ---------------------------------------------------------------- */

static bool is_usable(const struct keeping *k, const struct link_address *a)
{
	return ip_prefix_is_v6(&a->local) == k->v6 && a->scope < RT_SCOPE_LINK;
}

static int read_sources(struct keeping *k, struct err *err)
{
	cleanup_address_list struct address_list own = {0};

	if (nl_address_list_all(k->pod, k->own_default->ifindex, &own, err) < 0)
		return -1;
	for (size_t i = 0; i < own.n && k->n_sources < MAX_SOURCES; i++)
		if (is_usable(k, &own.v[i]))
			k->sources[k->n_sources++] = ip_prefix_host(&own.v[i].local);
	return 0;
}

/* A route has an address of eth0 as its source if it names one, or if its link has none. */
static bool claim_uses_source(const struct keeping *k)
{
	const struct interface_options *options = config_interface(k->config);
	bool has_address = options->addressing.v == ADDRESSING_INHERIT ||
			   (k->v6 && options->addressing.v == ADDRESSING_SLAAC);

	for (size_t i = 0; i < options->addresses.n; i++)
		has_address |= is_ipv6(options->addresses.v[i].address) == k->v6;
	for (size_t i = 0; i < k->routes->n; i++)
		for (size_t n = 0; n < k->n_sources; n++)
			if (is_in_force(k, &k->routes->v[i]) &&
				ip_address_equal(&k->sources[n], &k->routes->v[i].source))
				return true;
	return !has_address && has_routes_in_force(k);
}

/* --- rules -------------------------------------------------------------------------------- */

static int choose_priority(struct keeping *k, struct err *err)
{
	cleanup_rule_list struct rule_list of_claims = {0};

	k->priority = PRIORITY_MAIN - 1;
	if (nl_rule_list(k->pod, k->v6 ? AF_INET6 : AF_INET, LINK_PROTO, &of_claims, err) < 0)
		return -1;
	for (size_t i = 0; i < of_claims.n; i++)
		k->priority = MIN(k->priority, MAX(of_claims.v[i].priority, 2u) - 1);
	return 0;
}

/* rule has what differs from a rule for all protocols that leads to the copy. */
static int add_rule_once(const struct keeping *k, struct link_rule rule,
	const struct ip_prefix *source, const struct ip_prefix *destination, struct err *err)
{
	rule.family = k->v6 ? AF_INET6 : AF_INET;
	rule.priority = rule.priority ? rule.priority : k->priority;
	rule.table = rule.table ? rule.table : CLUSTER_TABLE;
	rule.proto = CLUSTER_PROTO;
	rule.finds_source = k->v6 && source->bits && destination->bits;
	rule.source = *source;
	rule.destination = *destination;
	if (nl_rule_add(k->pod, &rule, err) < 0 && err->kind != ERR_CONFLICT)
		return err_wrap(err, "rule for %s",
			ip_prefix_text(destination->bits ? destination : source).s);
	return 0;
}

/* A lookup without a source has 0.0.0.0 in IPv4. In IPv6 it matches a rule only by the source that
 * the route would give it: fib6_rule_saddr(), net/ipv6/fib6_rules.c. */
static int add_unbound_rule(const struct keeping *k, struct link_rule rule,
	const struct ip_prefix *address, struct err *err)
{
	if (k->uses_source)
		return add_rule_once(k, rule, &any, address, err);
	if (!k->v6)
		return add_rule_once(
			k, rule, &(struct ip_prefix){.bits = 32, .length = 32}, address, err);
	for (size_t i = 0; i < k->n_sources; i++)
		if (add_rule_once(k, rule, &k->sources[i], address, err) < 0)
			return -1;
	return 0;
}

/* A lookup without a source also serves the answers of a UDP server, rdma_cm, and the reverse path
 * filter of a broadcast. These need the link by which the node has sent. */
static int keep_node_address(const struct keeping *k, enum node_reach reach,
	const struct ip_prefix *address, struct err *err)
{
	if (reach == REACH_NONE)
		return add_unbound_rule(k, (struct link_rule){0}, address, err);
	if (add_unbound_rule(k, (struct link_rule){.ip_proto = IPPROTO_TCP}, address, err) < 0)
		return -1;
	return add_unbound_rule(k,
		(struct link_rule){.ip_proto = k->v6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP}, address,
		err);
}

/* If the claim sends from the address, one rule that only matches within the pod shows that there
 * is something to delete. */
static int keep_source(const struct keeping *k, const struct ip_prefix *source, struct err *err)
{
	const struct link_rule in_main = {
		.table = RT_TABLE_MAIN, .suppressed_group = LINK_GROUP_CLAIMED};

	if (!k->uses_source && add_rule_once(k, in_main, source, &any, err) < 0)
		return -1;
	return add_rule_once(
		k, (struct link_rule){0}, source, k->uses_source ? source : &any, err);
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
	const struct keeping *k, const struct own_address *a, const struct ip_prefix *address)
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
	return node_reach_of(k->cluster->host, k->cluster->parent, a);
}

/* For the addresses with a subnet, or for the others. *n counts those that get a rule. */
static int add_node_rules_of(
	const struct keeping *k, bool with_subnet, size_t *n, struct err *err)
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
		else if (keep_node_address(k, reach, &host, err) < 0)
			return -1;
	}
	return 0;
}

/* If there are too many, the addresses with a subnet come first: the others are virtual ones. */
static int add_node_rules(const struct keeping *k, struct err *err)
{
	size_t n = 0;

	return add_node_rules_of(k, true, &n, err) < 0 ? -1
						       : add_node_rules_of(k, false, &n, err);
}

/* --- the subnets of the cluster ----------------------------------------------------------- */

/* Whether the claimed link would take the subnet. It keeps one that it covers by a longer prefix than
 * longest. */
static bool is_taken(
	const struct keeping *k, uint32_t table, const struct ip_prefix *subnet, int longest)
{
	const struct link_route *own = find_own(k, subnet);
	const int length = claimed_length(k, table, subnet);

	return own && length != NO_ROUTE && length <= longest && length < (int)subnet->length &&
	       (table != RT_TABLE_MAIN || length >= length_if_covers(own, subnet));
}

/* For a table to which a rule of the claim leads. */
static int keep_in_table(const struct keeping *k, uint32_t table,
	const struct ip_prefix *subnet, int longest, struct err *err)
{
	struct link_route route;

	if (!is_taken(k, table, subnet, longest))
		return 0;
	route = *find_own(k, subnet);
	route.table = table;
	route.metric = CLUSTER_METRIC;
	/* the kernel looks for the gateway in the route's table, and then by the claim's rule */
	route.on_link |= table != RT_TABLE_MAIN && route.gateway.bits &&
			 !ip_prefix_is_link_local(&route.gateway);
	route.destination = *subnet;
	return add_route_once(k, route, err);
}

/* Both rules come after the claim's own. */
static int keep_by_rules(
	const struct keeping *k, const struct ip_prefix *subnet, struct err *err)
{
	const struct link_rule in_main = {.priority = PRIORITY_MAIN - 1,
		.table = RT_TABLE_MAIN,
		.least_length = subnet->length};

	if (add_rule_once(k, in_main, &any, subnet, err) < 0)
		return -1;
	return add_unbound_rule(
		k, (struct link_rule){.priority = in_main.priority}, subnet, err);
}

/* Whether the rule sends ordinary packets for the subnet, and others, to a table of the claim. */
static bool diverts(const struct rule_option *rule, const struct ip_prefix *subnet, int longest)
{
	struct ip_prefix to;

	if (rule->source || rule->mark.set || rule->incoming.v || !rule->table.v ||
		rule->table.v == RT_TABLE_MAIN)
		return false;
	if (!rule->destination)
		return subnet->bits == 32;
	return ip_prefix_parse(rule->destination, &to) && to.length < subnet->length &&
	       (int)to.length <= longest && ip_prefix_has(&to, subnet);
}

static int keep_subnet(
	const struct keeping *k, struct ip_prefix subnet, int longest, struct err *err)
{
	if (subnet.bits != k->own_default->destination.bits)
		return 0;
	LIST_FOR_EACH (const struct rule_option, rule, &k->config->rules)
		if (diverts(rule, &subnet, longest) &&
			keep_in_table(k, (uint32_t)rule->table.v, &subnet, longest, err) < 0)
			return -1;
	return is_taken(k, RT_TABLE_MAIN, &subnet, longest) ? keep_by_rules(k, &subnet, err)
							    : 0;
}

static int keep_guessed_pods(const struct keeping *k, struct err *err)
{
	struct ip_prefix own = k->sources[0];

	own.length = k->v6 ? GUESSED_LENGTH_IPV6 : GUESSED_LENGTH_IPV4;
	return keep_subnet(k, ip_prefix_subnet(&own), DEFAULT_ROUTE_MAX_LEN, err);
}

/* A rule that only sends a destination to the main table asks for the pod's own default route. */
static bool is_exception(const struct keeping *k, const struct rule_option *rule)
{
	return config_interface(k->config)->default_route.v == DEFAULT_ROUTE_PREFERRED &&
	       rule->destination && !rule->source && !rule->mark.set && !rule->incoming.v &&
	       (rule->table.v == 0 || rule->table.v == RT_TABLE_MAIN);
}

static int keep_subnets(const struct keeping *k, struct err *err)
{
	for (size_t i = 0; i < k->cluster->subnets->n; i++)
		if (keep_subnet(k, ip_prefix_from(k->cluster->subnets->v[i]), INT32_MAX, err) <
			0)
			return -1;
	LIST_FOR_EACH (const struct rule_option, rule, &k->config->rules) {
		const struct ip_prefix subnet = ip_prefix_from(rule->destination);

		if (is_exception(k, rule) && ip_prefix_is_v6(&subnet) == k->v6 &&
			keep_in_table(k, RT_TABLE_MAIN, &subnet, DEFAULT_ROUTE_MAX_LEN, err) <
				0)
			return -1;
	}
	return k->cluster->guesses_pods ? keep_guessed_pods(k, err) : 0;
}

/* --- adding and removing ------------------------------------------------------------------ */

static int skip_if_unsupported(const struct err *err)
{
	if (!nl_lacks_rules(err))
		return -1;
	LOG(WARN, FIELDS(F("err", err->message)),
		"the kernel has no policy routing, so a pod may lose its node and cluster to the routes of its claim");
	return 0;
}

static int keep_family(struct keeping k, bool v6, struct err *err)
{
	const struct ip_prefix everything = {.bits = v6 ? 128 : 32};

	k.v6 = v6;
	k.own_default = find_own(&k, &everything);
	if (!k.own_default || (!may_be_near(k.cluster, k.config) && !has_routes_in_force(&k)))
		return 0;
	if (read_sources(&k, err) < 0 || choose_priority(&k, err) < 0)
		return -1;
	if (k.n_sources == 0)
		return 0;
	k.uses_source = claim_uses_source(&k);
	for (size_t i = 0; i < k.n_sources; i++)
		if (keep_source(&k, &k.sources[i], err) < 0)
			return skip_if_unsupported(err);
	if (add_node_rules(&k, err) < 0 || copy_own_routes(&k, false, err) < 0 ||
		copy_own_routes(&k, true, err) < 0)
		return -1;
	return keep_subnets(&k, err);
}

static bool is_claimed(const void *ctx UNUSED, const struct link_info *link)
{
	return link_is_marked(link);
}

int link_cluster_keep(struct nl *pod, int ifindex, const struct link_cluster *c,
	const struct device_config *config, struct err *err)
{
	cleanup_route_list struct route_list routes = {0};
	cleanup_link_list struct link_list claimed = {0};
	const struct keeping k = {.pod = pod,
		.ifindex = ifindex,
		.cluster = c,
		.config = config,
		.claimed = &claimed,
		.routes = &routes};

	if (!link_cluster_is_touched(c, config))
		return 0;
	if (nl_link_find_all(pod, is_claimed, NULL, &claimed, err) < 0 ||
		nl_route_list_unicast(pod, &routes, err) < 0 ||
		keep_family(k, false, err) < 0 || keep_family(k, true, err) < 0)
		return err_wrap(err, "keeping the cluster on the pod's own interface");
	return 0;
}

static int delete_rules(struct nl *pod, const struct rule_list *rules, struct err *err)
{
	for (size_t i = 0; i < rules->n; i++)
		if (nl_rule_del(pod, &rules->v[i], err) < 0 && err->kind != ERR_NOT_FOUND)
			return -1;
	return 0;
}

int link_cluster_clean(struct nl *pod, struct err *err)
{
	cleanup_rule_list struct rule_list ipv4 = {0}, ipv6 = {0};
	cleanup_route_list struct route_list routes = {0};
	cleanup_link_list struct link_list claimed = {0};

	if (nl_rule_list(pod, AF_INET, CLUSTER_PROTO, &ipv4, err) < 0 ||
		nl_rule_list(pod, AF_INET6, CLUSTER_PROTO, &ipv6, err) < 0)
		return -1;
	if (ipv4.n + ipv6.n == 0)
		return 0;
	if (nl_link_find_all(pod, is_claimed, NULL, &claimed, err) < 0)
		return -1;
	if (claimed.n > 0)
		return 0;
	if (nl_route_list_unicast(pod, &routes, err) < 0)
		return -1;
	for (size_t i = 0; i < routes.n; i++)
		if (routes.v[i].proto == CLUSTER_PROTO &&
			nl_route_del(pod, &routes.v[i], err) < 0)
			return -1;
	return delete_rules(pod, &ipv4, err) < 0 ? -1 : delete_rules(pod, &ipv6, err);
}
