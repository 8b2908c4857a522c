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

bool is_written_by_operator(const json_t *object);
