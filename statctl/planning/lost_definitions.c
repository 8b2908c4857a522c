/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/planning/lost_definitions.h"

#include "common/record/json_member.h"
#include "common/record/multus_keys.h"
#include "statd/plan/claim_annotation.h"

JSON_MASK(asking_annotations_mask, {MULTUS_NETWORKS, NULL}, {MULTUS_TAKEN, NULL});
JSON_MASK(asking_metadata_mask, {"name", NULL}, {"namespace", NULL},
	{"annotations", &asking_annotations_mask});
JSON_MASK(asking_pod_mask, {"metadata", &asking_metadata_mask});
const struct json_mask *const lost_definitions_pod_mask = &asking_pod_mask;

/* The name of the network that has "NAMESPACE/NAME", or else "NAME" for all namespaces. NULL if there is none. */
static const char *find_owner(const json_t *networks, const char *definition)
{
	const char *slash = strchr(definition, '/');

	JSON_FOR_EACH (network, networks)
		if (json_has_text(json_object_get(network, "definitions"), definition))
			return text_at(network, "name");
	return slash ? find_owner(networks, slash + 1) : NULL;
}

/* name: of a network, or NULL for any. */
static bool loses_definition(const struct lost_definitions *lost, const char *name)
{
	JSON_FOR_EACH (network, lost->before)
		JSON_FOR_EACH (each, json_object_get(network, "definitions"))
			if ((!name || str_equal(text_at(network, "name"), name)) &&
				json_is_string(each) &&
				!find_owner(lost->after, json_string_value(each)))
				return true;
	return false;
}

bool lost_definitions_exist(const struct lost_definitions *lost)
{
	return loses_definition(lost, NULL);
}

void lost_definitions_add_pod(void *ctx, const json_t *pod)
{
	const json_t *metadata = json_object_get(pod, "metadata"),
		     *annotations = json_object_get(metadata, "annotations");
	const char *namespace = text_at(metadata, "namespace"),
		   *text = text_at(annotations, json_object_get(annotations, MULTUS_TAKEN)
							? MULTUS_TAKEN
							: MULTUS_NETWORKS);
	struct lost_definitions *lost = ctx;
	struct selections entries = {};
	struct err invalid;

	if (!lost->users)
		lost->users = json_object();
	if (*text && annotation_parse(text, namespace, &entries, &invalid) == 0)
		LIST_FOR_EACH (const struct selection, entry, &entries) {
			cleanup_free char *definition =
				xasprintf("%s/%s", entry->namespace, entry->name);
			const char *network = find_owner(lost->before, definition);
			cleanup_free char *key = NULL;

			if (!network || find_owner(lost->after, definition))
				continue;
			key = xasprintf(
				"%s %s/%s", network, namespace, text_at(metadata, "name"));
			(void)json_object_set_new(lost->users, key, json_string(definition));
		}
	selections_fini(&entries);
}

static void set_verdict(struct planned_pod *pod, enum check_result result, const char *reason)
{
	if (pod->verdict)
		check_verdict_fini(pod->verdict);
	else
		pod->verdict = xcalloc(1, sizeof(*pod->verdict));
	*pod->verdict = check_verdict_make(result, reason);
}

void lost_definitions_apply(const struct lost_definitions *lost, struct node_plan *plan)
{
	LIST_FOR_EACH (struct planned_pod, pod, &plan->pods) {
		cleanup_free char *key =
			xasprintf("%s %s/%s", pod->pool, pod->namespace, pod->name);
		const char *definition = text_at(lost->users, key);
		cleanup_free char *why = NULL;

		if (planned_result(pod->verdict) == CHECK_BAD)
			continue;
		if (*definition) {
			why = xasprintf(
				lost->is_beside_multus
					? "pods that name %s in their annotation would be left to Multus, which was not tried"
					: "its annotation names %s, which no network would serve: keep it in definitions, with the value multusAnnotation.enabled",
				definition);
			set_verdict(
				pod, lost->is_beside_multus ? CHECK_NOT_MADE : CHECK_BAD, why);
		} else if (lost->is_unread && loses_definition(lost, pod->pool)) {
			set_verdict(pod, CHECK_NOT_MADE,
				"definitions: the pods of all namespaces cannot be listed, so it is unknown whether they name a removed one");
		}
	}
}

void lost_definitions_fini(struct lost_definitions *lost)
{
	json_decref(take_ptr(lost->users));
}
