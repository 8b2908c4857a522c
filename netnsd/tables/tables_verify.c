/* SPDX-License-Identifier: Apache-2.0 */
/* Checks that a pod still has netclaim's nftables tables. */
#include "netnsd/tables/tables.h"

#include "common/netdev/netlink/nl.h"
#include "netnsd/kernel/kernel_query.h"
#include "netnsd/tables/nft.h"

[[nodiscard]] static int expect_table(
	struct nft *ret, uint16_t family, const char *link, struct err *err)
{
	const int rc = nft_open(ret, family, link, err);

	/* some chains of the pod's table for answers are empty while no claimed link has an address */
	if (rc > 0 && query_table_is_flushed(family, ret->table, !link))
		return err_set(err, ERR_NOT_FOUND, "the pod has flushed the nftables table %s",
			ret->table);
	return rc == 0 ? err_set(err, ERR_NOT_FOUND,
				 "the pod has removed the nftables table %s", ret->table)
		       : MIN(rc, 0);
}

[[nodiscard]] static int refuse_earlier_form(const struct nft *nft, struct err *err)
{
	return err_set(err, ERR_CONFLICT, "the pod's nftables table %s has an earlier form",
		nft->table);
}

static bool has_link(const char *if_name)
{
	cleanup_link_info struct link_info link = {};
	cleanup_nl struct nl nl = {};
	struct err ignored;

	return nl_init(&nl, -1, &ignored) == 0 &&
	       nl_link_get(&nl, if_name, &link, &ignored) == 0;
}

int tables_verify(const void *request, void *result UNUSED, struct err *err)
{
	const struct netns_verify *r = request;
	struct nft filter, guard, answers, fence;

	if ((r->filter && expect_table(&filter, NFPROTO_INET, r->filter, err) < 0) ||
		(r->guard && expect_table(&guard, NFPROTO_NETDEV, r->guard, err) < 0) ||
		(r->fence.v && expect_table(&fence, NFPROTO_INET, FENCE_TABLE, err) < 0) ||
		(r->answers.v && expect_table(&answers, NFPROTO_INET, NULL, err) < 0))
		return -1;
	/* the tables cannot be set again for a link that the pod has renamed, so they stay as they are */
	if (r->guard && !has_link(r->guard))
		return 0;
	if (r->guard && nft_has_chain(&guard, GUARD_ARP_CHAIN) &&
		!nft_has_chain(&guard, GUARD_TABLE_CHAIN))
		return refuse_earlier_form(&guard, err);
	if (r->answers.v && !nft_has_chain(&answers, ANSWER_TABLE_CHAIN))
		return refuse_earlier_form(&answers, err);
	return 0;
}
