/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Notices that the node has changed under a running pod. A view is what a link depends on: a hash of
 * the node's addresses, and its parent's MTU. statd stores the view with which the link was last set
 * up. If the present one differs, device.verify says so, and statd repeats the attach, which updates
 * the link. So a change is not missed while either process is down.
 */

#include "common/manager/manager_internal.h"

/* Returns the view of a device that is in a pod. From then on a change of the node's
 * addresses makes statd verify the device. The node is not read again, so the view is that with which the
 * link was set up. */
struct link_view link_view_read(struct manager *m, const struct manager_device *d);
/* Adds the names of what differs between the allocation's view and that of link_view_read(). */
void link_view_compare(struct manager *m, const struct manager_device *d, struct strlist *to);
/* For the readable wake_fd of struct node_net. Adds suspects. */
void link_view_wake(struct manager *m);
