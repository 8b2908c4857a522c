/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Whether a new pod of each network would reach the routers that have answered earlier pods. Only a node of the operator finds that out.
 *
 * The "way" of a network is its parent and VLAN. Some switches drop the probes of a trial (router_trial.h), so their silence counts only
 * after a trial has succeeded once. The known routers remember the way of that success. Silence then means:
 *
 *	by another way	a change would cut the next pods off; they wait until the operator has undone or accepted it
 *	by the same way	the node has lost the router, and the operator has it withdraw the network if other nodes have not
 *
 * The same way is tried only after a pod has lost its router, and then until the router answers. Without a trial the pods decide.
 */

#include "statd/node/node.h"

/* Starts the trials that are due, and withdraws or offers the networks. Call it after any change that the node's status shows. */
void reach_review(struct statd *s);
void reach_close(struct statd *s);

bool reach_awaits_trial(const struct statd *s);
/* How a change of the network has cut its next pods off, or NULL. The caller frees the text. */
char *reach_describe_mistake(const struct statd *s, const char *network);
/* Whether a new pod would miss its router, for either cause. */
bool reach_is_lost(const struct statd *s, const char *network);
