/* SPDX-License-Identifier: Apache-2.0 */
/*
 * host-local and whereabouts become ranges, dhcp becomes netclaim's own client, and static becomes
 * parameters. Any other plugin is kept, for ipam-cni.
 *
 * The defaults are those of containernetworking/plugins 1.1 to 1.9 (plugins/ipam) and of whereabouts
 * (pkg/config, pkg/iphelpers). The gateway of host-local is written out, since netclaim has no default.
 */
#include "statctl/convert/ipam.h"

#include "common/kube/objects/address_pool_fields.h"
#include "common/record/address_range.h"
#include "common/record/check.h"
#include "common/record/json_member.h"
#include "statctl/convert/routes.h"
#include "statd/config/pool.h"

#define DNS_REMARK                                                                             \
	"is left out, since Multus does not give it to the pod either: use the pod's dnsConfig"

/* A range as a plugin has it. The texts are borrowed, and all but the subnet may be NULL. */
struct plugin_range {
	const char *subnet, *first, *last, *gateway;
	const char *first_field, *last_field;
	struct ip_set excluded;
};

/* The ranges so far. The arrays are indexed by is_ipv6(). */
struct ranges {
	json_t *list;
	bool has_family[2];
	bool has_many_gateways[2];
};

/* --- ranges ------------------------------------------------------------------------------- */

static bool span_has(struct ip_span span, struct ip ip)
{
	return ip_compare(span.first, ip) <= 0 && ip_compare(ip, span.last) <= 0;
}

static struct ip_span hosts_of(const char *subnet)
{
	const struct ip_prefix prefix = ip_prefix_from(subnet);

	return subnet_hosts(&prefix);
}

/* Moves one end of a span to an address inside it. */
static void narrow(const struct section *s, const char *field, const char *address,
	const struct ip_span *span, struct ip *end)
{
	char text[IP_TEXT_SIZE];
	struct ip ip;

	if (!ip_parse(address, &ip))
		return;
	if (span_has(*span, ip))
		*end = ip;
	else
		section_remark(s, field, REMARK_NOTE,
			"%s is not an address for a pod in this range: %s is used instead",
			address, ip_format(*end, text));
}

static void add_span(
	struct ranges *to, const char *subnet, struct ip_span span, const char *gateway)
{
	const struct ip_span hosts = hosts_of(subnet);
	const bool is_whole = ip_compare(span.first, hosts.first) == 0 &&
			      ip_compare(span.last, hosts.last) == 0;
	char first[IP_TEXT_SIZE], last[IP_TEXT_SIZE];

	(void)json_array_append_new(to->list,
		json_pack("{ss ss* ss* ss*}", "subnet", subnet, "rangeStart",
			is_whole ? NULL : ip_format(span.first, first), "rangeEnd",
			is_whole ? NULL : ip_format(span.last, last), "gateway", gateway));
}

/* Returns the gateway for the range, or NULL: netclaim takes only one inside the subnet. */
static const char *use_gateway(
	const struct section *s, const struct plugin_range *r, struct ranges *to)
{
	const bool v6 = is_ipv6(r->subnet);
	char **common = &s->c->gateways[v6];
	struct ip ip;

	if (!ip_parse(r->gateway, &ip) || is_ipv6(r->gateway) != v6)
		return NULL;
	if (*common && !str_equal(*common, r->gateway))
		to->has_many_gateways[v6] = true;
	str_replace(common, to->has_many_gateways[v6] ? NULL : r->gateway);
	if (span_has(hosts_of(r->subnet), ip))
		return r->gateway;
	section_remark(s, "gateway", REMARK_INCOMPLETE,
		"%s is not a host of %s, so the range has no gateway: correct it, or give the routes by it onLink",
		r->gateway, r->subnet);
	return NULL;
}

static void add_range(const struct section *s, const struct plugin_range *r, struct ranges *to)
{
	const char *gateway = use_gateway(s, r, to);
	cleanup_ip_set struct ip_set set = {};
	struct ip_span span = hosts_of(r->subnet);

	narrow(s, r->first_field, r->first, &span, &span.first);
	narrow(s, r->last_field, r->last, &span, &span.last);
	ip_set_append(&set, span);
	ip_set_remove(&set, &r->excluded);
	if (set.n == 0)
		section_remark(
			s, "exclude", REMARK_ERROR, "leaves no address of %s", r->subnet);
	LIST_FOR_EACH (const struct ip_span, part, &set)
		add_span(to, r->subnet, *part, gateway);
	to->has_family[is_ipv6(r->subnet)] = true;
}

/* For a subnet from which the plugin gives a pod one more address. */
static bool is_first_of_family(
	const struct section *s, const char *subnet, const struct ranges *ranges)
{
	if (!ranges->has_family[is_ipv6(subnet)])
		return true;
	section_remark(s, NULL, REMARK_INCOMPLETE,
		"%s is left out, since a pod gets one address of each family from a network: make a second network for it",
		subnet);
	return false;
}

/* Takes the list. One range has the short form. */
static void set_ranges(struct section *ipam, struct ranges *ranges)
{
	json_auto_t *list = take_ptr(ranges->list);
	const json_t *only = json_array_get(list, 0);
	const size_t n = json_array_size(list);
	struct conversion *c = ipam->c;

	if (n == 0 && c->worst != REMARK_ERROR)
		section_remark(ipam, NULL, REMARK_ERROR, "has no range: add one");
	if (n >= MAX_RANGES)
		section_remark(ipam, NULL, REMARK_ERROR,
			"makes %zu ranges, and a network has at most %d: combine them", n,
			MAX_RANGES - 1);
	c->has_ranges = true;
	if (c->worst != REMARK_ERROR)
		section_remark(ipam, NULL, REMARK_NOTE,
			"Multus still assigns these addresses, and does not know which ones netclaim's pods have: while both run, shrink the definition's range, and give the network the rest");
	if (n == 1) {
		conversion_set(c, "subnet", json_string(text_at(only, "subnet")));
		if (*text_at(only, "rangeStart"))
			conversion_set(c, "range",
				json_sprintf("%s-%s", text_at(only, "rangeStart"),
					text_at(only, "rangeEnd")));
		conversion_set(c, "gateway", json_incref(json_object_get(only, "gateway")));
	} else {
		conversion_set(c, "ranges", json_incref(list));
	}
}

/* --- host-local --------------------------------------------------------------------------- */

/* host-local refuses what whereabouts corrects. */
static bool is_in_subnet(
	const struct section *s, const char *field, const char *address, struct ip_span subnet)
{
	char text[IP_SPAN_TEXT_SIZE];
	struct ip ip;

	if (!ip_parse(address, &ip) || span_has(subnet, ip))
		return true;
	section_remark(s, field, REMARK_ERROR, "%s is not in %s", address,
		ip_span_format(&subnet, text));
	return false;
}

/* is_first: of its set, from which a pod gets one address. False if the range is left out. */
static bool read_local_range(struct section *s, bool is_first, struct ranges *to)
{
	struct plugin_range r = {
		.subnet = section_checked(s, "subnet", check_ip_subnet),
		.first = section_checked(s, "rangeStart", check_ip_address),
		.last = section_checked(s, "rangeEnd", check_ip_address),
		.gateway = section_checked(s, "gateway", check_ip_address),
		.first_field = "rangeStart",
		.last_field = "rangeEnd",
	};
	char gateway[IP_TEXT_SIZE];
	struct ip_span subnet;

	if (!r.subnet || !ip_span_of_subnet(r.subnet, &subnet)) {
		if (s->c->worst != REMARK_ERROR)
			section_remark(s, "subnet", REMARK_ERROR, "is missing");
		return false;
	}
	if (!r.gateway)
		r.gateway = ip_format(ip_after(subnet.first, 1), gateway);
	if (!is_in_subnet(s, "rangeStart", r.first, subnet))
		return false;
	(void)ip_parse(r.first, &subnet.first);
	if (!is_in_subnet(s, "rangeEnd", r.last, subnet) ||
		(is_first && !is_first_of_family(s, r.subnet, to)))
		return false;
	add_range(s, &r, to);
	return true;
}

static void read_range_set(const struct section *set, struct ranges *to)
{
	bool is_first = true;

	for (size_t i = 0; i < json_array_size(set->value); i++) {
		cleanup_section struct section range = section_element(set, i, JSON_OBJECT);

		if (range.value && read_local_range(&range, is_first, to))
			is_first = false;
	}
}

static void read_host_local(struct section *ipam)
{
	const struct section sets = section_list(ipam, "ranges");
	struct ranges ranges = {.list = json_array()};

	if (section_any(ipam, "subnet"))
		(void)read_local_range(ipam, true, &ranges);
	else
		section_drop(ipam, "rangeStart|rangeEnd|gateway", REMARK_NOTE,
			"is left out, since host-local ignores it without a subnet beside it: move it into its range if it is meant");
	for (size_t i = 0; i < json_array_size(sets.value); i++) {
		const struct section set = section_element(&sets, i, JSON_ARRAY);

		read_range_set(&set, &ranges);
	}
	set_ranges(ipam, &ranges);
	conversion_set(ipam->c, "routes", convert_routes(ipam));
	section_drop(ipam, "dataDir", REMARK_NOTE,
		"is not needed: netclaim keeps its own record of addresses");
	section_drop(ipam, "resolvConf", REMARK_NOTE, DNS_REMARK);
	section_remark(ipam, "type", REMARK_NOTE,
		"host-local gives every node the whole range, netclaim divides it among the nodes: add nodeLocal: true if the network ends at the node, and addressSpace if another network uses the same addresses");
}

/* --- static ------------------------------------------------------------------------------- */

static bool is_router_of(const char *gateway, const char *address)
{
	const struct ip_prefix router = ip_prefix_from(gateway), own = ip_prefix_from(address);
	struct err ignored;

	return check_gateway(gateway, &ignored) == 0 && !ip_address_equal(&own, &router) &&
	       (ip_prefix_has(&own, &router) ||
		       (ip_prefix_is_v6(&own) && ip_prefix_is_v6(&router) &&
			       ip_prefix_is_link_local(&router)));
}

/* Returns whether there are any. A route's default next hop is the first gateway of its family. That gateway is
 * appended to routers, which may be NULL, if it is a neighbor of its address. */
static bool read_addresses(struct section *ipam, json_t *routers)
{
	const struct section list = section_list(ipam, "addresses");
	json_auto_t *addresses = json_array();
	struct conversion *c = ipam->c;

	for (size_t i = 0; i < json_array_size(list.value); i++) {
		cleanup_section struct section s = section_element(&list, i, JSON_OBJECT);
		const char *address = section_checked(&s, "address", check_ip_prefix);
		const char *gateway = section_checked(&s, "gateway", check_ip_address);

		if (address)
			(void)json_array_append_new(addresses, json_string(address));
		else if (c->worst != REMARK_ERROR)
			section_remark(&s, "address", REMARK_ERROR, "is missing");
		if (gateway && !c->gateways[is_ipv6(gateway)]) {
			c->gateways[is_ipv6(gateway)] = xstrdup(gateway);
			if (routers && is_router_of(gateway, address))
				(void)json_array_append_new(routers, json_string(gateway));
		}
		if (gateway && !section_any(ipam, "routes"))
			section_remark(&s, "gateway", REMARK_NOTE,
				"is only the next hop of routes, of sbr and of answers, and there are no routes: add one if the pod calls other subnets");
	}
	if (json_array_size(addresses) == 0)
		return false;
	conversion_set_parameter(c, "interface", "addresses", json_incref(addresses));
	section_remark(&list, NULL, REMARK_NOTE,
		"every pod of the network gets these addresses: use it for one pod, or move interface.addresses into each pod's claim");
	return true;
}

static void read_static(struct section *ipam)
{
	json_auto_t *routers = json_array();

	ipam->c->has_static_ipam = true;
	if (!read_addresses(ipam, routers) && ipam->c->worst != REMARK_ERROR) {
		ipam->c->annotation_has_ips = true;
		section_remark(ipam, "addresses", REMARK_NOTE,
			"there are none, so give each pod \"ips\" in its annotation (that needs multusAnnotation), or interface.addresses in its claim");
	}
	if (json_array_size(routers) == 1)
		conversion_set(ipam->c, "gateway", json_incref(json_array_get(routers, 0)));
	else if (json_array_size(routers) > 1)
		conversion_set(ipam->c, "gateways", json_incref(routers));
	conversion_set_parameter(ipam->c, NULL, "routes", convert_routes(ipam));
}

/* --- whereabouts -------------------------------------------------------------------------- */

static void read_excluded(struct section *s, struct ip_set *ret)
{
	const struct section list = section_list(s, "exclude");

	JSON_FOR_EACH_AT (i, element, list.value) {
		cleanup_free char *name = xasprintf("[%zu]", i);
		struct ip_span span;

		if (ip_span_of_subnet(json_string_value(element), &span))
			ip_set_append(ret, span);
		else
			section_remark(&list, name, REMARK_ERROR,
				"must be a subnet, like 10.0.0.8/30");
	}
	ip_set_sort(ret);
}

/* `range` is ADDRESS/LENGTH with any address of the subnet, or FIRST-LAST/LENGTH. */
static void read_whereabouts_range(struct section *s, const char *gateway, struct ranges *to)
{
	const char *text = section_text(s, "range"), *dash = text ? strchr(text, '-') : NULL;
	const char *prefix = dash ? dash + 1 : text;
	cleanup_free char *first = dash ? xmemdup0(text, (size_t)(dash - text)) : NULL;
	cleanup_free char *last = dash ? xmemdup0(prefix, strcspn(prefix, "/")) : NULL;
	cleanup_free char *subnet = NULL;
	struct plugin_range r = {
		.first = first,
		.last = last,
		.gateway = gateway,
		.first_field = dash ? "range" : "range_start",
		.last_field = dash ? "range" : "range_end",
	};
	char address[IP_TEXT_SIZE];
	struct ip_span span;
	struct err err;

	if (dash) {
		section_drop(s, "range_start|range_end", REMARK_NOTE,
			"is left out, since whereabouts takes both ends from range: remove it");
	} else {
		r.first = section_checked(s, "range_start", check_ip_address);
		r.last = section_checked(s, "range_end", check_ip_address);
	}
	read_excluded(s, &r.excluded);
	if (!prefix || check_ip_prefix(prefix, &err) < 0 || !ip_span_of_subnet(prefix, &span) ||
		ip_is_v6(span.first) != is_ipv6(prefix) ||
		(first && check_ip_address(first, &err) < 0)) {
		section_remark(s, "range", REMARK_ERROR,
			"must be like 10.0.0.0/24 or 10.0.0.10-10.0.0.99/24");
	} else if (is_in_subnet(s, "range", first, span)) {
		subnet = xasprintf("%s%s", ip_format(span.first, address), strchr(prefix, '/'));
		r.subnet = subnet;
		if (is_first_of_family(s, subnet, to))
			add_range(s, &r, to);
	}
	ip_set_fini(&r.excluded);
}

static void read_network_name(struct section *ipam)
{
	const char *name = section_text(ipam, "network_name");
	struct err err;

	if (!name || !*name)
		return;
	if (strlen(name) <= MAX_SPACE_NAME && check_address_space(name, &err) == 0)
		conversion_set(ipam->c, "addressSpace", json_string(name));
	else
		section_remark(ipam, "network_name", REMARK_INCOMPLETE,
			"is left out, since an addressSpace has at most %d letters, digits, '.', '_' and '-': give the network such a name if another one uses the same addresses",
			MAX_SPACE_NAME);
}

static void read_whereabouts(struct section *ipam)
{
	const char *gateway = section_checked(ipam, "gateway", check_ip_address);
	const struct section list = section_list(ipam, "ipRanges");
	struct ranges ranges = {.list = json_array()};

	if (section_text(ipam, "range"))
		read_whereabouts_range(ipam, gateway, &ranges);
	else
		section_drop(ipam, "range_start|range_end|exclude", REMARK_NOTE,
			"is left out, since whereabouts ignores it without a range beside it: move it into its range if it is meant");
	for (size_t i = 0; i < json_array_size(list.value); i++) {
		cleanup_section struct section range = section_element(&list, i, JSON_OBJECT);

		if (range.value)
			read_whereabouts_range(&range, gateway, &ranges);
	}
	if (gateway && !ranges.has_family[is_ipv6(gateway)])
		section_remark(ipam, "gateway", REMARK_INCOMPLETE,
			"is left out, since no range has its family: correct it");
	set_ranges(ipam, &ranges);
	(void)read_addresses(ipam, NULL);
	conversion_set(ipam->c, "routes", convert_routes(ipam));
	section_drop(ipam,
		"datastore|kubernetes|etcd_host|etcd_username|etcd_password|etcd_key_file|etcd_"
		"cert_file|etcd_ca_cert_file|"
		"leader_lease_duration|leader_renew_deadline|leader_retry_period|log_file|log_"
		"level|"
		"reconciler_cron_expression|sleep_for_race|node_slice_size",
		REMARK_NOTE,
		"is not needed: netclaim's operator divides the range, without whereabouts");
	read_network_name(ipam);
	if (section_bool(ipam, "enable_overlapping_ranges").set)
		section_remark(ipam, "enable_overlapping_ranges", REMARK_NOTE,
			"is not needed: networks with overlapping ranges share their addresses, unless each has its own addressSpace");
	section_drop(ipam, "configuration_path", REMARK_INCOMPLETE,
		"names a file on the nodes, which is not read: copy its ranges, routes and gateway into the definition");
}

/* --- dhcp --------------------------------------------------------------------------------- */

static void read_provided_options(struct section *ipam)
{
	const struct section list = section_list(ipam, "provide");

	for (size_t i = 0; i < json_array_size(list.value); i++) {
		cleanup_section struct section s = section_element(&list, i, JSON_OBJECT);
		const char *option = section_text(&s, "option");

		if (str_equal(section_text(&s, "fromArg"), "K8S_POD_NAME") &&
			(str_equal(option, "host-name") || str_equal(option, "12")))
			continue;
		section_remark(&s, NULL, REMARK_INCOMPLETE,
			"is left out: netclaim sends the pod's name as the host name, and no options of your own; let the server go by name or MAC address");
		section_skip_rest(&s);
	}
}

/* The plugin uses the mask, the router and the options 33 and 121, and ignores all others. Returns
 * whether it asks for the router, as it does by default. */
static bool read_requested_options(struct section *ipam)
{
	const struct section list = section_list(ipam, "request");
	bool has_defaults = true;

	for (size_t i = 0; i < json_array_size(list.value); i++) {
		cleanup_section struct section s = section_element(&list, i, JSON_OBJECT);

		if (str_equal(section_text(&s, "option"), "33"))
			section_remark(&s, "option", REMARK_INCOMPLETE,
				"netclaim does not ask for option 33: let the server send these routes as option 121");
		if (!section_bool(&s, "skipDefault").v)
			continue;
		has_defaults = false;
		section_remark(&s, "skipDefault", REMARK_INCOMPLETE,
			"is left out: netclaim uses the server's address, routes and MTU; add routes: [] to refuse the routes");
	}
	return has_defaults;
}

static void read_dhcp(struct section *ipam)
{
	const bool has_metric = json_integer_value(section_any(ipam, "priority")) != 0;

	conversion_set(ipam->c, "dhcp", json_true());
	ipam->c->has_default_route[0] = read_requested_options(ipam) && !has_metric;
	read_provided_options(ipam);
	section_drop(ipam, "daemonSocketPath", REMARK_NOTE,
		"is not needed: netclaim has its own DHCP client");
	section_drop(ipam, "priority", REMARK_INCOMPLETE,
		"is left out: the server's routes come after those of the pod; write routes with a metric if you need another order");
}

/* --- all plugins -------------------------------------------------------------------------- */

void convert_ipam(struct section *plugin)
{
	cleanup_section struct section ipam = section_object(plugin, "ipam");
	const char *type = section_checked(&ipam, "type", check_sandbox_id);

	if (type && str_equal(text_at(plugin->c->network, "type"), "bridge"))
		section_remark(&ipam, "type", REMARK_NOTE,
			"a KubeVirt machine takes the pod's address once, and follows no later change of a lease or of routes: for machines, remove ipam and let the guest get its own address");
	if (!type) {
		section_report_rest(&ipam, REMARK_INCOMPLETE,
			"is left out, since ipam has no type and so gives no address: add the type, or remove the field");
	} else if (str_equal(type, "host-local")) {
		read_host_local(&ipam);
	} else if (str_equal(type, "whereabouts")) {
		read_whereabouts(&ipam);
	} else if (str_equal(type, "static")) {
		read_static(&ipam);
	} else if (str_equal(type, "dhcp")) {
		read_dhcp(&ipam);
	} else {
		conversion_set(plugin->c, "ipam", json_deep_copy(ipam.value));
		section_remark(&ipam, "type", REMARK_INCOMPLETE,
			"%s is kept with its settings, unchecked: make sure that it works as netclaim-ipam-cni(8) calls it, or use a subnet",
			type);
		section_skip_rest(&ipam);
		return;
	}
	if (type)
		section_drop(&ipam, "dns", REMARK_NOTE, DNS_REMARK);
}
