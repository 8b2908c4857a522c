/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Reads nftables and sockets from the kernel, for a child in a pod's namespace. Each answer has a limit. */

#include "common/wire/api_diagnosis.h"
#include "netnsd/trace.h"

/* fd is a socket of NETLINK_NETFILTER. *ret is zeroed. A kernel without nftables has an empty ruleset. */
int query_ruleset(int fd, struct ruleset *ret, struct err *err);
/* Its context points to such a socket. */
set_lookup_fn query_set;

/* Finds the socket that would get a connection to this address, which arrives by this link. If the kernel does not tell,
 * to->listener stays unset. */
void query_listener(const struct connection *c, const struct ip_prefix *address, int ifindex,
	struct netns_findings *to);
