/* SPDX-License-Identifier: Apache-2.0 */
/* Answers of the kernel about receive queues and their leases: the input is one datagram, as for fuzz_netlink. */
#include "dmgr-rxqueue/queues.h"
#include "tests/fuzz/fuzz.h"
#include "tests/netlink_peer.h"

static struct queues q;

static void set_up(void)
{
	struct err err = ERR_INIT;

	assert(nl_init_generic(&q.nl, -1, &err) == 0);
	netlink_peer_adopt(&q.nl);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct datagram answer[] = {{data, size}, {}};
	struct queue_lease lease = {.ifindex = 3};
	struct queue_list list = {};
	struct err err = ERR_INIT;

	if (!q.nl.sock)
		set_up();
	netlink_peer.next = answer;
	(void)queues_find_family(&q, &err);
	q.family = 22;
	netlink_peer.next = answer;
	if (queues_list(&q, 2, &list, &err) == 0 && list.n > 0)
		assert(list.leases[list.n - 1].ifindex >= INT32_MIN);
	queue_list_fini(&list);
	netlink_peer.next = answer;
	if (queues_lease(&q, &q.nl, 0, 2, 1, &lease, &err) == 0)
		assert(lease.ifindex == 3);
	return 0;
}
