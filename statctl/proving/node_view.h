/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "statctl/connection/statctl.h"
#include "statctl/proving/observations.h"

/* Has statd inspect the running pods whose names begin with this prefix, and pings their routers from this process's network
 * namespace, which must be the node's. A pod that cannot be inspected is left out. *ret must be zeroed; the caller must fini it. */
void node_view_make(struct statctl *s, const char *pod_prefix, struct node_view *ret);
