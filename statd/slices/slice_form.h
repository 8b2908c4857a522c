/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Compares ResourceSlices without keeping them, by a digest of their normal form: quantities are
 * replaced by their values, empty members are omitted, and members are sorted. The order of
 * devices matters, because the scheduler prefers earlier ones.
 *
 * Digests are valid in this process only, because their key is random. 0 means no object.
 */

#include <jansson.h>
#include <stdint.h>

/* Covers spec without the pool, and the owner. */
uint64_t slice_digest(const json_t *object);
/* Of an object in spec.devices. */
uint64_t slice_part_digest(const json_t *node);
/* Of a device's name, as records of slices keep it. */
uint64_t slice_name_digest(const char *name);
