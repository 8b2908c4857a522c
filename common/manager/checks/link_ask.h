/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Asks the hosts of a network whether one of them has an address. Nothing here waits: statd repeats
 * the call, and each round reads the answers to the earlier ones.
 */

#include "common/manager/node/node_net.h"
#include "common/wire/api_manager.h"

/* Asks by the node's link that is in each address's subnet, or else by uplink, which may be NULL.
 * *ret is zeroed. */
int link_ask_on_host(struct nl *host, const struct node_net *net, const char *uplink,
	const struct device_ask *ask, struct device_ask_result *ret, struct err *err);
/* Asks by the link ask->if_name, which is up, has no address and is alone in its namespace. */
int link_ask_alone(struct nl *nl, const struct device_ask *ask, struct device_ask_result *ret,
	struct err *err);
