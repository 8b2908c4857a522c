/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The fields of claims and pods that statd reads. Code that reads another field must add it
 * here; a test compares this table with the records.
 */
#include "statd/claims/claim_mask.h"

/* --- metadata ----------------------------------------------------------------------------- */

JSON_MASK(annotations_mask,
	{"resource.kubernetes.io/pod-claim-name", NULL},
	{"resource.kubernetes.io/extended-resource-claim", NULL});

JSON_MASK(metadata_mask,
	{"name", NULL},
	{"namespace", NULL},
	{"uid", NULL},
	{"resourceVersion", NULL},
	{"generation", NULL},
	{"creationTimestamp", NULL},
	{"deletionTimestamp", NULL},
	{"annotations", &annotations_mask});

/* --- a claim's spec ----------------------------------------------------------------------- */

JSON_MASK(subrequest_mask, {"name", NULL});

JSON_MASK(exactly_mask, {"deviceClassName", NULL}, {"adminAccess", NULL});

JSON_MASK(request_mask,
	{"name", NULL},
	{"exactly", &exactly_mask},
	{"firstAvailable", &subrequest_mask});

JSON_MASK(spec_devices_mask, {"requests", &request_mask});

/* --- a claim's status --------------------------------------------------------------------- */

static const char *const result_stub[] = {"request", "driver", "pool", "device"};
static const struct json_mask result_mask = {
	.owner = {"driver"},
	.stub = result_stub,
	.n_stub = ARRAY_SIZE(result_stub),
};

static const struct json_mask config_mask = {.owner = {"opaque", "driver"}};

JSON_MASK(allocation_devices_mask, {"results", &result_mask}, {"config", &config_mask});

JSON_MASK(allocation_mask, {"devices", &allocation_devices_mask});

JSON_MASK(consumer_mask, {"apiGroup", NULL}, {"resource", NULL}, {"name", NULL}, {"uid", NULL});

static const char *const entry_stub[] = {"driver", "pool", "device"};
static const struct json_mask entry_mask = {
	.owner = {"driver"},
	.stub = entry_stub,
	.n_stub = ARRAY_SIZE(entry_stub),
};

/* --- a pod -------------------------------------------------------------------------------- */

JSON_MASK(pod_claim_mask,
	{"name", NULL},
	{"resourceClaimName", NULL},
	{"resourceClaimTemplateName", NULL});

JSON_MASK(extended_mask, {"resourceClaimName", NULL});

/* --- both --------------------------------------------------------------------------------- */

#define POD_SPEC   {"resourceClaims", &pod_claim_mask}
#define POD_STATUS {"resourceClaimStatuses", &pod_claim_mask}, {"extendedResourceClaimStatus", &extended_mask}

JSON_MASK(spec_mask, {"devices", &spec_devices_mask}, POD_SPEC);

JSON_MASK(status_mask,
	{"allocation", &allocation_mask},
	{"reservedFor", &consumer_mask},
	{"devices", &entry_mask},
	POD_STATUS);

static const struct json_mask_member claim_members[] = {
	{"apiVersion", NULL},
	{"kind", NULL},
	{"metadata", &metadata_mask},
	{"spec", &spec_mask},
	{"status", &status_mask},
};
const struct json_mask claim_mask = {
	.members = claim_members, .n_members = ARRAY_SIZE(claim_members)};
