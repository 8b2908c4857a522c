/* SPDX-License-Identifier: Apache-2.0 */
#include "netnsd/inspect/ask_kernel.h"

#include <poll.h>

#include "common/netdev/links/nl_neighbor.h"

#define READ_PAUSE_MS 20

/* An ARP request for the link's own address is an announcement. */
[[nodiscard]] static int announce(
	const struct kernel_asking *k, const struct ip_prefix *own, struct err *err)
{
	k->found->n_sent.v++;
	return nl_neighbor_solicit(k->nl, k->ifindex, own, err) < 0
		       ? -1
		       : nl_neighbor_forget_unresolved(k->nl, k->ifindex, own, err);
}

[[nodiscard]] static int send_packet(
	const struct kernel_asking *k, const struct probe_packet *packet, struct err *err)
{
	const struct ip_prefix address = ip_prefix_from(packet->address);
	struct neighbor_entry entry;

	if (packet->kind.v == PROBE_ANNOUNCEMENT && !ip_prefix_is_v6(&address) &&
		address_list_find(k->addresses, &address))
		return announce(k, &address, err);
	if (nl_neighbor_get(k->nl, k->ifindex, &address, &entry, err) < 0)
		return -1;
	if (packet->kind.v == PROBE_QUESTION && !*entry.mac) {
		k->found->n_sent.v++;
		return nl_neighbor_solicit(k->nl, k->ifindex, &address, err);
	}
	if (k->is_on_node && k->request->trusts_entries.v && *entry.mac) {
		strmap_set(&k->found->answers, packet->address, entry.mac);
		return entry.is_static ? 0 : nl_neighbor_use(k->nl, k->ifindex, &address, err);
	}
	if (packet->kind.v == PROBE_QUESTION &&
		neighbor_entry_is_confirmed(&entry, NEIGHBOR_FRESH_MS))
		strmap_set(&k->found->answers, packet->address, entry.mac);
	else
		strlist_add(&k->found->unasked, packet->address);
	return 0;
}

[[nodiscard]] static int read_answers(const struct kernel_asking *k, struct err *err)
{
	LIST_FOR_EACH (const struct probe_packet, packet, &k->request->packets) {
		const struct ip_prefix address = ip_prefix_from(packet->address);
		struct neighbor_entry entry;

		if (packet->kind.v != PROBE_QUESTION ||
			strlist_has(&k->found->unasked, packet->address))
			continue;
		if (nl_neighbor_get(k->nl, k->ifindex, &address, &entry, err) < 0)
			return -1;
		if (*entry.mac)
			strmap_set(&k->found->answers, packet->address, entry.mac);
	}
	return 0;
}

int ask_kernel(const struct kernel_asking *k, struct err *err)
{
	uint64_t sent_ms;

	LIST_FOR_EACH (const struct probe_packet, packet, &k->request->packets)
		if (send_packet(k, packet, err) < 0)
			return -1;
	sent_ms = now_ms();
	while (probe_awaits_answer(k->request, k->found) &&
		now_ms() - sent_ms < (uint64_t)k->request->listen_ms.v) {
		(void)poll(NULL, 0, READ_PAUSE_MS);
		if (read_answers(k, err) < 0)
			return -1;
	}
	k->found->listened_ms = (struct rec_int){(int64_t)(now_ms() - sent_ms), true};
	return 0;
}
