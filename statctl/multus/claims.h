/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The devices of a pod's ResourceClaims that Multus finds: it reads two attributes of each allocated device in the
 * ResourceSlices of the pod's node.
 */

#include <jansson.h>

#include "statctl/multus/findings.h"
#include "statctl/multus/grants.h"

#define ATTRIBUTE_DEVICE_ID "k8s.cni.cncf.io/deviceID"
#define ATTRIBUTE_RESOURCE  "k8s.cni.cncf.io/resourceName"

struct claim_sources {
	const json_t *pod;
	const json_t *claims, *slices; /* lists of objects of resource.k8s.io/v1 */
};

/* Appends them to *ret, and to *skipped why others are not among them. -1: Multus fails, *fatal has the reason. */
int claims_grants(const struct claim_sources *from, struct grants *ret, struct findings *skipped, struct findings *fatal);

/* The object with this name in a list; NULL: there is none. A missing namespace is "default". */
const json_t *object_find(const json_t *list, const char *namespace, const char *name);
