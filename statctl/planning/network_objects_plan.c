/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/planning/network_objects_plan.h"

#include "common/kube/objects/network_object.h"
#include "common/kube/objects/node_config.h"
#include "common/record/json_member.h"
#include "statctl/relay/relay.h"

static int compare_age(const void *a, const void *b)
{
	const json_t *x = *(const json_t *const *)a, *y = *(const json_t *const *)b;
	const int by_time = strcmp(text_at(json_object_get(x, "metadata"), "creationTimestamp"),
		text_at(json_object_get(y, "metadata"), "creationTimestamp"));

	return by_time ? by_time : strcmp(object_name(x), object_name(y));
}

/* The nodes run the last good version of a Network that is stalled, or none. */
static json_t *entries_in_force(const json_t *object)
{
	const json_t *status = json_object_get(object, "status");
	json_auto_t *fallback = status_open_fallback(status);

	return status_why_stalled(status) ? json_incref(json_object_get(fallback, "networks"))
					  : network_object_entries(object);
}

static void add_planned(struct planned_objects *to, const json_t *object)
{
	json_auto_t *entries = network_object_entries(object);

	(void)json_array_extend(to->after, entries);
	(void)json_array_extend(to->new, entries);
}

void planned_objects_init(
	struct planned_objects *ret, const json_t *present, const json_t *planned)
{
	const size_t n = json_array_size(present);
	cleanup_free const json_t **by_age = xcalloc(n + 1, sizeof(json_t *));
	json_auto_t *by_name = json_object();

	*ret = (struct planned_objects){json_array(), json_array(), json_array(), json_array()};
	JSON_FOR_EACH (object, planned)
		(void)json_object_set_new(by_name, object_name(object), json_shared(object));
	JSON_FOR_EACH_AT (i, object, present)
		by_age[i] = object;
	qsort(by_age, n, sizeof(json_t *), compare_age);
	for (size_t i = 0; i < n; i++) {
		const json_t *successor = json_object_get(by_name, object_name(by_age[i]));
		json_auto_t *entries = entries_in_force(by_age[i]);

		(void)json_array_extend(ret->before, entries);
		(void)json_array_extend(successor ? ret->old : ret->after, entries);
		if (successor)
			add_planned(ret, successor);
		(void)json_object_del(by_name, object_name(by_age[i]));
	}
	JSON_FOR_EACH_MEMBER (name, object, by_name)
		add_planned(ret, object);
}

void planned_objects_fini(struct planned_objects *objects)
{
	json_decref(objects->before);
	json_decref(objects->after);
	json_decref(objects->old);
	json_decref(objects->new);
}

json_t *spec_with_objects(const json_t *spec, const json_t *entries)
{
	json_t *all = spec ? json_copy((json_t *)(uintptr_t)spec) : json_object();
	json_auto_t *networks = json_array();

	(void)json_array_extend(networks, json_object_get(spec, "networks"));
	(void)json_array_extend(networks, (json_t *)(uintptr_t)entries);
	if (json_array_size(entries) > 0)
		(void)json_object_set(all, "networks", networks);
	return all;
}

static void report_name(struct plan_report *report, const char *name)
{
	plan_findings_add(plan_findings_of(report, name), CHECK_BAD,
		"a Network and a ClusterConfig, or the chart's values, would both have this name, and only the earlier one is served: rename one, or to move the network, remove the earlier one afterwards",
		nullptr);
}

void planned_objects_check_names(const struct planned_objects *objects,
	const json_t *cluster_configs, const json_t *planned_spec, struct plan_report *report)
{
	JSON_FOR_EACH (entry, json_object_get(planned_spec, "networks"))
		if (json_find_by(objects->after, "name", text_at(entry, "name")))
			report_name(report, text_at(entry, "name"));
	JSON_FOR_EACH (config, planned_spec ? nullptr : cluster_configs)
		JSON_FOR_EACH (
			entry, json_object_get(json_at(config, "spec", "spec"), "networks"))
			if (json_find_by(objects->new, "name", text_at(entry, "name")))
				report_name(report, text_at(entry, "name"));
}
