/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The ResourceClaims that a pod uses (core/v1 Pod, KEP-4381). */

#include <jansson.h>

#include "common/base/err.h"
#include "common/base/util.h"

/* Adds the names of the pod's claims to ret, each once, in the order of spec.resourceClaims. An
 * entry names a claim, or a template whose claim is in status.resourceClaimStatuses; a claim
 * that does not exist yet, or is not needed, is omitted. The claim for extended resources
 * (status.extendedResourceClaimStatus) is last. The names are checked, so they are safe in a
 * URL path.
 *
 * Returns -1 if an entry is invalid. Then err describes the first such entry, and ret has the
 * claims of all other entries. */
[[nodiscard]] int podclaims_names(const json_t *pod, struct strlist *ret, struct err *err);
