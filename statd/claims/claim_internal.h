/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Shared by claim.c (the object and its status), claim_allocation.c, claim_plan.c and examine.c. */

#include <string.h>

#include "common/record/json_member.h"
#include "statd/claims/claim.h"

#define CLAIM_API_VERSION "resource.k8s.io/v1"

#define CLAIM_MAX_RESULTS 32 /* resource.k8s.io/v1: AllocationResultsMaxSize */
#define CLAIM_MAX_CONFIGS 64 /* DeviceConfigMaxSize of a class and of a claim */

#define CLAIM_PARAMETERS_MAX 10240 /* OpaqueParametersMaxLength */
#define CLAIM_PARAMETERS_TOO_LONG "are longer than 10240 bytes as JSON, the limit of Kubernetes"

/* set by the claim controller on claims that it creates from a template */
#define CLAIM_POD_CLAIM_NAME "resource.kubernetes.io/pod-claim-name"
/* set by the scheduler on the claim that it creates for the extended resources of a pod */
#define CLAIM_EXTENDED "resource.kubernetes.io/extended-resource-claim"

extern const struct rec_desc rec_claim_result, rec_claim_config;

/* Encodes the part of a row that is saved in the claim's status. ERR_INVALID if it is larger
 * than the API allows. */
[[nodiscard]] int claim_data_encode(const struct alloc_row *row, json_t **ret, struct err *err);

/* The pod's name for the claim; NULL if it was not created from a template. */
const char *claim_pod_claim_name(const struct claim *claim);

/* Appends a condition of a status entry that is true or false since then. */
void add_condition(json_t *to, int64_t generation, const char *type, bool is_true, const char *reason,
	const char *message, int64_t since_ms);

static inline bool is_row_of(const struct alloc_row *row, const struct claim_result *result)
{
	return strcmp(row->device_name, result->device) == 0 &&
	       same_share(row->share_id, result->share_id);
}

static inline bool is_result_of(const json_t *result, const struct claim_device_status *d)
{
	return strcmp(text_at(result, "driver"), d->driver) == 0 &&
	       strcmp(text_at(result, "device"), d->device) == 0 &&
	       same_share(text_at(result, "shareID"), d->share_id);
}

/* The line of the innermost node on a path below this one, with which a message begins:
 * ".routes[0].gateway: ...". 0: unknown. */
unsigned line_at_path(const struct doc *doc, const json_t *node, const char *path);

static inline const struct claim_allocation_devices *allocation_of(const struct claim *claim)
{
	const struct claim_status *status = claim->status;

	return status && status->allocation ? status->allocation->devices : NULL;
}

/* The lists of the allocation, with unchecked elements; NULL: none. */
static inline const json_t *results_of(const struct claim *claim)
{
	const struct claim_allocation_devices *devices = allocation_of(claim);

	return devices ? devices->results : NULL;
}

static inline const json_t *configs_of(const struct claim *claim)
{
	const struct claim_allocation_devices *devices = allocation_of(claim);

	return devices ? devices->config : NULL;
}

/* --- claim_allocation.c ------------------------------------------------------------------- */

/* A configuration in the allocation that is for this driver. */
struct own_config {
	struct claim_config config;
	struct device_config parameters;
	size_t index; /* in the allocation's list */
};
struct own_configs {
	struct own_config *v;
	size_t n;
	const char *place; /* what has the list, for messages; NULL: status.allocation.devices */
};

/* Adds request and device to an error about a result. Returns -1. */
[[nodiscard]] int plan_item_error(const struct plan_item *item, struct err *err);

/* Whether it has parameters for this request. */
bool config_applies(const struct claim_config *c, const char *request);
/* Whether the claim has requests of these names. */
[[nodiscard]] int allocation_check_requests(
	const struct claim *claim, const struct strlist *requests, struct err *err);
/* Whether this driver can prepare the result, as far as its own fields say. */
[[nodiscard]] int allocation_check_result(
	const struct plan_rules *rules, const struct claim_result *r, struct err *err);

/* Creates the plan's results, and its items with only the result set. */
[[nodiscard]] int allocation_read_results(struct plan *plan, const struct plan_rules *rules, struct err *err);
/* Call it after allocation_read_results(). ret must be zeroed; always call own_configs_fini()
 * afterwards. */
[[nodiscard]] int allocation_read_configs(struct plan *plan, const struct plan_rules *rules,
	struct own_configs *ret, struct err *err);
/* Merges the parameters that apply to the item into its config, where the pod's annotation may have set some. pool: whose
 * parameters are the defaults, or NULL. */
[[nodiscard]] int own_configs_merge(const struct own_configs *configs, const struct pool *pool, struct plan_item *item, struct err *err);
/* Merges only what the administrator has written, in the class and the pool, into *ret. */
void own_configs_given(const struct own_configs *configs, const struct pool *pool, const char *request, struct device_config *ret);
/* The parameter pool of the request's class, or else that of the claim; NULL if neither has it. */
const char *own_configs_pool(const struct own_configs *configs, const char *request);
void own_configs_fini(struct own_configs *configs);

/* --- claim_limits.c ----------------------------------------------------------------------- */

/* Adds the main paths of what the claim, and not its class, sets for this request. */
void own_configs_list(const struct own_configs *configs, const char *request, struct strlist *to);
/* Holds the merged parameters of the item against the limits of the pool, and sets item->own_parameters. */
[[nodiscard]] int plan_check_limits(const struct pool *pool, const char *namespace, const struct own_configs *configs,
	struct plan_item *item, struct err *err);

/* --- claim_monitor.c ---------------------------------------------------------------------- */

/* Whether the claim has devices of this driver, and all with adminAccess. */
bool claim_only_monitors(const struct claim *claim, const char *driver_name);
/* Whether the entry of the status is of a device that the claim only sees. */
bool claim_monitors(const struct claim *claim, const struct claim_device_status *d);
void plan_add_monitor(struct plan *plan, const struct claim_result *result);
/* Whether the claim sees something that it did not see before. */
bool plan_has_new_monitor(const struct plan *plan, const struct tables *tables);
/* Completes the plan's monitors from the inventory. */
[[nodiscard]] int plan_find_monitored(const struct plan *plan, const struct tables *tables, struct err *err);
/* The monitored request for which these parameters of a claim are, if they are for no device that is held: they would
 * have no effect. NULL: none. */
const char *config_only_monitors(
	const struct claim_config *config, const struct strlist *held, const struct strlist *monitored);
#define ONLY_MONITORS                                                                                      \
	"request %s has adminAccess: it sees its device and changes nothing, so these parameters have no effect: remove them"
[[nodiscard]] int plan_check_monitor_configs(const struct plan *plan, const struct own_configs *configs, struct err *err);

/* --- claim_multus.c ----------------------------------------------------------------------- */

/* Sets item->multus if Multus attaches the devices of the pool. Refuses what only netclaim's
 * attach can do then. */
[[nodiscard]] int plan_find_multus(const struct pool *pool, struct plan_item *item, const struct device *device, struct err *err);
/* Refuses devices that one version of Multus cannot tell apart in a claim. */
[[nodiscard]] int plan_check_multus(const struct plan *plan, struct err *err);
