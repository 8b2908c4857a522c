/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads the allocation of a claim.
 *
 * Requests are matched as the API defines it: only results and configurations of this driver
 * are used, a configuration without requests applies to all, and one for "req" also applies to
 * "req/sub". If several configurations apply to a request they are merged: what the claim sets
 * replaces what the class sets. Two configurations of the class, or of the claim, that contradict
 * each other are an error, so their order means nothing. All of them are checked, including those
 * that apply to no device.
 *
 * Unknown input is refused, because it may change the meaning of the rest: a new field of a
 * result in a later API, or a misspelt parameter.
 */
#include "statd/addresses/claim_routes.h"
#include "statd/addresses/claim_defaults.h"
#include "statd/claims/claim_internal.h"

#include "common/record/json_member.h"

int plan_item_error(const struct plan_item *item, struct err *err)
{
	if (item->is_example)
		return -1;
	if (item->entry)
		return err_locate(err, "entry %.64s/%.64s of the pod's annotation, device %s", item->entry->namespace, item->entry->name, item->result->device);
	return err_locate(err, "request %s, device %s", item->result->request,
		item->result->device);
}

/* --- results ------------------------------------------------------------------------------ */

[[nodiscard]] static int check_list(const json_t *list, size_t max, const char *what, struct err *err)
{
	if (!list || json_is_null(list))
		return 0;
	if (!json_is_array(list))
		return err_set(err, ERR_INVALID, "%s: must be a list", what);
	if (json_array_size(list) > max)
		return err_set(err, ERR_INVALID,
			"%s: has %zu elements, at most %zu are allowed", what,
			json_array_size(list), max);
	return 0;
}

int allocation_check_result(
	const struct plan_rules *rules, const struct claim_result *r, struct err *err)
{
	if (rules->node_name && strcmp(r->pool, rules->node_name) != 0)
		return err_set(err, ERR_INVALID,
			"pool: the device is in pool %s, which is not this node's pool %s",
			r->pool, rules->node_name);
	return 0;
}

[[nodiscard]] static int decode_result(struct plan *plan, const struct plan_rules *rules, const json_t *node,
	size_t index, struct err *err)
{
	cleanup_free char *root = xasprintf("status.allocation.devices.results[%zu]", index);
	struct claim_result *r = &plan->results[plan->n_items];
	struct plan_item *item = &plan->items[plan->n_items];

	if (rec_decode(&rec_claim_result, node, REC_STRICT, root, NULL, r, err) < 0)
		return err_locate(err, "request %.64s, device %.64s", text_at(node, "request"),
			text_at(node, "device"));
	item->result = r;
	plan->n_items++;
	if (allocation_check_result(rules, r, err) < 0)
		return plan_item_error(item, err);
	if (r->admin_access.v) {
		plan_add_monitor(plan, r);
		rec_fini(&rec_claim_result, r);
		*item = (struct plan_item){};
		plan->n_items--;
	}
	return 0;
}

/* A kubelet that knows skipNodeOperations calls neither method if both are skipped, and one that does not know it
 * calls both. If only the unprepare is skipped, and for all devices, nobody would ever give them back. */
[[nodiscard]] static int check_unprepare(const struct plan *plan, struct err *err)
{
	for (size_t i = 0; i < plan->n_items; i++) {
		const struct strlist *skipped = &plan->results[i].skipped;

		if (!strlist_has(skipped, "NodeUnprepareResources") ||
			strlist_has(skipped, "NodePrepareResources") || strlist_has(skipped, "*"))
			return 0;
	}
	if (plan->n_items == 0)
		return 0;
	(void)err_set(err, ERR_INVALID,
		"skipNodeOperations: without NodeUnprepareResources the device would never be given back: remove this field from the ResourceSlice");
	return plan_item_error(&plan->items[0], err);
}

int allocation_read_results(struct plan *plan, const struct plan_rules *rules, struct err *err)
{
	const json_t *results = results_of(plan->claim);
	size_t n = json_array_size(results);

	if (check_list(results, CLAIM_MAX_RESULTS, "status.allocation.devices.results", err) <
		0)
		return -1;
	plan->results = xcalloc(n, sizeof(*plan->results));
	plan->items = xcalloc(n, sizeof(*plan->items));
	JSON_FOR_EACH_AT (i, node, results)
		if (strcmp(text_at(node, "driver"), rules->driver_name) == 0 &&
			decode_result(plan, rules, node, i, err) < 0)
			return -1;
	return check_unprepare(plan, err);
}

/* --- requests named by configurations ----------------------------------------------------- */

/* "req" matches "req" and "req/sub". */
static bool request_matches(const char *name, const char *request)
{
	size_t len = strlen(name);

	return strncmp(name, request, len) == 0 &&
	       (request[len] == '\0' || request[len] == '/');
}

/* NULL: the claim does not list its requests. */
static const json_t *spec_requests(const struct claim *claim)
{
	const json_t *requests = json_at(claim->spec, "devices", "requests");

	return json_array_size(requests) > 0 ? requests : NULL;
}

/* Appends "req", and "req/sub" for each of its alternatives. */
static void list_request(const json_t *request, struct strlist *ret)
{
	const char *name = text_at(request, "name");

	strlist_add(ret, name);
	JSON_FOR_EACH (sub, json_object_get(request, "firstAvailable")) {
		strlist_printf(ret, "%s/%s", name, text_at(sub, "name"));
	}
}

static void list_requests(const struct claim *claim, struct strlist *ret)
{
	const json_t *requests = spec_requests(claim);

	JSON_FOR_EACH (node, requests)
		list_request(node, ret);
	if (requests)
		return;
	JSON_FOR_EACH (node, results_of(claim)) {
		const char *request = text_at(node, "request");
		cleanup_free char *main_request =
			xmemdup0(request, strcspn(request, "/"));

		strlist_add_once(ret, main_request);
		strlist_add_once(ret, request);
	}
}

/* If the claim does not list its requests, the results name only the alternatives that the
 * scheduler chose. Any other subrequest of such a request may exist. */
static bool may_be_alternative(
	const struct claim *claim, const struct strlist *known, const char *name)
{
	size_t len = strcspn(name, "/");

	if (name[len] == '\0' || spec_requests(claim))
		return false;
	for (size_t i = 0; i < known->n; i++)
		if (strncmp(known->v[i], name, len + 1) == 0)
			return true;
	return false;
}

int allocation_check_requests(
	const struct claim *claim, const struct strlist *requests, struct err *err)
{
	cleanup_strlist struct strlist known = {};
	cleanup_free char *names = NULL;

	list_requests(claim, &known);
	names = known.n > 0 ? strlist_join(&known, ", ") : xstrdup("none");
	for (size_t i = 0; i < requests->n; i++)
		if (!strlist_has(&known, requests->v[i]) && !may_be_alternative(claim, &known, requests->v[i]))
			return err_set(err, ERR_INVALID,
				"requests[%zu]: \"%.128s\" is not a request of the claim; its requests are: %s", i,
				requests->v[i], names);
	return 0;
}

/* --- configurations ----------------------------------------------------------------------- */

bool config_applies(const struct claim_config *c, const char *request)
{
	if (!c->opaque->parameters)
		return false;
	if (c->requests.n == 0)
		return true;
	for (size_t i = 0; i < c->requests.n; i++)
		if (request_matches(c->requests.v[i], request))
			return true;
	return false;
}

/* Adds the position of the configuration, and the first device to which it applies, to an
 * error. */
[[nodiscard]] static int at_config(const struct plan *plan, const struct own_config *own, struct err *err)
{
	(void)err_locate(err, "status.allocation.devices.config[%zu]%s", own->index,
		str_equal(own->config.source, "FromClass") ? " (of the DeviceClass)" : "");
	for (size_t i = 0; i < plan->n_items; i++)
		if (config_applies(&own->config, plan->items[i].result->request))
			return plan_item_error(&plan->items[i], err);
	return -1;
}

[[nodiscard]] static int decode_parameters(
	struct plan *plan, const struct plan_rules *rules, struct own_config *own, struct err *err)
{
	const json_t *parameters = own->config.opaque->parameters;
	struct err found;
	const int r = parameters ? parameters_read(parameters, &own->parameters, &found) : 0;

	if (r == 0)
		return 0;
	(void)at_config(plan, own, &found);
	if (r > 0 && rules->warn_unknown) {
		strlist_add(&plan->warnings, found.message);
		return 0;
	}
	*err = found;
	return -1;
}

[[nodiscard]] static int decode_config(struct plan *plan, const struct plan_rules *rules, const json_t *node,
	size_t index, struct own_configs *configs, struct err *err)
{
	cleanup_free char *root = xasprintf("status.allocation.devices.config[%zu]", index);
	struct own_config *own = &configs->v[configs->n];

	own->index = index;
	if (rec_decode(&rec_claim_config, node, REC_LENIENT, root, NULL, &own->config, err) < 0)
		return -1;
	configs->n++;
	if (allocation_check_requests(plan->claim, &own->config.requests, err) < 0)
		return err_wrap(err, "%s", root);
	return decode_parameters(plan, rules, own, err);
}

int allocation_read_configs(struct plan *plan, const struct plan_rules *rules,
	struct own_configs *ret, struct err *err)
{
	const json_t *list = configs_of(plan->claim);

	if (check_list(list, CLAIM_MAX_CONFIGS, "status.allocation.devices.config", err) < 0)
		return -1;
	ret->v = xcalloc(json_array_size(list), sizeof(*ret->v));
	JSON_FOR_EACH_AT (i, node, list) {
		const json_t *opaque = json_object_get(node, "opaque");

		if (strcmp(text_at(opaque, "driver"), rules->driver_name) == 0 &&
			decode_config(plan, rules, node, i, ret, err) < 0)
			return -1;
	}
	return 0;
}

/* --- merging ------------------------------------------------------------------------------ */

static bool is_of_class(const struct own_config *own)
{
	return str_equal(own->config.source, "FromClass");
}

/* Completes an error about a field for which this configuration and an earlier one have different
 * values. */
[[nodiscard]] static int name_both(
	const struct own_configs *configs, const struct own_config *own, const char *request, struct err *err)
{
	const struct own_config *other = configs->v;
	struct err found = *err;

	while (is_of_class(other) != is_of_class(own) || !config_applies(&other->config, request) ||
		rec_check_agree(&rec_device_config, "parameters", &other->parameters, &own->parameters,
			&found) == 0)
		other++;
	return err_set(err, ERR_INVALID,
		"%s in config[%zu] and config[%zu] of %s%s: remove one of them", found.message, other->index,
		own->index, configs->place ? configs->place : "status.allocation.devices",
		is_of_class(own) ? ", both of the DeviceClass" : "");
}

/* Merges what the class says, or what the claim says, into *ret. */
[[nodiscard]] static int merge_source(const struct own_configs *configs, bool of_class, const char *request,
	struct device_config *ret, struct err *err)
{
	struct device_config merged = {};
	int r = 0;

	for (size_t i = 0; r == 0 && i < configs->n; i++) {
		const struct own_config *own = &configs->v[i];

		if (is_of_class(own) != of_class || !config_applies(&own->config, request))
			continue;
		if (rec_check_agree(&rec_device_config, "parameters", &merged, &own->parameters, err) < 0)
			r = name_both(configs, own, request, err);
		else
			rec_merge(&rec_device_config, &merged, &own->parameters);
	}
	if (r == 0)
		rec_merge(&rec_device_config, ret, &merged);
	rec_fini(&rec_device_config, &merged);
	return r;
}

const char *own_configs_pool(const struct own_configs *configs, const char *request)
{
	const char *of_claim = NULL;

	ARRAY_FOR_EACH (const struct own_config, own, configs->v, configs->n) {
		if (!own->parameters.pool || !config_applies(&own->config, request))
			continue;
		if (is_of_class(own))
			return own->parameters.pool;
		of_claim = own->parameters.pool;
	}
	return of_claim;
}

/* Fields of different configurations may exclude each other, or be too many. */
[[nodiscard]] static int check_merged(const struct device_config *config, struct err *err)
{
	struct device_config again = {};
	json_auto_t *tree = rec_encode(&rec_device_config, config);
	const int r = rec_decode(&rec_device_config, tree, REC_STRICT, "parameters", NULL, &again, err);

	rec_fini(&rec_device_config, &again);
	return r < 0 ? -1 : parameters_check(config, err);
}

int own_configs_merge(const struct own_configs *configs, const struct pool *pool, struct plan_item *item, struct err *err)
{
	const char *request = item->result->request;

	if (merge_source(configs, true, request, &item->config, err) < 0 ||
		merge_source(configs, false, request, &item->config, err) < 0)
		return -1;
	if (pool && pool->is_network && item->manager && item->manager->kinds & KIND_VF && !item->config.vlan.set)
		config_learnt(&item->config)->has_vlan_of_network = (struct rec_bool){true, true};
	if (defaults_take(pool, NULL, &item->config, err) < 0 ||
		parameters_add_defaults(&item->config, pool ? pool->parameters : NULL, err) < 0 ||
		parameters_settle(&item->config, err) < 0)
		return -1;
	config_use_default_gateways(&item->config);
	return check_merged(&item->config, err);
}

void own_configs_given(const struct own_configs *configs, const struct pool *pool, const char *request, struct device_config *ret)
{
	struct err seen; /* by own_configs_merge() */

	(void)merge_source(configs, true, request, ret, &seen);
	(void)parameters_add_defaults(ret, pool ? pool->parameters : NULL, &seen);
}

void own_configs_fini(struct own_configs *configs)
{
	for (size_t i = 0; i < configs->n; i++) {
		rec_fini(&rec_claim_config, &configs->v[i].config);
		rec_fini(&rec_device_config, &configs->v[i].parameters);
	}
	free(configs->v);
	*configs = (struct own_configs){};
}
