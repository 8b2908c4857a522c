/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What a claim may ask of the link that its pod gets: the opaque parameters of a claim.
 *
 * One object serves everybody: the fields at the top are those of the Cilium Network Driver
 * ("Device configuration options"), `interface`, `routes`, `rules`, `neighbors` and `ethtool` are named as in
 * dranet's NetworkConfig, `vf` as in the VfConfig of dra-driver-sriov. The options are those of ip(8) and ethtool(8).
 *
 * parameter.h describes their rows. What can be said in two places has one place here after
 * device_config_normalize(), which is before anything but the reader of claims sees it.
 */

#include "common/parameters/bond_options.h"
#include "common/parameters/packet_filter.h"
#include "common/record/rec.h"

#define DRIVER_VFIO        "vfio-pci"
#define MEMLOCK_UNLIMITED  INT64_MAX
#define MAX_SYSCTLS        128 /* of an interface, below one directory */
#define MAX_LINK_ADDRESSES 16 /* networkData.ips of a claim's status: resource.k8s.io/v1 */
#define MAX_LINK_ROUTES    64 /* all parameters are 10 KiB at most: resource.k8s.io/v1 */
#define IPV6_MTU_MIN       1280 /* RFC 8200, section 5 */
#define MAX_ADDRESS_TEXT   43 /* "xxxx:…:255.255.255.255/128" */
#define MTU_MIN            68 /* RFC 791; the device may have a higher limit */
#define MTU_MAX            65535
#define MAX_LINK_RULES     32
#define MAX_LINK_NEIGHBORS 64
#define SYSCTL_ROUTE_INFO  "accept_ra_rt_info_max_plen" /* which advertisedRoutes sets */
#define SYSCTL_LOCALNET    "route_localnet"

struct address_option {
	struct rec_ip *address; /* "10.0.0.2/24" */
	struct rec_ip *peer, *broadcast;
	struct rec_int metric; /* of the route to its subnet */
	struct rec_bool no_dad, no_prefix_route;
	struct rec_int valid_lifetime, preferred_lifetime; /* seconds; unset: for ever */
};

struct vrf_option {
	char *name;
	struct rec_int table; /* unset: the first free one */
};

enum addressing { ADDRESSING_STATIC, ADDRESSING_INHERIT, ADDRESSING_DHCP, ADDRESSING_SLAAC, ADDRESSING_UNNUMBERED };
extern const char *const addressing_names[];
/* How a default route by the link ranks beside the pod's own. */
#define MAX_DNS_SERVERS 3 /* a resolver uses no more: resolv.conf(5) */

enum default_route { DEFAULT_ROUTE_FALLBACK, DEFAULT_ROUTE_PREFERRED, DEFAULT_ROUTE_NONE };
extern const char *const default_route_names[];
enum addr_gen_mode { ADDR_GEN_EUI64, ADDR_GEN_NONE, ADDR_GEN_STABLE_PRIVACY, ADDR_GEN_RANDOM }; /* as IN6_ADDR_GEN_MODE_* */
extern const char *const addr_gen_mode_names[];

enum interface_type { INTERFACE_PASSTHROUGH, INTERFACE_MACVLAN, INTERFACE_IPVLAN, INTERFACE_VLAN };
extern const char *const interface_type_names[];
enum ipvlan_layer { IPVLAN_L2, IPVLAN_L3, IPVLAN_L3S };
enum ipvlan_flag { IPVLAN_BRIDGE, IPVLAN_PRIVATE, IPVLAN_VEPA };
extern const char *const ipvlan_flag_names[];

struct ipvlan_options {
	struct REC_ENUM_OF(enum ipvlan_layer) mode;
	struct REC_ENUM_OF(enum ipvlan_flag) flag;
};

struct interface_options {
	char *name; /* becomes pod_if_name */
	struct REC_ENUM_OF(enum interface_type) type;
	struct ipvlan_options *ipvlan;
	char *mac;
	struct rec_bool stable_mac; /* statd replaces it by mac: statd/plan/claim_identity.h */
	struct rec_int mtu, tx_queue_len;
	struct rec_int gso_max_size, gro_max_size, gso_ipv4_max_size, gro_ipv4_max_size;
	struct rec_bool promiscuous, all_multicast;
	struct REC_ENUM_OF(enum addr_gen_mode) addr_gen_mode;
	struct REC_ENUM_OF(enum addressing) addressing; /* inherit: addresses, routes and neighbors of the host's link */
	struct REC_LIST(struct address_option) addresses;
	char *address_pool; /* of the node's configuration, which adds to the addresses */
	struct rec_bool dhcp; /* becomes addressing */
	struct REC_ENUM_OF(enum default_route) default_route;
	struct rec_bool source_routing, source_routing_only;
	struct rec_bool plain; /* the link gets no plan of rules and tables, and no canary */
	struct vrf_option *vrf;
	struct rec_bool disable_ebpf;
	struct rec_bool stays_down;
	/* become sysctls */
	struct rec_bool forwarding;
	struct rec_int arp_ignore, arp_announce;
};
extern const struct rec_desc rec_interface_options;

struct route_option {
	struct rec_ip *destination; /* "10.1.0.0/16", "default" */
	struct rec_ip *gateway, *source;
	struct rec_int scope; /* RT_SCOPE_*: 0 universe, 253 link, 254 host */
	struct rec_int table, metric, mtu, adv_mss;
	struct rec_bool on_link;
	struct rec_bool via_router; /* statd sets gateway to the router of the link's addresses */
};

/* Whether the destination is the word "default", whose family is that of the gateway. */
bool route_has_any_family(const struct route_option *route);
bool route_is_default(const struct route_option *route);
bool route_is_ipv6(const struct route_option *route);

struct rule_option {
	struct rec_int priority; /* unset: a free one before that of the main table */
	struct rec_ip *source, *destination;
	struct rec_int mark, mask;
	struct rec_bool incoming; /* only what comes in by this link */
	struct rec_int table;
};

struct neighbor_option {
	struct rec_ip *destination;
	char *mac;
	struct rec_bool proxy;
};

struct ring_options {
	struct rec_int rx, rx_mini, rx_jumbo, tx;
};
struct channel_options {
	struct rec_int rx, tx, other, combined;
};
struct coalesce_options {
	struct rec_int rx_usecs, rx_frames, tx_usecs, tx_frames;
	struct rec_bool adaptive_rx, adaptive_tx;
};
struct pause_options {
	struct rec_bool autoneg, rx, tx;
};
struct rss_options {
	struct rec_int equal; /* the first queues share the load evenly */
	char *key;            /* "6d:5a:…" */
};

struct ethtool_options {
	struct strmap features, private_flags; /* REC_SWITCHES */
	struct ring_options *rings;
	struct channel_options *channels;
	struct coalesce_options *coalesce;
	struct pause_options *pause;
	struct strlist fec;
	struct rss_options *rss;
};

/* The port of a virtual function: its physical function sets them. */
enum vlan_proto { VLAN_8021Q, VLAN_8021AD };
extern const char *const vlan_proto_names[];
enum vf_link_state { VF_LINK_AUTO, VF_LINK_ENABLE, VF_LINK_DISABLE }; /* as IFLA_VF_LINK_STATE_* */
extern const char *const vf_link_state_names[];

struct vf_options {
	struct rec_int vlan; /* becomes device_config.vlan */
	struct rec_int qos;
	char *mac;
	char *guid; /* of InfiniBand: "02:00:00:00:00:00:00:01" */
	struct REC_ENUM_OF(enum vlan_proto) vlan_proto;
	struct rec_bool spoof_check, trust;
	struct REC_ENUM_OF(enum vf_link_state) link_state;
	struct rec_int min_tx_rate, max_tx_rate; /* Mbit/s; 0: none */
};
extern const struct rec_desc rec_vf_options;

#define MAX_POD_IPS 8 /* Kubernetes has one for each family */

enum port_protocol { PORT_TCP, PORT_UDP };
extern const char *const port_protocol_names[];

struct pod_endpoint {
	char *port; /* a number, or the name of a container's port */
	struct REC_ENUM_OF(enum port_protocol) protocol;
};
/* Of such a port; 0: it is a name. */
unsigned port_number(const char *text);

struct queue_options {
	/* what is steered to the receive queue: one of them, or nothing */
	struct pod_endpoint *endpoint;
	struct rec_bool all_traffic;
	struct rec_bool require_zero_copy;
	struct rec_bool netkit; /* the manager creates the interface that leases the queue */
};
#define NETKIT_DEFAULT_NAME "rxq0"
extern const struct rec_desc rec_queue_options;

enum address_origin {
	ORIGIN_STATIC,     /* the parameters of the claim, its class or its pool */
	ORIGIN_ANNOTATION, /* "ips" of the pod, if one of these is in a subnet of its network */
	ORIGIN_RANGE,
	ORIGIN_PLUGIN,
	ORIGIN_DHCP,
};

struct address_fact {
	struct rec_ip *address;
	struct REC_ENUM_OF(enum address_origin) origin;
};

/* Who has granted a DHCP lease, and for how long. With these and the end of the lease, a client can go on after a restart. */
struct lease_terms {
	char *server;     /* its identifier */
	char *server_mac; /* of the server, or of the relay through which it answers */
	struct rec_int seconds, renew_s, rebind_s; /* from the grant to the end, to T1 and to T2 of RFC 2131, 4.4.5 */
};

/* What statd knows of a link beyond its claim's parameters. It is stored with them, and no claim can set it. */
struct learnt {
	/* true: the routes are from a pool, a plugin or a DHCP server; false: there are to be none from there */
	struct rec_bool routes;
	struct REC_LIST(struct address_fact) addresses; /* all but the static ones */
	char *address_space;    /* of its address pool; NULL: the default one */
	struct strlist routers; /* from the network, a plugin or a DHCP server; one of each family at most */
	struct strlist default_gateways; /* of default-route in the pod's annotation; likewise */
	/* The interfaces of the pod's annotation whose preferred default routes come behind this link's. As with Multus,
	 * the entry with the key default-route is first, and otherwise a later entry precedes an earlier one. */
	struct strlist outranked;
	struct rec_bool has_vlan_of_network;
	struct rec_bool without_default[2]; /* IPv4, IPv6: the pod has started without a default route that a new one would get */
	struct rec_bool needs_default;  /* for a command, which has no eth0: statd/plan/claim_plan.c */
	char *entry_interface; /* of a device on vfio-pci, so that operatord finds its entry in the annotation */
	char *name_pattern;     /* podIfName with %d, before it got its number */
	struct rec_int mtu; /* of a DHCP server */
	struct rec_ip *lease; /* the address from a DHCP server */
	char *former_lease; /* the address that the pod had before, until the change is reported */
	char *client_mac;   /* in the client identifier of that lease; NULL: the identifier is a text */
	char *host_name;    /* with which the lease was taken; NULL: none */
	struct rec_int lease_end;    /* in seconds of 1970; unset: unknown */
	struct lease_terms *lease_terms; /* NULL: unknown until the next renewal */
	struct rec_bool is_withheld; /* the link is to be without the address: statd/upkeep/leases.h */
	struct rec_bool has_plain_id; /* the client identifier is the MAC address alone */
	struct rec_bool returns; /* the same client is expected back; unset: unknown */
	struct rec_bool has_net_admin; /* a container of the pod has it; unset: the pod was not read */
	/* of the device's pool */
	char *resource_name; /* unless Multus attaches it */
	struct rec_int memlock;
	struct rec_bool vfio_cdev, no_iommu;
	struct rec_bool pool_filters; /* it has ingress, egress or antiSpoofing */
	struct rec_bool guards_only_mac; /* it has macSpoofCheck, and no antiSpoofing */
	struct rec_bool no_autoconf;  /* its limits let the link take no address from a router */
	struct strlist of_pool; /* paths of the parameters that are the pool's, and change with it */
	struct strlist pinned;  /* paths for which the claim or its class overrides the pool */
	/* of traffic that is steered to a receive queue */
	struct rec_int port; /* of an endpoint that has a name */
	struct REC_ENUM_OF(enum port_protocol) protocol;
	struct strlist pod_ips; /* of the last sandbox, as the container runtime has reported them */
	/* of a member of a bond: its index, and their number. The first has the bond's addresses and routes. */
	struct rec_int member, members;
};

struct device_config {
	char *pod_if_name;
	char *ipv4_address, *ipv6_address; /* become interface.addresses */
	struct rec_int vlan;
	struct strmap sysctl_ipv4, sysctl_ipv6;
	struct strmap neigh_ipv4, neigh_ipv6; /* below net.*.neigh */
	struct rec_bool require_lease; /* a receive queue that the kernel cannot lease to the pod is an error */
	struct interface_options *interface;
	struct REC_LIST(struct route_option) routes;
	struct REC_LIST(struct rule_option) rules;
	struct REC_LIST(struct neighbor_option) neighbors;
	struct packet_filter packets;
	struct ethtool_options *ethtool;
	struct vf_options *vf;
	struct queue_options *queue;
	struct bond_options *bond; /* pod_if_name and what the interface gets are the bond's */
	char *driver; /* config_driver() */
	char *pool;   /* of which the device must be; unset once that is checked */
	struct strlist definitions; /* multusDefinitions; unset once the annotation is applied */
	struct rec_bool add_vhost_mount;
	struct rec_bool rdma, umad;
	struct learnt *learnt;
};
extern const struct rec_desc rec_device_config, rec_address_option, rec_route_option, rec_rule_option, rec_neighbor_option,
	rec_ethtool_options, rec_learnt, rec_lease_terms;
extern const struct rec_desc rec_parameters; /* the fields that a claim can set */

/* The text of `driver`. */
[[nodiscard]] int check_claim_driver(const char *text, struct err *err);

/* These accept NULL. The options of the interface and of the receive queue, or unset ones. */
const struct interface_options *config_interface(const struct device_config *config);
const struct queue_options *config_queue(const struct device_config *config);
/* Whether traffic is steered to the receive queue. */
bool config_steers(const struct device_config *config);
/* What a child interface is to be, also by `ipvlan` or `vlan` alone. INTERFACE_PASSTHROUGH: the claim does not say. */
enum interface_type config_interface_type(const struct device_config *config);
/* The MAC address that is asked for, by either of the two parameters; NULL: none. */
const char *config_mac(const struct device_config *config);
/* Whether the interface gets its MAC address by hardwareAddr or stableMAC. */
bool config_sets_link_mac(const struct device_config *config);
/* The driver that the function is to be bound to; NULL: it keeps its own. */
const char *config_driver(const struct device_config *config);
/* Whether netclaim gives the link addresses, in whatever way. */
bool config_has_addresses(const struct device_config *config);
/* Whether such a link may also get addresses or a router from router advertisements. */
bool config_takes_advertisements(const struct device_config *config);
/* Whether its sysctl accept_ra is 0, which is the default for a link with only IPv4. config must not be NULL. */
bool config_refuses_advertisements(const struct device_config *config);
/* The first field that sets IPv6 addresses, routes, neighbors or addrGenMode, or NULL. Sysctls do not count. */
const char *config_field_with_ipv6(const struct device_config *c);
/* False if mtu is not set. */
bool mtu_is_below_ipv6(struct rec_int mtu);
/* Whether the sysctl forwarding is turned on in a family. */
bool config_forwards(const struct device_config *config);
/* Whether the link has addresses or routes. */
bool config_has_routing(const struct device_config *config);
/* Whether an address of one link is in a subnet of the other. */
bool configs_share_subnet(const struct device_config *a, const struct device_config *b);
/* Whether the link has a routing table of its own, by sourceRouting or sourceRoutingOnly. */
bool config_routes_by_source(const struct device_config *config);
/* The podIfName with %d from which its name was numbered, or NULL. */
const char *config_name_pattern(const struct device_config *config);
/* Where an address of the link has come from. */
enum address_origin config_origin(const struct device_config *config, const struct rec_ip *address);
bool config_has_origin(const struct device_config *config, enum address_origin origin);
/* Whether a range, a plugin or a DHCP server has chosen the address, and not the user. */
bool config_was_given(const struct device_config *config, const struct rec_ip *address);
/* Whether the link is to be without its address from DHCP; whether this is that address. */
bool config_withholds_lease(const struct device_config *config);
bool config_withholds(const struct device_config *config, const struct rec_ip *address);
/* The router of this family that has come with the link's addresses, or NULL. */
const char *config_router(const struct device_config *config, bool v6);
/* Whether the link has IPv6 addresses whose answers would leave by a router that advertises itself. */
bool config_needs_advertised_router(const struct device_config *config);
/* Whether the claim, or its address pool, has "routes: []". */
bool config_refuses_routes(const struct device_config *config);

/* config->learnt, which is created if there is none. */
struct learnt *config_learnt(struct device_config *config);
const struct learnt *learnt_of(const struct device_config *config); /* accepts NULL, and never returns it */
/* ORIGIN_STATIC removes the entry of the address. */
void config_set_origin(struct device_config *config, const struct rec_ip *address, enum address_origin origin);

/* --- members of a bond -------------------------------------------------------------------- */

/* Whether the device is a member of a bond, and whether it is the first one. Both accept NULL. */
bool config_is_member(const struct device_config *config);
bool config_is_first_member(const struct device_config *config);
/* The name of a member's own link in the pod. Returns out. */
char *config_member_name(const struct device_config *config, char out[static BOND_NAME_SIZE]);
/* Refuses merged parameters that no bond can have. It accepts a device that is in no bond. */
[[nodiscard]] int bond_check(const struct device_config *config, struct err *err);
/* Whether a bond with a virtual function takes the MAC address of its active member, which is its default. */
bool bond_keeps_own_macs(const struct device_config *config);
