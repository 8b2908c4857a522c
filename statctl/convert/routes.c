/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The plugins' routes are those of containernetworking/plugins 1.1 to 1.9 (pkg/ipam, and
 * plugins/meta/sbr). The next hop of a route without one is written out, since netclaim's differs.
 */
#include "statctl/convert/routes.h"

#include "common/parameters/link_options.h"
#include "common/record/check.h"
#include "common/record/json_member.h"

#define SCOPE_OF_LINK 253
#define MAIN_TABLE    254

static void copy_number(struct section *s, const char *from, json_t *route, const char *to)
{
	const struct rec_int number = section_int(s, from, 0, UINT32_MAX);

	if (number.v)
		(void)json_object_set_new(route, to, json_integer(number.v));
}

/* NULL after an error. */
static json_t *route_of(struct section *s)
{
	const enum remark_level before = s->c->worst;
	const char *destination = section_checked(s, "dst", check_ip_subnet);
	const char *gateway = section_checked(s, "gw", check_ip_address);
	json_auto_t *route = json_pack("{ss*}", "destination", destination);
	struct route_option decoded = {};
	struct err err;

	copy_number(s, "priority", route, "metric");
	copy_number(s, "table", route, "table");
	copy_number(s, "scope", route, "scope");
	copy_number(s, "mtu", route, "mtu");
	copy_number(s, "advmss", route, "advMSS");
	if (!destination) {
		if (before == s->c->worst)
			section_remark(s, "dst", REMARK_ERROR, "must be a subnet");
		return NULL;
	}
	if (!gateway && !json_object_get(route, "scope"))
		gateway = s->c->gateways[is_ipv6(destination)];
	if (str_equal(gateway, "0.0.0.0"))
		(void)json_object_set_new(route, "scope", json_integer(SCOPE_OF_LINK));
	else if (gateway)
		(void)json_object_set_new(route, "gateway", json_string(gateway));
	if (rec_decode(&rec_route_option, route, REC_STRICT, "", NULL, &decoded, &err) < 0) {
		section_remark(s, NULL, REMARK_ERROR, "%s", err.message);
		return NULL;
	}
	if (route_is_default(&decoded) && !decoded.metric.v &&
		(!decoded.table.v || decoded.table.v == MAIN_TABLE))
		s->c->has_default_route[is_ipv6(destination)] = true;
	rec_fini(&rec_route_option, &decoded);
	return json_incref(route);
}

json_t *convert_routes(struct section *ipam)
{
	const struct section list = section_list(ipam, "routes");
	const size_t n = json_array_size(list.value);
	json_t *routes = n ? json_array() : NULL;

	if (n > MAX_LINK_ROUTES)
		section_remark(&list, NULL, REMARK_ERROR,
			"has %zu routes, and a network at most %d: combine them", n,
			MAX_LINK_ROUTES);
	for (size_t i = 0; i < n; i++) {
		cleanup_section struct section route = section_element(&list, i, JSON_OBJECT);

		if (route.value)
			(void)json_array_append_new(routes, route_of(&route));
	}
	return routes;
}

/* sbr adds a default route by each gateway. netclaim does that only if the parameters have no routes,
 * which is where those of static addresses are. */
static void add_default_routes(struct conversion *c)
{
	static const char *const everything[] = {"0.0.0.0/0", "::/0"};

	for (size_t v6 = 0; v6 < ARRAY_SIZE(everything); v6++) {
		bool is_needed = c->gateways[v6] != NULL;

		JSON_FOR_EACH (route, conversion_parameter(c, NULL, "routes"))
			if (str_equal(text_at(route, "destination"), everything[v6]))
				is_needed = false;
		if (!is_needed)
			continue;
		(void)json_array_append_new(
			json_get_or_add(c->parameters, "routes", json_array),
			json_pack("{ss ss}", "destination", everything[v6], "gateway",
				c->gateways[v6]));
	}
}

void convert_source_routing(const struct section *sbr)
{
	struct conversion *c = sbr->c;
	const bool has_pool = json_object_get(c->network, "subnet") ||
			      json_object_get(c->network, "ranges") ||
			      json_object_get(c->network, "dhcp") ||
			      json_object_get(c->network, "ipam");

	c->has_sbr = true;
	if (!has_pool && !c->has_static_ipam) {
		section_remark(sbr, NULL, REMARK_INCOMPLETE,
			"is left out, since the network has no addresses: set interface.sourceRoutingOnly in the claims that have them");
		return;
	}
	if (!has_pool)
		add_default_routes(c);
	conversion_set_parameter(c, "interface", "sourceRoutingOnly", json_true());
}

/* sourceRoutingOnly ignores advertisements by default. sbr does not, and Matter relies on them. */
static void keep_advertisements(const struct section *config)
{
	struct conversion *c = config->c;
	const json_t *mtu = conversion_parameter(c, "interface", "mtu");

	if (!conversion_parameter(c, "interface", "sourceRoutingOnly") ||
		conversion_parameter(c, "interfaceSysctlIPv6", "accept_ra") ||
		(mtu && json_integer_value(mtu) < IPV6_MTU_MIN))
		return;
	conversion_set_parameter(c, "interfaceSysctlIPv6", "accept_ra", json_string("1"));
	section_remark(config, NULL, REMARK_NOTE,
		"the routes that an IPv6 router advertises go into the main table, as with sbr: remove accept_ra to ignore them, and for nodes without IPv6");
}

/* The plugins add their default route in front of the pod's own, with the same metric. Preferred
 * also makes a default route of every other gateway of a range. */
static void prefer_default_route(const struct section *config)
{
	struct conversion *c = config->c;
	const bool *has_route = c->has_default_route;

	if (!has_route[0] && !has_route[1])
		return;
	conversion_set_parameter(c, "interface", "defaultRoute", json_string("Preferred"));
	section_remark(config, NULL, REMARK_NOTE,
		"a default route of this network replaces the pod's own, as with the plugins: remove defaultRoute if that was not meant");
	JSON_FOR_EACH (range, json_object_get(c->network, "ranges"))
		if (*text_at(range, "gateway") &&
			!has_route[is_ipv6(text_at(range, "gateway"))])
			section_remark(config, NULL, REMARK_INCOMPLETE,
				"the gateway %s becomes a default route too, which the definition does not have: remove it from its range, or keep it if it is a router",
				text_at(range, "gateway"));
}

void convert_main_table(const struct section *config)
{
	if (config->c->has_sbr)
		keep_advertisements(config);
	else
		prefer_default_route(config);
}
