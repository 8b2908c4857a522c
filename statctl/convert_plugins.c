/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The first plugin makes the interface, and the others change it, so a later setting replaces an
 * earlier one. The fields are those of containernetworking/plugins 1.1 to 1.9 and of sriov-cni.
 *
 * A parent that the definition does not name is written as an object. Every reader of a
 * configuration refuses that, whereas a text could be taken for a name or a pattern.
 */
#include "statctl/convert_plugins.h"

#include "common/record/check.h"
#include "common/record/json_member.h"
#include "common/record/spelling.h"
#include "statctl/convert_ipam.h"
#include "statd/claims/parameters.h"
#include "statd/config/networks.h"

#define MAX_VLAN 4094

/* --- settings of several plugins ---------------------------------------------------------- */

static bool has_type(const struct conversion *c, const char *type)
{
	return str_equal(text_at(c->network, "type"), type);
}

/* In `parent` these characters would make a pattern. */
static int check_parent_name(const char *text, struct err *err)
{
	if (strpbrk(text, "*?[\\:"))
		return err_set(err, ERR_INVALID,
			"\"%.64s\" would be read as a pattern or an address: use the interface's name",
			text);
	return check_any_if_name(text, err);
}

/* The caller frees the result; NULL if the field is absent or wrong. */
static char *read_spelled(struct section *s, const char *name, char *(*spelling)(const char *),
	int (*check)(const char *, struct err *))
{
	const char *given = section_text(s, name);
	cleanup_free char *text = given ? spelling(given) : NULL;
	struct err err;

	if (!text)
		text = xstrdup_opt(given);
	if (!text || check(text, &err) == 0)
		return take_ptr(text);
	section_remark(s, name, REMARK_ERROR, "%s", err.message);
	return NULL;
}

static void read_mac(struct section *s)
{
	cleanup_free char *mac = read_spelled(s, "mac", spelling_of_mac, check_mac);

	if (!mac)
		return;
	if (has_type(s->c, "ipvlan")) {
		section_remark(s, "mac", REMARK_ERROR,
			"an ipvlan has the MAC address of its parent: remove the field");
		return;
	}
	conversion_set_parameter(s->c, "interface", "hardwareAddr", json_string(mac));
	section_remark(s, "mac", REMARK_NOTE,
		"every pod of the network gets this address: use it for one pod, or remove hardwareAddr for a lasting address of each pod");
}

static void read_mtu(struct section *s)
{
	const struct rec_int mtu = section_int(s, "mtu", 0, UINT16_MAX);

	if (mtu.v)
		conversion_set_parameter(s->c, "interface", "mtu", json_integer(mtu.v));
}

static void read_number(
	struct section *s, const char *from, int64_t max, const char *group, const char *to)
{
	const struct rec_int number = section_int(s, from, 0, max);

	if (number.set)
		conversion_set_parameter(s->c, group, to, json_integer(number.v));
}

static void read_runtime_mac(struct section *plugin)
{
	cleanup_section struct section runtime = section_object(plugin, "runtimeConfig");

	read_mac(&runtime);
	section_report_rest(&runtime, REMARK_INCOMPLETE,
		"is a setting for one pod, and left out: put it into the parameters of that pod's claim");
}

static void read_capabilities(struct section *plugin)
{
	cleanup_section struct section s = section_object(plugin, "capabilities");

	section_drop(&s, "ips", REMARK_INCOMPLETE,
		"netclaim does not read a pod's annotation: give a pod with \"ips\" a claim with interface.addresses");
	section_drop(&s, "mac", REMARK_INCOMPLETE,
		"netclaim does not read a pod's annotation: give a pod with \"mac\" a claim with interface.hardwareAddr");
	section_report_rest(&s, REMARK_INCOMPLETE,
		"netclaim does not read a pod's annotation: put what a pod asks for into the parameters of its claim");
}

/* The version and the name describe the format, and have no counterpart. */
static void read_header(struct section *s, const char *definition)
{
	const char *name = section_text(s, "name");

	(void)section_text(s, "cniVersion");
	if (name && !str_equal(name, definition))
		section_remark(s, "name", REMARK_NOTE,
			"is not needed: the network is named after metadata.name, as pods know it");
}

/* --- main plugins ------------------------------------------------------------------------- */

static void read_master(struct section *s, const char *type)
{
	conversion_set(s->c, "type", json_string(type));
	conversion_set(
		s->c, "parent", json_string(section_checked(s, "master", check_parent_name)));
	read_mtu(s);
	if (section_bool(s, "linkInContainer").v)
		section_remark(s, "linkInContainer", REMARK_ERROR,
			"the parent of a network is on the node: name that interface as master, or keep this definition with Multus");
	if (s->c->resource)
		section_remark(s, "type", REMARK_INCOMPLETE,
			"the annotation resourceName (%.253s) is left out: pods go to the nodes that have the parent; use a node selector if it meant more",
			s->c->resource);
}

static void read_macvlan(struct section *s)
{
	const char *mode = section_choice(s, "mode", "bridge|private|vepa|passthru");

	read_master(s, "macvlan");
	conversion_set(s->c, "mode", json_string(mode));
	read_mac(s);
	read_runtime_mac(s);
	section_drop(s, "bcqueuelen", REMARK_INCOMPLETE,
		"is left out: the kernel takes the longest queue of a parent's macvlans, so set it on one that the node keeps");
}

static void read_ipvlan(struct section *s)
{
	read_master(s, "ipvlan");
	conversion_set(s->c, "mode", json_string(section_choice(s, "mode", "l2|l3|l3s")));
}

static void read_vlan(struct section *s)
{
	const struct rec_int id = section_int(s, "vlanId", 1, MAX_VLAN);

	read_master(s, "macvlan");
	conversion_set(s->c, "vlan", json_integer(id.v));
	if (s->c->worst == REMARK_ERROR)
		return;
	if (!id.set || !json_object_get(s->c->network, "parent"))
		section_remark(s, id.set ? "master" : "vlanId", REMARK_ERROR, "is missing");
	else
		section_remark(s, "type", REMARK_NOTE,
			"a pod gets a macvlan in this VLAN, so that a node can have many: let the switch accept a MAC address for each pod");
}

/* what: the device that the user is to name. */
static void ask_for_parent(const struct section *s, const char *field, const char *what)
{
	conversion_set(s->c, "parent", json_pack("{ss}", "fillIn", what));
	section_remark(s, field, REMARK_INCOMPLETE,
		"the definition does not name the parent: replace its fillIn with %s; until then the network is refused",
		what);
}

/* The plugin uses the first of device, hwaddr, kernelpath and pciBusID. Multus replaces pciBusID
 * with the device of the resource. */
static void read_host_device(struct section *s)
{
	static const char *const fields[] = {"device", "hwaddr", "kernelpath", "pciBusID"};
	cleanup_section struct section runtime = section_object(s, "runtimeConfig");
	cleanup_free char *mac = read_spelled(s, "hwaddr", spelling_of_mac, check_mac);
	cleanup_free char *pci =
		read_spelled(s, "pciBusID", spelling_of_pci_addr, check_pci_addr);
	const char *path = section_text(s, "kernelpath"),
		   *id = section_text(&runtime, "deviceID");
	const char *name = section_checked(s, "device", check_parent_name);
	const char *const values[] = {name, mac, path, pci};
	const char *other = id ? id : s->c->resource;
	const char *parent = name ? name : mac;
	bool is_replaced = false;

	conversion_set(s->c, "type", json_string("nic"));
	if (!parent && !path && !other)
		parent = pci;
	if (parent) {
		conversion_set(s->c, "parent", json_string(parent));
		section_remark(s, "type", REMARK_NOTE,
			"a network of the type nic takes a PCI adapter: for a virtual function use the type sriov, for any other interface a macvlan");
	} else if (path || other) {
		json_auto_t *what = json_sprintf(
			"the name or PCI address of the adapter of %s", path ? path : other);

		ask_for_parent(s, path ? "kernelpath" : "type", json_string_value(what));
	} else if (s->c->worst != REMARK_ERROR) {
		section_remark(s, "device", REMARK_ERROR,
			"is missing, and so are hwaddr, kernelpath, pciBusID and the annotation resourceName");
	}
	for (size_t i = 0; i < ARRAY_SIZE(fields); i++) {
		if (values[i] && (is_replaced || (values[i] == pci && other)))
			section_remark(s, fields[i], REMARK_NOTE,
				"is left out, since the plugin finds the device by another field: remove it");
		is_replaced = is_replaced || values[i];
	}
	if (other && (parent || path))
		section_remark(s, "type", REMARK_INCOMPLETE,
			"%.253s is left out, since the plugin finds the device by another field: check the parent",
			other);
}

static void read_switch(struct section *s, const char *from, const char *to)
{
	const char *value = section_choice(s, from, "on|off");

	if (value)
		conversion_set_parameter(s->c, "vf", to, json_boolean(str_equal(value, "on")));
}

static void read_sriov(struct section *s)
{
	const struct rec_int vlan = section_int(s, "vlan", 0, MAX_VLAN);
	const char *protocol = section_choice(s, "vlanProto", "802.1q|802.1Q|802.1ad|802.1AD");
	const char *state = section_choice(s, "link_state", "auto|enable|disable");
	const char *device = section_text(s, "deviceID");
	const char *of = s->c->resource ? s->c->resource : device;
	json_auto_t *what = json_sprintf(
		"the name of the physical function%s%s", of ? " of " : "", of ? of : "");

	conversion_set(s->c, "type", json_string("sriov"));
	ask_for_parent(s, device ? "deviceID" : "type", json_string_value(what));
	if (vlan.v)
		conversion_set(s->c, "vlan", json_integer(vlan.v));
	else if (vlan.set)
		section_remark(s, "vlan", REMARK_NOTE,
			"0 is left out, so a function keeps a VLAN that was set by hand: add limits with vlans: [0] to clear it");
	read_number(s, "vlanQoS", 7, "vf", "qos");
	if (protocol)
		conversion_set_parameter(s->c, "vf", "vlanProto",
			json_string(strpbrk(protocol, "qQ") ? "802.1q" : "802.1ad"));
	read_switch(s, "spoofchk", "spoofChk");
	read_switch(s, "trust", "trust");
	if (state)
		conversion_set_parameter(s->c, "vf", "linkState", json_string(state));
	read_number(s, "min_tx_rate", UINT32_MAX, "vf", "minTxRate");
	read_number(s, "max_tx_rate", UINT32_MAX, "vf", "maxTxRate");
	read_mac(s);
	read_runtime_mac(s);
	section_drop(
		s, "logLevel|logFile", REMARK_NOTE, "is not needed: netclaim has its own log");
	section_drop(s, "mtu", REMARK_NOTE,
		"is left out, since sriov-cni does not set it either: use the parameter interface.mtu if it is meant");
	section_drop(s, "master", REMARK_NOTE,
		"is left out, since sriov-cni does not choose the function by it: use it as parent if it is right");
}

/* --- chained plugins ---------------------------------------------------------------------- */

/* Returns false if the sysctl is not one of the interface. tuning takes slashes for dots. */
static bool set_sysctl(struct conversion *c, const char *key, const char *value)
{
	static const struct {
		const char *prefix, *parameter;
	} maps[] = {
		{"net.ipv4.conf.IFNAME.", "interfaceSysctlIPv4"},
		{"net.ipv6.conf.IFNAME.", "interfaceSysctlIPv6"},
		{"net.ipv4.neigh.IFNAME.", "neighborSysctlIPv4"},
		{"net.ipv6.neigh.IFNAME.", "neighborSysctlIPv6"},
	};
	cleanup_free char *dotted = xstrdup(key);

	for (char *slash = dotted; (slash = strchr(slash, '/'));)
		*slash = '.';
	for (size_t i = 0; i < ARRAY_SIZE(maps); i++) {
		if (!str_has_prefix(dotted, maps[i].prefix))
			continue;
		conversion_set_parameter(c, maps[i].parameter, dotted + strlen(maps[i].prefix),
			json_string(value));
		return true;
	}
	return false;
}

static void read_sysctls(struct section *tuning)
{
	struct section s = section_object(tuning, "sysctl");

	JSON_FOR_EACH_MEMBER (key, value, s.value) {
		if (!json_is_string(value))
			section_remark(&s, key, REMARK_ERROR, "must be a text in quotes");
		else if (!set_sysctl(s.c, key, json_string_value(value)))
			section_remark(&s, key, REMARK_INCOMPLETE,
				"is left out: write IFNAME for the network's interface, or set it in the pod's securityContext.sysctls");
	}
	section_skip_rest(&s);
}

static void read_tuning_settings(struct section *s)
{
	const struct rec_bool promiscuous = section_bool(s, "promisc");
	const struct rec_bool multicast = section_bool(s, "allmulti");

	read_sysctls(s);
	read_mtu(s);
	read_mac(s);
	read_number(s, "txQLen", INT32_MAX, "interface", "txQueueLen");
	if (promiscuous.v ||
		(promiscuous.set && conversion_parameter(s->c, "interface", "promiscuous")))
		conversion_set_parameter(
			s->c, "interface", "promiscuous", json_boolean(promiscuous.v));
	if (multicast.set)
		conversion_set_parameter(
			s->c, "interface", "allMulticast", json_boolean(multicast.v));
}

static void read_tuning(struct section *s)
{
	cleanup_section struct section args = section_object(s, "args");
	cleanup_section struct section overrides = section_object(&args, "cni");

	read_tuning_settings(s);
	read_runtime_mac(s);
	read_tuning_settings(&overrides);
	section_drop(s, "dataDir", REMARK_NOTE,
		"is not needed: netclaim keeps its own record of what to restore");
}

static void read_sbr(struct section *s)
{
	if (section_int(s, "table", 0, UINT32_MAX).set)
		section_remark(s, "table", REMARK_INCOMPLETE,
			"is left out: add the parameter rules, with the subnet as source and this table");
	else
		convert_source_routing(s);
	section_drop(s, "gateways", REMARK_INCOMPLETE,
		"is left out: add a default route by each of them to routes");
	section_drop(s, "addSourceHints", REMARK_NOTE,
		"is not needed: the main table keeps the route to the subnet");
}

/* --- the configuration -------------------------------------------------------------------- */

static const struct plugin {
	const char *type;
	bool is_main;
	void (*read)(struct section *s);
} plugins[] = {
	{"macvlan", true, read_macvlan},
	{"ipvlan", true, read_ipvlan},
	{"vlan", true, read_vlan},
	{"host-device", true, read_host_device},
	{"sriov", true, read_sriov},
	{"tuning", false, read_tuning},
	{"sbr", false, read_sbr},
};

static void refuse_plugin(struct section *s, const char *type, bool is_first)
{
	if (!type)
		section_remark(s, "type", REMARK_ERROR, "is missing");
	else if (is_first)
		section_remark(s, "type", REMARK_ERROR,
			"\"%.64s\" is not macvlan, ipvlan, vlan, host-device or sriov: keep this definition with Multus",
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

static void read_list(struct section *s, const char *definition)
{
	const struct section list = section_list(s, "plugins");

	read_header(s, definition);
	(void)section_list(s, "cniVersions");
	section_drop(s, "disableCheck|disableGC|loadOnlyInlinedPlugins", REMARK_NOTE,
		"is not needed: netclaim calls no plugins for the interface");
	if (list.value && json_array_size(list.value) == 0)
		section_remark(&list, NULL, REMARK_ERROR, "is empty");
	for (size_t i = 0; i < json_array_size(list.value); i++) {
		cleanup_section struct section plugin = section_element(&list, i, JSON_OBJECT);

		if (plugin.value)
			read_plugin(&plugin, definition, i == 0);
	}
}

/* Checks the parameters as a node does, with those that the network adds. */
static void check_parameters(const struct section *config)
{
	const struct conversion *c = config->c;
	json_auto_t *all = json_deep_copy(c->parameters);
	struct device_config decoded = {0};
	struct err err;

	if (has_type(c, "sriov") && json_object_get(c->network, "vlan"))
		(void)json_object_set(all, "vlan", json_object_get(c->network, "vlan"));
	if (!conversion_parameter(c, "interface", "addresses"))
		(void)json_object_del(json_object_get(all, "interface"), "sourceRouting");
	if (parameters_read(all, &decoded, &err) != 0 || parameters_check(&decoded, &err) < 0)
		section_remark(
			config, NULL, REMARK_ERROR, "netclaim would refuse %s", err.message);
	rec_fini(&rec_device_config, &decoded);
}

/* Checks the rest as a node does, with a name and a parent in place of those that come later. */
static void check_network(const struct section *config)
{
	json_auto_t *tree = json_copy(config->c->network);
	struct network network = {0};
	struct err err;

	(void)json_object_set_new(tree, "name", json_string("name"));
	if (json_is_object(json_object_get(tree, "parent")))
		(void)json_object_set_new(tree, "parent", json_string("parent"));
	if (rec_decode(&rec_network, tree, REC_STRICT, "", NULL, &network, &err) < 0)
		section_remark(
			config, NULL, REMARK_ERROR, "netclaim would refuse %s", err.message);
	rec_fini(&rec_network, &network);
}

/* A network's defaults are for many pods with a MAC address each. A child in mode passthru shares
 * that of its parent. */
static void complete_network(struct conversion *c)
{
	const bool has_mac = conversion_parameter(c, "interface", "hardwareAddr");
	const bool has_addresses = conversion_parameter(c, "interface", "addresses");

	if (str_equal(text_at(c->network, "mode"), "passthru"))
		conversion_set_parameter(c, "interface", "stableMAC", json_false());
	if ((has_mac || has_addresses) && (has_type(c, "macvlan") || has_type(c, "ipvlan")))
		conversion_set(c, "count", json_integer(1));
	if (json_object_size(c->parameters) > 0)
		conversion_set(c, "parameters", json_incref(c->parameters));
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
	section_close(&s);
	convert_default_route(&s);
	complete_network(c);
	if (c->worst != REMARK_ERROR)
		check_parameters(&s);
	if (c->worst != REMARK_ERROR)
		check_network(&s);
}
