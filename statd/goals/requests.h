/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The calls of the kubelet and of the runtime. Each sets a goal, whose end answers the call. */

#include "statd/node/node.h"

/* A caller that has waited so long learns from an Event what for. */
#define REPORT_WAIT_MS 2000

/* NodePrepareResources of one claim. is_last_of_command: netclaim-run asks for no further claim. */
void prepare_start(struct statd *s, struct rpc_call *call, const struct claim_ref *ref,
	bool is_last_of_command);
/* NodeUnprepareResources of one claim. */
void unprepare_start(struct statd *s, struct rpc_call *call, const struct claim_ref *ref);
/* Attaches the pod's devices when a sandbox starts. Takes ownership of *netns_fd. */
void attach_start(
	struct statd *s, struct rpc_call *call, const struct pod_attach *pod, int *netns_fd);
/* Detaches them when the sandbox ends. */
void detach_start(struct statd *s, struct rpc_call *call, const struct pod_detach *pod);
