/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The notes of `statctl status` on addresses that are skipped or that two interfaces have, and on gateways that no pod can use. */

#include "statd/node/node.h"

void address_notes(const struct statd *s, struct strlist *to);
/* Adds a sentence for each address pool of which the operator has no part for this node. That is normal
 * for a network with few addresses, so a network is named only while a pod waits. */
void address_notes_missing_parts(const struct statd *s, struct lacks *to);
