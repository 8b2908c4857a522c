/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The shorthand spec.networks. A network stands for an entry of a manager's section, a pool and an
 * address pool, with the defaults that most users want. After networks_expand() the networks are
 * used only for the node's status.
 */

#include "common/wire/lack.h"
#include "statd/config/address_pool.h"
#include "statd/config/pool.h"

#define CONFIG_DEFAULT_DRIVER "networkdriver.cilium.io"

#define MAX_NETWORKS    256
#define MAX_DEFINITIONS 64 /* of one network */

/* Those of dmgr-macvlan, then from NETWORK_SRIOV on those of dmgr-sriov. */
enum network_type {
	NETWORK_MACVLAN,
	NETWORK_IPVLAN,
	NETWORK_BRIDGE,
	NETWORK_SRIOV,
	NETWORK_NIC,
	NETWORK_INFINIBAND
};
extern const char *const network_type_names[];

struct network {
	struct pool pool; /* only its POOL_SHARED_FIELDS are set */
	char *name;
	struct REC_ENUM_OF(enum network_type) type;
	char *parent;
	struct rec_int vlan, mtu, count;
	struct rec_bool shared;
	json_t *node_selector;
	char *subnet, *range, *address, *gateway;
	struct strlist exclude;
	struct strlist definitions; /* the chart uses them for its DeviceClass and its policy */
	char *replaced_resource;    /* only the chart reads it */
	struct rec_bool dhcp, router_advertisements, advertised_routes;
	struct pool_dhcp of_dhcp;
	char *address_pool;
	/* Only their form is checked here; the long form gets them as they were written. */
	char *mode;
	struct rec_bool host_access;
	struct address_pool addresses;
};
extern const struct rec_desc rec_network;

struct network_list {
	struct network *v;
	size_t n;
};

/* The long form of a spec from which these networks were decoded; the caller's. It shares nodes with
 * spec, so their lines remain known. Mistakes are reported as rec_decode() does, at their network.
 * source may be NULL. */
[[nodiscard]] int networks_expand(const json_t *spec, const struct network_list *networks,
	const struct rec_source *source, json_t **ret, struct err *err);

/* Sets is_network in the pools and address pools of the long form that stand for these networks. */
void networks_mark_pools(const struct network_list *networks, struct pool_list *pools,
	struct address_pool_list *address_pools);

/* Why the pods of a network without a VLAN can reach another network of its vfPool; NULL if they cannot. The caller frees the text. */
char *network_why_not_apart(const struct network_list *networks, const struct network *n);
/* Whether one device with capacity can stand for all that the network has on a node. */
bool network_can_be_shared(const struct network *n);
/* Whether its devices are VFs. */
static inline bool network_has_functions(const struct network *n)
{
	return n->type.v == NETWORK_SRIOV || n->type.v == NETWORK_INFINIBAND;
}

/* As pool_published_name(). */
const char *network_published_name(const struct network *n);
/* The name of the manager that offers its devices. */
const char *network_manager(const struct network *n);
/* Whether the network's devices come from this entry of that manager's section, as in struct lack. */
bool network_has_entry(const struct network *n, const char *entry);
/* The network's fields, for comparing and showing. The settings of an IPAM plugin may have a password, so a hash replaces them.
 * The caller owns the result. */
json_t *network_settings(const struct network *n);
/* Makes that replacement in an encoded network or address pool. */
void settings_hide_ipam(json_t *settings);
/* The message of a manager's lack, with "network lan" where the manager says "group lan". The caller's. */
char *networks_describe_lack(const struct network_list *networks, const struct lack *lack);
