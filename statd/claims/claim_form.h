/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The structure of ResourceClaims, ResourceClaimTemplates and DeviceClasses, checked as the API
 * server does with strict field validation. Expressions in CEL are not compiled, and the status is
 * not looked at, which the server ignores in a new object.
 */

#include "common/kube/documents/json_mask.h"
#include "common/kube/documents/manifest.h"

struct claim_form_rules {
	const char *driver_name;
	/* For netclaim-run: apiVersion and a name may be missing. */
	bool is_standalone;
};

/* Keeps all of such an object but the parameters of other drivers; for manifest_open(). */
extern const struct json_mask claim_form_mask;

/* Whether the object is of one of these kinds, and not of another API that has the same. */
bool claim_form_applies(const struct manifest_object *object);

/* path: of the object in its file, "" or "items[0].". Adds each mistake to those of doc, if it
 * collects them; err has the last one. */
[[nodiscard]] int claim_form_check(const struct doc *doc, const char *path,
	const struct claim_form_rules *rules, struct err *err);
