/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/check/config_conflicts.h"

#include "common/kube/documents/json_hash.h"
#include "common/record/json_member.h"

#define CHART_CONFIG "netclaim" /* the name of the chart's ClusterConfig */
#define ALL_NODES    ""

static char *selector_text(const json_t *labels, const json_t *expressions)
{
	json_auto_t *parts =
		json_pack("{sO* sO*}", "labels", json_object_size(labels) > 0 ? labels : NULL,
			"expressions", json_array_size(expressions) > 0 ? expressions : NULL);

	return json_object_size(parts) > 0 ? json_canonical(parts) : xstrdup(ALL_NODES);
}

/* Returns the name of another ClusterConfig that is certain to share nodes with this one, or NULL. */
static const char *find_rival(
	const struct config_conflicts *c, const char *name, const char *selector)
{
	const char *const rivals[] = {
		text_at(c->names, selector), text_at(c->names, ALL_NODES)};

	for (size_t i = 0; i < ARRAY_SIZE(rivals); i++)
		if (*rivals[i] && !str_equal(rivals[i], name))
			return rivals[i];
	if (str_equal(selector, ALL_NODES))
		JSON_FOR_EACH_MEMBER (unused, other, c->names)
			if (!str_equal(json_string_value(other), name))
				return json_string_value(other);
	return NULL;
}

static void report(const struct doc *doc, const char *rival, const char *name,
	struct strlist *warnings, struct strlist *advice)
{
	const bool has_chart = str_equal(name, CHART_CONFIG) || str_equal(rival, CHART_CONFIG);
	cleanup_free char *text = xasprintf(
		"%s: nodeSelector: the ClusterConfigs %.253s and %.253s select the same nodes, so if both are in one cluster, the newer one applies to no node: %s",
		doc_name(doc), rival, name,
		has_chart
			? "write all networks into the values from which the chart makes " CHART_CONFIG
			: "write all networks into one of them");

	str_sanitize(text);
	strlist_add(has_chart ? warnings : advice, text);
}

void config_conflicts_add(struct config_conflicts *c, const struct doc *doc,
	struct strlist *warnings, struct strlist *advice)
{
	const json_t *root = doc_root(doc);
	const json_t *given = json_object_get(json_object_get(root, "spec"), "nodeSelector");
	const bool is_values = !*text_at(root, "kind");
	const char *name =
		is_values ? CHART_CONFIG : text_at(json_object_get(root, "metadata"), "name");
	cleanup_free char *selector =
		is_values ? selector_text(json_object_get(root, "nodeSelector"), NULL)
			  : selector_text(json_object_get(given, "matchLabels"),
				    json_object_get(given, "matchExpressions"));
	const char *rival = find_rival(c, name, selector);

	if (rival)
		report(doc, rival, name, warnings, advice);
	if (!c->names)
		c->names = json_object();
	if (!json_object_get(c->names, selector))
		(void)json_object_set_new(c->names, selector, json_string(name));
}

void config_conflicts_fini(struct config_conflicts *c)
{
	json_decref(c->names);
}
