/* SPDX-License-Identifier: Apache-2.0 */
/* The fields of a claim's parameters, and what can be known to be wrong without the device. */
#include "common/parameters/link_options.h"

#include <string.h>

#include "common/record/check.h"

#define MAX_SWITCHES 64 /* of a driver's features, or private flags */
#define MAX_FEC      5
#define MAX_ADDRESS  43 /* "xxxx:…:255.255.255.255/128" */
#define MAX_RSS_KEY  (52 * 3) /* the longest key of a driver in Linux 7: 52 bytes */
#define MTU_MIN      68 /* RFC 791; the device may have a higher limit */
#define MTU_MAX      65535
#define U32          UINT32_MAX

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
const char *const vlan_proto_names[] = {[VLAN_8021Q] = "802.1q", [VLAN_8021AD] = "802.1ad", NULL};
const char *const vf_link_state_names[] = {
	[VF_LINK_AUTO] = "auto", [VF_LINK_ENABLE] = "enable", [VF_LINK_DISABLE] = "disable", NULL};

/* --- the interface ------------------------------------------------------------------------ */

FIELDS_OF(address_fields){
	REC_STR(struct address_option, address, "address", REC_REQUIRED, MAX_ADDRESS, check_ip_prefix,
		"address with the length of its subnet: 10.0.0.2/24"),
	REC_STR(struct address_option, peer, "peer", REC_OPTIONAL, MAX_ADDRESS, check_ip_address,
		"the other end of a point-to-point link"),
	REC_STR(struct address_option, broadcast, "broadcast", REC_OPTIONAL, MAX_ADDRESS, check_ip_address,
		"of IPv4; unset: none"),
	REC_INT(struct address_option, metric, "metric", REC_OPTIONAL, 0, U32, "of the route to its subnet"),
	REC_BOOL(struct address_option, no_dad, "noDAD", REC_OPTIONAL,
		"IPv6: use it without looking for another host that has it"),
	REC_BOOL(struct address_option, no_prefix_route, "noPrefixRoute", REC_OPTIONAL,
		"add no route to its subnet"),
	REC_INT(struct address_option, valid_lifetime, "validLifetime", REC_OPTIONAL, 1, U32,
		"seconds; unset: for ever"),
	REC_INT(struct address_option, preferred_lifetime, "preferredLifetime", REC_OPTIONAL, 0, U32,
		"seconds for new connections; unset: as validLifetime"),
};

static int check_address(const void *rec, struct err *err)
{
	const struct address_option *a = rec;

	if (a->broadcast && (is_ipv6(a->address) || is_ipv6(a->broadcast)))
		return err_set(err, ERR_INVALID, "broadcast: only IPv4 has broadcast addresses");
	if (a->peer && is_ipv6(a->address) != is_ipv6(a->peer))
		return err_set(err, ERR_INVALID, "peer: %s and %s are not of the same family", a->peer, a->address);
	if (a->preferred_lifetime.set && a->valid_lifetime.set && a->preferred_lifetime.v > a->valid_lifetime.v)
		return err_set(err, ERR_INVALID, "preferredLifetime: is longer than validLifetime");
	return 0;
}
static REC_DESC(rec_address_option, struct address_option, "an address", address_fields, check_address,
	"an IP address of the interface");

FIELDS_OF(vrf_fields){
	REC_STR(struct vrf_option, name, "name", REC_REQUIRED, 0, check_if_name, "of the VRF's own interface"),
	REC_INT(struct vrf_option, table, "table", REC_OPTIONAL, 1, U32, "its routing table; unset: the first free one"),
};

static int check_vrf(const void *rec, struct err *err)
{
	const struct vrf_option *vrf = rec;

	if (vrf->table.v >= 253 && vrf->table.v <= 255)
		return err_set(err, ERR_INVALID, "table: %lld is a table of the kernel", (long long)vrf->table.v);
	return 0;
}
static REC_DESC(rec_vrf_option, struct vrf_option, "vrf", vrf_fields, check_vrf, "virtual routing and forwarding");

const char *const interface_type_names[] = {[INTERFACE_PASSTHROUGH] = "Passthrough",
	[INTERFACE_MACVLAN] = "MACVLAN", [INTERFACE_IPVLAN] = "IPVLAN", [INTERFACE_VLAN] = "VLAN", NULL};
static const char *const ipvlan_layer_names[] = {[IPVLAN_L2] = "L2", [IPVLAN_L3] = "L3", [IPVLAN_L3S] = "L3S", NULL};
const char *const ipvlan_flag_names[] = {[IPVLAN_BRIDGE] = "Bridge", [IPVLAN_PRIVATE] = "Private", [IPVLAN_VEPA] = "VEPA", NULL};

FIELDS_OF(ipvlan_fields){
	REC_ENUM(struct ipvlan_options, mode, "mode", REC_OPTIONAL, enum ipvlan_layer, ipvlan_layer_names,
		"whether it takes part in the link layer, or the host routes for it"),
	REC_ENUM(struct ipvlan_options, flag, "flag", REC_OPTIONAL, enum ipvlan_flag, ipvlan_flag_names,
		"whether children of one parent reach each other directly, not at all, or by the switch"),
};
static REC_DESC(rec_ipvlan_options, struct ipvlan_options, "ipvlan", ipvlan_fields, NULL, "an ipvlan interface");

FIELDS_OF(interface_fields){
	REC_STR(struct interface_options, name, "name", REC_OPTIONAL, 0, check_if_name, "as podIfName"),
	REC_ENUM(struct interface_options, type, "type", REC_OPTIONAL, enum interface_type, interface_type_names,
		"Passthrough: the device itself; the others: what a child of an interface of the host is"),
	REC_SUB(struct interface_options, ipvlan, "ipvlan", REC_OPTIONAL, struct ipvlan_options, &rec_ipvlan_options,
		"settings of the type IPVLAN"),
	REC_STR(struct interface_options, mac, "hardwareAddr", REC_MAC, 0, check_mac, "MAC address"),
	REC_INT(struct interface_options, mtu, "mtu", REC_OPTIONAL, MTU_MIN, MTU_MAX, "bytes"),
	REC_INT(struct interface_options, tx_queue_len, "txQueueLen", REC_OPTIONAL, 0, 32767, "packets"),
	REC_INT(struct interface_options, gso_max_size, "gsoMaxSize", REC_OPTIONAL, 1, U32,
		"bytes of a packet that the adapter divides"),
	REC_INT(struct interface_options, gro_max_size, "groMaxSize", REC_OPTIONAL, 1, U32,
		"bytes of a packet that is put together from received ones"),
	REC_INT(struct interface_options, gso_ipv4_max_size, "gsoIPv4MaxSize", REC_OPTIONAL, 1, U32,
		"the same for IPv4"),
	REC_INT(struct interface_options, gro_ipv4_max_size, "groIPv4MaxSize", REC_OPTIONAL, 1, U32,
		"the same for IPv4"),
	REC_BOOL(struct interface_options, promiscuous, "promiscuous", REC_OPTIONAL, "receive every packet"),
	REC_BOOL(struct interface_options, all_multicast, "allMulticast", REC_OPTIONAL,
		"receive every multicast packet"),
	REC_ENUM(struct interface_options, addr_gen_mode, "addrGenMode", REC_OPTIONAL, enum addr_gen_mode,
		addr_gen_mode_names, "how its link-local IPv6 address is made"),
	REC_ENUM(struct interface_options, addressing, "addressing", REC_OPTIONAL, enum addressing, addressing_names,
		"where addresses come from. Inherit: the interface on the host; DHCP: a server; SLAAC: a router; Unnumbered: nowhere"),
	REC_RECS(struct interface_options, addresses, "addresses", REC_SHORT | REC_CLEARS, MAX_LINK_ADDRESSES, struct address_option,
		&rec_address_option, "IP addresses; a text stands for one with only its address"),
	REC_STR(struct interface_options, address_pool, "addressPool", REC_OPTIONAL, 0, check_pool_name,
		"pool of the node's configuration, of which it gets an address"),
	REC_BOOL(struct interface_options, dhcp, "dhcp", REC_OPTIONAL, "short for addressing: DHCP"),
	REC_ENUM(struct interface_options, default_route, "defaultRoute", REC_OPTIONAL, enum default_route,
		default_route_names, "whether its default route is used after the pod's own, instead of it, or not at all"),
	REC_BOOL(struct interface_options, source_routing, "sourceRouting", REC_OPTIONAL,
		"packets from its addresses leave by this interface, through a routing table of its own"),
	REC_SUB(struct interface_options, vrf, "vrf", REC_OPTIONAL, struct vrf_option, &rec_vrf_option,
		"the interface belongs to this VRF, which is made if the pod has it not"),
	REC_BOOL(struct interface_options, disable_ebpf, "disableEbpfPrograms", REC_OPTIONAL,
		"detach the BPF programs that the host has put on the interface"),
	REC_BOOL(struct interface_options, forwarding, "forwarding", REC_OPTIONAL,
		"short for the sysctl forwarding of IPv4 and IPv6"),
	REC_INT(struct interface_options, arp_ignore, "arpIgnore", REC_OPTIONAL, 0, 8, "short for the sysctl arp_ignore"),
	REC_INT(struct interface_options, arp_announce, "arpAnnounce", REC_OPTIONAL, 0, 2,
		"short for the sysctl arp_announce"),
};

static int check_interface(const void *rec, struct err *err)
{
	const struct interface_options *i = rec;
	const enum addressing mode = i->addressing.v;
	const char *other = NULL;

	if (i->ipvlan && i->type.set && i->type.v != INTERFACE_IPVLAN)
		return err_set(err, ERR_INVALID, "ipvlan: has no effect with the type %s", interface_type_names[i->type.v]);
	if (i->source_routing.v && i->vrf)
		return err_set(err, ERR_INVALID, "sourceRouting: an interface in a VRF has a table already: remove one of them");
	if (i->source_routing.v && (mode == ADDRESSING_SLAAC || mode == ADDRESSING_UNNUMBERED))
		other = "sourceRouting";
	else if (i->addresses.n && (mode == ADDRESSING_INHERIT || mode == ADDRESSING_UNNUMBERED))
		other = "addresses";
	else if (i->address_pool && mode != ADDRESSING_STATIC && mode != ADDRESSING_SLAAC)
		other = "addressPool";
	if (other)
		return err_set(err, ERR_INVALID, "addressing: %s and %s exclude each other", addressing_names[mode], other);
	return 0;
}
REC_DESC(rec_interface_options, struct interface_options, "interface", interface_fields, check_interface,
	"the interface in the pod, as ip(8) sets it");

/* --- routing ------------------------------------------------------------------------------ */

FIELDS_OF(route_fields){
	REC_STR(struct route_option, destination, "destination", REC_REQUIRED, MAX_ADDRESS, check_ip_destination,
		"subnet, or \"default\", whose family is that of the gateway"),
	REC_STR(struct route_option, gateway, "gateway", REC_OPTIONAL, MAX_ADDRESS, check_ip_address, "next hop"),
	REC_STR(struct route_option, source, "source", REC_OPTIONAL, MAX_ADDRESS, check_ip_address,
		"preferred source address"),
	REC_INT(struct route_option, scope, "scope", REC_OPTIONAL, 0, 254,
		"of IPv4, by its number: 0 global, 253 link, 254 host"),
	REC_INT(struct route_option, table, "table", REC_OPTIONAL, 0, U32,
		"0: the main table, or that of the interface's VRF"),
	REC_INT(struct route_option, metric, "metric", REC_OPTIONAL, 0, U32, "the lowest one is used"),
	REC_INT(struct route_option, mtu, "mtu", REC_OPTIONAL, MTU_MIN, MTU_MAX, "of the path"),
	REC_INT(struct route_option, adv_mss, "advMSS", REC_OPTIONAL, 1, MTU_MAX, "TCP segment size to announce"),
	REC_BOOL(struct route_option, on_link, "onLink", REC_OPTIONAL,
		"the gateway is on the link even if no subnet has it"),
};

static int check_route(const void *rec, struct err *err)
{
	const struct route_option *r = rec;
	const bool is_default = strcmp(r->destination, "default") == 0;

	if (r->gateway && !is_default && is_ipv6(r->gateway) != is_ipv6(r->destination))
		return err_set(err, ERR_INVALID, "gateway: %s and %s are not of the same family", r->gateway, r->destination);
	if (r->gateway && r->source && is_ipv6(r->gateway) != is_ipv6(r->source))
		return err_set(err, ERR_INVALID, "source: %s and %s are not of the same family", r->source, r->gateway);
	if (r->scope.v != 0 && r->gateway)
		return err_set(err, ERR_INVALID, "scope: a route with a gateway has scope 0");
	return 0;
}
REC_DESC(rec_route_option, struct route_option, "a route", route_fields, check_route, "a route by the interface");

bool route_is_default(const struct route_option *route)
{
	struct ip_prefix subnet;

	return !ip_prefix_parse(route->destination, &subnet) || subnet.length == 0;
}

bool route_is_ipv6(const struct route_option *route)
{
	return is_ipv6(route->destination) ||
	       (strcmp(route->destination, "default") == 0 && (is_ipv6(route->gateway) || is_ipv6(route->source)));
}

FIELDS_OF(rule_fields){
	REC_INT(struct rule_option, priority, "priority", REC_OPTIONAL, 0, 32765,
		"0 or unset: the next free one before the main table's"),
	REC_STR(struct rule_option, source, "source", REC_OPTIONAL, MAX_ADDRESS, check_ip_subnet, "subnet"),
	REC_STR(struct rule_option, destination, "destination", REC_OPTIONAL, MAX_ADDRESS, check_ip_subnet, "subnet"),
	REC_INT(struct rule_option, mark, "mark", REC_OPTIONAL, 0, U32, "firewall mark"),
	REC_INT(struct rule_option, mask, "mask", REC_OPTIONAL, 0, U32, "of the mark"),
	REC_BOOL(struct rule_option, incoming, "incoming", REC_OPTIONAL, "only what comes in by the interface"),
	REC_INT(struct rule_option, table, "table", REC_OPTIONAL, 0, U32, "where to look; 0 or unset: the main table"),
};

static int check_rule(const void *rec, struct err *err)
{
	const struct rule_option *r = rec;

	if (r->source && r->destination && is_ipv6(r->source) != is_ipv6(r->destination))
		return err_set(err, ERR_INVALID, "destination: %s and %s are not of the same family", r->destination, r->source);
	if (r->mask.set && !r->mark.set)
		return err_set(err, ERR_INVALID, "mask: has no mark");
	return 0;
}
static REC_DESC(rec_rule_option, struct rule_option, "a rule", rule_fields, check_rule, "a rule of policy routing");

FIELDS_OF(neighbor_fields){
	REC_STR(struct neighbor_option, destination, "destination", REC_REQUIRED, MAX_ADDRESS, check_ip_address,
		"IP address"),
	REC_STR(struct neighbor_option, mac, "hardwareAddr", REC_MAC, 0, check_mac, "its MAC address"),
	REC_BOOL(struct neighbor_option, proxy, "proxy", REC_OPTIONAL, "answer for this address on the interface"),
};

static int check_neighbor(const void *rec, struct err *err)
{
	const struct neighbor_option *n = rec;

	if (!n->mac == !n->proxy.v)
		return err_set(err, ERR_INVALID, "hardwareAddr: needed, unless proxy is true");
	return 0;
}
static REC_DESC(rec_neighbor_option, struct neighbor_option, "a neighbor", neighbor_fields, check_neighbor,
	"a permanent entry of the neighbor table");

/* --- ethtool ------------------------------------------------------------------------------ */

#define COUNT(s, m, name, doc) REC_INT(s, m, name, REC_OPTIONAL, 0, U32, doc)

FIELDS_OF(ring_fields){
	COUNT(struct ring_options, rx, "rx", "entries"),
	COUNT(struct ring_options, rx_mini, "rxMini", "entries"),
	COUNT(struct ring_options, rx_jumbo, "rxJumbo", "entries"),
	COUNT(struct ring_options, tx, "tx", "entries"),
};
static REC_DESC(rec_rings, struct ring_options, "rings", ring_fields, NULL, "sizes of the adapter's rings");

FIELDS_OF(channel_fields){
	COUNT(struct channel_options, rx, "rx", "queues"),
	COUNT(struct channel_options, tx, "tx", "queues"),
	COUNT(struct channel_options, other, "other", "queues"),
	COUNT(struct channel_options, combined, "combined", "queues"),
};
static REC_DESC(rec_channels, struct channel_options, "channels", channel_fields, NULL, "numbers of queues");

FIELDS_OF(coalesce_fields){
	COUNT(struct coalesce_options, rx_usecs, "rxUsecs", "microseconds"),
	COUNT(struct coalesce_options, rx_frames, "rxFrames", "packets"),
	COUNT(struct coalesce_options, tx_usecs, "txUsecs", "microseconds"),
	COUNT(struct coalesce_options, tx_frames, "txFrames", "packets"),
	REC_BOOL(struct coalesce_options, adaptive_rx, "adaptiveRx", REC_OPTIONAL, "the driver chooses"),
	REC_BOOL(struct coalesce_options, adaptive_tx, "adaptiveTx", REC_OPTIONAL, "the driver chooses"),
};

static int check_coalesce(const void *rec, struct err *err)
{
	const struct coalesce_options *c = rec;

	if ((c->adaptive_rx.v && (c->rx_usecs.set || c->rx_frames.set)) ||
		(c->adaptive_tx.v && (c->tx_usecs.set || c->tx_frames.set)))
		return err_set(err, ERR_INVALID, "what is adaptive has no fixed value: set one of them");
	return 0;
}
static REC_DESC(rec_coalesce, struct coalesce_options, "coalesce", coalesce_fields, check_coalesce,
	"after how long, or how many packets, the adapter interrupts");

FIELDS_OF(pause_fields){
	REC_BOOL(struct pause_options, autoneg, "autoneg", REC_OPTIONAL, "negotiate with the other end"),
	REC_BOOL(struct pause_options, rx, "rx", REC_OPTIONAL, "obey pause frames"),
	REC_BOOL(struct pause_options, tx, "tx", REC_OPTIONAL, "send pause frames"),
};
static REC_DESC(rec_pause, struct pause_options, "pause", pause_fields, NULL, "Ethernet flow control");

FIELDS_OF(rss_fields){
	REC_INT(struct rss_options, equal, "equal", REC_OPTIONAL, 1, 65536, "the first so many queues share the load"),
	REC_STR(struct rss_options, key, "key", REC_OPTIONAL, MAX_RSS_KEY, NULL, "of the hash, in hexadecimal bytes: 6d:5a:…"),
};
static REC_DESC(rec_rss, struct rss_options, "rss", rss_fields, NULL, "how received packets are spread over the queues");

FIELDS_OF(ethtool_fields){
	REC_SWITCHES(struct ethtool_options, features, "features", REC_OPTIONAL, MAX_SWITCHES, NULL,
		"name -> true or false: those of ethtool -k"),
	REC_SWITCHES(struct ethtool_options, private_flags, "privateFlags", REC_OPTIONAL, MAX_SWITCHES, NULL,
		"name -> true or false: those of ethtool --show-priv-flags"),
	REC_SUB(struct ethtool_options, rings, "rings", REC_OPTIONAL, struct ring_options, &rec_rings, "ethtool -G"),
	REC_SUB(struct ethtool_options, channels, "channels", REC_OPTIONAL, struct channel_options, &rec_channels,
		"ethtool -L"),
	REC_SUB(struct ethtool_options, coalesce, "coalesce", REC_OPTIONAL, struct coalesce_options, &rec_coalesce,
		"ethtool -C"),
	REC_SUB(struct ethtool_options, pause, "pause", REC_OPTIONAL, struct pause_options, &rec_pause, "ethtool -A"),
	REC_STRLIST(struct ethtool_options, fec, "fec", REC_CLEARS, MAX_FEC, NULL,
		"ethtool --set-fec: auto, off, rs, baser, llrs"),
	REC_SUB(struct ethtool_options, rss, "rss", REC_OPTIONAL, struct rss_options, &rec_rss, "ethtool -X"),
};
static REC_DESC(rec_ethtool_options, struct ethtool_options, "ethtool", ethtool_fields, NULL,
	"settings of the adapter, as ethtool(8) makes them");

/* --- the port of a virtual function ------------------------------------------------------- */

static int check_guid(const char *text, struct err *err)
{
	size_t i = 0;

	while (text[i] && (i % 3 == 2 ? text[i] == ':' : strchr("0123456789abcdefABCDEF", text[i]) != NULL))
		i++;
	if (i != strlen("02:00:00:00:00:00:00:01") || text[i])
		return err_set(err, ERR_INVALID, "is no GUID of 8 bytes: 02:00:00:00:00:00:00:01");
	if (!text[strspn(text, "0:")] || !text[strspn(text, "fF:")])
		return err_set(err, ERR_INVALID, "%s cannot be the GUID of one function", text);
	return 0;
}

FIELDS_OF(vf_fields){
	REC_INT(struct vf_options, vlan, "vlan", REC_OPTIONAL, 0, 4094, "as vlan beside vf"),
	REC_INT(struct vf_options, qos, "qos", REC_OPTIONAL, 0, 7, "priority of its frames in the VLAN"),
	REC_ENUM(struct vf_options, vlan_proto, "vlanProto", REC_OPTIONAL, enum vlan_proto, vlan_proto_names,
		"of the VLAN's tag; unset: 802.1q"),
	REC_STR(struct vf_options, mac, "mac", REC_MAC, 0, check_mac, "MAC address of the function, set at its port"),
	REC_STR(struct vf_options, guid, "guid", REC_OPTIONAL, 0, check_guid, "node and port GUID of an InfiniBand function"),
	REC_BOOL(struct vf_options, spoof_check, "spoofChk", REC_OPTIONAL,
		"drop frames with another source than its own"),
	REC_BOOL(struct vf_options, trust, "trust", REC_OPTIONAL,
		"it may change its MAC address and receive everything"),
	REC_ENUM(struct vf_options, link_state, "linkState", REC_OPTIONAL, enum vf_link_state, vf_link_state_names,
		"auto: that of the physical function"),
	REC_INT(struct vf_options, min_tx_rate, "minTxRate", REC_OPTIONAL, 0, U32, "Mbit/s; 0: none"),
	REC_INT(struct vf_options, max_tx_rate, "maxTxRate", REC_OPTIONAL, 0, U32, "Mbit/s; 0: no limit"),
};

static int check_vf(const void *rec, struct err *err)
{
	const struct vf_options *vf = rec;

	if (vf->max_tx_rate.v && vf->min_tx_rate.v > vf->max_tx_rate.v)
		return err_set(err, ERR_INVALID, "minTxRate: %lld is more than maxTxRate, %lld",
			(long long)vf->min_tx_rate.v, (long long)vf->max_tx_rate.v);
	return 0;
}
REC_DESC(rec_vf_options, struct vf_options, "vf", vf_fields, check_vf,
	"the port of a virtual function, as ip(8) sets it by the physical function");

/* --- all of it ---------------------------------------------------------------------------- */

FIELDS_OF(learnt_fields){
	REC_BOOL(struct learnt, routes, "routes", REC_OPTIONAL,
		"true: they have come with an address; false: the claim wants none"),
	REC_INT(struct learnt, mtu, "mtu", REC_OPTIONAL, MTU_MIN, MTU_MAX, "of a DHCP server"),
	REC_STR(struct learnt, lease, "lease", REC_OPTIONAL, MAX_ADDRESS, check_ip_prefix, "address from a DHCP server"),
	REC_STR(struct learnt, client_mac, "clientMAC", REC_OPTIONAL, 0, check_mac,
		"by which the DHCP server knows the client"),
	REC_STR(struct learnt, resource_name, "resourceName", REC_OPTIONAL, 0, check_resource_name, "of the pool"),
	REC_INT(struct learnt, memlock, "memlock", REC_OPTIONAL, 1, MEMLOCK_UNLIMITED, "memlockLimit of the pool, in bytes"),
	REC_BOOL(struct learnt, vfio_cdev, "vfioCdev", REC_OPTIONAL, "the pool's vfioInterface is cdev"),
	REC_BOOL(struct learnt, no_iommu, "noIOMMU", REC_OPTIONAL, "allowNoIOMMU of the pool"),
	REC_INT(struct learnt, port, "port", REC_OPTIONAL, 1, UINT16_MAX, "of the container, which podEndpoint names"),
	REC_ENUM(struct learnt, protocol, "protocol", REC_OPTIONAL, enum port_protocol, port_protocol_names, "of that port"),
	REC_STRLIST(struct learnt, pod_ips, "podIPs", REC_OPTIONAL, MAX_POD_IPS, check_ip_address,
		"whose traffic is steered to the receive queue"),
	REC_INT(struct learnt, member, "member", REC_OPTIONAL, 0, BOND_MAX_MEMBERS - 1, "its index in its bond"),
	REC_INT(struct learnt, members, "members", REC_OPTIONAL, 2, BOND_MAX_MEMBERS, "of that bond"),
};
static REC_DESC(rec_learnt, struct learnt, "learnt", learnt_fields, NULL, "what statd has added to the parameters");

/* The Cilium Network Driver writes an empty text for no address. */
static int check_family(const char *text, bool v6, struct err *err)
{
	if (*text && check_ip_prefix(text, err) < 0)
		return -1;
	if (*text && is_ipv6(text) != v6)
		return err_set(err, ERR_INVALID, "%s is no address of IPv%c", text, v6 ? '6' : '4');
	return 0;
}

static int check_ipv4_prefix(const char *text, struct err *err)
{
	return check_family(text, false, err);
}

static int check_ipv6_prefix(const char *text, struct err *err)
{
	return check_family(text, true, err);
}

/* dra-driver-sriov has two spellings for the driver that a function has. */
int check_claim_driver(const char *text, struct err *err)
{
	if (!*text || strcmp(text, "default") == 0 || strcmp(text, DRIVER_VFIO) == 0)
		return 0;
	return err_set(err, ERR_INVALID, "must be " DRIVER_VFIO ", or default for the driver that the function has");
}

#define SYSCTLS(m, name, doc)                                                                      \
	REC_STRMAP(struct device_config, m, name, REC_NUMERIC, MAX_SYSCTLS, check_sysctl_leaf, doc)

FIELDS_OF(device_config_fields){
	REC_STR(struct device_config, pod_if_name, "podIfName", REC_OPTIONAL, 0, check_if_name,
		"name of the interface in the pod"),
	REC_STR(struct device_config, ipv4_address, "ipv4Addr", REC_OPTIONAL, MAX_ADDRESS, check_ipv4_prefix,
		"one more of interface.addresses: 10.0.0.2/24"),
	REC_STR(struct device_config, ipv6_address, "ipv6Addr", REC_OPTIONAL, MAX_ADDRESS, check_ipv6_prefix,
		"one more of interface.addresses: fd00::2/64"),
	/* 4095 is reserved by IEEE 802.1Q, and some drivers accept it: refused here */
	REC_INT(struct device_config, vlan, "vlan", REC_OPTIONAL, 0, 4094,
		"802.1Q VLAN of an SR-IOV virtual function; 0: untagged"),
	SYSCTLS(sysctl_ipv4, "interfaceSysctlIPv4", "leaf -> value below net.ipv4.conf.<interface>"),
	SYSCTLS(sysctl_ipv6, "interfaceSysctlIPv6", "leaf -> value below net.ipv6.conf.<interface>"),
	SYSCTLS(neigh_ipv4, "neighborSysctlIPv4", "leaf -> value below net.ipv4.neigh.<interface>"),
	SYSCTLS(neigh_ipv6, "neighborSysctlIPv6", "leaf -> value below net.ipv6.neigh.<interface>"),
	REC_BOOL(struct device_config, require_lease, "requireQueueLease", REC_OPTIONAL,
		"the pod starts only if the kernel leases the receive queue to it"),
	REC_SUB(struct device_config, interface, "interface", REC_OPTIONAL, struct interface_options,
		&rec_interface_options, "the interface in the pod"),
	REC_RECS(struct device_config, routes, "routes", REC_CLEARS, MAX_LINK_ROUTES, struct route_option,
		&rec_route_option, "routes by the interface"),
	REC_RECS(struct device_config, rules, "rules", REC_CLEARS, MAX_LINK_RULES, struct rule_option,
		&rec_rule_option, "rules of the pod's policy routing"),
	REC_RECS(struct device_config, neighbors, "neighbors", REC_CLEARS, MAX_LINK_NEIGHBORS, struct neighbor_option,
		&rec_neighbor_option, "permanent entries of the neighbor table"),
	REC_SUB(struct device_config, ethtool, "ethtool", REC_OPTIONAL, struct ethtool_options, &rec_ethtool_options,
		"settings of the adapter"),
	REC_SUB(struct device_config, vf, "vf", REC_OPTIONAL, struct vf_options, &rec_vf_options,
		"the port of a virtual function"),
	REC_SUB(struct device_config, queue, "rxQueue", REC_OPTIONAL, struct queue_options, &rec_queue_options,
		"what a receive queue gets"),
	REC_SUB(struct device_config, bond, "bond", REC_OPTIONAL, struct bond_options, &rec_bond_options,
		"the claim's devices with this and the same podIfName become one bond"),
	REC_STR(struct device_config, driver, "driver", REC_DRIVER, 0, check_claim_driver,
		"to bind the function to for the claim: vfio-pci"),
	REC_BOOL(struct device_config, add_vhost_mount, "addVhostMount", REC_OPTIONAL,
		"containers get /dev/vhost-net and /dev/net/tun"),
	REC_BOOL(struct device_config, rdma, "rdma", REC_OPTIONAL, "the pod gets the function's RDMA device"),
	REC_BOOL(struct device_config, umad, "rdmaUmad", REC_OPTIONAL, "and its file for management datagrams"),
	/* the last one, which rec_parameters leaves out */
	REC_SUB(struct device_config, learnt, "learnt", REC_OPTIONAL, struct learnt, &rec_learnt,
		"what has come with its addresses and its pool"),
};

static int check_sysctl_values(const struct strmap *m, const char *family, struct err *err)
{
	for (size_t i = 0; i < m->n; i++)
		if (!*m->v[i].value)
			return err_set(
				err, ERR_INVALID, "%s.%s: value must not be empty", family, m->v[i].key);
	return 0;
}

static int check_device_config(const void *rec, struct err *err)
{
	const struct device_config *c = rec;

	if (check_sysctl_values(&c->sysctl_ipv4, "interfaceSysctlIPv4", err) < 0 ||
		check_sysctl_values(&c->sysctl_ipv6, "interfaceSysctlIPv6", err) < 0 ||
		check_sysctl_values(&c->neigh_ipv4, "neighborSysctlIPv4", err) < 0)
		return -1;
	return check_sysctl_values(&c->neigh_ipv6, "neighborSysctlIPv6", err);
}

REC_DESC(rec_device_config, struct device_config, "device configuration", device_config_fields,
	check_device_config, "opaque parameters of a claim");

const struct rec_desc rec_parameters = {
	.name = "device configuration",
	.size = sizeof(struct device_config),
	.rows = device_config_fields,
	.row_size = sizeof(device_config_fields[0]),
	.n_fields = ARRAY_SIZE(device_config_fields) - 1,
	.check = check_device_config,
	.doc = "opaque parameters of a claim",
};

const struct interface_options *config_interface(const struct device_config *config)
{
	static const struct interface_options none = {0};

	return config && config->interface ? config->interface : &none;
}

const char *config_mac(const struct device_config *config)
{
	return config && config->vf && config->vf->mac ? config->vf->mac : config_interface(config)->mac;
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

const char *config_driver(const struct device_config *config)
{
	return config && str_equal(config->driver, DRIVER_VFIO) ? config->driver : NULL;
}

bool config_has_addresses(const struct device_config *config)
{
	const struct interface_options *i = config_interface(config);

	return i->addresses.n || i->address_pool ||
	       (i->addressing.v != ADDRESSING_STATIC && i->addressing.v != ADDRESSING_UNNUMBERED);
}

bool config_has_routing(const struct device_config *config)
{
	return config && (config->routes.n > 0 || config_has_addresses(config));
}

bool config_refuses_routes(const struct device_config *config)
{
	return config && config->learnt && config->learnt->routes.set && !config->learnt->routes.v;
}

struct learnt *config_learnt(struct device_config *config)
{
	if (!config->learnt)
		config->learnt = xcalloc(1, sizeof(*config->learnt));
	return config->learnt;
}

/* --- members of a bond -------------------------------------------------------------------- */

bool config_is_member(const struct device_config *config)
{
	return config && config->bond && config->pod_if_name && config->learnt && config->learnt->member.set;
}

bool config_is_first_member(const struct device_config *config)
{
	return config_is_member(config) && config->learnt->member.v == 0;
}

char *config_member_name(const struct device_config *config, char out[static BOND_NAME_SIZE])
{
	return bond_member_name(config->pod_if_name, config->learnt->member.v, out);
}

/* A member queues, divides and joins packets itself, so it has the bond's numbers, too. */
struct device_config *config_of_member(const struct device_config *config, struct bare_config *ret)
{
	const struct interface_options *i = config_interface(config);
	struct device_config *c = &ret->config;

	ret->interface = (struct interface_options){
		.mac = i->mac,
		.mtu = i->mtu,
		.tx_queue_len = i->tx_queue_len,
		.gso_max_size = i->gso_max_size,
		.gro_max_size = i->gro_max_size,
		.gso_ipv4_max_size = i->gso_ipv4_max_size,
		.gro_ipv4_max_size = i->gro_ipv4_max_size,
		.disable_ebpf = i->disable_ebpf,
	};
	*c = *config;
	c->interface = config->interface ? &ret->interface : NULL;
	c->sysctl_ipv4 = c->sysctl_ipv6 = c->neigh_ipv4 = c->neigh_ipv6 = (struct strmap){0};
	c->routes.n = c->rules.n = c->neighbors.n = 0;
	return c;
}
