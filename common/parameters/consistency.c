/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Parameters that are valid, but not together.
 *
 * The kernel would refuse most of them when the pod starts, with a message that names no field.
 */
#include <inttypes.h>
#include <string.h>
#include <strings.h>

#include "common/parameters/parameter.h"
#include "common/record/check.h"

/* --- the port of a virtual function ------------------------------------------------------------------------------- */

[[nodiscard]] static int check_port(const struct device_config *c, struct err *err)
{
	const char *of_link = config_interface(c)->mac;

	if (of_link && strcasecmp(of_link, config_mac(c)) != 0)
		return err_field(err,
			"parameters.vf.mac: is %s, and interface.hardwareAddr is %s: a function has one address, set one of them",
			config_mac(c), of_link);
	if (!c->vf || c->vlan.v)
		return 0;
	if (c->vf->qos.v)
		return err_field(err, "parameters.vf.qos: only frames in a VLAN have a priority: set vlan");
	if (c->vf->vlan_proto.v == VLAN_8021AD)
		return err_field(err, "parameters.vf.vlanProto: there is no VLAN: set vlan");
	return 0;
}

/* --- children of an interface ------------------------------------------------------------------------------------- */

[[nodiscard]] static int check_type(const struct device_config *c, struct err *err)
{
	const enum interface_type type = config_interface_type(c);

	if (type == INTERFACE_VLAN && !c->vlan.v)
		return err_field(err, "parameters.interface.type: a VLAN interface needs its ID: set vlan");
	if ((type == INTERFACE_MACVLAN || type == INTERFACE_IPVLAN) && c->vlan.v)
		return err_field(err,
			"parameters.vlan: an interface of the type %s is in the network of its parent: use a parent that is in the VLAN",
			interface_type_names[type]);
	return 0;
}

/* --- IPv6 --------------------------------------------------------------------------------------------------------- */

bool mtu_is_below_ipv6(struct rec_int mtu)
{
	return mtu.set && mtu.v < IPV6_MTU_MIN;
}

const char *config_field_with_ipv6(const struct device_config *c)
{
	const struct interface_options *options = config_interface(c);

	if (!c)
		return NULL;
	if (options->addr_gen_mode.set)
		return "interface.addrGenMode";
	if (options->addressing.v == ADDRESSING_SLAAC)
		return "interface.addressing";
	for (size_t i = 0; i < options->addresses.n; i++)
		if (rec_ip_is_v6(options->addresses.v[i].address))
			return "interface.addresses";
	for (size_t i = 0; i < c->routes.n; i++)
		if (rec_ip_is_v6(c->routes.v[i].destination) || rec_ip_is_v6(c->routes.v[i].gateway))
			return "routes";
	for (size_t i = 0; i < c->neighbors.n; i++)
		if (rec_ip_is_v6(c->neighbors.v[i].destination))
			return "neighbors";
	return NULL;
}

/* The first field that needs IPv6, including sysctls; NULL: none. */
static const char *ipv6_field(const struct device_config *c)
{
	if (c->sysctl_ipv6.n)
		return "interfaceSysctlIPv6";
	if (c->neigh_ipv6.n)
		return "neighborSysctlIPv6";
	return config_field_with_ipv6(c);
}

[[nodiscard]] static int check_mtu(const struct device_config *c, struct err *err)
{
	const struct rec_int *mtu = c->interface ? &c->interface->mtu : NULL;
	const char *field = mtu && mtu_is_below_ipv6(*mtu) ? ipv6_field(c) : NULL;

	if (!field)
		return 0;
	return err_field(err,
		"parameters.interface.mtu: %" PRId64 " is too small for IPv6, which needs %d: enlarge it, or remove what %s has of IPv6",
		mtu->v, IPV6_MTU_MIN, field);
}

/* Here the secret is missing, see parameters_settle(). */
[[nodiscard]] static int check_addr_gen_mode(const struct device_config *c, struct err *err)
{
	if (!c->interface || !c->interface->addr_gen_mode.set || c->interface->addr_gen_mode.v != ADDR_GEN_STABLE_PRIVACY)
		return 0;
	return err_field(err,
		"parameters.interface.addrGenMode: stable-privacy needs a secret, an IPv6 address as interfaceSysctlIPv6.stable_secret; random makes one itself");
}

/* --- routes ------------------------------------------------------------------------------------------------------- */

/* How the addresses and the other routes of the link are related to an address. */
struct relation {
	bool has_family; /* the link is given an address of its family */
	bool is_own;
	bool is_reached; /* without a gateway */
};

static void relate_address(const struct address_option *a, const struct ip_prefix *ip, struct relation *ret)
{
	struct ip_prefix own = a->address->prefix;

	if (own.bits != ip->bits)
		return;
	ret->has_family = true;
	ret->is_own = ret->is_own || ip_address_equal(&own, ip);
	if (a->peer) {
		own = a->peer->prefix;
		own.length = a->address->prefix.length;
	}
	ret->is_reached = ret->is_reached || (!a->no_prefix_route.v && ip_prefix_has(&own, ip));
}

static struct relation relation_to(const struct device_config *c, const struct ip_prefix *ip)
{
	struct relation r = {};

	for (size_t i = 0; c->interface && i < c->interface->addresses.n; i++)
		relate_address(&c->interface->addresses.v[i], ip, &r);
	for (size_t i = 0; i < c->routes.n; i++)
		if (!c->routes.v[i].gateway)
			r.is_reached = r.is_reached || ip_prefix_has(&c->routes.v[i].destination->prefix, ip);
	return r;
}

static bool is_link_local(const struct ip_prefix *ip)
{
	return ip->bits == 128 && ip->bytes[0] == 0xfe && (ip->bytes[1] & 0xc0) == 0x80;
}

/* Whether the link gets addresses that are not known yet. */
static bool learns_addresses(const struct device_config *c)
{
	const struct interface_options *i = config_interface(c);

	return i->address_pool || i->addressing.v == ADDRESSING_DHCP || i->addressing.v == ADDRESSING_SLAAC;
}

/* Without an address here, source and subnets may be those of another interface, or inherited. */
[[nodiscard]] static int check_route(const struct device_config *c, size_t at, struct err *err)
{
	const struct route_option *r = &c->routes.v[at];
	struct relation relation;

	if (r->source) {
		relation = relation_to(c, &r->source->prefix);
		if (relation.has_family && !relation.is_own)
			return err_field(err,
				"parameters.routes[%zu].source: %s is not in interface.addresses", at, r->source->text);
	}
	if (r->gateway && !r->on_link.v && !is_link_local(&r->gateway->prefix)) {
		relation = relation_to(c, &r->gateway->prefix);
		if (relation.has_family && !relation.is_reached)
			return err_field(err,
				"parameters.routes[%zu].gateway: %s is in no subnet of the interface: correct it, or set onLink",
				at, r->gateway->text);
	}
	return 0;
}

int parameters_check(const struct device_config *c, struct err *err)
{
	if (bond_check(c, err) < 0)
		return -1;
	if (config_routes_by_source(c) && !config_has_addresses(c))
		return err_field(err,
			"parameters.interface.sourceRouting%s: the interface has no address: set addresses, addressPool or addressing",
			config_interface(c)->source_routing.v ? "" : "Only");
	if (config_interface(c)->stays_down.v && (config_has_addresses(c) || c->routes.n || c->rules.n || c->neighbors.n || config_interface(c)->vrf))
		return err_field(err,
			"parameters.interface.staysDown: an interface that is down cannot have addresses, routes, rules, neighbors or a VRF: remove them");
	if (config_queue(c)->endpoint && config_queue(c)->all_traffic.v)
		return err_field(err, "parameters.rxQueue.allTraffic: includes podEndpoint: set one of them");
	if (check_type(c, err) < 0 || check_port(c, err) < 0 || check_mtu(c, err) < 0 || check_addr_gen_mode(c, err) < 0)
		return -1;
	for (size_t i = 0; !learns_addresses(c) && i < c->routes.n; i++)
		if (check_route(c, i, err) < 0)
			return -1;
	return 0;
}

/* --- two devices -------------------------------------------------------------------------------------------------- */

static bool has_address(const struct device_config *c, const struct ip_prefix *ip)
{
	for (size_t i = 0; c->interface && i < c->interface->addresses.n; i++)
		if (ip_address_equal(&c->interface->addresses.v[i].address->prefix, ip))
			return true;
	return false;
}

/* Each VRF may have the same addresses. */
[[nodiscard]] static int check_addresses(
	const struct device_config *c, const struct device_config *other, const char *other_name, struct err *err)
{
	for (size_t i = 0; c->interface && i < c->interface->addresses.n; i++) {
		const struct rec_ip *address = c->interface->addresses.v[i].address;

		if (has_address(other, &address->prefix))
			return err_field(err,
				"parameters.interface.addresses[%zu]: device %s has %s in the same pod, too", i,
				other_name, address->text);
	}
	return 0;
}

int parameters_check_pair(
	const struct device_config *c, const struct device_config *other, const char *other_name, struct err *err)
{
	const struct vrf_option *a = config_interface(c)->vrf, *b = config_interface(other)->vrf;

	if (!str_equal(a ? a->name : NULL, b ? b->name : NULL))
		return 0;
	if (a && b && (a->table.set != b->table.set || a->table.v != b->table.v))
		return err_field(err,
			"parameters.interface.vrf.table: device %s is in the same VRF %s with another table: set it for both, or for none",
			other_name, a->name);
	return check_addresses(c, other, other_name, err);
}
