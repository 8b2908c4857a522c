/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The port and adapter behind a link on the host, which all devices that use the port share: of a physical function
 * its virtual functions, of an interface its receive queues. */

#include "common/netdev/adapter/devlink.h"
#include "common/netdev/ethtool/ethtool_driver.h"

struct uplink {
	bool is_known; /* false: the link was not on the host yet */
	bool has_carrier;
	char switch_id[LINK_SWITCH_SIZE], port_name[IFNAMSIZ]; /* as in struct link_info */
	struct devlink_view devlink;
	struct ethtool_driver driver;
};

/* nl and generic are sockets of rtnetlink and generic netlink on the host. */
void uplink_read(struct nl *nl, struct nl *generic, const struct link_info *link, struct uplink *ret);
