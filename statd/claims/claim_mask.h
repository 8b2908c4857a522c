/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Reads claims and pods without the parts that statd does not use, most of which other programs
 * write: their entries in a claim's status and configuration, managedFields, annotations.
 */

#include <jansson.h>

#include "common/base/err.h"
#include "common/kube/documents/json_mask.h"

/* For ResourceClaims and Pods; the owner is a driver's name. Lists keep their length, so that
 * positions in status.devices remain valid. */
extern const struct json_mask claim_mask;
