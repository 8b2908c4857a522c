/* SPDX-License-Identifier: Apache-2.0 */
#include "netnsd/tables/answer_takeover.h"

#include "common/netdev/netlink/netlink.h"
#include "netnsd/kernel/kernel_query.h"

/* The sets `tunnelled` of 0.6. The second one is that of IPv6 in a pod with both families. */
static const char *const tunnelled_sets[] = {"set4", "set8"};

static bool is_in_earlier_set(int fd, const char *name, const struct buf *key)
{
	const struct ruleset_set set = {
		.id = {NFPROTO_INET, "netclaim", name}, .key_size = (uint32_t)key->len};
	cleanup_buf struct buf none = BUF_INIT;

	return query_set(&fd, &set, (const uint8_t *)key->data, &none) == TRUTH_YES;
}

static void take_over(const struct answer_rules *r, int fd, const struct pod_address *a,
	const struct tcp_connection *c)
{
	const uint16_t ports[] = {htons(c->peer_port), 0, htons(c->port), 0};
	cleanup_buf struct buf key = BUF_INIT;

	buf_put(&key, c->peer.bytes, c->peer.bits / 8);
	buf_put(&key, ports, sizeof(ports));
	for (size_t i = 0; i < ARRAY_SIZE(tunnelled_sets); i++)
		if (is_in_earlier_set(fd, tunnelled_sets[i], &key))
			return;
	buf_put(&key, a->ip.bytes, a->ip.bits / 8);
	nft_add_flow(r->nft, &a->family->accepted, &key, ACCEPTED_TIMEOUT_S);
}

void answer_takeover_add(const struct answer_rules *r)
{
	struct err err;
	cleanup_close int fd = netlink_open(NETLINK_NETFILTER, &err);
	struct tcp_connections accepted = {0};

	query_accepted(&accepted);
	LIST_FOR_EACH (const struct tcp_connection, c, &accepted)
		LIST_FOR_EACH (const struct pod_address, a, &r->addresses)
			if (*a->link && ip_address_equal(&a->ip, &c->address) &&
				!ip_set_has(&a->direct.keys, ip_of(&c->peer)))
				take_over(r, fd, a, c);
	free(accepted.v);
}
