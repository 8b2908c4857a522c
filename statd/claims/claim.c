/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A claim: decodes the object, writes and restores its status, and creates the results of a
 * plan.
 *
 * Entries of other drivers, and parts that only a plan needs, are stored unchecked: restoring a
 * claim's devices must not fail because of a field that a plan would refuse.
 */
#include "statd/claims/claim.h"

#include <assert.h>
#include <string.h>

#include "common/record/check.h"
#include "statd/claims/claim_access.h"
#include "statd/claims/claim_bond.h"
#include "statd/claims/claim_internal.h"
#include "statd/claims/failure.h"
#include "statd/slices/publish.h"

/* --- the object --------------------------------------------------------------------------- */

#define MAX_CONSUMERS 256 /* ResourceClaimReservedForMaxSize */
#define MAX_NAME      253

static RECORD(rec_metadata, struct claim_metadata, "metadata", NULL, "ObjectMeta",
	REC_STR(struct claim_metadata, name, "name", REC_REQUIRED, MAX_NAME,
		check_dns_subdomain, "name of the claim"),
	REC_STR(struct claim_metadata, namespace, "namespace", REC_REQUIRED, MAX_NAME,
		check_dns_label, "namespace of the claim"),
	REC_STR(struct claim_metadata, uid, "uid", REC_REQUIRED, MAX_NAME, check_uid,
		"UID of the claim"),
	REC_STR(struct claim_metadata, resource_version, "resourceVersion", REC_OPTIONAL,
		MAX_NAME, NULL, "version of the object that was read"),
	REC_STR(struct claim_metadata, created, "creationTimestamp", REC_OPTIONAL, 0, NULL, "when the claim was created"),
	REC_INT(struct claim_metadata, generation, "generation", REC_OPTIONAL, 0, INT64_MAX,
		"generation of the claim's spec"),
	REC_OBJECT(struct claim_metadata, annotations, "annotations", REC_OPTIONAL,
		"annotations of the claim"));

static const struct rec_field result_fields[] = {
	REC_STR(struct claim_result, request, "request", REC_REQUIRED, MAX_NAME,
		check_request_ref, "request, with its subrequest"),
	REC_STR(struct claim_result, driver, "driver", REC_REQUIRED, MAX_NAME, NULL,
		"driver of the device"),
	REC_STR(struct claim_result, pool, "pool", REC_REQUIRED, MAX_NAME, NULL, "DRA pool"),
	REC_STR(struct claim_result, device, "device", REC_REQUIRED, MAX_NAME, check_dns_label,
		"name in the pool"),
	REC_STR(struct claim_result, share_id, "shareID", REC_OPTIONAL, MAX_NAME, check_uid,
		"ID of the share, for a shared device"),
	REC_STRMAP(struct claim_result, consumed_capacity, "consumedCapacity", REC_NUMERIC,
		CLAIM_MAX_RESULTS, NULL, "for a shared device"),
	REC_BOOL(struct claim_result, admin_access, "adminAccess", REC_OPTIONAL,
		"access to a device that another claim may hold"),
	REC_STRLIST(struct claim_result, skipped, "skipNodeOperations", REC_OPTIONAL, CLAIM_MAX_RESULTS,
		NULL, "calls of the driver that the kubelet leaves out"),
	REC_TREE(struct claim_result, consumed_counters, "consumedCounters", REC_OPTIONAL,
		"for the scheduler"),
	REC_TREE(struct claim_result, tolerations, "tolerations", REC_OPTIONAL,
		"for the scheduler"),
	REC_TREE(struct claim_result, binding_conditions, "bindingConditions", REC_OPTIONAL,
		"for the scheduler"),
	REC_TREE(struct claim_result, binding_failure_conditions, "bindingFailureConditions",
		REC_OPTIONAL, "for the scheduler"),
};
/* With this name an unknown field gives the message "... is not a field of ...". */
REC_DESC(rec_claim_result, struct claim_result, "a result as this driver understands it",
	result_fields, NULL, "DeviceRequestAllocationResult");

static RECORD(rec_opaque, struct claim_opaque, "opaque", NULL, "OpaqueDeviceConfiguration",
	REC_STR(struct claim_opaque, driver, "driver", REC_REQUIRED, MAX_NAME, NULL,
		"driver for which it is"),
	REC_TREE(struct claim_opaque, parameters, "parameters", REC_OPTIONAL,
		"in the form of the driver"));

RECORD(rec_claim_config, struct claim_config, "config", NULL, "DeviceAllocationConfiguration",
	REC_STR(struct claim_config, source, "source", REC_OPTIONAL, MAX_NAME, NULL,
		"FromClass or FromClaim"),
	REC_STRLIST(struct claim_config, requests, "requests", REC_OPTIONAL, CLAIM_MAX_RESULTS, NULL,
		"names of requests; empty: all"),
	REC_SUB(struct claim_config, opaque, "opaque", REC_OPTIONAL, struct claim_opaque,
		&rec_opaque, "parameters for a driver"));

static RECORD(rec_allocation_devices, struct claim_allocation_devices, "devices", NULL,
	"DeviceAllocationResult",
	REC_TREE(struct claim_allocation_devices, results, "results", REC_OPTIONAL,
		"one for each device"),
	REC_TREE(struct claim_allocation_devices, config, "config", REC_OPTIONAL,
		"of the device classes, then of the claim"));

static RECORD(rec_allocation, struct claim_allocation, "allocation", NULL, "AllocationResult",
	REC_SUB(struct claim_allocation, devices, "devices", REC_OPTIONAL,
		struct claim_allocation_devices, &rec_allocation_devices, "what was allocated"));

static RECORD(rec_consumer, struct claim_consumer, "consumer", NULL,
	"ResourceClaimConsumerReference",
	REC_STR(struct claim_consumer, api_group, "apiGroup", REC_OPTIONAL, MAX_NAME, NULL,
		"empty for pods"),
	REC_STR(struct claim_consumer, resource, "resource", REC_OPTIONAL, MAX_NAME, NULL,
		"pods"),
	REC_STR(struct claim_consumer, name, "name", REC_REQUIRED, MAX_NAME, NULL,
		"name of the pod"),
	REC_STR(struct claim_consumer, uid, "uid", REC_REQUIRED, MAX_NAME, check_uid,
		"UID of the pod"));

RECORD(rec_claim_device_status, struct claim_device_status, "device status", NULL,
	"AllocatedDeviceStatus",
	REC_STR(struct claim_device_status, driver, "driver", REC_REQUIRED, MAX_NAME, NULL,
		"driver of the entry"),
	REC_STR(struct claim_device_status, pool, "pool", REC_REQUIRED, MAX_NAME, NULL,
		"DRA pool"),
	REC_STR(struct claim_device_status, device, "device", REC_REQUIRED, MAX_NAME, NULL,
		"name in the pool"),
	REC_STR(struct claim_device_status, share_id, "shareID", REC_OPTIONAL, MAX_NAME, NULL,
		"ID of the share, for a shared device"),
	REC_TREE(struct claim_device_status, conditions, "conditions", REC_OPTIONAL,
		"Ready and others"),
	REC_TREE(struct claim_device_status, data, "data", REC_OPTIONAL, "in the form of the driver"),
	REC_TREE(struct claim_device_status, network_data, "networkData", REC_OPTIONAL,
		"interface in the pod"));

static RECORD(rec_claim_status, struct claim_status, "status", NULL, "ResourceClaimStatus",
	REC_SUB(struct claim_status, allocation, "allocation", REC_OPTIONAL,
		struct claim_allocation, &rec_allocation, "the scheduler's decision"),
	REC_RECS(struct claim_status, reserved_for, "reservedFor", REC_OPTIONAL, MAX_CONSUMERS,
		struct claim_consumer, &rec_consumer, "pods that use it"),
	REC_RECS(struct claim_status, devices, "devices", REC_OPTIONAL, 0,
		struct claim_device_status, &rec_claim_device_status, "prepared devices"));

RECORD(rec_claim, struct claim, "ResourceClaim", NULL, CLAIM_API_VERSION,
	REC_STR(struct claim, api_version, "apiVersion", REC_OPTIONAL, MAX_NAME, NULL,
		CLAIM_API_VERSION),
	REC_SUB(struct claim, metadata, "metadata", REC_REQUIRED, struct claim_metadata,
		&rec_metadata, "identifies the claim"),
	REC_TREE(struct claim, spec, "spec", REC_OPTIONAL, "the user's requests"),
	REC_SUB(struct claim, status, "status", REC_OPTIONAL, struct claim_status,
		&rec_claim_status, "allocation, reservation and prepared devices"));

int claim_decode(const json_t *tree, struct claim *ret, struct err *err)
{
	return rec_decode(&rec_claim, tree, REC_LENIENT, "", NULL, ret, err);
}

/* --- accessors ---------------------------------------------------------------------------- */

const char *plan_if_name(const struct device_config *config, const struct device *device)
{
	if (config && config->pod_if_name)
		return config->pod_if_name;
	return device ? device->if_name : NULL;
}

const char *row_if_name(const struct alloc_row *row)
{
	return row->multus ? NULL : plan_if_name(row->config, row->prepared);
}

/* --- results of a plan -------------------------------------------------------------------- */

const char *claim_pod_claim_name(const struct claim *claim)
{
	const char *name = text_at(claim->metadata->annotations, CLAIM_POD_CLAIM_NAME);

	return *name ? name : NULL;
}

static struct rec_bool is_of_limit(const struct claim *claim)
{
	const bool is_extended = *text_at(claim->metadata->annotations, CLAIM_EXTENDED);

	return (struct rec_bool){is_extended, is_extended};
}

static const struct alloc_row *row_of(
	const struct tables *tables, const char *claim_uid, const struct claim_result *result)
{
	FOR_EACH_ALLOC_ROW_WITH (row, tables, ALLOC_BY_CLAIM, claim_uid)
		if (is_row_of(row, result))
			return row;
	return NULL;
}

void add_condition(json_t *to, int64_t generation, const char *type, bool is_true, const char *reason,
	const char *message, int64_t since_ms)
{
	char time[RFC3339_SIZE];

	(void)json_array_append_new(to,
		json_pack("{ss ss ss ss sI ss}", "type", type, "status", is_true ? "True" : "False", "reason",
			reason, "message", message, "observedGeneration", (json_int_t)generation,
			"lastTransitionTime", rfc3339_format(since_ms, false, time)));
}

/* since: unset: now. */
static void add_row_condition(json_t *to, const struct alloc_row *row, const char *type, bool is_true,
	const char *reason, const char *message, const struct rec_int *since, int64_t now)
{
	add_condition(to, row->generation.v, type, is_true, reason, message, since->set ? since->v : now);
}

/* NULL: it is no member of a bond. */
static char *describe_member(const struct device_config *config)
{
	char name[BOND_NAME_SIZE];

	if (!config_is_member(config))
		return NULL;
	return xasprintf("The pod has the device as member %s of bond %s", config_member_name(config, name), config->pod_if_name);
}

/* Whether the row is the first member of this member's bond. It has the interface that all of them show. */
static bool has_bond_of(const struct alloc_row *row, const struct alloc_row *member)
{
	return config_is_first_member(row->config) && bond_is_same(row->config, member->config);
}

/* The reason of a true condition Ready. */
static const char *ready_reason(const struct alloc_row *row, const struct problem *failure)
{
	return problem_find(row, PROBLEM_IMPAIRED)   ? "Impaired"
	       : problem_find(row, PROBLEM_CONFLICT) ? "AddressConflict"
	       : problem_find(row, PROBLEM_NOT_RENEWED) || problem_find(row, PROBLEM_NO_LEASE) ? "LeaseLost"
	       : failure                             ? failure_reason(failure)
	       : problem_find(row, PROBLEM_FILTER)   ? "FilterOutdated"
	       : problem_find(row, PROBLEM_OUTDATED) ? "DeviceOutdated"
						     : "Ready";
}

/* Only a device with an interface has NetworkReady, which describes that interface in the pod.
 * working_member: the member of the row's bond that has had its carrier longest; NULL: there is none. */
static json_t *conditions_of(const struct alloc_row *row, bool has_interface, const struct alloc_row *working_member, int64_t now)
{
	const int64_t returned_ms = MAX((working_member ? working_member : row)->carrier_ms.v, row->recovered_ms.v);
	const struct rec_int working_ms = {MAX(row->attached_ms.v, returned_ms), true};
	cleanup_free char *of_member = describe_member(row->config);
	cleanup_free char *failures = problems_describe(row, PROBLEM_LOST, PROBLEM_NOT_RESTORED);
	cleanup_free char *notes = problems_describe(row, PROBLEM_IMPAIRED, PROBLEM_INCOMPLETE);
	const struct problem *lost = problem_find(row, PROBLEM_LOST);
	const struct problem *restart = problem_find(row, PROBLEM_RESTART_NEEDED);
	const struct problem *failure = row_failure(row, working_member != NULL);
	json_t *list = json_array();

	if (lost)
		add_row_condition(list, row, "Ready", false, "DeviceLost", failures, &lost->since_ms, now);
	else if (row->state.set && row->state.v == STATE_HELD)
		add_row_condition(list, row, "Ready", false, "NotPrepared",
			failures ? failures : "The device is held, and not set up again yet", &row->state_ms, now);
	else if (restart)
		add_row_condition(list, row, "Ready", false, "RestartNeeded", restart->message, &restart->since_ms, now);
	else
		add_row_condition(list, row, "Ready", true, ready_reason(row, failure),
			notes         ? notes
			: row->multus ? "Device is ready, and attached by Multus"
				      : "Device is ready",
			&row->ready_ms, now);
	if (!has_interface)
		return list;
	if (lost)
		add_row_condition(list, row, "NetworkReady", false, "DeviceLost", failures, &lost->since_ms, now);
	else if (failure && failure_is_outage(row, failure))
		add_row_condition(list, row, "NetworkReady", false, failure_reason(failure), failure->message, &failure->since_ms, now);
	else if (row->attached_ms.set)
		add_row_condition(list, row, "NetworkReady", true, "Attached", of_member ? of_member : "The pod has the interface",
			&working_ms, now);
	else if (row->has_left.v)
		add_row_condition(list, row, "NetworkReady", false, "NotAttached",
			failures ? failures : "The pod's sandbox has ended", &row->left_ms, now);
	else
		add_row_condition(list, row, "NetworkReady", false, "NotAttached",
			failures ? failures : "The pod's sandbox has not been made yet", &row->ready_ms, now);
	return list;
}

/* The condition is never true: the watch may be off, and cannot see every fault. */
static void add_failure_condition(json_t *to, const struct alloc_row *row, bool is_carried, int64_t now)
{
	const struct problem *failure = row_failure(row, is_carried);

	if (failure)
		add_row_condition(to, row, "NetworkHealthy", false, failure_reason(failure), failure->message, &failure->since_ms, now);
}

/* if_name: that which the pod has, or will have. A device on vfio-pci has no interface to read the addresses from, so it has
 * those of its parameters. The API refuses an address that is listed twice, and a link can have the same one for several peers. */
static json_t *network_data(const struct alloc_row *row, const char *if_name)
{
	cleanup_strlist struct strlist all = {};
	const char *mac = row->mac;
	json_t *ips;

	for (size_t i = 0; i < row->addresses.n; i++)
		strlist_add_once(&all, row->addresses.v[i]);
	if (config_driver(row->config) && config_interface(row->config)->addresses.n > 0) {
		FOR_EACH_ADDRESS (own, row->config)
			strlist_add_once(&all, own->address->text);
		mac = config_mac(row->config);
	}
	if (!if_name && all.n == 0)
		return NULL;
	ips = all.n > 0 ? json_array() : NULL;
	for (size_t i = 0; i < all.n; i++)
		(void)json_array_append_new(ips, json_string(all.v[i]));
	return json_pack("{ss* ss* so*}", "interfaceName", if_name, "hardwareAddress", mac, "ips", ips);
}

/* Adds the kinds of the problems that the message of the condition Ready describes. The rest of data is needed to free the
 * device, so the list is left out if both do not fit. */
static void add_problem_kinds(json_t *data, const struct alloc_row *row)
{
	json_t *kinds = json_array();

	for (enum problem_kind kind = PROBLEM_IMPAIRED; kind <= PROBLEM_INCOMPLETE; kind++)
		if (problem_find(row, kind) && !(kind == PROBLEM_INCOMPLETE && row->is_note_harmless.v))
			(void)json_array_append_new(kinds, json_string(problem_names[kind]));
	(void)json_object_set_new(data, "Problems", kinds);
	if (json_dumpb(data, NULL, 0, JSON_COMPACT) > CLAIM_DATA_MAX)
		(void)json_object_del(data, "Problems");
}

/* shown: the row that has its interface. */
[[nodiscard]] static int add_entry(const struct alloc_row *row, const struct alloc_row *shown, const struct alloc_row *working_member,
	const char *driver_name, int64_t now, json_t *list, struct err *err)
{
	const char *planned = row_if_name(shown);
	const char *if_name = shown->attached_ms.set && shown->pod_if_name ? shown->pod_if_name : planned;
	struct claim_device_status d = {
		.driver = driver_name,
		.pool = row->dra_pool,
		.device = row->device_name,
		.share_id = row->share_id && *row->share_id ? row->share_id : NULL,
	};

	if (claim_data_encode(row, &d.data, err) < 0)
		return -1;
	add_problem_kinds(d.data, row);
	d.conditions = conditions_of(row, if_name != NULL, working_member, now);
	add_failure_condition(d.conditions, row, working_member != NULL, now);
	d.network_data = network_data(shown, if_name);
	(void)json_array_append_new(list, rec_encode(&rec_claim_device_status, &d));
	json_decref(d.data);
	json_decref(d.conditions);
	json_decref(d.network_data);
	return 0;
}

int claim_status_entries(const struct alloc_row *const *rows, size_t n, const char *driver_name,
	int64_t now, json_t **ret, struct err *err)
{
	json_auto_t *list = json_array();

	for (size_t i = 0; i < n; i++) {
		const struct alloc_row *shown = rows[i], *working_member = NULL;

		for (size_t k = 0; k < n; k++) {
			if (has_bond_of(rows[k], rows[i]))
				shown = rows[k];
			if (row_carries_bond_of(rows[k], rows[i]) &&
				(!working_member || rows[k]->carrier_ms.v < working_member->carrier_ms.v))
				working_member = rows[k];
		}
		if (add_entry(rows[i], shown, working_member, driver_name, now, list, err) < 0)
			return -1;
	}
	*ret = take_ptr(list);
	return 0;
}

void plan_row(const struct plan *plan, const struct plan_item *item, struct alloc_row *ret)
{
	const struct claim_metadata *meta = plan->claim->metadata;
	const struct claim_result *r = item->result;

	*ret = (struct alloc_row){
		.device_name = xstrdup(r->device),
		.manager = xstrdup(item->manager->name),
		.prepared_device = packed_copy(item->prepared->state),
		.logical_pool = xstrdup_opt(item->logical_pool),
		.pod_uid = xstrdup(plan->pod_uid),
		.pod_name = xstrdup(plan->pod_name),
		.claim_uid = xstrdup(meta->uid),
		.config = xcalloc(1, sizeof(struct device_config)),
		.share_id = xstrdup_opt(r->share_id),
		.claim_namespace = xstrdup(meta->namespace),
		.claim_name = xstrdup(meta->name),
		.request = xstrdup(r->request),
		.own_parameters = xstrdup_opt(item->own_parameters),
		.dra_pool = xstrdup(r->pool),
		.prepared = xcalloc(1, sizeof(struct device)),
		.multus = multus_copy(item->multus),
		.generation = {meta->generation.v, meta->generation.v != 0},
	};
	ret->pod_claim_name = xstrdup_opt(claim_pod_claim_name(plan->claim));
	ret->is_of_limit = is_of_limit(plan->claim);
	rec_copy(&rec_device_config, ret->config, &item->config);
	rec_copy(&rec_device, ret->prepared, item->prepared);
	for (size_t i = 0; i < r->consumed_capacity.n; i++)
		strmap_put(&ret->consumed_capacity, r->consumed_capacity.v[i].key,
			r->consumed_capacity.v[i].value);
}

const struct alloc_row **plan_rows(const struct plan *plan, const struct tables *tables)
{
	const struct alloc_row **rows = xcalloc(plan->n_items, sizeof(*rows));

	for (size_t i = 0; i < plan->n_items; i++) {
		rows[i] = row_of(
			tables, plan->claim->metadata->uid, plan->items[i].result);
		assert(rows[i]); /* only the claim's own goal deletes its rows */
	}
	return rows;
}

/* What the pod has, or will have as far as it is known: then the files of the claim need no change when it is attached. */
static void network_of(const struct alloc_row *row, struct prepared_device *ret)
{
	if (row->attached_ms.set) {
		ret->mac = xstrdup_opt(row->mac);
		strlist_add_all(&ret->addresses, &row->addresses);
		return;
	}
	if (!config_is_member(row->config))
		ret->mac = xstrdup_opt(config_mac(row->config) ? config_mac(row->config) : row->prepared->mac);
	FOR_EACH_ADDRESS (option, row->config)
		strlist_add(&ret->addresses, option->address->text);
}

char *row_network(const struct alloc_row *row)
{
	struct prepared_device device = {};
	struct buf text = BUF_INIT;

	network_of(row, &device);
	buf_puts(&text, device.mac ? device.mac : "-");
	for (size_t i = 0; i < device.addresses.n; i++)
		buf_printf(&text, " %s", device.addresses.v[i]);
	free(device.mac);
	strlist_fini(&device.addresses);
	return buf_take(&text);
}

static struct packed *attributes_of(const struct tables *tables, const struct alloc_row *row)
{
	const struct device_row *offered = device_row_get(tables, row->device_name);
	struct packed *attributes = publish_metadata(row->prepared, row->logical_pool, row->manager, row->multus,
		offered ? offered->own_attributes : NULL);
	char name[BOND_NAME_SIZE];
	json_t *tree;

	if (!config_is_member(row->config))
		return attributes;
	tree = packed_open(attributes);
	free(attributes);
	(void)json_object_set_new(tree, ATTRIBUTE_BOND_MEMBER, json_pack("{ss}", "string", config_member_name(row->config, name)));
	return packed_take(tree);
}

/* request and pool: as the allocation names them. */
static struct prepared_device prepared_device(
	const struct tables *tables, const struct alloc_row *row, const char *request, const char *pool)
{
	const struct alloc_row *shown = bond_first_row(tables, row);
	const bool is_there = shown->attached_ms.set && shown->pod_if_name;
	const bool awaits_attach = !shown->attached_ms.set && !row->multus &&
				   device_needs_attach(manager_type_parse(row->manager), row->prepared);
	struct prepared_device device = {
		.request = xstrdup(request),
		.pool = xstrdup(pool),
		.device = xstrdup(row->device_name),
		.share_id = xstrdup_opt(row->share_id),
		.if_name = xstrdup_opt(is_there ? shown->pod_if_name : row_if_name(shown)),
		.attributes = attributes_of(tables, row),
		.multus = multus_copy(row->multus),
		.awaits_attach = {awaits_attach, awaits_attach},
		.access = row_access(row),
	};

	network_of(shown, &device);
	return device;
}

static struct prepared_device monitored_device(const struct monitor_row *row)
{
	return (struct prepared_device){
		.request = xstrdup(row->request),
		.pool = xstrdup(row->dra_pool),
		.device = xstrdup(row->device_name),
		.share_id = xstrdup_opt(row->share_id),
		.attributes = packed_copy(row->attributes),
		.monitor = {true, true},
	};
}

void plan_result(const struct plan *plan, const struct tables *tables,
	struct claim_prepare_result *ret)
{
	cleanup_free const struct alloc_row **rows = plan_rows(plan, tables);

	*ret = (struct claim_prepare_result){
		.pod_claim_name = xstrdup_opt(claim_pod_claim_name(plan->claim))};
	ret->devices.v = xcalloc(plan->n_items + plan->n_monitors, sizeof(*ret->devices.v));
	for (size_t i = 0; i < plan->n_items; i++)
		ret->devices.v[ret->devices.n++] = prepared_device(tables, rows[i],
			plan->items[i].result->request, plan->items[i].result->pool);
	for (size_t i = 0; i < plan->n_monitors; i++)
		ret->devices.v[ret->devices.n++] = monitored_device(&plan->monitors[i]);
}

void rows_result(const struct tables *tables, const char *claim_uid, struct claim_prepare_result *ret)
{
	*ret = (struct claim_prepare_result){};
	FOR_EACH_ALLOC_ROW_WITH (row, tables, ALLOC_BY_CLAIM, claim_uid) {
		if (row_is_unfinished(row) || !row->request || !row->dra_pool)
			continue;
		if (!ret->pod_claim_name)
			ret->pod_claim_name = xstrdup_opt(row->pod_claim_name);
		LIST_ADD(&ret->devices,
			prepared_device(tables, row, row->request, row->dra_pool));
	}
}

/* --- restoring ---------------------------------------------------------------------------- */

static const char *request_of(const struct claim *claim, const struct claim_device_status *d)
{
	JSON_FOR_EACH (result, results_of(claim))
		if (is_result_of(result, d))
			return json_string_value(json_object_get(result, "request"));
	return NULL;
}

/* Checks the limits of a row: a larger record could not be read back, and a manager would
 * refuse all of its allocations because of one. */
[[nodiscard]] static int check_restored(const struct claim_device_status *d, const struct claim_data *data,
	const char *request, const struct node_config *config, struct err *err)
{
	const struct manager_type *manager = manager_type_parse(data->manager);

	if (check_dns_label(d->device, err) < 0)
		return err_wrap(err, "device");
	if (d->share_id && *d->share_id && check_uid(d->share_id, err) < 0)
		return err_wrap(err, "shareID");
	if (data->logical_pool && *data->logical_pool &&
		check_pool_name(data->logical_pool, err) < 0)
		return err_wrap(err, "data.LogicalPool");
	if (request && check_request_ref(request, err) < 0)
		return err_wrap(err, "request");
	if (!manager || !config_section(config, manager))
		return err_set(err, ERR_INVALID,
			"unknown device manager type %s: it is not enabled in the configuration",
			data->manager);
	return 0;
}

[[nodiscard]] static int restore_device(const struct claim *claim, const struct claim_device_status *d,
	const struct node_config *config, struct alloc_row *ret, struct err *err)
{
	struct claim_data data = {};

	if (!d->data)
		return err_set(
			err, ERR_INVALID, "failed to deserialize device: it has no data");
	if (rec_decode(&rec_claim_data, d->data, REC_LENIENT, "data", NULL, &data, err) < 0)
		return err_wrap(err, "failed to deserialize device");
	if (check_restored(d, &data, request_of(claim, d), config, err) < 0) {
		rec_fini(&rec_claim_data, &data);
		return -1;
	}
	*ret = (struct alloc_row){
		.device_name = xstrdup(d->device),
		.manager = xstrdup(manager_type_parse(data.manager)->name),
		.prepared_device = take_ptr(data.dev),
		.logical_pool = take_ptr(data.logical_pool),
		.multus = take_ptr(data.multus),
		.pod_uid = xstrdup(claim->status->reserved_for.n == 1
					   ? claim->status->reserved_for.v[0].uid
					   : ""),
		.claim_uid = xstrdup(claim->metadata->uid),
		.config = take_ptr(data.config),
		.share_id = d->share_id && *d->share_id ? xstrdup(d->share_id) : NULL,
		.consumed_capacity = data.consumed_capacity,
		.claim_namespace = xstrdup(claim->metadata->namespace),
		.claim_name = xstrdup(claim->metadata->name),
		.request = xstrdup_opt(request_of(claim, d)),
		.dra_pool = xstrdup(d->pool),
		.pod_claim_name = xstrdup_opt(claim_pod_claim_name(claim)),
		.is_of_limit = is_of_limit(claim),
		.generation = {claim->metadata->generation.v,
			claim->metadata->generation.v != 0},
	};
	if (*ret->pod_uid)
		ret->pod_name = xstrdup(claim->status->reserved_for.v[0].name);
	for (size_t i = 0; !*ret->pod_uid && i < claim->status->reserved_for.n; i++)
		strlist_add(&ret->pods, claim->status->reserved_for.v[i].uid);
	data.consumed_capacity = (struct strmap){};
	if (!ret->config)
		ret->config = xcalloc(1, sizeof(*ret->config));
	if (ret->config->learnt)
		ret->leased = xstrdup_opt(rec_ip_text(ret->config->learnt->lease));
	rec_fini(&rec_claim_data, &data);
	return 0;
}

static bool has_result(const struct claim *claim, const char *driver_name, const char *node_name)
{
	JSON_FOR_EACH (result, results_of(claim))
		if (strcmp(text_at(result, "driver"), driver_name) == 0 &&
			strcmp(text_at(result, "pool"), node_name) == 0)
			return !claim_only_monitors(claim, driver_name);
	return false;
}

bool claim_restore(const struct claim *claim, const char *driver_name,
	const struct node_config *config, void (*add)(void *ctx, struct alloc_row *row),
	void (*fail)(void *ctx, const struct err *err), void *ctx)
{
	bool any = false;

	if (!claim->status)
		return false;
	LIST_FOR_EACH (const struct claim_device_status, d, &claim->status->devices) {
		struct alloc_row row = {};
		struct err err;

		if (strcmp(d->driver, driver_name) != 0 || strcmp(d->pool, config->node_name) != 0 ||
			claim_monitors(claim, d))
			continue;
		any = true;
		if (restore_device(claim, d, config, &row, &err) < 0) {
			(void)err_wrap(&err, "claim %s/%s: device %s from pool %s",
				claim->metadata->namespace, claim->metadata->name, d->device,
				d->pool);
			fail(ctx, &err);
			continue;
		}
		add(ctx, &row);
	}
	return !any && claim->status->reserved_for.n > 0 && has_result(claim, driver_name, config->node_name);
}
