/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Multus finds the claims of a pod in the pod's status, which has only those that were made from a template, and the one
 * for extended resources. It lists the ResourceSlices whose spec.nodeName is the pod's node, and no others. A device that
 * it does not find there is passed over if it is of an ordinary claim, and an error if it is an extended resource.
 */
#include "statctl/multus/claims.h"

#include <string.h>

#include "common/base/util.h"
#include "common/record/json_member.h"

static const char wait_for_claim[] = "look at 'kubectl describe resourceclaim': Multus tries again while the claim is missing";
static const char let_driver_publish[] = "the driver must publish both attributes " ATTRIBUTE_DEVICE_ID " and " ATTRIBUTE_RESOURCE
					 " as strings, for as long as the device is allocated";
static const char use_node_name[] = "the driver must publish the device in a ResourceSlice with spec.nodeName";
static const char use_template[] = "use resourceClaimTemplateName, or ask for an extended resource in resources.limits";

/* What Multus knows of an allocated device. */
struct published {
	const char *id, *resource;  /* "": none that is a string */
	const char *elsewhere;      /* a slice that has it and is not of this node alone; NULL: none */
	bool is_on_node;
};

const json_t *object_find(const json_t *list, const char *namespace, const char *name)
{
	JSON_FOR_EACH (object, list) {
		const json_t *metadata = json_object_get(object, "metadata");
		const char *own = text_at(metadata, "namespace");

		if (strcmp(text_at(metadata, "name"), name) == 0 && strcmp(*own ? own : "default", namespace) == 0)
			return object;
	}
	return NULL;
}

static const char *namespace_of(const json_t *pod)
{
	const char *namespace = text_at(json_object_get(pod, "metadata"), "namespace");

	return *namespace ? namespace : "default";
}

__attribute__((format(printf, 5, 6))) static struct finding *report(struct findings *to, enum finding_level level,
	const char *claim, const char *remedy, const char *fmt, ...)
{
	cleanup_free char *about = xasprintf("claim %s", claim);
	cleanup_buf struct buf text = BUF_INIT;
	va_list ap;

	va_start(ap, fmt);
	buf_vprintf(&text, fmt, ap);
	va_end(ap);
	return findings_add(to, level, about, remedy, "%s", text.data);
}

/* --- devices ---------------------------------------------------------------------------------- */

static const char *attribute(const json_t *device, const char *name)
{
	return text_at(json_object_get(json_object_get(device, "attributes"), name), "string");
}

static void look_into(const json_t *slice, const char *node, const char *name, struct published *ret)
{
	const json_t *spec = json_object_get(slice, "spec");

	JSON_FOR_EACH (device, json_object_get(spec, "devices")) {
		if (strcmp(text_at(device, "name"), name) != 0)
			continue;
		if (*node && strcmp(text_at(spec, "nodeName"), node) != 0) {
			ret->elsewhere = text_at(json_object_get(slice, "metadata"), "name");
			continue;
		}
		ret->is_on_node = true;
		if (!*attribute(device, ATTRIBUTE_DEVICE_ID))
			continue;
		ret->id = attribute(device, ATTRIBUTE_DEVICE_ID);
		ret->resource = attribute(device, ATTRIBUTE_RESOURCE);
	}
}

static struct published find_device(const struct claim_sources *from, const json_t *result)
{
	const char *node = text_at(json_object_get(from->pod, "spec"), "nodeName");
	struct published found = {.id = "", .resource = ""};

	JSON_FOR_EACH (slice, from->slices) {
		const json_t *spec = json_object_get(slice, "spec");

		if (strcmp(text_at(spec, "driver"), text_at(result, "driver")) == 0 &&
			strcmp(text_at(json_object_get(spec, "pool"), "name"), text_at(result, "pool")) == 0)
			look_into(slice, node, text_at(result, "device"), &found);
	}
	return found;
}

/* Why Multus does not find the device; NULL: it does. */
static const char *explain(const struct published *p, struct buf *ret)
{
	if (!p->is_on_node && p->elsewhere) {
		buf_printf(ret, "is in ResourceSlice %s, which is not for the pod's node alone, and Multus reads no such slice",
			p->elsewhere);
		return use_node_name;
	}
	if (!p->is_on_node) {
		buf_puts(ret, "is in no ResourceSlice of the pod's node");
		return let_driver_publish;
	}
	if (!*p->id || !*p->resource) {
		buf_printf(ret, "has no attribute %s that is a string", *p->id ? ATTRIBUTE_RESOURCE : ATTRIBUTE_DEVICE_ID);
		return let_driver_publish;
	}
	return NULL;
}

/* --- claims ----------------------------------------------------------------------------------- */

/* The results of the claim's allocation; NULL: Multus fails. */
static const json_t *results_of(const struct claim_sources *from, const char *name, struct findings *fatal)
{
	const json_t *claim = object_find(from->claims, namespace_of(from->pod), name), *status, *results;

	if (!claim) {
		(void)report(fatal, FINDING_FATAL, name, wait_for_claim, "does not exist");
		return NULL;
	}
	status = json_object_get(claim, "status");
	results = json_object_get(json_object_get(json_object_get(status, "allocation"), "devices"), "results");
	if (!json_is_array(results)) {
		(void)report(fatal, FINDING_FATAL, name, wait_for_claim, "has no allocated devices");
		return NULL;
	}
	return results;
}

static int add(const struct published *p, const char *claim, const char *request, const char *container,
	struct grants *ret, struct findings *fatal)
{
	const struct grant grant = {
		.resource = (char *)(uintptr_t)p->resource,
		.id = (char *)(uintptr_t)p->id,
		.container = (char *)(uintptr_t)container,
		.claim = (char *)(uintptr_t)claim,
		.request = (char *)(uintptr_t)request,
	};
	struct err err;

	if (grants_add(ret, &grant, &err) == 0)
		return 0;
	(void)report(fatal, FINDING_FATAL, claim, NULL, "%s", err.message);
	return -1;
}

static int add_claim(const struct claim_sources *from, const char *name, struct grants *ret, struct findings *skipped,
	struct findings *fatal)
{
	const json_t *results = results_of(from, name, fatal);

	if (!results)
		return -1;
	JSON_FOR_EACH (result, results) {
		const struct published found = find_device(from, result);
		cleanup_buf struct buf why = BUF_INIT;
		const char *remedy = explain(&found, &why);

		if (remedy)
			(void)report(skipped, FINDING_NOTE, name, remedy, "device %s %s", text_at(result, "device"),
				why.data);
		else if (add(&found, name, text_at(result, "request"), NULL, ret, fatal) < 0)
			return -1;
	}
	return 0;
}

/* Claims that the pod names itself are not in its status. */
static void explain_direct(const struct claim_sources *from, struct findings *skipped)
{
	const json_t *statuses = json_object_get(json_object_get(from->pod, "status"), "resourceClaimStatuses");

	JSON_FOR_EACH (entry, json_object_get(json_object_get(from->pod, "spec"), "resourceClaims")) {
		const char *name = text_at(entry, "resourceClaimName");
		struct findings ignored = {};
		struct published found = {};
		bool is_seen = false;

		JSON_FOR_EACH (status, statuses)
			is_seen |= strcmp(text_at(status, "resourceClaimName"), name) == 0;
		if (!*name || is_seen)
			continue;
		found = find_device(from, json_array_get(results_of(from, name, &ignored), 0));
		findings_fini(&ignored);
		report(skipped, FINDING_NOTE, name, use_template,
			"is named by the pod itself, and Multus sees only claims that are made from a template")
			->resource = *found.resource ? xstrdup(found.resource) : NULL;
	}
}

/* --- extended resources ----------------------------------------------------------------------- */

static int add_mapped(const struct claim_sources *from, const char *claim, const json_t *mapping, const json_t *result,
	struct grants *ret, struct findings *fatal)
{
	const struct published found = find_device(from, result);
	const char *resource = text_at(mapping, "resourceName");
	cleanup_buf struct buf why = BUF_INIT;
	const char *remedy = explain(&found, &why);

	if (!remedy && strcmp(found.resource, resource) != 0) {
		remedy = "the DeviceClass's extendedResourceName and the device's attribute must be equal";
		buf_printf(&why, "has \"%s\" in its attribute " ATTRIBUTE_RESOURCE ", but the container asks for %s",
			found.resource, resource);
	}
	if (!remedy)
		return add(&found, claim, text_at(mapping, "requestName"), text_at(mapping, "containerName"), ret,
			fatal);
	(void)report(fatal, FINDING_FATAL, claim, remedy, "device %s %s", text_at(result, "device"), why.data);
	return -1;
}

static int add_extended(const struct claim_sources *from, const json_t *status, struct grants *ret, struct findings *fatal)
{
	const char *name = text_at(status, "resourceClaimName");
	const json_t *results = results_of(from, name, fatal);

	if (!results)
		return -1;
	JSON_FOR_EACH (mapping, json_object_get(status, "requestMappings")) {
		bool found = false;

		JSON_FOR_EACH (result, results) {
			if (strcmp(text_at(result, "request"), text_at(mapping, "requestName")) != 0)
				continue;
			found = true;
			if (add_mapped(from, name, mapping, result, ret, fatal) < 0)
				return -1;
		}
		if (found)
			continue;
		(void)report(fatal, FINDING_FATAL, name, wait_for_claim, "has no device for request %s",
			text_at(mapping, "requestName"));
		return -1;
	}
	return 0;
}

int claims_grants(const struct claim_sources *from, struct grants *ret, struct findings *skipped, struct findings *fatal)
{
	const json_t *status = json_object_get(from->pod, "status"), *extended;

	JSON_FOR_EACH (entry, json_object_get(status, "resourceClaimStatuses")) {
		const char *name = text_at(entry, "resourceClaimName");

		if (*name && add_claim(from, name, ret, skipped, fatal) < 0)
			return -1;
	}
	extended = json_object_get(status, "extendedResourceClaimStatus");
	if (json_is_object(extended) && add_extended(from, extended, ret, fatal) < 0)
		return -1;
	explain_direct(from, skipped);
	return 0;
}
