/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Devices that are parts of another one, such as the virtual functions of a physical function. A claim gets the
 * whole or parts of it, never both. The scheduler knows that from the counters in the ResourceSlices; statd checks
 * it again when a claim is prepared.
 */

#include "statd/tables/schema.h"

bool devices_overlap(const struct device *a, const struct device *b);
/* An allocation of another device that overlaps with this one, or that overlap_find_parent() finds; NULL: none. */
const struct alloc_row *overlap_find(const struct tables *tables, const struct device *device);

/* The name of a child of the device, or of one of its parts, that is in the inventory or allocated; NULL: none. The children would
 * follow their parent into a pod, and the host does not show those that are in pods. */
const char *overlap_find_child(const struct tables *tables, const struct device *device);
/* An allocation of the device's parent, or of the device that the parent is a part of; NULL: none. Such an allocation is older
 * than the child. The receive queues of an interface are a child, too. */
const struct alloc_row *overlap_find_parent(const struct tables *tables, const struct device *child);
