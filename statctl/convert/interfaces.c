/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The fields are those of containernetworking/plugins 1.1 to 1.9 and of sriov-cni.
 *
 * A parent that the definition does not name is written as an object. Every reader of a
 * configuration refuses that, whereas a text could be taken for a name or a pattern.
 */
#include "statctl/convert/interfaces.h"

#include "common/record/check.h"
#include "common/record/json_member.h"
#include "common/record/spelling.h"
#include "statctl/convert/link.h"
#include "statctl/convert/vf_resources.h"

#define MAX_VLAN        4094
#define DEFAULT_BRIDGE  "cni0"
#define BRIDGE_RESOURCE "bridge.network.kubevirt.io/" /* followed by the bridge's name */

/* Multus takes a device of this resource for each entry, so the pods request it. has_variables: a device plugin also
 * names the devices in the containers' variables PCIDEVICE_*. */
static void replace_resource(const struct section *s, bool has_variables)
{
	struct err err;

	if (!s->c->resource || check_resource_name(s->c->resource, &err) < 0)
		return;
	conversion_set(s->c, "replacesResource", json_string(s->c->resource));
	if (has_variables)
		conversion_set(s->c, "resourceName", json_string(s->c->resource));
}

static void report_resource(const struct section *s)
{
	if (s->c->resource)
		section_remark(s, "type", REMARK_INCOMPLETE,
			"the annotation resourceName (%.253s) is left out: pods go to the nodes that have the parent; use a node selector if it meant more",
			s->c->resource);
}

static void read_master(struct section *s, const char *type)
{
	conversion_set(s->c, "type", json_string(type));
	conversion_set(
		s->c, "parent", json_string(section_checked(s, "master", check_parent_name)));
	convert_mtu(s);
	if (section_bool(s, "linkInContainer").v)
		section_remark(s, "linkInContainer", REMARK_ERROR,
			"the parent of a network is on the node: name that interface as master, or keep this definition with Multus");
	report_resource(s);
}

void convert_macvlan(struct section *s)
{
	const char *mode = section_choice(s, "mode", "bridge|private|vepa|passthru");

	read_master(s, "macvlan");
	conversion_set(s->c, "mode", json_string(mode));
	convert_mac(s);
	convert_runtime_mac(s);
	section_drop(s, "bcqueuelen", REMARK_INCOMPLETE,
		"is left out: the kernel takes the longest queue of a parent's macvlans, so set it on one that the node keeps");
}

void convert_ipvlan(struct section *s)
{
	read_master(s, "ipvlan");
	conversion_set(s->c, "mode", json_string(section_choice(s, "mode", "l2|l3|l3s")));
}

void convert_vlan(struct section *s)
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

static void read_bridge_vlan(struct section *s)
{
	const struct rec_int vlan = section_int(s, "vlan", 0, MAX_VLAN);
	const struct rec_bool keeps_default = section_bool(s, "preserveDefaultVlan");

	section_drop(s, "vlanTrunk", REMARK_INCOMPLETE,
		"is left out, since a port has one VLAN: make a network for each, or keep this definition with Multus");
	if (!vlan.v)
		return;
	conversion_set(s->c, "vlan", json_integer(vlan.v));
	if (vlan.v != 1 && (keeps_default.v || !keeps_default.set))
		section_remark(s, "vlan", REMARK_NOTE,
			"the plugin also leaves the port in the bridge's default VLAN, and netclaim does not: add a second network if the pod must hear that VLAN");
}

void convert_bridge(struct section *s)
{
	const char *given = section_checked(s, "bridge", check_parent_name);
	const char *name = given ? given : DEFAULT_BRIDGE;
	cleanup_free char *resource = xasprintf(BRIDGE_RESOURCE "%s", name);

	conversion_set(s->c, "type", json_string("bridge"));
	conversion_set(s->c, "parent", json_string(name));
	read_bridge_vlan(s);
	section_remark(s, "bridge", REMARK_NOTE,
		"the plugin creates a missing bridge, and netclaim does not: let the nodes' own configuration create %s%s",
		name, json_object_get(s->c->network, "vlan") ? " with vlan_filtering" : "");
	if (str_equal(s->c->resource, resource))
		replace_resource(s, false);
	else
		report_resource(s);
	convert_mtu(s);
	convert_runtime_mac(s);
	section_drop(s, "isGateway|isDefaultGateway", REMARK_INCOMPLETE,
		"is left out: let the nodes' own configuration give the bridge the gateway's address and forward packets; add nodeLocal: true to a network with a range, and a default route if the pod needs it");
	section_drop(s, "ipMasq", REMARK_INCOMPLETE,
		"is left out: netclaim sets up no NAT, so add it to the nodes' firewall");
	section_drop(s, "forceAddress|ipMasqBackend", REMARK_NOTE,
		"is not needed: netclaim gives the bridge no address and no NAT");
	section_drop(s, "promiscMode", REMARK_NOTE,
		"is a setting of the bridge itself, and left out: set it in the nodes' own configuration if they need it");
	section_drop(s, "enabledad", REMARK_NOTE,
		"is left out: netclaim checks static addresses, and those of ranges as conflictDetection says");
	if (section_bool(s, "macspoofchk").v)
		conversion_set(s->c, "macSpoofCheck", json_true());
	if (section_bool(s, "disableContainerInterface").v)
		conversion_set_parameter(s->c, "interface", "staysDown", json_true());
	section_drop(s, "hairpinMode|portIsolation", REMARK_INCOMPLETE,
		"is left out, since netclaim has no such setting: keep this definition with Multus if the pod needs it");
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
void convert_host_device(struct section *s)
{
	static const char *const fields[] = {"device", "hwaddr", "kernelpath", "pciBusID"};
	cleanup_section struct section runtime = section_object(s, "runtimeConfig");
	cleanup_free char *mac = section_spelled(s, "hwaddr", spelling_of_mac, check_mac);
	cleanup_free char *pci =
		section_spelled(s, "pciBusID", spelling_of_pci_addr, check_pci_addr);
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
		if (!path)
			replace_resource(s, true);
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

static bool has_described_resource(const struct conversion *c)
{
	struct err err;

	return c->vf_resources && vf_resources_find(c->vf_resources, c->resource) &&
	       check_resource_name(c->resource, &err) == 0;
}

void convert_sriov(struct section *s)
{
	const struct rec_int vlan = section_int(s, "vlan", 0, MAX_VLAN);
	const char *protocol = section_choice(s, "vlanProto", "802.1q|802.1Q|802.1ad|802.1AD");
	const char *state = section_choice(s, "link_state", "auto|enable|disable");
	const char *device = section_text(s, "deviceID");
	const char *of = s->c->resource ? s->c->resource : device;
	const bool is_described = has_described_resource(s->c);
	json_auto_t *what = json_sprintf(
		"the name of the physical function%s%s", of ? " of " : "", of ? of : "");

	conversion_set(s->c, "type", json_string("sriov"));
	if (is_described) /* vf_networks.c replaces it */
		conversion_set(s->c, "parent", json_pack("{sO}", "fillIn", what));
	else
		ask_for_parent(s, device ? "deviceID" : "type", json_string_value(what));
	if (is_described && device)
		section_remark(s, "deviceID", REMARK_NOTE,
			"is left out, since Multus replaces it with a VF of the resource: remove it");
	if (!is_described && s->c->resource)
		section_remark(s, "type", REMARK_NOTE,
			"the input does not describe the resource %.253s: add its " NODE_POLICY_KIND
			" or the device plugin's ConfigMap, which name the PF",
			s->c->resource);
	replace_resource(s, true);
	if (vlan.v)
		conversion_set(s->c, "vlan", json_integer(vlan.v));
	else if (vlan.set)
		section_remark(s, "vlan", REMARK_NOTE,
			"0 is left out, so a function keeps a VLAN that was set by hand: add limits with vlans: [0] to clear it");
	convert_number(s, "vlanQoS", 7, "vf", "qos");
	if (protocol)
		conversion_set_parameter(s->c, "vf", "vlanProto",
			json_string(strpbrk(protocol, "qQ") ? "802.1q" : "802.1ad"));
	read_switch(s, "spoofchk", "spoofChk");
	read_switch(s, "trust", "trust");
	if (state)
		conversion_set_parameter(s->c, "vf", "linkState", json_string(state));
	convert_number(s, "min_tx_rate", UINT32_MAX, "vf", "minTxRate");
	convert_number(s, "max_tx_rate", UINT32_MAX, "vf", "maxTxRate");
	convert_mac(s);
	convert_runtime_mac(s);
	if (section_bool(s, "isRDMA").v)
		conversion_set_parameter(s->c, NULL, "rdma", json_true());
	else if (!is_described && json_object_size(section_any(s, "ipam")) == 0)
		section_remark(s, "ipam", REMARK_NOTE,
			"there is none: if the functions are for DPDK, add the parameter driver: vfio-pci");
	section_drop(s, "mtu", REMARK_NOTE,
		"is left out, since sriov-cni does not set it either: use the parameter interface.mtu if it is meant");
	section_drop(s, "master", REMARK_NOTE,
		"is left out, since sriov-cni does not choose the function by it: use it as parent if it is right");
}
