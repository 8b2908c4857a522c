/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What answer_table.c and answer_marks.c share. */

#include <net/if.h>
#include <netinet/in.h> /* before the headers of the kernel */

#include "netnsd/tables/nft.h"

#define FLOW_TIMEOUT_S 180 /* after the last packet that has needed the entry */
#define ACCEPTED_TIMEOUT_S                                                                     \
	(5 * 24 * 3600) /* as long as connection tracking keeps an idle connection */

/* Chains. The first two are base chains. */
#define ARRIVING "input"
#define LEAVING  "output"
#define STEER    "steer"

struct answer_family {
	bool is_v6;
	/* Their keys are whole flows. An empty name: the pod has no address of this family that needs the set. */
	struct nft_set sent, inbound, accepted;
};

struct pod_address {
	struct ip_prefix ip;
	const struct answer_family *family;
	char link[IFNAMSIZ]; /* the claimed link that has it; "": none */
	struct nft_spans direct;
	struct nft_set called;
};

struct answer_rules {
	struct nft *nft;
	struct answer_family families[2];
	struct {
		struct pod_address *v;
		size_t n;
	} addresses;
};

static inline struct nft_set family_set_add(
	struct nft *nft, const struct answer_family *f, const char *name)
{
	cleanup_free char *whole = xasprintf("%s-ipv%c", name, f->is_v6 ? '6' : '4');

	return nft_add_flow_set(nft, whole, f->is_v6, FLOW_WHOLE, FLOW_TIMEOUT_S);
}

/* Begins a rule for packets that have, or do not have, the address at this end. protocol 0: any. */
static inline void address_rule(struct nft *nft, const char *chain, unsigned protocol,
	enum nft_end end, enum nft_cmp_ops op, const struct pod_address *a)
{
	nft_rule(nft, chain);
	nft_match_family(nft, a->family->is_v6);
	nft_load_address(nft, a->family->is_v6, end);
	nft_compare(nft, op, a->ip.bytes, a->ip.bits / 8);
	if (protocol)
		nft_match_protocol(nft, protocol);
}
