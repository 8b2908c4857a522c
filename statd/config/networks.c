/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each part that a network becomes is decoded once by the table of the long form, under the network's
 * path. So the long form's checks need no copy here, and their messages name what the user wrote.
 *
 * This is the one file of statd that knows managers by their sections, since it writes them.
 */
#include "statd/config/networks.h"

#include <inttypes.h>
#include <string.h>

#include "common/kube/objects/network_addresses.h"
#include "common/record/json_member.h"
#include "common/record/pattern.h"
#include "statd/config/pool_attributes.h"
#include "statd/config/vf_division.h"

#define DEFAULT_CHILDREN 64
#define NODE_CHILDREN    4096 /* the most that a node offers */
#define DEFAULT_ROUTE    "@default"
#define NUMBERED         "net%d"

struct expansion {
	struct rec_source source; /* with the network's line for what is made of it */
	const struct rec_source *of_file;
	json_t *spec;
	json_t *pools, *address_pools; /* name -> the path of what has it */
	json_t *parents; /* a parent -> the first network that has it; a PF -> true, once ifaces lists it */
	const struct network_list *networks;
	int64_t default_children;
	const struct ip_set *fixed; /* the fixed addresses of all networks */
	/* the network that is being expanded */
	const struct network *network;
	const json_t *written;
	char path[sizeof("spec.networks[18446744073709551615]")];
	struct err *err;
};

/* --- mistakes ----------------------------------------------------------------------------- */

static unsigned line_of(const struct rec_source *source, const json_t *node)
{
	const struct expansion *x = (const void *)source;
	const unsigned line = x->of_file->line(x->of_file, node);

	return line ? line : x->of_file->line(x->of_file, x->written);
}

__attribute__((format(printf, 3, 4))) static int refuse(
	const struct expansion *x, const char *field, const char *fmt, ...)
{
	const unsigned line =
		x->of_file ? line_of(&x->source, json_object_get(x->written, field)) : 0;
	va_list ap;

	va_start(ap, fmt);
	(void)err_vset(x->err, ERR_INVALID, fmt, ap);
	va_end(ap);
	(void)err_wrap_field(x->err, "%s.%s", x->path, field);
	if (x->of_file)
		(void)(line ? err_wrap(x->err, "%s:%u", x->source.name, line)
			    : err_wrap(x->err, "%s", x->source.name));
	rec_source_add_mistake(&x->source, x->err);
	return -1;
}

/* Appends a part to the list with this name, which may be the user's and is not changed. Takes part. */
static int add_part(const struct expansion *x, json_t *to, const char *list,
	const struct rec_desc *desc, json_t *part)
{
	cleanup_free void *decoded = xcalloc(1, desc->size);
	const int rc = rec_decode(desc, part, REC_STRICT, x->path,
		x->of_file ? &x->source : NULL, decoded, x->err);

	rec_fini(desc, decoded);
	(void)json_array_append_new(json_object_get(to, list), part);
	return rc;
}

/* Replaces a member by a copy that may be changed, and returns that. Takes empty. */
static json_t *own_member(json_t *object, const char *name, json_t *empty)
{
	json_t *given = json_object_get(object, name);
	const bool is_given = given && !json_is_null(given);

	(void)json_object_set_new(
		object, name, is_given ? json_copy(given) : json_incref(empty));
	json_decref(empty);
	return json_object_get(object, name);
}

/* --- devices ------------------------------------------------------------------------------ */

const char *network_manager(const struct network *n)
{
	return n->type.v >= NETWORK_SRIOV ? "sr-iov" : "macvlan";
}

/* An entry of the long form may name an adapter that the network's pattern matches. */
bool network_has_entry(const struct network *n, const char *entry)
{
	cleanup_free char *port = NULL;

	if (!entry || n->type.v < NETWORK_SRIOV)
		return str_equal(entry, n->name);
	port = vf_port_of(n->parent);
	return str_equal(entry, port) || pattern_matches(port, entry);
}

const char *network_published_name(const struct network *n)
{
	return n->pool.vf_pool ? n->pool.vf_pool : n->name;
}

static bool lack_is_of_vf_count(const struct lack *lack)
{
	return str_equal(lack->code, LACK_TOO_FEW_VFS) ||
	       str_equal(lack->code, LACK_OTHER_VF_COUNT);
}

char *networks_describe_lack(const struct network_list *networks, const struct lack *lack)
{
	const struct network *n =
		lack->entry && lack->cause ? LIST_FIND(networks, name, lack->entry) : NULL;

	LIST_FOR_EACH (const struct network, other, networks)
		if (lack_is_of_vf_count(lack) && network_has_entry(other, lack->entry))
			return vf_division_explain(networks, other, lack->message);
	if (!n || n->type.v >= NETWORK_SRIOV)
		return xstrdup(lack->message);
	return xasprintf("network %s: %s", n->name, lack->cause);
}

static const struct rec_desc *iface_table(const struct manager_type *manager)
{
	size_t i = 0;

	while (strcmp(rec_field_at(manager->config, i)->name, "ifaces") != 0)
		i++;
	return rec_field_at(manager->config, i)->sub;
}

/* The kernel has macvlans or ipvlans on a link, not both. */
static int check_siblings(const struct expansion *x)
{
	const struct network *n = x->network;
	cleanup_free char *link =
		xasprintf("%s %" PRId64, n->parent ? n->parent : DEFAULT_ROUTE, n->vlan.v);
	cleanup_free char *own = xasprintf("%s %d", link, n->type.v == NETWORK_IPVLAN);
	cleanup_free char *other = xasprintf("%s %d", link, n->type.v != NETWORK_IPVLAN);

	(void)json_object_set_new(x->parents, own, json_string(n->name));
	if (!json_object_get(x->parents, other))
		return 0;
	return refuse(x, "type",
		"network %s has the same parent, which cannot have both macvlan and ipvlan: use one type, or another vlan",
		text_at(x->parents, other));
}

static int add_children(const struct expansion *x, json_t *section,
	const struct rec_desc *table, json_t *filter)
{
	const struct network *n = x->network;
	json_t *iface = json_pack("{ss ss ss sI}", "group", n->name, "parentIfName",
		n->parent ? n->parent : DEFAULT_ROUTE, "type", network_type_names[n->type.v],
		"count",
		(json_int_t)(n->count.set                     ? n->count.v
			     : str_equal(n->mode, "passthru") ? 1
							      : x->default_children));
	json_int_t total = json_integer_value(json_object_get(iface, "count"));

	JSON_FOR_EACH (earlier, json_object_get(section, "ifaces"))
		total += json_integer_value(json_object_get(earlier, "count"));
	if (total > NODE_CHILDREN) {
		json_decref(iface);
		return refuse(x, "count",
			"with this network a node has %" JSON_INTEGER_FORMAT
			" devices, and it can have %d: lower the count of a network",
			total, NODE_CHILDREN);
	}
	network_copy_fields(iface, x->written, table);
	if (!n->shared.set && network_can_be_shared(n) &&
		json_is_true(json_object_get(x->spec, "sharedNetworks")))
		(void)json_object_set_new(iface, "shared", json_true());
	(void)json_object_set_new(filter, "groups", json_pack("[s]", n->name));
	return add_part(x, section, "ifaces", table, iface);
}

/* An entry of the long form for the same adapter decides how many VFs there are. */
static int add_functions(const struct expansion *x, json_t *section,
	const struct rec_desc *table, json_t *filter)
{
	cleanup_free char *port = NULL;
	struct vf_share share;
	const char *field;
	struct err why;

	if (vf_division_find(x->networks, x->network, &share, &field, &why) < 0)
		return refuse(x, field, "%s", why.message);
	port = share.port;
	(void)json_object_set_new(filter, "pfNames",
		json_pack("[o]", share.has_all ? json_string(port)
					       : json_sprintf("%s#%" PRId64 "-%" PRId64, port,
							 share.range.first, share.range.last)));
	if (json_object_get(x->parents, port))
		return 0;
	(void)json_object_set_new(x->parents, port, json_true());
	return add_part(x, section, "ifaces", table,
		json_pack("{ss sI sb so*}", "ifName", port, "vfCount",
			(json_int_t)share.port_count, "bringUp", true, "anyCount",
			share.any_count ? json_true() : NULL));
}

static int add_adapters(const struct expansion *x, json_t *section, json_t *filter)
{
	const char *parent = x->network->parent;
	cleanup_free char *key = xasprintf("nic %s", parent);

	if (json_object_get(x->parents, key))
		return refuse(x, "parent", "network %s has these adapters already",
			text_at(x->parents, key));
	(void)json_object_set_new(x->parents, key, json_string(x->network->name));
	(void)json_array_append_new(
		own_member(section, "nics", json_array()), json_string(parent));
	(void)json_object_set_new(filter, pattern_is_pci(parent) ? "pciAddrs" : "ifNames",
		json_pack("[s]", parent));
	return 0;
}

static int add_devices(const struct expansion *x, json_t *filter)
{
	const struct manager_type *manager = manager_type_parse(network_manager(x->network));
	json_t *section = json_object_get(
		json_object_get(x->spec, "deviceManagerConfigs"), manager->section);

	if (!json_is_true(json_object_get(section, "enabled")))
		return refuse(x, "type",
			"needs the manager that deviceManagerConfigs.%s turns off: set \"enabled: true\" there, or remove that section",
			manager->section);
	(void)json_object_set_new(filter, "deviceManagers", json_pack("[s]", manager->name));
	if (x->network->type.v == NETWORK_NIC)
		return add_adapters(x, section, filter);
	if (x->network->type.v <= NETWORK_IPVLAN && check_siblings(x) < 0)
		return -1;
	return (network_has_functions(x->network) ? add_functions : add_children)(
		x, section, iface_table(manager), filter);
}

/* --- pools -------------------------------------------------------------------------------- */

/* A whole adapter keeps its MAC address, which may be the only one that a cloud lets through. An
 * ipvlan has the derived one only in its DHCP messages. */
static bool has_stable_mac(const struct network *n)
{
	if (n->type.v == NETWORK_IPVLAN)
		return n->dhcp.v;
	return n->type.v != NETWORK_NIC && n->type.v != NETWORK_INFINIBAND &&
	       !str_equal(n->mode, "passthru");
}

/* sourceRoutingOnly ignores advertisements, and a device on vfio-pci has no sysctls. */
static bool decides_on_advertisements(const struct device_config *parameters)
{
	return parameters && (strmap_get(&parameters->sysctl_ipv6, "accept_ra") ||
				     config_interface(parameters)->source_routing_only.v ||
				     config_driver(parameters));
}

static json_t *parameters_of(const struct expansion *x, const char *address_pool)
{
	const struct network *n = x->network;
	const struct interface_options *given = config_interface(n->pool.parameters);
	json_auto_t *holder = json_object();
	json_t *parameters, *interface;

	json_copy_member(holder, x->written, "parameters");
	parameters = own_member(holder, "parameters", json_object());
	interface = own_member(parameters, "interface", json_object());
	if (!n->pool.parameters || (!n->pool.parameters->pod_if_name && !given->name &&
					   !config_driver(n->pool.parameters)))
		(void)json_object_set_new(parameters, "podIfName", json_string(NUMBERED));
	if (has_stable_mac(n) && !config_mac(n->pool.parameters) &&
		!json_object_get(interface, "stableMAC"))
		(void)json_object_set_new(interface, "stableMAC", json_true());
	if (n->mtu.set)
		json_copy_member(interface, x->written, "mtu");
	if (address_pool && !given->address_pool)
		(void)json_object_set_new(interface, "addressPool", json_string(address_pool));
	if (n->router_advertisements.set && !decides_on_advertisements(n->pool.parameters))
		(void)json_object_set_new(
			own_member(parameters, "interfaceSysctlIPv6", json_object()),
			"accept_ra", json_string(n->router_advertisements.v ? "2" : "0"));
	if (n->advertised_routes.v) /* a Thread network is a /64 */
		(void)json_object_set_new(
			own_member(parameters, "interfaceSysctlIPv6", json_object()),
			SYSCTL_ROUTE_INFO, json_string("64"));
	if (n->type.v == NETWORK_SRIOV)
		json_copy_member(parameters, x->written, "vlan");
	if (n->type.v == NETWORK_INFINIBAND &&
		!(n->pool.parameters && n->pool.parameters->rdma.set))
		(void)json_object_set_new(parameters, "rdma", json_true());
	if (json_object_size(interface) == 0)
		(void)json_object_del(parameters, "interface");
	return json_incref(parameters);
}

static bool has_definitions(const struct expansion *x)
{
	LIST_FOR_EACH (const struct network, n, x->networks)
		if (n->definitions.n > 0 && str_equal(network_published_name(n),
						    network_published_name(x->network)))
			return true;
	return false;
}

/* The resource of the network's DeviceClass, if Multus is to find it in the slices; else NULL. A
 * network with definitions comes from a cluster with Multus. */
static json_t *resource_for_multus(const struct expansion *x)
{
	const json_t *is_wanted = json_object_get(x->spec, "multusAttributes");
	const char *driver = text_at(x->spec, "driverName");
	cleanup_free char *resource = xasprintf("%s/%s",
		*driver ? driver : CONFIG_DEFAULT_DRIVER, network_published_name(x->network));
	const bool by_default = has_definitions(x) && strlen(resource) <= ATTRIBUTE_MAX_BYTES;

	return (json_is_boolean(is_wanted) ? json_is_true(is_wanted) : by_default)
		       ? json_string(resource)
		       : NULL;
}

static int add_pool(const struct expansion *x, json_t *filter, const char *address_pool)
{
	const struct network *n = x->network;
	json_t *pool = json_pack("{ss sO sb so so*}", "name", n->name, "filter", filter,
		"preferred", true, "parameters", parameters_of(x, address_pool),
		"extendedResourceName", resource_for_multus(x));

	network_copy_fields(pool, x->written, &rec_pool);
	if (n->gateway && !network_has_own_range(x->written))
		(void)json_object_set_new(pool, "gateways", json_pack("[s]", n->gateway));
	if (n->type.v == NETWORK_NIC)
		(void)json_object_set_new(pool, "offer", json_pack("[s]", "nics"));
	if (n->type.v == NETWORK_INFINIBAND)
		(void)json_object_set_new(pool, "offer", json_pack("[s]", POOL_INFINIBAND));
	if (config_driver(n->pool.parameters))
		(void)json_object_set_new(
			pool, "allowedDrivers", json_pack("[s]", DRIVER_VFIO));
	return add_part(x, x->spec, "pools", &rec_pool, pool);
}

/* --- networks ----------------------------------------------------------------------------- */

static int take_name(const struct expansion *x, json_t *names)
{
	const char *name = x->network->name;

	if (json_object_get(names, name))
		return refuse(x, "name", "%s is also the name of %s: rename one of them%s",
			name, text_at(names, name),
			str_has_prefix(text_at(names, name), "spec.networks")
				? ", or in a ClusterConfig give each its own nodeSelector"
				: "");
	(void)json_object_set_new(names, name, json_string(x->path));
	return 0;
}

static int expand(const struct expansion *x)
{
	json_auto_t *addresses = network_address_pool(x->written), *filter = json_object();

	if (take_name(x, x->pools) < 0 || add_devices(x, filter) < 0)
		return -1;
	network_pool_leave_out_fixed(addresses, x->fixed);
	if (addresses && (take_name(x, x->address_pools) < 0 ||
				 add_part(x, x->spec, "addressPools", &rec_address_pool,
					 json_incref(addresses)) < 0))
		return -1;
	return add_pool(x, filter, addresses ? x->network->name : x->network->address_pool);
}

static int check_references(const struct expansion *x)
{
	const struct network *n = x->network;
	const char *name = n->address_pool ? n->address_pool
					   : config_interface(n->pool.parameters)->address_pool;

	if (name && !json_object_get(x->address_pools, name))
		return refuse(x, n->address_pool ? "addressPool" : "parameters",
			"no address pool, and no network with addresses, has the name \"%s\"",
			name);
	LIST_FOR_EACH (const struct limit, limit, &n->pool.limits)
		for (size_t i = 0; i < limit->address_pools.n; i++)
			if (!json_object_get(x->address_pools, limit->address_pools.v[i]))
				return refuse(x, "limits",
					"no address pool, and no network with addresses, has the name \"%s\"",
					limit->address_pools.v[i]);
	return 0;
}

static json_t *names_in(json_t *spec, const char *list)
{
	json_t *names = json_object(), *entries = own_member(spec, list, json_array());

	JSON_FOR_EACH_AT (i, entry, entries)
		(void)json_object_set_new(
			names, text_at(entry, "name"), json_sprintf("spec.%s[%zu]", list, i));
	return names;
}

/* Gives the spec sections of its own for the networks' managers, and shares out the node's children. */
static void prepare(struct expansion *x, const struct network_list *networks)
{
	json_t *sections = own_member(x->spec, "deviceManagerConfigs", json_object());
	json_auto_t *owned = json_object();
	int64_t left = NODE_CHILDREN, n_default = 0;

	JSON_FOR_EACH (iface, json_at(sections, "macvlan", "ifaces"))
		left -= json_integer_value(json_object_get(iface, "count"));
	JSON_FOR_EACH (iface, json_at(sections, "sriov", "ifaces"))
		(void)json_object_set_new(x->parents, text_at(iface, "ifName"), json_true());
	LIST_FOR_EACH (const struct network, n, networks) {
		const char *section = manager_type_parse(network_manager(n))->section;

		if (!json_object_get(owned, section))
			(void)json_object_set(owned, section,
				own_member(own_member(sections, section,
						   json_pack("{sb}", "enabled", true)),
					"ifaces", json_array()));
		if (n->type.v < NETWORK_SRIOV) {
			left -= n->count.v;
			n_default += !n->count.set;
		}
	}
	x->default_children = MAX(MIN(left / MAX(n_default, 1), DEFAULT_CHILDREN), 1);
}

static int for_each(struct expansion *x, const json_t *spec,
	const struct network_list *networks, int (*step)(const struct expansion *x))
{
	int rc = 0;

	for (size_t i = 0; i < networks->n && (rc == 0 || x->source.mistakes); i++) {
		x->network = &networks->v[i];
		x->written = json_array_get(json_object_get(spec, "networks"), i);
		(void)snprintf(x->path, sizeof(x->path), "spec.networks[%zu]", i);
		rc |= step(x);
	}
	return rc;
}

int networks_expand(const json_t *spec, const struct network_list *networks,
	const struct rec_source *source, json_t **ret, struct err *err)
{
	json_auto_t *result = json_copy((json_t *)(uintptr_t)spec);
	json_auto_t *pools = names_in(result, "pools"),
		    *address_pools = names_in(result, "addressPools");
	json_auto_t *parents = json_object();
	cleanup_ip_set struct ip_set fixed = {};
	struct expansion x = {.of_file = source,
		.fixed = &fixed,
		.spec = result,
		.pools = pools,
		.address_pools = address_pools,
		.parents = parents,
		.networks = networks,
		.err = err};

	if (source)
		x.source = (struct rec_source){
			source->name, line_of, source->mistakes, source->by_path};
	JSON_FOR_EACH (network, json_object_get(spec, "networks")) {
		json_auto_t *pool = network_address_pool(network);

		network_pool_add_fixed(pool, &fixed);
	}
	prepare(&x, networks);
	if (for_each(&x, spec, networks, expand) < 0 ||
		for_each(&x, spec, networks, check_references) < 0)
		return -1;
	(void)json_object_del(result, "networks");
	(void)json_object_del(result, "sharedNetworks");
	(void)json_object_del(result, "multusAttributes");
	if (json_object_size(address_pools) == 0)
		(void)json_object_del(result, "addressPools");
	*ret = json_incref(result);
	return 0;
}

/* The operator moves a network's ranges to an address pool of the same name, and refers to that. */
static bool has_own_addresses(const struct network *n)
{
	return n->subnet || n->address || n->addresses.ranges.n > 0 || n->dhcp.v ||
	       n->addresses.ipam || str_equal(n->address_pool, n->name);
}

void networks_mark_pools(const struct network_list *networks, struct pool_list *pools,
	struct address_pool_list *address_pools)
{
	LIST_FOR_EACH (struct pool, pool, &pools->pools)
		pool->is_network = LIST_FIND(networks, name, pool->name) != NULL;
	LIST_FOR_EACH (struct address_pool, pool, &address_pools->pools) {
		const struct network *n = LIST_FIND(networks, name, pool->name);

		pool->is_network = n && has_own_addresses(n);
	}
}
