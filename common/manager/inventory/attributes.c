/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/inventory/attributes.h"

#include <string.h>

#include "common/record/mp.h"

struct packed *attributes_take(struct attributes *attributes)
{
	cleanup_buf struct buf object = BUF_INIT;

	mp_put_map(&object, attributes->n);
	buf_put(&object, attributes->pairs.data, attributes->pairs.len);
	buf_fini(&attributes->pairs);
	attributes->n = 0;
	return packed_of_bytes(object.data, object.len);
}

/* "name": {"type": ...}. Returns where its value goes. */
static struct buf *begin_attribute(struct attributes *attributes, const char *name, const char *type)
{
	attributes->n++;
	mp_put_text(&attributes->pairs, name);
	mp_put_map(&attributes->pairs, 1);
	mp_put_text(&attributes->pairs, type);
	return &attributes->pairs;
}

/* A text that is no UTF-8 has no place in an attribute. */
void attribute_put_text(struct attributes *attributes, const char *name, const char *value)
{
	if (value && *value && utf8_valid(value, strlen(value)))
		mp_put_text(begin_attribute(attributes, name, "string"), value);
}

void attribute_put_int(struct attributes *attributes, const char *name, int64_t value)
{
	mp_put_int(begin_attribute(attributes, name, "int"), value);
}

void attribute_put_bool(struct attributes *attributes, const char *name, bool value)
{
	mp_put_bool(begin_attribute(attributes, name, "bool"), value);
}

/* The ports of an adapter are functions of one PCI device: "0000:03:00.1" -> "0000:03:00". */
static void put_adapter(struct attributes *attributes, const char *pf_addr)
{
	char adapter[PCI_ADDR_SIZE] = "";

	if (pf_addr)
		(void)snprintf(adapter, sizeof(adapter), "%.*s", (int)strcspn(pf_addr, "."), pf_addr);
	attribute_put_text(attributes, "adapter", adapter);
}

void attributes_put_function(struct attributes *a, const struct function_names *names)
{
	attribute_put_text(a, "resource.kubernetes.io/pciBusID", names->addr);
	attribute_put_text(a, "pfPCIAddr", names->pf_addr);
	put_adapter(a, names->pf_addr);
	attribute_put_text(a, "vendor", names->vendor);
	attribute_put_text(a, "deviceID", names->device_id);
	attribute_put_text(a, "driver", names->driver);
}

static void put_uplink(struct attributes *a, const struct uplink *uplink)
{
	attribute_put_bool(a, "carrier", uplink->has_carrier);
	attribute_put_text(a, "switchID", uplink->switch_id);
	attribute_put_text(a, "portName", uplink->port_name);
	attribute_put_text(a, "portFlavour", uplink->devlink.flavour);
	attribute_put_text(a, "firmwareVersion", uplink->driver.firmware);
}

void attributes_put_adapter(struct attributes *a, const struct adapter_view *view)
{
	const struct pci_surroundings *around = view->around;

	attribute_put_text(a, "resource.kubernetes.io/pcieRoot", around->pcie_root);
	if (around->numa_node >= 0) {
		attribute_put_int(a, "numaNode", around->numa_node);
		attribute_put_int(a, "resource.kubernetes.io/numaNode", around->numa_node);
	}
	if (view->link_speed > 0)
		attribute_put_int(a, "linkSpeed", view->link_speed);
	attribute_put_bool(a, "rdma", *around->rdma);
	attribute_put_text(a, "rdmaDevice", around->rdma);
	attribute_put_text(a, "ptpClock", around->ptp_clock);
	attribute_put_text(a, "driverVersion", view->driver_version);
	if (view->uplink)
		put_uplink(a, view->uplink);
}
