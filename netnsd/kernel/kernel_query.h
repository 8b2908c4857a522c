/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Reads nftables and sockets from the kernel, for a child in a pod's namespace. Each answer has a limit. */

#include "common/wire/api_diagnosis.h"
#include "netnsd/kernel/ruleset.h"

/* fd is a socket of NETLINK_NETFILTER. *ret is zeroed. A kernel without nftables has an empty ruleset. */
[[nodiscard]] int query_ruleset(int fd, struct ruleset *ret, struct err *err);
/* Its context points to such a socket. */
set_lookup_fn query_set;
/* Adds the names of a table's sets. false: they cannot be read. */
bool query_set_names(uint16_t family, const char *table, struct strlist *to);
/* Whether a table is dormant, has no chain, or has a chain without rules. With only_hooks, only base chains need rules. false if
 * that cannot be read. */
bool query_table_is_flushed(uint16_t family, const char *table, bool only_hooks);
/* The number of keys. An older kernel does not report it. Then all keys are read, which can take seconds on a busy node. */
size_t query_set_size(const struct ruleset_set *set);

/* Finds the socket that would get a connection to this address, which arrives by this link. If the kernel does not tell,
 * to->listener stays unset. */
void query_listener(const struct connection *c, const struct ip_prefix *address, int ifindex,
	struct netns_findings *to);
