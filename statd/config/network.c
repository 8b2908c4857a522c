/* SPDX-License-Identifier: Apache-2.0 */
/* The fields of a network, and what one network cannot have together. */
#include <inttypes.h>
#include <string.h>

#include "common/base/siphash.h"
#include "common/kube/documents/json_hash.h"
#include "common/kube/objects/network_addresses.h"
#include "common/record/check.h"
#include "common/record/json_member.h"
#include "statd/config/networks.h"
#include "statd/config/vf_division.h"

#define MAX_NAME                                                                               \
	40 /* with a number it is the name of a device, and with the driver's of a class */
#define MAX_PARENT   127
#define MAX_EXCLUDED 256
#define MAX_COUNT    4096

const char *const network_type_names[] = {[NETWORK_MACVLAN] = "macvlan",
	[NETWORK_IPVLAN] = "ipvlan",
	[NETWORK_BRIDGE] = "bridge",
	[NETWORK_SRIOV] = "sriov",
	[NETWORK_NIC] = "nic",
	[NETWORK_INFINIBAND] = "infiniband",
	NULL};

/* A network whose ranges have the gateway's family has it in one of their subnets. */
[[nodiscard]] static int check_gateway_of_ranges(
	const json_t *ranges, const char *field, const char *text, struct err *err)
{
	const struct ip_prefix gateway = ip_prefix_from(text);
	bool has_family = false;

	if (ip_prefix_is_link_local(&gateway))
		return 0;
	JSON_FOR_EACH (range, ranges) {
		const struct ip_prefix subnet = ip_prefix_from(text_at(range, "subnet"));

		if (ip_prefix_has(&subnet, &gateway))
			return 0;
		has_family |= subnet.bits == gateway.bits;
	}
	return has_family ? err_set(err, ERR_INVALID, "%s: %s is in no subnet of this network",
				    field, text)
			  : 0;
}

[[nodiscard]] static int check_ranges(const struct network *n, struct err *err)
{
	json_auto_t *written = rec_encode(&rec_network, n),
		    *ranges = network_ranges(written, err);

	if (!ranges || pool_check_gateways(&n->pool, err) < 0)
		return -1;
	if (n->gateway && n->pool.gateways.n > 0)
		return err_set(err, ERR_INVALID,
			"gateway: cannot be used with gateways: move it into that list");
	for (size_t i = 0; i < n->pool.gateways.n; i++)
		if (check_gateway_of_ranges(ranges, "gateways", n->pool.gateways.v[i], err) < 0)
			return -1;
	if (!n->gateway || network_has_own_range(written)) /* checked with that range */
		return 0;
	if (check_gateway(n->gateway, err) < 0)
		return err_wrap(err, "gateway");
	return check_gateway_of_ranges(ranges, "gateway", n->gateway, err);
}

[[nodiscard]] static int check_addresses(const struct network *n, struct err *err)
{
	const struct address_pool *a = &n->addresses;
	const char *ranges = n->address    ? "address"
			     : n->subnet   ? "subnet"
			     : a->ranges.n ? "ranges"
					   : NULL,
		   *source = NULL;
	const char *const sources[] = {ranges, n->dhcp.v ? "dhcp" : NULL,
		a->ipam ? "ipam" : NULL, n->address_pool ? "addressPool" : NULL};

	for (size_t i = 0; i < ARRAY_SIZE(sources); i++) {
		if (source && sources[i])
			return err_set(err, ERR_INVALID,
				"%s: the network has its addresses from %s already: remove one of them",
				sources[i], source);
		source = source ? source : sources[i];
	}
	for (size_t i = 0; i < rec_shared_addresses.n_fields && (!source || n->address_pool);
		i++) {
		const struct rec_field *field = rec_field_at(&rec_shared_addresses, i);

		if (rec_is_set(field, (const char *)a + field->offset))
			return err_set(err, ERR_INVALID,
				"%s: needs subnet, ranges, dhcp or ipam%s", field->name,
				str_equal(field->name, "routes")
					? "; other routes belong into parameters"
					: "");
	}
	if (!n->dhcp.v && (n->of_dhcp.host_name.set || n->of_dhcp.client_id.set))
		return err_set(err, ERR_INVALID, "%s: needs dhcp: true",
			n->of_dhcp.host_name.set ? "dhcpHostName" : "dhcpClientID");
	return check_ranges(n, err);
}

/* The first field about addresses that only the kernel can put into effect, or NULL. */
static const char *field_needing_link(const struct network *n)
{
	const struct address_pool *a = &n->addresses;

	return n->dhcp.v                 ? "dhcp"
	       : a->ipam                 ? "ipam"
	       : a->routes.n > 0         ? "routes"
	       : a->discovery.v          ? "discovery"
	       : a->conflict_detection.v ? "conflictDetection"
					 : NULL;
}

static bool turns_advertisements_off(const struct device_config *c)
{
	const char *accept_ra = strmap_get(&c->sysctl_ipv6, "accept_ra");

	return accept_ra ? str_equal(accept_ra, "0")
			 : config_interface(c)->source_routing_only.v;
}

[[nodiscard]] static int check_parameters(const struct network *n, struct err *err)
{
	static const unsigned kinds[] = {[NETWORK_MACVLAN] = KIND_CHILD,
		[NETWORK_IPVLAN] = KIND_CHILD,
		[NETWORK_BRIDGE] = KIND_CHILD,
		[NETWORK_SRIOV] = KIND_VF | KIND_VFIO_VF,
		[NETWORK_NIC] = KIND_NIC | KIND_VFIO_NIC,
		[NETWORK_INFINIBAND] = KIND_IB_VF};
	const struct device_config *c = n->pool.parameters;
	cleanup_free char *subject =
		xasprintf("a device of the type %s", network_type_names[n->type.v]);

	if (n->advertised_routes.v && n->router_advertisements.set &&
		!n->router_advertisements.v)
		return err_set(err, ERR_INVALID,
			"advertisedRoutes: cannot be used with routerAdvertisements: false: remove one of them");
	if (!c)
		return 0;
	if (n->advertised_routes.v && (turns_advertisements_off(c) || config_driver(c) ||
					      strmap_get(&c->sysctl_ipv6, SYSCTL_ROUTE_INFO)))
		return err_set(err, ERR_INVALID,
			"advertisedRoutes: cannot be used with parameters that turn router advertisements off or set " SYSCTL_ROUTE_INFO
			": remove one of them");
	if (n->addresses.discovery.v && c->routes.v)
		return err_set(err, ERR_INVALID,
			"discovery: parameters.routes would replace its routes: move routes out of parameters, into the network itself");
	if (n->addresses.discovery.v && config_interface(c)->source_routing_only.v)
		return err_set(err, ERR_INVALID,
			"discovery: needs routes in the main table, which sourceRoutingOnly forbids: remove one of them");
	if (n->router_advertisements.set && !n->router_advertisements.v &&
		(config_interface(c)->addressing.v == ADDRESSING_SLAAC ||
			strmap_get(&c->sysctl_ipv6, "accept_ra")))
		return err_set(err, ERR_INVALID,
			"routerAdvertisements: cannot be false with addressing SLAAC or the sysctl accept_ra in parameters: remove one of them");
	if (n->mtu.set && config_interface(c)->mtu.set &&
		config_interface(c)->mtu.v != n->mtu.v)
		return err_set(err, ERR_INVALID,
			"mtu: is %" PRId64 ", but parameters.interface.mtu is %" PRId64
			": remove one of them",
			n->mtu.v, config_interface(c)->mtu.v);
	if (n->mtu.set && config_driver(c))
		return err_set(err, ERR_INVALID,
			"mtu: a device on %s has no interface: remove mtu, and set the MTU in the pod's program",
			c->driver);
	if (c->vlan.set || (c->vf && c->vf->vlan.set))
		return err_field(err, "parameters.vlan: write it beside the network's name");
	if (config_driver(c) && field_needing_link(n))
		return err_set(err, ERR_INVALID,
			"%s: needs an interface, and a device on %s has none: remove this field",
			field_needing_link(n), c->driver);
	return parameters_fit(c, kinds[n->type.v], subject, err);
}

bool network_can_be_shared(const struct network *n)
{
	return n->type.v < NETWORK_SRIOV && !str_equal(n->mode, "passthru");
}

char *network_why_not_apart(const struct network_list *networks, const struct network *n)
{
	LIST_FOR_EACH (const struct network, other, networks)
		if (!n->vlan.set && other->vlan.set && n->pool.vf_pool &&
			str_equal(n->pool.vf_pool, other->pool.vf_pool))
			return xasprintf(
				"this network has no vlan, so a pod with NET_ADMIN, NET_RAW or DPDK can tag its own frames and reach network %s: give this network a vlan, or allow only trusted pods in its limits",
				other->name);
	return NULL;
}

[[nodiscard]] static int check_functions(const struct network *n, struct err *err)
{
	const char *type = network_type_names[n->type.v];
	struct vf_range range;

	if (n->pool.vf_pool && n->type.v != NETWORK_SRIOV)
		return err_set(err, ERR_INVALID,
			"vfPool: is for the type sriov, and the type is %s", type);
	if (!n->parent || vf_range_parse(n->parent, &range) <= 0)
		return 0;
	if (!network_has_functions(n))
		return err_set(err, ERR_INVALID,
			"parent: has a range of VFs, and the type is %s: set the type sriov, or remove the range",
			type);
	if (n->count.set && n->count.v <= range.last)
		return err_set(err, ERR_INVALID,
			"count: must be at least %" PRId64
			": with a range in parent, it is the total number of VFs of the port",
			range.last + 1);
	return 0;
}

[[nodiscard]] static int check_network(const void *rec, struct err *err)
{
	const struct network *n = rec;
	const char *type = network_type_names[n->type.v];

	if (n->node_selector)
		return err_set(err, ERR_INVALID,
			"nodeSelector: only netclaim's operator applies it: use a ClusterConfig or the chart's values, or remove it");
	if (n->type.v >= NETWORK_SRIOV && !n->parent)
		return err_set(err, ERR_INVALID,
			"parent: is missing: the type %s needs the name of an adapter, a pattern like ens2f*, or a MAC address",
			type);
	if (n->type.v == NETWORK_BRIDGE && !n->parent)
		return err_set(err, ERR_INVALID,
			"parent: is missing: the type bridge needs the name of a bridge that the node has");
	if (n->type.v > NETWORK_IPVLAN && (n->mode || n->host_access.set))
		return err_set(err, ERR_INVALID, "%s: is for macvlan%s, and the type is %s",
			n->mode ? "mode" : "hostAccess", n->mode ? " and ipvlan" : "", type);
	if (n->shared.v && !network_can_be_shared(n))
		return err_set(err, ERR_INVALID,
			"shared: not supported with %s %s, where each pod needs a device of its own",
			n->mode ? "mode" : "type", n->mode ? n->mode : type);
	if (n->type.v == NETWORK_NIC && (n->vlan.set || n->count.set))
		return err_set(err, ERR_INVALID,
			"%s: is not for the type nic, of which a pod gets a whole adapter",
			n->vlan.set ? "vlan" : "count");
	if (n->type.v == NETWORK_INFINIBAND &&
		(n->vlan.set || n->dhcp.v || n->pool.anti_spoofing.v))
		return err_set(err, ERR_INVALID,
			"%s: needs Ethernet, and the type is infiniband: remove this field",
			n->vlan.set ? "vlan"
			: n->dhcp.v ? "dhcp"
				    : "antiSpoofing");
	if (check_functions(n, err) < 0 || check_addresses(n, err) < 0)
		return -1;
	return check_parameters(n, err);
}

[[nodiscard]] static int check_parent(const char *text, struct err *err)
{
	struct vf_range range;

	if (!*text || strchr("@#", *text) || strpbrk(text, " \t\n/"))
		return err_set(err, ERR_INVALID,
			"must be one name, a pattern like ens2f*, or a MAC address");
	if (vf_range_parse(text, &range) < 0)
		return err_set(err, ERR_INVALID,
			"must end in one VF or one range of VFs up to %d after the #, like ens2f0#0-3",
			MAX_VF_NUMBER);
	return 0;
}

RECORD(rec_network, struct network, "a network", check_network,
	"devices, addresses and settings that pods get by one name",
	REC_STR(struct network, name, "name", REC_REQUIRED, MAX_NAME, check_dns_label,
		"The name by which pods ask for the network, in lowercase letters, digits and dashes. Its "
		"pool and its address pool have this name too."),
	REC_OBJECT(struct network, node_selector, "nodeSelector", REC_OPTIONAL,
		"In a ClusterConfig: the nodes that get this entry, by default all nodes. Write either labels "
		"with their values, as in a pod, or `matchLabels` and `matchExpressions`."),
	REC_STRLIST(struct network, definitions, "definitions", REC_OPTIONAL, MAX_DEFINITIONS,
		check_definition,
		"NetworkAttachmentDefinitions, each as `NAMESPACE/NAME`, or as `NAME` for that name in all "
		"namespaces. A pod that names one of them in the annotation of Multus gets this network."),
	REC_STR(struct network, replaced_resource, "replacesResource", REC_OPTIONAL, 0,
		check_resource_name,
		"The resource of a device plugin, such as `intel.com/sriov_netdevice`, that the network's "
		"pods request beside their annotation of Multus. The chart's admission policy removes that "
		"request. By default none is removed."),
	REC_ENUM(struct network, type, "type", REC_OPTIONAL, enum network_type,
		network_type_names,
		"What a pod gets: `macvlan`, the default; `ipvlan`; `bridge`, a veth on an existing bridge of "
		"the node; `sriov`, a VF; `nic`, a whole NIC; or `infiniband`, an InfiniBand VF with its RDMA "
		"device."),
	REC_STR(struct network, parent, "parent", REC_ADDRESSES, MAX_PARENT, check_parent,
		"An interface of the node, given by its name, a pattern or its MAC address. For `macvlan` and "
		"`ipvlan` the default is the interface of the default route. The other types have no default. "
		"For `sriov`, `infiniband` and `nic` it can be a PCI address. For the first two it can end in "
		"the numbers of the network's VFs, as in `ens2f0#4-7`."),
	REC_INT(struct network, vlan, "vlan", REC_OPTIONAL, 1, 4094,
		"The VLAN of the network's pods, by default none. Not for `nic`. For `bridge` the bridge must "
		"filter VLANs."),
	REC_INT(struct network, mtu, "mtu", REC_OPTIONAL, MTU_MIN, MTU_MAX,
		"The MTU of the pods' interfaces, at most the MTU of the parent. By default netclaim sets "
		"none."),
	REC_INT(struct network, count, "count", REC_OPTIONAL, 1, MAX_COUNT,
		"The number of devices on a node, by default 64. For `sriov` and `infiniband` it is the "
		"number of VFs on each adapter, by default all that the adapter has, or 8. If `parent` has a range of VFs, it counts "
		"all VFs of the adapter. Not for `nic`."),
	REC_BOOL(struct network, shared, "shared", REC_OPTIONAL,
		"With `true`, a node publishes one device in place of one for each pod, which costs the "
		"control plane far less. It needs Kubernetes 1.36. Not for `sriov`, `nic` and the mode "
		"`passthru`. The default is the value of `sharedNetworks`."),
	REC_STR(struct network, subnet, "subnet", REC_OPTIONAL, 0, check_ip_subnet,
		"The subnet from which pods get addresses, such as `192.168.1.0/24`. There is no default."),
	REC_STR(struct network, range, "range", REC_OPTIONAL, 0, NULL,
		"The addresses for pods, written as `192.168.1.200-192.168.1.239`, as `192.168.1.200-239`, as "
		"a CIDR or as one address. By default pods can get any address of the subnet except the "
		"gateway, the first host address and, in IPv4, the last host address."),
	REC_STRLIST(struct network, exclude, "exclude", REC_OPTIONAL, MAX_EXCLUDED, NULL,
		"Addresses that this network's pods do not get, each written like a `range`."),
	REC_STR(struct network, address, "address", REC_OPTIONAL, 0, NULL,
		"Instead of `range`: one fixed address, such as `192.168.1.53/24`, which other networks leave "
		"out. There is no default."),
	REC_STR(struct network, gateway, "gateway", REC_OPTIONAL, 0, check_ip_address,
		"The address of the router, for answers to other subnets and for routes that name no gateway. "
		"It applies to all interfaces in its subnet, whatever the source of their addresses. The "
		"network's ranges leave it out. There is no default."),
	REC_RECS(struct network, addresses.ranges, "ranges", REC_OPTIONAL, MAX_RANGES - 1,
		struct address_range, &rec_address_range,
		"Further ranges, such as one of IPv6 or one for a StatefulSet. They are used before `subnet`."),
	REC_BOOL(struct network, dhcp, "dhcp", REC_OPTIONAL,
		"With `true`, addresses come from a DHCP server, which receives the pod's name as the host "
		"name. The default is `false`."),
	REC_ENUM(struct network, of_dhcp.host_name, "dhcpHostName", REC_OPTIONAL,
		enum dhcp_host_name, dhcp_host_name_names,
		"With `dhcp`: the host name that the server gets. It is the pod's name with `pod`, the "
		"default, and `POD-NAMESPACE` with `podAndNamespace`."),
	REC_ENUM(struct network, of_dhcp.client_id, "dhcpClientID", REC_OPTIONAL,
		enum dhcp_client_id, dhcp_client_id_names,
		"With `dhcp`: the client identifier, by default `duid`. Use `mac` for a server that otherwise "
		"ignores reservations by MAC address, such as that of Windows."),
	REC_BOOL(struct network, router_advertisements, "routerAdvertisements", REC_OPTIONAL,
		"Whether the network's pods take IPv6 router advertisements. By default they do, unless they "
		"have only IPv4 addresses."),
	REC_BOOL(struct network, advertised_routes, "advertisedRoutes", REC_OPTIONAL,
		"With `true`, the network's pods take the routes to other IPv6 subnets, up to /64, from "
		"router advertisements (RFC 4191). Matter needs them to reach a Thread network. The default "
		"is `false`."),
	REC_STR(struct network, address_pool, "addressPool", REC_OPTIONAL, 0, check_pool_name,
		"The address pool, or the other network, from which the addresses come. There is no default."),
	ADDRESS_POOL_SHARED_FIELDS(struct network, addresses.),
	REC_STR(struct network, mode, "mode", REC_OPTIONAL, 0, NULL,
		"For `macvlan`: `bridge`, the default, `private`, `vepa`, `source` or `passthru`. For "
		"`ipvlan`: `l2`, the default, `l3` or `l3s`. Not for the other types."),
	REC_BOOL(struct network, host_access, "hostAccess", REC_OPTIONAL,
		"With `true`, the node can reach the network's macvlan pods at their addresses. The default "
		"is `false`."),
	POOL_SHARED_FIELDS);
static_assert(
	offsetof(struct network, pool) == 0, "POOL_SHARED_FIELDS has the offsets of a pool");

void settings_hide_ipam(json_t *settings)
{
	static const uint8_t key[SIPHASH_KEY_SIZE];
	cleanup_free char *ipam = json_canonical(json_object_get(settings, "ipam"));

	if (json_object_get(settings, "ipam"))
		(void)json_object_set_new(settings, "ipam",
			json_sprintf("%04x", (uint16_t)siphash24(key, ipam, strlen(ipam))));
}

json_t *network_settings(const struct network *n)
{
	json_t *settings = rec_encode(&rec_network, n);

	settings_hide_ipam(settings);
	return settings;
}
