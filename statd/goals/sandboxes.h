/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What the container runtime says of its sandboxes, compared with the allocations. */

#include "statd/state_machine/goal.h"

/* Notes that the sandbox has ended, and stops the attaches to it. */
void sandbox_end(struct statd *s, const char *sandbox_id);

/* The runtime has a sandbox of this pod. */
void pod_is_present(struct statd *s, const char *pod_uid);
/* Returns how many devices the pod should have in this sandbox, and how many it has. */
void pod_check(const struct statd *s, const struct pod_ref *pod, struct pod_check_result *ret);
/* Takes the runtime's list: has the devices of all other sandboxes detached, and returns the
 * sandboxes that lack devices. */
void pods_sync(struct statd *s, const struct pod_sync *pods, struct pod_sync_result *ret);
