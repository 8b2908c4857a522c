/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The order of rules matters, and the kernel can only append to those of one priority. So if the
 * pod's rules differ from the plan, all of the plan are appended, and then the earlier ones are
 * deleted: no packet finds the pod without rules. Two managers may do that for one pod at the same
 * time, so each reads the result again.
 *
 * Rules are added before routes and deleted after them. So after a kill, a rule shows that routes may be left.
 */
#include "common/manager/routing/link_cluster.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "common/base/log.h"
#include "common/manager/routing/answer_plan.h"
#include "common/manager/origin/link_mark.h"
#include "common/manager/routing/link_router.h"
#include "common/manager/routing/direct_peers.h"
#include "common/manager/routing/link_routes.h"
#include "common/manager/routing/link_rules.h"
#include "common/manager/routing/pod_routes.h"
#include "common/manager/routing/preferred_route.h"
#include "common/manager/routing/rule_order.h"

#define MAX_ROUNDS 3

static bool is_marked(const void *ctx UNUSED, const struct link_info *link)
{
	return link_is_marked(link);
}

static bool is_netclaims(const struct link_rule *rule)
{
	return rule_is_planned(rule) || rule->proto == LINK_PROTO ||
	       rule->proto == SOURCE_PROTO;
}

static int compare_names(const void *a, const void *b)
{
	return strcmp(((const struct claimed_link *)a)->info->name,
		((const struct claimed_link *)b)->info->name);
}

/* --- the group of eth0 -------------------------------------------------------------------- */

[[nodiscard]] static int read_eth0_group(
	struct nl *pod, struct cluster_plan *plan, struct err *err)
{
	cleanup_link_info struct link_info eth0 = {};

	if (plan->eth0 && nl_link_get_by_index(pod, plan->eth0, &eth0, err) < 0)
		return -1;
	plan->eth0_group = eth0.numbers[LINK_GROUP];
	return 0;
}

static bool names_eth0_group(const struct rule_list *rules)
{
	LIST_FOR_EACH (const struct link_rule, rule, rules)
		if (rule->suppressed_group == LINK_GROUP_ETH0)
			return true;
	return false;
}

/* A group that another program has given eth0 stays, and the rules name that one. */
static bool lacks_eth0_group(const struct cluster_plan *plan)
{
	return plan->eth0 && plan->eth0_group == 0 && names_eth0_group(&plan->rules);
}

static bool has_eth0_group(const void *ctx UNUSED, const struct link_info *link)
{
	return link->numbers[LINK_GROUP] == LINK_GROUP_ETH0;
}

[[nodiscard]] static int remove_eth0_group(struct nl *pod, struct err *err)
{
	cleanup_link_list struct link_list links = {};

	if (nl_link_find_all(pod, has_eth0_group, NULL, &links, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_info, link, &links)
		if (nl_link_set_number(pod, link->ifindex, LINK_GROUP, 0, err) < 0)
			return -1;
	return 0;
}

/* --- changing the kernel ------------------------------------------------------------------ */

/* The number of the pod's arranged rules if the wanted ones begin with these, and otherwise SIZE_MAX. */
static size_t count_in_order(const struct rule_list *present, const struct rule_list *wanted)
{
	size_t n = 0;

	LIST_FOR_EACH (const struct link_rule, rule, present)
		if (rule_is_arranged(rule) &&
			(n == wanted->n || !link_rule_equal(rule, &wanted->v[n++])))
			return SIZE_MAX;
	return n;
}

static bool has_planned_rule(const struct rule_list *rules)
{
	LIST_FOR_EACH (const struct link_rule, rule, rules)
		if (rule->proto == CLUSTER_PROTO)
			return true;
	return false;
}

/* Appends the rules that are not in `skipped`. The kernel's own test for duplicates would also refuse a rule without a
 * destination if there is one with a destination (fib4_rule_compare(), net/ipv4/fib_rules.c). */
[[nodiscard]] static int add_rules(struct nl *pod, const struct rule_list *rules,
	const struct rule_list *skipped, struct err *err)
{
	LIST_FOR_EACH (const struct link_rule, rule, rules)
		if (!rule_list_has(skipped, rule) && nl_rule_append(pod, rule, err) < 0)
			return err_wrap(err, "rule for %s",
				ip_prefix_text(rule->destination.bits ? &rule->destination
								      : &rule->source)
					.s);
	return 0;
}

[[nodiscard]] static int delete_rules_of_kind(
	struct nl *pod, const struct link_rule *rules, size_t n, bool to_main, struct err *err)
{
	ARRAY_FOR_EACH (const struct link_rule, rule, rules, n)
		if (rule->proto == CLUSTER_PROTO && (rule->table == RT_TABLE_MAIN) == to_main &&
			nl_rule_del(pod, rule, err) < 0 && err->kind != ERR_NOT_FOUND)
			return -1;
	return 0;
}

/* The last rule of a source takes all that the main table has not taken. Left alone, it would also take a tunnel's
 * packets, so the rules for the main table go after it. The reverse order would not do, because the kernel deletes the
 * first rule that has the given selectors, even if it has more. */
[[nodiscard]] static int delete_rules(
	struct nl *pod, const struct rule_list *rules, struct err *err)
{
	LIST_FOR_EACH (const struct link_rule, rule, rules)
		if (rule->proto != CLUSTER_PROTO && rule_is_arranged(rule) &&
			nl_rule_del(pod, rule, err) < 0 && err->kind != ERR_NOT_FOUND)
			return -1;
	for (size_t first = 0, end = 1; end <= rules->n; end++) {
		const struct link_rule *last = &rules->v[end - 1];

		if (end < rules->n &&
			(last->table == RT_TABLE_MAIN || last->destination.bits || last->mask))
			continue;
		if (delete_rules_of_kind(pod, rules->v + first, end - first, false, err) < 0 ||
			delete_rules_of_kind(pod, rules->v + first, end - first, true, err) < 0)
			return -1;
		first = end;
	}
	return 0;
}

/* The route that a link's table has to the same destination by an earlier router, or NULL. */
static const struct link_route *find_replaced(
	const struct route_list *present, const struct link_route *wanted)
{
	LIST_FOR_EACH (const struct link_route, old, present)
		if (old->table >= ANSWER_TABLES && old->table == wanted->table &&
			old->metric == wanted->metric &&
			ip_prefix_equal(&old->destination, &wanted->destination))
			return old;
	return NULL;
}

/* The kernel checks a route before it reports a conflict, so the old route is deleted only for a valid one.
 *
 * A refused route in the table for answers does not stop the pod, because no parameter has asked for it. *route is then
 * overwritten with the old route, so that delete_other_routes() keeps that one. */
[[nodiscard]] static int add_planned_route(struct nl *pod, const struct route_list *present,
	struct link_route *route, struct err *err)
{
	const struct link_route *old = find_replaced(present, route);
	int rc = route->table >= ANSWER_TABLES ? route_check_gateway(pod, route, err) : 0;

	if (rc == 0)
		rc = nl_route_add(pod, route, err);
	if (rc < 0 && err->kind == ERR_CONFLICT && old) {
		if (nl_route_del(pod, old, err) < 0)
			return -1;
		rc = nl_route_add(pod, route, err);
	}
	if (rc == 0 || err->kind == ERR_CONFLICT)
		return 0;
	if (route->table < ANSWER_TABLES ||
		(err->sys != EINVAL && err->sys != ENETUNREACH && err->sys != EHOSTUNREACH))
		return -1;
	LOG(WARN,
		FIELDS(F("address", ip_address_text(&route->gateway).s),
			F("err", err->message)),
		"the kernel refuses the router of a pod's network, so clients behind it may get no answer");
	if (old)
		*route = *old;
	return 0;
}

[[nodiscard]] static int add_routes(struct nl *pod, const struct route_list *present,
	struct route_list *routes, struct err *err)
{
	LIST_FOR_EACH (struct link_route, route, routes) {
		const struct link_route *old = cluster_plan_find_route(present, route);

		if (old && route_has_same_sizes(old, route))
			continue;
		if ((old ? nl_route_replace(pod, route, err)
			 : add_planned_route(pod, present, route, err)) < 0)
			return err_wrap(
				err, "route to %s", ip_prefix_text(&route->destination).s);
	}
	return 0;
}

/* A plan names default routes without OWN_TABLE_METRIC, and netclaim 0.5 has added them without it. */
static bool lacks_own_metric(const struct link_route *route)
{
	return ip_prefix_is_default(&route->destination) && route->metric < OWN_TABLE_METRIC &&
	       (route->table == CLUSTER_TABLE || route->table >= ANSWER_TABLES);
}

static struct link_route with_own_metric(struct link_route route)
{
	if (lacks_own_metric(&route))
		route.metric = metric_in_own_table(route.metric);
	return route;
}

/* If the plan may lack routes that the pod needs, a route is deleted only if the plan replaces it with another metric. */
[[nodiscard]] static int delete_other_routes(struct nl *pod, const struct route_list *present,
	const struct route_list *kept, bool is_whole, struct err *err)
{
	LIST_FOR_EACH (const struct link_route, route, present) {
		const struct link_route successor = with_own_metric(*route);

		if (!cluster_plan_find_route(kept, route) &&
			(is_whole || cluster_plan_find_route(kept, &successor)) &&
			nl_route_del(pod, route, err) < 0)
			return -1;
	}
	return 0;
}

/* present: the routes of earlier plans. is_whole: the plan has all that the pod needs. Returns 1 if rules were replaced. */
[[nodiscard]] static int apply_plan(const struct pod_routing *pod,
	const struct route_list *present, struct cluster_plan *plan, bool is_whole,
	struct err *err)
{
	static const struct rule_list none;
	const size_t n_in_order = count_in_order(&pod->rules, &plan->rules);
	const bool differs = n_in_order != plan->rules.n;
	const bool replaces =
		differs && (has_planned_rule(&pod->rules) ? is_whole : n_in_order == SIZE_MAX);

	LIST_FOR_EACH (struct link_route, route, &plan->routes)
		*route = with_own_metric(*route);
	if (lacks_eth0_group(plan) &&
		nl_link_set_number(pod->nl, plan->eth0, LINK_GROUP, LINK_GROUP_ETH0, err) < 0)
		return -1;
	if ((differs && add_rules(pod->nl, &plan->rules, replaces ? &none : &pod->rules, err) <
				0) ||
		add_routes(pod->nl, present, &plan->routes, err) < 0 ||
		delete_other_routes(pod->nl, present, &plan->routes, is_whole, err) < 0 ||
		(replaces && delete_rules(pod->nl, &pod->rules, err) < 0))
		return -1;
	return replaces;
}

static void compare_with_plan(const struct pod_routing *pod, const struct route_list *present,
	const struct cluster_plan *plan, struct plan_lacks *to)
{
	const size_t n_before = to->rules.n;
	size_t n_present = 0;

	LIST_FOR_EACH (const struct link_rule, rule, &plan->rules)
		if (!rule_list_has(&pod->rules, rule))
			LIST_ADD(&to->rules, *rule);
	to->lacks_group |= lacks_eth0_group(plan);
	LIST_FOR_EACH (const struct link_rule, rule, &pod->rules)
		n_present += rule_is_arranged(rule);
	to->is_disordered |= to->rules.n == n_before && n_present == plan->rules.n &&
			     count_in_order(&pod->rules, &plan->rules) != plan->rules.n;
	LIST_FOR_EACH (const struct link_route, planned, &plan->routes) {
		const struct link_route route = with_own_metric(*planned);

		if (!cluster_plan_find_route(present, &route))
			LIST_ADD(&to->routes, route);
	}
}

/* --- the links of a pod ------------------------------------------------------------------- */

struct pod_links {
	struct claimed_link *v; /* sorted by name, so that each manager makes the same plan */
	size_t n;
	bool is_whole;    /* no claimed link with routes is missing */
	bool needs_group; /* a plan has a rule for the group of eth0 */
	bool has_rules; /* the parameters of a link have rules, or had some before this change */
};

[[nodiscard]] static int find_links(const struct pod_routing *pod,
	const struct claimed_link *own, const struct device_attach *a, struct pod_links *ret,
	struct err *err)
{
	ret->is_whole = !a->lacks_services.v;
	LIST_ADD(ret, (struct claimed_link){.info = own->info,
			      .config = own->config,
			      .origin = own->origin,
			      .answers = own->answers});
	LIST_FOR_EACH (const struct link_neighbor, neighbor, &own->neighbors)
		LIST_ADD(&ret->v[0].neighbors, *neighbor);
	LIST_FOR_EACH (const struct link_info, info, &pod->marked) {
		const struct other_link *other = LIST_FIND(&a->others, if_name, info->name);

		if (info->ifindex == own->info->ifindex)
			continue;
		ret->is_whole &= other || info->numbers[LINK_GROUP] != LINK_GROUP_CLAIMED;
		if (!other)
			continue;
		LIST_ADD(ret, (struct claimed_link){.info = info, .config = other->config});
		if (info->far_lower && nl_neighbor_list(pod->nl, info->ifindex,
					       &ret->v[ret->n - 1].neighbors, err) < 0)
			return -1;
	}
	ret->has_rules = a->change && a->change->rules.n > 0;
	LIST_FOR_EACH (struct claimed_link, link, ret) {
		ret->has_rules |= link->config->rules.n > 0;
		if (nl_address_list_all(pod->nl, link->info->ifindex, &link->addresses, err) <
			0)
			return -1;
	}
	qsort(ret->v, ret->n, sizeof(*ret->v), compare_names);
	return 0;
}

[[nodiscard]] static int keep_preference(
	const struct pod_routing *pod, const struct pod_links *links, struct err *err)
{
	LIST_FOR_EACH (const struct claimed_link, link, links)
		if (config_interface(link->config)->default_route.v == DEFAULT_ROUTE_PREFERRED)
			return preferred_route_complete(
				pod->nl, pod->v6 ? AF_INET6 : AF_INET, err);
	return 0;
}

/* Fills pod->routes and *present, and finds the router of each link. */
[[nodiscard]] static int read_family(const struct link_cluster *c, struct pod_routing *pod,
	const struct pod_links *links, struct route_list *present, struct err *err)
{
	bool needs_own_routes = false;

	route_list_fini(&pod->routes);
	if (pod_routes_read_planned(pod, links->has_rules, present, err) < 0)
		return -1;
	LIST_FOR_EACH (struct claimed_link, link, links) {
		if (pod_routes_add_link(pod, link, err) < 0)
			return -1;
		if (config_interface(link->config)->plain.v)
			continue; /* without a router, it gets nothing from either plan */
		link->router = link_router_route(c, pod, link);
		needs_own_routes |= cluster_plan_may_add(c, link);
	}
	return pod_routes_add_own(pod, present, needs_own_routes, err);
}

[[nodiscard]] static int keep_family(const struct link_cluster *c, struct pod_routing *pod,
	struct pod_links *links, struct plan_lacks *lacks, struct err *err)
{
	cleanup_route_list struct route_list present = {};
	struct cluster_plan plan = {};
	int rc = 0;

	if (read_family(c, pod, links, &present, err) < 0 ||
		(!lacks && keep_preference(pod, links, err) < 0))
		return -1;
	for (size_t i = 0; rc == 0 && i < links->n; i++)
		rc = cluster_plan_add(c, pod, &links->v[i], &plan, err);
	if (rc == 0)
		rc = read_eth0_group(pod->nl, &plan, err);
	answer_plan_add(c, pod, links->v, links->n, &plan);
	LIST_FOR_EACH (const struct claimed_link, link, links)
		if (link->answers)
			direct_peers_add(pod, links->v, links->n, &plan, link->answers);
	links->needs_group |= names_eth0_group(&plan.rules);
	rules_arrange(&plan.rules, &pod->rules);
	if (rc == 0 && lacks)
		compare_with_plan(pod, &present, &plan, lacks);
	else if (rc == 0)
		rc = apply_plan(pod, &present, &plan, links->is_whole, err);
	rule_list_fini(&plan.rules);
	route_list_fini(&plan.routes);
	if (rc >= 0 || !nl_lacks_rules(err))
		return rc;
	LOG(WARN, FIELDS(F("err", err->message)),
		"the kernel has no policy routing, so a pod may lose its node and cluster to the routes of its claim");
	return 0;
}

/* The rules are read before the links, so that no rule of a link that another manager adds meanwhile
 * looks stale. With lacks the pod is only compared. Returns as apply_plan() does. */
[[nodiscard]] static int keep_once(struct nl *nl, const struct link_cluster *c,
	const struct claimed_link *own, const struct device_attach *a, struct plan_lacks *lacks,
	struct err *err)
{
	cleanup_rule_list struct rule_list ipv4 = {}, ipv6 = {};
	struct pod_routing pod = {.nl = nl};
	struct pod_links links = {};
	int rc = 0;

	if (nl_rule_find(nl, AF_INET, is_netclaims, &ipv4, err) < 0 ||
		nl_rule_find(nl, AF_INET6, is_netclaims, &ipv6, err) < 0 ||
		nl_link_find_all(nl, is_marked, NULL, &pod.marked, err) < 0 ||
		find_links(&pod, own, a, &links, err) < 0)
		rc = -1;
	for (int v6 = 0; rc >= 0 && v6 <= 1; v6++) {
		pod.v6 = v6;
		pod.rules = v6 ? ipv6 : ipv4;
		rc |= keep_family(c, &pod, &links, lacks, err);
	}
	/* another manager that has replaced the rules meanwhile may have deleted both copies of a claim's rule */
	for (size_t i = 0; rc > 0 && i < links.n; i++)
		rc |= link_rules_add(nl, links.v[i].config, links.v[i].info->name, err);
	if (rc > 0 && !links.needs_group &&
		(names_eth0_group(&ipv4) || names_eth0_group(&ipv6)))
		rc |= remove_eth0_group(nl, err);
	LIST_FOR_EACH (struct claimed_link, link, &links) {
		neighbor_list_fini(&link->neighbors);
		address_list_fini(&link->addresses);
	}
	free(links.v);
	link_list_fini(&pod.marked);
	route_list_fini(&pod.routes);
	return rc;
}

int link_cluster_keep(struct nl *pod, const struct link_cluster *c,
	const struct claimed_link *link, const struct device_attach *a,
	struct udp_answers **answers, struct err *err)
{
	struct udp_answers found = {};
	struct link_info info = *link->info;
	struct claimed_link own = *link;
	int rc = 1;

	info.up = true; /* the caller may have read it before it set the link up */
	own.info = &info;
	own.answers = &found;
	for (int round = 0; rc > 0 && round < MAX_ROUNDS; round++) {
		rec_fini(&rec_udp_answers, &found);
		rc = keep_once(pod, c, &own, a, NULL, err);
	}
	if (rc < 0) {
		rec_fini(&rec_udp_answers, &found);
		return err_wrap(err, "keeping the cluster on the pod's own interface");
	}
	if (!*answers)
		*answers = xcalloc(1, sizeof(**answers));
	rec_fini(&rec_udp_answers, *answers);
	**answers = found;
	return 0;
}

int link_cluster_compare(struct nl *pod, const struct link_cluster *c,
	const struct claimed_link *link, const struct device_attach *a, struct plan_lacks *to,
	struct err *err)
{
	return keep_once(pod, c, link, a, to, err);
}

int link_cluster_clean(struct nl *pod, struct err *err)
{
	cleanup_rule_list struct rule_list ipv4 = {}, ipv6 = {};
	cleanup_route_list struct route_list routes = {};
	cleanup_link_list struct link_list claimed = {};

	if (nl_rule_find(pod, AF_INET, rule_is_planned, &ipv4, err) < 0 ||
		nl_rule_find(pod, AF_INET6, rule_is_planned, &ipv6, err) < 0)
		return -1;
	if (ipv4.n + ipv6.n == 0)
		return 0;
	if (nl_link_find_all(pod, is_marked, NULL, &claimed, err) < 0)
		return -1;
	if (claimed.n > 0)
		return 0;
	for (int v6 = 0; v6 <= 1; v6++)
		if (pod_routes_read_planned(
			    &(struct pod_routing){.nl = pod, .v6 = v6}, true, &routes, err) < 0)
			return -1;
	if (delete_other_routes(pod, &routes, &(struct route_list){}, true, err) < 0 ||
		remove_eth0_group(pod, err) < 0)
		return -1;
	return delete_rules(pod, &ipv4, err) < 0 ? -1 : delete_rules(pod, &ipv6, err);
}
