/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "common/base/privileges.h"

/* The sandbox profile of netnsd and its children. */
extern const struct privileges netnsd_privileges;
/* With --dhcp. */
extern const struct privileges netnsd_dhcp_privileges;

/* Returns one of the two. The first loses CAP_NET_RAW if this process was started without that capability. */
struct privileges netnsd_choose_privileges(bool dhcp);
