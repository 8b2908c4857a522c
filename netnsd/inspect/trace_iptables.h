/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The usual matches of iptables, which iptables-nft puts into the rules of nftables as they are. */

#include "netnsd/inspect/trace.h"

/* data: the attributes of an expression "match". is_tracked: connection tracking has seen the packet. */
enum truth iptables_match(
	const struct example_packet *packet, bool is_tracked, const struct nlattr *data);
