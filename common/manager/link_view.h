/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Notices that the node has changed under a running pod. A view is what a link depends on: a hash of
 * the node's addresses, and its parent's MTU. statd stores the view with which the link was last set
 * up. If the present one differs, device.verify says so, and statd repeats the attach, which updates
 * the link. So a change is not missed while either process is down.
 */

#include "common/manager/manager_internal.h"

/* Call it after device.attach. Returns the node's addresses and the parent's MTU for which the link was
 * set up. If they differ from the present ones, now or later, the manager asks statd to call device.verify. */
struct link_view link_view_of_attach(struct manager *m, const struct manager_device *d);
/* Adds the names of what differs between the allocation's view and the present one. */
void link_view_compare(struct manager *m, const struct manager_device *d, struct strlist *to);
/* For the readable wake_fd of struct node_net. Adds suspects. */
void link_view_wake(struct manager *m);
