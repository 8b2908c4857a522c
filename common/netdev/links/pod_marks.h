/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Numbers in a pod on which the managers' routing rules and netnsd's nftables agree. */

/* The name that container runtimes give the interface of the cluster's network. */
#define POD_OWN_LINK "eth0"

/* The routing table with copies of that interface's routes. Its number is far from those that people and other programs
 * choose. */
#define CLUSTER_TABLE 2110000000

/* IFLA_GROUP of a claimed link in a pod, if it is a bond or has addresses or routes. It is "ncbo" in ASCII. */
#define LINK_GROUP_CLAIMED 0x6e63626f

/* IFLA_GROUP of the pod's own interface while a routing rule must recognize it. It is "ncow" in ASCII. */
#define LINK_GROUP_ETH0 0x6e636f77

/* The mark of an answer while the kernel routes it again. It is one bit, so that a mask of the pod's rules hardly has it. */
#define MARK_ANSWER 0x40000000
