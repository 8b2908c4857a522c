/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the spec that each node should have, and compares its NodeConfig with that. */
#include "operatord/world/world.h"

#include "common/kube/objects/address_parts.h"
#include "operatord/world/fallback.h"
#include "operatord/world/plan.h"

#define SILENT_MS 60000

/* --- owners ------------------------------------------------------------------------------- */

/* A node that is off loses its NodeConfig, and with that its ranges and its report of addresses in use. */
static void set_owner(struct row *row, struct config *c)
{
	row->owner =
		c && row->is_off && (c->spec.n_supplies > 0 || !holding_is_empty(&row->holding))
			? NULL
			: c;
	row->variant = row->owner ? node_spec_variant(&row->owner->spec, &row->labels) : NULL;
	if (row->owner && !row->owner->mistake)
		row->owner->mistake = row->variant->mistake;
}

static void find_owners(struct world *w)
{
	const size_t max_nodes = HASH_COUNT(w->rows) + 1,
		     max_configs = HASH_COUNT(w->configs) + 1;
	cleanup_free struct plan_node *nodes = xcalloc(max_nodes, sizeof(*nodes));
	cleanup_free struct row **rows = xcalloc(max_nodes, sizeof(struct row *));
	cleanup_free struct plan_config *configs = xcalloc(max_configs, sizeof(*configs));
	cleanup_free struct config **owners = xcalloc(max_configs, sizeof(struct config *));
	size_t n_nodes = 0, n_configs = 0;

	for (struct row *row = w->rows; row; row = row->hh.next) {
		set_owner(row, NULL);
		if (row->is_node) {
			rows[n_nodes] = row;
			nodes[n_nodes++].labels = &row->labels;
		}
	}
	FOR_EACH_CLUSTER_CONFIG(c, w)
	{
		c->mistake = NULL;
		owners[n_configs] = c;
		configs[n_configs++] = (struct plan_config){.created = c->created,
			.name = c->name,
			.selector = c->invalid ? NULL : &c->selector};
	}
	plan_owners(nodes, n_nodes, configs, n_configs);
	for (size_t i = 0; i < n_nodes; i++)
		if (nodes[i].owner != PLAN_NONE)
			set_owner(rows[i], owners[nodes[i].owner]);
	for (size_t i = 0; i < n_configs; i++)
		owners[i]->contested =
			configs[i].contested == PLAN_NONE ? NULL : rows[configs[i].contested];
}

static void share_fixed_addresses(struct world *w)
{
	cleanup_ip_set struct ip_set fixed = {};

	for (const struct config *c = w->configs; c; c = c->hh.next)
		ip_set_add(&fixed, &c->spec.fixed);
	for (struct config *c = w->configs; c; c = c->hh.next)
		node_spec_set_fixed(&c->spec, &fixed);
	for (struct row *row = w->rows; row; row = row->hh.next)
		row->compared = 0;
}

/* Whether the node's addresses may be freed without its report. That needs the taint out-of-service, or the annotation
 * LEDGER_RELEASE if no report is expected from the node. */
static bool is_declared_off(const struct world *w, const struct row *row)
{
	return row->is_out_of_service ||
	       (str_equal(w->ledger.released, row->name) &&
		       (!row->is_node || !row->exists || row->report == REPORT_NONE ||
			       row_has_unconfirmed_withdrawal(row)));
}

/* --- NodeConfigs -------------------------------------------------------------------------- */

/* Moves a node between its ClusterConfig and the fallback of that. */
static void choose_spec(struct world *w, struct row *row)
{
	struct config *c = row_cluster_config(row), *owner;
	const struct variant *wanted;
	bool has_it;

	row->is_set_back &= c && c->fallback;
	if (!c || !c->fallback)
		return;
	wanted = node_spec_variant(&c->spec, &row->labels);
	has_it = row->compared == wanted->hash ? row->has_spec || row_is_current(row)
					       : row_has_variant(row, wanted);
	owner = fallback_takes(c, row, wanted, has_it) ? c->fallback : c;
	if (owner == row->owner)
		return;
	set_owner(row, owner);
	w->divided.is_current = false;
}

static void update_owners(struct world *w)
{
	if (w->replan || w->has_new_specs || w->services.is_outdated)
		w->divided.is_current = false;
	if (w->has_new_specs)
		share_fixed_addresses(w);
	if (w->replan || w->has_new_specs)
		find_owners(w);
	w->replan = w->has_new_specs = false;
}

/* A configuration whose selector became invalid keeps the nodes that have its spec. */
static bool is_kept(const struct world *w, const struct row *row)
{
	for (struct config *c = w->configs; row->is_node && !row->is_off && c; c = c->hh.next)
		if (c->invalid &&
			row_has_variant(row, node_spec_variant(&c->spec, &row->labels)))
			return true;
	return false;
}

json_t *row_new_address_pools(const struct row *row)
{
	json_auto_t *present = NULL, *wanted = NULL;

	if (!row->address_pools || row->is_foreign)
		return NULL;
	present = json_loads(row->address_pools, 0, NULL);
	wanted = variant_render(row->variant, &row->holding.part);
	return address_pools_with_parts(present, json_object_get(wanted, "addressPools"));
}

static void compare_spec(struct row *row)
{
	json_auto_t *pools = NULL;

	ip_set_share_if_equal(&row->ranges, &row->holding.part);
	row->compared = row->variant->hash;
	row->wanted = variant_hash(row->variant, &row->holding.part);
	row->has_spec =
		(row->exists && row->spec == row->wanted) || row_has_variant(row, row->variant);
	pools = row->has_spec ? NULL : row_new_address_pools(row);
	row->new_pools = json_hash(pools);
}

bool world_awaits_endpoints(const struct world *w)
{
	return w->hosts.is_wanted && !w->synced[SOURCE_API_SERVER];
}

static bool has_nodes_with_services(const struct row *row)
{
	return row->owner && row->owner->spec.is_also_for_rdma;
}

static bool has_nodes_alone(const struct row *row)
{
	return row->owner && row->owner->spec.nodes_via_eth0 && !has_nodes_with_services(row);
}

const char *row_wanted_services(const struct world *w, const struct row *row)
{
	return has_nodes_with_services(row) ? w->hosts.with_services : w->services.annotation;
}

const char *row_wanted_nodes(const struct world *w, const struct row *row)
{
	return has_nodes_alone(row) ? w->hosts.alone : NULL;
}

/* Returns as world_plan() does. */
static uint64_t annotate_hosts(struct world *w, uint64_t now)
{
	const char *problem = w->hosts.problem;
	cleanup_ip_set struct ip_set of_nodes = {};
	uint64_t next;

	w->hosts.is_wanted = false;
	for (const struct config *c = w->configs; c; c = c->hh.next)
		w->hosts.is_wanted |= c->spec.nodes_via_eth0;
	if (!w->hosts.is_wanted || world_awaits_endpoints(w))
		return UINT64_MAX;
	FOR_EACH_NODE (row, w)
		ip_set_append_all(&of_nodes, &row->node_addresses);
	ip_set_sort(&of_nodes);
	next = cluster_hosts_update(&w->hosts, &of_nodes, HASH_COUNT(w->rows), now);
	cluster_hosts_annotate(&w->hosts, &w->services.passed);
	w->n_changes += problem != w->hosts.problem;
	return next;
}

/* Returns as world_plan() does. */
static uint64_t compare_services(struct world *w, uint64_t now)
{
	const struct ip_set *all = services_addresses(&w->services);
	cleanup_ip_set struct ip_set of_nodes = {};
	uint64_t next;

	for (const struct row *row = w->rows; row && all->n > 0; row = row->hh.next) {
		cleanup_ip_set struct ip_set own = ip_set_common(&row->node_addresses, all);

		ip_set_append_all(&of_nodes, &own);
	}
	ip_set_sort(&of_nodes);
	services_annotate(&w->services, &of_nodes);
	next = annotate_hosts(w, now);
	for (struct row *row = w->rows; row; row = row->hh.next) {
		row->lacks_services =
			row->services != (has_nodes_with_services(row)
							 ? w->hosts.with_services_hash
							 : w->services.annotation_hash);
		row->lacks_nodes = row->nodes != (has_nodes_alone(row) ? w->hosts.alone_hash
								       : services_hash(NULL));
	}
	return next;
}

uint64_t world_plan(struct world *w)
{
	const uint64_t now = now_ms();
	uint64_t next;

	world_drop_unused(w);
	for (struct row *row = w->rows; row; row = row->hh.next) {
		const bool is_silent =
			row->status.is_stale && row->unanswered_ms + SILENT_MS <= now;

		w->replan |= row->is_off != is_declared_off(w, row);
		row->is_off = is_declared_off(w, row);
		if (row->is_off || row->is_silent != is_silent)
			world_touch(w, row);
		row->is_silent = is_silent;
	}
	update_owners(w); /* which finds the mistakes */
	fallbacks_update(w);
	update_owners(w);
	FOR_EACH_NODE (row, w)
		choose_spec(w, row);
	next = compare_services(w, now);
	for (struct row *row = w->rows; row; row = row->hh.next) {
		const bool was_kept = row->is_kept,
			   must_compare = row->variant && row->compared != row->variant->hash;

		row->is_kept = !row->owner && is_kept(w, row);
		if (must_compare)
			compare_spec(row);
		if (must_compare || row->is_kept != was_kept)
			world_touch(w, row);
		if (row->status.is_stale && !row->is_silent)
			next = MIN(next, row->unanswered_ms + SILENT_MS);
	}
	return next;
}
