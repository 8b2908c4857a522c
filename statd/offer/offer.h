/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Decides whether the node offers its devices: only while pods can get them. */

#include "statd/node/node.h"

void offer_init(struct statd *s);
/* Call it when statd becomes ready or reaches the API server, and when a front's state changes. */
void offer_update(struct statd *s);
void offer_close(struct statd *s);
