/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/planning/range_plan.h"

#include <inttypes.h>

#define MAX_ORDER 20 /* pods that a message lists in their order */

/* A pod that needs another address than it has. */
struct moving_pod {
	char *name, *pool;
};

/* The ranges of an address pool in one family, for the nodes on which they are the same. */
struct range_supply {
	char *name;
	char *network; /* the first that uses it; NULL: none */
	bool is_v6;
	uint32_t space;
	struct ip_set ranges, subnets; /* in the default space */
	uint64_t per_node;             /* 0: a node's part grows with its use */
	uint64_t n_nodes, n_pods;
	struct REC_LIST(struct moving_pod) moving;
};

/* An address that a pod has, or would get by its ordinal. */
struct pod_address {
	char *name, *pool;
	struct ip ip;
	char *only_node; /* with nodeLocal; otherwise NULL */
};

static char *full_name(const struct planned_pod *pod)
{
	return xasprintf("%s/%s", pod->namespace, pod->name);
}

static bool parse_in_space(const char *text, const char *space, struct ip *ret)
{
	if (!ip_parse(text, ret))
		return false;
	ret->space = ip_space_of(space);
	return true;
}

static void append_addresses(struct ip_set *to, const struct strlist *texts)
{
	struct ip ip;

	for (size_t i = 0; i < texts->n; i++)
		if (ip_parse(texts->v[i], &ip))
			ip_set_append(to, (struct ip_span){ip, ip});
}

/* --- one node ----------------------------------------------------------------------------- */

static const char *find_network(const struct node_config *config, const char *address_pool)
{
	LIST_FOR_EACH (const struct network, each, &config->spec.networks)
		if (str_equal(
			    each->address_pool ? each->address_pool : each->name, address_pool))
			return each->name;
	return NULL;
}

/* Finds or adds the supply with these ranges. It takes ownership of ranges. */
static struct range_supply *supply_of(struct range_plan *plan, const struct node_config *config,
	const struct address_pool *pool, bool is_v6, struct ip_set ranges)
{
	struct range_supply added = {.is_v6 = is_v6,
		.space = ip_space_of(pool->address_space),
		.ranges = ranges,
		.per_node = plan->is_divided ? (uint64_t)pool->per_node.v : 0};

	LIST_FOR_EACH (struct range_supply, each, &plan->supplies)
		if (str_equal(each->name, pool->name) && each->space == added.space &&
			each->is_v6 == is_v6 && each->per_node == added.per_node &&
			ip_set_equal(&each->ranges, &ranges)) {
			ip_set_fini(&ranges);
			return each;
		}
	added.name = xstrdup(pool->name);
	added.network = xstrdup_opt(find_network(config, pool->name));
	LIST_FOR_EACH (const struct address_range, range, &pool->ranges)
		if (rec_ip_is_v6(range->subnet) == is_v6)
			ip_set_append(&added.subnets, ip_span_of(&range->subnet->prefix));
	ip_set_sort(&added.subnets);
	LIST_ADD(&plan->supplies, added);
	return &plan->supplies.v[plan->supplies.n - 1];
}

/* The pods of one node that draw from one supply. */
struct node_demand {
	struct range_plan *plan;
	struct plan_report *report;
	struct range_supply *supply;
	uint64_t n_addresses;
	struct ip_set kept;
};

/* If the present configuration has nodeLocal, pods on two nodes may have the same address. Only the first of them keeps it. */
static void add_demand(
	struct node_demand *d, const struct planned_pod *pod, const char *address, bool is_kept)
{
	struct range_supply *supply = d->supply;
	struct ip ip;

	if (!ip_parse(address, &ip) || !ip_set_has(&supply->ranges, ip))
		return;
	ip.space = supply->space;
	if (++d->n_addresses > supply->per_node && supply->per_node > 0) {
		cleanup_free char *name = full_name(pod),
				  *why = xasprintf(
					  "addressesPerNode is %" PRIu64
					  ", and the pods of its node need more: raise it",
					  supply->per_node);

		plan_report_stop_pod(d->report, pod->pool, name, why);
		return;
	}
	supply->n_pods++;
	if (is_kept && !ip_set_has(&d->plan->kept, ip))
		ip_set_append(&d->kept, (struct ip_span){ip, ip});
	else
		LIST_ADD(&supply->moving,
			(struct moving_pod){full_name(pod), xstrdup(pod->pool)});
}

static void add_demands(struct node_demand *d, const struct node_plan *node)
{
	LIST_FOR_EACH (const struct planned_pod, pod, &node->pods) {
		if (!str_equal(pod->address_pool, d->supply->name) ||
			planned_result(pod->verdict) == CHECK_BAD)
			continue;
		for (size_t i = 0; i < pod->kept_addresses.n; i++)
			add_demand(d, pod, pod->kept_addresses.v[i], true);
		for (size_t i = 0; i < pod->new_addresses.n; i++)
			add_demand(d, pod, pod->new_addresses.v[i], false);
	}
	ip_set_sort(&d->kept);
	ip_set_add(&d->plan->kept, &d->kept);
	ip_set_fini(&d->kept);
}

static void add_pool(struct range_plan *plan, struct plan_report *report,
	const struct planned_node *node, const struct address_pool *pool)
{
	cleanup_ip_set struct ip_set all = address_pool_set(pool);

	for (int is_v6 = 0; is_v6 < 2; is_v6++) {
		struct range_supply *supply = supply_of(
			plan, node->config, pool, is_v6, ip_set_of_family(&all, is_v6));

		supply->n_nodes++;
		if (node->plan && !pool->node_local.v)
			add_demands(
				&(struct node_demand){
					.plan = plan, .report = report, .supply = supply},
				node->plan);
	}
}

static struct pod_address pod_address_make(
	const struct planned_pod *pod, struct ip ip, const char *only_node)
{
	return (struct pod_address){
		full_name(pod), xstrdup(pod->pool), ip, xstrdup_opt(only_node)};
}

static void add_ordinals(
	struct range_plan *plan, const struct planned_node *node, const struct planned_pod *pod)
{
	const struct address_pool_list *pools = &node->config->spec.address_pools;
	const struct address_pool *pool =
		pod->address_pool ? address_pool_find(pools, pod->address_pool) : NULL;
	const char *only_node = pool && pool->node_local.v ? node->name : NULL;
	cleanup_ip_set struct ip_set reserved = {};
	struct ip ip;

	address_pools_add_reserved(pools, pod->address_space, &reserved);
	for (size_t i = 0; i < pod->addresses.n; i++)
		if (ip_parse(pod->addresses.v[i], &ip) && ip_set_has(&reserved, ip)) {
			ip.space = ip_space_of(pod->address_space);
			LIST_ADD(&plan->holders, pod_address_make(pod, ip, only_node));
		}
	for (size_t i = 0; i < pod->due_addresses.n; i++)
		if (parse_in_space(pod->due_addresses.v[i], pod->address_space, &ip))
			LIST_ADD(&plan->heirs, pod_address_make(pod, ip, only_node));
}

void range_plan_add_node(
	struct range_plan *plan, struct plan_report *report, const struct planned_node *node)
{
	cleanup_ip_set struct ip_set next_hops = {};

	if (!node->config)
		return;
	LIST_FOR_EACH (const struct address_pool, pool, &node->config->spec.address_pools.pools)
		if (pool->ranges.n > 0)
			add_pool(plan, report, node, pool);
	if (!node->plan)
		return;
	LIST_FOR_EACH (const struct planned_pod, pod, &node->plan->pods)
		add_ordinals(plan, node, pod);
	LIST_FOR_EACH (const struct planned_pool, pool, &node->plan->pools)
		LIST_FOR_EACH (const struct planned_parent, parent, &pool->parents)
			append_addresses(&plan->hosts, &parent->addresses);
	ip_set_sort(&plan->hosts);
	next_hops = ip_set_parse(&node->plan->next_hops);
	ip_set_add(&plan->next_hops, &next_hops);
}

/* --- the size of the ranges --------------------------------------------------------------- */

__attribute__((format(printf, 4, 5))) static void add_finding(struct plan_report *report,
	const struct range_supply *supply, enum check_result result, const char *fmt, ...)
{
	cleanup_buf struct buf text = BUF_INIT;
	va_list ap;

	if (!supply->network)
		buf_printf(&text, "address pool %s: ", supply->name);
	va_start(ap, fmt);
	buf_vprintf(&text, fmt, ap);
	va_end(ap);
	plan_findings_add(plan_findings_of(report, supply->network), result, text.data, NULL);
}

/* If the nodes are in the subnet, it is their LAN. Its overlap with the pod subnet exists without netclaim, so it is only a warning. */
static void judge_subnets(const struct range_plan *plan, struct plan_report *report,
	const struct range_supply *supply)
{
	cleanup_ip_set struct ip_set common = ip_set_common(&supply->subnets, &plan->pod_cidrs);
	struct ip_prefix first;

	if (common.n == 0)
		return;
	first = ip_span_first_subnet(common.v[0]);
	add_finding(report, supply,
		ip_set_count_common(&supply->subnets, &plan->hosts) > 0 ? CHECK_GOOD
									: CHECK_BAD,
		"its subnet overlaps the cluster's pod subnet in %s, so its pods cannot reach the cluster's pods there: choose another subnet",
		ip_prefix_text(&first).s);
}

static void stop_unserved_pods(struct plan_report *report, const struct range_supply *supply,
	uint64_t n_usable, uint64_t n_served)
{
	cleanup_free char *why = xasprintf(
		"no address is left, because the ranges have %" PRIu64 " for pods, %" PRIu64
		" running pods need one%s: enlarge the ranges, or run fewer pods",
		n_usable, supply->n_pods,
		n_usable >= supply->n_pods ? ", and other networks use them too" : "");

	for (size_t i = n_served; i < supply->moving.n; i++)
		plan_report_stop_pod(
			report, supply->moving.v[i].pool, supply->moving.v[i].name, why);
}

/* taken: the addresses that pods keep, or get from the supplies before this one. */
static void judge_size(const struct range_plan *plan, struct plan_report *report,
	const struct range_supply *supply, struct ip_set *taken)
{
	cleanup_ip_set struct ip_set without_hosts =
		ip_set_without(&supply->ranges, &plan->hosts);
	cleanup_ip_set struct ip_set usable = ip_set_without(&without_hosts, &plan->next_hops);
	cleanup_ip_set struct ip_set left = ip_set_in_space(&usable, supply->space), given = {};
	const uint64_t n_usable = ip_set_count(&usable);
	char text[IP_TEXT_SIZE];

	if (n_usable == 0 && ip_set_count(&supply->ranges) == 1)
		add_finding(report, supply, CHECK_BAD,
			"its only address, %s, is that of a node, so no pod gets it: choose another address",
			ip_format(supply->ranges.v[0].first, text));
	else if (n_usable == 0)
		add_finding(report, supply, CHECK_BAD,
			"nodes have all addresses of its ranges, so no pod gets one: choose other addresses");
	else if (supply->per_node * supply->n_nodes > n_usable)
		add_finding(report, supply, CHECK_BAD,
			"addressesPerNode is %" PRIu64 ", so %" PRIu64 " nodes need %" PRIu64
			" addresses, and the ranges have %" PRIu64
			" for pods: enlarge the ranges, or lower addressesPerNode",
			supply->per_node, supply->n_nodes, supply->per_node * supply->n_nodes,
			n_usable);
	ip_set_remove(&left, taken);
	given = ip_set_take(&left, supply->moving.n, SIZE_MAX);
	ip_set_add(taken, &given);
	stop_unserved_pods(report, supply, n_usable, ip_set_count(&given));
}

static int compare_sizes(const void *a, const void *b)
{
	const uint64_t of_a = ip_set_count(&((const struct range_supply *)a)->ranges),
		       of_b = ip_set_count(&((const struct range_supply *)b)->ranges);

	return (of_a > of_b) - (of_a < of_b);
}

/* --- StatefulSets ------------------------------------------------------------------------- */

/* heir is a pod with the address that it will get at its restart. Returns another pod that has this address now, or NULL. */
static const struct pod_address *find_holder(
	const struct range_plan *plan, const struct pod_address *heir)
{
	LIST_FOR_EACH (const struct pod_address, each, &plan->holders)
		if (ip_compare(each->ip, heir->ip) == 0 && !str_equal(each->name, heir->name) &&
			str_equal(each->only_node, heir->only_node))
			return each;
	return NULL;
}

/* Lists a pod after those whose addresses it gets. Returns false if pods get each other's addresses. */
static bool add_in_order(const struct range_plan *plan, const char *pod,
	struct strlist *waiting, struct strlist *order)
{
	bool has_order = true;

	if (strlist_has(order, pod))
		return true;
	if (strlist_has(waiting, pod))
		return false;
	strlist_add(waiting, pod);
	LIST_FOR_EACH (const struct pod_address, heir, &plan->heirs) {
		const struct pod_address *holder =
			str_equal(heir->name, pod) ? find_holder(plan, heir) : NULL;

		if (holder && !add_in_order(plan, holder->name, waiting, order))
			has_order = false;
	}
	strlist_add(order, pod);
	return has_order;
}

static void judge_ordinals(
	const struct range_plan *plan, struct plan_report *report, const char *pool)
{
	cleanup_strlist struct strlist waiting = {}, order = {};
	cleanup_buf struct buf text = BUF_INIT;
	char address[IP_TEXT_SIZE];
	bool has_order = true;

	LIST_FOR_EACH (const struct pod_address, heir, &plan->heirs) {
		const struct pod_address *holder =
			str_equal(heir->pool, pool) ? find_holder(plan, heir) : NULL;

		if (!holder)
			continue;
		if (text.len == 0)
			buf_printf(&text, "%s would get %s, which %s has now: ", heir->name,
				ip_format(heir->ip, address), holder->name);
		if (!add_in_order(plan, heir->name, &waiting, &order))
			has_order = false;
	}
	if (order.n == 0)
		return;
	buf_puts(&text,
		has_order
			? "keep the first address of the StatefulSet's range, or after the change delete these pods one by one in this order, and not by a rollout:"
			: "keep the first address of the StatefulSet's range, or stop all these pods before the change:");
	for (size_t i = 0; i < order.n; i++)
		if (i < MAX_ORDER || i + 1 == order.n)
			buf_printf(&text, "%s %s%s", i > 0 ? "," : "",
				i > MAX_ORDER ? "and so on up to " : "", order.v[i]);
	plan_findings_add(plan_findings_of(report, pool), CHECK_BAD, text.data, NULL);
}

/* --- all nodes ---------------------------------------------------------------------------- */

void range_plan_judge(struct range_plan *plan, struct plan_report *report)
{
	cleanup_ip_set struct ip_set taken = {};

	ip_set_sort(&plan->hosts);
	ip_set_sort(&plan->pod_cidrs);
	ip_set_add(&taken, &plan->kept);
	/* a range within another one is served first, because its pods have no other choice */
	if (plan->supplies.n > 0)
		qsort(plan->supplies.v, plan->supplies.n, sizeof(*plan->supplies.v),
			compare_sizes);
	LIST_FOR_EACH (const struct range_supply, supply, &plan->supplies) {
		judge_subnets(plan, report, supply);
		if (supply->ranges.n > 0)
			judge_size(plan, report, supply, &taken);
	}
	LIST_FOR_EACH (const struct plan_subject, subject, &report->subjects)
		judge_ordinals(plan, report, subject->name);
}

static void pod_addresses_free(struct pod_address *v, size_t n)
{
	ARRAY_FOR_EACH (struct pod_address, each, v, n) {
		free(each->name);
		free(each->pool);
		free(each->only_node);
	}
	free(v);
}

void range_plan_fini(struct range_plan *plan)
{
	LIST_FOR_EACH (struct range_supply, supply, &plan->supplies) {
		free(supply->name);
		free(supply->network);
		ip_set_fini(&supply->ranges);
		ip_set_fini(&supply->subnets);
		LIST_FOR_EACH (struct moving_pod, pod, &supply->moving) {
			free(pod->name);
			free(pod->pool);
		}
		free(supply->moving.v);
	}
	free(plan->supplies.v);
	pod_addresses_free(plan->holders.v, plan->holders.n);
	pod_addresses_free(plan->heirs.v, plan->heirs.n);
	ip_set_fini(&plan->hosts);
	ip_set_fini(&plan->pod_cidrs);
	ip_set_fini(&plan->kept);
	ip_set_fini(&plan->next_hops);
}
