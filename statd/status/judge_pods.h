/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What a change of the configuration has done to the running pods: see common/kube/objects/cut_off.h. */

#include "statd/node/node.h"

/* Whether a running pod is still being updated, or inspected for a change. */
bool pods_await_judgement(struct statd *s);
/* Adds a lack for each network or pool with pods that a change has cut off from their router. */
void judge_cut_off_pods(const struct statd *s, struct lacks *to);
