/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The parts of ResourceSlices that an API server keeps only with a feature gate. Without it the server drops them and
 * reports no error, and there is no other way to ask for a gate. So what it keeps of a slice shows what it has: of a
 * sample in a dry run (statd/offer/features.c), and of each slice that is written.
 */

#include "common/wire/api_query.h"

enum slice_feature {
	SLICE_SHARES, /* allowMultipleAllocations and requestPolicy of devices */
	SLICE_TAINTS, /* taints of devices */
	SLICE_COUNTERS, /* sharedCounters, and consumesCounters of devices */
	SLICE_FEATURE_MAX
};

struct slice_feature_info {
	const char *gate;
	const char *use;  /* what it is needed for */
	const char *lost; /* what the server did without it, for people */
};
extern const struct slice_feature_info slice_features[SLICE_FEATURE_MAX];

/* A ResourceSlice with a device that has all of them but SLICE_COUNTERS, a new object. */
json_t *slice_features_sample(const char *driver_name, const char *node_name);
/* The number of parts of each feature in a ResourceSlice. */
void slice_features_count(const json_t *slice, size_t ret[static SLICE_FEATURE_MAX]);
/* Notes what the server has: of a slice with these parts it has kept `kept`. Returns what it did to the others; NULL
 * if it has kept all. */
const char *slice_features_note(enum feature_state states[static SLICE_FEATURE_MAX],
	const size_t sent[static SLICE_FEATURE_MAX], const json_t *kept);
