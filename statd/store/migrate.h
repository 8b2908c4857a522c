/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Converts a claim's record of the versions 1 to 5 into the present one. No other file knows these versions.
 *
 *	1       has no State; it follows from the other fields
 *	1 to 5  have no Problems, but the texts Problem, NotClean and Note, and Routers.problem
 *	1 to 5  are of running pods whose links may forward, and take advertisements unasked
 *
 * The versions 3 to 5 only kept earlier releases from reading what they could not serve.
 */

#include "statd/store/record.h"

/* record was decoded from tree, which also has the fields that no longer exist. */
void record_migrate(const json_t *tree, struct claim_record *record);
