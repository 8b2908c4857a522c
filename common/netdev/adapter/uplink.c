/* SPDX-License-Identifier: Apache-2.0 */
#include "common/netdev/adapter/uplink.h"

#include <string.h>

void uplink_read(struct nl *nl, struct nl *generic, const struct link_info *link, struct uplink *ret)
{
	*ret = (struct uplink){.is_known = true, .has_carrier = link->flags & LINK_CARRIER};
	memcpy(ret->switch_id, link->switch_id, sizeof(ret->switch_id));
	memcpy(ret->port_name, link->port_name, sizeof(ret->port_name));
	ethtool_driver_read(nl, link->name, &ret->driver);
	if (generic->sock)
		ret->devlink = devlink_read(generic, link);
}
