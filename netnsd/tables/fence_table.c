/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What keeps a pod from being a router where sysctls cannot:
 *
 * - The sysctl forwarding of a link stops only IPv4, and only the packets that arrive on that link.
 * - The kernel accepts a packet for any address of the pod on any link. So a host of a claimed link's network could reach
 *   the address of eth0, past the cluster's NetworkPolicies.
 *
 * The destination is compared before connection tracking, so the pod's own NAT works as before.
 */
#include <linux/rtnetlink.h>
#include <netinet/in.h>

#include "common/netdev/links/pod_marks.h"
#include "common/netdev/netlink/nl.h"
#include "netnsd/tables/nft.h"
#include "netnsd/tables/tables.h"

#define ARRIVING  "prerouting"
#define FORWARDED "forward"
#define TO_ETH0   "to-eth0"

/* The cluster's network gives eth0 one address of each family, and the pod may add others. The kernel lists the oldest
 * address first in IPv4, and last in IPv6. Without Kubernetes, a claimed link can have the name. */
int eth0_read(struct nl *nl, struct eth0 *ret, struct err *err)
{
	cleanup_address_list struct address_list present = {};
	cleanup_link_info struct link_info link = {};

	if (nl_link_get(nl, POD_OWN_LINK, &link, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 0 : -1;
	if (link.numbers[LINK_GROUP] == LINK_GROUP_CLAIMED)
		return 0;
	if (nl_address_list_all(nl, link.ifindex, &present, err) < 0)
		return -1;
	ret->exists = true;
	LIST_FOR_EACH (const struct link_address, a, &present) {
		const bool is_v6 = ip_prefix_is_v6(&a->local);

		if (a->scope < RT_SCOPE_LINK && (is_v6 || !ret->addresses[is_v6].bits))
			ret->addresses[is_v6] = a->local;
	}
	return 0;
}

static void stop_forwarding(struct nft *nft, const struct strlist *links, bool has_eth0)
{
	nft_add_hook(nft, FORWARDED, NF_INET_FORWARD, BEFORE_CONNTRACK, NULL);
	for (size_t i = 0; i < links->n; i++) {
		nft_rule(nft, FORWARDED);
		nft_match_family(nft, true);
		nft_match_link(nft, NFT_META_IIFNAME, NFT_CMP_EQ, links->v[i]);
		nft_verdict(nft, NF_DROP, NULL);
		if (!has_eth0)
			continue;
		nft_rule(nft, FORWARDED);
		nft_match_link(nft, NFT_META_IIFNAME, NFT_CMP_EQ, POD_OWN_LINK);
		nft_match_link(nft, NFT_META_OIFNAME, NFT_CMP_EQ, links->v[i]);
		nft_verdict(nft, NF_DROP, NULL);
	}
}

/* A packet for another address passes one rule for each family, however many links there are. */
static void close_eth0(struct nft *nft, const struct strlist *links, const struct eth0 *eth0)
{
	if (links->n == 0 || !(eth0->addresses[0].bits || eth0->addresses[1].bits))
		return;
	nft_add_hook(nft, ARRIVING, NF_INET_PRE_ROUTING, BEFORE_CONNTRACK, NULL);
	nft_add_chain(nft, TO_ETH0);
	ARRAY_FOR_EACH (const struct ip_prefix, address, eth0->addresses, 2) {
		if (!address->bits)
			continue;
		nft_rule(nft, ARRIVING);
		nft_match_family(nft, ip_prefix_is_v6(address));
		nft_load_address(nft, ip_prefix_is_v6(address), NFT_DESTINATION);
		nft_compare(nft, NFT_CMP_EQ, address->bytes, address->bits / 8);
		nft_verdict(nft, NFT_GOTO, TO_ETH0);
	}
	for (size_t i = 0; i < links->n; i++) {
		nft_rule(nft, TO_ETH0);
		nft_match_link(nft, NFT_META_IIFNAME, NFT_CMP_EQ, links->v[i]);
		nft_verdict(nft, NF_DROP, NULL);
	}
}

int fence_table_set(struct nft *nft, const struct pod_table *t, struct err *err)
{
	cleanup_nl struct nl nl = {};
	struct eth0 eth0 = {};

	if (!strlist_has(&t->fence->not_forwarding, POD_OWN_LINK) &&
		(nl_init(&nl, -1, err) < 0 || eth0_read(&nl, &eth0, err) < 0))
		return -1;
	nft_begin(nft, false);
	stop_forwarding(nft, &t->fence->not_forwarding, eth0.exists);
	close_eth0(nft, &t->fence->not_for_eth0, &eth0);
	return nft_commit(nft, "CONFIG_NF_TABLES_INET", err);
}
