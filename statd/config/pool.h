/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Logical pools: decides which devices a pool's filter matches, by the rules of the Cilium
 * Network Driver ("Pool filters" and "Filter conflict rules"). Pure functions of records.
 */

#include "common/record/rec.h"
#include "statd/config/limits.h"
#include "statd/config/manager_types.h"
#include "statd/config/title.h"

/* A device matches if every non-empty list matches it. The manager's type declares the meaning of
 * each list for its devices. Names of interfaces may be alternative ones, and patterns. */
struct pool_filter {
	struct strlist device_managers; /* types; the case does not matter */
	struct strlist if_names;        /* on the host */
	struct strlist pf_names;
	struct strlist parent_if_names;
	struct strlist pci_addrs;
	struct strlist vendor_ids;
	struct strlist device_ids;
	struct strlist drivers;
	struct strlist groups;
};
extern const struct rec_desc rec_pool_filter;

/* Which program moves the links of a pool's devices into pods. */
enum pool_attach { POOL_ATTACH_NETCLAIM, POOL_ATTACH_MULTUS };

struct pool {
	char *name;
	struct pool_filter *filter; /* NULL: takes nothing; empty: takes everything */
	struct REC_ENUM_OF(enum pool_attach) attach;
	char *resource_name; /* for Multus and the containers' variables; set if Multus attaches */
	struct REC_ENUM_OF(enum multus_contract) multus_contract;
	char *extended_resource; /* for Multus, of devices that netclaim attaches; may be NULL */
	struct strlist offer;       /* of SR-IOV adapters: POOL_*; empty: virtual functions */
	char *driver;               /* that all its functions are bound to for their claims; NULL: none */
	struct strlist allowed_drivers; /* that a claim may ask for */
	struct REC_ENUM_OF(enum vfio_interface) vfio_interface;
	struct rec_bool allow_no_iommu;
	struct rec_bool add_vhost_mount, rdma; /* for claims that do not set them */
	char *memlock_limit;
	char *vf_pool;
	struct limits limits;      /* empty: any claim may do anything */
	struct packed *attributes; /* pool_attributes.h */
	struct rec_bool is_preferred;
	struct device_config *parameters; /* as written; NULL: none */
	struct strlist gateways;          /* one of each family at most */
	struct strlist dns_servers;       /* of commands */
	struct packet_filter packets;
	struct rec_bool anti_spoofing, mac_spoof_check;
	struct rec_bool watch;
	int64_t packets_hash; /* no field: packet_filter_hash(), once the configuration is read */
	bool is_network;      /* no field: it stands for an entry of spec.networks */
};
#define MAX_VF_POOL_NAME 40
#define POOL_VIRTUAL  "virtualFunctions"
#define POOL_PHYSICAL "physicalFunctions"
#define POOL_INFINIBAND "infiniBandFunctions"
#define POOL_NICS "nics" /* every pool takes them, so alone it excludes the others */
extern const struct rec_desc rec_pool;

/* The fields that a network has too, and passes on. Its struct begins with a pool. */
#define POOL_SHARED_FIELDS \
	REC_STR(struct pool, vf_pool, "vfPool", REC_OPTIONAL, MAX_VF_POOL_NAME, check_dns_label, \
		"A name for VFs that several networks or pools share. The node publishes these VFs once, with " \
		"this name as their attribute `pool`. A pod gets any free one, with the settings of the network " \
		"or pool that its class names in the parameter `pool`. By default the VFs are not shared."), \
	REC_STR(struct pool, resource_name, "resourceName", REC_OPTIONAL, 0, check_resource_name, \
		"A resource name, like `intel.com/sriov`, after which the PCIDEVICE variables of containers " \
		"are named. There is no default. It is required with `attach: multus`: a " \
		"NetworkAttachmentDefinition names it in its annotation `k8s.v1.cni.cncf.io/resourceName`."), \
	REC_STR(struct pool, memlock_limit, "memlockLimit", REC_OPTIONAL, 0, check_memlock, \
		"RLIMIT_MEMLOCK of the containers that have one of the devices: `unlimited`, or a quantity of " \
		"at least `8Mi`. By default the limit is not changed."), \
	REC_SUB(struct pool, parameters, "parameters", REC_OPTIONAL, struct device_config, &rec_parameters, \
		"Defaults for the parameters of the devices. The parameters of a class or claim override " \
		"them."), \
	REC_STRLIST(struct pool, gateways, "gateways", REC_OPTIONAL, 2, check_gateway, \
		"The addresses of the routers, one of IPv4 and one of IPv6. Each is the router of all " \
		"interfaces in its subnet, whatever the source of their addresses, unless their range has a " \
		"gateway. A network with one router can have `gateway` instead. There is no default."), \
	REC_STRLIST(struct pool, dns_servers, "dnsServers", REC_OPTIONAL, MAX_DNS_SERVERS, check_ip_address, \
		"The addresses of the DNS servers for commands and services on a host without Kubernetes. By " \
		"default they use those of their DHCP lease, or else those of the host. Pods do not use them."), \
	REC_RECS(struct pool, limits, "limits", REC_OPTIONAL, POOL_MAX_LIMITS, struct limit, &rec_limit, \
		"What claims may do with the devices; by default everything. The entry that names a claim's " \
		"namespace applies, or else the entry without `namespaces`. If both are missing, the claim is " \
		"refused."), \
	REC_INGRESS(struct pool, \
		"The only connections that pods accept through these devices, as in a NetworkPolicy. An empty " \
		"list allows none. By default all are allowed. A claim can only narrow them."), \
	REC_EGRESS(struct pool, \
		"The only connections that pods may open through these devices, as in a NetworkPolicy. An " \
		"empty list allows none. By default all are allowed. A claim can only narrow them."), \
	REC_BOOL(struct pool, anti_spoofing, "antiSpoofing", REC_OPTIONAL, \
		"Whether a device sends only from its own MAC and IP addresses, and sends no router " \
		"advertisements or DHCP offers. By default that holds for each pod without NET_ADMIN, where it is " \
		"possible. With `true` it holds for all pods, and a device without it is refused."), \
	REC_BOOL(struct pool, mac_spoof_check, "macSpoofCheck", REC_OPTIONAL, \
		"With `true`, the frames that `antiSpoofing` does not check, such as those of a virtual machine, " \
		"must have the device's MAC address. The default is `false`."), \
	REC_BOOL(struct pool, watch, "watch", REC_OPTIONAL, \
		"With `false`, the node does not check running pods again and again. It then notices no silent " \
		"router, no address that another host takes later, and no removed address or filter. The " \
		"default is `true`.")
/* GUARDS_*, or 0 if the pool allows any source. pool may be NULL. */
int pool_guards(const struct pool *pool);
[[nodiscard]] int check_memlock(const char *text, struct err *err);
/* Refuses what cannot be the address of a router. */
[[nodiscard]] int check_gateway(const char *text, struct err *err);
/* Refuses two gateways of one family. */
[[nodiscard]] int pool_check_gateways(const struct pool *pool, struct err *err);

/* Attributes for the devices that a filter matches, in whatever pool. */
struct device_attributes {
	struct pool_filter *filter;
	struct packed *attributes;
};
extern const struct rec_desc rec_device_attributes;

struct pool_list {
	struct REC_LIST(struct pool) pools;
	struct REC_LIST(struct device_attributes) attributes;
};

/* What the configuration gives a device that is published in this pool, as in a ResourceSlice. The caller's; NULL: nothing. A later
 * entry of deviceAttributes replaces the value of an earlier one, and of the pool. */
struct packed *pool_attributes(const struct pool_list *pools, const char *pool_name, const struct manager_type *manager,
	const struct device *device);

/* Whether pool's filter takes the device. manager is the type that reported it. */
bool pool_match(const struct pool *pool, const struct manager_type *manager,
	const struct device *device);

/* The same of an example of a manager: a list but groups counts only if the example has its attribute. */
bool pool_match_example(const struct pool *pool, const struct manager_type *manager, const struct device *example);

/* The pool that takes the device: the first by byte order of the names, of the preferred ones if there are any.
 * One pool stands for all of its vfPool. NULL if none does. Borrowed from pools. If ret_matches is not NULL, the names of all these are added to it,
 * sorted. */
const struct pool *pool_resolve(const struct pool_list *pools,
	const struct manager_type *manager, const struct device *device,
	struct strlist *ret_matches);

/* What a manager must know of the pools, without its section of the configuration. */
struct manager_hello_result pools_for_managers(const struct pool_list *pools);
bool pools_are_same_for_managers(const struct pool_list *a, const struct pool_list *b);

/* The first of "ingress", "egress" and "antiSpoofing" that the pool has; NULL: none, or no pool. */
const char *pool_filter_field(const struct pool *pool);
/* How a device's packets reach its pod, as far as that is known. */
struct packet_path {
	unsigned kind; /* enum device_kind */
	bool is_by_multus, has_rdma, is_l3s;
};
/* Why such a device cannot have a packet filter; NULL: it can. pool may be NULL. */
const char *packet_path_why_unfiltered(const struct packet_path *path, const struct pool *pool);
/* Stores in config->learnt whether it has one. Returns whether that has changed. */
bool pool_learn_filter(const struct pool *pool, struct device_config *config);

/* Whether it has one of these fields, or a filter in its parameters. */
bool pool_has_packet_filter(const struct pool *pool);
/* Whether any pool has limits or a packet filter. */
bool pools_restrict_claims(const struct pool_list *pools);
bool pool_allows_driver(const struct pool *pool, const char *driver);
/* memlock_limit in bytes, which must be set. */
int64_t pool_memlock(const struct pool *pool);

/* The attribute "pool" of the pool's devices, as in struct device_row: its vfPool, or else its name. */
const char *pool_published_name(const struct pool *pool);
/* Whether they are one pool, or have one vfPool. NULL is no pool. */
bool pools_have_same_devices(const struct pool *a, const struct pool *b);
/* The first pool whose devices are published under this name, or NULL. */
const struct pool *pool_find_published(const struct pool_list *pools, const char *name);
/* Refuses the pool at this index if its vfPool is the name of a pool, or if an earlier pool of that vfPool has other devices. */
[[nodiscard]] int pool_check_vf_pool(const struct pool_list *pools, size_t at, struct err *err);

/* The pool of this name, or NULL. Both arguments may be NULL. */
const struct pool *pool_find(const struct pool_list *pools, const char *name);

struct title pool_title(const struct pool *pool);
/* A name that pools lacks, as after a removal, counts as a network's unless there are pools of the long form.
 * pools may be NULL. */
struct title pool_title_by_name(const struct pool_list *pools, const char *name);

/* NULL is fine for both. */
struct multus_device *multus_copy(const struct multus_device *from);
void multus_free(struct multus_device *multus);
/* How Multus finds a device of this pool, for the caller to multus_free(). *ret is NULL if netclaim attaches
 * the pool's devices. ERR_INVALID: Multus cannot attach this one. */
[[nodiscard]] int pool_multus(const struct pool *pool, const struct manager_type *manager, const struct device *device,
	struct multus_device **ret, struct err *err);

/* Why the pool does not take the device, the caller's to free; NULL: it does.
 *	ifNames does not contain dummy7
 *	pciAddrs is set, which no dummy device matches */
char *pool_refusal(const struct pool *pool, const struct manager_type *manager,
	const struct device *device);
/* How far a pool that has a filter is from taking the device; 0: it does. */
unsigned pool_distance(const struct pool *pool, const struct manager_type *manager,
	const struct device *device);
/* Adds "filter.LIST[N]: why" for each valid entry that matches no device on any node. */
void pool_doubts(const struct pool *pool, struct strlist *to);
