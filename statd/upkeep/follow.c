/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/upkeep/follow.h"

#include "statd/plan/claim_guard.h"
#include <string.h>

#include "common/base/log.h"
#include "common/base/siphash.h"
#include "statd/upkeep/routers.h"
#include "statd/plan/claim_follow.h"
#include "statd/plan/claim_outdated.h"
#include "statd/upkeep/findings.h"
#include "statd/upkeep/leases.h"
#include "statd/upkeep/tables.h"

#define HALF_HASHES (INT64_C(1) << 26) /* a reader of JSON may have no more than 53 bits */

/* --- the subnets of the cluster ----------------------------------------------------------- */

static void watch_services(struct statd *s)
{
	if (s->cluster.kube && !s->stopping)
		service_subnets_watch(&s->service_subnets, s->cluster.kube);
}

bool row_needs_services(struct statd *s, const struct alloc_row *row)
{
	const enum addressing addressing = config_interface(row->config)->addressing.v;

	if (!s->cluster.kube || !row->config ||
		(row->config->routes.n == 0 && addressing != ADDRESSING_SLAAC &&
			addressing != ADDRESSING_INHERIT))
		return false;
	watch_services(s);
	return true;
}

bool services_are_unknown(const struct statd *s)
{
	return s->service_subnets.watch && !s->service_subnets.is_known;
}

/* Returns whether the set had an address of the row's link. */
static bool remove_addresses_of(struct ip_set *set, const struct alloc_row *row)
{
	bool had_one = false;
	struct ip ip;

	for (size_t i = 0; set->n > 0 && i < row->addresses.n; i++)
		if (ip_parse(row->addresses.v[i], &ip) && ip_set_has(set, ip)) {
			ip_set_remove(set, &(struct ip_set){&(struct ip_span){ip, ip}, 1});
			had_one = true;
		}
	return had_one;
}

void list_service_addresses(const struct statd *s, struct strlist *to)
{
	cleanup_ip_set struct ip_set set = ip_set_parse(&s->config.service_addresses);

	if (set.n == 0)
		return;
	FOR_EACH_ALLOC_ROW (row, &s->tables)
		(void)remove_addresses_of(&set, row);
	ip_set_format(&(struct ip_set){set.v, MIN(set.n, MAX_SERVICE_SPANS)}, to);
}

bool row_has_service_address(const struct statd *s, const struct alloc_row *row)
{
	cleanup_ip_set struct ip_set set = ip_set_parse(&s->config.service_addresses);

	return remove_addresses_of(&set, row);
}

static int64_t half_hash_of(const struct strlist *subnets)
{
	cleanup_free char *all = strlist_join(subnets, " ");

	return (int64_t)(siphash_stable(all, strlen(all)) % HALF_HASHES);
}

/* A hash in two halves. The first covers clusterSubnets, nodesViaEth0 and the addresses of Services. The second covers the
 * ServiceCIDRs, and keeps its value while they are unknown. */
static struct rec_int cluster_hash_of(struct statd *s, const struct alloc_row *row)
{
	cleanup_strlist struct strlist addresses = {};
	const struct strlist *nodes = &s->config.node_addresses;
	int64_t configured, services, of_nodes;

	if (!config_has_routing(row->config))
		return row->cluster_hash;
	watch_services(s);
	list_service_addresses(s, &addresses);
	of_nodes = nodes->n > 0 ? half_hash_of(nodes) : 0;
	configured = (half_hash_of(&s->config.spec.cluster_subnets) + half_hash_of(&addresses) +
			     s->config.spec.nodes_via_eth0.v + of_nodes) %
		     HALF_HASHES;
	services = services_are_unknown(s) ? row->cluster_hash.v % HALF_HASHES
					   : half_hash_of(&s->service_subnets.subnets);
	return (struct rec_int){configured * HALF_HASHES + services, true};
}

/* --- the description ---------------------------------------------------------------------- */

static bool can_follow(const struct alloc_row *row)
{
	return row->config && !row_is_unfinished(row) && row_needs_attach(row) &&
	       manager_type_parse(row->manager)->moves_link;
}

/* Sets the problem in the copy of a row. err NULL: the problem is over. */
static void set_problem(struct goal *g, struct allocation *a, struct alloc_row *row,
	enum problem_kind kind, const struct err *err)
{
	const char *subject = kind == PROBLEM_FILTER ? "its filter is" : "its settings are";
	cleanup_free char *text =
		err ? xasprintf("%s not up to date: %s", subject, err->message) : NULL;
	cleanup_free char *note = err ? row_note(row, text) : NULL;

	if (!problem_set(row, kind, text))
		return;
	allocation_changes_status(a, STATUS_DELAY_MS);
	if (!err)
		return;
	LOG(WARN,
		FIELDS(F("claim", row->claim_uid), F("pod", row->pod_uid),
			F("name", row->pod_name)),
		"%s", note);
	event_pod(&g->s->events, row->claim_namespace, row->pod_name, row->pod_uid,
		kind == PROBLEM_FILTER ? EVENT_FILTER_FAILED : EVENT_DEVICE_OUTDATED, note);
}

/* Fails if the pod's address or link is no longer what its network gives. A held row is left to its prepare or attach. */
[[nodiscard]] static int check_what_is_kept(const struct statd *s, const struct alloc_row *row,
	const struct device_config *described, struct err *err)
{
	cleanup_free char *why = NULL;

	if (row->state.v == STATE_HELD)
		return 0;
	if (row->has_old_routes.v)
		return err_set(err, ERR_INVALID,
			"a release before 0.7.0 has added its default route, which can bypass a VPN in the pod: create the pod again");
	why = row_removed_network(&s->config, &s->tables, row);
	if (why)
		return err_set(err, ERR_INVALID,
			"%s. The %s keeps its interface, but cannot start again after a reboot",
			why, row_is_of_command(s, row) ? "service or command" : "pod");
	why = row_outdated_address(&s->config, row);
	if (!why)
		why = row_outdated_subnet(&s->config, row, described);
	if (!why && !problem_find(row, PROBLEM_LOST)) /* a repair takes the present parent */
		why = row_outdated_child(&s->tables, row);
	if (!why)
		why = row_outdated_vlan_of_vf(&s->config.spec, row);
	if (!why)
		return 0;
	return err_set(err, ERR_INVALID, "%s. %s", why,
		row_is_of_command(s, row)
			? "A running service or command keeps its address and its link: restart it"
			: "A running pod keeps its address and its link: create the pod again");
}

static void follow_parameters(struct goal *g, struct allocation *a, struct alloc_row *row)
{
	struct device_config config;
	struct rec_int hash;
	struct err err;
	int rc = follow_describe(&g->s->config.spec, row, &config, &err);

	if (rc == 0)
		rc = check_what_is_kept(g->s, row, &config, &err);
	if (!rec_equal(&rec_device_config, &config, row->config)) {
		follow_change(row, &config);
		if (config_has_addresses(row->config) && row_is_watched(g->s, row))
			routers_see_change(row);
		allocation_changes_status(a, STATUS_DELAY_MS);
	}
	rec_fini(&rec_device_config, &config);
	hash = cluster_hash_of(g->s, row);
	if (hash.v != row->cluster_hash.v)
		strlist_add_once(&row_change(row)->paths, CHANGE_CLUSTER);
	row->cluster_hash = hash;
	/* do not overwrite a step's error while its change is pending */
	if (!row->change || !problem_find(row, PROBLEM_OUTDATED))
		set_problem(g, a, row, PROBLEM_OUTDATED, rc < 0 ? &err : NULL);
}

/* After a restart the row keeps its earlier filter until the runtime passes the pod. That attach then does not leave the change to
 * the background. */
static bool can_get_filter(
	const struct goal *g, const struct allocation *a, const struct alloc_row *row)
{
	return a->aim == AIM_ATTACHED || !row_is_in_a_sandbox(row) ||
	       row_is_attached(g->s, row, row->sandbox_id);
}

void link_describe(struct goal *g, struct allocation *a)
{
	const struct pool *pool;
	struct alloc_row row;

	allocation_take(g, a, &row);
	pool = pool_find(&g->s->config.spec.pools, row.logical_pool);
	if (pool && row.config && pool_learn_filter(pool, row.config))
		allocation_changes_status(a, STATUS_DELAY_MS);
	if (can_follow(&row))
		follow_parameters(g, a, &row);
	if (can_get_filter(g, a, &row) &&
		filter_is_behind(&g->s->config.spec.pools, &g->s->tables, &row)) {
		const struct row_filter wanted =
			filter_wanted(&g->s->config.spec.pools, &g->s->tables, &row);

		free(take_ptr(row.filter));
		if (wanted.rules.set || wanted.anti_spoofing.set)
			row.filter = xmemdup(&wanted, sizeof(wanted));
		row.is_guarded = guard_wanted(&g->s->config.spec.pools, &row);
		a->has_new_filter = true;
	}
	(void)allocation_put(g, a, &row);
}

bool link_is_behind(struct statd *s, const struct alloc_row *row)
{
	struct device_config config;
	struct err err;
	bool differs;

	if ((row->change && row->change->paths.n > 0) || problem_find(row, PROBLEM_OUTDATED) ||
		problem_find(row, PROBLEM_FILTER) ||
		filter_is_behind(&s->config.spec.pools, &s->tables, row))
		return true;
	if (!can_follow(row))
		return false;
	differs = follow_describe(&s->config.spec, row, &config, &err) < 0 ||
		  check_what_is_kept(s, row, &config, &err) < 0 ||
		  !rec_equal(&rec_device_config, &config, row->config);
	rec_fini(&rec_device_config, &config);
	return differs || cluster_hash_of(s, row).v != row->cluster_hash.v;
}

bool row_is_behind(struct statd *s, const struct alloc_row *row)
{
	return row->change || problem_find(row, PROBLEM_UDP_ANSWERS) || link_is_behind(s, row);
}

/* --- the steps ---------------------------------------------------------------------------- */

/* A filter that the link cannot have ends the attach before the device has moved. */
static bool has_filter_first(const struct statd *s, const struct alloc_row *row)
{
	const struct pool_list *pools = &s->config.spec.pools;
	struct err unfit;

	return (row->filter &&
		       (config_is_member(row->config) || filter_is_unknown(pools, row))) ||
	       ((row->filter || row->is_guarded.v) && filter_fits_row(pools, row, &unfit) < 0);
}

void link_reach(struct goal *g, struct allocation *a, enum link_stage stage)
{
	const struct alloc_row *row = allocation_row(g, a);
	const struct link_facts facts = {
		.enters = !a->was_there && manager_type_parse(row->manager)->moves_link,
		.has_rdma = row_has_rdma(row),
		.needs_lease = lease_is_due(a, row),
		.has_filter_first = stage == LINK_UNSEEN && has_filter_first(g->s, row),
		/* unless this goal has sent the change already */
		.lacks_settings = row->change && row->change->paths.n > 0 && !a->is_there,
		.lacks_sysctls = row->change && row->change->sysctls.n > 0,
		.lacks_tables =
			stage >= LINK_UP && (problem_find(row, PROBLEM_FILTER) ||
						    problem_find(row, PROBLEM_UDP_ANSWERS) ||
						    tables_of_row(g->s, row).lacking),
	};

	a->stage = stage;
	a->due |= steps_of_link(stage, &facts);
}

bool row_has_routing_in_pod(const struct alloc_row *row)
{
	return can_follow(row) && (config_has_routing(row->config) || row->config->rules.n > 0);
}

static void report_update(struct goal *g, const struct alloc_row *row)
{
	cleanup_strlist struct strlist names = {};
	cleanup_free char *list = NULL;

	/* A value with if_present is netclaim's own default, or is only being restored. The user has not changed it. */
	LIST_FOR_EACH (const struct sysctl_setting, setting, &row->change->sysctls)
		if (g->now.step == STEP_APPLY && !(setting->value && setting->if_present.v))
			strlist_add_once(&names, setting->leaf);
	if (g->now.step != STEP_APPLY)
		strlist_add_all(&names, &row->change->paths);
	strlist_remove(&names, CHANGE_NODE);
	strlist_remove(&names, CHANGE_CLUSTER);
	strlist_remove(&names, CHANGE_LEASE);
	strlist_remove(&names, CHANGE_ADVERTISED);
	strlist_remove(&names, CHANGE_IPV6_RESET);
	if (names.n == 0 || !row->logical_pool)
		return;
	list = strlist_join(&names, ", ");
	row_report(g->s, row, EVENT_DEVICE_UPDATED, "device %s of %s has new values for: %s",
		row->device_name,
		pool_title_by_name(&g->s->config.spec.pools, row->logical_pool).s, list);
}

static bool turns_advertisements_off(const struct link_change *change)
{
	LIST_FOR_EACH (const struct sysctl_setting, setting, &change->sysctls)
		if (str_equal(setting->leaf, "accept_ra") && str_equal(setting->value, "0"))
			return true;
	return false;
}

void link_add_change(struct goal *g, struct allocation *a, const char *path)
{
	struct alloc_row row;

	allocation_take(g, a, &row);
	strlist_add_once(&row_change(&row)->paths, path);
	(void)allocation_put(g, a, &row);
}

void link_change_done(struct goal *g, struct allocation *a)
{
	const bool had_problem = problem_find(allocation_row(g, a), PROBLEM_OUTDATED);
	struct link_change done, rest = {};
	struct alloc_row row;

	if (!allocation_row(g, a)->change)
		return;
	allocation_take(g, a, &row);
	if (a->stage == LINK_IN_USE)
		report_update(g, &row);
	/* The link has taken advertisements until now, so another update deletes their addresses and routes. */
	if (a->stage == LINK_IN_USE && g->now.step == STEP_APPLY &&
		turns_advertisements_off(row.change)) {
		strlist_add_once(&row.change->paths, CHANGE_ADVERTISED);
		a->claim->chores |= DUE(STEP_UPDATE);
	}
	done = *row.change;
	rest.sysctls = done.sysctls;
	done.sysctls = (struct link_change){}.sysctls;
	*row.change = g->now.step == STEP_APPLY ? done : rest;
	rec_fini(&rec_link_change, g->now.step == STEP_APPLY ? &rest : &done);
	if (row.change->paths.n + row.change->sysctls.n == 0) {
		rec_fini(&rec_link_change, row.change);
		free(take_ptr(row.change));
		if (had_problem) /* the pauses of the failed tries must not delay the comparison below */
			g->retry.attempts = 0;
	}
	(void)allocation_put(g, a, &row);
	if (had_problem) /* compare again, to clear the problem or report the next one */
		a->claim->chores |= DUE(STEP_UPDATE);
}

bool link_was_in_use(const struct allocation *a)
{
	return a->stage == LINK_IN_USE ||
	       (a->stage == LINK_UNSEEN && a->was_there && a->before == STATE_ATTACHED);
}

void link_step_failed(struct goal *g, struct allocation *a, enum problem_kind kind,
	const struct err *err, const char *what, bool is_worth_a_retry)
{
	struct alloc_row row;

	if (a->aim == AIM_ATTACHED && !link_was_in_use(a)) {
		attach_failed(g, a, err, what);
		return;
	}
	allocation_take(g, a, &row);
	set_problem(g, a, &row, kind, err);
	(void)allocation_put(g, a, &row);
	if (is_worth_a_retry)
		a->claim->chores |= DUE(STEP_UPDATE);
}

/* No object of the API has the subnet of all pods. */
void attach_add_cluster(
	const struct statd *s, const struct alloc_row *row, struct device_attach *to)
{
	const struct strlist *configured = &s->config.spec.cluster_subnets;
	const bool lacks_services = services_are_unknown(s);

	strlist_add_all(&to->cluster_subnets, configured);
	strlist_add_all(&to->cluster_subnets, &s->service_subnets.subnets);
	list_service_addresses(s, &to->service_addresses);
	strlist_add_all(&to->node_addresses, &s->config.node_addresses);
	if (s->config.spec.nodes_via_eth0.v)
		to->has_nodes = (struct rec_bool){true, true};
	to->guess_pods = (struct rec_bool){configured->n == 0, configured->n == 0};
	to->lacks_services = (struct rec_bool){lacks_services, lacks_services};
	FOR_EACH_ALLOC_ROW_WITH (other, &s->tables, ALLOC_BY_SANDBOX, row->sandbox_id)
		if (other != row && other->attached_ms.set && config_has_routing(other->config))
			LIST_ADD(&to->others,
				(struct other_link){other->pod_if_name, other->config});
}

void attach_drop_cluster(struct device_attach *request)
{
	strlist_fini(&request->cluster_subnets);
	strlist_fini(&request->service_addresses);
	strlist_fini(&request->node_addresses);
	free(request->others.v);
}
