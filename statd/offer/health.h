/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The health of devices, as the kubelet shows it for a pod. */

#include "statd/node/node.h"

/* Reports the health of all devices to draplugind, for the kubelet, unless it has had the same report. ctx is the
 * struct statd. */
void health_tell(void *ctx);
/* The same for a draplugind that has just connected, and has had none. */
void health_tell_anew(struct statd *s);
/* Allocations have changed: reports soon if one was lost or repaired. */
void health_changed(struct statd *s, const struct table_commit *commit);
