/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The versions of a link's driver and of its adapter's firmware, as `ethtool -i` shows them. */

#include "common/netdev/netlink/nl.h"

#define ETHTOOL_TEXT_MAX 32 /* with the NUL */

struct ethtool_driver {
	char name[ETHTOOL_TEXT_MAX];    /* "": unknown */
	char version[ETHTOOL_TEXT_MAX]; /* "": unknown; of a driver without one the kernel's */
	char firmware[ETHTOOL_TEXT_MAX];
	bool is_detached; /* from its device: netif_device_detach(), as after an error of the PCI bus. Also if there is no link */
};

void ethtool_driver_read(struct nl *nl, const char *name, struct ethtool_driver *ret);
