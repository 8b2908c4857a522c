/* SPDX-License-Identifier: Apache-2.0 */
/* Whether parameters fit a device, or any device at all. */
#include <string.h>

#include "common/record/check.h"
#include "statd/claims/claim_access.h"
#include "statd/claims/claim_bond.h"
#include "statd/claims/claim_internal.h"

/* What a manager saves of a virtual function, with the other fields of the status, is less. */
#define STATE_BYTES 1024

static int check_sysctls(
	const struct strmap *sysctls, const char *family, const char *if_name, struct err *err)
{
	for (size_t i = 0; i < sysctls->n; i++)
		if (check_sysctl_short(sysctls->v[i].key, if_name, err) < 0)
			return err_wrap(err, "parameters.%s", family);
	return 0;
}

/* The first parameter that needs a link of the device's own; NULL: none. */
static const char *link_parameter(const struct device_config *c)
{
	return c->bond          ? "bond"
	       : c->interface   ? "interface"
	       : c->routes.n    ? "routes"
	       : c->rules.n     ? "rules"
	       : c->neighbors.n ? "neighbors"
	       : c->ethtool     ? "ethtool"
				: NULL;
}

/* A virtual function gets its MAC address at its port, and needs no link for that. */
static const char *link_parameter_of(
	const struct device_config *config, const struct device *device)
{
	const struct interface_options only_mac = {.mac = config_interface(config)->mac};
	struct device_config rest = *config;

	if (device->part_of && only_mac.mac &&
		rec_equal(&rec_interface_options, config->interface, &only_mac))
		rest.interface = NULL;
	return link_parameter(&rest);
}

static int check_link(
	const struct plan_item *item, const struct device *device, struct err *err)
{
	const char *parameter = link_parameter_of(&item->config, device);

	if (parameter && !item->manager->moves_link)
		return err_set(err, ERR_INVALID,
			"parameters.%s: devices of manager %s have no interface of their own: "
			"take it out of the parameters",
			parameter, item->manager->name);
	if (parameter && (config_driver(&item->config) ||
				 (device->attributes && !device->kernel_if_name)))
		return err_set(err, ERR_INVALID,
			"parameters.%s: device %s has no interface, because a driver for "
			"user-space programs has it: take it out of the parameters",
			parameter, device->name);
	return 0;
}

static int check_type(
	const struct plan_item *item, const struct device *device, struct err *err)
{
	const struct interface_options *i = config_interface(&item->config);

	if (!item->manager->makes_children && (i->type.v != INTERFACE_PASSTHROUGH || i->ipvlan))
		return err_set(err, ERR_INVALID,
			"parameters.interface.%s: device %s goes into the pod itself: for a "
			"child of it, request a device of manager macvlan",
			i->type.set ? "type" : "ipvlan", device->name);
	if (item->manager->makes_children && i->type.set && i->type.v == INTERFACE_PASSTHROUGH)
		return err_set(err, ERR_INVALID,
			"parameters.interface.type: device %s is a child of an interface, "
			"which stays on the host",
			device->name);
	if (item->manager->makes_children && i->addressing.v == ADDRESSING_INHERIT)
		return err_set(err, ERR_INVALID,
			"parameters.interface.addressing: device %s is created in the pod, and "
			"has no addresses to inherit",
			device->name);
	return 0;
}

int plan_check_parameters(
	const struct plan_item *item, const struct device *device, struct err *err)
{
	const struct device_config *c = &item->config;
	const char *name = plan_if_name(c, device);

	if (c->vlan.set && !item->manager->has_vlan && !item->manager->makes_children)
		return err_set(err, ERR_INVALID,
			"parameters.vlan: devices of manager %s have no VLAN: take it out of "
			"the parameters",
			item->manager->name);
	if (c->vf && !item->manager->has_vlan)
		return err_set(err, ERR_INVALID,
			"parameters.vf: devices of manager %s are no virtual functions: take "
			"it out of the parameters",
			item->manager->name);
	if (c->queue && !item->manager->has_lease)
		return err_set(err, ERR_INVALID,
			"parameters.rxQueue: devices of manager %s are no receive queues: take "
			"it out of the parameters",
			item->manager->name);
	if (device->parts.set && (c->vlan.set || c->vf))
		return err_set(err, ERR_INVALID,
			"parameters.%s: device %s is a physical function: take it out of the "
			"parameters",
			c->vlan.set ? "vlan" : "vf", device->name);
	if (bond_check_device(item, device, err) < 0 || check_link(item, device, err) < 0 ||
		check_type(item, device, err) < 0 ||
		check_sysctls(&c->sysctl_ipv4, "interfaceSysctlIPv4", name, err) < 0 ||
		check_sysctls(&c->sysctl_ipv6, "interfaceSysctlIPv6", name, err) < 0 ||
		check_sysctls(&c->neigh_ipv4, "neighborSysctlIPv4", name, err) < 0)
		return -1;
	return check_sysctls(&c->neigh_ipv6, "neighborSysctlIPv6", name, err);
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

/* --- without a node ----------------------------------------------------------------------- */

/* As a device of this manager in a pool that allows everything. */
static int try_manager(
	const struct device_config *config, const struct manager_type *manager, struct err *err)
{
	static char name[] = "NAME", vfio[] = DRIVER_VFIO;
	char *drivers[] = {vfio};
	struct pool_filter all = {0};
	struct pool pool = {.name = name,
		.filter = &all,
		.allowed_drivers = {drivers, 1},
		.rdma = config->umad};
	const struct pool_list pools = {.pools = {&pool, 1}};
	const struct plan_rules rules = {.pools = &pools};
	const struct device device = {.name = name,
		.kernel_if_name = name,
		.part_of = manager->has_vlan ? name : NULL};
	struct plan_item item = {.manager = manager};
	int r;

	rec_copy(&rec_device_config, &item.config, config);
	r = plan_settle_access(&rules, &item, &device, err) < 0
		    ? -1
		    : plan_check_parameters(&item, &device, err);
	rec_fini(&rec_device_config, &item.config);
	return r;
}

/* Whether the parameters have one that is only for devices of this manager. */
static bool are_meant_for(const struct device_config *c, const struct manager_type *manager)
{
	if (c->queue)
		return manager->has_lease;
	if (c->vf || c->bond || config_driver(c) || c->rdma.v || c->umad.v)
		return manager->has_vlan;
	return manager->makes_children;
}

int parameters_check_any_device(const struct device_config *config, struct err *err)
{
	json_t *tree = rec_encode(&rec_device_config, config);
	const size_t bytes = json_dumpb(tree, NULL, 0, JSON_COMPACT);
	struct err refusal;

	json_decref(tree);
	if (bytes + STATE_BYTES > CLAIM_DATA_MAX)
		return err_set(err, ERR_INVALID,
			"parameters: take %zu bytes of the claim's status, which has %d for "
			"them and up to %d of the device's own state: use fewer addresses, "
			"routes, rules or neighbors",
			bytes, CLAIM_DATA_MAX, STATE_BYTES);
	for (size_t i = 0; manager_types[i]; i++) {
		if (try_manager(config, manager_types[i], &refusal) == 0)
			return 0;
		if (i == 0 || are_meant_for(config, manager_types[i]))
			*err = refusal;
	}
	return -1;
}
