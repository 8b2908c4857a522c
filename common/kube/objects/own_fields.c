/* SPDX-License-Identifier: Apache-2.0 */
#include "common/kube/objects/own_fields.h"

#include <string.h>

#include "common/base/util.h"
#include "common/kube/objects/node_config.h"
#include "common/record/json_member.h"

#define MAX_NAMED 8 /* fields in a message */

/* The objects whose members are each compared with Cilium's CRDs, and the members that those have. */
static const struct section {
	const char *path, *of_cilium;
} sections[] = {
	{"", "driverName draRegistrationRetryInterval draRegistrationTimeout draRegistrationMaxAttempts"},
	{"pools", "name"},
	{"pools.filter",
		"pfNames pciAddrs vendorIDs deviceIDs drivers ifNames deviceManagers parentIfNames"},
	{"deviceManagerConfigs", "eswitchSriov"},
	{"deviceManagerConfigs.sriov", "enabled sysBusPCIDevPath"},
	{"deviceManagerConfigs.sriov.ifaces", "ifName vfCount"},
	{"deviceManagerConfigs.dummy", "enabled count"},
	{"deviceManagerConfigs.macvlan", "enabled"},
	{"deviceManagerConfigs.macvlan.ifaces", "count parentIfName mode"},
	{"deviceManagerConfigs.rxQueue", "enabled"},
	{"deviceManagerConfigs.rxQueue.ifaces", "ifName count"},
	/* an older CRD of netclaim has these lists, but not all fields of their entries */
	{"networks", ""},
	{"addressPools", ""},
};

static const struct section *find_section(const char *path)
{
	ARRAY_FOR_EACH (const struct section, section, sections, ARRAY_SIZE(sections))
		if (str_equal(section->path, path))
			return section;
	return NULL;
}

static bool has_word(const char *words, const char *word)
{
	const size_t len = strlen(word);

	for (size_t n; *words; words += n + (words[n] == ' ')) {
		n = strcspn(words, " ");
		if (n == len && memcmp(words, word, len) == 0)
			return true;
	}
	return false;
}

/* Adds the path of each own field to `found`, with the JSON pointer of its first occurrence. The server has
 * checked the names against the CRD, so none needs an escape. */
// NOLINTNEXTLINE(misc-no-recursion): as deep as the paths of sections[]
static void collect(
	const struct section *section, const json_t *value, const char *pointer, json_t *found)
{
	for (size_t i = 0; i < json_array_size(value); i++) {
		cleanup_free char *at = xasprintf("%s/%zu", pointer, i);

		if (json_is_object(json_array_get(value, i)))
			collect(section, json_array_get(value, i), at, found);
	}
	JSON_FOR_EACH_MEMBER (name, member, value) {
		cleanup_free char *path =
			xasprintf("%s%s%s", section->path, *section->path ? "." : "", name);
		cleanup_free char *at = xasprintf("%s/%s", pointer, name);
		const struct section *inner = find_section(path);

		if (inner)
			collect(inner, member, at, found);
		else if (!has_word(section->of_cilium, name) && !json_object_get(found, path))
			(void)json_object_set_new(found, path, json_string(at));
	}
}

json_t *own_fields_of(const json_t *spec)
{
	json_auto_t *found = json_object();
	json_t *fields;

	collect(sections, spec, "", found);
	fields = json_object_size(found) > 0 ? json_object() : NULL;
	JSON_FOR_EACH_MEMBER (path, pointer, found)
		(void)json_object_set(fields, path, json_true());
	return fields;
}

json_t *own_fields_guard(const json_t *spec, const char *pointer)
{
	json_auto_t *found = json_object();
	json_t *patch = json_array();

	collect(sections, spec, pointer, found);
	JSON_FOR_EACH_MEMBER (path, at, found)
		(void)json_array_append_new(
			patch, json_pack("{ss sO sO}", "op", "move", "from", at, "path", at));
	return patch;
}

// NOLINTNEXTLINE(misc-no-recursion): as deep as the spec, which the JSON parser limits
static bool has_path(const json_t *value, const char *path)
{
	const size_t len = strcspn(path, ".");
	const json_t *member = json_object_getn(value, path, len);

	JSON_FOR_EACH (element, value)
		if (has_path(element, path))
			return true;
	return member && (!path[len] || has_path(member, path + len + 1));
}

bool own_fields_are_missing(const json_t *spec, const json_t *fields)
{
	JSON_FOR_EACH_MEMBER (path, value, fields)
		if (!has_path(spec, path))
			return true;
	return false;
}

/* Adds the keys of the condition's list as metadata.managedFields has them. */
static void add_managed(const json_t *metadata, const char *type, json_t *fields)
{
	cleanup_free char *key = xasprintf("k:{\"type\":\"%s\"}", type);

	JSON_FOR_EACH (entry, json_object_get(metadata, "managedFields")) {
		const json_t *status = json_at(entry, "fieldsV1", "f:status");
		const json_t *condition = json_at(status, "f:conditions", key);

		JSON_FOR_EACH_MEMBER (
			name, value, json_object_get(condition, "f:" CONDITION_FIELDS))
			if (strncmp(name, "f:", 2) == 0)
				(void)json_object_set(fields, name + 2, json_true());
	}
}

/* The fields that the spec must have. While the list itself is hidden, a new generation does not show that the
 * user has removed a field: the server would have dropped it in any case. */
static json_t *expected_fields(const json_t *object, const char *type, const json_t *known)
{
	const json_t *metadata = json_object_get(object, "metadata");
	const json_t *condition = find_condition(json_object_get(object, "status"), type);
	json_t *listed = json_object_get(condition, CONDITION_FIELDS);
	json_t *fields;

	/* a backup may bring another spec with the same generation, but then also the list for it */
	if (listed && json_equal(json_object_get(condition, "observedGeneration"),
			      json_object_get(metadata, "generation")))
		return json_deep_copy(listed);
	fields = known ? json_deep_copy(known) : json_object();
	if (!listed)
		add_managed(metadata, type, fields);
	return fields;
}

char *own_fields_hidden(
	const json_t *object, const json_t *spec, const char *type, const json_t *known)
{
	json_auto_t *fields = expected_fields(object, type, known), *named = json_object();
	cleanup_buf struct buf text = BUF_INIT;

	JSON_FOR_EACH_MEMBER (path, value, fields) {
		cleanup_free char *first = xmemdup0(path, strcspn(path, "."));
		const char *name = json_object_get(spec, first) ? path : first;

		if (has_path(spec, path) || json_object_get(named, name))
			continue;
		(void)json_object_set(named, name, json_true());
		if (json_object_size(named) <= MAX_NAMED)
			buf_printf(&text, "%s%.64s", text.len ? ", " : "", name);
	}
	if (json_object_size(named) > MAX_NAMED)
		buf_printf(&text, " and %zu more", json_object_size(named) - MAX_NAMED);
	return text.len ? buf_take(&text) : NULL;
}

char *own_fields_explain(const char *kind, const char *name, const char *hidden)
{
	return xasprintf(
		"the API server hides fields of the %s %.100s (%s), probably because Cilium has replaced netclaim's CRDs. To restore them, " ADVICE_APPLY_CRDS
		". If they stay missing, a write has erased them: apply the configuration again, or delete this object and create it without them",
		kind, name, hidden);
}
