/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A claim that is allocated has its parameters in the allocation, with those of its classes. Any other claim has them in
 * its spec, and so has a template; those of the classes are added for each request.
 */
#include "statd/plan/examine.h"

#include <string.h>

#include "common/record/json_member.h"
#include "statd/addresses/claim_routes.h"
#include "statd/claims/claim_bond.h"
#include "statd/claims/claim_internal.h"
#include "statd/plan/claim_final.h"
#include "statd/plan/claim_limits.h"

struct examining {
	const struct doc *doc;
	const char *name; /* of the object */
	struct examine_context context;
	const struct plan_rules *rules;
	struct claim claim; /* borrowed parts of the object, for the names of its requests */
	struct own_configs configs;
	const char *place; /* the list of them, for messages */
	char **paths;  /* of each of them in the document */
	bool is_wrong; /* one of them has a mistake: whether they fit together is not known */
	struct examined *ret;
	struct strlist *found; /* the mistakes of the document, or the warnings */
	size_t n_mistakes; /* of the document before */
	struct strlist held, monitored; /* requests */
};

/* --- mistakes --------------------------------------------------------------------------------- */

/* found begins with a path below the node, which is at `path` in the document. */
static void add_mistake(
	const struct examining *x, const json_t *node, const char *path, const char *found)
{
	const unsigned line = line_at_path(x->doc, node, found);
	cleanup_free char *text = line ? xasprintf("%s:%u: %s%s", doc_name(x->doc), line, path, found)
				       : xasprintf("%s: %s%s", doc_name(x->doc), path, found);

	strlist_add_once(x->found, text);
}

/* --- the parameters --------------------------------------------------------------------------- */

static void read_parameters(struct examining *x, const char *path, struct own_config *own)
{
	struct strlist *mistakes = doc_source(x->doc)->mistakes;
	const json_t *object = own->config.opaque->parameters;
	const size_t n = mistakes->n;
	struct err err;
	int r;

	if (json_dumpb(object, NULL, 0, JSON_COMPACT) > CLAIM_PARAMETERS_MAX) {
		add_mistake(x, object, path, ": " CLAIM_PARAMETERS_TOO_LONG);
		return;
	}
	r = object ? parameters_read(object, &own->parameters, &err) : 0;
	if (r == 0 || (r > 0 && x->rules->warn_unknown))
		return;
	parameters_mistakes(object, path, doc_source(x->doc));
	if (mistakes->n == n)
		add_mistake(x, object, path, err.message + strlen("parameters"));
}

static void read_config(struct examining *x, const json_t *node, const char *path, size_t index)
{
	struct own_config *own = &x->configs.v[x->configs.n];
	cleanup_free char *parameters = xasprintf("%s.opaque.parameters", path);
	struct err err;

	if (rec_decode(&rec_claim_config, node, REC_LENIENT, path, doc_source(x->doc), &own->config, &err) < 0)
		return;
	own->index = index;
	if (x->claim.status && allocation_check_requests(&x->claim, &own->config.requests, &err) < 0) {
		cleanup_free char *found = xasprintf(".%s", err.message);

		add_mistake(x, node, path, found);
	}
	read_parameters(x, parameters, own);
	x->paths[x->configs.n++] = take_ptr(parameters);
}

static void read_configs(struct examining *x, const json_t *list, const char *path)
{
	if (json_array_size(list) > CLAIM_MAX_CONFIGS) {
		add_mistake(x, list, path, ": has more than 64 elements");
		list = NULL;
	}
	x->configs.v = xcalloc(json_array_size(list), sizeof(*x->configs.v));
	x->paths = xcalloc(json_array_size(list), sizeof(*x->paths));
	JSON_FOR_EACH_AT (i, node, list) {
		const char *driver = text_at(json_object_get(node, "opaque"), "driver");
		cleanup_free char *at = xasprintf("%s[%zu]", path, i);

		if (strcmp(driver, x->rules->driver_name) == 0)
			read_config(x, node, at, i);
		else if (*driver)
			strlist_add_once(&x->ret->others, driver);
	}
	x->is_wrong = doc_source(x->doc)->mistakes->n > x->n_mistakes;
}

/* --- what a request gets ---------------------------------------------------------------------- */

/* Appends the parameters of a class, as far as they can be read: its mistakes are its own. */
static void add_class(const char *driver_name, const json_t *class, struct own_configs *to)
{
	const json_t *list = json_at(class, "spec", "config");
	struct err err;

	if (json_array_size(list) > CLAIM_MAX_CONFIGS)
		return;
	to->v = xrealloc(to->v, to->n + json_array_size(list) + 1, sizeof(*to->v));
	JSON_FOR_EACH_AT (i, node, list) {
		struct own_config *own = &to->v[to->n];

		*own = (struct own_config){.index = i};
		if (strcmp(text_at(json_object_get(node, "opaque"), "driver"), driver_name) != 0 ||
			rec_decode(&rec_claim_config, node, REC_LENIENT, "", NULL, &own->config, &err) < 0)
			continue;
		to->n++;
		str_replace(&own->config.source, "FromClass");
		if (own->config.opaque->parameters &&
			json_dumpb(own->config.opaque->parameters, NULL, 0, JSON_COMPACT) <= CLAIM_PARAMETERS_MAX)
			(void)parameters_read(own->config.opaque->parameters, &own->parameters, &err);
	}
}

void examine_class(const json_t *class, const char *driver_name, struct device_config *ret)
{
	struct own_configs all = {};

	add_class(driver_name, class, &all);
	for (size_t i = 0; i < all.n; i++)
		rec_merge(&rec_device_config, ret, &all.v[i].parameters);
	own_configs_fini(&all);
}

/* The claim may have no parameters at all, so the mistake is the request's. */
static void add_request_mistake(const struct examining *x, const char *name, const char *message)
{
	cleanup_free char *found = xasprintf(".requests: request %s: %s", name, message);

	add_mistake(x, json_object_get(x->claim.spec, "devices"), x->place, found);
}

/* Reports what is wrong with merged parameters at the last entry for the request that has the field. */
static void add_merge_mistake(const struct examining *x, const char *request, const char *found)
{
	const char *path = found + strlen("parameters");
	const size_t name = strcspn(path + 1, ".[:");
	size_t i = x->configs.n;

	if (i == 0)
		add_request_mistake(x, request, found);
	while (i-- > 0) {
		const struct claim_config *config = &x->configs.v[i].config;
		const json_t *object = config->opaque->parameters;

		if (i == 0 || (config_applies(config, request) && member_of(object, path + 1, name))) {
			add_mistake(x, object, x->paths[i], path);
			return;
		}
	}
}

/* A request, and what it has of the parameters. */
struct asking {
	const char *name; /* NULL: each request for the class */
	const json_t *pools; /* their indexes */
	bool lacks_part;     /* the class or the claim is not known */
	bool has_own;        /* the object has parameters for it */
	struct examined_request *request;
	const struct own_configs *all; /* of its class, too */
};

static const struct known_pool *pool_at(const struct examining *x, const struct asking *a, size_t i)
{
	return &x->context.pools[json_integer_value(json_array_get(a->pools, i))];
}

/* *ret must be zeroed, and freed also after a failure. pool may be NULL. */
[[nodiscard]] static int merge_in(const struct asking *a, const struct pool *pool, struct device_config *ret, struct err *err)
{
	const struct claim_result result = {.request = (char *)(uintptr_t)(a->name ? a->name : "")};
	struct plan_item item = {.result = &result};
	const int rc = own_configs_merge(a->all, pool, &item, err);

	*ret = item.config;
	return rc;
}

[[nodiscard]] static int examine_final(const struct asking *a, const struct known_pool *known, const struct limits_use *limited, struct err *err)
{
	const char *address_pool = config_interface(limited->config)->address_pool;
	struct device_config given = {};
	const struct final_use use = {limited->namespace, limited->config, &given, limited->own,
		address_pool && json_is_true(json_object_get(known->address_pools, address_pool))};
	int rc;

	own_configs_given(a->all, &known->pool, a->name ? a->name : "", &given);
	limits_bind_example(NULL, &known->examples, &given);
	rc = final_check(&known->pool, &use, err);
	rec_fini(&rec_device_config, &given);
	return rc;
}

static void examine_limits(const struct examining *x, const struct asking *a)
{
	cleanup_strlist struct strlist own = {};
	struct device_config config = {};
	struct limits_use use = {x->context.namespace, &config, &own, a->lacks_part, false};
	struct err err;

	own_configs_list(a->all, a->name, &own);
	for (size_t i = 0; i < json_array_size(a->pools); i++) {
		const struct known_pool *known = pool_at(x, a, i);
		const int rc = merge_in(a, &known->pool, &config, &err);

		use.is_child = known->examples.n > 0;
		LIST_FOR_EACH (const struct example, example, &known->examples)
			use.is_child &= example->manager->kinds == KIND_CHILD;
		limits_bind_example(limits_find(&known->pool.limits, use.namespace), &known->examples, &config);
		if (rc == 0 && (limits_check(&known->pool, &use, &err) < 0 || examine_final(a, known, &use, &err) < 0))
			add_request_mistake(x, a->name, err.message);
		rec_fini(&rec_device_config, &config);
	}
}

static bool may_have_gateway(const struct pool *pool)
{
	return pool && (pool->gateways.n > 0 || config_interface(pool->parameters)->address_pool);
}

[[nodiscard]] static int fit_pool(const struct asking *a, const struct known_pool *known, struct example_fit *ret, struct err *err)
{
	struct device_config config = {};
	int rc = merge_in(a, &known->pool, &config, err);
	const char *address_pool = config_interface(&config)->address_pool;

	if (rc == 0 && known->examples.n > 0)
		rc = examples_fit(&known->examples, &known->pool, &config, ret, err);
	if (rc == 0 && address_pool && !json_object_get(known->address_pools, address_pool))
		rc = err_field(err,
			"parameters.interface.addressPool: no configuration with %s has an address pool \"%s\"",
			pool_title(&known->pool).s, address_pool);
	if (rc == 0 && !address_pool && config_interface(&config)->addresses.n > 0 &&
		config_interface(&config)->addressing.v == ADDRESSING_STATIC && !may_have_gateway(&known->pool))
		rc = config_check_routers(&config, pool_title(&known->pool).s, err);
	rec_fini(&rec_device_config, &config);
	return rc;
}

/* It is enough that one of the nodes can prepare it. A pool without devices is the mistake of its configuration. */
static void examine_devices(const struct examining *x, const struct asking *a)
{
	struct examining reporting = *x;
	struct err err = ERR_INIT;

	for (size_t i = 0; i < json_array_size(a->pools); i++) {
		const struct known_pool *known = pool_at(x, a, i);
		struct example_fit fit = {};
		const int rc = fit_pool(a, known, &fit, &err);

		if (rc == 0 || (rc == FIT_INCOMPLETE && a->lacks_part)) {
			a->request->kind = fit.kind;
			a->request->is_by_multus = known->pool.attach.v == POOL_ATTACH_MULTUS;
			return;
		}
		if (fit.is_possible)
			reporting.found = &x->ret->warnings;
	}
	if (a->has_own && err.path_at == 0 && err.path_len > strlen("parameters") && err_is_at(&err, "parameters"))
		add_merge_mistake(&reporting, a->name ? a->name : "", err.message);
	else if (a->name)
		add_request_mistake(&reporting, a->name, err.message);
}

static json_t *list_written(const struct examining *x, const char *request)
{
	json_t *list = json_array();

	for (size_t i = 0; i < x->configs.n; i++)
		if (config_applies(&x->configs.v[i].config, request))
			(void)json_array_append(list, x->configs.v[i].config.opaque->parameters);
	return list;
}

/* class_name: "" if the parameters of the class are among the others already. */
static void examine_request(struct examining *x, const char *name, const char *class_name)
{
	const json_t *class = json_object_get(x->context.classes, class_name);
	const char *key = name ? name : "";
	struct examined_request request = {};
	struct own_configs all = {.place = x->place};
	struct asking asking = {name, json_object_get(x->context.pools_of_class, name ? class_name : x->name), !class, false, &request, &all};
	const struct pool *pool = asking.pools ? &pool_at(x, &asking, 0)->pool : NULL;
	const bool has_defaults = pool && pool->parameters;
	const size_t n_mistakes = x->found->n;
	size_t n_class;
	struct err err;
	bool is_valid;

	if (class)
		add_class(x->rules->driver_name, class, &all);
	n_class = all.n;
	all.v = xrealloc(all.v, all.n + x->configs.n + 1, sizeof(*all.v));
	for (size_t i = 0; i < x->configs.n; i++) {
		asking.has_own |= config_applies(&x->configs.v[i].config, key);
		all.v[all.n++] = x->configs.v[i]; /* borrowed */
	}
	is_valid = (n_class == 0 && !asking.has_own && !has_defaults) ||
		   (merge_in(&asking, pool, &request.config, &err) == 0 && parameters_check_any_device(&request.config, &err) == 0);
	if (!is_valid && asking.has_own && !x->is_wrong)
		add_merge_mistake(x, key, err.message);
	if (asking.pools && name && x->found->n == n_mistakes && !x->is_wrong)
		examine_limits(x, &asking);
	if (asking.pools && is_valid && x->found->n == n_mistakes && !x->is_wrong)
		examine_devices(x, &asking);
	if (n_class > 0 || asking.has_own || has_defaults) {
		request.name = xstrdup_opt(name);
		request.unknown_class = *class_name && !class ? xstrdup(class_name) : NULL;
		request.may_have_gateway = may_have_gateway(pool);
		request.written = list_written(x, key);
		LIST_ADD(x->ret, request);
	}
	all.n = n_class;
	own_configs_fini(&all);
}

/* Two devices of the request last examined would have one name. */
static void check_count(const struct examining *x, const char *name, json_int_t count, bool takes_all)
{
	const struct examined *e = x->ret;
	struct examined_request *request = e->n > 0 ? &e->v[e->n - 1] : NULL;
	struct err err;

	if (!request || !str_equal(request->name, name))
		return;
	request->has_several = count > 1 || takes_all;
	if (count < 2 || x->is_wrong || !request->config.pod_if_name || request->config.bond ||
		config_is_numbered(&request->config))
		return;
	(void)err_field(&err,
		"parameters.podIfName: the %" JSON_INTEGER_FORMAT " devices of request %s would all be %s in the pod: use a request for each, or %%d in the name",
		count, name, request->config.pod_if_name);
	add_merge_mistake(x, name, err.message);
}

static bool is_one_shared_device(const struct known_pool *known)
{
	return known->examples.n == 1 && known->examples.v[0].device.allow_multiple.v && known->pool.is_preferred.v;
}

/* The scheduler gives a request at most one share of a device. */
static void check_shares(const struct examining *x, const char *name, const char *class_name, json_int_t count)
{
	const struct asking a = {.pools = json_object_get(x->context.pools_of_class, class_name)};
	struct examining warning = *x;
	cleanup_free char *message = NULL;

	if (count < 2 || json_array_size(a.pools) == 0)
		return;
	for (size_t i = 0; i < json_array_size(a.pools); i++)
		if (!is_one_shared_device(pool_at(x, &a, i)))
			return;
	message = xasprintf("network %s is shared, so a request gets one interface and this pod would stay Pending: write a request for each interface, or set \"shared: false\"",
		pool_at(x, &a, 0)->pool.name);
	warning.found = &x->ret->warnings;
	add_request_mistake(&warning, name, message);
}

/* Alternatives, and all requests before resource.k8s.io/v1, have the fields of `exactly` themselves. */
static void examine_one(struct examining *x, const char *name, const json_t *request)
{
	const json_t *exactly = json_object_get(request, "exactly");
	const json_t *fields = exactly ? exactly : request;

	if (json_is_true(json_object_get(fields, "adminAccess"))) {
		strlist_add(&x->monitored, name);
		return;
	}
	strlist_add(&x->held, name);
	examine_request(x, name, text_at(fields, "deviceClassName"));
	check_shares(x, name, text_at(fields, "deviceClassName"), json_integer_value(json_object_get(fields, "count")));
	check_count(x, name, json_integer_value(json_object_get(fields, "count")),
		strcmp(text_at(fields, "allocationMode"), "All") == 0);
}

static void examine_requests(struct examining *x, const json_t *requests)
{
	JSON_FOR_EACH_AT (i, request, requests) {
		const json_t *alternatives = json_object_get(request, "firstAvailable");
		const char *name = text_at(request, "name");

		if (i == CLAIM_MAX_RESULTS || json_array_size(alternatives) > CLAIM_MAX_RESULTS)
			return;
		if (json_array_size(alternatives) == 0)
			examine_one(x, name, request);
		JSON_FOR_EACH (sub, alternatives) {
			cleanup_free char *full = xasprintf("%s/%s", name, text_at(sub, "name"));

			examine_one(x, full, sub);
		}
	}
}

/* --- the results of an allocation ------------------------------------------------------------- */

static void examine_result(struct examining *x, const json_t *node, const char *path)
{
	struct claim_result result = {};
	struct err err;

	if (rec_decode(&rec_claim_result, node, REC_STRICT, path, doc_source(x->doc), &result, &err) < 0)
		return;
	if (allocation_check_result(x->rules, &result, &err) < 0) {
		cleanup_free char *found = xasprintf(".%s", err.message);

		add_mistake(x, node, path, found);
	}
	if (result.admin_access.v)
		strlist_add(&x->monitored, result.request);
	else
		strlist_add_once(&x->held, result.request);
	rec_fini(&rec_claim_result, &result);
}

static size_t count_results(const json_t *results, const char *request)
{
	size_t n = 0;

	JSON_FOR_EACH (node, results)
		n += str_equal(text_at(node, "request"), request);
	return n;
}

static void examine_allocation(struct examining *x, const json_t *results, const char *path)
{
	if (json_array_size(results) > CLAIM_MAX_RESULTS) {
		add_mistake(x, results, path, ".results: has more than 32 elements");
		return;
	}
	JSON_FOR_EACH_AT (i, node, results) {
		cleanup_free char *at = xasprintf("%s.results[%zu]", path, i);

		if (strcmp(text_at(node, "driver"), x->rules->driver_name) == 0)
			examine_result(x, node, at);
	}
	for (size_t i = 0; i < x->held.n; i++)
		examine_request(x, x->held.v[i], "");
	for (size_t i = 0; i < x->ret->n; i++)
		x->ret->v[i].has_several = count_results(results, x->ret->v[i].name) > 1;
}

/* --- requests with adminAccess ---------------------------------------------------------------- */

static void examine_monitors(const struct examining *x)
{
	for (size_t i = 0; i < x->configs.n; i++) {
		const struct own_config *own = &x->configs.v[i];
		const char *request = config_only_monitors(&own->config, &x->held, &x->monitored);
		cleanup_free char *found = request ? xasprintf(": " ONLY_MONITORS, request) : NULL;

		if (found)
			add_mistake(x, own->config.opaque->parameters, x->paths[i], found);
	}
}

/* --- devices of one pod ----------------------------------------------------------------------- */

/* Alternatives of a request are not allocated together. */
static bool are_alternatives(const char *a, const char *b)
{
	const size_t len = strcspn(a, "/");

	return len == strcspn(b, "/") && strncmp(a, b, len) == 0;
}

/* Whether two queues are of one adapter is known only when they are allocated. */
static bool may_share_interface(const struct examined_request *a, const struct examined_request *b)
{
	const bool has_netkit = config_queue(&a->config)->netkit.v;

	return has_netkit == config_queue(&b->config)->netkit.v &&
	       (has_netkit || (a->kind == KIND_QUEUE && b->kind == KIND_QUEUE));
}

/* A port's name also chooses the protocol. Which number it stands for is known only in the pod. */
static bool steer_same_traffic(const struct queue_options *a, const struct queue_options *b)
{
	const struct pod_endpoint *one = a->endpoint, *other = b->endpoint;

	if (!one || !other)
		return a->all_traffic.v && b->all_traffic.v;
	if (!port_number(one->port))
		return str_equal(one->port, other->port);
	return port_number(one->port) == port_number(other->port) &&
	       (one->protocol.v == PORT_UDP) == (other->protocol.v == PORT_UDP);
}

/* Only a warning, because each of two adapters can have a rule for the same traffic. */
static void check_steering(
	const struct examining *x, const struct examined_request *a, const struct examined_request *b)
{
	const struct queue_options *queue = config_queue(&a->config);
	struct examining warning = *x;
	struct err err;

	if (!steer_same_traffic(queue, config_queue(&b->config)))
		return;
	(void)err_field(&err,
		"parameters.rxQueue.%s: requests %s and %s select the same traffic, so the pod does not start if their queues are on one NIC: give each request its own podEndpoint",
		queue->endpoint ? "podEndpoint" : "allTraffic", b->name, a->name);
	warning.found = &x->ret->warnings;
	add_merge_mistake(&warning, a->name, err.message);
}

static void examine_pair(
	const struct examining *x, const struct examined_request *a, const struct examined_request *b)
{
	cleanup_free char *other = xasprintf("of request %s", b->name);
	struct err err;
	int rc;

	if (are_alternatives(a->name, b->name))
		return;
	check_steering(x, a, b);
	if (bond_is_same(&a->config, &b->config))
		rc = bond_check_pair(&a->config, &b->config, other, &err);
	else if (a->config.pod_if_name && !config_is_numbered(&a->config) && str_equal(a->config.pod_if_name, b->config.pod_if_name) &&
		 !may_share_interface(a, b))
		rc = err_field(&err, "parameters.podIfName: requests %s and %s would both be %s in the pod",
			b->name, a->name, a->config.pod_if_name);
	else
		rc = parameters_check_pair(&a->config, &b->config, other, &err);
	if (rc < 0)
		add_merge_mistake(x, a->name, err.message);
}

static void examine_bond(const struct examining *x, const struct examined_request *request)
{
	const struct examined *all = x->ret;
	struct err err;

	if (!request->config.bond || request->has_several)
		return;
	for (size_t i = 0; i < all->n; i++)
		if (!are_alternatives(request->name, all->v[i].name) && bond_is_same(&request->config, &all->v[i].config))
			return;
	(void)bond_refuse_single(&request->config, &err);
	add_merge_mistake(x, request->name, err.message);
}

static void examine_pairs(const struct examining *x)
{
	const struct examined *all = x->ret;

	if (doc_source(x->doc)->mistakes->n > x->n_mistakes)
		return;
	for (size_t i = 0; i < all->n; i++) {
		examine_bond(x, &all->v[i]);
		for (size_t k = 0; k < i; k++)
			examine_pair(x, &all->v[i], &all->v[k]);
	}
}

/* --- objects ---------------------------------------------------------------------------------- */

static void examine_claim(struct examining *x, const json_t *object, const char *path)
{
	json_t *allocation = json_at(object, "status", "allocation");
	json_t *devices = json_object_get(allocation, "devices");
	struct claim_allocation_devices parts = {json_object_get(devices, "results"), json_object_get(devices, "config")};
	struct claim_allocation of_claim = {&parts};
	struct claim_status status = {.allocation = &of_claim};
	const bool is_allocated = json_is_object(devices);
	cleanup_free char *at = xasprintf("%s%s", path, is_allocated ? "status.allocation.devices" : "spec.devices");
	cleanup_free char *configs = xasprintf("%s.config", at);

	x->claim.spec = json_object_get(object, "spec");
	x->claim.status = &status;
	x->place = at;
	if (!is_allocated)
		devices = json_object_get(x->claim.spec, "devices");
	read_configs(x, json_object_get(devices, "config"), configs);
	if (is_allocated)
		examine_allocation(x, parts.results, at);
	else
		examine_requests(x, json_object_get(devices, "requests"));
	examine_pairs(x);
	examine_monitors(x);
	x->claim.status = NULL;
	x->place = NULL;
}

void examine(const struct doc *doc, const char *path, const struct examine_context *context,
	const struct plan_rules *rules, struct examined *ret)
{
	const json_t *object = doc_root(doc);
	struct examining x = {.doc = doc, .rules = rules, .ret = ret, .found = doc_source(doc)->mistakes,
		.n_mistakes = doc_source(doc)->mistakes->n};
	const char *kind = text_at(object, "kind");
	const json_t *spec = json_object_get(object, "spec");
	const char *namespace = text_at(json_object_get(object, "metadata"), "namespace");

	x.name = text_at(json_object_get(object, "metadata"), "name");
	if (context)
		x.context = *context;
	if (*namespace)
		x.context.namespace = namespace;
	if (strcmp(kind, "DeviceClass") == 0) {
		cleanup_free char *configs = xasprintf("%sspec.config", path);

		x.place = "spec";
		read_configs(&x, json_object_get(spec, "config"), configs);
		examine_request(&x, NULL, "");
	} else if (strcmp(kind, "ResourceClaimTemplate") == 0) {
		cleanup_free char *at = xasprintf("%sspec.", path);

		examine_claim(&x, spec, at);
	} else {
		examine_claim(&x, object, path);
	}
	for (size_t i = 0; i < x.configs.n; i++)
		free(x.paths[i]);
	free(x.paths);
	strlist_fini(&x.held);
	strlist_fini(&x.monitored);
	own_configs_fini(&x.configs);
}

void examined_fini(struct examined *e)
{
	for (size_t i = 0; i < e->n; i++) {
		free(e->v[i].name);
		free(e->v[i].unknown_class);
		json_decref(e->v[i].written);
		rec_fini(&rec_device_config, &e->v[i].config);
	}
	free(e->v);
	strlist_fini(&e->others);
	strlist_fini(&e->warnings);
	*e = (struct examined){};
}
