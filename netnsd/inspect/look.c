/* SPDX-License-Identifier: Apache-2.0 */
#include "netnsd/inspect/look.h"

#include "common/netdev/links/nl_neighbor.h"
#include "common/netdev/links/nl_route.h"
#include "common/netdev/links/pod_marks.h"
#include "netnsd/tables/tables.h"

struct looking {
	const struct netns_look *request;
	struct nl nl;
	struct link_info link;
	struct address_list addresses;
	struct look_findings *found;
};

static struct rec_bool known(bool value)
{
	return (struct rec_bool){value, true};
}

[[nodiscard]] static int read_link(struct looking *l, struct err *err)
{
	const struct netns_look *r = l->request;
	struct look_findings *to = l->found;

	if (nl_init(&l->nl, -1, err) < 0 ||
		(r->ifindex.set ? nl_link_get_by_index(&l->nl, (int)r->ifindex.v, &l->link, err)
				: nl_link_get(&l->nl, r->if_name, &l->link, err)) < 0 ||
		nl_address_list_all(&l->nl, l->link.ifindex, &l->addresses, err) < 0)
		return -1;
	to->is_up = known(l->link.up);
	to->has_carrier = known(l->link.flags & LINK_CARRIER);
	to->is_port = known(l->link.master != 0);
	for (int mode = 0; mode < LINK_XDP_MAX; mode++)
		if (l->link.xdp[mode])
			to->has_xdp = known(true);
	for (size_t i = 0; i < r->addresses.n; i++) {
		const struct ip_prefix wanted = ip_prefix_from(r->addresses.v[i]);

		if (!address_list_find(&l->addresses, &wanted))
			to->lacks_address = known(true);
	}
	return 0;
}

[[nodiscard]] static int read_next_hops(struct looking *l, struct err *err)
{
	const uint64_t since_ms = (uint64_t)l->request->since_ms.v;

	LIST_FOR_EACH (const struct next_hop, hop, &l->request->next_hops) {
		const struct ip_prefix address = ip_prefix_from(hop->address);
		struct neighbor_entry entry;
		bool answers;

		if (nl_neighbor_get(&l->nl, l->link.ifindex, &address, &entry, err) < 0)
			return -1;
		answers = neighbor_entry_is_confirmed(&entry, since_ms);
		if (answers || neighbor_entry_has_failed(&entry, since_ms))
			LIST_ADD(&l->found->next_hops,
				(struct next_hop){.address = xstrdup(hop->address),
					.answers = known(answers)});
	}
	return 0;
}

/* Cilium changes the MTU of eth0's routes in running pods, but only in the main table. */
static bool has_old_copy(struct looking *l)
{
	cleanup_route_list struct route_list copies = {};
	struct err ignored; /* the pod may have no such table */

	for (int v6 = 0; v6 <= 1; v6++)
		(void)nl_route_find(&l->nl,
			&(struct route_filter){v6 ? AF_INET6 : AF_INET, .table = CLUSTER_TABLE},
			&copies, &ignored);
	LIST_FOR_EACH (struct link_route, copy, &copies)
		if (nl_route_follow_original(&l->nl, copy))
			return true;
	return false;
}

int look(const void *ctx, void *result, struct err *err)
{
	const struct netns_look *r = ctx;
	struct looking l = {.request = r, .found = result};
	struct err of_tables;

	if (read_link(&l, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 0 : -1;
	if (r->tables && tables_verify(r->tables, NULL, &of_tables) < 0 &&
		of_tables.kind == ERR_NOT_FOUND)
		l.found->lacks_table = known(true);
	if (has_old_copy(&l))
		l.found->has_old_copy = known(true);
	l.found->can_ask =
		known(l.link.up && l.found->has_carrier.v && !(l.link.flags & IFF_NOARP));
	return l.found->can_ask.v ? read_next_hops(&l, err) : 0;
}
