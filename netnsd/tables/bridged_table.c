/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Frames that a bridge in the pod forwards pass no hook of the family inet, and a link that is renamed
 * loses the rules that name it. KubeVirt does both to a link. So a link with a filter carries no frames
 * while it is a port of such a bridge. The rules match its index, which the pod cannot change.
 *
 * A check of the MAC address alone is possible in a bridge, so with that a guest has its network.
 */
#include <net/if.h> /* before the kernel's header, which then leaves out its own flags */
#include <netinet/in.h>

#include <linux/netfilter_bridge.h>

#include "common/netdev/netlink/nl.h"
#include "netnsd/tables/nft.h"
#include "netnsd/tables/tables.h"

static const struct {
	const char *chain;
	unsigned hook;
	enum nft_meta_keys link;
} directions[] = {
	{"prerouting", NF_BR_PRE_ROUTING, NFT_META_IIF},
	{"postrouting", NF_BR_POST_ROUTING, NFT_META_OIF},
};

int bridged_table_set(struct nft *nft, const struct pod_table *t, struct err *err)
{
	const char *guest_mac = t->bridged->guest_mac;
	const uint32_t index = (uint32_t)t->bridged->ifindex.v;
	uint8_t mac[LINK_MAC_SIZE / 3] = {};

	nft_begin(nft, false);
	nft_add_counter(nft, DROP_BRIDGED);
	for (size_t i = 0; i < ARRAY_SIZE(directions); i++) {
		if (guest_mac && directions[i].link == NFT_META_IIF)
			continue;
		nft_add_hook(nft, directions[i].chain, directions[i].hook,
			NF_BR_PRI_FILTER_BRIDGED, NULL);
		nft_rule(nft, directions[i].chain);
		nft_load_meta(nft, directions[i].link);
		nft_compare(nft, NFT_CMP_EQ, &index, sizeof(index));
		if (guest_mac) {
			(void)nl_parse_mac(guest_mac, mac);
			nft_load_payload(nft, NFT_PAYLOAD_LL_HEADER, ETH_ALEN, ETH_ALEN);
			nft_compare(nft, NFT_CMP_NEQ, mac, ETH_ALEN);
		}
		nft_drop(nft, DROP_BRIDGED);
	}
	return nft_commit(nft, "CONFIG_NF_TABLES_BRIDGE", err);
}
