/* SPDX-License-Identifier: Apache-2.0 */
/* What statd stores and sends beside the parameters of a device. */
#include "common/parameters/parameter.h"
#include "common/record/check.h"

static const char *const origin_names[] = {[ORIGIN_STATIC] = "static",
	[ORIGIN_ANNOTATION] = "annotation",
	[ORIGIN_RANGE] = "range",
	[ORIGIN_PLUGIN] = "plugin",
	[ORIGIN_DHCP] = "dhcp",
	NULL};

PARTS_OF(address_fact_fields){
	PARAMETER_PART(NULL,
		REC_IP(struct address_fact, address, "address", REC_REQUIRED, MAX_ADDRESS_TEXT,
			check_ip_prefix, "one of the interface's addresses")),
	PARAMETER_PART(
		NULL, REC_ENUM(struct address_fact, origin, "origin", REC_REQUIRED,
			      enum address_origin, origin_names, "where it has come from")),
};
static REC_DESC(rec_address_fact, struct address_fact, "an origin", address_fact_fields, NULL,
	"the origin of an address");

PARTS_OF(lease_terms_fields){
	PARAMETER_PART(NULL, REC_STR(struct lease_terms, server, "server", REC_REQUIRED, 0,
				     check_ip_address, "that has granted the lease")),
	PARAMETER_PART(NULL, REC_STR(struct lease_terms, server_mac, "serverMAC", REC_REQUIRED,
				     0, check_mac, "of the server or its relay")),
	PARAMETER_PART(NULL, REC_INT(struct lease_terms, seconds, "seconds", REC_REQUIRED, 0,
				     UINT32_MAX, "from the grant to the end")),
	PARAMETER_PART(NULL, REC_INT(struct lease_terms, renew_s, "renew", REC_REQUIRED, 0,
				     UINT32_MAX, "seconds until the server is asked")),
	PARAMETER_PART(NULL, REC_INT(struct lease_terms, rebind_s, "rebind", REC_REQUIRED, 0,
				     UINT32_MAX, "seconds until all servers are asked")),
};
REC_DESC(rec_lease_terms, struct lease_terms, "terms of a lease", lease_terms_fields, NULL,
	"the server and the times of a DHCP lease");

PARTS_OF(learnt_fields){
	PARAMETER_PART("learnt routes $",
		REC_BOOL(struct learnt, routes, "routes", REC_OPTIONAL,
			"true: they have come with an address; false: the claim wants none")),
	PARAMETER_PART(
		NULL, REC_STRLIST(struct learnt, routers, "routers", REC_OPTIONAL, 2,
			      check_ip_address,
			      "of the network, plugin or DHCP server, by which answers leave")),
	PARAMETER_PART(NULL,
		REC_STRLIST(struct learnt, default_gateways, "defaultGateways", REC_OPTIONAL, 2,
			check_ip_address,
			"from the pod's annotation; they replace the gateway of the default route")),
	PARAMETER_PART(
		NULL, REC_STR(struct learnt, name_pattern, "namePattern", REC_OPTIONAL, 0,
			      check_pod_if_name, "podIfName before it got its number")),
	PARAMETER_PART(NULL, REC_INT(struct learnt, mtu, "mtu", REC_OPTIONAL, MTU_MIN, MTU_MAX,
				     "of a DHCP server")),
	PARAMETER_PART(
		NULL, REC_IP(struct learnt, lease, "lease", REC_OPTIONAL, MAX_ADDRESS_TEXT,
			      check_ip_prefix, "address from a DHCP server")),
	PARAMETER_PART(NULL,
		REC_STR(struct learnt, former_lease, "formerLease", REC_OPTIONAL, 0,
			check_ip_prefix, "that the pod had before, while its address changes")),
	PARAMETER_PART(NULL, REC_STR(struct learnt, client_mac, "clientMAC", REC_OPTIONAL, 0,
				     check_mac, "by which the DHCP server knows the client")),
	PARAMETER_PART(NULL, REC_STR(struct learnt, host_name, "hostName", REC_OPTIONAL, 0,
				     check_dns_label, "with which the lease was taken")),
	PARAMETER_PART(NULL,
		REC_INT(struct learnt, lease_end, "leaseEnd", REC_OPTIONAL, 0, INT64_C(1) << 52,
			"in seconds of 1970; a renewal may have extended it")),
	PARAMETER_PART(NULL,
		REC_SUB(struct learnt, lease_terms, "leaseTerms", REC_OPTIONAL,
			struct lease_terms, &rec_lease_terms, "of the last grant or renewal")),
	PARAMETER_PART(NULL, REC_BOOL(struct learnt, is_withheld, "leaseWithheld", REC_OPTIONAL,
				     "the link is without the address until it has a lease")),
	PARAMETER_PART(
		NULL, REC_BOOL(struct learnt, has_plain_id, "plainClientID", REC_OPTIONAL,
			      "the client identifier is the MAC address alone")),
	PARAMETER_PART(NULL, REC_BOOL(struct learnt, returns, "clientReturns", REC_OPTIONAL,
				     "the lease is kept for the pod's successor")),
	PARAMETER_PART(NULL, REC_STR(struct learnt, resource_name, "resourceName", REC_OPTIONAL,
				     0, check_resource_name, "of the pool")),
	PARAMETER_PART(NULL, REC_INT(struct learnt, memlock, "memlock", REC_OPTIONAL, 1,
				     MEMLOCK_UNLIMITED, "memlockLimit of the pool, in bytes")),
	PARAMETER_PART(NULL, REC_BOOL(struct learnt, vfio_cdev, "vfioCdev", REC_OPTIONAL,
				     "the pool's vfioInterface is cdev")),
	PARAMETER_PART(NULL, REC_BOOL(struct learnt, no_iommu, "noIOMMU", REC_OPTIONAL,
				     "allowNoIOMMU of the pool")),
	PARAMETER_PART(NULL, REC_BOOL(struct learnt, pool_filters, "poolFilters", REC_OPTIONAL,
				     "the pool has ingress, egress or antiSpoofing")),
	PARAMETER_PART(NULL, REC_BOOL(struct learnt, no_autoconf, "noAutoconf", REC_OPTIONAL,
				     "the pool's limits allow no address from a router")),
	PARAMETER_PART(NULL, REC_STRLIST(struct learnt, of_pool, "ofPool", REC_OPTIONAL, 0,
				     NULL, "parameters that change with the pool's")),
	PARAMETER_PART(NULL,
		REC_STRLIST(struct learnt, pinned, "pinned", REC_OPTIONAL, 0, NULL,
			"parameters for which the claim or its class overrides the pool")),
	PARAMETER_PART(NULL, REC_INT(struct learnt, port, "port", REC_OPTIONAL, 1, UINT16_MAX,
				     "of the container, which podEndpoint names")),
	PARAMETER_PART(NULL, REC_ENUM(struct learnt, protocol, "protocol", REC_OPTIONAL,
				     enum port_protocol, port_protocol_names, "of that port")),
	PARAMETER_PART(NULL,
		REC_STRLIST(struct learnt, pod_ips, "podIPs", REC_OPTIONAL, MAX_POD_IPS,
			check_ip_address, "whose traffic is steered to the receive queue")),
	PARAMETER_PART(NULL, REC_INT(struct learnt, member, "member", REC_OPTIONAL, 0,
				     BOND_MAX_MEMBERS - 1, "its index in its bond")),
	PARAMETER_PART(NULL, REC_INT(struct learnt, members, "members", REC_OPTIONAL, 2,
				     BOND_MAX_MEMBERS, "of that bond")),
	PARAMETER_PART(NULL, REC_RECS(struct learnt, addresses, "addresses", REC_OPTIONAL,
				     MAX_LINK_ADDRESSES, struct address_fact, &rec_address_fact,
				     "the origins of all addresses that are not static")),
	PARAMETER_PART(NULL, REC_STR(struct learnt, address_space, "addressSpace", REC_OPTIONAL,
				     0, NULL, "of the address pool")),
	PARAMETER_PART(
		NULL, REC_BOOL(struct learnt, guards_only_mac, "guardsOnlyMAC", REC_OPTIONAL,
			      "the pool has macSpoofCheck, and no antiSpoofing")),
	PARAMETER_PART(NULL,
		REC_STRLIST(struct learnt, outranked, "outranked", REC_OPTIONAL, 0, NULL,
			"the interfaces whose preferred default routes come behind this link's")),
	PARAMETER_PART(NULL,
		REC_STR(struct learnt, entry_interface, "entryInterface", REC_OPTIONAL, 0, NULL,
			"for a device on vfio-pci: the interface of its entry in the pod's annotation")),
	PARAMETER_PART(NULL,
		REC_BOOL(struct learnt, has_vlan_of_network, "vlanOfNetwork", REC_OPTIONAL,
			"for a VF: neither its class nor its claim sets the VLAN")),
	PARAMETER_PART(NULL,
		REC_BOOL(struct learnt, without_default[0], "withoutDefaultIPv4", REC_OPTIONAL,
			"the pod has started without a default route that a new one would get")),
	PARAMETER_PART(NULL, REC_BOOL(struct learnt, without_default[1], "withoutDefaultIPv6",
				     REC_OPTIONAL, "the same for IPv6")),
	PARAMETER_PART(NULL,
		REC_BOOL(struct learnt, needs_default, "needsDefault", REC_OPTIONAL,
			"the link is a command's, and gets a default route unless defaultRoute is None")),
	PARAMETER_PART(NULL, REC_BOOL(struct learnt, has_net_admin, "netAdmin", REC_OPTIONAL,
				     "a container of the pod has NET_ADMIN")),
};
REC_DESC(rec_learnt, struct learnt, "learnt", learnt_fields, NULL,
	"what statd has added to the parameters");

const struct learnt *learnt_of(const struct device_config *config)
{
	static const struct learnt nothing;

	return config && config->learnt ? config->learnt : &nothing;
}

bool config_refuses_routes(const struct device_config *config)
{
	return config && config->learnt && config->learnt->routes.set &&
	       !config->learnt->routes.v;
}

bool config_withholds_lease(const struct device_config *config)
{
	return config && config->learnt && config->learnt->lease &&
	       config->learnt->is_withheld.v;
}

bool config_withholds(const struct device_config *config, const struct rec_ip *address)
{
	return config_withholds_lease(config) &&
	       ip_prefix_equal(&address->prefix, &config->learnt->lease->prefix);
}

static struct address_fact *find_fact(const struct learnt *learnt, const struct rec_ip *address)
{
	for (size_t i = 0; learnt && i < learnt->addresses.n; i++)
		if (ip_prefix_equal(&learnt->addresses.v[i].address->prefix, &address->prefix))
			return &learnt->addresses.v[i];
	return NULL;
}

enum address_origin config_origin(
	const struct device_config *config, const struct rec_ip *address)
{
	const struct address_fact *fact = find_fact(config->learnt, address);

	return fact ? fact->origin.v : ORIGIN_STATIC;
}

bool config_has_origin(const struct device_config *config, enum address_origin origin)
{
	LIST_FOR_EACH (
		const struct address_option, option, &config_interface(config)->addresses)
		if (config_origin(config, option->address) == origin)
			return true;
	return false;
}

bool config_was_given(const struct device_config *config, const struct rec_ip *address)
{
	const enum address_origin origin = config_origin(config, address);

	return origin != ORIGIN_STATIC && origin != ORIGIN_ANNOTATION;
}

void config_set_origin(
	struct device_config *config, const struct rec_ip *address, enum address_origin origin)
{
	struct address_fact *old = find_fact(config->learnt, address);

	if (old) {
		free(old->address);
		*old = config->learnt->addresses.v[--config->learnt->addresses.n];
	}
	if (origin == ORIGIN_STATIC)
		return;
	(void)config_learnt(config);
	LIST_ADD(&config->learnt->addresses,
		(struct address_fact){rec_ip_copy(address), {origin, true}});
}

const char *config_name_pattern(const struct device_config *config)
{
	return config && config->learnt ? config->learnt->name_pattern : NULL;
}

const char *config_router(const struct device_config *config, bool v6)
{
	for (size_t i = 0; config && config->learnt && i < config->learnt->routers.n; i++)
		if (is_ipv6(config->learnt->routers.v[i]) == v6)
			return config->learnt->routers.v[i];
	return NULL;
}

bool config_needs_advertised_router(const struct device_config *config)
{
	const struct interface_options *options = config_interface(config);
	bool has_ipv6 = false;

	if (options->vrf || options->source_routing_only.v || config_refuses_routes(config))
		return false;
	LIST_FOR_EACH (const struct address_option, own, &options->addresses)
		has_ipv6 |= rec_ip_is_v6(own->address);
	return options->addressing.v == ADDRESSING_SLAAC ||
	       (has_ipv6 && !config_router(config, true));
}

/* The addresses of an address pool are unknown until they are chosen. */
static bool has_only_ipv4(const struct device_config *config)
{
	const struct interface_options *options = config_interface(config);
	const char *autoconf = strmap_get(&config->sysctl_ipv6, "autoconf");

	return (options->addresses.n > 0 || options->addressing.v == ADDRESSING_DHCP) &&
	       !config_field_with_ipv6(config) && (!autoconf || str_equal(autoconf, "0")) &&
	       !strmap_get(&config->sysctl_ipv6, SYSCTL_ROUTE_INFO);
}

/* With sourceRoutingOnly, the kernel would put advertised routes into the main table. */
bool config_refuses_advertisements(const struct device_config *config)
{
	const char *accept_ra = strmap_get(&config->sysctl_ipv6, "accept_ra");

	if (accept_ra)
		return str_equal(accept_ra, "0");
	return config_interface(config)->source_routing_only.v || has_only_ipv4(config);
}

bool config_takes_advertisements(const struct device_config *config)
{
	return config_has_addresses(config) && !config_refuses_advertisements(config) &&
	       !str_equal(strmap_get(&config->sysctl_ipv6, "disable_ipv6"), "1");
}

struct learnt *config_learnt(struct device_config *config)
{
	if (!config->learnt)
		config->learnt = xcalloc(1, sizeof(*config->learnt));
	return config->learnt;
}

bool config_is_member(const struct device_config *config)
{
	return config && config->bond && config->pod_if_name && config->learnt &&
	       config->learnt->member.set;
}

bool config_is_first_member(const struct device_config *config)
{
	return config_is_member(config) && config->learnt->member.v == 0;
}

char *config_member_name(const struct device_config *config, char out[static BOND_NAME_SIZE])
{
	return bond_member_name(config->pod_if_name, config->learnt->member.v, out);
}
