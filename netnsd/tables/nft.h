/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Replaces one table of nftables in the namespace of this process, in one transaction. libnftnl builds
 * the messages. Only for a child of netnsd (inquiry.h): the functions may block, and the socket stays
 * open until the process ends, because closing it waits until the kernel has freed the old table.
 *
 *	nft_open() ─▶ nft_begin() ─▶ chains, sets and rules ─▶ nft_commit()
 *
 * A chain or set must be added before the rule that names it is ended.
 *
 * The transaction also adds a chain that is named after the digest of all others, with their sets and rules. So the kernel
 * itself says what is in force, and a table that has this digest is not written again.
 */

#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>

#include "common/record/ip_set.h"
#include "common/wire/api_netns.h"
#include "netnsd/kernel/kernel_query.h"

#define NFT_NAME_SIZE      56
/* The end of the text that is passed to nft_commit() for a table with counters. Newer kernels have both within nf_tables. */
#define NFT_NEEDS_COUNTERS "; before Linux 6.2 also the modules nft_objref and nft_counter"

struct nft {
	int fd;
	uint16_t family; /* NFPROTO_* */
	char table[NFT_NAME_SIZE];
	bool exists;
	bool is_for_link;   /* such a table has counters, and rules in each chain */
	bool must_write;    /* whichever digest the present table has */
	struct drops drops; /* the counters of the present table */
	uint64_t digest;
	struct buf batch;
	size_t last; /* offset of the last message in it */
	uint32_t n_messages, n_sets;
	struct strlist
		old_sets; /* of a table that is updated; those that are not added again are deleted */
	bool is_update;
	struct nftnl_rule *rule; /* that is being built */
};

/* The types of keys, by the numbers with which nft(8) prints them. */
enum nft_key {
	NFT_KEY_BYTES = 4,
	NFT_KEY_IPV4 = 7,
	NFT_KEY_IPV6,
	NFT_KEY_MAC,
	NFT_KEY_PORT = 13
};

enum nft_end { NFT_SOURCE, NFT_DESTINATION };

/* The key of a flow begins with the address and port at one end. The other end's port and address may follow. */
enum nft_flow { FLOW_ONE_PORT = 1, FLOW_BOTH_PORTS, FLOW_WHOLE };

struct nft_set {
	char name[NFT_NAME_SIZE];
};

/* Addresses or ports. The keys are the lowest bytes of the numbers. */
struct nft_spans {
	enum nft_key type;
	struct ip_set keys;
	struct nft_set set; /* nft_in_spans() adds it if it needs one; later rules share it */
};

/* Finds out whether the table exists, and reads its counters. */
[[nodiscard]] int nft_open(
	struct nft *ret, uint16_t family, const char *table, bool is_for_link, struct err *err);
/* For a table that exists. */
struct own_table nft_read_present(const struct nft *nft);
[[nodiscard]] int nft_remove(struct nft *nft, struct err *err);
/* Begins a transaction that replaces the table. With keeps_sets only the rules of the existing table are deleted: flow sets that
 * are added again keep their keys. That transaction fails if the pod has changed the table's chains or sets. */
void nft_begin(struct nft *nft, bool keeps_sets);
/* All of the transaction takes effect, or nothing. needs: the parts of the kernel that the table uses, for the message if one is
 * missing; that error is ERR_INVALID. */
[[nodiscard]] int nft_commit(struct nft *nft, const char *needs, struct err *err);
/* From now on this process changes nothing: nft_commit() passes the messages to review(), which takes them. */
typedef int nft_review_fn(void *ctx, struct buf *messages, struct err *err);
void nft_divert_commits(nft_review_fn *review, void *ctx);

/* It continues with the count of the old table. */
void nft_add_counter(struct nft *nft, enum drop_cause cause);
void nft_add_chain(struct nft *nft, const char *name);
/* A base chain, which accepts what its rules do not drop. links: of the family netdev; else NULL. */
void nft_add_hook(struct nft *nft, const char *name, unsigned hook, int priority,
	const struct strlist *links);
/* A base chain of the hook output. The kernel routes a packet again if the chain changes its source or mark. */
void nft_add_route_hook(struct nft *nft, const char *name, int priority);
/* keys has different keys of key_size bytes each. */
struct nft_set nft_add_set(
	struct nft *nft, enum nft_key type, size_t key_size, const struct buf *keys);

/* A set that rules fill. name NULL: it gets a number. */
#define NFT_MAX_FLOWS 65535
struct nft_set nft_add_flow_set(
	struct nft *nft, const char *name, bool is_v6, enum nft_flow key, unsigned timeout_s);

/* --- rules -------------------------------------------------------------------------------- */

void nft_rule(struct nft *nft, const char *chain);

/* Each of these loads a value, which the following comparisons use. */
void nft_load_meta(struct nft *nft, enum nft_meta_keys key);
void nft_load_payload(struct nft *nft, enum nft_payload_bases base, size_t offset, size_t size);
void nft_load_state(struct nft *nft); /* of connection tracking: NF_CT_STATE_BIT() */
void nft_load_flow(struct nft *nft, bool is_v6, enum nft_end end, enum nft_flow key);
void nft_load_address(struct nft *nft, bool is_v6, enum nft_end end);
void nft_mask(struct nft *nft, const void *mask, size_t size);

/* The rule goes on only for packets for which these hold. */
void nft_compare(struct nft *nft, enum nft_cmp_ops op, const void *value, size_t size);
/* The same for a number of one or two bytes in network order. */
void nft_compare_number(struct nft *nft, enum nft_cmp_ops op, unsigned value, size_t size);
void nft_in_set(struct nft *nft, const struct nft_set *set);
void nft_not_in_set(struct nft *nft, const struct nft_set *set);
/* spans must not be empty. The loaded value may be changed. */
void nft_in_spans(struct nft *nft, struct nft_spans *spans);
/* burst is in packets, or in bytes beyond those of one second. */
void nft_over_rate(struct nft *nft, enum nft_limit_type unit, uint64_t per_s, uint32_t burst);
void nft_match_family(struct nft *nft, bool is_v6);
void nft_match_protocol(struct nft *nft, unsigned protocol);
/* For a key of four bytes. */
void nft_match_meta(
	struct nft *nft, enum nft_meta_keys key, enum nft_cmp_ops op, uint32_t value);
/* key: NFT_META_IIFNAME or NFT_META_OIFNAME */
void nft_match_link(
	struct nft *nft, enum nft_meta_keys key, enum nft_cmp_ops op, const char *link);
/* The packet's socket is bound to no address. */
void nft_match_wildcard_socket(struct nft *nft);

/* Adds the loaded key to a flow set, or renews its timeout. If the set is full, the rule ends here. */
void nft_remember(struct nft *nft, const struct nft_set *set);
/* The same with another timeout than the set's. */
void nft_remember_for(struct nft *nft, const struct nft_set *set, unsigned timeout_s);
void nft_forget(struct nft *nft, const struct nft_set *set);
/* Changes the packet's source address, and its checksums. */
void nft_set_source(struct nft *nft, const struct ip_prefix *address);
void nft_set_meta(struct nft *nft, enum nft_meta_keys key, uint32_t value);

/* Each of these ends the rule. verdict: NF_ACCEPT, NFT_CONTINUE or NFT_RETURN, or NFT_JUMP or NFT_GOTO with a chain. */
void nft_verdict(struct nft *nft, int verdict, const char *chain);
void nft_drop(struct nft *nft, enum drop_cause cause);
