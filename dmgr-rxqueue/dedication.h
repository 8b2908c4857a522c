/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Makes the adapters as the configuration wants them: reserved queues out of RSS, header split on. Undoes that afterwards. */

#include "dmgr-rxqueue/rxqueue.h"

/* Returns MANAGER_RECORD_FIRST, or 1 if it must be called again without a report of the kernel, or 0. What is refused becomes
 * a note of the inventory. */
int dedication_converge(struct rxqueue *r, struct device_list *inventory);
