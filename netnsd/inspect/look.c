/* SPDX-License-Identifier: Apache-2.0 */
#include "netnsd/inspect/look.h"

#include <errno.h>
#include <linux/capability.h>
#include <linux/rtnetlink.h>
#include <sched.h>

#include "common/netdev/links/nl_neighbor.h"
#include "netnsd/inspect/address_probe.h"
#include "netnsd/tables/tables.h"

struct looking {
	const struct netns_look *request;
	struct nl nl;
	struct link_info link;
	struct address_list addresses;
	struct prober prober;
	struct look_findings *found;
};

static struct rec_bool known(bool value)
{
	return (struct rec_bool){value, true};
}

/* --- what needs more than CAP_NET_ADMIN, and so comes before anything is read -------------- */

/* Without CAP_NET_RAW the sockets stay closed, and no other host is asked. */
static int open_sockets(const struct look_order *order, struct looking *l, struct err *err)
{
	const struct netns_look *r = order->request;
	struct err no_sockets;

	if (r->asks_rivals.v && prober_open(&l->prober, &r->addresses, &no_sockets) == 0 &&
		(r->shares_mac.v || r->spares_siblings.v)) {
		if (setns(order->own_netns, CLONE_NEWNET) == 0)
			prober_open_on_parent(&l->prober);
		if (setns(order->pod_netns, CLONE_NEWNET) < 0)
			return err_errno(err, errno, "entering the namespace");
	}
	return inside_keep_capabilities(1u << CAP_NET_ADMIN, err);
}

/* --- reading ------------------------------------------------------------------------------ */

static const struct link_address *find_address(const struct looking *l, const char *text)
{
	const struct ip_prefix wanted = ip_prefix_from(text);

	LIST_FOR_EACH (const struct link_address, a, &l->addresses)
		if (ip_address_equal(&a->local, &wanted))
			return a;
	return NULL;
}

static int read_link(struct looking *l, struct err *err)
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
	for (size_t i = 0; i < r->addresses.n; i++)
		if (!find_address(l, r->addresses.v[i]))
			to->lacks_address = known(true);
	return 0;
}

/* --- asking ------------------------------------------------------------------------------- */

static bool has_source_for(const struct looking *l, const struct ip_prefix *destination)
{
	LIST_FOR_EACH (const struct link_address, a, &l->addresses)
		if (a->local.bits == destination->bits && a->scope < RT_SCOPE_LINK)
			return true;
	return false;
}

/* The kernel forgets the router of an idle pod after a minute. The MAC address of its last answer then saves a broadcast. */
static int ask_next_hops(struct looking *l, struct err *err)
{
	LIST_FOR_EACH (const struct next_hop, hop, &l->request->next_hops) {
		const struct ip_prefix address = ip_prefix_from(hop->address);
		struct neighbor_entry entry;

		if (!has_source_for(l, &address))
			continue;
		if (nl_neighbor_get(&l->nl, l->link.ifindex, &address, &entry, err) < 0)
			return -1;
		if (entry.is_static)
			continue;
		LIST_ADD(&l->found->next_hops,
			(struct next_hop){.address = xstrdup(hop->address)});
		if (entry.is_reachable && entry.confirmed_ms < (uint64_t)l->request->fresh_ms.v)
			continue;
		if (nl_neighbor_ask(&l->nl, l->link.ifindex, &address,
			    !entry.exists && hop->mac ? hop->mac : entry.mac, err) < 0)
			return -1;
		l->found->n_probes.v++;
	}
	return 0;
}

/* The pod may have handed a missing address to a guest, which would answer for it. */
static void ask_for_rivals(struct looking *l)
{
	cleanup_strlist struct strlist present = {0};
	struct err not_sent;

	for (size_t i = 0; i < l->request->addresses.n; i++)
		if (find_address(l, l->request->addresses.v[i]))
			strlist_add(&present, l->request->addresses.v[i]);
	l->prober.sends_by_parent =
		l->request->spares_siblings.v && str_equal(l->link.kind, "macvlan");
	if (l->request->asks_rivals.v &&
		prober_bind(&l->prober, &l->link, &present, &not_sent) == 0 &&
		prober_send(&l->prober, &not_sent) == 0)
		l->found->n_probes.v += (int64_t)present.n;
}

static int read_answers(struct looking *l, struct err *err)
{
	if (l->found->n_probes.v > 0)
		prober_listen(&l->prober, now_ms() + PROBE_LISTEN_MS);
	prober_take_answers(&l->prober, &l->nl, &l->found->rivals);
	LIST_FOR_EACH (struct next_hop, hop, &l->found->next_hops) {
		const struct ip_prefix address = ip_prefix_from(hop->address);
		struct neighbor_entry entry;

		if (nl_neighbor_get(&l->nl, l->link.ifindex, &address, &entry, err) < 0)
			return -1;
		/* an entry of an answered probe may be stale again if the pod has set a very short lifetime */
		hop->answers = known(entry.is_reachable ||
				     (*entry.mac && entry.confirmed_ms <= PROBE_LISTEN_MS));
		hop->mac = hop->answers.v ? xstrdup(entry.mac) : NULL;
	}
	return 0;
}

int look(const void *ctx, void *result, struct err *err)
{
	const struct look_order *order = ctx;
	const struct netns_look *r = order->request;
	struct looking l = {.request = r, .prober = PROBER_INIT, .found = result};
	struct err of_tables;

	l.found->n_probes.set = true;
	if (open_sockets(order, &l, err) < 0)
		return -1;
	if (read_link(&l, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 0 : -1;
	if (r->tables && tables_verify(r->tables, NULL, &of_tables) < 0 &&
		of_tables.kind == ERR_NOT_FOUND)
		l.found->lacks_table = known(true);
	if (!l.link.up || !l.found->has_carrier.v || l.link.flags & IFF_NOARP)
		return 0;
	if (ask_next_hops(&l, err) < 0 || inside_keep_capabilities(0, err) < 0)
		return -1;
	ask_for_rivals(&l);
	return read_answers(&l, err);
}
