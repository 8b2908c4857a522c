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
/* As query_ruleset(), but only the tables and chains. */
[[nodiscard]] int query_chains(struct ruleset *ret, struct err *err);
#define DIGEST_CHAIN "digest-" /* and 16 hex digits: netnsd/tables/nft.h */
struct own_table {
	bool is_flushed; /* it is missing or dormant, has no chain, or has a chain without its rules */
	char digest[sizeof(DIGEST_CHAIN) + 16]; /* the name of that chain; "": it has none */
};
/* chains: of query_chains(). Without is_full, only base chains and that of the digest need rules. */
struct own_table query_own_table(
	const struct ruleset *chains, const struct object_name *id, bool is_full);
/* The number of keys. An older kernel does not report it. Then all keys are read, which can take seconds on a busy node. */
size_t query_set_size(const struct ruleset_set *set);

/* Finds the socket that would get a connection to this address, which arrives by this link. If the kernel does not tell,
 * to->listener stays unset. */
void query_listener(const struct connection *c, const struct ip_prefix *address, int ifindex,
	struct netns_findings *to);
