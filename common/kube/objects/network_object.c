/* SPDX-License-Identifier: Apache-2.0 */
#include "common/kube/objects/network_object.h"

#include "common/record/json_member.h"

static json_t *entry_of(const json_t *object, const json_t *group)
{
	json_t *entry = json_object();

	(void)json_object_update(entry, json_object_get(object, "spec"));
	(void)json_object_del(entry, NETWORK_GROUPS);
	(void)json_object_update(entry, (json_t *)(uintptr_t)group);
	json_copy_member(entry, json_object_get(object, "metadata"), "name");
	return entry;
}

json_t *network_object_entries(const json_t *object)
{
	json_t *entries = json_array();

	JSON_FOR_EACH (group, json_at(object, "spec", NETWORK_GROUPS))
		(void)json_array_append_new(entries, entry_of(object, group));
	if (json_array_size(entries) == 0)
		(void)json_array_append_new(entries, entry_of(object, nullptr));
	return entries;
}

json_t *network_object_as_cluster_config(const json_t *object)
{
	const json_t *own = json_object_get(object, "status");
	json_t *status =
		json_is_object(own) ? json_copy((json_t *)(uintptr_t)own) : json_object();

	if (json_object_get(own, "name"))
		(void)json_object_set_new(
			status, "networks", json_pack("[o]", json_shared(own)));
	return json_pack("{sO* s{s{so}} so}", "metadata", json_object_get(object, "metadata"),
		"spec", "spec", "networks", network_object_entries(object), "status", status);
}

static bool all_have(const json_t *groups, const char *field, const json_t *value)
{
	JSON_FOR_EACH (group, groups)
		if (!json_equal(json_object_get(group, field), value))
			return false;
	return true;
}

json_t *network_object_of_entries(const json_t *entries, const char *name)
{
	json_auto_t *groups = json_array();
	json_t *spec = json_object();

	JSON_FOR_EACH (entry, entries)
		if (str_equal(text_at(entry, "name"), name))
			(void)json_array_append_new(
				groups, json_copy((json_t *)(uintptr_t)entry));
	JSON_FOR_EACH_MEMBER (field, value, json_array_get(groups, 0))
		if (all_have(groups, field, value))
			(void)json_object_set_new(spec, field, json_shared(value));
	JSON_FOR_EACH_MEMBER (field, unused, spec)
		for (size_t i = 0; i < json_array_size(groups); i++)
			(void)json_object_del(json_array_get(groups, i), field);
	(void)json_object_del(spec, "name");
	if (json_array_size(groups) > 1)
		(void)json_object_set(spec, NETWORK_GROUPS, groups);
	return json_pack("{ss ss s{ss} so}", "apiVersion", NETWORK_API_VERSION, "kind",
		NETWORK_KIND, "metadata", "name", name, "spec", spec);
}

/* A network with a vfPool also selects its own name, under which a node publishes the VFs until it has
 * applied the vfPool. The chart's netclaim.selector is the same, for the classes of Multus's annotation. */
json_t *network_device_class(const json_t *entries, const char *name, const char *driver)
{
	json_t *labels = json_pack("{ss}", CLASS_LABEL_NETWORK, name);
	cleanup_strlist struct strlist pools = {};
	cleanup_free char *listed = nullptr, *condition = nullptr;

	strlist_add(&pools, name);
	JSON_FOR_EACH (entry, entries) {
		cleanup_free char *label =
			xasprintf(CLASS_LABEL_VF_POOL "%s", text_at(entry, "vfPool"));

		if (!str_equal(text_at(entry, "name"), name) || !*text_at(entry, "vfPool"))
			continue;
		strlist_add_once(&pools, text_at(entry, "vfPool"));
		(void)json_object_set_new(labels, label, json_string("true"));
	}
	listed = strlist_join(&pools, "\",\"");
	condition =
		pools.n > 1 ? xasprintf("in [\"%s\"]", listed) : xasprintf("== \"%s\"", name);
	return json_pack("{ss ss s{so so} s{so s[{s{so}}] s[{s{ss s{ss}}}]}}", "apiVersion",
		"resource.k8s.io/v1", "kind", "DeviceClass", "metadata", "name",
		json_sprintf("%s.%s", name, driver), "labels", labels, "spec",
		"extendedResourceName", json_sprintf("%s/%s", driver, name), "selectors", "cel",
		"expression",
		json_sprintf("device.driver == \"%s\" && device.attributes[\"%s\"].pool %s",
			driver, driver, condition),
		"config", "opaque", "driver", driver, "parameters", "pool", name);
}
