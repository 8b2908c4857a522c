/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Refuses a sandbox that has fewer interfaces than its annotation of Multus names. The admission policy gives such a
 * pod its claim, but a pod can get past the policy: it may be older, static, or bound by another scheduler.
 *
 * An entry is served if the pod has a device of netclaim for it. For each other entry, the sandbox must have an
 * interface of another program. These are counted, not looked up by name, because a pod may rename them.
 */

#include "statd/node/node.h"

/* Calls attach_start() if the sandbox passes, and else answers the call. Takes ownership of *netns_fd. */
void unserved_check(
	struct statd *s, struct rpc_call *call, const struct pod_attach *pod, int *netns_fd);
