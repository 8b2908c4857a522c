/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The kernel's events when devices are added, removed or bound to another driver: kobject_uevent(),
 * which sends them to NETLINK_KOBJECT_UEVENT. */

#include <stddef.h>

#include "common/base/err.h"
#include "dmgr-sriov/pci/pci.h"

struct uevent {
	const char *action, *subsystem, *devpath; /* borrowed; "" if missing */
	const char *error; /* of a PCI function: ERROR_EVENT, as pci_uevent_ers() sends it */
};

/* Opens a non-blocking socket. */
[[nodiscard]] int uevent_open(struct err *err);
/* Parses one message: "add@/devices/...", a NUL, then KEY=value, each with a NUL. Returns false if
 * it is not an event of the kernel. text must end with an additional NUL, which len does not count. */
bool uevent_parse(const char *text, size_t len, struct uevent *ret);
/* The PCI function whose link the event is about, for ".../0000:01:00.0/net/ens1f0" and
 * ".../0000:01:00.0/virtio3/net/ens1f0". Returns false if the event is about something else. */
bool uevent_function(const struct uevent *e, char addr[static PCI_ADDR_SIZE]);
/* Whether a PCI function was added, removed or bound to another driver. */
bool uevent_is_of_pci(const struct uevent *e);
/* The PCI function that the event is about, if it is about one. */
bool uevent_pci_addr(const struct uevent *e, char addr[static PCI_ADDR_SIZE]);
/* Calls each for all events that have arrived. Returns false if the kernel has dropped some. */
bool uevent_drain(int fd, void (*each)(void *ctx, const struct uevent *e), void *ctx);
