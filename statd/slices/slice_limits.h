/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The API server's limits for a device in a ResourceSlice (resource.k8s.io/v1, as Kubernetes
 * 1.34 validates it). It refuses a whole slice for one invalid value, and the scheduler ignores
 * a pool that lacks a slice. So invalid parts are found here, and only these are omitted.
 */

#include <jansson.h>

#include "common/record/packed.h"

#define SLICE_MAX_DEVICES 64 /* as the Cilium Network Driver; the API accepts 128 devices of this
			      * kind, 64 of others */
#define SLICE_MAX_COUNTER_SETS 8
#define SLICE_MAX_ENTRIES 32 /* attributes and capacities of one device */

/* Removes the invalid attributes of a device, and keeps any number of valid ones. */
void slice_limits_filter(json_t *device);

/* Removes invalid parts from device, an object of spec.devices, and its last attributes if it has too many. Returns 0 if nothing was removed; 1
 * if something was, which *ret_note describes; -1 if the device cannot be published at all, for the
 * reason in *ret_note. The caller frees the note, of at most SLICE_LIMITS_MAX_NOTE bytes. */
int slice_limits_apply(json_t *device, char **ret_note);
#define SLICE_LIMITS_MAX_NOTE 1000

/* A quick check of the usual device, without its tree. true: slice_limits_apply() would return 0, also with n_more valid attributes
 * beside these; false: it has to decide. attributes and capacity may be NULL. */
bool slice_limits_pass(
	const char *name, const struct packed *attributes, const struct packed *capacity, size_t n_more);
