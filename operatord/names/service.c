/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An annotation is meant for the driver if it has the driver's name as its prefix, or one of the
 * two known names behind a prefix that is almost the driver's. Without the second rule a Service
 * with both prefixes misspelt would get neither slices nor a message.
 */
#include "operatord/names/service.h"

#include "common/base/cli.h"
#include "common/record/check.h"
#include "common/record/json_member.h"
#include "operatord/names/selector_text.h"

#define PODS    "pods"
#define NETWORK "network"

JSON_MASK(metadata_mask, {"namespace", NULL}, {"name", NULL}, {"uid", NULL},
	{"resourceVersion", NULL}, {"deletionTimestamp", NULL}, {"labels", NULL},
	{"annotations", NULL});
JSON_MASK(spec_mask, {"clusterIP", NULL}, {"selector", NULL}, {"ports", NULL},
	{"ipFamilies", NULL}, {"publishNotReadyAddresses", NULL});
static const struct json_mask_member service_members[] = {
	{"metadata", &metadata_mask}, {"spec", &spec_mask}};
const struct json_mask names_service_mask = {.members = service_members,
	.n_members = ARRAY_SIZE(service_members),
	.allows_nul = true};

/* --- annotations -------------------------------------------------------------------------- */

struct annotations {
	const json_t *pods, *network; /* NULL: missing */
	const char *unknown; /* the first key that is meant for the driver, and is neither */
};

static void add_annotation(
	struct annotations *to, const char *key, const json_t *value, const char *driver)
{
	const size_t len = strcspn(key, "/");
	const char *name = key + len + (key[len] == '/');
	const bool is_own = len == strlen(driver) && str_has_prefix(key, driver);
	const bool is_pods = strcmp(name, PODS) == 0, is_network = strcmp(name, NETWORK) == 0;

	if (is_own && is_pods)
		to->pods = value;
	else if (is_own && is_network)
		to->network = value;
	else if (!to->unknown &&
		 (is_own || ((is_pods || is_network) && cli_is_typo_of(key, len, driver))))
		to->unknown = key;
}

[[nodiscard]] static int check_known(
	const struct annotations *a, const char *driver, struct err *err)
{
	if (!a->unknown)
		return 0;
	return err_set(err, ERR_INVALID,
		"unknown annotation %s: netclaim reads %s/" PODS " and %s/" NETWORK, a->unknown,
		driver, driver);
}

[[nodiscard]] static int check_complete(
	const struct annotations *a, const char *driver, struct err *err)
{
	if (a->pods && a->network)
		return 0;
	if (check_known(a, driver, err) < 0)
		return -1;
	return err_set(err, ERR_INVALID, "the annotation %s/%s is missing: set it to %s",
		driver, a->pods ? NETWORK : PODS,
		a->pods ? "the name of a network, such as lan"
			: "a label selector, such as app=db");
}

[[nodiscard]] static int get_text(const json_t *value, const char **ret, struct err *err)
{
	const char *text = json_string_value(value);

	if (!text || !*text)
		return err_set(err, ERR_INVALID, "is empty");
	if (strlen(text) != json_string_length(value))
		return err_set(err, ERR_INVALID, "contains a NUL character");
	*ret = text;
	return 0;
}

[[nodiscard]] static int read_annotations(struct names_service *s, const struct annotations *a,
	const char *driver, struct err *err)
{
	const char *pods = "", *network = "";

	if (get_text(a->network, &network, err) < 0 || check_pool_name(network, err) < 0)
		return err_wrap(
			err, "annotation %s/" NETWORK " is not a name such as lan", driver);
	if (get_text(a->pods, &pods, err) < 0 || selector_parse(pods, &s->selector, err) < 0)
		return err_wrap(err,
			"annotation %s/" PODS " is not a label selector such as app=db",
			driver);
	s->network = xstrdup(network);
	return 0;
}

/* --- the Service -------------------------------------------------------------------------- */

[[nodiscard]] static int check_spec(const json_t *spec, const char *driver, struct err *err)
{
	if (strcmp(text_at(spec, "clusterIP"), "None") != 0)
		return err_set(err, ERR_INVALID,
			"the Service is not headless: create it with spec.clusterIP: None");
	if (json_object_size(json_object_get(spec, "selector")) > 0)
		return err_set(err, ERR_INVALID,
			"the Service has spec.selector, for which Kubernetes lists the addresses of eth0: delete it, and create it again with only the annotation %s/" PODS
			" to select the pods",
			driver);
	return 0;
}

/* The API server gives both families to a headless Service without a selector, unless it asks for one. */
static void read_spec(struct names_service *s, const json_t *spec)
{
	const json_t *families = json_object_get(spec, "ipFamilies");

	s->has_ipv4 = json_array_size(families) == 0 || json_has_text(families, "IPv4");
	s->has_ipv6 = json_array_size(families) == 0 || json_has_text(families, "IPv6");
	s->ports = json_incref(json_object_get(spec, "ports"));
	s->publishes_not_ready =
		json_is_true(json_object_get(spec, "publishNotReadyAddresses"));
}

struct names_service *names_service_new(const json_t *object, const char *driver)
{
	const json_t *metadata = json_object_get(object, "metadata");
	const json_t *spec = json_object_get(object, "spec");
	struct annotations a = {};
	struct err err = ERR_INIT;
	struct names_service *s;

	JSON_FOR_EACH_MEMBER (key, value, json_object_get(metadata, "annotations"))
		add_annotation(&a, key, value, driver);
	if ((!a.pods && !a.network && !a.unknown) || *text_at(metadata, "deletionTimestamp"))
		return NULL;
	s = NEW(struct names_service, .namespace = xstrdup(text_at(metadata, "namespace")),
		.name = xstrdup(text_at(metadata, "name")),
		.uid = xstrdup(text_at(metadata, "uid")));
	s->is_valid = check_complete(&a, driver, &err) == 0 &&
		      check_spec(spec, driver, &err) == 0 &&
		      read_annotations(s, &a, driver, &err) == 0;
	if (s->is_valid) {
		s->labels = json_incref(json_object_get(metadata, "labels"));
		read_spec(s, spec);
	}
	if (!s->is_valid || check_known(&a, driver, &err) < 0) {
		s->mistake = xstrdup(err.message);
		str_sanitize(s->mistake);
	}
	return s;
}

void names_service_free(struct names_service *service)
{
	if (!service)
		return;
	free(service->namespace);
	free(service->name);
	free(service->uid);
	free(service->mistake);
	selector_fini(&service->selector);
	free(service->network);
	json_decref(service->labels);
	json_decref(service->ports);
	free(service);
}
