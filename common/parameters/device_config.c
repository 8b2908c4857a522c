/* SPDX-License-Identifier: Apache-2.0 */
/* The parameters that have one name, in the order of their phrases. */
#include <string.h>

#include "common/parameters/parameter.h"
#include "common/record/check.h"

const char *config_driver(const struct device_config *config)
{
	return config && str_equal(config->driver, DRIVER_VFIO) ? config->driver : NULL;
}

bool config_is_numbered(const struct device_config *config)
{
	return config->pod_if_name && strchr(config->pod_if_name, '%');
}

/* The Cilium Network Driver writes an empty text for no address. */
[[nodiscard]] static int check_family(const char *text, bool v6, struct err *err)
{
	if (*text && check_ip_prefix(text, err) < 0)
		return -1;
	if (*text && is_ipv6(text) != v6)
		return err_set(
			err, ERR_INVALID, "%s is no address of IPv%c", text, v6 ? '6' : '4');
	return 0;
}

[[nodiscard]] static int check_ipv4_prefix(const char *text, struct err *err)
{
	return check_family(text, false, err);
}

[[nodiscard]] static int check_ipv6_prefix(const char *text, struct err *err)
{
	return check_family(text, true, err);
}

/* dra-driver-sriov has two spellings for the driver that a function has. */
int check_claim_driver(const char *text, struct err *err)
{
	if (!*text || strcmp(text, "default") == 0 || strcmp(text, DRIVER_VFIO) == 0)
		return 0;
	return err_set(err, ERR_INVALID,
		"must be " DRIVER_VFIO ", or default for the driver that the function has");
}

#define SYSCTLS(m, name, doc)                                                                  \
	REC_STRMAP(struct device_config, m, name, REC_NUMERIC, MAX_SYSCTLS, check_sysctl_leaf, \
		doc)

#define SYSCTL_ROW(...)      PARAMETER(KINDS_ANY, SCOPE_LINK, LIMIT_NAME_ONLY, __VA_ARGS__)
#define ZERO_IF_LIMITED(key) PARAMETER(KINDS_ANY, SCOPE_LINK, LIMIT_ZERO, NULL, {.name = key})
#define KINDS_RDMA           (KINDS_PCI & ~(unsigned)KINDS_VFIO)

PARAMETERS_OF(ipv4_keys){ZERO_IF_LIMITED("proxy_arp"), ZERO_IF_LIMITED("proxy_arp_pvlan")};
static REC_DESC(keys_of_ipv4, struct strmap, NULL, ipv4_keys, NULL, NULL);

PARAMETERS_OF(ipv6_keys){
	ZERO_IF_LIMITED("autoconf"),
	SYSCTL_ROW(NULL, {.name = "addr_gen_mode"}, COUNTS_AS("interface.addrGenMode")),
};
static REC_DESC(keys_of_ipv6, struct strmap, NULL, ipv6_keys, NULL, NULL);

static bool binds(const struct device_config *config)
{
	return config_driver(config) != NULL;
}

static bool wants_rdma(const struct device_config *config)
{
	return config->rdma.v;
}

static bool wants_umad(const struct device_config *config)
{
	return config->umad.v;
}

PARAMETERS_OF(device_config_fields){
	PARAMETER(KINDS_ANY, SCOPE_MEMBER, LIMIT_NAME_ONLY, "in the pod as $",
		REC_STR(struct device_config, pod_if_name, "podIfName", REC_OPTIONAL, 0,
			check_pod_if_name,
			"The name of the interface in the pod. One `%d` in it stands for the lowest free "
			"number from 1. The default is the device's own name.")),
	PARAMETER(KINDS_MEMBER, SCOPE_BOND, LIMIT_NAME_ONLY, "a bond of its devices",
		REC_SUB(struct device_config, bond, "bond", REC_OPTIONAL, struct bond_options,
			&rec_bond_options,
			"Makes the device a member of a bond in the pod, together with the claim's other "
			"devices that have `bond` and the same `podIfName`.")),
	PARAMETER(KINDS_WITH_ADDRESS, SCOPE_MEMBER | SCOPE_LINK | SCOPE_NETWORK,
		LIMIT_NAME_ONLY, NULL,
		REC_SUB(struct device_config, interface, "interface", REC_OPTIONAL,
			struct interface_options, &rec_interface_options,
			"The settings of the interface in the pod, as ip-link(8) and ip-address(8) set them.")),
	PARAMETER(KINDS_WITH_LINK, SCOPE_NETWORK, LIMIT_NAME_ONLY, NULL,
		REC_RECS(struct device_config, routes, "routes", REC_CLEARS, MAX_LINK_ROUTES,
			struct route_option, &rec_route_option,
			"The routes through the interface. An empty list means none. By default the interface "
			"has the routes that come with its addresses.")),
	PARAMETER(KINDS_WITH_LINK, SCOPE_NETWORK, LIMIT_NAME_ONLY, "rule",
		REC_RECS(struct device_config, rules, "rules", REC_CLEARS, MAX_LINK_RULES,
			struct rule_option, &rec_rule_option,
			"The rules of the pod's policy routing.")),
	PARAMETER(KINDS_WITH_LINK, SCOPE_NETWORK, LIMIT_NEIGHBORS, NULL,
		REC_RECS(struct device_config, neighbors, "neighbors", REC_CLEARS,
			MAX_LINK_NEIGHBORS, struct neighbor_option, &rec_neighbor_option,
			"Permanent entries of the pod's neighbor table.")),
	PARAMETER(KINDS_WITH_LINK, SCOPE_NETWORK, LIMIT_NAME_ONLY, "ingress",
		REC_INGRESS(struct device_config,
			"The only connections that the pod accepts through the interface, as in a "
			"NetworkPolicy. An empty list allows none. By default all are allowed.")),
	PARAMETER(KINDS_WITH_LINK, SCOPE_NETWORK, LIMIT_NAME_ONLY, "egress",
		REC_EGRESS(struct device_config,
			"The only connections that the pod may open through the interface, as in a "
			"NetworkPolicy. An empty list allows none. By default all are allowed.")),
	SYSCTL_ROW("IPv4 sysctl @=$",
		SYSCTLS(sysctl_ipv4, "interfaceSysctlIPv4",
			"Sysctls below `net.ipv4.conf.INTERFACE`, such as `arp_filter`, each with a text or a "
			"whole number."),
		.keys = &keys_of_ipv4),
	SYSCTL_ROW("IPv6 sysctl @=$",
		SYSCTLS(sysctl_ipv6, "interfaceSysctlIPv6",
			"Sysctls below `net.ipv6.conf.INTERFACE`, such as `accept_ra`, each with a text or a "
			"whole number."),
		.keys = &keys_of_ipv6),
	SYSCTL_ROW("IPv4 neighbor sysctl @=$",
		SYSCTLS(neigh_ipv4, "neighborSysctlIPv4",
			"Sysctls below `net.ipv4.neigh.INTERFACE`, such as `base_reachable_time_ms`.")),
	SYSCTL_ROW("IPv6 neighbor sysctl @=$",
		SYSCTLS(neigh_ipv6, "neighborSysctlIPv6",
			"Sysctls below `net.ipv6.neigh.INTERFACE`, such as `base_reachable_time_ms`.")),
	/* 4095 is reserved by IEEE 802.1Q, and some drivers accept it: refused here */
	PARAMETER(KIND_VF | KIND_VFIO_VF | KIND_CHILD, SCOPE_PORT, LIMIT_VLAN, "VLAN $",
		REC_INT(struct device_config, vlan, "vlan", REC_OPTIONAL, 0, 4094,
			"The 802.1Q VLAN of an SR-IOV VF; 0 means none. By default the VF's VLAN is not "
			"changed.")),
	PARAMETER(KINDS_VF, SCOPE_PORT, LIMIT_NAME_ONLY, NULL,
		REC_SUB(struct device_config, vf, "vf", REC_OPTIONAL, struct vf_options,
			&rec_vf_options, "The settings of the port of an SR-IOV VF.")),
	PARAMETER(KINDS_WITH_LINK, SCOPE_PORT, LIMIT_NAME_ONLY, NULL,
		REC_SUB(struct device_config, ethtool, "ethtool", REC_OPTIONAL,
			struct ethtool_options, &rec_ethtool_options,
			"The settings of the adapter, as ethtool(8) sets them.")),
	PARAMETER(KIND_QUEUE, SCOPE_PORT, LIMIT_NAME_ONLY, "only with a leased queue",
		REC_BOOL(struct device_config, require_lease, "requireQueueLease", REC_OPTIONAL,
			"With `true`, the pod starts only if the kernel leases the receive queue to it. The "
			"default is `false`.")),
	PARAMETER(KIND_QUEUE, SCOPE_PORT, LIMIT_NAME_ONLY, NULL,
		REC_SUB(struct device_config, queue, "rxQueue", REC_OPTIONAL,
			struct queue_options, &rec_queue_options,
			"What a receive queue gets.")),
	PARAMETER(KINDS_VFIO, SCOPE_PORT, LIMIT_NAME_ONLY, "driver $",
		REC_STR(struct device_config, driver, "driver", REC_DRIVER, 0,
			check_claim_driver,
			"With `vfio-pci`, the VF or whole NIC is bound to that driver for the claim, if its "
			"pool allows that. By default the device has the driver that its pool names, or else "
			"its own driver."),
		.has_effect = binds),
	PARAMETER(KINDS_ANY, SCOPE_PORT, LIMIT_NAME_ONLY, "with vhost-net and tun",
		REC_BOOL(struct device_config, add_vhost_mount, "addVhostMount", REC_OPTIONAL,
			"Whether containers get /dev/vhost-net and /dev/net/tun. The default is the pool's "
			"field of this name.")),
	PARAMETER(KINDS_RDMA | KIND_CHILD, SCOPE_PORT, LIMIT_NAME_ONLY, "with its RDMA device",
		REC_BOOL(struct device_config, rdma, "rdma", REC_OPTIONAL,
			"Whether the pod gets the RDMA device of its VF or NIC, or of the parent of its "
			"macvlan or ipvlan. The default is `false`, or for a VF or NIC the pool's field of "
			"this name."),
		.has_effect = wants_rdma),
	PARAMETER(KINDS_RDMA, SCOPE_PORT, LIMIT_NAME_ONLY, " and umad",
		REC_BOOL(struct device_config, umad, "rdmaUmad", REC_OPTIONAL,
			"With `rdma`: whether containers also get the file for management datagrams. The "
			"default is `false`."),
		.has_effect = wants_umad),
	PARAMETER(KINDS_ANY, SCOPE_PORT, LIMIT_NAME_ONLY, "only a device of $",
		REC_STR(struct device_config, pool, "pool", REC_OPTIONAL, 0, check_pool_name,
			"The device is refused unless it is in this pool when the claim is prepared. By "
			"default it may be in any pool.")),
	PARAMETER(KINDS_ANY, SCOPE_PORT, LIMIT_NAME_ONLY,
		"with the settings for $ in the pod's annotation",
		REC_STRLIST(struct device_config, definitions, "multusDefinitions",
			REC_OPTIONAL, MAX_DEFINITIONS, check_definition,
			"NetworkAttachmentDefinitions, each as `NAMESPACE/NAME` or `NAME`. The device gets "
			"the settings of an entry in the pod's annotation of Multus that names one of them.")),
	PARAMETER(KINDS_WITH_ADDRESS, SCOPE_NETWORK, LIMIT_ADDRESS, NULL,
		REC_STR(struct device_config, ipv4_address, "ipv4Addr", REC_OPTIONAL,
			MAX_ADDRESS_TEXT, check_ipv4_prefix,
			"One more entry of `interface.addresses`, like `10.0.0.2/24`. There is no default."),
		COUNTS_AS("interface.addresses")),
	PARAMETER(KINDS_WITH_ADDRESS, SCOPE_NETWORK, LIMIT_ADDRESS, NULL,
		REC_STR(struct device_config, ipv6_address, "ipv6Addr", REC_OPTIONAL,
			MAX_ADDRESS_TEXT, check_ipv6_prefix,
			"One more entry of `interface.addresses`, like `fd00::2/64`. There is no default."),
		COUNTS_AS("interface.addresses")),
	/* the last one, which rec_parameters leaves out */
	PARAMETER(KINDS_ANY, SCOPE_PORT, LIMIT_NAME_ONLY, NULL,
		REC_SUB(struct device_config, learnt, "learnt", REC_OPTIONAL, struct learnt,
			&rec_learnt, "what has come with its addresses and its pool")),
};

[[nodiscard]] static int check_sysctl_values(
	const struct strmap *m, const char *family, struct err *err)
{
	for (size_t i = 0; i < m->n; i++)
		if (!*m->v[i].value)
			return err_set(err, ERR_INVALID, "%s.%s: value must not be empty",
				family, m->v[i].key);
	return 0;
}

[[nodiscard]] static int check_device_config(const void *rec, struct err *err)
{
	const struct device_config *c = rec;

	if (packet_filter_check(&c->packets, err) < 0 ||
		check_sysctl_values(&c->sysctl_ipv4, "interfaceSysctlIPv4", err) < 0 ||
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
