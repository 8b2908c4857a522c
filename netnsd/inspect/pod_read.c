/* SPDX-License-Identifier: Apache-2.0 */
#include "netnsd/inspect/pod_read.h"

#include "common/netdev/netlink/nl.h"
#include "netnsd/tables/tables.h"

/* The modules of tunnels create these links in every namespace. */
static bool is_of_another_program(const void *ctx UNUSED, const struct link_info *link)
{
	static const char *const fallbacks[] = {"tunl0", "sit0", "gre0", "gretap0", "erspan0",
		"ip_vti0", "ip6_vti0", "ip6tnl0", "ip6gre0"};

	return link->ifindex != LOOPBACK_INDEX &&
	       !str_has_prefix(link->alias, LINK_MARK_PREFIX) &&
	       !str_is_one_of(link->name, fallbacks, ARRAY_SIZE(fallbacks));
}

[[nodiscard]] static int count_links(struct netns_findings *to, struct err *err)
{
	cleanup_link_list struct link_list links = {};
	cleanup_nl struct nl nl = {};

	if (nl_init(&nl, -1, err) < 0 ||
		nl_link_find_all(&nl, is_of_another_program, NULL, &links, err) < 0)
		return -1;
	to->n_links = (struct rec_int){(int64_t)links.n, true};
	return 0;
}

[[nodiscard]] static int count_drops(
	const struct pod_tables *tables, struct netns_findings *to, struct err *err)
{
	to->drops = xcalloc(1, sizeof(*to->drops));
	LIST_FOR_EACH (const struct pod_table, t, tables) {
		struct nft nft;

		if (pod_table_open(&nft, t, err) < 0)
			return -1;
		for (int cause = 0; cause < DROP_MAX; cause++)
			if (nft.drops.v[cause].set)
				to->drops->v[cause] = (struct rec_int){
					(int64_t)(((uint64_t)to->drops->v[cause].v +
							  (uint64_t)nft.drops.v[cause].v) &
						  INT64_MAX),
					true};
	}
	return 0;
}

static void find_missing_tables(const struct pod_tables *tables, struct netns_findings *to)
{
	cleanup_ruleset struct ruleset chains = {};
	struct err why;

	if (query_chains(&chains, &why) < 0) {
		to->unread_ruleset = xstrdup(why.message);
		return;
	}
	for (size_t i = 0; i < tables->n; i++) {
		char name[NFT_NAME_SIZE];
		const struct object_name id = pod_table_id(&tables->v[i], name);

		if (query_own_table(&chains, &id, tables->v[i].link != NULL).is_flushed)
			LIST_ADD(&to->missing, (struct table_index){{(int64_t)i, true}});
	}
}

int pod_read(const void *ctx, void *result, struct err *err)
{
	const struct netns_read *r = ctx;

	if (r->counts_links.v)
		return count_links(result, err);
	if (r->counts_drops.v)
		return count_drops(&r->tables, result, err);
	find_missing_tables(&r->tables, result);
	return 0;
}
