/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Asks the hosts of a network whether one of them has an address. Nothing here waits: statd repeats
 * the call, and each round reads the answers to the earlier ones.
 */

#include "common/manager/node/node_net.h"
#include "common/netdev/links/nl_far_child.h"
#include "common/wire/api_manager.h"

/* Asks by the node's link that is in each address's subnet, or else by uplink, which may be NULL.
 * seen is NULL, or has an element for IPv4 and one for IPv6. *ret is zeroed. */
[[nodiscard]] int link_ask_on_host(struct nl *host, int host_netns_fd,
	const struct node_net *net, struct far_addresses *seen, const char *uplink,
	const struct device_ask *ask, struct device_ask_result *ret, struct err *err);
/* The kernel does not pass a parent's ARP requests to its macvlans and ipvlans. So this looks for the address on those
 * that other programs have put into namespaces, and adds the one that has it to the answers. seen is as in struct
 * far_child_search. */
void link_ask_children(struct nl *host, int host_netns_fd, int parent, const char *address,
	struct far_addresses *seen, struct strmap *answers);
/* Asks by the link ask->if_name, which is up, has no address and is alone in the namespace of nl. */
[[nodiscard]] int link_ask_alone(struct nl *nl, struct nl *host, int host_netns_fd,
	const struct device_ask *ask, struct device_ask_result *ret, struct err *err);
