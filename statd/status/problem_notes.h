/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The problems of allocations, for `statctl status`. */

#include "statd/node/node.h"

/* A sentence with the problems of a row, which the caller frees; NULL if it has none. */
char *problem_note(const struct alloc_row *row);
/* Adds these sentences, except for the rows that failing_pods.h describes. */
void problem_notes(const struct statd *s, struct strlist *to);
/* Adds a sentence for each router or gateway that has never answered a running pod, and so is no problem of that pod. */
void silent_router_notes(const struct statd *s, struct strlist *to);
