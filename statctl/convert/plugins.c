/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The first plugin makes the interface, and the others change it, so a later setting replaces an
 * earlier one. This file reads the list, and the fields that every plugin has.
 */
#include "statctl/convert/plugins.h"

#include "common/record/json_member.h"
#include "statctl/convert/chained.h"
#include "statctl/convert/interfaces.h"
#include "statctl/convert/ipam.h"
#include "statctl/convert/routes.h"
#include "statctl/convert/verify.h"

static void read_capabilities(struct section *plugin)
{
	cleanup_section struct section s = section_object(plugin, "capabilities");

	if (plugin->c->has_static_ipam || plugin->c->has_ranges)
		plugin->c->annotation_has_ips |= section_bool(&s, "ips").v;
	else
		section_drop(&s, "ips", REMARK_INCOMPLETE,
			"a pod with \"ips\" gets neither the addresses nor the routes of the network's IPAM: give such pods a definition with the IPAM static");
	plugin->c->annotation_has_mac |= section_bool(&s, "mac").v;
	section_report_rest(&s, REMARK_INCOMPLETE,
		"netclaim does not read this from a pod's annotation: put what a pod asks for into the parameters of its claim");
}

/* The version and the name describe the format, and have no counterpart. */
static void read_header(struct section *s, const char *definition)
{
	const char *name = section_text(s, "name");

	(void)section_text(s, "cniVersion");
	section_drop(
		s, "logLevel|logFile", REMARK_NOTE, "is not needed: netclaim has its own log");
	if (name && !str_equal(name, definition))
		section_remark(s, "name", REMARK_NOTE,
			"is not needed: the network is named after metadata.name, as pods know it");
}

static const struct plugin {
	const char *type;
	bool is_main;
	void (*read)(struct section *s);
} plugins[] = {
	{"macvlan", true, convert_macvlan},
	{"ipvlan", true, convert_ipvlan},
	{"vlan", true, convert_vlan},
	{"bridge", true, convert_bridge},
	{"cnv-bridge", true, convert_bridge}, /* its name in OpenShift Virtualization */
	{"host-device", true, convert_host_device},
	{"sriov", true, convert_sriov},
	{"tuning", false, convert_tuning},
	{"cnv-tuning", false, convert_tuning},
	{"sbr", false, convert_sbr},
	{"rdma", false, convert_rdma},
};

static void refuse_plugin(struct section *s, const char *type, bool is_first)
{
	if (!type)
		section_remark(s, "type", REMARK_ERROR, "is missing");
	else if (is_first && str_equal(type, "ib-sriov"))
		section_remark(s, "type", REMARK_ERROR,
			"ib-sriov is not converted: write a network with type: infiniband, see netclaim(5)");
	else if (is_first)
		section_remark(s, "type", REMARK_ERROR,
			"\"%.64s\" is not macvlan, ipvlan, vlan, bridge, host-device or sriov: keep this definition with Multus",
			type);
	else
		section_remark(s, "type", REMARK_INCOMPLETE,
			"the plugin \"%.64s\" is left out with all its settings: look for them among the parameters in netclaim(5), or keep this definition with Multus",
			type);
	section_skip_rest(s);
}

static void read_plugin(struct section *s, const char *definition, bool is_first)
{
	const char *type = section_text(s, "type");
	const struct plugin *plugin = NULL;

	for (size_t i = 0; i < ARRAY_SIZE(plugins); i++)
		if (str_equal(type, plugins[i].type) && plugins[i].is_main == is_first)
			plugin = &plugins[i];
	if (!plugin) {
		refuse_plugin(s, type, is_first);
		return;
	}
	read_header(s, definition);
	plugin->read(s);
	if (is_first)
		convert_ipam(s);
	read_capabilities(s);
	section_drop(s, "dns", REMARK_NOTE,
		"is left out, since Multus does not give it to the pod either: use the pod's dnsConfig");
	if (json_object_get(s->unread, "args"))
		section_drop(s, "args", REMARK_INCOMPLETE,
			"is left out: put its addresses and other settings into the parameters of the pod's claim");
}

static void read_plugins(const struct section *list, const char *definition, bool has_main)
{
	for (size_t i = 0; i < json_array_size(list->value); i++) {
		cleanup_section struct section plugin = section_element(list, i, JSON_OBJECT);

		if (plugin.value)
			read_plugin(&plugin, definition, has_main && i == 0);
	}
}

static void read_list(struct section *s, const char *definition)
{
	const struct section list = section_list(s, "plugins");

	read_header(s, definition);
	(void)section_list(s, "cniVersions");
	section_drop(s, "disableCheck|disableGC|loadOnlyInlinedPlugins", REMARK_NOTE,
		"is not needed: netclaim calls no plugins for the interface");
	if (list.value && json_array_size(list.value) == 0)
		section_remark(&list, NULL, REMARK_ERROR, "is empty");
	read_plugins(&list, definition, true);
}

/* A network's defaults are for many pods with a MAC address each. A child in mode passthru shares
 * that of its parent. */
static void complete_network(struct conversion *c)
{
	const bool has_mac =
		conversion_parameter(c, "interface", "hardwareAddr") && !c->annotation_has_mac;
	const bool has_addresses =
		conversion_parameter(c, "interface", "addresses") && !c->annotation_has_ips;

	if (str_equal(text_at(c->network, "mode"), "passthru"))
		conversion_set_parameter(c, "interface", "stableMAC", json_false());
	if ((has_mac || has_addresses) && !conversion_has_type(c, "sriov") &&
		!conversion_has_type(c, "nic"))
		conversion_set(c, "count", json_integer(1));
	if (json_object_size(c->parameters) > 0)
		conversion_set(c, "parameters", json_incref(c->parameters));
}

static void end_conversion(struct section *config)
{
	section_close(config);
	convert_main_table(config);
	complete_network(config->c);
	verify_network(config);
}

void convert_plugins(struct conversion *c, const char *name, const char *config)
{
	json_error_t why;
	json_auto_t *tree = json_loads(config, JSON_DECODE_ANY | JSON_REJECT_DUPLICATES, &why);
	struct section s = section_open(c, tree, "spec.config");

	if (!tree)
		section_remark(&s, NULL, REMARK_ERROR,
			"is not valid JSON in its line %d, column %d: %s", why.line, why.column,
			why.text);
	else if (!json_is_object(tree))
		section_remark(&s, NULL, REMARK_ERROR, "must be a JSON object");
	else if (!section_any(&s, "type") && section_any(&s, "plugins"))
		read_list(&s, name);
	else
		read_plugin(&s, name, true);
	end_conversion(&s);
}

void convert_plugin_chain(
	struct section *first, const struct section *chained, const char *name)
{
	read_plugin(first, name, true);
	read_plugins(chained, name, false);
	end_conversion(first);
}
