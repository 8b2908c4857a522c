/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The problems of allocations, as notes of `statctl status`. */

#include "statd/node/node.h"

void problem_notes(const struct statd *s, struct strlist *to);
