/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The work of netns.ask and netns.node.ask: a link sends each of the request's packets once, and listens for the answers.
 *
 * Packet sockets leave the neighbor table alone. They need CAP_NET_RAW and an Ethernet link; ask_kernel.h does what is possible
 * without them. Each source address is read from the link, so a caller cannot have a link pose as another host.
 */

#include "common/wire/api_diagnosis.h"
#include "netnsd/kernel/inquiry.h"

/* packet_list_fd is as in pod_has_stack(). */
void ask_start(struct inquiries *all, struct rpc_call *call, int netns_fd,
	const struct netns_ask *request, int packet_list_fd);
