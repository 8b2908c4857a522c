/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/plan/claim_annotation.h"

#include "common/record/check.h"
#include "statd/addresses/claim_routes.h"
#include "statd/addresses/pool_subnets.h"

#define WHERE "the pod's annotation " MULTUS_NETWORKS

/* --- the text --------------------------------------------------------------------------- */

/* Multus also refuses two default gateways of one family. */
[[nodiscard]] static int check_default_routes(const struct selections *all, struct err *err)
{
	size_t n_v4 = 0, n_v6 = 0;

	LIST_FOR_EACH (const struct selection, entry, all) {
		n_v4 += entry->v4_gateway_count;
		n_v6 += entry->v6_gateway_count;
	}
	if (n_v4 > 1 || n_v6 > 1)
		return err_set(err, ERR_INVALID,
			"default-route: a pod can have only one gateway of each family");
	return 0;
}

int annotation_parse(
	const char *text, const char *namespace, struct selections *ret, struct err *err)
{
	if (strlen(text) > ANNOTATION_MAX_BYTES)
		return err_set(
			err, ERR_INVALID, "is longer than %d bytes", ANNOTATION_MAX_BYTES);
	return selections_parse(text, namespace, ret, err) < 0 ? -1
							       : check_default_routes(ret, err);
}

int annotation_check_keys(const struct selections *all, const struct selection *entry,
	struct strlist *warnings, struct err *err)
{
	cleanup_free char *where = xasprintf("network %zu (%.63s/%.64s)",
		(size_t)(entry - all->v) + 1, entry->namespace, entry->name);

	if (entry->unsupported_key)
		return err_set(err, ERR_INVALID,
			"%s: the key \"%.64s\" is not supported; netclaim reads name, namespace, interface, ips, mac and default-route",
			where, entry->unsupported_key);
	if (entry->unknown_key) {
		strlist_printf(warnings,
			"the annotation " MULTUS_NETWORKS
			": %s: the key \"%.64s\" is ignored, as Multus ignores it",
			where, entry->unknown_key);
		str_sanitize(warnings->v[warnings->n - 1]);
	}
	return 0;
}

/* --- entries and devices ------------------------------------------------------------------ */

/* NULL if the item is not for the annotation. */
static const struct strlist *definitions_of(
	const struct own_configs *configs, const struct plan_item *item)
{
	ARRAY_FOR_EACH (const struct own_config, own, configs->v, configs->n)
		if (own->parameters.definitions.n > 0 &&
			config_applies(&own->config, item->result->request))
			return &own->parameters.definitions;
	return NULL;
}

[[nodiscard]] static int parse(struct plan *plan, const json_t *pod, struct err *err)
{
	const json_t *metadata = json_object_get(pod, "metadata"),
		     *annotations = json_object_get(metadata, "annotations");
	const json_t *taken = json_object_get(annotations, MULTUS_TAKEN);
	const char *text = text_at(annotations, taken ? MULTUS_TAKEN : MULTUS_NETWORKS);

	if (!str_equal(text_at(metadata, "uid"), plan->pod_uid))
		return err_set(err, ERR_NOT_FOUND,
			"cannot be read, because pod %s is not on this node", plan->pod_name);
	if (!*text)
		return err_set(err, ERR_INVALID,
			"is missing, but the pod asks for a resource that ends in " MULTUS_RESOURCE_SUFFIX
			": remove that limit");
	return annotation_parse(text, plan->claim->metadata->namespace, &plan->annotation, err);
}

static void list_outranked(
	const struct selections *all, const struct selection *entry, struct strlist *ret)
{
	for (size_t i = 0; i < all->n; i++) {
		const struct selection *other = &all->v[i];
		cleanup_free char *if_name = selection_if_name(all, i);

		if (other->has_default_route == entry->has_default_route
				? other < entry
				: entry->has_default_route)
			strlist_add(ret, if_name);
	}
}

/* Gives the entry the first free item whose network stands for this definition. */
static bool assign(struct plan *plan, const struct own_configs *configs,
	const struct selection *entry, const char *definition)
{
	ARRAY_FOR_EACH (struct plan_item, item, plan->items, plan->n_items) {
		const struct strlist *definitions = definitions_of(configs, item);

		if (item->entry || !definitions || !strlist_has(definitions, definition))
			continue;
		item->entry = entry;
		item->entry_if_name = selection_if_name(
			&plan->annotation, (size_t)(entry - plan->annotation.v));
		list_outranked(&plan->annotation, entry, &item->outranked);
		return true;
	}
	return false;
}

[[nodiscard]] static int assign_all(
	struct plan *plan, const struct own_configs *configs, struct err *err)
{
	LIST_FOR_EACH (const struct selection, entry, &plan->annotation) {
		cleanup_free char *full_name =
			xasprintf("%s/%s", entry->namespace, entry->name);
		const size_t number = (size_t)(entry - plan->annotation.v) + 1;

		if (annotation_check_keys(&plan->annotation, entry, &plan->warnings, err) < 0)
			return -1;
		if (!assign(plan, configs, entry, full_name) &&
			(strchr(entry->name, '/') ||
				!assign(plan, configs, entry, entry->name)))
			return err_set(err, ERR_INVALID,
				"network %zu (%.128s) has no device: no network lists this definition any more, or the entry repeats or escapes its name or namespace",
				number, full_name);
	}
	ARRAY_FOR_EACH (const struct plan_item, item, plan->items, plan->n_items)
		if (!item->entry && definitions_of(configs, item))
			return err_set(err, ERR_INVALID,
				"has no entry for device %s: remove the limits that end in " MULTUS_RESOURCE_SUFFIX
				" from the pod's manifest, and check that no webhook replaces the annotation",
				item->result->device);
	return 0;
}

int annotation_assign(struct plan *plan, const struct own_configs *configs, const json_t *pod,
	struct err *err)
{
	bool is_needed = false;

	ARRAY_FOR_EACH (const struct plan_item, item, plan->items, plan->n_items)
		is_needed |= definitions_of(configs, item) != NULL;
	if (!is_needed)
		return 0;
	plan->lacks_pod = !pod;
	if (parse(plan, pod, err) == 0 && assign_all(plan, configs, err) == 0)
		return 0;
	str_sanitize(err->message);
	return err_wrap(err, WHERE);
}

/* --- the settings of an entry ------------------------------------------------------------- */

static const struct address_pool *address_pool_of(
	const struct pool *pool, const struct address_pool_list *address_pools)
{
	return pool ? address_pool_named_in(address_pools, pool->parameters) : NULL;
}

static bool is_link_local(const struct ip_prefix *address)
{
	const struct ip_prefix link_local = ip_prefix_from("fe80::/10");

	return ip_prefix_has(&link_local, address);
}

/* An address without a length gets that of its subnet. IPv4 comes first, as with addresses of a range. */
[[nodiscard]] static int add_addresses(json_t *to, const struct strlist *ips, bool v6,
	const struct address_pool *source, struct err *err)
{
	for (size_t i = 0; i < ips->n; i++) {
		const char *ip = ips->v[i];
		const struct ip_prefix address = ip_prefix_from(ip),
				       subnet = pool_subnet_of(source, &address);

		if (is_ipv6(ip) != v6)
			continue;
		if (!strchr(ip, '/') && !subnet.bits)
			return err_set(err, ERR_INVALID,
				"ips: %s is in no subnet of the network, so it needs a length, as in %s/%d",
				ip, ip, v6 ? 64 : 24);
		(void)json_array_append_new(
			to, strchr(ip, '/') ? json_string(ip)
					    : json_sprintf("%s/%u", ip, subnet.length));
	}
	return 0;
}

/* The subnet of a DHCP server or a plugin is not known yet. */
static bool is_on_link(const struct device_config *settings, const struct address_pool *source,
	const char *text)
{
	const struct interface_options *options = config_interface(settings);
	const struct ip_prefix gateway = ip_prefix_from(text);

	if (!*text)
		return false;
	LIST_FOR_EACH (const struct address_option, own, &options->addresses)
		if (ip_prefix_has(&own->address->prefix, &gateway))
			return true;
	return is_link_local(&gateway) ||
	       (options->addresses.n == 0 && (!source || source->dhcp || source->ipam ||
						     pool_subnet_of(source, &gateway).bits));
}

/* Whether the network has routes that need an address, and gives none. */
static bool needs_ips(const struct pool *pool)
{
	const struct device_config *c = pool ? pool->parameters : NULL;
	bool has_gateway = false;

	if (!c || config_has_addresses(c))
		return false;
	LIST_FOR_EACH (const struct route_option, route, &c->routes)
		has_gateway |= route->gateway ? !route->on_link.v &&
							!is_link_local(&route->gateway->prefix)
					      : route->via_router.v;
	return has_gateway || config_routes_by_source(c);
}

[[nodiscard]] static int read_settings(const struct selection *entry,
	const struct address_pool *source, struct device_config *ret, struct err *err)
{
	json_auto_t *addresses = json_array(), *parameters = NULL;
	cleanup_free char *mac = xstrdup_opt(entry->mac);

	if (add_addresses(addresses, &entry->ips, false, source, err) < 0 ||
		add_addresses(addresses, &entry->ips, true, source, err) < 0)
		return -1;
	for (char *dash = mac; dash && (dash = strchr(dash, '-'));)
		*dash = ':';
	parameters = json_pack("{s{sO* ss* ss*}}", "interface", "addresses",
		entry->ips.n > 0 ? addresses : NULL, "hardwareAddr", mac, "defaultRoute",
		entry->has_default_route ? "Preferred" : NULL);
	if (parameters_read(parameters, ret, err) != 0)
		return -1;
	for (size_t i = 0; i < entry->gateways.n; i++) {
		if (!is_on_link(ret, source, entry->gateways.v[i]))
			return err_set(err, ERR_INVALID, DEFAULT_ROUTE_IS_OUTSIDE,
				entry->gateways.v[i]);
		strlist_add(&config_learnt(ret)->default_gateways, entry->gateways.v[i]);
	}
	return 0;
}

/* A device for user space has no interface to name. */
int annotation_apply(struct plan_item *item, const struct pool *pool,
	const struct address_pool_list *address_pools, struct err *err)
{
	struct device_config settings = {};
	int rc;

	if (!item->entry)
		return 0;
	rc = read_settings(item->entry, address_pool_of(pool, address_pools), &settings, err);
	if (!pool || !config_driver(pool->parameters))
		settings.pod_if_name = xstrdup(item->entry_if_name);
	else
		config_learnt(&settings)->entry_interface = xstrdup(item->entry_if_name);
	for (size_t i = 0; i < item->outranked.n; i++)
		strlist_add(&config_learnt(&settings)->outranked, item->outranked.v[i]);
	if (rc == 0 && item->entry->ips.n == 0 && needs_ips(pool))
		rc = err_set(err, ERR_INVALID,
			"network %s gives no addresses: add \"ips\" to the entry", pool->name);
	if (rc == 0 && strchr(item->entry_if_name, '%'))
		rc = err_set(err, ERR_INVALID, "interface: \"%s\" has a percent sign",
			item->entry_if_name);
	if (rc == 0)
		rec_merge(&rec_device_config, &item->config, &settings);
	rec_fini(&rec_device_config, &settings);
	return rc;
}

void annotation_warn_of_gateways(const struct plan_item *item, struct strlist *warnings)
{
	const struct strlist *gateways = &learnt_of(&item->config)->default_gateways;

	for (size_t i = 0; i < gateways->n; i++)
		if (config_ignores_gateway(&item->config, gateways->v[i]))
			strlist_printf(warnings,
				"default-route: the gateway %s is ignored, because netclaim gives the interface no address in its subnet. Give the interface such an address, or remove the gateway from " WHERE
				".",
				gateways->v[i]);
}

void annotation_list(const struct plan_item *item, struct strlist *to)
{
	const struct selection *entry = item->entry;

	if (!entry)
		return;
	if (entry->interface)
		strlist_add_once(to, "podIfName");
	if (entry->ips.n > 0)
		strlist_add_once(to, "interface.addresses");
	if (entry->mac)
		strlist_add_once(to, "interface.hardwareAddr");
	if (entry->has_default_route)
		strlist_add_once(to, "interface.defaultRoute");
	if (entry->gateways.n > 0)
		strlist_add_once(to, "routes");
}

void annotation_keep_routes(struct plan_item *item, const struct pool *pool,
	const struct address_pool_list *address_pools)
{
	const struct address_pool *source = address_pool_of(pool, address_pools);
	bool is_in_network = false;

	if (!item->entry || item->entry->ips.n == 0)
		return;
	FOR_EACH_ADDRESS (option, &item->config)
		is_in_network |= pool_subnet_of(source, &option->address->prefix).bits != 0;
	if (!is_in_network)
		return;
	str_replace(&item->config.interface->address_pool, source->name);
	FOR_EACH_ADDRESS (option, &item->config)
		config_set_origin(&item->config, option->address, ORIGIN_ANNOTATION);
}
