/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* A kernel's answers in the place of what a netlink socket would bring: the datagrams of a struct netlink_peer, one
 * after the other. A message in them whose sequence number is 0 answers the last request. */

#include <assert.h>
#include <linux/netlink.h>
#include <netlink/errno.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <netlink/socket.h>

#include "common/netdev/netlink/nl.h"

struct datagram {
	const void *bytes;
	size_t len; /* 0: none is left */
};

static struct {
	const struct datagram *next;
	uint32_t seq;
	char request[4096]; /* the last one */
	size_t request_len;
} netlink_peer;

static int netlink_take_request(struct nl_sock *sock UNUSED, struct nl_msg *msg)
{
	const struct nlmsghdr *h = nlmsg_hdr(msg);

	assert(h->nlmsg_len <= sizeof(netlink_peer.request));
	memcpy(netlink_peer.request, h, h->nlmsg_len);
	netlink_peer.request_len = h->nlmsg_len;
	netlink_peer.seq = h->nlmsg_seq;
	return (int)h->nlmsg_len;
}

static int netlink_give_answer(struct nl_sock *sock UNUSED, struct sockaddr_nl *from, unsigned char **ret,
	struct ucred **creds UNUSED)
{
	const struct datagram *d = netlink_peer.next;
	int left = (int)d->len;

	if (left == 0)
		return -NLE_AGAIN;
	netlink_peer.next++;
	*from = (struct sockaddr_nl){.nl_family = AF_NETLINK};
	*ret = (unsigned char *)xmemdup0(d->bytes, d->len);
	for (struct nlmsghdr *h = (void *)*ret; nlmsg_ok(h, left); h = nlmsg_next(h, &left))
		if (h->nlmsg_seq == 0)
			h->nlmsg_seq = netlink_peer.seq;
	return (int)d->len;
}

static void netlink_peer_adopt(struct nl *nl)
{
	struct nl_cb *cb = nl_socket_get_cb(nl->sock);

	nl_cb_overwrite_send(cb, netlink_take_request);
	nl_cb_overwrite_recv(cb, netlink_give_answer);
	nl_cb_put(cb);
}
