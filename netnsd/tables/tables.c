/* SPDX-License-Identifier: Apache-2.0 */
#include "netnsd/tables/tables.h"

static const struct {
	uint8_t family;
	const char *name; /* that of its link follows */
	table_set_fn *set;
} kinds[POD_TABLE_MAX] = {
	[POD_TABLE_BRIDGED] = {NFPROTO_BRIDGE, LINK_TABLE, bridged_table_set},
	[POD_TABLE_FILTER] = {NFPROTO_INET, LINK_TABLE, filter_table_set},
	[POD_TABLE_GUARD] = {NFPROTO_NETDEV, LINK_TABLE, guard_table_set},
	[POD_TABLE_FRAMES] = {NFPROTO_NETDEV, FRAMES_TABLE, frames_table_set},
	[POD_TABLE_ANSWERS] = {NFPROTO_INET, ANSWER_TABLE, answer_table_set},
	[POD_TABLE_FENCE] = {NFPROTO_INET, FENCE_TABLE, fence_table_set},
};

struct object_name pod_table_id(const struct pod_table *t, char name[static NFT_NAME_SIZE])
{
	(void)snprintf(
		name, NFT_NAME_SIZE, "%s%s", kinds[t->kind.v].name, t->link ? t->link : "");
	return (struct object_name){kinds[t->kind.v].family, name, name};
}

int pod_table_open(struct nft *ret, const struct pod_table *t, struct err *err)
{
	char name[NFT_NAME_SIZE];
	const struct object_name id = pod_table_id(t, name);

	return nft_open(ret, id.family, id.table, t->link != NULL, err);
}

/* A kernel without nftables has no table to remove. */
int pod_table_set(const struct pod_table *t, struct err *err)
{
	struct nft nft;

	if (pod_table_open(&nft, t, err) < 0)
		return err->kind == ERR_INVALID && !pod_table_has_rules(t) ? t->is_kept.v : -1;
	if (t->is_kept.v)
		return !nft.exists || nft_read_present(&nft).is_flushed;
	nft.must_write = t->is_new.v;
	if (pod_table_has_rules(t))
		return kinds[t->kind.v].set(&nft, t, err);
	return nft.exists ? nft_remove(&nft, err) : 0;
}
