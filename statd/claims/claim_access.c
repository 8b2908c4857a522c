/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/claims/claim_access.h"

static void inherit(struct rec_bool *of_claim, struct rec_bool of_pool)
{
	if (!of_claim->set && of_pool.v)
		*of_claim = of_pool;
}

/* A function that has the driver already needs no permission. */
[[nodiscard]] static int settle_driver(const struct pool *pool, struct device_config *c,
	const struct device *device, struct err *err)
{
	cleanup_free char *present = packed_text(device->attributes, "driver", "string");

	if (pool && pool->driver && !config_driver(c)) {
		str_replace(&c->driver, pool->driver);
	}
	/* later steps know a device with addresses and no interface by this parameter */
	if (!config_driver(c) && config_has_addresses(c) && present &&
		!device->kernel_if_name) {
		if (!str_equal(present, DRIVER_VFIO))
			return err_field(err,
				"parameters.interface: device %s has the driver %s and no interface, so it gets addresses only with \"driver: " DRIVER_VFIO
				"\"",
				device->name, present);
		str_replace(&c->driver, present);
	}
	if (!config_driver(c) || str_equal(c->driver, present) ||
		(pool && pool_allows_driver(pool, c->driver)))
		return 0;
	if (pool && pool->is_network)
		return err_field(err,
			"parameters.driver: network %s does not allow %s: write it into the network's parameters, or take it out of the claim's",
			pool->name, c->driver);
	return err_field(err,
		"parameters.driver: pool %s does not allow %s: add it to the pool's allowedDrivers, or take it out of the parameters",
		pool ? pool->name : "(none)", c->driver);
}

/* The resource of Multus is in the row. */
static void learn_from_pool(const struct pool *pool, struct device_config *c)
{
	inherit(&c->add_vhost_mount, pool->add_vhost_mount);
	(void)pool_learn_filter(pool, c);
	if (pool->resource_name && pool->attach.v != POOL_ATTACH_MULTUS)
		config_learnt(c)->resource_name = xstrdup(pool->resource_name);
	if (pool->memlock_limit)
		config_learnt(c)->memlock = (struct rec_int){pool_memlock(pool), true};
	if (pool->vfio_interface.v == VFIO_CDEV)
		config_learnt(c)->vfio_cdev = (struct rec_bool){true, true};
	if (pool->allow_no_iommu.v)
		config_learnt(c)->no_iommu = pool->allow_no_iommu;
}

int plan_settle_access(const struct pool *pool, struct plan_item *item,
	const struct device *device, struct err *err)
{
	if (pool)
		learn_from_pool(pool, &item->config);
	if (!(item->manager->kinds & KINDS_PCI))
		return 0;
	if (pool)
		inherit(&item->config.rdma, pool->rdma);
	return settle_driver(pool, &item->config, device, err);
}

struct device_access *row_access(const struct alloc_row *row)
{
	static const struct device_config no_config;
	static const struct device_needs no_needs;
	const struct device_config *c = row->config ? row->config : &no_config;
	const struct device_needs *needs =
		row->prepared->needs ? row->prepared->needs : &no_needs;
	const struct learnt *learnt = learnt_of(c);
	const char *resource = row->multus ? row->multus->resource_name : learnt->resource_name;
	const bool is_of_function = needs->vfio.v || needs->rdma || resource;
	char *addr = is_of_function ? packed_text(row->prepared->attributes,
					      "resource.kubernetes.io/pciBusID", "string")
				    : NULL;
	struct device_access *access;

	/* a child has the RDMA device of its parent's function, but is not that function */
	if (!addr && needs->rdma) {
		addr = packed_text(row->prepared->attributes, "rdmaPCIAddr", "string");
		resource = NULL;
	}
	if (!addr && !c->add_vhost_mount.v && !learnt->memlock.set)
		return NULL;
	access = NEW(struct device_access, .pci_addr = addr,
		.vhost = {c->add_vhost_mount.v, c->add_vhost_mount.v},
		.memlock = learnt->memlock);
	if (!addr)
		return access;
	access->vfio.set = needs->vfio.v;
	access->vfio.v = needs->vfio.v && learnt->vfio_cdev.v ? VFIO_CDEV : VFIO_GROUP;
	access->no_iommu = learnt->no_iommu;
	access->rdma = xstrdup_opt(needs->rdma);
	access->umad = c->umad;
	if (device_has_files(row->prepared) &&
		(problem_find(row, PROBLEM_LOST) || row->state.v == STATE_HELD))
		access->is_lost = (struct rec_bool){true, true};
	access->resource_name = xstrdup_opt(resource);
	return access;
}
