/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Asks through the kernel's neighbor table, for a link without packet sockets. The kernel cannot ask for an address whose entry
 * has a MAC address unless that entry is given up, so this does less than ask.h:
 *
 *	a question, without such an entry   the kernel asks all hosts, once
 *	a question, with one                it is answered if the kernel has lately confirmed the entry, and else unasked
 *	a probe from a pod                  unasked
 *	an announcement                     only of IPv4
 *
 * On the node, an address with such an entry must not be given to a pod. So a request can have the entry count as an answer.
 * The kernel then verifies the entry as if a packet had been sent to that host, and drops it if the host has gone.
 */

#include "common/netdev/netlink/nl.h"
#include "common/wire/api_diagnosis.h"

struct kernel_asking {
	struct nl *nl;
	int ifindex;
	const struct address_list *addresses;
	const struct netns_ask *request;
	bool is_on_node;
	struct netns_answers *found;
};

[[nodiscard]] int ask_kernel(const struct kernel_asking *k, struct err *err);
