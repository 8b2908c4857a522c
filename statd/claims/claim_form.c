/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The records are the types of resource.k8s.io/v1 in Kubernetes 1.37, with the rules of
 * pkg/apis/resource/validation. v1beta2 has the same, and v1beta1 has the fields of `exactly` in
 * the request itself.
 */
#include "statd/claims/claim_form.h"

#include <string.h>

#include "common/base/cli.h"
#include "common/base/quantity.h"
#include "common/record/check.h"
#include "statd/claims/claim_internal.h"

#define GROUP            "resource.k8s.io"
#define MAX_LIST         32 /* of requests, constraints, configurations and selectors */
#define MAX_ALTERNATIVES 8
#define MAX_TOLERATIONS  16
#define MAX_TEXT         10240 /* of an expression */
#define MAX_NAME         253

/* --- what is read ------------------------------------------------------------------------- */

#define MASK(name_, keeps_, ...)                                                               \
	static const struct json_mask_member name_##_members[] = {__VA_ARGS__};                \
	static const struct json_mask name_ = {.members = name_##_members,                     \
		.n_members = ARRAY_SIZE(name_##_members),                                      \
		.keeps_others = keeps_}

static const char *const stub[] = {"driver"};
static const struct json_mask of_driver = {
	.owner = {"driver"}, .stub = stub, .n_stub = ARRAY_SIZE(stub), .is_single = true};
static const struct json_mask nothing;

MASK(config_mask, true, {"opaque", &of_driver});
MASK(devices_mask, true, {"config", &config_mask});
MASK(claim_spec_mask, true, {"config", &config_mask}, {"devices", &devices_mask});
MASK(spec_mask, true, {"config", &config_mask}, {"devices", &devices_mask},
	{"spec", &claim_spec_mask});
MASK(allocated_mask, false, {"results", &of_driver}, {"config", &config_mask});
MASK(allocation_mask, false, {"devices", &allocated_mask});
MASK(status_mask, false, {"allocation", &allocation_mask});
MASK(metadata_mask, true, {"managedFields", &nothing});

static const struct json_mask_member object_members[] = {
	{"metadata", &metadata_mask}, {"spec", &spec_mask}, {"status", &status_mask}};
const struct json_mask claim_form_mask = {.members = object_members,
	.n_members = ARRAY_SIZE(object_members),
	.keeps_others = true};

/* --- metadata ----------------------------------------------------------------------------- */

struct metadata {
	char *name, *generate_name, *namespace;
	struct strmap labels;
	json_t *annotations, *unread[10];
};

[[nodiscard]] static int check_namespace(const char *text, struct err *err)
{
	return *text ? check_dns_label(text, err) : 0;
}

[[nodiscard]] static int check_metadata(const void *rec, struct err *err)
{
	const struct metadata *m = rec;

	JSON_FOR_EACH_MEMBER (key, value, m->annotations)
		if (!json_is_string(value) && !json_is_null(value))
			return err_set(err, ERR_INVALID,
				"annotations.%.128s: must be a text: put it in quotes", key);
	return 0;
}

#define UNREAD(n, name) REC_TREE(struct metadata, unread[n], name, REC_OPTIONAL, "")

static RECORD(rec_metadata, struct metadata, "metadata", check_metadata, "ObjectMeta",
	REC_STR(struct metadata, name, "name", REC_OPTIONAL, 0, check_dns_subdomain, ""),
	REC_STR(struct metadata, generate_name, "generateName", REC_OPTIONAL, MAX_NAME, NULL,
		""),
	REC_STR(struct metadata, namespace, "namespace", REC_OPTIONAL, 0, check_namespace, ""),
	REC_STRMAP(struct metadata, labels, "labels", REC_OPTIONAL, 0, NULL, ""),
	REC_OBJECT(struct metadata, annotations, "annotations", REC_OPTIONAL, ""),
	UNREAD(0, "uid"), UNREAD(1, "resourceVersion"), UNREAD(2, "generation"),
	UNREAD(3, "creationTimestamp"), UNREAD(4, "deletionTimestamp"),
	UNREAD(5, "deletionGracePeriodSeconds"), UNREAD(6, "ownerReferences"),
	UNREAD(7, "finalizers"), UNREAD(8, "managedFields"), UNREAD(9, "selfLink"));

/* --- requests ----------------------------------------------------------------------------- */

struct expression {
	char *name, *text;
};
struct selector {
	struct expression *cel;
};
struct toleration {
	char *key, *value, *effect, *operator;
	struct rec_int seconds;
};
struct capacity {
	struct strmap requests;
};
/* A request, its `exactly`, or one of its alternatives. */
struct request {
	char *name, *class, *mode;
	struct rec_int count;
	struct rec_bool admin_access;
	struct REC_LIST(struct selector) selectors;
	struct REC_LIST(struct toleration) tolerations;
	struct REC_LIST(struct expression) derived;
	struct capacity *capacity;
	struct request *exactly;
	struct REC_LIST(struct request) alternatives;
};

/* Checks a text that Go reads as unset if it is empty. names: "A or B". */
[[nodiscard]] static int check_one_of(
	const char *text, const char *const *names, size_t n, struct err *err)
{
	cleanup_buf struct buf all = BUF_INIT;

	for (size_t i = 0; i < n; i++) {
		if (!*text || strcmp(text, names[i]) == 0)
			return 0;
		buf_printf(&all, "%s%s", i ? " or " : "", names[i]);
	}
	return err_set(err, ERR_INVALID, "must be %s", all.data);
}

[[nodiscard]] static int check_mode(const char *text, struct err *err)
{
	return check_one_of(text, (const char *const[]){"ExactCount", "All"}, 2, err);
}

[[nodiscard]] static int check_operator(const char *text, struct err *err)
{
	return check_one_of(text, (const char *const[]){"Equal", "Exists"}, 2, err);
}

[[nodiscard]] static int check_effect(const char *text, struct err *err)
{
	return check_one_of(
		text, (const char *const[]){"NoSchedule", "NoExecute", "None"}, 3, err);
}

/* FullyQualifiedName */
[[nodiscard]] static int check_attribute(const char *text, struct err *err)
{
	const char *slash = strchr(text, '/');

	if (slash && slash > text && slash[1] && !strpbrk(slash + 1, "/.- "))
		return 0;
	return err_set(err, ERR_INVALID,
		"must be a domain, a slash and the name of an attribute, like resource.kubernetes.io/pcieRoot");
}

static RECORD(rec_cel, struct expression, "cel", NULL, "CELDeviceSelector",
	REC_STR(struct expression, text, "expression", REC_REQUIRED, MAX_TEXT, NULL, ""));

static RECORD(rec_selector, struct selector, "a selector", NULL, "DeviceSelector",
	REC_SUB(struct selector, cel, "cel", REC_REQUIRED, struct expression, &rec_cel, ""));

static RECORD(rec_derived, struct expression, "a derived attribute", NULL,
	"DeviceDerivedAttribute",
	REC_STR(struct expression, name, "name", REC_REQUIRED, 0, check_attribute, ""),
	REC_STR(struct expression, text, "expression", REC_REQUIRED, MAX_TEXT, NULL, ""));

[[nodiscard]] static int check_toleration(const void *rec, struct err *err)
{
	const struct toleration *t = rec;

	if (str_equal(t->operator, "Exists") && t->value && *t->value)
		return err_set(
			err, ERR_INVALID, "value: must be empty with the operator Exists");
	return 0;
}

static RECORD(rec_toleration, struct toleration, "a toleration", check_toleration,
	"DeviceToleration", REC_STR(struct toleration, key, "key", REC_OPTIONAL, 0, NULL, ""),
	REC_STR(struct toleration, operator, "operator", REC_OPTIONAL, 0, check_operator, ""),
	REC_STR(struct toleration, value, "value", REC_OPTIONAL, 63, NULL, ""),
	REC_STR(struct toleration, effect, "effect", REC_OPTIONAL, 0, check_effect, ""),
	REC_INT(struct toleration, seconds, "tolerationSeconds", REC_OPTIONAL, INT64_MIN,
		INT64_MAX, ""));

[[nodiscard]] static int check_capacity(const void *rec, struct err *err)
{
	const struct capacity *c = rec;
	struct quantity value;

	for (size_t i = 0; i < c->requests.n; i++)
		if (quantity_parse(c->requests.v[i].value, &value, err) < 0)
			return err_wrap(err, "requests.%.64s", c->requests.v[i].key);
	return 0;
}

static RECORD(rec_capacity, struct capacity, "capacity", check_capacity, "CapacityRequirements",
	REC_STRMAP(struct capacity, requests, "requests", REC_NUMERIC, 0, NULL, ""));

[[nodiscard]] static int check_count(const void *rec, struct err *err)
{
	const struct request *r = rec;

	if (str_equal(r->mode, "All") && r->count.v != 0)
		return err_set(err, ERR_INVALID,
			"count: must not be set with \"allocationMode: All\"");
	return 0;
}

#define NAME_FIELD  REC_STR(struct request, name, "name", REC_REQUIRED, 0, check_dns_label, "")
#define ADMIN_FIELD REC_BOOL(struct request, admin_access, "adminAccess", REC_OPTIONAL, "")
#define ALTERNATIVES_FIELD                                                                     \
	REC_RECS(struct request, alternatives, "firstAvailable", REC_OPTIONAL,                 \
		MAX_ALTERNATIVES, struct request, &rec_alternative, "")
#define DEVICE_FIELDS(class_flags)                                                             \
	REC_STR(struct request, class, "deviceClassName", class_flags, 0, check_dns_subdomain, \
		""),                                                                           \
		REC_RECS(struct request, selectors, "selectors", REC_OPTIONAL, MAX_LIST,       \
			struct selector, &rec_selector, ""),                                   \
		REC_STR(struct request, mode, "allocationMode", REC_OPTIONAL, 0, check_mode,   \
			""),                                                                   \
		REC_INT(struct request, count, "count", REC_OPTIONAL, 0, INT64_MAX, ""),       \
		REC_RECS(struct request, tolerations, "tolerations", REC_OPTIONAL,             \
			MAX_TOLERATIONS, struct toleration, &rec_toleration, ""),              \
		REC_SUB(struct request, capacity, "capacity", REC_OPTIONAL, struct capacity,   \
			&rec_capacity, ""),                                                    \
		REC_RECS(struct request, derived, "derivedAttributes", REC_OPTIONAL, MAX_LIST, \
			struct expression, &rec_derived, "")

static RECORD(rec_exactly, struct request, "exactly", check_count, "ExactDeviceRequest",
	DEVICE_FIELDS(REC_REQUIRED), ADMIN_FIELD);

static RECORD(rec_alternative, struct request, "an alternative", check_count,
	"DeviceSubRequest", NAME_FIELD, DEVICE_FIELDS(REC_REQUIRED));

[[nodiscard]] static int check_unique(
	const struct request *v, size_t n, const char *list, struct err *err)
{
	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; k < i; k++)
			if (strcmp(v[i].name, v[k].name) == 0)
				return err_set(err, ERR_INVALID,
					"%s[%zu].name: %s[%zu] is also called %s", list, i,
					list, k, v[i].name);
	return 0;
}

[[nodiscard]] static int check_request(const void *rec, struct err *err)
{
	const struct request *r = rec;

	if ((r->exactly || r->class) == (r->alternatives.n > 0))
		return err_set(err, ERR_INVALID,
			"needs either exactly, with a deviceClassName, or firstAvailable");
	return check_count(r, err) < 0 ? -1
				       : check_unique(r->alternatives.v, r->alternatives.n,
						 "firstAvailable", err);
}

static RECORD(rec_request, struct request, "a request", check_request, "DeviceRequest",
	NAME_FIELD,
	REC_SUB(struct request, exactly, "exactly", REC_OPTIONAL, struct request, &rec_exactly,
		""),
	ALTERNATIVES_FIELD);

static RECORD(rec_old_request, struct request, "a request of v1beta1", check_request,
	"DeviceRequest", NAME_FIELD, DEVICE_FIELDS(REC_OPTIONAL), ADMIN_FIELD,
	ALTERNATIVES_FIELD);

/* --- constraints and configurations ------------------------------------------------------- */

struct constraint {
	struct strlist requests;
	char *match, *distinct;
};

[[nodiscard]] static int check_constraint(const void *rec, struct err *err)
{
	const struct constraint *c = rec;

	if (!c->match == !c->distinct)
		return err_set(
			err, ERR_INVALID, "needs either matchAttribute or distinctAttribute");
	return 0;
}

static RECORD(rec_constraint, struct constraint, "a constraint", check_constraint,
	"DeviceConstraint",
	REC_STRLIST(struct constraint, requests, "requests", REC_OPTIONAL, MAX_LIST,
		check_request_ref, ""),
	REC_STR(struct constraint, match, "matchAttribute", REC_OPTIONAL, 0, check_attribute,
		""),
	REC_STR(struct constraint, distinct, "distinctAttribute", REC_OPTIONAL, 0,
		check_attribute, ""));

static RECORD(rec_opaque, struct claim_opaque, "opaque", NULL, "OpaqueDeviceConfiguration",
	REC_STR(struct claim_opaque, driver, "driver", REC_REQUIRED, 63, NULL, ""),
	REC_OBJECT(struct claim_opaque, parameters, "parameters", REC_OPTIONAL, ""));

#define OPAQUE_FIELD                                                                           \
	REC_SUB(struct claim_config, opaque, "opaque", REC_REQUIRED, struct claim_opaque,      \
		&rec_opaque, "")

static RECORD(rec_config, struct claim_config, "an entry of config", NULL,
	"DeviceClaimConfiguration",
	REC_STRLIST(struct claim_config, requests, "requests", REC_OPTIONAL, MAX_LIST,
		check_request_ref, ""),
	OPAQUE_FIELD);

static RECORD(rec_class_config, struct claim_config, "an entry of a class's config", NULL,
	"DeviceClassConfiguration", OPAQUE_FIELD);

/* --- objects ------------------------------------------------------------------------------ */

/* Any level of an object. Those below it are decoded by themselves, since their records depend on
 * kind and version. */
struct level {
	char *api_version, *kind, *resource_name;
	struct metadata *metadata;
	json_t *below, *status;
	struct REC_LIST(struct request) requests;
	struct REC_LIST(struct constraint) constraints;
	struct REC_LIST(struct claim_config) config;
	struct REC_LIST(struct selector) selectors;
};

#define METADATA_FIELD                                                                         \
	REC_SUB(struct level, metadata, "metadata", REC_OPTIONAL, struct metadata,             \
		&rec_metadata, "")
#define SPEC_FIELD REC_OBJECT(struct level, below, "spec", REC_OPTIONAL, "")

[[nodiscard]] static int check_version(const char *text, struct err *err)
{
	if (strcmp(text, GROUP "/v1beta1") == 0 || strcmp(text, GROUP "/v1beta2") == 0)
		return 0;
	return check_one_of(text, (const char *const[]){CLAIM_API_VERSION}, 1, err);
}

static RECORD(rec_object, struct level, "an object", NULL, "",
	REC_STR(struct level, api_version, "apiVersion", REC_OPTIONAL, 0, check_version, ""),
	REC_STR(struct level, kind, "kind", REC_REQUIRED, 0, NULL, ""), METADATA_FIELD,
	SPEC_FIELD, REC_OBJECT(struct level, status, "status", REC_OPTIONAL, ""));

static RECORD(rec_template, struct level, "a template's spec", NULL,
	"ResourceClaimTemplateSpec", METADATA_FIELD, SPEC_FIELD);

static RECORD(rec_claim_spec, struct level, "a claim's spec", NULL, "ResourceClaimSpec",
	REC_OBJECT(struct level, below, "devices", REC_OPTIONAL, ""));

#define DEVICES_FIELDS(request_desc)                                                           \
	REC_RECS(struct level, requests, "requests", REC_OPTIONAL, MAX_LIST, struct request,   \
		request_desc, ""),                                                             \
		REC_RECS(struct level, constraints, "constraints", REC_OPTIONAL, MAX_LIST,     \
			struct constraint, &rec_constraint, ""),                               \
		REC_RECS(struct level, config, "config", REC_OPTIONAL, MAX_LIST,               \
			struct claim_config, &rec_config, "")

static RECORD(rec_devices, struct level, "devices", NULL, "DeviceClaim",
	DEVICES_FIELDS(&rec_request));
static RECORD(rec_old_devices, struct level, "devices", NULL, "DeviceClaim",
	DEVICES_FIELDS(&rec_old_request));

static RECORD(rec_class, struct level, "a class's spec", NULL, "DeviceClassSpec",
	REC_RECS(struct level, selectors, "selectors", REC_OPTIONAL, MAX_LIST, struct selector,
		&rec_selector, ""),
	REC_RECS(struct level, config, "config", REC_OPTIONAL, MAX_LIST, struct claim_config,
		&rec_class_config, ""),
	REC_STR(struct level, resource_name, "extendedResourceName", REC_OPTIONAL, 0, NULL,
		""));

/* --- checking ----------------------------------------------------------------------------- */

struct checking {
	const struct doc *doc;
	const struct claim_form_rules *rules;
	const json_t *node; /* the level at hand */
	struct buf path;    /* of it, with a dot at the end unless it is empty */
	bool has_failed;
	struct err *err;
};

unsigned line_at_path(const struct doc *doc, const json_t *node, const char *path)
{
	unsigned line = 0;

	while (node) {
		const unsigned found = doc_line(doc, node);
		const size_t name = strcspn(path + (*path == '.'), ".[:");

		line = found ? found : line;
		if (*path == '[') {
			node = json_array_get(node, strtoul(path + 1, NULL, 10));
			path += strcspn(path, "]");
			path += *path == ']';
		} else {
			path += *path == '.';
			node = name ? member_of(node, path, name) : NULL;
			path += name;
		}
	}
	return line;
}

/* The text begins with a path below the level at hand. */
__attribute__((format(printf, 2, 3))) static void refuse(
	struct checking *c, const char *fmt, ...)
{
	struct strlist *mistakes = doc_source(c->doc)->mistakes;
	cleanup_buf struct buf text = BUF_INIT;
	va_list ap;

	if (c->has_failed && !mistakes)
		return;
	va_start(ap, fmt);
	buf_vprintf(&text, fmt, ap);
	va_end(ap);
	(void)err_set(c->err, ERR_INVALID, "%s:%u: %s%s", doc_name(c->doc),
		line_at_path(c->doc, c->node, text.data), c->path.data, text.data);
	if (mistakes)
		strlist_add(mistakes, c->err->message);
	c->has_failed = true;
}

static int decode(struct checking *c, const struct rec_desc *desc, struct level *ret)
{
	cleanup_free char *path = xmemdup0(c->path.data, c->path.len - (c->path.len > 0));

	if (c->has_failed && !doc_source(c->doc)->mistakes)
		return -1;
	if (rec_decode(desc, c->node, REC_STRICT, path, doc_source(c->doc), ret, c->err) == 0)
		return 0;
	c->has_failed = true;
	return -1;
}

static void check_level(struct checking *c, const struct rec_desc *desc)
{
	struct level level = {};

	if (decode(c, desc, &level) == 0)
		rec_fini(desc, &level);
}

/* Goes to the level below. False: there is none. */
static bool descend(struct checking *c, const char *name)
{
	if (!json_is_object(json_object_get(c->node, name)))
		return false;
	c->node = json_object_get(c->node, name);
	buf_printf(&c->path, "%s.", name);
	return true;
}

static void check_opaque(struct checking *c, size_t i, const struct claim_opaque *opaque)
{
	const char *ours = c->rules->driver_name;

	if (strcmp(opaque->driver, ours) != 0) {
		if (strcmp(opaque->driver, "netclaim") == 0 ||
			cli_is_typo_of(opaque->driver, strlen(opaque->driver), ours))
			refuse(c,
				"config[%zu].opaque.driver: parameters for \"%s\" would be ignored: this driver's name is %s",
				i, opaque->driver, ours);
	} else if (!opaque->parameters) {
		refuse(c,
			"config[%zu].opaque.parameters: is required: indent the settings below it",
			i);
	} else if (json_dumpb(opaque->parameters, NULL, 0, JSON_COMPACT) >
		   CLAIM_PARAMETERS_MAX) {
		refuse(c, "config[%zu].opaque.parameters: " CLAIM_PARAMETERS_TOO_LONG, i);
	}
}

static void list_names(const struct level *devices, struct strlist *ret)
{
	LIST_FOR_EACH (const struct request, r, &devices->requests) {
		strlist_add(ret, r->name);
		for (size_t k = 0; k < r->alternatives.n; k++)
			strlist_printf(ret, "%s/%s", r->name, r->alternatives.v[k].name);
	}
}

static void check_references(struct checking *c, const struct strlist *names, const char *list,
	size_t at, const struct strlist *requests)
{
	cleanup_free char *all = strlist_join(names, ", ");

	for (size_t i = 0; i < requests->n; i++) {
		const struct strlist before = {requests->v, i};

		if (strlist_has(&before, requests->v[i]))
			refuse(c, "%s[%zu].requests[%zu]: \"%s\" is there twice", list, at, i,
				requests->v[i]);
		if (!strlist_has(names, requests->v[i]))
			refuse(c,
				"%s[%zu].requests[%zu]: \"%s\" is not a request of the claim; its requests are: %s",
				list, at, i, requests->v[i], *all ? all : "none");
	}
}

/* The level that has `config`: a claim's devices, or the spec of a class. */
static void check_configured(struct checking *c, const struct rec_desc *desc)
{
	cleanup_strlist struct strlist names = {};
	struct level level = {};
	struct err twice;

	if (decode(c, desc, &level) < 0)
		return;
	if (check_unique(level.requests.v, level.requests.n, "requests", &twice) < 0)
		refuse(c, "%s", twice.message);
	list_names(&level, &names);
	for (size_t i = 0; i < level.constraints.n; i++)
		check_references(c, &names, "constraints", i, &level.constraints.v[i].requests);
	for (size_t i = 0; i < level.config.n; i++) {
		check_references(c, &names, "config", i, &level.config.v[i].requests);
		check_opaque(c, i, level.config.v[i].opaque);
	}
	rec_fini(desc, &level);
}

static void check_identity(struct checking *c)
{
	const json_t *metadata = json_object_get(c->node, "metadata");
	const json_t *name = json_object_get(metadata, "name");

	if (!*text_at(c->node, "apiVersion"))
		refuse(c, "apiVersion: is required: write " CLAIM_API_VERSION);
	if ((!name || json_is_null(name)) && !*text_at(metadata, "generateName"))
		refuse(c, "metadata.name: is required");
}

static void check_object(struct checking *c)
{
	const bool is_old = strcmp(text_at(c->node, "apiVersion"), GROUP "/v1beta1") == 0;
	const char *kind = text_at(c->node, "kind");

	check_level(c, &rec_object);
	if (!c->rules->is_standalone)
		check_identity(c);
	if (!descend(c, "spec"))
		return;
	if (strcmp(kind, "DeviceClass") == 0) {
		check_configured(c, &rec_class);
		return;
	}
	if (strcmp(kind, "ResourceClaimTemplate") == 0) {
		check_level(c, &rec_template);
		if (!descend(c, "spec"))
			return;
	}
	check_level(c, &rec_claim_spec);
	if (descend(c, "devices"))
		check_configured(c, is_old ? &rec_old_devices : &rec_devices);
}

int claim_form_check(const struct doc *doc, const char *path,
	const struct claim_form_rules *rules, struct err *err)
{
	struct checking c = {.doc = doc, .rules = rules, .node = doc_root(doc), .err = err};

	buf_puts(&c.path, path);
	check_object(&c);
	buf_fini(&c.path);
	return c.has_failed ? -1 : 0;
}

bool claim_form_applies(const struct manifest_object *o)
{
	const size_t group = strcspn(o->api_version, "/");

	if (strcmp(o->kind, "ResourceClaim") != 0 &&
		strcmp(o->kind, "ResourceClaimTemplate") != 0 &&
		strcmp(o->kind, "DeviceClass") != 0)
		return false;
	return !o->api_version[group] || cli_is_typo_of(o->api_version, group, GROUP);
}
