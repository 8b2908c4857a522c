/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Frames that a bridge in the pod forwards pass no hook of the family inet, and a link that is renamed
 * loses the rules that name it. KubeVirt does both to a link. So a link with a filter carries no frames
 * while it is a port of such a bridge. The rules match its index, which the pod cannot change.
 */
#include <linux/netfilter_bridge.h>

#include "netnsd/nft.h"
#include "netnsd/tables.h"

static const struct {
	const char *chain;
	unsigned hook;
	enum nft_meta_keys link;
} directions[] = {
	{"prerouting", NF_BR_PRE_ROUTING, NFT_META_IIF},
	{"postrouting", NF_BR_POST_ROUTING, NFT_META_OIF},
};

int bridged_table_set(const char *link, struct rec_int ifindex, struct err *err)
{
	const uint32_t index = (uint32_t)ifindex.v;
	struct nft nft;

	if (!ifindex.set)
		return 0;
	if (nft_begin(&nft, NFPROTO_BRIDGE, link, err) < 0)
		return -1;
	if (index) {
		nft_add_table(&nft);
		nft_add_counter(&nft, DROP_BRIDGED);
	}
	for (size_t i = 0; index && i < ARRAY_SIZE(directions); i++) {
		nft_add_hook(&nft, directions[i].chain, directions[i].hook,
			NF_BR_PRI_FILTER_BRIDGED, NULL);
		nft_rule(&nft, directions[i].chain);
		nft_load_meta(&nft, directions[i].link);
		nft_compare(&nft, NFT_CMP_EQ, &index, sizeof(index));
		nft_drop(&nft, DROP_BRIDGED);
	}
	return nft_commit(&nft, "CONFIG_NF_TABLES_BRIDGE", err);
}
