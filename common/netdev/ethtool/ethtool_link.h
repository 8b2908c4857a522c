/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* How a port negotiates with the other end of its wire: `ethtool -s DEV autoneg, speed, duplex, advertise`. */

#include "common/netdev/netlink/nl.h"

#define ETHTOOL_LINK_SIZE 512 /* bytes of the text, with the NUL */

/* Returns a text for ethtool_link_restore(), which the caller frees; NULL if the driver does not show these settings, or
 * not all of them while the link is down. */
char *ethtool_link_read(struct nl *nl, const char *name);
/* Sets what differs. */
[[nodiscard]] int ethtool_link_restore(struct nl *nl, const char *name, const char *text, struct err *err);
