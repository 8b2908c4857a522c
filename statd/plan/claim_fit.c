/* SPDX-License-Identifier: Apache-2.0 */
/* Whether parameters fit a device in its pool: one of the node, or an example of those that a configuration offers. */
#include "statd/plan/claim_fit.h"

#include <string.h>

#include "common/record/check.h"
#include "statd/addresses/claim_routes.h"
#include "statd/claims/claim_access.h"
#include "statd/plan/claim_filter.h"
#include "statd/claims/claim_internal.h"

/* What a manager saves of a virtual function, with the other fields of the status, is less. */
#define STATE_BYTES 1024

/* The configuration may have changed since the scheduler chose the device. A pool without a name stands for any. */
[[nodiscard]] static int check_pool(const struct pool *pool, struct device_config *config,
	const char *subject, struct err *err)
{
	cleanup_free char *wanted = take_ptr(config->pool);

	if (!wanted || (pool && (!*pool->name || strcmp(pool->name, wanted) == 0)))
		return 0;
	return err_field(err,
		"parameters.pool: is %s, and %s is in %s. If the configuration has changed, delete the pod to get another device.",
		wanted, subject, pool ? pool_title(pool).s : "no network or pool");
}

int plan_fit(const struct pool *pool, struct plan_item *item, struct candidate *candidate,
	struct err *err)
{
	const char *if_name = plan_if_name(&item->config, candidate->device);
	int rc = check_pool(pool, &item->config, candidate->subject, err);

	strlist_fini(&item->config.definitions);
	rc = rc != 0 ? rc : plan_settle_access(pool, item, candidate->device, err);
	rc = rc != 0 ? rc : manager_fit(item->manager, candidate, &item->config, err);
	if (rc != 0)
		return rc;
	FOR_EACH_PARAMETER (at, &item->config)
		if (at.is_leaf && at.outer->field.type == REC_TYPE_STRMAP &&
			check_sysctl_short(
				at.path + strlen(at.outer->field.name) + 1, if_name, err) < 0)
			return err_wrap_field(err, "parameters.%s", at.outer->field.name);
	if (plan_find_multus(pool, item, candidate->device, err) < 0)
		return -1;
	return filter_fits(pool, item->manager, candidate->device, &item->config,
		item->multus != NULL, err);
}

int plan_check_size(const struct plan_item *item, const struct device *device, struct err *err)
{
	const struct alloc_row row = {
		.device_name = item->result->device,
		.manager = (char *)(uintptr_t)item->manager->name,
		.prepared = (struct device *)(uintptr_t)device,
		.config = (struct device_config *)(uintptr_t)&item->config,
		.consumed_capacity = item->result->consumed_capacity,
	};

	return claim_data_check(&row, err);
}

/* Whether the link has an address of this family, or a route that needs no gateway. */
static bool has_link_route(const struct device_config *config, bool v6)
{
	LIST_FOR_EACH (const struct route_option, route, &config->routes)
		if (!route->gateway && route_is_ipv6(route) == v6)
			return true;
	return config_has_family(config, v6);
}

/* parameters_check() compares gateways only with static addresses, and only with those of their family. */
int config_check_reachable(const struct device_config *config, struct err *err)
{
	struct interface_options interface = *config_interface(config);
	struct device_config as_static = *config;

	LIST_FOR_EACH (const struct route_option, route, &config->routes)
		if (route->via_router.v && !route->gateway && config_has_addresses(config) &&
			interface.addressing.v != ADDRESSING_SLAAC)
			return err_field(err,
				"parameters.routes[%td].viaRouter: no network, DHCP server or IPAM plugin names a router for %s: give the route or the network a gateway",
				route - config->routes.v, route->destination->text);
	if (interface.addressing.v == ADDRESSING_SLAAC ||
		interface.addressing.v == ADDRESSING_INHERIT)
		return parameters_check(config, err);
	LIST_FOR_EACH (const struct route_option, route, &config->routes)
		if (route->gateway && !route->on_link.v &&
			!ip_prefix_is_link_local(&route->gateway->prefix) &&
			!has_link_route(config, route_is_ipv6(route)))
			return err_field(err,
				"parameters.routes[%td].gateway: the interface has no address of the family of %s: add one, or remove the route",
				route - config->routes.v, route->gateway->text);
	interface.address_pool = NULL;
	interface.addressing.v = ADDRESSING_STATIC;
	as_static.interface = &interface;
	return parameters_check(&as_static, err);
}

/* --- without a node ----------------------------------------------------------------------- */

void examples_list(const struct node_config *config, struct examples *ret)
{
	for (size_t i = 0; manager_types[i]; i++) {
		const struct manager_type *manager = manager_types[i];
		struct device_list list = {};

		if (config && !config_section(config, manager))
			continue;
		if (manager->list_examples)
			manager->list_examples(
				config ? config->spec.managers->sections[i] : NULL, &list);
		else
			(void)manager_add_example(&list);
		LIST_FOR_EACH (const struct device, device, &list.devices)
			LIST_ADD(ret, (struct example){.manager = manager, .device = *device});
		free(list.devices.v);
	}
}

void examples_fini(struct examples *examples)
{
	for (size_t i = 0; i < examples->n; i++)
		rec_fini(&rec_device, &examples->v[i].device);
	free(examples->v);
}

[[nodiscard]] static int try_example(const struct device_config *config,
	const struct pool *pool, const struct manager_type *manager,
	struct candidate *candidate, struct err *err)
{
	struct plan_item item = {.manager = manager};
	int rc;

	rec_copy(&rec_device_config, &item.config, config);
	rc = plan_fit(pool, &item, candidate, err);
	rec_fini(&rec_device_config, &item.config);
	multus_free(item.multus);
	return rc;
}

/* Of several refusals the best is that of a device whose kind takes the parameters, and then one whose manager does. */
int examples_fit(const struct examples *examples, const struct pool *pool,
	const struct device_config *config, struct example_fit *ret, struct err *err)
{
	cleanup_free char *subject = *pool->name
					     ? xasprintf("a device of %s", pool_title(pool).s)
					     : xstrdup("the device");
	int best = -1, outcome = -1;
	struct err refusal, unused;

	*ret = (struct example_fit){};
	LIST_FOR_EACH (const struct example, e, examples) {
		struct candidate candidate = {.device = &e->device, .subject = subject};
		const int rc = try_example(config, pool, e->manager, &candidate, &refusal);
		int rank;

		if (rc == 0 && !e->is_unlikely) {
			ret->kind = candidate.kind;
			return 0;
		}
		ret->is_possible |= rc == 0;
		if (e->is_unlikely)
			continue;
		rank = rc > 0 ? 3
			      : (parameters_fit(config, candidate.kind, subject, &unused) ==
					0) +
					(parameters_fit(config, e->manager->kinds, subject,
						 &unused) == 0);
		if (rank > best) {
			best = rank;
			outcome = rc;
			*err = refusal;
		}
	}
	return outcome;
}

int parameters_check_any_device(const struct device_config *config, struct err *err)
{
	static char no_name[] = "", vfio[] = DRIVER_VFIO;
	static struct examples all; /* they are the same for the life of the process */
	char *drivers[] = {vfio};
	const struct pool allowing = {.name = no_name, .allowed_drivers = {drivers, 1}};
	json_auto_t *tree = rec_encode(&rec_device_config, config);
	const size_t bytes = json_dumpb(tree, NULL, 0, JSON_COMPACT);
	struct example_fit fit;

	if (bytes + STATE_BYTES > CLAIM_DATA_MAX)
		return err_set(err, ERR_INVALID,
			"parameters: take %zu bytes of the claim's status, which has %d for them and up to %d of the device's own state: use fewer addresses, routes, rules or neighbors, and put a long filter into the network or pool",
			bytes, CLAIM_DATA_MAX, STATE_BYTES);
	if (parameters_fit(config, KINDS_ANY, "the device", err) < 0)
		return -1;
	if (!all.v)
		examples_list(NULL, &all);
	return examples_fit(&all, &allowing, config, &fit, err) < 0 ? -1 : 0;
}
