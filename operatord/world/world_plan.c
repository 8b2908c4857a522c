/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the configuration of each node, and the annotations that its NodeConfig should have. */
#include "operatord/world/world.h"

#include "operatord/world/plan.h"
#include "operatord/world/silent_routers.h"
#include "operatord/world/targets.h"
#include "operatord/world/units.h"

#define SILENT_MS 60000

/* --- owners ------------------------------------------------------------------------------- */

/* A configuration whose selector has become invalid keeps the nodes that have its spec. */
static bool is_kept(const struct world *w, const struct row *row)
{
	for (struct config *c = w->configs; row->exists && !row->is_off && c; c = c->hh.next)
		if (c->invalid &&
			(row->is_foreign ? str_equal(row->text, c->text)
					 : row->source_name == lasting_hash_of_text(c->name)))
			return true;
	return false;
}

/* c is the ClusterConfig that selects the node, or NULL. A node that is off loses its NodeConfig, and with that its ranges and
 * its report of addresses in use. */
static void set_owner(struct world *w, struct row *row, struct config *c)
{
	const bool was_kept = row->is_kept;
	const struct config *before = row->owner;

	row->is_kept = !c && row->is_node && is_kept(w, row);
	if (!c && row->is_node && !row->is_kept &&
		config_has_networks(w->implicit, &row->labels))
		c = w->implicit;
	row->owner = c && row->is_off &&
				     (config_has_supplies(c, &row->labels) ||
					     !holding_is_empty(&row->holding))
			     ? NULL
			     : c;
	row->has_spec &= row->owner != NULL;
	w->divided.is_current &= row->owner == before;
	if (row->owner != before || w->has_new_specs || w->has_new_proofs)
		row->compared = NULL;
	if (row->is_kept != was_kept)
		world_touch(w, row);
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
		if (row->is_node) {
			rows[n_nodes] = row;
			nodes[n_nodes++].labels = &row->labels;
		} else {
			set_owner(w, row, NULL);
		}
	}
	HASH_FOR_EACH (struct config, c, w->configs) {
		owners[n_configs] = c;
		configs[n_configs++] = (struct plan_config){.created = c->created,
			.name = c->name,
			.selector = c->invalid ? NULL : &c->selector};
	}
	plan_owners(nodes, n_nodes, configs, n_configs);
	for (size_t i = 0; i < n_nodes; i++)
		set_owner(w, rows[i],
			nodes[i].owner == PLAN_NONE ? NULL : owners[nodes[i].owner]);
	for (size_t i = 0; i < n_configs; i++)
		owners[i]->contested =
			configs[i].contested == PLAN_NONE ? NULL : rows[configs[i].contested];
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

static void update_targets(struct world *w)
{
	bool is_new;

	units_update(w);
	is_new = w->replan || w->has_new_specs || w->has_new_proofs;
	if (w->replan || w->has_new_specs || w->services.is_outdated)
		w->divided.is_current = false;
	if (is_new)
		find_owners(w);
	targets_update(w, is_new);
	classes_update(w);
	w->replan = w->has_new_specs = w->has_new_proofs = false;
}

/* --- annotations -------------------------------------------------------------------------- */

bool world_awaits_endpoints(const struct world *w)
{
	return w->hosts.is_wanted && !w->synced[SOURCE_API_SERVER];
}

static const struct piece *base_of(const struct row *row)
{
	return row->owner ? row->variant->slots[0].piece : NULL;
}

static bool has_nodes_with_services(const struct row *row)
{
	return base_of(row) && base_of(row)->is_also_for_rdma;
}

static bool has_nodes_alone(const struct row *row)
{
	return base_of(row) && base_of(row)->nodes_via_eth0 && !has_nodes_with_services(row);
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
	FOR_EACH_NODE (row, w)
		w->hosts.is_wanted |= base_of(row) && base_of(row)->nodes_via_eth0;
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
	update_targets(w);
	silent_routers_plan(w);
	next = compare_services(w, now);
	FOR_EACH_NODE (row, w)
		if (row->status.is_stale && !row->is_silent)
			next = MIN(next, row->unanswered_ms + SILENT_MS);
	return next;
}
