/* SPDX-License-Identifier: Apache-2.0 */
/* It follows RenderNetAttDef() in api/v1/helper.go of sriov-network-operator. */
#include "statctl/convert/sriov_network.h"

#include "common/record/json_member.h"
#include "statctl/convert/plugins.h"

/* The operator pastes such a field into the definition's JSON. The caller owns the result; NULL: it is absent or invalid. */
static json_t *read_json(struct section *spec, const char *field, bool is_list)
{
	const char *given = section_text(spec, field);
	cleanup_free char *text = NULL;
	json_error_t why;
	json_t *tree;

	if (!given)
		return NULL;
	text = is_list ? xasprintf("[%s]", given) : xstrdup(given);
	tree = json_loads(text, JSON_DECODE_ANY | JSON_REJECT_DUPLICATES, &why);
	if (!tree)
		section_remark(spec, field, REMARK_ERROR,
			"is not valid JSON in its line %d: %s", why.line, why.text);
	return tree;
}

static void copy_rate(struct section *spec, const char *from, json_t *plugin, const char *to)
{
	const struct rec_int rate = section_int(spec, from, 0, UINT32_MAX);

	if (rate.set)
		(void)json_object_set_new(plugin, to, json_integer(rate.v));
}

/* The configuration of sriov-cni. Fields with another name there are checked here, so that remarks have the name
 * that the user wrote. The caller owns the result. */
static json_t *read_plugin_fields(struct section *spec)
{
	static const char *const same[] = {
		"vlan", "vlanQoS", "vlanProto", "spoofChk", "trust", "logFile"};
	const char *log_level = section_text(spec, "logLevel");
	json_t *plugin = json_pack("{ss ss* ss*}", "type", "sriov", "link_state",
		section_choice(spec, "linkState", "auto|enable|disable"), "logLevel",
		str_equal(log_level, "info")
			? NULL
			: log_level); /* the API server adds that default */

	for (size_t i = 0; i < ARRAY_SIZE(same); i++)
		(void)json_object_set_new(
			plugin, same[i], json_shared(section_any(spec, same[i])));
	copy_rate(spec, "minTxRate", plugin, "min_tx_rate");
	copy_rate(spec, "maxTxRate", plugin, "max_tx_rate");
	(void)json_object_set_new(
		plugin, "capabilities", read_json(spec, "capabilities", false));
	(void)json_object_set_new(plugin, "ipam", read_json(spec, "ipam", false));
	return plugin;
}

void convert_sriov_network(struct section *spec, const char *name)
{
	struct conversion *c = spec->c;
	cleanup_free char *bare = vf_resource_read_name(spec);
	cleanup_free char *resource = bare ? xasprintf(OPERATOR_PREFIX "/%s", bare) : NULL;
	json_auto_t *plugin = read_plugin_fields(spec);
	json_auto_t *chained = read_json(spec, "metaPlugins", true);
	struct section first = section_open(c, plugin, "spec");
	const struct section rest = section_open(c, chained, "spec.metaPlugins");

	if (resource)
		section_remark(spec, "resourceName", REMARK_NOTE,
			"is taken to be %s: if the operator has another prefix, convert the NetworkAttachmentDefinition that it has made too",
			resource);
	c->line = section_line(spec, NULL);
	c->resource = resource;
	c->has_exact_names = false;
	convert_plugin_chain(&first, &rest, name);
	c->has_exact_names = true;
	c->resource = NULL;
}
