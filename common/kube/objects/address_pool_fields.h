/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "common/parameters/link_options.h"
#include "common/record/address_range.h"

#define MAX_PER_NODE     65536
#define MAX_SPACE_NAME   253
#define DISCOVERY_ROUTES 2 /* to all multicast groups of IPv4, and to its broadcast address */

enum dhcp_host_name { HOST_NAME_POD, HOST_NAME_POD_AND_NAMESPACE, HOST_NAME_NONE };
enum dhcp_client_id { CLIENT_ID_DUID, CLIENT_ID_MAC };
extern const char *const dhcp_host_name_names[], *const dhcp_client_id_names[];

struct pool_dhcp {
	struct rec_bool send_host_name;
	struct REC_ENUM_OF(enum dhcp_host_name) host_name;
	struct REC_ENUM_OF(enum dhcp_client_id) client_id;
};

struct address_pool {
	char *name;
	/* one of these */
	struct REC_LIST(struct address_range) ranges;
	struct packed *ipam;    /* the "ipam" of a network configuration of CNI */
	struct pool_dhcp *dhcp; /* a server in the device's network */
	struct REC_LIST(
		struct route_option) routes; /* of pods whose claims ask for no routes */
	struct rec_bool discovery;           /* these pods also get DISCOVERY_ROUTES */
	struct rec_bool conflict_detection;  /* unset: true, where a link can ask */
	char *address_space;                 /* NULL: the default one */
	/* of ranges, for operatord and from it */
	struct rec_bool node_local;
	struct rec_int per_node;
	struct strlist without_part; /* subnets of which it has none for this node */
	struct REC_LIST(struct address_range) subnets; /* address_subnets.h */
	struct rec_bool reconciler_disabled;           /* of whereabouts */
	bool is_network; /* no field: it has the addresses of the network of its name */
};

[[nodiscard]] int check_address_space(const char *text, struct err *err);

/* The fields that a network has too, and passes on unchanged. in: the path to the address pool in s,
 * with its dot. */
#define ADDRESS_POOL_SHARED_FIELDS(s, in)                                                                       \
	REC_PACKED(s, in ipam, "ipam", REC_OPTIONAL,                                                            \
		"Instead of ranges: the object `ipam` of a CNI network configuration, with the `type` of an "   \
		"IPAM plugin and the plugin's settings. The node must run netclaim-ipam-cni(8)."),              \
		REC_RECS(s, in routes, "routes", REC_CLEARS, MAX_LINK_ROUTES,                                   \
			struct route_option, &rec_route_option,                                                 \
			"The routes of pods whose claims have no `routes` of their own."),                      \
		REC_BOOL(s, in discovery, "discovery", REC_OPTIONAL,                                            \
			"With `true`, an interface with an IPv4 address also gets routes to 224.0.0.0/4 and "   \
			"255.255.255.255, for mDNS, SSDP and Wake-on-LAN. The default is `false`."),            \
		REC_BOOL(s, in conflict_detection, "conflictDetection", REC_OPTIONAL,                           \
			"Whether netclaim asks other hosts for an address before a pod gets it. By default it " \
			"asks for each address. With `true`, the pod also waits for a carrier."),               \
		REC_BOOL(s, in node_local, "nodeLocal", REC_OPTIONAL,                                           \
			"With `true`, each node has a network of its own: the operator does not divide the "    \
			"ranges, and an overlap is not reported. The default is `false`."),                     \
		REC_INT(s, in per_node, "addressesPerNode", REC_OPTIONAL, 1, MAX_PER_NODE,                      \
			"How many addresses of each family the operator gives each node from the ranges. By "   \
			"default a node's part grows with its use."),                                           \
		REC_BOOL(s, in reconciler_disabled, "reconcilerDisabled", REC_OPTIONAL,                         \
			"Confirms that the reconciler of whereabouts does not run in the cluster. With "        \
			"`false`, the default, that plugin gives no address, because the reconciler would "     \
			"free the addresses of running pods."),                                                 \
		REC_STR(s, in address_space, "addressSpace", REC_OPTIONAL, MAX_SPACE_NAME,                      \
			check_address_space,                                                                    \
			"A name for a separate network, which may give out the same addresses as networks "     \
			"with another name or with none. By default all are in one space.")
