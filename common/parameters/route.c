/* SPDX-License-Identifier: Apache-2.0 */
/* The parameters `routes`, `rules` and `neighbors`. */
#include "common/parameters/parameter.h"
#include "common/record/check.h"

PARTS_OF(route_fields){
	PARAMETER_PART("route $",
		REC_IP(struct route_option, destination, "destination", REC_REQUIRED,
			MAX_ADDRESS_TEXT, check_ip_destination,
			"A subnet, or `default`, which has the family of the gateway.")),
	PARAMETER_PART(" via $",
		REC_IP(struct route_option, gateway, "gateway", REC_OPTIONAL, MAX_ADDRESS_TEXT,
			check_ip_address,
			"The address of the next hop. By default the destination is on the link, but the route of a "
			"network or address pool uses the gateway of its range.")),
	PARAMETER_PART(" by the network's router",
		REC_BOOL(struct route_option, via_router, "viaRouter", REC_OPTIONAL,
			"With `true`, the next hop is the `gateway` of the interface's range or network, or else "
			"the router of its DHCP lease or IPAM plugin. The default is `false`.")),
	PARAMETER_PART(" from $",
		REC_IP(struct route_option, source, "source", REC_OPTIONAL, MAX_ADDRESS_TEXT,
			check_ip_address,
			"The source address that is preferred for packets by this route. By default the "
			"kernel chooses it.")),
	PARAMETER_PART(" with scope $",
		REC_INT(struct route_option, scope, "scope", REC_OPTIONAL, 0, 254,
			"The scope of an IPv4 route, by its number: 0 global, 253 link, 254 host. A route "
			"with a gateway has scope 0. For other routes the default is 253.")),
	PARAMETER_PART(" in table $",
		REC_INT(struct route_option, table, "table", REC_OPTIONAL, 0, UINT32_MAX,
			"The routing table. 0, the default, is the main table, or that of the interface's "
			"VRF.")),
	PARAMETER_PART(" with metric $",
		REC_INT(struct route_option, metric, "metric", REC_OPTIONAL, 0, UINT32_MAX,
			"Of several routes to one destination, the route with the lowest metric is used. The "
			"default is the kernel's: 0, or 1024 in IPv6.")),
	PARAMETER_PART(" with MTU $",
		REC_INT(struct route_option, mtu, "mtu", REC_OPTIONAL, MTU_MIN, MTU_MAX,
			"The MTU of the path, by default that of the interface.")),
	PARAMETER_PART(" with MSS $",
		REC_INT(struct route_option, adv_mss, "advMSS", REC_OPTIONAL, 1, MTU_MAX,
			"The size of TCP segments to announce. By default it follows from the MTU.")),
	PARAMETER_PART(" on the link",
		REC_BOOL(struct route_option, on_link, "onLink", REC_OPTIONAL,
			"With `true`, the gateway is on the link, even if it is in no subnet of the "
			"interface. The default is `false`.")),
};

[[nodiscard]] static int check_route(const void *rec, struct err *err)
{
	const struct route_option *r = rec;

	if (r->gateway && !route_has_any_family(r) &&
		rec_ip_is_v6(r->gateway) != rec_ip_is_v6(r->destination))
		return err_set(err, ERR_INVALID,
			"gateway: %s and %s are not of the same family", r->gateway->text,
			r->destination->text);
	if (r->gateway && r->source && rec_ip_is_v6(r->gateway) != rec_ip_is_v6(r->source))
		return err_set(err, ERR_INVALID, "source: %s and %s are not of the same family",
			r->source->text, r->gateway->text);
	if (r->scope.v != 0 && (r->gateway || r->via_router.v))
		return err_set(err, ERR_INVALID, "scope: a route with a gateway has scope 0");
	return 0;
}
REC_DESC(rec_route_option, struct route_option, "a route", route_fields, check_route,
	"a route by the interface");

bool route_has_any_family(const struct route_option *route)
{
	return route->destination->prefix.bits == 0;
}

bool route_is_default(const struct route_option *route)
{
	return route->destination->prefix.length == 0;
}

bool route_is_ipv6(const struct route_option *route)
{
	return rec_ip_is_v6(route->destination) ||
	       (route_has_any_family(route) &&
		       (rec_ip_is_v6(route->gateway) || rec_ip_is_v6(route->source)));
}

PARTS_OF(rule_fields){
	PARAMETER_PART(" $",
		REC_INT(struct rule_option, priority, "priority", REC_OPTIONAL, 0, 32765,
			"Rules with a lower number come first. With 0, the default, the rule has the "
			"priority 32765, and the rules apply in the order of their list.")),
	PARAMETER_PART(" from $",
		REC_IP(struct rule_option, source, "source", REC_OPTIONAL, MAX_ADDRESS_TEXT,
			check_ip_subnet,
			"The rule applies only to packets from this subnet, by default from any.")),
	PARAMETER_PART(" to $",
		REC_IP(struct rule_option, destination, "destination", REC_OPTIONAL,
			MAX_ADDRESS_TEXT, check_ip_subnet,
			"The rule applies only to packets to this subnet, by default to any. It must have the "
			"family of `source`.")),
	PARAMETER_PART(" with mark $",
		REC_INT(struct rule_option, mark, "mark", REC_OPTIONAL, 0, UINT32_MAX,
			"The rule applies only to packets with this firewall mark, by default with any.")),
	PARAMETER_PART(" and mask $",
		REC_INT(struct rule_option, mask, "mask", REC_OPTIONAL, 0, UINT32_MAX,
			"The bits of the mark that are compared, by default all.")),
	PARAMETER_PART(" for what comes in here",
		REC_BOOL(struct rule_option, incoming, "incoming", REC_OPTIONAL,
			"With `true`, the rule applies only to packets that come in by the interface. The "
			"default is `false`.")),
	PARAMETER_PART(" uses table $",
		REC_INT(struct rule_option, table, "table", REC_OPTIONAL, 0, UINT32_MAX,
			"The routing table to use. 0, the default, is the main table.")),
};

[[nodiscard]] static int check_rule(const void *rec, struct err *err)
{
	const struct rule_option *r = rec;

	if (r->source && r->destination &&
		rec_ip_is_v6(r->source) != rec_ip_is_v6(r->destination))
		return err_set(err, ERR_INVALID,
			"destination: %s and %s are not of the same family",
			r->destination->text, r->source->text);
	if (r->mask.set && !r->mark.set)
		return err_set(err, ERR_INVALID, "mask: has no mark");
	return 0;
}
REC_DESC(rec_rule_option, struct rule_option, "a rule", rule_fields, check_rule,
	"a rule of policy routing");

PARTS_OF(neighbor_fields){
	PARAMETER_PART("neighbor $",
		REC_IP(struct neighbor_option, destination, "destination", REC_REQUIRED,
			MAX_ADDRESS_TEXT, check_ip_address, "The IP address of the neighbor.")),
	PARAMETER_PART(" at $",
		REC_STR(struct neighbor_option, mac, "hardwareAddr", REC_MAC, 0, check_mac,
			"The MAC address of the neighbor. There is no default.")),
	PARAMETER_PART(" answered for by the interface",
		REC_BOOL(struct neighbor_option, proxy, "proxy", REC_OPTIONAL,
			"Instead of a MAC address: with `true`, the interface answers for this IP address. "
			"The default is `false`.")),
};

[[nodiscard]] static int check_neighbor(const void *rec, struct err *err)
{
	const struct neighbor_option *n = rec;

	if (!n->mac == !n->proxy.v)
		return err_set(err, ERR_INVALID, "hardwareAddr: needed, unless proxy is true");
	return 0;
}
REC_DESC(rec_neighbor_option, struct neighbor_option, "a neighbor", neighbor_fields,
	check_neighbor, "a permanent entry of the neighbor table");
