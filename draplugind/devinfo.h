/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * DeviceInfo files: Multus copies them into the status of a pod's networks, where KubeVirt reads which PCI device a
 * network has. A device that has no PCI address has none.
 *
 * Source: Device Information Specification 1.1.0 of the Network Plumbing Working Group.
 */

#include "common/base/err.h"
#include "common/wire/api.h"

/* The name of a device's file, the caller's. NULL: it has none, or these are no names of a device. */
char *devinfo_name(const char *resource_name, const char *device_id);

/* Writes the device's file, 0444, if it has one; dir must exist. Any other file of that name is replaced.
 * representor: the name of that link, in switchdev mode; otherwise NULL. */
int devinfo_write(const char *dir, const struct multus_device *device, const char *representor, struct err *err);
/* names are those by devinfo_name(). What does not exist is success. */
int devinfo_remove(const char *dir, const struct strlist *names, struct err *err);
