/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/plan/claim_outdated.h"

#include "common/record/check.h"
#include "common/record/json_member.h"
#include "statd/addresses/claim_defaults.h"
#include "statd/addresses/pool_subnets.h"
#include "statd/plan/address_holders.h"
#include "statd/plan/claim_follow.h"

#define ATTRIBUTE_PARENT "parentIfName"

/* --- addresses ---------------------------------------------------------------------------- */

static bool is_of_ordinal(
	const struct address_range *range, const char *pod_name, const struct rec_ip *address)
{
	cleanup_free char *due = NULL;
	int64_t ordinal = 0;
	struct ip ip;

	(void)pod_name_ordinal(pod_name, &ordinal);
	due = address_range_at(range, (uint64_t)ordinal);
	return ip_parse(due, &ip) && ip_compare(ip, ip_of(&address->prefix)) == 0;
}

/* Collects the subnets that host-local and whereabouts have in their configuration. Returns false
 * if one of them is not a CIDR. */
/* NOLINTNEXTLINE(misc-no-recursion): the parser limits the depth */
static bool add_plugin_subnets(const json_t *tree, struct ip_set *to)
{
	bool is_known = true;
	struct ip_span span;

	JSON_FOR_EACH (element, tree)
		is_known &= add_plugin_subnets(element, to);
	JSON_FOR_EACH_MEMBER (key, value, tree) {
		if (!json_is_string(value))
			is_known &= add_plugin_subnets(value, to);
		else if (!str_equal(key, "subnet") && !str_equal(key, "range"))
			continue;
		else if (ip_span_of_subnet(json_string_value(value), &span))
			ip_set_add(to, &(struct ip_set){&span, 1});
		else
			is_known = false;
	}
	return is_known;
}

static bool plugin_may_give(const struct address_pool *pool, const struct rec_ip *address)
{
	json_auto_t *ipam = packed_open(pool->ipam);
	cleanup_ip_set struct ip_set subnets = {};

	return !add_plugin_subnets(ipam, &subnets) || subnets.n == 0 ||
	       ip_set_has(&subnets, ip_of(&address->prefix));
}

static bool source_has(const struct node_config *config, const struct alloc_row *row,
	const struct rec_ip *address)
{
	const struct address_pool *pool = source_of_row(&config->spec, row).pool;
	const enum address_origin origin = config_origin(row->config, address);
	const struct address_range *reserved;

	if (!pool)
		return !pool_of_row(&config->spec, row); /* nothing is left to compare with */
	if (origin == ORIGIN_DHCP)
		return pool->dhcp != NULL;
	if (origin == ORIGIN_PLUGIN)
		return pool->ipam && plugin_may_give(pool, address);
	reserved = address_pool_range_of_pod(
		pool, row->claim_namespace, row->pod_name, rec_ip_is_v6(address));
	return reserved ? is_of_ordinal(reserved, row->pod_name, address)
			: address_is_in_ranges(config, pool, ip_of(&address->prefix));
}

static struct title title_of_source(
	const struct node_config *config, const struct alloc_row *row)
{
	const struct address_pool *pool = source_of_row(&config->spec, row).pool;

	return pool ? address_pool_title(pool)
		    : pool_title_by_name(&config->spec.pools, row->logical_pool);
}

char *row_outdated_address(const struct node_config *config, const struct alloc_row *row)
{
	const struct interface_options *options = config_interface(row->config);

	LIST_FOR_EACH (const struct address_option, option, &options->addresses)
		if (options->address_pool && config_was_given(row->config, option->address) &&
			!source_has(config, row, option->address))
			return xasprintf("%s no longer has the address %s for this pod",
				title_of_source(config, row).s, option->address->text);
	return NULL;
}

char *row_outdated_subnet(const struct node_config *config, const struct alloc_row *row,
	const struct device_config *described)
{
	FOR_EACH_ADDRESS (option, described) {
		const struct ip_prefix subnet = config_grown_subnet(
			source_of_row(&config->spec, row).pool, described, option);

		if (subnet.bits)
			return xasprintf(
				"%s now has the subnet %s, but the pod has the address %s and routes that netclaim may not change",
				title_of_source(config, row).s, ip_prefix_text(&subnet).s,
				option->address->text);
	}
	return NULL;
}

char *row_has_gateways_address(const struct node_config_spec *spec, const struct alloc_row *row)
{
	const struct address_source source = source_of_row(spec, row);

	FOR_EACH_ADDRESS (option, row->config) {
		const struct ip_prefix *address = &option->address->prefix;

		if ((pool_has_gateway(source.pool, address) ||
			    (source.network && source.network->gateways.n > 0 &&
				    strlist_has(&source.network->gateways,
					    ip_address_text(address).s))) &&
			config_origin(row->config, option->address) == ORIGIN_RANGE)
			return xasprintf(
				"the gateway %s is the address of pod %s/%s. Correct the gateway, or delete that pod",
				ip_address_text(address).s, row->claim_namespace,
				row->pod_name ? row->pod_name : row->claim_name);
	}
	return NULL;
}

/* --- the link ----------------------------------------------------------------------------- */

/* An attribute's value as text, which the caller frees; NULL if the device lacks it. */
static char *attribute_text(const struct device *device, const char *name)
{
	json_auto_t *all = packed_open(device->attributes);
	const json_t *number = json_at(all, name, "int");

	return number ? xasprintf("%lld", (long long)json_integer_value(number))
		      : xstrdup_opt(json_string_value(json_at(all, name, "string")));
}

/* Compares only links that dmgr-macvlan creates. A row lacks its attributes until its manager has restored it. */
static char *outdated_attribute(const struct tables *tables, const struct alloc_row *row,
	const char *name, const char *noun)
{
	const struct device_row *offered = device_row_get(tables, row->device_name);
	cleanup_free char *had = NULL, *has = NULL;

	if (!offered || !row->prepared->attributes ||
		manager_type_parse(row->manager)->kinds != KIND_CHILD)
		return NULL;
	had = attribute_text(row->prepared, name);
	has = attribute_text(offered->device, name);
	if (str_equal(had, has))
		return NULL;
	return xasprintf("its %s is %s, but a new pod would get %s", noun, had ? had : "none",
		has ? has : "none");
}

char *row_outdated_parent(const struct tables *tables, const struct alloc_row *row)
{
	return outdated_attribute(tables, row, ATTRIBUTE_PARENT, "parent");
}

/* Whether the VLAN differs from that of the device, so that the claim or its class has chosen it (limits_bind_vlan()). */
static bool has_own_vlan(const struct alloc_row *row)
{
	json_auto_t *all = packed_open(row->prepared->attributes);

	return row->config->vlan.set &&
	       row->config->vlan.v != json_integer_value(json_at(all, ATTRIBUTE_VLAN, "int"));
}

char *row_outdated_vlan_of_vf(const struct node_config_spec *spec, const struct alloc_row *row)
{
	const struct pool *pool = pool_of_row(spec, row);
	const int64_t had = row->config->vlan.v;
	const int64_t has = pool && pool->parameters ? pool->parameters->vlan.v : 0;
	cleanup_free char *old = NULL, *now = NULL;

	if (!pool || !pool->is_network || !learnt_of(row->config)->has_vlan_of_network.v ||
		had == has)
		return NULL;
	old = had ? xasprintf("%lld", (long long)had) : xstrdup("none");
	now = has ? xasprintf("%lld", (long long)has) : xstrdup("none");
	return xasprintf("its VLAN is %s, but a new pod would get %s", old, now);
}

/* The mode of an ipvlan is left out: it may follow the node's own ipvlan interfaces. */
char *row_outdated_link(const struct tables *tables, const struct alloc_row *row)
{
	char *why = has_own_vlan(row) ? NULL
				      : outdated_attribute(tables, row, ATTRIBUTE_VLAN, "VLAN");

	if (why || config_interface_type(row->config) != INTERFACE_PASSTHROUGH)
		return why;
	why = outdated_attribute(tables, row, "interfaceType", "type");
	return why ? why : outdated_attribute(tables, row, "macvlanMode", "mode");
}

char *row_outdated_child(const struct tables *tables, const struct alloc_row *row)
{
	char *why = row_outdated_parent(tables, row);

	return why ? why : row_outdated_link(tables, row);
}

/* The devices of a network are in the group of its name. */
char *row_removed_network(const struct node_config *config, const struct tables *tables,
	const struct alloc_row *row)
{
	cleanup_free char *group = NULL;

	if (!row->logical_pool || !row->prepared->attributes ||
		pool_of_row(&config->spec, row) || device_row_get(tables, row->device_name))
		return NULL;
	group = attribute_text(row->prepared, "group");
	return str_equal(group, row->logical_pool)
		       ? xasprintf("this node no longer has the network %s", group)
		       : NULL;
}

bool row_runs_on_outdated_child(const struct tables *tables, const struct alloc_row *row)
{
	cleanup_free char *why =
		row->state.v == STATE_ATTACHED ? row_outdated_child(tables, row) : NULL;

	return why != NULL;
}

/* --- parameters --------------------------------------------------------------------------- */

static void list_own_addresses(const struct device_config *config, struct strlist *to)
{
	FOR_EACH_ADDRESS (option, config)
		if (!config_was_given(config, option->address))
			strlist_add(to, option->address->text);
}

static bool has_same(
	const struct device_config *old, const struct device_config *anew, const char *path)
{
	cleanup_strlist struct strlist of_old = {}, of_new = {};

	if (str_equal(path, "podIfName") && config_name_pattern(anew))
		return !config_name_pattern(old) ||
		       str_equal(config_name_pattern(old), config_name_pattern(anew));
	/* A pod keeps a MAC address that nobody has chosen, and with it its DHCP lease. */
	if (str_equal(path, "interface.hardwareAddr") &&
		(!config_mac(old) || !config_mac(anew)))
		return true;
	if (!str_equal(path, "interface.addresses"))
		return parameter_is_equal(old, anew, path);
	list_own_addresses(old, &of_old);
	list_own_addresses(anew, &of_new);
	return strlist_has_same(&of_old, &of_new);
}

/* Looks at the parameters that `of` sets. Returns a path that the caller frees, or NULL. */
static char *find_changed(const struct device_config *of, const struct device_config *old,
	const struct device_config *anew)
{
	FOR_EACH_PARAMETER (at, of) {
		const bool is_kept = at.outer->scopes & (SCOPE_PORT | SCOPE_BOND) ||
				     (at.is_leaf && !parameter_follows(&at));

		if (is_kept && !has_same(old, anew, at.path))
			return xstrdup(at.path);
	}
	return NULL;
}

static bool has_same_access(const struct alloc_row *row, const struct plan_item *anew)
{
	const struct learnt *a = learnt_of(row->config), *b = learnt_of(&anew->config);

	return !row->multus == !anew->multus && a->memlock.v == b->memlock.v &&
	       a->vfio_cdev.v == b->vfio_cdev.v && a->no_iommu.v == b->no_iommu.v;
}

/* Whether the pod has an address of each family of the ranges, with the length of its subnet. */
static bool has_subnets_of(const struct address_pool *pool, const struct alloc_row *row)
{
	bool has[2] = {false, false};

	if (!address_pool_has_ranges(pool) || config_has_origin(row->config, ORIGIN_ANNOTATION))
		return true;
	FOR_EACH_ADDRESS (option, row->config)
		if (config_origin(row->config, option->address) == ORIGIN_RANGE)
			has[rec_ip_is_v6(option->address)] =
				pool_subnet_of(pool, &option->address->prefix).length ==
				option->address->prefix.length;
	LIST_FOR_EACH (const struct address_range, range, &pool->ranges)
		if (!range->stateful_set && !has[rec_ip_is_v6(range->subnet)])
			return false;
	for (size_t i = 0; i < pool->without_part.n; i++)
		if (!has[is_ipv6(pool->without_part.v[i])])
			return false;
	return true;
}

char *row_outdated_parameter(const struct node_config *config, const struct alloc_row *row,
	const struct plan_item *anew)
{
	const struct title title = pool_title_by_name(&config->spec.pools, anew->logical_pool);
	cleanup_free char *path = find_changed(row->config, row->config, &anew->config);

	if (!path)
		path = find_changed(&anew->config, row->config, &anew->config);
	if (path)
		return xasprintf("%s has changed %s", title.s, path);
	if (!has_same_access(row, anew))
		return xasprintf("%s has changed how pods get their devices", title.s);
	if (!has_subnets_of(source_of_row(&config->spec, row).pool, row))
		return xasprintf("%s has changed its subnets", title_of_source(config, row).s);
	return NULL;
}
