/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What statd and operatord both know of a CiliumNetworkDriverNodeConfig in the API server. */

#include <jansson.h>
#include <stdbool.h>

#define OPERATOR_FIELD_MANAGER                                                                 \
	"netclaim-operatord" /* as which it writes, in metadata.managedFields */

/* A member of the status: the addresses that claims have from pools, as texts of spans. statd writes it
 * only if it knows all claims. */
#define STATUS_IN_USE       "addressesInUse"
/* The reason of the condition Applied if a pool has no part of its ranges, and nothing else is missing. */
#define REASON_NO_ADDRESSES "AddressesExhausted"
/* A condition that is False while a claim waits for an address from ranges that the operator divides. Its
 * member then lists their subnets. That is no member of the status itself, because a release that does not
 * know it replaces all conditions, but would write the status without end to remove another member. */
#define CONDITION_ADDRESSES "PodsHaveAddresses"
#define CONDITION_SUBNETS   "subnets"

bool is_written_by_operator(const json_t *object);
