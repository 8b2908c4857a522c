/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Attributes that devices of several managers have: by them, pools, device classes and claims select devices, and claims
 * ask for devices that belong together. An attribute whose value is unknown is left out. A ResourceSlice has room
 * for 32 attributes and capacities of a device, of which statd uses up to four. Add the important ones first: those that do
 * not fit are only in the claim's metadata file (statd/slices/slice_limits.h).
 *
 * What a claim changes, and what changes while a link is in a pod, is no attribute: each change rewrites a
 * ResourceSlice.
 */

#include "common/base/util.h"
#include "common/netdev/sysfs/pci_function.h"
#include "common/netdev/adapter/uplink.h"
#include "common/record/packed.h"

/* Those of one device, packed as they are added; each name once. Zeroed, it has none. */
struct attributes {
	struct buf pairs;
	size_t n;
};
/* Returns them as an object, the caller's, and leaves none. */
struct packed *attributes_take(struct attributes *attributes);

void attribute_put_text(struct attributes *attributes, const char *name, const char *value);
void attribute_put_int(struct attributes *attributes, const char *name, int64_t value);
void attribute_put_bool(struct attributes *attributes, const char *name, bool value);

/* The PCI function that a device is or belongs to. NULL or "": unknown. */
struct function_names {
	const char *addr, *pf_addr, *driver, *vendor, *device_id;
};
void attributes_put_function(struct attributes *attributes, const struct function_names *names);

/* What a device has from its adapter and port. */
struct adapter_view {
	const struct pci_surroundings *around;
	int64_t link_speed; /* of the port, Mb/s; -1: unknown, or it is down */
	const char *driver_version;
	const struct uplink *uplink; /* NULL: unknown */
};
void attributes_put_adapter(struct attributes *attributes, const struct adapter_view *view);
