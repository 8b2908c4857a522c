/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/inventory/vf_device.h"

#include <inttypes.h>
#include <string.h>

#include "common/manager/inventory/attributes.h"
#include "common/record/mp.h"

/* --- attributes --------------------------------------------------------------------------- */

/* No adapter carries more than its physical function's, and some carry none of a function that
 * is set to more (ixgbe_set_vf_lpe(), drivers/net/ethernet/intel/ixgbe/ixgbe_sriov.c). */
static uint32_t usable_mtu(uint32_t max_mtu, const struct pci_vf *vf)
{
	if (!vf || vf->pf_mtu <= 0 || pci_is_physical(vf))
		return max_mtu;
	return (uint32_t)MIN((int64_t)max_mtu, vf->pf_mtu);
}

static void put_limit(struct attributes *attributes, const char *name, int64_t seen, const struct rec_int *was)
{
	if (seen > 0 || was->v > 0)
		attribute_put_int(attributes, name, seen > 0 ? seen : was->v);
}

struct packed *vf_attributes(const struct vf_state *s, const struct pci_vf *vf, uint32_t max_mtu)
{
	const uint32_t mtu = usable_mtu(max_mtu ? max_mtu : (uint32_t)s->max_mtu.v, vf);
	struct pci_surroundings around = vf ? vf->around : (struct pci_surroundings)PCI_SURROUNDINGS_INIT;
	struct attributes a = {};

	if (s->rdma)
		(void)snprintf(around.rdma, sizeof(around.rdma), "%s", s->rdma->name);
	attribute_put_text(&a, "kernelIfName", s->bound ? NULL : s->kernel_if_name);
	attribute_put_text(&a, "pfName", s->pf_name);
	attributes_put_function(&a, &(const struct function_names){.addr = s->addr,
					   .pf_addr = s->pf_addr,
					   .driver = s->bound ? s->bound : s->driver,
					   .vendor = s->vendor,
					   .device_id = s->device_id});
	if (!vf_state_is_physical(s))
		attribute_put_int(&a, "vfID", s->vf_id.v);
	if (vf)
		attributes_put_adapter(&a, &(const struct adapter_view){.around = &around,
						  .link_speed = vf->link_speed,
						  .driver_version = s->bound ? NULL : vf->driver_version,
						  .uplink = vf->uplink});
	put_limit(&a, "maxMTU", mtu, &(const struct rec_int){});
	put_limit(&a, "rxQueues", vf ? vf->rx_queues : 0, &s->rx_queues);
	put_limit(&a, "txQueues", vf ? vf->tx_queues : 0, &s->tx_queues);
	if (vf && vf->uplink)
		attribute_put_text(&a, "eswitchMode", eswitch_mode_names[vf->uplink->devlink.eswitch]);
	if (vf)
		attribute_put_text(&a, "representor", vf->representor);
	if (s->rdma && s->rdma->gid_index.set)
		attribute_put_int(&a, "rdmaGIDIndex", s->rdma->gid_index.v);
	return attributes_take(&a);
}

/* --- the device --------------------------------------------------------------------------- */

/* A prepared one keeps what cannot be read while its link is in a pod. */
static struct packed *encode_state(
	const struct vf_state *s, const struct pci_vf *vf, uint32_t max_mtu)
{
	struct vf_state kept = *s;

	if (s->link && max_mtu)
		kept.max_mtu = (struct rec_int){.v = max_mtu, .set = true};
	if (s->link && vf && vf->rx_queues && vf->tx_queues) {
		kept.rx_queues = (struct rec_int){.v = vf->rx_queues, .set = true};
		kept.tx_queues = (struct rec_int){.v = vf->tx_queues, .set = true};
	}
	return rec_packed(&rec_vf_state, &kept);
}

/* Of the port, which all its functions share: nothing less can be promised of a single one. NULL: it has no link. */
static struct packed *capacity_of(const struct pci_vf *vf)
{
	cleanup_free char *bits = NULL;

	if (!vf || vf->link_speed <= 0)
		return NULL;
	bits = vf->link_speed % 1000 ? xasprintf("%" PRId64 "M", vf->link_speed)
				     : xasprintf("%" PRId64 "G", vf->link_speed / 1000);
	return packed_take(json_pack("{s{ss}}", "bandwidth", "value", bits));
}

static struct device_needs *needs_of(const struct vf_state *s)
{
	if (!s->rdma)
		return s->vfio.v ? NEW(struct device_needs, .vfio = s->vfio) : NULL;
	return NEW(struct device_needs, .vfio = s->vfio, .rdma = xstrdup(s->rdma->name),
		.rdma_first = s->rdma->moves_first, .rdma_index = s->rdma->index);
}

/* The address of an IPoIB link has 20 bytes. */
static char *mac_of(const struct vf_state *s)
{
	return s->link && s->link->mac && strlen(s->link->mac) < VF_MAC_SIZE ? xstrdup(s->link->mac) : NULL;
}

void vf_make_device(
	const struct vf_state *s, const struct pci_vf *vf, uint32_t max_mtu, struct device *ret)
{
	const bool has_link = !s->bound && s->kernel_if_name && *s->kernel_if_name;
	char name[PCI_ADDR_SIZE];

	pci_device_name(s->addr, name);
	*ret = (struct device){
		.name = xstrdup(name),
		.if_name = has_link ? xstrdup(s->kernel_if_name) : NULL,
		.kernel_if_name = has_link ? xstrdup(s->kernel_if_name) : NULL,
		.mac = mac_of(s),
		.state = encode_state(s, vf, max_mtu),
		.attributes = vf_attributes(s, vf, max_mtu),
		.capacity = capacity_of(vf),
		.needs = needs_of(s),
	};
	if (s->is_nic.v)
		return;
	if (vf_state_is_physical(s)) {
		ret->parts = (struct rec_int){.v = vf ? vf->total_vfs : 0, .set = true};
	} else if (s->pf_addr && *s->pf_addr) {
		pci_device_name(s->pf_addr, name);
		ret->part_of = xstrdup(name);
	}
}
