/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What devlink(8) shows of a link's port and adapter. */

#include "common/netdev/netlink/nl.h"

/* How the switch in an adapter is configured: by the physical function, or through a representor of each function. */
enum eswitch_mode { ESWITCH_UNKNOWN, ESWITCH_LEGACY, ESWITCH_SWITCHDEV };
extern const char *const eswitch_mode_names[]; /* NULL for ESWITCH_UNKNOWN */

struct devlink_view {
	const char *flavour; /* of the port: "physical", "virtual"; NULL: unknown */
	enum eswitch_mode eswitch;
};

/* generic is a socket of generic netlink in the link's namespace. Many drivers have no devlink; all is unknown then. */
struct devlink_view devlink_read(struct nl *generic, const struct link_info *link);
