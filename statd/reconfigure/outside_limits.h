/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Reports devices that were prepared under other limits than their pools have now. They stay as they
 * are. */

#include "statd/node/node.h"

/* Adds a sentence for each of the first, and one with the number of the others. */
void outside_limits_describe(const struct statd *s, struct strlist *to);
/* Logs each, and sends an Event to its pod. */
void outside_limits_report(struct statd *s);
