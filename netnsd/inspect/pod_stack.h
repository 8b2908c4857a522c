/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Finds a network stack in user space, such as that of gVisor or VPP, by its packet socket. */

/* Whether a packet socket is bound to this link and to all protocols. fd is the namespace's /proc/net/packet, or -1. Also true
 * if that has more than 1 MiB, or cannot be read. */
bool pod_has_stack(int fd, int ifindex);
