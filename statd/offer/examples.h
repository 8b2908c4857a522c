/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Keeps the result of an example pod for each network (statd/example/example_pod.h). An example is tried again when its
 * network or the network's first device has changed, and after a failure from time to time, because the kernel may get
 * a missing module. A node whose networks all work runs no timer for this.
 */

#include "statd/node/node.h"

/* Tries the networks that have changed, a moment later. */
void examples_update(struct statd *s);
void examples_close(struct statd *s);

/* Why no pod of the network can start although it has devices, or NULL. Borrowed until the next event. */
const char *examples_problem(const struct statd *s, const struct network *network);
/* Whether that is the failure of its example pod, and not a fault of its devices. */
bool example_has_failed(const struct statd *s, const struct network *network);
/* Whether all devices of one of the networks have a fault, which may pass within seconds, as after a port was brought up. */
bool examples_have_fault(const struct statd *s);
