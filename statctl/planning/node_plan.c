/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The managers list the devices of the planned configuration, and an example pod is tried in each pool. Then the running
 * pods go through a reboot (reboot.h), and the kernel is asked about each different link that they would get. Last, the
 * changed fields are compared with the trials that were made (tried_fields.h).
 */
#include "statctl/planning/node_plan.h"

#include "common/kube/documents/json_hash.h"
#include "common/record/json_member.h"
#include "statctl/planning/new_defaults.h"
#include "statctl/planning/planners.h"
#include "statctl/planning/reboot.h"
#include "statctl/planning/tried_fields.h"
#include "statd/plan/address_holders.h"
#include "statd/plan/claim_capacity.h"
#include "statd/plan/claim_final.h"
#include "statd/plan/claim_follow.h"
#include "statd/plan/claim_limits.h"
#include "statd/plan/claim_outdated.h"
#include "statd/slices/empty_pool.h"

#define MAX_NOTES 2 /* of a manager, in the reason why a pool has no device */

/* How dmgr-macvlan refuses a type or mode that the present pods exclude. A reboot ends all of them. */
#define UNTIL_PODS_LEAVE "present pods have left the node"

struct node_planning {
	struct planners planners;
	struct present_node present;
	json_t *before, *after; /* config_settings() */
	struct node_plan plan;
	struct strlist routed_pools,
		routed_address_pools; /* whose routes the link of a running pod has taken */
};

static struct check_verdict *new_verdict(enum check_result result, const char *reason)
{
	const struct check_verdict made = check_verdict_make(result, reason);

	return xmemdup(&made, sizeof(made));
}

static void replace_verdict(
	struct check_verdict *verdict, enum check_result result, const char *reason)
{
	const struct check_verdict made = check_verdict_make(result, reason);

	check_verdict_fini(verdict);
	*verdict = made;
}

/* The name of the interface on which the device is, or NULL. The caller frees it. */
static char *parent_of_device(const struct device *device)
{
	json_auto_t *attributes = device->attributes ? packed_open(device->attributes) : NULL;
	const json_t *name = json_at(attributes, "parentIfName", "string");

	return xstrdup_opt(
		json_string_value(name ? name : json_at(attributes, "pfName", "string")));
}

/* --- example pods ------------------------------------------------------------------------- */

struct tried_example {
	bool is_done, has_claim;
	struct check_verdict verdict;
	char *untried;
	unsigned trials;
};

static void on_example_done(void *ctx, const struct example_outcome *outcome)
{
	static const enum check_result results[] = {[EXAMPLE_STARTS] = CHECK_GOOD,
		[EXAMPLE_FAILS] = CHECK_BAD,
		[EXAMPLE_UNKNOWN] = CHECK_NOT_MADE};

	*(struct tried_example *)ctx = (struct tried_example){.is_done = true,
		.has_claim = outcome->has_claim,
		.verdict = check_verdict_make(results[outcome->result], outcome->why),
		.untried = xstrdup_opt(outcome->untried),
		.trials = (outcome->has_device ? TRIAL_DEVICE : 0) |
			  (outcome->has_link ? TRIAL_LINK : 0) |
			  (outcome->has_routes ? TRIAL_ROUTES : 0)};
}

/* Tries the row, or if that is NULL an example of the pool. */
static struct tried_example try_example(
	struct planners *p, const char *pool, const struct alloc_row *row)
{
	const struct example_node node = planners_node(p);
	struct tried_example tried = {};
	struct example_pod *example;

	if (row)
		example_pod_start_row(&node, row, on_example_done, &tried, &example);
	else
		example_pod_start(&node, pool, on_example_done, &tried, &example);
	while (!tried.is_done)
		(void)uv_run(p->loop, UV_RUN_ONCE);
	return tried;
}

static const char *without_failure_prefix(const char *reason)
{
	const char *colon =
		str_has_prefix(reason, EXAMPLE_FAILURE) ? strchr(reason, ':') : NULL;

	return colon ? colon + strlen(": ") : reason;
}

static void tried_example_fini(struct tried_example *tried)
{
	check_verdict_fini(&tried->verdict);
	free(take_ptr(tried->untried));
}

/* --- the planned pools -------------------------------------------------------------------- */

struct pool_planning {
	const struct pool *pool;
	const struct network *network;      /* NULL: it is of the long form */
	const struct manager_type *manager; /* NULL: it has no device, and is no network */
	struct planned_pool *to;
	unsigned trials;
	char *untried;
};

static void count_devices_of_pool(const struct tables *tables, struct pool_planning *x)
{
	x->to->devices = (struct rec_int){0, true};
	TABLE_FOR_EACH (at, tables->devices) {
		const struct device_row *row = device_row_of(at);
		cleanup_free char *parent = NULL;

		if (!str_equal(row->pool, pool_published_name(x->pool)))
			continue;
		x->manager = x->manager ? x->manager : manager_type_parse(row->manager);
		x->to->devices.v += capacity_count_shares(row->device);
		parent = parent_of_device(row->device);
		if (parent && !LIST_FIND(&x->to->parents, name, parent))
			LIST_ADD(&x->to->parents,
				(struct planned_parent){.name = take_ptr(parent)});
	}
	LIST_FOR_EACH (struct planned_parent, parent, &x->to->parents)
		present_parent_describe(parent);
}

static bool filter_names_entry(const struct strlist *names, const char *entry)
{
	for (size_t i = 0; i < names->n; i++)
		if (strncmp(names->v[i], entry, strlen(entry)) == 0 &&
			strchr("#", names->v[i][strlen(entry)]))
			return true;
	return false;
}

/* An entry of the long form belongs to the pools that name it, or that have devices on it. */
static bool lack_is_of_pool(const struct lack *lack, const struct pool_planning *x)
{
	const struct pool_filter *filter = x->pool->filter;

	if (x->network)
		return network_has_entry(x->network, lack->entry);
	return lack->entry && filter &&
	       (filter_names_entry(&filter->pf_names, lack->entry) ||
		       strlist_has(&filter->groups, lack->entry) ||
		       strlist_has(&filter->if_names, lack->entry) ||
		       strlist_has(&filter->parent_if_names, lack->entry) ||
		       LIST_FIND(&x->to->parents, name, lack->entry));
}

struct pool_lacks {
	const struct lack *impossible, *planned, *other; /* the first of each kind */
};

static struct pool_lacks find_lacks(const struct planners *p, const struct pool_planning *x)
{
	struct pool_lacks found = {};

	ARRAY_FOR_EACH (const struct planner, each, p->v, p->n)
		LIST_FOR_EACH (const struct lack, lack, &each->report.lacks) {
			const bool is_impossible = str_equal(lack->code, LACK_IMPOSSIBLE) ||
						   str_equal(lack->code, LACK_TOO_FEW_VFS);
			const struct lack **first = is_impossible ? &found.impossible
						    : str_equal(lack->code, LACK_PLANNED)
							    ? &found.planned
							    : &found.other;

			if ((x->manager && each->manager != x->manager) ||
				!lack_is_of_pool(lack, x))
				continue;
			if (str_equal(lack->code, LACK_AFTER_REBOOT))
				strlist_add_once(&x->to->warnings, lack->message);
			else if (!*first)
				*first = lack;
		}
	return found;
}

/* The usual reason refers to the notes of `statctl status`, which are those of the present configuration. */
static struct check_verdict *judge_without_devices(
	struct planners *p, const struct pool_planning *x)
{
	const struct planner *planner = x->manager ? planners_find(p, x->manager) : NULL;
	cleanup_free char *why = pool_why_without_devices(p->config, &p->tables, x->pool);
	cleanup_buf struct buf text = BUF_INIT;

	if (!x->network && p->in_doubt.n > 0)
		return new_verdict(
			CHECK_NOT_MADE, "its devices may come from a manager that cannot plan");
	buf_printf(&text, "%.*s", (int)strcspn(why ? why : "", ";"), why ? why : "");
	if (!why)
		buf_puts(&text, "its devices are withheld");
	for (size_t i = 0; planner && i < MIN(planner->report.notes.n, (size_t)MAX_NOTES); i++)
		buf_printf(&text, "; %s", planner->report.notes.v[i]);
	return new_verdict(CHECK_BAD, text.data);
}

static struct check_verdict *judge_by_example(
	struct planners *p, struct pool_planning *x, const char *fault)
{
	struct tried_example tried = try_example(p, x->pool->name, NULL);
	struct check_verdict *verdict;

	/* the limits of the long form often require a VLAN or an address that only a real claim brings */
	if (!tried.has_claim && !x->network && x->pool->limits.n > 0) {
		tried.untried =
			xasprintf("only a claim with parameters of its own could start: %s",
				without_failure_prefix(tried.verdict.reason));
		replace_verdict(&tried.verdict, CHECK_GOOD, NULL);
	}
	verdict = fault && tried.verdict.result.v != CHECK_BAD
			  ? new_verdict(CHECK_BAD, fault)
			  : new_verdict(tried.verdict.result.v, tried.verdict.reason);
	x->trials |= TRIAL_INVENTORY | tried.trials;
	x->untried = take_ptr(tried.untried);
	tried_example_fini(&tried);
	return verdict;
}

static struct check_verdict *judge_pool(struct planners *p, struct pool_planning *x)
{
	const struct pool_lacks lacks = find_lacks(p, x);
	const struct example_node node = planners_node(p);
	const char *fault = example_pod_fault(&node, x->pool->name);
	const bool has_devices = x->to->devices.v > 0;
	const struct lack *lack =
		lacks.impossible || has_devices ? lacks.impossible : lacks.other;

	if (lack) {
		cleanup_free char *described =
			networks_describe_lack(&node.config->spec.networks, lack);

		return new_verdict(
			CHECK_BAD, lack->cause && x->network ? lack->cause : described);
	}
	if (lacks.planned && (!has_devices || fault)) {
		cleanup_free char *why = xasprintf(
			"%s, and a pod cannot be tried before that", lacks.planned->message);

		x->to->devices.set = false;
		return new_verdict(CHECK_NOT_MADE, why);
	}
	if (!has_devices)
		return judge_without_devices(p, x);
	if (planners_find(p, x->manager))
		return judge_by_example(p, x, fault);
	return new_verdict(fault ? CHECK_BAD : CHECK_GOOD, fault);
}

static bool pool_has_pods(const struct present_node *present, const char *name)
{
	LIST_FOR_EACH (const struct alloc_row, row, &present->rows.allocations)
		if (str_equal(row->logical_pool, name))
			return true;
	return false;
}

static void compare_pool(const struct node_planning *n, const struct pool_planning *x)
{
	const char *list = x->network ? "networks" : "pools", *name = x->pool->name;
	const json_t *before = json_find_by(json_object_get(n->before, list), "name", name);
	json_auto_t *of_old_statd =
		!before && x->network && x->to->settings ? packed_open(x->to->settings) : NULL;
	cleanup_strlist struct strlist changed = {};
	struct planned_pool *to = x->to;

	fields_of_pool_compare(before ? before : of_old_statd,
		json_find_by(json_object_get(n->after, list), "name", name),
		x->trials | (pool_has_pods(&n->present, name) ? 0 : TRIAL_NO_PODS), &changed,
		planned_result(to->verdict) == CHECK_GOOD ? &to->unchecked : NULL);
	if (before && !x->network)
		strlist_add_all(&to->changed, &changed);
	if (x->untried && changed.n > 0 && planned_result(to->verdict) == CHECK_GOOD)
		replace_verdict(to->verdict, CHECK_NOT_MADE, x->untried);
}

static struct planned_pool *planned_pool_named(struct node_plan *plan, const char *name)
{
	struct planned_pool *known = LIST_FIND(&plan->pools, name, name);

	if (known)
		return known;
	LIST_ADD(&plan->pools, (struct planned_pool){.name = xstrdup(name)});
	return &plan->pools.v[plan->pools.n - 1];
}

static struct pool_planning plan_pool(struct node_planning *n, const struct pool *pool)
{
	const struct network *network =
		LIST_FIND(&n->planners.config->spec.networks, name, pool->name);
	struct pool_planning x = {.pool = pool,
		.network = network,
		.manager = network ? manager_type_parse(network_manager(network)) : NULL,
		.to = planned_pool_named(&n->plan, pool->name),
		.trials = TRIAL_CLAIMS};

	x.to->is_planned = (struct rec_bool){true, true};
	x.to->is_network = (struct rec_bool){network != NULL, true};
	count_devices_of_pool(&n->planners.tables, &x);
	x.to->verdict = judge_pool(&n->planners, &x);
	return x;
}

static void list_present_pools(struct node_planning *n)
{
	LIST_FOR_EACH (const struct pool_status, pool, &n->present.pools.pools) {
		struct planned_pool *to = planned_pool_named(&n->plan, pool->name);

		to->is_present = (struct rec_bool){true, true};
		to->is_network = (struct rec_bool){pool->is_network.v || pool->settings, true};
		to->is_offered =
			(struct rec_bool){pool->devices.n > 0 && !pool->why_unavailable, true};
		to->settings = pool->settings ? packed_take(packed_open(pool->settings)) : NULL;
	}
}

/* --- the running pods --------------------------------------------------------------------- */

static bool has_route_with_source(const struct device_config *config)
{
	LIST_FOR_EACH (const struct route_option, route, &config->routes)
		if (route->source)
			return true;
	return false;
}

/* Rows with the same text get the same answer from the kernel. The caller frees it. */
static char *describe_link(const struct alloc_row *row)
{
	json_auto_t *config = rec_encode(&rec_parameters, row->config);
	json_t *interface = json_object_get(config, "interface");
	cleanup_free char *parent = parent_of_device(row->prepared);

	JSON_FOR_EACH_AT (i, address, json_object_get(interface, "addresses")) {
		const struct ip_prefix *own =
			&config_interface(row->config)->addresses.v[i].address->prefix;
		char subnet[IP_TEXT_SIZE];

		if (has_route_with_source(
			    row->config)) /* only then does the very address matter */
			break;
		(void)json_array_set_new(json_object_get(interface, "addresses"), i,
			json_sprintf("%s/%u", ip_format(ip_span_of(own).first, subnet),
				own->length));
	}
	(void)json_object_del(interface, "hardwareAddr");
	return xasprintf("%s %s %016llx", row->logical_pool, parent ? parent : row->device_name,
		(unsigned long long)json_hash(config));
}

/* What a claim overrides has not reached its link. */
static void add_routed(struct node_planning *n, const struct alloc_row *row)
{
	const struct learnt *learnt = learnt_of(row->config);
	const char *source = config_interface(row->config)->address_pool;

	if (learnt->pinned.n == 0)
		strlist_add_once(&n->routed_pools, row->logical_pool);
	if (source && learnt->routes.v)
		strlist_add_once(&n->routed_address_pools, source);
}

/* answers: the text of describe_link() -> the verdict, encoded */
static void try_link_of_pod(struct node_planning *n, json_t *answers,
	struct rebooted_claim *claim, const struct alloc_row *row)
{
	cleanup_free char *key = describe_link(row);
	const json_t *answer = json_object_get(answers, key);
	enum check_result result;
	const char *reason;

	if (!answer) {
		struct tried_example tried = try_example(&n->planners, NULL, row);

		if (tried.trials & TRIAL_ROUTES)
			add_routed(n, row);

		(void)json_object_set_new(
			answers, key, rec_encode(&rec_check_verdict, &tried.verdict));
		answer = json_object_get(answers, key);
		tried_example_fini(&tried);
	}
	result = check_result_parse(text_at(answer, "result"));
	reason = without_failure_prefix(text_at(answer, "reason"));
	rebooted_claim_judge(claim, strstr(reason, UNTIL_PODS_LEAVE) ? CHECK_NOT_MADE : result,
		"%s", reason);
}

static void add_addresses_after(const struct node_config_spec *spec,
	const struct alloc_row *row, struct planned_pod *pod)
{
	const struct address_pool *source = source_of_row(spec, row).pool;

	LIST_FOR_EACH (const struct address_option, option,
		&config_interface(row->config)->addresses) {
		const struct rec_ip *address = option->address;

		if (!source || config_origin(row->config, address) != ORIGIN_RANGE)
			continue;
		str_replace(&pod->address_pool, source->name);
		str_replace(&pod->address_space, source->address_space);
		if (strlist_has(&pod->addresses, address->text))
			strlist_add(&pod->kept_addresses, address->text);
		else if (address_pool_range_of_pod(
				 source, pod->namespace, pod->name, rec_ip_is_v6(address)))
			strlist_add(&pod->due_addresses, address->text);
		else
			strlist_add(&pod->new_addresses, address->text);
	}
}

static struct planned_pod *planned_pod_of(struct node_plan *plan, const struct alloc_row *row)
{
	LIST_FOR_EACH (struct planned_pod, pod, &plan->pods)
		if (str_equal(pod->name, row->pod_name) &&
			str_equal(pod->pool, row->logical_pool) &&
			str_equal(pod->namespace, row->claim_namespace))
			return pod;
	LIST_ADD(&plan->pods, (struct planned_pod){.namespace = xstrdup(row->claim_namespace),
				      .name = xstrdup(row->pod_name),
				      .pool = xstrdup(row->logical_pool),
				      .verdict = new_verdict(CHECK_GOOD, NULL)});
	return &plan->pods.v[plan->pods.n - 1];
}

/* A command takes any device, also one that its manager is yet to create. */
static enum check_result result_of_row(const struct node_plan *plan,
	const struct rebooted_claim *claim, const struct alloc_row *row)
{
	const struct planned_pool *pool = LIST_FIND(&plan->pools, name, row->logical_pool);

	if (claim->verdict.result.v == CHECK_BAD &&
		str_equal(row->claim_namespace, RUN_NAMESPACE) && pool && pool->is_planned.v &&
		!pool->devices.set)
		return CHECK_NOT_MADE;
	return claim->verdict.result.v;
}

/* Why statd would refuse a static address of the row's claim without asking other hosts, or NULL. The caller frees it. */
static char *describe_taken_address(const struct node_planning *n, const struct alloc_row *row)
{
	cleanup_ip_set struct ip_set next_hops = ip_set_parse(&n->plan.next_hops);

	LIST_FOR_EACH (const struct address_option, option,
		&config_interface(row->config)->addresses) {
		const struct rec_ip *address = option->address;
		cleanup_free char *why = NULL;

		if (row->multus || !row_claim_sets(row, "interface.addresses") ||
			config_was_given(row->config, address) ||
			!row_must_have_free_address(
				&n->planners.config->spec, row, &address->prefix))
			continue;
		why = ip_set_has(&next_hops, ip_of(&address->prefix))
			      ? xstrdup("the node uses it as a next hop")
			      : address_configured_holder(n->planners.config, row, address);
		if (why)
			return xasprintf("it cannot have the static address %s, because %s",
				address->text, why);
	}
	return NULL;
}

static void add_new_defaults(const struct node_planning *n, const struct alloc_row *row,
	bool has_taken_address, struct planned_pod *to)
{
	struct err why;
	const struct updated_row updated = {row, n->planners.config, &n->plan,
		has_taken_address ||
			(planned_result(to->verdict) == CHECK_BAD &&
				!str_equal(row->claim_namespace, RUN_NAMESPACE) &&
				final_check_row(&n->planners.config->spec, row, &why) < 0)};

	if (release_has_old_defaults(n->present.status.version))
		new_defaults_describe(&updated, &to->new_defaults);
}

static void add_claim(struct node_planning *n, const struct rebooted_claim *claim)
{
	for (size_t i = 0; i < claim->before.n; i++) {
		const struct alloc_row *row = &claim->before.v[i];
		cleanup_free char *taken = describe_taken_address(n, row);
		struct planned_pod *pod;
		enum check_result result;

		if (!row->logical_pool || !*row->logical_pool)
			continue;
		pod = planned_pod_of(&n->plan, row);
		result = result_of_row(&n->plan, claim, row);
		if (check_result_worse(pod->verdict->result.v, result) !=
			pod->verdict->result.v)
			replace_verdict(pod->verdict, result, claim->verdict.reason);
		if (taken && planned_result(pod->verdict) != CHECK_BAD)
			replace_verdict(pod->verdict, CHECK_BAD, taken);
		add_new_defaults(n, row, taken != NULL, pod);
		LIST_FOR_EACH (const struct address_option, option,
			&config_interface(row->config)->addresses)
			strlist_add(&pod->addresses, option->address->text);
		if (!pod->harm)
			pod->harm = row_has_gateways_address(&n->planners.config->spec, row);
		if (i < claim->after.n && result != CHECK_BAD)
			add_addresses_after(&n->planners.config->spec, &claim->after.v[i], pod);
	}
}

static void plan_running_pods(struct node_planning *n)
{
	const struct node_config *config = n->planners.config;
	const char *cluster_id = config->spec.cluster_id ? config->spec.cluster_id
							 : n->present.config.cluster_id;
	const struct reboot_node node = {.config = config,
		.tables = &n->planners.tables,
		.addresses = &n->plan.addresses,
		.next_hops = &n->plan.next_hops,
		.present_spec = n->present.config.spec ? n->present.config.spec : n->after,
		.present_driver_name = n->present.status.driver_name,
		.cluster_id = cluster_id ? cluster_id : "unknown"};
	json_auto_t *answers = json_object();
	struct rebooted_claims claims = {};

	reboot_play(&node, &n->present.rows, &claims);
	LIST_FOR_EACH (struct rebooted_claim, claim, &claims) {
		LIST_FOR_EACH (const struct alloc_row, row, &claim->after) {
			const struct manager_type *manager = manager_type_parse(row->manager);

			if (strlist_has(&n->planners.in_doubt, manager->name))
				rebooted_claim_judge(claim, CHECK_NOT_MADE,
					"deviceManagerConfigs.%s would change, and that manager cannot plan",
					manager->section);
			else if (planners_find(&n->planners, manager) &&
				 pool_of_row(&config->spec, row))
				try_link_of_pod(n, answers, claim, row);
		}
		add_claim(n, claim);
	}
	rebooted_claims_fini(&claims);
}

/* --- the whole ---------------------------------------------------------------------------- */

/* What a node has without a configuration. The caller owns the result. */
static json_t *default_settings(void)
{
	json_auto_t *object = json_pack("{ss ss s{ss} s{}}", "apiVersion", CONFIG_API_VERSION,
		"kind", CONFIG_KIND, "metadata", "name", "node", "spec");
	struct node_config config;
	json_t *settings;
	struct err err;

	if (config_decode(object, NULL, NULL, &config, &err) < 0)
		return json_object();
	settings = config_settings(&config);
	config_fini(&config);
	return settings;
}

static void plan_all(struct node_planning *n)
{
	const struct pool_list *pools = &n->planners.config->spec.pools;
	cleanup_free struct pool_planning *each_pool =
		xcalloc(pools->pools.n + 1, sizeof(*each_pool));
	cleanup_strlist struct strlist sections = {};

	n->before = n->present.config.spec ? json_incref(n->present.config.spec)
					   : default_settings();
	list_present_pools(n);
	/* first all entries, so that they no longer move */
	LIST_FOR_EACH (const struct pool, pool, &pools->pools)
		(void)planned_pool_named(&n->plan, pool->name);
	for (size_t i = 0; i < pools->pools.n; i++)
		each_pool[i] = plan_pool(n, &pools->pools.v[i]);
	plan_running_pods(n);
	ARRAY_FOR_EACH (struct pool_planning, x, each_pool, pools->pools.n) {
		x->trials |= strlist_has(&n->routed_pools, x->pool->name) ? TRIAL_ROUTES : 0;
		compare_pool(n, x);
		free(x->untried);
	}
	ARRAY_FOR_EACH (const struct planner, each, n->planners.v, n->planners.n)
		if (each->manager)
			strlist_add(&sections, each->manager->section);
	fields_of_spec_compare(n->before, n->after, &sections, &n->routed_address_pools,
		n->plan.pods.n > 0, &n->plan.unchecked);
}

json_t *node_plan_make(struct statctl *s, const struct node_config *config,
	const char *sysfs_root, struct err *err)
{
	struct node_planning n = {.planners = {.loop = &s->loop,
					  .config = config,
					  .present = &n.present,
					  .sysfs_root = sysfs_root}};
	json_t *answer = NULL;

	if (geteuid() != 0) {
		(void)err_set(err, ERR_UNAVAILABLE,
			"only root can try a network's settings in a namespace: run it as root");
		return NULL;
	}
	n.after = config_settings(config);
	if (present_node_read(s, &n.present, err) == 0 &&
		present_node_describe(s, &n.present, &n.plan, err) == 0) {
		if (planners_start(&n.planners, err) == 0) {
			plan_all(&n);
			answer = node_plan_encode(&n.plan);
		}
		planners_stop(&n.planners);
	}
	strlist_fini(&n.routed_pools);
	strlist_fini(&n.routed_address_pools);
	node_plan_fini(&n.plan);
	present_node_fini(&n.present);
	json_decref(n.before);
	json_decref(n.after);
	return answer;
}
