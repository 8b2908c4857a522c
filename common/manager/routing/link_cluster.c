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
#include "common/manager/routing/link_rules.h"

#define MAX_ROUNDS 3

static bool is_marked(const void *ctx UNUSED, const struct link_info *link)
{
	return link_is_marked(link);
}

static int compare_names(const void *a, const void *b)
{
	return strcmp(((const struct claimed_link *)a)->info->name,
		((const struct claimed_link *)b)->info->name);
}

/* --- changing the kernel ------------------------------------------------------------------ */

/* Whether the pod has these rules and no others of their kind, behind the rules of its claims. */
static bool has_rules(const struct rule_list *present, const struct rule_list *wanted)
{
	size_t n = 0;

	LIST_FOR_EACH (const struct link_rule, rule, present) {
		if (rule->proto == CLUSTER_PROTO &&
			(n == wanted->n || !link_rule_equal(rule, &wanted->v[n++])))
			return false;
		if ((rule->proto == LINK_PROTO || rule->proto == SOURCE_PROTO) && n > 0 &&
			wanted->v[n - 1].priority == rule->priority)
			return false;
	}
	return n == wanted->n;
}

static int add_rules(
	struct nl *pod, const struct rule_list *rules, bool replaces, struct err *err)
{
	LIST_FOR_EACH (const struct link_rule, rule, rules)
		if ((replaces ? nl_rule_append : nl_rule_add)(pod, rule, err) < 0 &&
			err->kind != ERR_CONFLICT)
			return err_wrap(err, "rule for %s",
				ip_prefix_text(rule->destination.bits ? &rule->destination
								      : &rule->source)
					.s);
	return 0;
}

static int delete_rules(struct nl *pod, const struct rule_list *rules, struct err *err)
{
	LIST_FOR_EACH (const struct link_rule, rule, rules)
		if (rule->proto == CLUSTER_PROTO && nl_rule_del(pod, rule, err) < 0 &&
			err->kind != ERR_NOT_FOUND)
			return -1;
	return 0;
}

/* Deletes the route that a link's table has to the same destination by an earlier router. */
static int delete_replaced(
	const struct pod_routing *pod, const struct link_route *wanted, struct err *err)
{
	LIST_FOR_EACH (const struct link_route, old, &pod->routes)
		if (old->table >= ANSWER_TABLES && old->table == wanted->table &&
			old->metric == wanted->metric &&
			ip_prefix_equal(&old->destination, &wanted->destination))
			return nl_route_del(pod->nl, old, err);
	return 0;
}

/* No parameter has asked for the route of answers, so a wrong router does not stop the pod. */
static int add_planned_route(
	const struct pod_routing *pod, const struct link_route *route, struct err *err)
{
	if (delete_replaced(pod, route, err) < 0)
		return -1;
	if (nl_route_add(pod->nl, route, err) == 0 || err->kind == ERR_CONFLICT)
		return 0;
	if (route->table < ANSWER_TABLES ||
		(err->sys != EINVAL && err->sys != ENETUNREACH && err->sys != EHOSTUNREACH))
		return -1;
	LOG(WARN,
		FIELDS(F("address", ip_address_text(&route->gateway).s),
			F("err", err->message)),
		"the kernel refuses the router of a pod's network, so clients behind it may get no answer");
	return 0;
}

static int add_routes(
	const struct pod_routing *pod, const struct route_list *routes, struct err *err)
{
	LIST_FOR_EACH (const struct link_route, route, routes)
		if (!cluster_plan_has_route(&pod->routes, route) &&
			add_planned_route(pod, route, err) < 0)
			return err_wrap(
				err, "route to %s", ip_prefix_text(&route->destination).s);
	return 0;
}

static int delete_other_routes(
	const struct pod_routing *pod, const struct route_list *kept, struct err *err)
{
	LIST_FOR_EACH (const struct link_route, route, &pod->routes)
		if (route->proto == CLUSTER_PROTO &&
			ip_prefix_is_v6(&route->destination) == pod->v6 &&
			!cluster_plan_has_route(kept, route) &&
			nl_route_del(pod->nl, route, err) < 0)
			return -1;
	return 0;
}

/* is_whole: the plan has all that the pod needs. Returns 1 if rules were replaced. */
static int apply_plan(const struct pod_routing *pod, const struct cluster_plan *plan,
	bool is_whole, struct err *err)
{
	const bool differs = !has_rules(&pod->rules, &plan->rules);
	const bool replaces =
		differs && is_whole && !has_rules(&pod->rules, &(struct rule_list){0});

	if ((differs && add_rules(pod->nl, &plan->rules, replaces, err) < 0) ||
		add_routes(pod, &plan->routes, err) < 0 ||
		(is_whole && delete_other_routes(pod, &plan->routes, err) < 0) ||
		(replaces && delete_rules(pod->nl, &pod->rules, err) < 0))
		return -1;
	return replaces;
}

/* --- the links of a pod ------------------------------------------------------------------- */

struct pod_links {
	struct claimed_link *v; /* sorted by name, so that each manager makes the same plan */
	size_t n;
	bool is_whole; /* no claimed link with routes is missing */
};

static int find_links(const struct pod_routing *pod, const struct claimed_link *own,
	const struct device_attach *a, struct pod_links *ret, struct err *err)
{
	ret->is_whole = !a->lacks_services.v;
	LIST_ADD(ret,
		(struct claimed_link){
			.info = own->info, .config = own->config, .answers = own->answers});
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
	LIST_FOR_EACH (struct claimed_link, link, ret)
		if (nl_address_list_all(pod->nl, link->info->ifindex, &link->addresses, err) <
			0)
			return -1;
	qsort(ret->v, ret->n, sizeof(*ret->v), compare_names);
	return 0;
}

static int keep_family(const struct link_cluster *c, const struct pod_routing *pod,
	const struct pod_links *links, struct err *err)
{
	struct cluster_plan plan = {0};
	int rc = 0;

	LIST_FOR_EACH (struct claimed_link, link, links)
		link->router = answer_plan_router(c, pod, link);
	for (size_t i = 0; rc == 0 && i < links->n; i++)
		rc = cluster_plan_add(c, pod, &links->v[i], &plan, err);
	answer_plan_add(c, pod, links->v, links->n, &plan);
	if (rc == 0)
		rc = apply_plan(pod, &plan, links->is_whole, err);
	rule_list_fini(&plan.rules);
	route_list_fini(&plan.routes);
	if (rc >= 0 || !nl_lacks_rules(err))
		return rc;
	LOG(WARN, FIELDS(F("err", err->message)),
		"the kernel has no policy routing, so a pod may lose its node and cluster to the routes of its claim");
	return 0;
}

/* The rules are read before the links, so that no rule of a link that another manager adds meanwhile
 * looks stale. Returns as apply_plan() does. */
static int keep_once(struct nl *nl, const struct link_cluster *c,
	const struct claimed_link *own, const struct device_attach *a, struct err *err)
{
	cleanup_rule_list struct rule_list ipv4 = {0}, ipv6 = {0};
	struct pod_routing pod = {.nl = nl};
	struct pod_links links = {0};
	int rc = 0;

	if (nl_rule_list(nl, AF_INET, 0, &ipv4, err) < 0 ||
		nl_rule_list(nl, AF_INET6, 0, &ipv6, err) < 0 ||
		nl_link_find_all(nl, is_marked, NULL, &pod.marked, err) < 0 ||
		nl_route_list_unicast(nl, &pod.routes, err) < 0 ||
		find_links(&pod, own, a, &links, err) < 0)
		rc = -1;
	for (int v6 = 0; rc >= 0 && v6 <= 1; v6++) {
		pod.v6 = v6;
		pod.rules = v6 ? ipv6 : ipv4;
		rc |= keep_family(c, &pod, &links, err);
	}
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
	cleanup_strlist struct strlist addresses = {0};
	struct link_info info = *link->info;
	struct claimed_link own = *link;
	int rc = 1;

	info.up = true; /* the caller may have read it before it set the link up */
	own.info = &info;
	own.answers = &addresses;
	for (int round = 0; rc > 0 && round < MAX_ROUNDS; round++) {
		strlist_fini(&addresses);
		rc = keep_once(pod, c, &own, a, err);
	}
	if (rc < 0)
		return err_wrap(err, "keeping the cluster on the pod's own interface");
	if (!*answers)
		*answers = xcalloc(1, sizeof(**answers));
	strlist_fini(&(*answers)->addresses);
	strlist_add_all(&(*answers)->addresses, &addresses);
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
	if (nl_link_find_all(pod, is_marked, NULL, &claimed, err) < 0)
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
