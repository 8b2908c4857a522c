/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * DeviceInfo files: Multus copies them into the status of a pod's networks, where KubeVirt reads which PCI device a
 * network has. A device that has no PCI address has none.
 *
 * Source: Device Information Specification 1.1.0 of the Network Plumbing Working Group.
 */

#include "common/base/err.h"
#include "common/wire/api_front.h"

/* Adds the names of a device's files. Multus looks for one under the name by which it knows the resource: the pool's, or with
 * the contract cdi the claim's. claim_name may be NULL. Adds nothing if these are no names of a device. */
void devinfo_names(const char *resource_name, const char *claim_name, const char *device_id, struct strlist *to);

/* Writes the files of a device of Multus, 0444, if it has any; dir must exist. Other files of these names are replaced. */
[[nodiscard]] int devinfo_write(const char *dir, const char *claim_name, const struct prepared_device *device, struct err *err);
/* names are those by devinfo_names(). What does not exist is success. */
[[nodiscard]] int devinfo_remove(const char *dir, const struct strlist *names, struct err *err);
