/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * ResourceClaims (resource.k8s.io/v1), as far as a driver reads and writes them, and the plan
 * for preparing one, which is complete before a device is touched. Everything here is a pure
 * function of records.
 */

#include "common/kube/objects/multus_selection.h"
#include "common/wire/api_front.h"
#include "statd/claims/parameters.h"
#include "statd/config/config.h"
#include "statd/tables/schema.h"

/* --- the object --------------------------------------------------------------------------- */

struct claim_metadata {
	char *name, *namespace, *uid;
	char *resource_version; /* NULL: not from an API server */
	char *created;          /* the same */
	struct rec_int generation;
	json_t *annotations;
};

/* Decoded while a plan is made, and only for results of this driver. */
struct claim_result {
	char *request, *driver, *pool, *device, *share_id;
	struct strmap consumed_capacity;
	struct rec_bool admin_access;
	struct strlist skipped; /* what the kubelet does not call the driver for */
	/* allowed, but not used by a driver */
	json_t *consumed_counters, *tolerations, *binding_conditions, *binding_failure_conditions;
};
struct claim_opaque {
	char *driver;
	json_t *parameters;
};
struct claim_config {
	char *source;            /* FromClass or FromClaim */
	struct strlist requests; /* empty: all */
	struct claim_opaque *opaque;
};
struct claim_allocation_devices {
	json_t *results, *config; /* unchanged, including the entries of other drivers */
};
struct claim_allocation {
	struct claim_allocation_devices *devices;
};
struct claim_consumer {
	char *api_group, *resource, *name, *uid;
};
/* An entry of status.devices: AllocatedDeviceStatus. */
struct claim_device_status {
	const char *driver, *pool, *device, *share_id;
	json_t *conditions, *data, *network_data;
};
struct claim_status {
	struct claim_allocation *allocation;
	struct REC_LIST(struct claim_consumer) reserved_for;
	struct REC_LIST(struct claim_device_status) devices;
};
struct claim {
	char *api_version; /* NULL: the object was an item of a list */
	struct claim_metadata *metadata;
	json_t *spec; /* unchanged; NULL: none */
	struct claim_status *status;
};
extern const struct rec_desc rec_claim;
extern const struct rec_desc rec_claim_device_status;

/* The content of status.devices[].data, called SerializedDevice in the Cilium Network
 * Driver. */
struct claim_data {
	const char *manager;
	struct packed *dev;
	struct device_config *config;
	struct strmap consumed_capacity;
	char *logical_pool;
	struct multus_device *multus; /* NULL: netclaim attaches it */
};
extern const struct rec_desc rec_claim_data;

/* The limit of Kubernetes for status.devices[].data, in bytes. */
#define CLAIM_DATA_MAX 10240

/* Decodes the object's tree. Parts that only a plan needs are not checked yet. */
[[nodiscard]] int claim_decode(const json_t *tree, struct claim *ret, struct err *err);

/* --- preparing ---------------------------------------------------------------------------- */

/* One result of this driver, and what to do for it. */
struct plan_item {
	const struct claim_result *result; /* borrowed from the plan */
	struct device_config config;
	char *own_parameters; /* of struct alloc_row */
	/* Copy of the row of a device that is already prepared; NULL: set it up. */
	struct alloc_row *reuse;
	/* Copy of the row that an unfinished preparation left; it is replaced. */
	struct alloc_row *unfinished;
	bool in_status;          /* status.devices contains it */
	bool is_example; /* as in struct plan_rules */
	bool has_derived_mac; /* interface.hardwareAddr is the result of stableMAC */
	bool mac_may_change;  /* that is only its pool's default, and nothing depends on the address */
	const struct manager_type *manager;
	struct multus_device *multus; /* of a device that is to be set up; NULL: netclaim attaches it */
	char *logical_pool;           /* likewise; "": none */
	const struct selection *entry; /* of the plan's annotation, or NULL */
	char *entry_if_name;
	struct strlist outranked; /* see struct learnt */
	/* set while the plan is carried out */
	struct device *prepared; /* for a device that is to be set up: from the inventory */
};

struct plan {
	const struct claim *claim;
	const char *pod_uid, *pod_name; /* borrowed from the claim */
	struct claim_result *results; /* those of this driver, in the order of the allocation */
	struct plan_item *items;      /* one for each result */
	size_t n_items;
	struct monitor_row *monitors; /* results with adminAccess, which are not among the others */
	size_t n_monitors;
	/* Keys of allocations that the claim holds, but its allocation does not name any more.
	 * Free them before setting anything up, also if the claim is refused: otherwise two
	 * claims that swapped devices would wait for each other for ever. */
	struct strlist stale;
	struct strlist warnings; /* problems that were tolerated, one sentence each */
	struct selections annotation; /* empty unless a device has multusDefinitions */
	bool lacks_cluster_id, lacks_pod; /* that is why it could not be made */
};

/* The settings for making plans. */
struct plan_rules {
	const char *driver_name;
	const struct pool_list *pools; /* NULL: none */
	const struct address_pool_list *address_pools; /* NULL: none */
	const json_t *pod; /* NULL: it was not read */
	const struct filtered_offers *filtered; /* NULL: none */
	const char *node_name; /* also the name of the DRA pool; examine(): or NULL, any */
	/* Warn about an unknown parameter and ignore it, instead of refusing the claim. */
	bool warn_unknown;
	const char *cluster_id; /* for interface.stableMAC; NULL: it is not known yet */
	bool is_command;        /* the claim is of netclaim-run */
	bool is_last_of_command;
	/* Plans only the parameters, as if the claim had no rows. Such a plan is for comparisons. */
	bool is_anew;
	bool is_example; /* the claim is made up, so errors do not name its request and device */
};

/* Checks the claim and determines what to do. It must have the requested UID, be allocated, and
 * be reserved for one pod. It may be reserved for more if it is prepared for one of them already, or has only adminAccess.
 * Each result of this driver must be for this node and have no unknown
 * fields. The parameters, devices and shares must be valid, unless they are already prepared,
 * and no other claim may hold the devices. Changes nothing. On failure err names request,
 * device and field, and *ret contains only what it lacks, and stale if the claim's results could be read. The
 * plan borrows from claim. */
[[nodiscard]] int plan_make(const struct tables *tables, const struct plan_rules *rules,
	const struct claim *claim, const char *uid, struct plan *ret, struct err *err);
void plan_fini(struct plan *plan);

/* The name of the device in the pod: podIfName, or its own; NULL: none. */
const char *plan_if_name(const struct device_config *config, const struct device *device);
/* The same of a row; NULL also if Multus attaches the device: then a CNI plugin names it. */
const char *row_if_name(const struct alloc_row *row);
/* The MAC and IP addresses of its interface as the claim's files have them: in the pod, or as far as they are known before.
 * The caller frees it. */
char *row_network(const struct alloc_row *row);

/* Fills ret, which must be zeroed, with the row for one item that is to be set up, without a state. */
void plan_row(const struct plan *plan, const struct plan_item *item, struct alloc_row *ret);
/* The rows of all items, in their order, after they were inserted into the table. The caller
 * frees the list; the rows are borrowed. */
const struct alloc_row **plan_rows(const struct plan *plan, const struct tables *tables);
/* Fills the answer for the kubelet and the workload from the rows, and from the plan's monitors. */
void plan_result(const struct plan *plan, const struct tables *tables,
	struct claim_prepare_result *ret);

/* The same from the rows of a claim that is prepared, in their order and without monitors. */
void rows_result(const struct tables *tables, const char *claim_uid, struct claim_prepare_result *ret);

/* Fails if the claim's status has no room for what it is to save of the row. */
[[nodiscard]] int claim_data_check(const struct alloc_row *row, struct err *err);
/* Returns the entries of status.devices for these rows as an array that the caller owns. */
[[nodiscard]] int claim_status_entries(const struct alloc_row *const *rows, size_t n, const char *driver_name,
	int64_t now_ms, json_t **ret, struct err *err);

/* Appends the entries of the devices that the claim only sees, from their rows. An entry for a device
 * that the claim also holds is there already. */
void monitor_status_entries(const struct tables *tables, const char *claim_uid, const char *driver_name,
	json_t *to);

/* --- restoring ---------------------------------------------------------------------------- */

/* Creates the rows for the devices of this node that the claim's status lists as prepared, and passes each
 * to add(), which takes ownership. If the claim is not reserved for exactly one pod, the rows
 * have no pod, but all candidates. Passes each error to fail() and continues with the next
 * device. Returns whether the claim is reserved and has results of this driver, but no entry in
 * its status: it may have been left half prepared. */
bool claim_restore(const struct claim *claim, const char *driver_name,
	const struct node_config *config, void (*add)(void *ctx, struct alloc_row *row),
	void (*fail)(void *ctx, const struct err *err), void *ctx);
