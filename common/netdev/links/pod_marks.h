/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Numbers in a pod on which the managers' routing rules and netnsd's nftables agree. */

/* IFLA_GROUP of a claimed link in a pod, if it is a bond or has addresses or routes. It is "ncbo" in ASCII. */
#define LINK_GROUP_CLAIMED 0x6e63626f

/* The default of net.ipv4.ip_local_port_range. The routing rules guess that a packet from one of these ports belongs
 * to a connection that the pod has opened, and that any other packet is an answer. */
#define FIRST_CLIENT_PORT 32768
#define LAST_CLIENT_PORT  60999

/* The marks of a packet for which that guess is wrong. A routing rule cannot say "any mark but this one". So
 * MARK_ANSWER is a single bit, and the rule asks for that bit to be 0. */
#define MARK_OWN    0x2e636f77
#define MARK_ANSWER 0x40000000
