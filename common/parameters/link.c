/* SPDX-License-Identifier: Apache-2.0 */
/* The parameter `interface`: the link in the pod, and its addresses. */
#include "common/parameters/parameter.h"
#include "common/record/check.h"

const char *const addressing_names[] = {[ADDRESSING_STATIC] = "Static",
	[ADDRESSING_INHERIT] = "Inherit",
	[ADDRESSING_DHCP] = "DHCP",
	[ADDRESSING_SLAAC] = "SLAAC",
	[ADDRESSING_UNNUMBERED] = "Unnumbered",
	NULL};
const char *const default_route_names[] = {[DEFAULT_ROUTE_FALLBACK] = "Fallback",
	[DEFAULT_ROUTE_PREFERRED] = "Preferred",
	[DEFAULT_ROUTE_NONE] = "None",
	NULL};
const char *const addr_gen_mode_names[] = {[ADDR_GEN_EUI64] = "eui64",
	[ADDR_GEN_NONE] = "none",
	[ADDR_GEN_STABLE_PRIVACY] = "stable-privacy",
	[ADDR_GEN_RANDOM] = "random",
	NULL};

/* The name must be valid with three digits. */
int check_pod_if_name(const char *text, struct err *err)
{
	const char *mark = strstr(text, "%d");
	cleanup_free char *example =
		mark ? xasprintf("%.*s999%s", (int)(mark - text), text, mark + strlen("%d"))
		     : NULL;

	return check_if_name(example ? example : text, err);
}

PARTS_OF(address_fields){
	PARAMETER_PART(
		"$", REC_IP(struct address_option, address, "address", REC_REQUIRED,
			     MAX_ADDRESS_TEXT, check_ip_prefix,
			     "The address with the length of its subnet, like `10.0.0.2/24`.")),
	PARAMETER_PART(" with peer $",
		REC_IP(struct address_option, peer, "peer", REC_OPTIONAL, MAX_ADDRESS_TEXT,
			check_ip_address,
			"The address of the other end of a point-to-point link, by default none.")),
	PARAMETER_PART(" with broadcast $",
		REC_IP(struct address_option, broadcast, "broadcast", REC_OPTIONAL,
			MAX_ADDRESS_TEXT, check_ip_address,
			"The broadcast address, for IPv4 only; `0.0.0.0` means none. By default it is the "
			"last address of the subnet.")),
	PARAMETER_PART(" with metric $",
		REC_INT(struct address_option, metric, "metric", REC_OPTIONAL, 0, UINT32_MAX,
			"The metric of the route to the address's subnet. The default is the kernel's.")),
	PARAMETER_PART(" without duplicate address detection",
		REC_BOOL(struct address_option, no_dad, "noDAD", REC_OPTIONAL,
			"For IPv6: with `true`, the address is used at once, without duplicate address "
			"detection. The default is `false`.")),
	PARAMETER_PART(" without a route to its subnet",
		REC_BOOL(struct address_option, no_prefix_route, "noPrefixRoute", REC_OPTIONAL,
			"With `true`, no route to the address's subnet is added. The default is `false`.")),
	PARAMETER_PART(" for $ s",
		REC_INT(struct address_option, valid_lifetime, "validLifetime", REC_OPTIONAL, 1,
			UINT32_MAX,
			"The seconds for which the address exists, by default unlimited.")),
	PARAMETER_PART(" preferred for $ s",
		REC_INT(struct address_option, preferred_lifetime, "preferredLifetime",
			REC_OPTIONAL, 0, UINT32_MAX,
			"The seconds for which new connections use the address. The default and the maximum "
			"is `validLifetime`.")),
};

[[nodiscard]] static int check_address(const void *rec, struct err *err)
{
	const struct address_option *a = rec;

	if (a->broadcast && (rec_ip_is_v6(a->address) || rec_ip_is_v6(a->broadcast)))
		return err_set(
			err, ERR_INVALID, "broadcast: only IPv4 has broadcast addresses");
	if (a->peer && rec_ip_is_v6(a->address) != rec_ip_is_v6(a->peer))
		return err_set(err, ERR_INVALID, "peer: %s and %s are not of the same family",
			a->peer->text, a->address->text);
	if (a->preferred_lifetime.set && a->valid_lifetime.set &&
		a->preferred_lifetime.v > a->valid_lifetime.v)
		return err_set(
			err, ERR_INVALID, "preferredLifetime: is longer than validLifetime");
	return 0;
}
REC_DESC(rec_address_option, struct address_option, "an address", address_fields, check_address,
	"an IP address of the interface");

PARTS_OF(vrf_fields){
	PARAMETER_PART("in VRF $",
		REC_STR(struct vrf_option, name, "name", REC_REQUIRED, 0, check_if_name,
			"The name of the VRF's own interface, which is made if the pod does not have it.")),
	PARAMETER_PART(" with table $",
		REC_INT(struct vrf_option, table, "table", REC_OPTIONAL, 1, UINT32_MAX,
			"The routing table of the VRF, by default the first free one; not 253 to 255.")),
};

[[nodiscard]] static int check_vrf(const void *rec, struct err *err)
{
	const struct vrf_option *vrf = rec;

	if (vrf->table.v >= 253 && vrf->table.v <= 255)
		return err_set(err, ERR_INVALID, "table: %lld is a table of the kernel",
			(long long)vrf->table.v);
	return 0;
}
static REC_DESC(rec_vrf_option, struct vrf_option, "vrf", vrf_fields, check_vrf,
	"virtual routing and forwarding");

const char *const interface_type_names[] = {[INTERFACE_PASSTHROUGH] = "Passthrough",
	[INTERFACE_MACVLAN] = "MACVLAN",
	[INTERFACE_IPVLAN] = "IPVLAN",
	[INTERFACE_VLAN] = "VLAN",
	NULL};
static const char *const ipvlan_layer_names[] = {
	[IPVLAN_L2] = "L2", [IPVLAN_L3] = "L3", [IPVLAN_L3S] = "L3S", NULL};
const char *const ipvlan_flag_names[] = {
	[IPVLAN_BRIDGE] = "Bridge", [IPVLAN_PRIVATE] = "Private", [IPVLAN_VEPA] = "VEPA", NULL};

PARTS_OF(ipvlan_fields){
	PARAMETER_PART("ipvlan mode $",
		REC_ENUM(struct ipvlan_options, mode, "mode", REC_OPTIONAL, enum ipvlan_layer,
			ipvlan_layer_names,
			"With `L2`, the default, the interface takes part in the link layer. With `L3` and "
			"`L3S` the host routes for it.")),
	PARAMETER_PART("ipvlan flag $",
		REC_ENUM(struct ipvlan_options, flag, "flag", REC_OPTIONAL, enum ipvlan_flag,
			ipvlan_flag_names,
			"How the ipvlans of one parent reach each other: directly with `Bridge`, the default, "
			"not at all with `Private`, or through the switch with `VEPA`.")),
};
static REC_DESC(rec_ipvlan_options, struct ipvlan_options, "ipvlan", ipvlan_fields, NULL,
	"an ipvlan interface");

#define KINDS_WITH_MAC                                                                         \
	((KINDS_WITH_LINK & ~(unsigned)KIND_IB_VF) |                                           \
		KIND_VFIO_VF) /* a VF gets it at its port */
#define OF_LINK(...)   PARAMETER(KINDS_WITH_LINK, SCOPE_LINK, LIMIT_NAME_ONLY, __VA_ARGS__)
/* A member queues, divides and joins packets itself, so it has the bond's numbers, too. */
#define OF_MEMBER(...) PARAMETER(KINDS_WITH_LINK, SCOPE_MEMBER, LIMIT_NAME_ONLY, __VA_ARGS__)

static bool names_child(const struct device_config *config)
{
	return config->interface->type.v != INTERFACE_PASSTHROUGH;
}

PARAMETERS_OF(interface_fields){
	PARAMETER(KINDS_WITH_MAC, SCOPE_MEMBER, LIMIT_HARDWARE_ADDRESS, "MAC address $",
		REC_STR(struct interface_options, mac, "hardwareAddr", REC_MAC, 0, check_mac,
			"The MAC address, like `02:00:00:00:00:01`. By default netclaim does not choose one.")),
	PARAMETER(KINDS_WITH_MAC, SCOPE_MEMBER, LIMIT_HARDWARE_ADDRESS,
		"a MAC address that outlasts the pod",
		REC_BOOL(struct interface_options, stable_mac, "stableMAC", REC_OPTIONAL,
			"With `true`, netclaim derives the MAC address from the names of pod and claim, so "
			"that it is the same on any node. The default is `false`, but most networks turn it "
			"on."),
		COUNTS_AS("interface.hardwareAddr")),
	OF_MEMBER("MTU $",
		REC_INT(struct interface_options, mtu, "mtu", REC_OPTIONAL, MTU_MIN, MTU_MAX,
			"The MTU in bytes. The adapter may allow less, and IPv6 needs at least 1280. By default it is "
			"not changed, unless a DHCP server sends an MTU.")),
	OF_MEMBER("transmit queue of $ packets",
		REC_INT(struct interface_options, tx_queue_len, "txQueueLen", REC_OPTIONAL, 0,
			32767,
			"The length of the transmit queue in packets. By default it is not changed.")),
	OF_MEMBER("GSO up to $ bytes",
		REC_INT(struct interface_options, gso_max_size, "gsoMaxSize", REC_OPTIONAL, 1,
			UINT32_MAX,
			"The largest packet, in bytes, for segmentation offload when sending (GSO). By "
			"default it is not changed.")),
	OF_MEMBER("GRO up to $ bytes",
		REC_INT(struct interface_options, gro_max_size, "groMaxSize", REC_OPTIONAL, 1,
			UINT32_MAX,
			"The largest packet, in bytes, for merging received packets (GRO). By default it is "
			"not changed.")),
	OF_MEMBER("GSO of IPv4 up to $ bytes",
		REC_INT(struct interface_options, gso_ipv4_max_size, "gsoIPv4MaxSize",
			REC_OPTIONAL, 1, UINT32_MAX,
			"The largest IPv4 packet, in bytes, for GSO. By default it is not changed.")),
	OF_MEMBER("GRO of IPv4 up to $ bytes",
		REC_INT(struct interface_options, gro_ipv4_max_size, "groIPv4MaxSize",
			REC_OPTIONAL, 1, UINT32_MAX,
			"The largest IPv4 packet, in bytes, for GRO. By default it is not changed.")),
	PARAMETER(KIND_CHILD, SCOPE_LINK, LIMIT_NAME_ONLY, "type $",
		REC_ENUM(struct interface_options, type, "type", REC_OPTIONAL,
			enum interface_type, interface_type_names,
			"The kind of interface that the manager macvlan creates; `VLAN` needs `vlan`. The "
			"default is the configured type, or `MACVLAN`. All other devices are `Passthrough`."),
		.has_effect = names_child),
	PARAMETER(KIND_CHILD, SCOPE_LINK, LIMIT_NAME_ONLY, NULL,
		REC_SUB(struct interface_options, ipvlan, "ipvlan", REC_OPTIONAL,
			struct ipvlan_options, &rec_ipvlan_options,
			"The settings of the type `IPVLAN`."),
		COUNTS_AS("interface.type")),
	OF_LINK("promiscuous mode $",
		REC_BOOL(struct interface_options, promiscuous, "promiscuous", REC_OPTIONAL,
			"Whether the interface receives every packet. By default that is not changed.")),
	OF_LINK("all multicast packets $",
		REC_BOOL(struct interface_options, all_multicast, "allMulticast", REC_OPTIONAL,
			"Whether the interface receives every multicast packet. By default that is not "
			"changed.")),
	PARAMETER(KIND_CHILD, SCOPE_LINK, LIMIT_NAME_ONLY, "left down $",
		REC_BOOL(struct interface_options, stays_down, "staysDown", REC_OPTIONAL,
			"With `true`, the interface is down until a program in the pod sets it up, as "
			"KubeVirt does. The default is `false`.")),
	OF_LINK("link-local IPv6 address by $",
		REC_ENUM(struct interface_options, addr_gen_mode, "addrGenMode", REC_OPTIONAL,
			enum addr_gen_mode, addr_gen_mode_names,
			"How the link-local IPv6 address is made. By default the mode is not changed.")),
	PARAMETER(KINDS_WITH_LINK, SCOPE_NETWORK, LIMIT_NAME_ONLY, NULL,
		REC_SUB(struct interface_options, vrf, "vrf", REC_OPTIONAL, struct vrf_option,
			&rec_vrf_option,
			"The VRF (virtual routing and forwarding) that the interface belongs to.")),
	OF_MEMBER("without BPF programs of the host",
		REC_BOOL(struct interface_options, disable_ebpf, "disableEbpfPrograms",
			REC_OPTIONAL,
			"Whether the XDP and tc programs that the host has put on the interface are detached. "
			"The default is `false`.")),
	PARAMETER(KINDS_WITH_LINK, SCOPE_NETWORK, LIMIT_ADDRESSING, "addressing $",
		REC_ENUM(struct interface_options, addressing, "addressing", REC_OPTIONAL,
			enum addressing, addressing_names,
			"Where the addresses come from: with `Static`, the default, from `addresses` and "
			"`addressPool`; with `DHCP` from a server; with `SLAAC` from a router; with `Inherit` "
			"from the interface on the host. With `Unnumbered` there are none.")),
	PARAMETER(KINDS_WITH_ADDRESS, SCOPE_NETWORK, LIMIT_ADDRESSES, NULL,
		REC_RECS(struct interface_options, addresses, "addresses",
			REC_SHORT | REC_CLEARS, MAX_LINK_ADDRESSES, struct address_option,
			&rec_address_option,
			"Static IP addresses. Each is a text like `10.0.0.2/24`, or an object with that text "
			"as `address`.")),
	PARAMETER(KINDS_WITH_ADDRESS, SCOPE_NETWORK, LIMIT_ADDRESS_POOL, "an address from $",
		REC_STR(struct interface_options, address_pool, "addressPool", REC_OPTIONAL, 0,
			check_pool_name,
			"The address pool from which the interface gets an address of each family, beside "
			"those of `addresses`. By default there is none.")),
	PARAMETER(KINDS_WITH_LINK, SCOPE_NETWORK, LIMIT_NAME_ONLY, "default route $",
		REC_ENUM(struct interface_options, default_route, "defaultRoute", REC_OPTIONAL,
			enum default_route, default_route_names,
			"Whether the interface's default route is used after the pod's own (`Fallback`), "
			"instead of it (`Preferred`), or left out (`None`). By default the interface has a "
			"default route only if its routes include one.")),
	PARAMETER(KINDS_WITH_LINK, SCOPE_NETWORK, LIMIT_NAME_ONLY, "routing by source",
		REC_BOOL(struct interface_options, source_routing, "sourceRouting",
			REC_OPTIONAL,
			"Whether packets from the interface's addresses always leave through this interface, "
			"whatever the main table says. The default is `false`.")),
	PARAMETER(KINDS_WITH_LINK, SCOPE_NETWORK, LIMIT_NAME_ONLY, "routing by source only",
		REC_BOOL(struct interface_options, source_routing_only, "sourceRoutingOnly",
			REC_OPTIONAL,
			"With `true`, `sourceRouting` applies and the main table gets no route of the "
			"interface. The default is `false`.")),
	PARAMETER(KINDS_WITH_LINK, SCOPE_NETWORK, LIMIT_NAME_ONLY, "plain $",
		REC_BOOL(struct interface_options, plain, "plain", REC_OPTIONAL,
			"With `true`, the interface gets its addresses and routes, but netclaim adds none of its own "
			"routing rules, routing tables or nftables tables for it. The default is `false`.")),
	OF_MEMBER(NULL,
		REC_STR(struct interface_options, name, "name", REC_OPTIONAL, 0,
			check_pod_if_name,
			"Another spelling of `podIfName`, with the same default. Use one of them."),
		MOVED_TO("podIfName")),
	PARAMETER(KINDS_WITH_LINK, SCOPE_NETWORK, LIMIT_ADDRESSING, NULL,
		REC_BOOL(struct interface_options, dhcp, "dhcp", REC_OPTIONAL,
			"With `true`, this is short for `addressing: DHCP`. The default is `false`."),
		MOVED_TO("interface.addressing")),
	OF_LINK(NULL,
		REC_BOOL(struct interface_options, forwarding, "forwarding", REC_OPTIONAL,
			"With `true`, the pod may route packets to and from the interface. It is short for the "
			"sysctl `forwarding` of IPv4 and IPv6. The default is `false`."),
		MOVED_TO("interfaceSysctlIPv4.forwarding", "interfaceSysctlIPv6.forwarding")),
	OF_LINK(NULL,
		REC_INT(struct interface_options, arp_ignore, "arpIgnore", REC_OPTIONAL, 0, 8,
			"Short for the sysctl `arp_ignore`. By default only `sourceRouting` and a second interface on the same LAN change it."),
		MOVED_TO("interfaceSysctlIPv4.arp_ignore")),
	OF_LINK(NULL,
		REC_INT(struct interface_options, arp_announce, "arpAnnounce", REC_OPTIONAL, 0,
			2,
			"Short for the sysctl `arp_announce`. By default only `sourceRouting` and a second interface on the same LAN change it."),
		MOVED_TO("interfaceSysctlIPv4.arp_announce")),
};

[[nodiscard]] static int check_interface(const void *rec, struct err *err)
{
	const struct interface_options *i = rec;
	const enum addressing mode = i->addressing.v;
	const char *by_source = i->source_routing_only.v ? "sourceRoutingOnly"
				: i->source_routing.v    ? "sourceRouting"
							 : NULL;
	const char *other = NULL;

	if (i->ipvlan && i->type.set && i->type.v != INTERFACE_IPVLAN)
		return err_set(err, ERR_INVALID, "ipvlan: has no effect with the type %s",
			interface_type_names[i->type.v]);
	if (i->plain.v && (by_source || i->vrf))
		return err_set(err, ERR_INVALID,
			"plain: cannot be used with %s, which needs a routing table and rules: remove one of them",
			by_source ? by_source : "vrf");
	if (i->plain.v && i->default_route.v == DEFAULT_ROUTE_PREFERRED)
		return err_set(err, ERR_INVALID,
			"plain: cannot be used with defaultRoute: Preferred, which needs routing rules to keep the cluster reachable: remove one of them, and list the interface's destinations in routes");
	if (by_source && i->vrf)
		return err_set(err, ERR_INVALID,
			"%s: an interface in a VRF has a table already: remove one of them",
			by_source);
	if (i->source_routing_only.v && i->default_route.v == DEFAULT_ROUTE_PREFERRED)
		return err_set(err, ERR_INVALID,
			"sourceRoutingOnly: keeps the default route out of the main table, where defaultRoute: Preferred needs it: remove one of them");
	if (by_source && (mode == ADDRESSING_SLAAC || mode == ADDRESSING_UNNUMBERED))
		other = by_source;
	else if (i->addresses.n &&
		 (mode == ADDRESSING_INHERIT || mode == ADDRESSING_UNNUMBERED))
		other = "addresses";
	else if (i->address_pool && mode != ADDRESSING_STATIC && mode != ADDRESSING_SLAAC)
		other = "addressPool";
	if (other)
		return err_set(err, ERR_INVALID, "addressing: %s and %s exclude each other",
			addressing_names[mode], other);
	return 0;
}
REC_DESC(rec_interface_options, struct interface_options, "interface", interface_fields,
	check_interface, "the interface in the pod, as ip(8) sets it");

const struct interface_options *config_interface(const struct device_config *config)
{
	static const struct interface_options none = {};

	return config && config->interface ? config->interface : &none;
}

const char *config_mac(const struct device_config *config)
{
	return config && config->vf && config->vf->mac ? config->vf->mac
						       : config_interface(config)->mac;
}

bool config_sets_link_mac(const struct device_config *config)
{
	return config_interface(config)->mac || config_interface(config)->stable_mac.v;
}

enum interface_type config_interface_type(const struct device_config *config)
{
	const struct interface_options *i = config_interface(config);

	if (i->type.set)
		return i->type.v;
	if (i->ipvlan)
		return INTERFACE_IPVLAN;
	return config && config->vlan.v ? INTERFACE_VLAN : INTERFACE_PASSTHROUGH;
}

bool config_has_addresses(const struct device_config *config)
{
	const struct interface_options *i = config_interface(config);

	return i->addresses.n || i->address_pool ||
	       (i->addressing.v != ADDRESSING_STATIC &&
		       i->addressing.v != ADDRESSING_UNNUMBERED);
}

bool config_routes_by_source(const struct device_config *config)
{
	return config_interface(config)->source_routing.v ||
	       config_interface(config)->source_routing_only.v;
}

bool configs_share_subnet(const struct device_config *a, const struct device_config *b)
{
	LIST_FOR_EACH (const struct address_option, of_a, &config_interface(a)->addresses)
		LIST_FOR_EACH (
			const struct address_option, of_b, &config_interface(b)->addresses)
			if (ip_prefix_has(&of_a->address->prefix, &of_b->address->prefix) ||
				ip_prefix_has(&of_b->address->prefix, &of_a->address->prefix))
				return true;
	return false;
}

bool config_forwards(const struct device_config *config)
{
	const char *ipv4 = config ? strmap_get(&config->sysctl_ipv4, "forwarding") : NULL,
		   *ipv6 = config ? strmap_get(&config->sysctl_ipv6, "forwarding") : NULL;

	return (ipv4 && !str_equal(ipv4, "0")) || (ipv6 && !str_equal(ipv6, "0"));
}

bool config_has_routing(const struct device_config *config)
{
	return config && (config->routes.n > 0 || config_has_addresses(config));
}
