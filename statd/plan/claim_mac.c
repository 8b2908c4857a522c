/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An adapter accepts one address for several VFs, or for a VF and a macvlan on its PF, and then
 * delivers the frames to only one of them. So this file compares each pair that has a VF.
 * dmgr-macvlan compares the interfaces that it creates on one parent (dmgr-macvlan/siblings.c), and
 * a pod with a whole adapter has the port to itself.
 */
#include "statd/plan/claim_mac.h"

#include <strings.h>

/* A pod's device, as its adapter sees it. */
struct station {
	const struct device *device;
	const struct device_config *config;
	const struct pool *pool; /* NULL: none */
};

/* The name of the PF's device; NULL if it is unknown. A parent may be a VF itself. */
static const char *port_of(const struct tables *tables, const struct device *device)
{
	const struct device_row *parent =
		device->parent ? device_row_get(tables, device->parent) : NULL;

	if (device->part_of)
		return device->part_of;
	return parent && parent->device->part_of ? parent->device->part_of : device->parent;
}

static bool has_service_tag(const struct device_config *config)
{
	return config->vlan.v && config->vf && config->vf->vlan_proto.v == VLAN_8021AD;
}

/* A VF whose claim has no `vlan` stays in the VLAN that an administrator may have given it. Only
 * the VFs of one pool or vfPool are interchangeable, and so known to be in the same one. */
static bool is_same_vlan(const struct station *a, const struct station *b)
{
	if (a->device->part_of && b->device->part_of && !a->config->vlan.set &&
		!b->config->vlan.set)
		return a->pool == b->pool || pools_have_same_devices(a->pool, b->pool);
	return a->config->vlan.v == b->config->vlan.v &&
	       has_service_tag(a->config) == has_service_tag(b->config);
}

static bool is_same_segment(
	const struct tables *tables, const struct station *a, const struct station *b)
{
	const char *port = port_of(tables, a->device);

	return (a->device->part_of || b->device->part_of) && port &&
	       str_equal(port, port_of(tables, b->device)) && is_same_vlan(a, b);
}

static bool row_has_mac(const struct alloc_row *row, const char *mac)
{
	const char *own =
		config_mac(row->config) ? config_mac(row->config) : row->prepared->mac;

	return own && strcasecmp(own, mac) == 0;
}

int plan_check_mac(const struct plan *plan, const struct plan_rules *rules,
	const struct tables *tables, const struct plan_item *item, const struct device *device,
	struct err *err)
{
	static const struct device_config no_config;
	const struct station own = {
		device, &item->config, pool_find(rules->pools, item->logical_pool)};
	const char *mac = config_mac(&item->config);

	if (!mac)
		return 0;
	FOR_EACH_ALLOC_ROW (row, tables) {
		struct station other = {
			row->prepared, row->config ? row->config : &no_config, NULL};

		if (str_equal(row->claim_uid, plan->claim->metadata->uid) ||
			str_equal(row->pod_uid, plan->pod_uid) || !row_has_mac(row, mac))
			continue;
		other.pool = pool_find(rules->pools, row->logical_pool);
		if (!is_same_segment(tables, &own, &other))
			continue;
		return err_set(err, row_is_unfinished(row) ? ERR_BUSY : ERR_CONFLICT,
			"another pod has the MAC address %s; a Deployment with a fixed MAC address needs the strategy Recreate (device %s of claim %s)",
			mac, row->device_name, row->claim_uid);
	}
	return 0;
}
