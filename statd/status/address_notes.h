/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The notes of `statctl status` on addresses that are skipped, or that two interfaces have. */

#include "statd/node/node.h"

void address_notes(const struct statd *s, struct strlist *to);
