/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "statd/node/node.h"

/* Fills the allocations table from the node's records, and from the store for claims without a
 * record. Then statd starts to serve the managers. */
void restore_begin(struct statd *s);
