/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Compares netclaim's tables in a pod with those that it would set now. The elements of sets are not compared. */

#include "common/wire/api_diagnosis.h"
#include "netnsd/kernel/ruleset.h"

/* Adds a difference if the pod lacks the table, or has made it dormant. Returns whether the table is in force. */
bool ruleset_expect_table(
	const struct ruleset *present, const struct object_name *table, struct differences *to);
/* Compares each table of `wanted`. */
void ruleset_compare(
	const struct ruleset *present, const struct ruleset *wanted, struct differences *to);
