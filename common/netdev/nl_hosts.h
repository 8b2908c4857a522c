/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The single hosts that a link of the node leads to, over rtnetlink. The lists have no limit, so
 * these functions are not for a pod's namespace. Addresses have no prefix length. */

#include "common/netdev/nl.h"

struct link_host {
	char address[ADDRESS_SIZE];
	char source[ADDRESS_SIZE]; /* of a route; "": none */
	char mac[VF_MAC_SIZE];     /* of a neighbor */
};

struct host_list {
	struct link_host *v;
	size_t n, allocated;
};
void host_list_fini(struct host_list *list);
#define cleanup_host_list __attribute__((cleanup(host_list_fini)))

/* In all three *ret is zeroed. */
/* Lists the link's routes of this RTPROT_* in the main table that lead to one address. */
int nl_hosts_routed(
	struct nl *nl, int ifindex, uint8_t proto, struct host_list *ret, struct err *err);
/* Lists the link's permanent neighbors. */
int nl_hosts_permanent(struct nl *nl, int ifindex, struct host_list *ret, struct err *err);
/* Lists the gateways of the routes of all tables that use the link. One may occur several times. */
int nl_hosts_gateways(struct nl *nl, int ifindex, struct host_list *ret, struct err *err);

/* Deletes a neighbor. It is no error if there is none. */
int nl_host_forget(struct nl *nl, int ifindex, const char *address, struct err *err);
/* Whether the node sends to this address by this link, to one host and without a gateway. */
bool nl_host_is_on_link(struct nl *nl, int ifindex, const char *address);
