/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes the plan for preparing a claim.
 *
 * Every check is done here, before a manager is called: an invalid field in the last request
 * must not cause the devices of the first to be set up and freed again. Devices that are
 * already prepared are not checked again; their rows have the parameters of that time.
 *
 * A plan refers to devices, shares and rows by name, never by position in a table, so changes
 * to other claims do not affect it. The caller must ensure that no two plans for the same
 * device are carried out at the same time.
 */
#include <string.h>

#include "common/record/check.h"
#include "statd/addresses/claim_routes.h"
#include "statd/plan/claim_annotation.h"
#include "statd/claims/claim_bond.h"
#include "statd/plan/claim_capacity.h"
#include "statd/plan/claim_fit.h"
#include "statd/plan/claim_final.h"
#include "statd/plan/claim_identity.h"
#include "statd/claims/claim_internal.h"
#include "statd/plan/claim_limits.h"
#include "statd/plan/claim_mac.h"
#include "statd/plan/claim_names.h"
#include "statd/slices/filtered_offers.h"
#include "statd/tables/overlap.h"

struct making {
	const struct tables *tables;
	const struct plan_rules *rules;
	const struct claim *claim;
	struct plan *plan;
	struct own_configs configs;
};

/* --- the claim ---------------------------------------------------------------------------- */

[[nodiscard]] static int check_identity(const struct claim *claim, const char *uid, struct err *err)
{
	const struct claim_metadata *m = claim->metadata;

	if (strcmp(m->uid, uid) != 0)
		return err_set(err, ERR_CONFLICT,
			"claim %s/%s was replaced: its UID is %s, but %s was requested",
			m->namespace, m->name, m->uid, uid);
	if (claim->api_version && strcmp(claim->api_version, CLAIM_API_VERSION) != 0)
		return err_set(err, ERR_INVALID,
			"apiVersion: is %.64s; only " CLAIM_API_VERSION " is supported",
			claim->api_version);
	if (!allocation_of(claim))
		return err_set(err, ERR_INVALID, "claim %s/%s is not allocated", m->namespace,
			m->name);
	return 0;
}

[[nodiscard]] static int check_consumer(const struct claim_consumer *c, size_t at, struct err *err)
{
	if (c->api_group && *c->api_group)
		return err_set(err, ERR_INVALID,
			"status.reservedFor[%zu].apiGroup: is %.64s; devices are prepared for pods only, whose apiGroup is empty",
			at, c->api_group);
	if (c->resource && strcmp(c->resource, "pods") != 0)
		return err_set(err, ERR_INVALID,
			"status.reservedFor[%zu].resource: is %.64s; devices are prepared for pods only",
			at, c->resource);
	return 0;
}

/* The index of the consumer that has the claim's devices already; the number of consumers if there is none. A claim's status
 * does not say which pod that is, but the scheduler appends to the list, so the first one came first. */
static size_t find_user(const struct making *m)
{
	const struct claim_status *status = m->claim->status;
	const struct alloc_row *row =
		alloc_row_of(table_index_first(m->tables->allocations, ALLOC_BY_CLAIM, m->claim->metadata->uid));
	size_t at = 0;

	while (at < status->reserved_for.n &&
		!(row && (str_equal(row->pod_uid, status->reserved_for.v[at].uid) ||
				 (!*row->pod_uid && strlist_has(&row->pods, status->reserved_for.v[at].uid)))))
		at++;
	return at;
}

/* A second pod that waits for the claim must not keep the first one from being prepared again. */
[[nodiscard]] static int choose_pod(const struct making *m, struct err *err)
{
	const struct claim_status *status = m->claim->status;
	const size_t n = status->reserved_for.n;
	size_t at = 0;

	if (n == 0)
		return err_set(err, ERR_INVALID,
			"unexpected input: status.reservedFor: the claim is reserved for 0 consumers, must be for exactly one pod");
	if (n > 1 && !claim_only_monitors(m->claim, m->rules->driver_name))
		at = find_user(m);
	if (at == n)
		return err_set(err, ERR_INVALID,
			"unexpected input: status.reservedFor: the claim is reserved for %zu consumers, must be for exactly one pod: use resourceClaimTemplateName instead of resourceClaimName to give each pod its own claim",
			n);
	m->plan->pod_uid = status->reserved_for.v[at].uid;
	m->plan->pod_name = status->reserved_for.v[at].name;
	return check_consumer(&status->reserved_for.v[at], at, err);
}

/* The name becomes part of a path in the container. */
[[nodiscard]] static int check_pod_claim_name(const struct claim *claim, struct err *err)
{
	const char *name = text_at(claim->metadata->annotations, CLAIM_POD_CLAIM_NAME);

	if (*name && check_dns_label(name, err) < 0)
		return err_wrap(err, "metadata.annotations: " CLAIM_POD_CLAIM_NAME);
	return 0;
}

/* --- devices that are already prepared ---------------------------------------------------- */

static struct plan_item *item_of_row(const struct plan *plan, const struct alloc_row *row)
{
	for (size_t i = 0; i < plan->n_items; i++)
		if (is_row_of(row, plan->items[i].result))
			return &plan->items[i];
	return NULL;
}

/* An unfinished device that did not return from a namespace is detached and freed before it is set up again: a new row
 * would not say where it is. */
static void take_row(struct plan *plan, const struct alloc_row *row)
{
	struct plan_item *item = item_of_row(plan, row);
	cleanup_buf struct buf key = BUF_INIT;
	struct alloc_row *copy;

	if (!item || (row_is_unfinished(row) && row->sandbox_id && *row->sandbox_id)) {
		schema_alloc_key(row->logical_pool, row->device_name, row->share_id, &key);
		strlist_add(&plan->stale, key.data);
		return;
	}
	if (item->reuse || item->unfinished)
		return;
	copy = xcalloc(1, sizeof(*copy));
	rec_copy(&rec_alloc_row, copy, row);
	if (row_is_unfinished(row)) {
		item->unfinished = copy;
	} else {
		item->reuse = copy;
		item->manager = manager_type_parse(row->manager);
	}
}

static bool in_status(
	const struct claim *claim, const char *driver_name, const struct claim_result *result)
{
	LIST_FOR_EACH (const struct claim_device_status, d, &claim->status->devices)
		if (strcmp(d->driver, driver_name) == 0 && strcmp(d->pool, result->pool) == 0 &&
			strcmp(d->device, result->device) == 0 &&
			same_share(d->share_id, result->share_id))
			return true;
	return false;
}

static bool is_all_prepared(const struct plan *plan)
{
	for (size_t i = 0; i < plan->n_items; i++)
		if (!plan->items[i].reuse)
			return false;
	return true;
}

/* --- devices ------------------------------------------------------------------------------ */

/* Refuses a dedicated device, or a share, that another claim holds. */
[[nodiscard]] static int check_not_taken(
	const struct making *m, const struct claim_result *result, struct err *err)
{
	FOR_EACH_ALLOC_ROW_WITH (a, m->tables, ALLOC_BY_DEVICE, result->device) {
		bool a_shared = a->share_id && *a->share_id,
		     r_shared = result->share_id != NULL;

		if (strcmp(a->claim_uid, m->claim->metadata->uid) == 0)
			continue;
		if (a_shared && r_shared && !same_share(a->share_id, result->share_id))
			continue;
		if (row_is_unfinished(a))
			return err_set(err, ERR_BUSY,
				"device %s is being prepared for claim %s, or released by it",
				result->device, a->claim_uid);
		if (strcmp(a->pod_uid, m->plan->pod_uid) == 0)
			return err_set(err, ERR_CONFLICT,
				"device %s is already allocated for pod %s by another claim (%s)",
				result->device, m->plan->pod_name, a->claim_uid);
		return err_set(err, ERR_BUSY, /* the scheduler knows that it is free, so it soon will be */
			"device %s is still held by claim %s of pod %s", result->device,
			a->claim_uid, a->pod_uid);
	}
	return 0;
}

[[nodiscard]] static int refuse_overlap(const struct claim_result *r, const char *other, const char *holder,
	enum err_kind kind, struct err *err)
{
	return err_set(err, kind,
		"device %s cannot be used beside %s, which %s has: one is a part of the other",
		r->device, other, holder);
}

/* Refuses a device while parts of it are allocated, or that of which it is a part. */
[[nodiscard]] static int check_no_overlap(
	const struct making *m, size_t at, const struct device *device, struct err *err)
{
	const struct claim_result *result = m->plan->items[at].result;
	const struct alloc_row *row = overlap_find(m->tables, device);
	const char *child = overlap_find_child(m->tables, device);

	if (child)
		return err_set(err, ERR_CONFLICT, "device %s stays on the host, for its child %s", device->name, child);
	if (row) /* waiting for a device of the same pod would be in vain */
		return refuse_overlap(result, row->device_name, row->claim_uid,
			!row_is_unfinished(row) && strcmp(row->pod_uid, m->plan->pod_uid) == 0 ? ERR_CONFLICT : ERR_BUSY,
			err);
	for (size_t i = 0; i < at; i++) {
		const char *name = m->plan->items[i].result->device;
		const struct device_row *other = device_row_get(m->tables, name);

		if (other && devices_overlap(device, other->device))
			return refuse_overlap(result, name, "this claim", ERR_INVALID, err);
	}
	return 0;
}

[[nodiscard]] static int check_share(
	const struct claim_result *r, const struct device *device, struct err *err)
{
	bool shareable = device->allow_multiple.v;

	if (shareable && !r->share_id)
		return err_set(err, ERR_INVALID,
			"unexpected input: allocation for device %s has no share ID",
			r->device);
	if (!shareable && r->share_id)
		return err_set(err, ERR_INVALID,
			"unexpected input: device %s does not allow multiple allocations",
			r->device);
	if (!shareable && r->consumed_capacity.n)
		return err_set(err, ERR_INVALID,
			"unexpected input: device %s is allocated as a whole, not with %s \"%s\" of it",
			r->device, r->consumed_capacity.v[0].value,
			r->consumed_capacity.v[0].key);
	return 0;
}

/* Refuses a device or share that occurs twice, because it has only one row. */
[[nodiscard]] static int check_named_once(const struct plan *plan, size_t at, struct err *err)
{
	const struct claim_result *r = plan->items[at].result;

	for (size_t i = 0; i < at; i++) {
		const struct claim_result *earlier = plan->items[i].result;

		if (strcmp(earlier->device, r->device) == 0 &&
			same_share(earlier->share_id, r->share_id))
			return err_set(err, ERR_INVALID,
				"unexpected input: device %s is allocated twice in the claim, for requests %s and %s",
				r->device, earlier->request, r->request);
	}
	return 0;
}

/* --- names in the pod --------------------------------------------------------------------- */

static const struct device_config *item_config(const struct plan_item *item)
{
	return item->reuse ? item->reuse->config : &item->config;
}

/* The name that the device will have in the pod. NULL: it has none, or its name is known only
 * after the setup, as for a share, or it is for an interface that the pod has anyway. */
static const char *item_if_name(const struct tables *tables, const struct plan_item *item)
{
	const struct device_row *row;

	if (item->manager && !item->manager->moves_link && !config_queue(item_config(item))->netkit.v)
		return NULL;
	if (item->reuse)
		return row_if_name(item->reuse);
	if (item->multus)
		return NULL;
	if (item->config.pod_if_name)
		return item->config.pod_if_name;
	row = device_row_get(tables, item->result->device);
	return row && !row->device->allow_multiple.v && !config_driver(&item->config) ? row->device->if_name : NULL;
}

/* For an item that has the name of another device. Returns 0 unless both are queues with rxQueue.netkit, and 1 if they share the
 * netkit device, which the kernel allows for queues of one adapter. */
[[nodiscard]] static int check_shared_netkit(
	const struct plan_item *item, const struct device_config *other, const char *other_device, struct err *err)
{
	if (!config_queue(&item->config)->netkit.v || !config_queue(other)->netkit.v)
		return 0;
	if (str_equal(item->result->device, other_device))
		return 1;
	return err_field(err,
		"parameters.podIfName: the pod's netkit device \"%s\" is for queues of %s, and cannot lease one of %s, too: set another podIfName for each adapter",
		item->config.pod_if_name, other_device, item->result->device);
}

/* Compares an item that is to be set up with the other items of the claim. Later items that are
 * set up too compare themselves. */
[[nodiscard]] static int check_name_in_claim(
	const struct making *m, size_t at, const char *name, struct err *err)
{
	const struct plan *plan = m->plan;

	for (size_t i = 0; i < plan->n_items; i++) {
		const struct plan_item *other = &plan->items[i];
		int shared;

		if (i == at || (i > at && !other->reuse) ||
			!str_equal(item_if_name(m->tables, other), name) ||
			bond_is_same(&plan->items[at].config, item_config(other)))
			continue;
		shared = check_shared_netkit(&plan->items[at], item_config(other), other->result->device, err);
		if (shared < 0)
			return -1;
		if (shared)
			continue;
		return err_field(err,
			"parameters.podIfName: two devices of the claim have the name \"%s\" in the pod, %s and %s: rename one of them",
			name, other->result->device, plan->items[at].result->device);
	}
	return 0;
}

[[nodiscard]] static int check_name_in_pod(const struct making *m, size_t at, const char *name, struct err *err)
{
	FOR_EACH_ALLOC_ROW_WITH (row, m->tables, ALLOC_BY_POD, m->plan->pod_uid) {
		int shared;

		if (strcmp(row->claim_uid, m->claim->metadata->uid) == 0 ||
			!str_equal(row_if_name(row), name) || row_can_renumber(row))
			continue;
		shared = check_shared_netkit(&m->plan->items[at], row->config, row->device_name, err);
		if (shared < 0)
			return -1;
		if (!shared)
			return err_set(err, ERR_CONFLICT,
				"parameters.podIfName: \"%s\" is already the name of device %s in the same pod (claim %s): rename one of them",
				name, row->device_name, row->claim_uid);
	}
	return 0;
}

[[nodiscard]] static int check_name(const struct making *m, size_t at, struct err *err)
{
	const char *name = item_if_name(m->tables, &m->plan->items[at]);

	if (!name)
		return 0;
	if (check_name_in_claim(m, at, name, err) < 0)
		return -1;
	return check_name_in_pod(m, at, name, err);
}

/* --- other devices of the pod ------------------------------------------------------------- */

/* Compares its parameters with those of other devices, as check_name() does with names. */
[[nodiscard]] static int check_beside(const struct making *m, size_t at, struct err *err)
{
	const struct plan *plan = m->plan;
	const struct device_config *config = &plan->items[at].config;

	for (size_t i = 0; i < plan->n_items; i++) {
		const struct plan_item *other = &plan->items[i];
		const struct device_config *of_other = item_config(other);

		if (i == at || (i > at && !other->reuse) || !of_other)
			continue;
		if (bond_is_same(config, of_other)
				? !other->reuse && bond_check_pair(config, of_other, other->result->device, err) < 0
				: parameters_check_pair(config, of_other, other->result->device, err) < 0)
			return -1;
	}
	FOR_EACH_ALLOC_ROW_WITH (row, m->tables, ALLOC_BY_POD, plan->pod_uid)
		if (strcmp(row->claim_uid, m->claim->metadata->uid) != 0 && row->config &&
			parameters_check_pair(config, row->config, row->device_name, err) < 0)
			return -1;
	return 0;
}

/* --- the plan ---------------------------------------------------------------------------- */

[[nodiscard]] static int refuse_missing(const struct plan_item *item, struct err *err)
{
	return err_set(err, ERR_NOT_FOUND, "device not found: %s is not in the inventory of this node", item->result->device);
}

/* The pool in which the device is published: an allocation keeps it in its pool, whatever the filters say now. */
static const struct pool *find_pool(const struct making *m, const struct plan_item *item, const struct device *device)
{
	const struct alloc_row *other = alloc_row_of(table_index_first(m->tables->allocations, ALLOC_BY_DEVICE, device->name));
	const struct pool *pool =
		other ? pool_find(m->rules->pools, other->logical_pool) : NULL;

	return pool ? pool : pool_resolve(m->rules->pools, item->manager, device, NULL);
}

/* For a shared VF, sets *pool to the network that the class names, or else the claim. An existing allocation keeps its network. */
[[nodiscard]] static int choose_in_vf_pool(const struct making *m, const struct plan_item *item, const struct pool **pool, struct err *err)
{
	const char *name = own_configs_pool(&m->configs, item->result->request);
	const struct pool *named = pool_find(m->rules->pools, name);

	if (m->rules->is_example || table_index_first(m->tables->allocations, ALLOC_BY_DEVICE, item->result->device))
		return 0;
	if (pools_have_same_devices(named, *pool)) {
		*pool = named;
		return 0;
	}
	if (!name)
		return err_field(err,
			"parameters.pool: is missing, and device %s is in the VF pool %s, which has no settings of its own: use the DeviceClass of a network, such as %s",
			item->result->device, (*pool)->vf_pool, (*pool)->name);
	return err_field(err,
		"parameters.pool: device %s is in the VF pool %s, and on this node no network %s has that vfPool. If the configuration has changed, delete the pod to get another device.",
		item->result->device, (*pool)->vf_pool, name);
}

/* A claim that names its pool is checked by plan_fit(), and a command has got its device just now. */
[[nodiscard]] static int check_keeps_filter(const struct making *m, const struct plan_item *item, struct err *err)
{
	const char *earlier = m->rules->filtered && !item->config.pool && !m->rules->is_command
		? filtered_offers_find(m->rules->filtered, item->result->device, item->logical_pool, m->claim->metadata->created)
		: NULL;

	if (!earlier)
		return 0;
	return err_set(err, ERR_INVALID,
		"device %s has left %s, whose packet filter this claim may need: delete the pod, and its claim unless that is from a template",
		item->result->device, pool_title_by_name(m->rules->pools, earlier).s);
}

[[nodiscard]] static int check_final(const struct making *m, const struct pool *pool, const struct plan_item *item, const struct device *device,
	struct err *err)
{
	cleanup_strlist struct strlist own = {};
	struct device_config given = {};
	const struct final_use use = {m->claim->metadata->namespace, &item->config, &given, &own,
		address_pool_is_foreign(m->rules->pools, pool, config_interface(&item->config)->address_pool)};
	int rc;

	if (m->rules->is_command || !item->own_parameters)
		return 0;
	own_configs_list(&m->configs, item->result->request, &own);
	annotation_list(item, &own);
	own_configs_given(&m->configs, pool, item->result->request, &given);
	limits_bind_vlan(device, &given);
	rc = final_check(pool, &use, err);
	rec_fini(&rec_device_config, &given);
	return rc;
}

/* Gives the item its pool and its parameters. */
[[nodiscard]] static int settle_item(const struct making *m, struct plan_item *item, const struct device *device, struct err *err)
{
	const struct pool *pool = m->rules->pools ? find_pool(m, item, device) : NULL;
	const char *namespace = m->claim->metadata->namespace;
	cleanup_free char *subject = xasprintf("device %s", device->name);
	struct candidate candidate = {.device = device, .subject = subject};

	if (!pool && m->rules->pools && pools_restrict_claims(m->rules->pools))
		return err_set(err, ERR_INVALID,
			"device %s is no longer in a %s, so it is unknown which limits and filters apply: delete the pod to get another device",
			device->name, pool_title_by_name(m->rules->pools, "").noun);
	if (pool && pool->vf_pool && choose_in_vf_pool(m, item, &pool, err) < 0)
		return -1;
	item->logical_pool = xstrdup(pool ? pool->name : "");
	if (annotation_apply(item, pool, m->rules->address_pools, err) < 0 ||
		own_configs_merge(&m->configs, pool, item, err) < 0 || check_keeps_filter(m, item, err) < 0)
		return -1;
	plan_number_names(m->tables, m->plan, item);
	limits_bind_vlan(device, &item->config);
	if (plan_check_limits(pool, namespace, &m->configs, item, err) < 0 ||
		plan_fit(pool, item, &candidate, err) != 0 || check_final(m, pool, item, device, err) < 0)
		return -1;
	limits_bind_port(pool, namespace, &candidate, &item->config);
	annotation_keep_routes(item, pool, m->rules->address_pools);
	annotation_warn_of_gateways(item, &m->plan->warnings);
	if (plan_settle_identity(m->plan, m->rules, m->tables, item, err) < 0)
		return -1;
	return plan_check_size(item, device, err);
}

/* Checks a device that is to be set up. */
[[nodiscard]] static int check_fresh(const struct making *m, size_t at, struct err *err)
{
	struct plan_item *item = &m->plan->items[at];
	const struct device_row *row = device_row_get(m->tables, item->result->device);

	if (check_not_taken(m, item->result, err) < 0)
		return -1;
	if (!row)
		return refuse_missing(item, err);
	item->manager = manager_type_parse(row->manager);
	if (m->rules->is_anew)
		return settle_item(m, item, row->device, err);
	if (check_share(item->result, row->device, err) < 0 ||
		check_no_overlap(m, at, row->device, err) < 0 ||
		capacity_check(m->tables, m->plan, at, row->device, err) < 0)
		return -1;
	if (settle_item(m, item, row->device, err) < 0 || check_name(m, at, err) < 0 ||
		plan_check_mac(m->plan, m->rules, m->tables, item, row->device, err) < 0)
		return -1;
	return check_beside(m, at, err);
}

[[nodiscard]] static int check_item(const struct making *m, size_t at, struct err *err)
{
	struct plan_item *item = &m->plan->items[at];

	item->is_example = m->rules->is_example;
	item->in_status = in_status(m->claim, m->rules->driver_name, item->result);
	if (check_named_once(m->plan, at, err) < 0)
		return -1;
	if (!item->reuse)
		return check_fresh(m, at, err);
	if (item->reuse->state.set && item->reuse->state.v == STATE_HELD &&
		!device_row_get(m->tables, item->result->device))
		return refuse_missing(item, err);
	return 0;
}

/* A command has no eth0, so its links get default routes. A link gets none if that could come
 * before one that the configuration gives to another link. Only the last claim can know that. */
static void plan_default_routes(const struct making *m)
{
	const struct plan *plan = m->plan;

	FOR_EACH_ALLOC_ROW_WITH (row, m->tables, ALLOC_BY_POD, plan->pod_uid)
		if (!str_equal(row->claim_uid, plan->claim->metadata->uid) &&
			routes_may_have_default(m->rules->address_pools, row->config))
			return;
	for (size_t i = 0; i < plan->n_items; i++) {
		struct plan_item *item = &plan->items[i];
		bool is_needed = !item->reuse && !config_driver(&item->config) &&
				 (!config_is_member(&item->config) || config_is_first_member(&item->config));

		for (size_t k = 0; k < plan->n_items; k++)
			is_needed &= k == i || !routes_may_have_default(m->rules->address_pools,
						       item_config(&plan->items[k]));
		if (is_needed)
			config_learnt(&item->config)->needs_default = (struct rec_bool){true, true};
	}
}

[[nodiscard]] static int make(struct making *m, struct err *err)
{
	struct plan *plan = m->plan;

	if (allocation_read_results(plan, m->rules, err) < 0)
		return -1;
	FOR_EACH_ALLOC_ROW_WITH (row, m->tables, ALLOC_BY_CLAIM, m->claim->metadata->uid)
		if (!m->rules->is_anew)
			take_row(plan, row);
	plan_drop_changed_bonds(plan);
	if ((!is_all_prepared(plan) || plan_has_new_monitor(plan, m->tables)) &&
		allocation_read_configs(plan, m->rules, &m->configs, err) < 0)
		return -1;
	if (annotation_assign(plan, &m->configs, m->rules->pod, err) < 0 ||
		plan_check_monitor_configs(plan, &m->configs, err) < 0 ||
		plan_find_monitored(plan, m->tables, err) < 0)
		return -1;
	for (size_t i = 0; i < plan->n_items; i++)
		if (check_item(m, i, err) < 0)
			return plan_item_error(&plan->items[i], err);
	if (plan_check_multus(plan, err) < 0 || plan_settle_bonds(plan, m->tables, err) < 0)
		return -1;
	if (m->rules->is_last_of_command)
		plan_default_routes(m);
	return 0;
}

/* Reduces a plan that could not be made to its stale allocations. */
static void keep_stale(struct plan *plan)
{
	const bool lacks_cluster_id = plan->lacks_cluster_id, lacks_pod = plan->lacks_pod;
	struct strlist stale = plan->stale;

	plan->stale = (struct strlist){};
	plan_fini(plan);
	plan->stale = stale;
	plan->lacks_cluster_id = lacks_cluster_id;
	plan->lacks_pod = lacks_pod;
}

int plan_make(const struct tables *tables, const struct plan_rules *rules,
	const struct claim *claim, const char *uid, struct plan *ret, struct err *err)
{
	struct making m = {.tables = tables, .rules = rules, .claim = claim, .plan = ret};
	int outcome;

	*ret = (struct plan){.claim = claim};
	if (check_identity(claim, uid, err) < 0 || choose_pod(&m, err) < 0 ||
		check_pod_claim_name(claim, err) < 0)
		return -1;
	outcome = make(&m, err);
	own_configs_fini(&m.configs);
	if (outcome < 0)
		keep_stale(ret);
	return outcome;
}

void plan_fini(struct plan *plan)
{
	for (size_t i = 0; i < plan->n_items; i++) {
		struct plan_item *item = &plan->items[i];

		rec_fini(&rec_claim_result, &plan->results[i]);
		rec_fini(&rec_device_config, &item->config);
		if (item->reuse)
			rec_fini(&rec_alloc_row, item->reuse);
		free(item->reuse);
		if (item->unfinished)
			rec_fini(&rec_alloc_row, item->unfinished);
		free(item->unfinished);
		if (item->prepared)
			rec_fini(&rec_device, item->prepared);
		free(item->prepared);
		multus_free(item->multus);
		free(item->logical_pool);
		free(item->own_parameters);
		free(item->entry_if_name);
		strlist_fini(&item->outranked);
	}
	selections_fini(&plan->annotation);
	for (size_t i = 0; i < plan->n_monitors; i++)
		rec_fini(&rec_monitor_row, &plan->monitors[i]);
	free(plan->monitors);
	free(plan->results);
	free(plan->items);
	strlist_fini(&plan->stale);
	strlist_fini(&plan->warnings);
	*plan = (struct plan){};
}
