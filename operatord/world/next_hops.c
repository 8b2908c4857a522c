/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The settings are compared as they are written, so another spelling of the same gateway counts as a change. That
 * does no harm, because a node must also report that the network has lost its router.
 */
#include "operatord/world/next_hops.h"

#include "common/base/util.h"
#include "common/kube/documents/json_hash.h"
#include "common/kube/objects/network_addresses.h"
#include "common/record/json_member.h"

static const char *const network_fields[] = {"type", "parent", "vlan", "mode", "hostAccess",
	"filter", "gateway", "gateways", "routerAdvertisements", "advertisedRoutes", NULL};
static const char *const parameter_fields[] = {
	"routes", "rules", "neighbors", "vlan", "ipv4Addr", "ipv6Addr", NULL};
static const char *const interface_fields[] = {"type", "ipvlan", "vrf", "addressing",
	"addresses", "dhcp", "defaultRoute", "sourceRouting", "sourceRoutingOnly", NULL};
static const char *const vf_fields[] = {"vlan", "vlanProto", NULL};
static const char *const address_pool_fields[] = {"routes", "dhcp", "ipam", NULL};
static const char *const range_fields[] = {"subnet", "gateway", NULL};
static const char *const iface_fields[] = {
	"parentIfName", "vlan", "type", "mode", "hostAccess", NULL};

static json_t *pick_fields(const json_t *from, const char *const *names)
{
	json_t *picked = json_object();

	for (; *names; names++)
		json_copy_member(picked, from, *names);
	return picked;
}

/* The keys of set are its elements, so neither their order nor a repetition counts. */
static void add_fields_to_set(json_t *set, const json_t *from, const char *const *names)
{
	json_auto_t *picked = pick_fields(from, names);
	cleanup_free char *key = json_canonical(picked);

	(void)json_object_set_new(set, key, json_true());
}

static void add_address_pool(json_t *set, const json_t *pool)
{
	add_fields_to_set(set, pool, address_pool_fields);
	JSON_FOR_EACH (range, json_object_get(pool, "ranges"))
		add_fields_to_set(set, range, range_fields);
}

static void add_named_address_pool(json_t *set, const json_t *spec, const char *name)
{
	const json_t *given = json_find_by(json_object_get(spec, "addressPools"), "name", name);
	const json_t *network = json_find_by(json_object_get(spec, "networks"), "name", name);
	json_auto_t *of_network = network && !given ? network_address_pool(network) : NULL;

	add_address_pool(set, given ? given : of_network);
}

/* A pool that names no address pool leaves the choice to its DeviceClasses, so all address pools count. */
static json_t *address_settings(const json_t *spec, const json_t *entry, bool is_network)
{
	const char *name = text_at(json_at(entry, "parameters", "interface"), "addressPool");
	json_auto_t *own = is_network ? network_address_pool(entry) : NULL;
	json_t *set = json_object();

	if (!*name)
		name = text_at(entry, "addressPool");
	if (*name)
		add_named_address_pool(set, spec, name);
	else if (own)
		add_address_pool(set, own);
	else
		JSON_FOR_EACH (pool, json_object_get(spec, "addressPools"))
			add_address_pool(set, pool);
	return set;
}

static bool filter_takes_group(const json_t *filter, const char *group)
{
	const json_t *groups = json_object_get(filter, "groups");

	return json_array_size(groups) == 0 || json_has_text(groups, group);
}

/* In the long form, the link of a macvlan or ipvlan is in the section of its manager. */
static json_t *link_settings(const json_t *spec, const json_t *filter)
{
	const json_t *section = json_at(spec, "deviceManagerConfigs", "macvlan");
	json_t *set = json_object();

	JSON_FOR_EACH (iface, json_object_get(section, "ifaces"))
		if (filter && filter_takes_group(filter, text_at(iface, "group")))
			add_fields_to_set(set, iface, iface_fields);
	return set;
}

static void add_entry_hash(json_t *to, const json_t *spec, const json_t *entry, bool is_network)
{
	const json_t *parameters = json_object_get(entry, "parameters");
	json_auto_t *settings = json_pack("[o o o o o o]", pick_fields(entry, network_fields),
		pick_fields(parameters, parameter_fields),
		pick_fields(json_object_get(parameters, "interface"), interface_fields),
		pick_fields(json_object_get(parameters, "vf"), vf_fields),
		address_settings(spec, entry, is_network),
		link_settings(spec, json_object_get(entry, "filter")));

	(void)json_object_set_new(
		to, text_at(entry, "name"), json_integer((json_int_t)json_hash(settings)));
}

json_t *next_hops_of_spec(const json_t *spec)
{
	json_t *hashes = json_object();

	JSON_FOR_EACH (network, json_object_get(spec, "networks"))
		add_entry_hash(hashes, spec, network, true);
	JSON_FOR_EACH (pool, json_object_get(spec, "pools"))
		add_entry_hash(hashes, spec, pool, false);
	return hashes;
}

bool next_hops_differ(const json_t *a, const json_t *b, const char *network)
{
	if (!*network)
		return !json_equal(a, b);
	return json_integer_value(json_object_get(a, network)) !=
	       json_integer_value(json_object_get(b, network));
}
