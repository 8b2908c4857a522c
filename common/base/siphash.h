/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * SipHash-2-4 (Aumasson and Bernstein, 2012): a keyed hash for tables with untrusted keys.
 * Without the hash key nobody can construct keys that collide.
 */

#include <stddef.h>
#include <stdint.h>

#define SIPHASH_KEY_SIZE 16
#define STORED_HASH_MASK ((UINT64_C(1) << 53) - 1) /* a reader of JSON may have no more bits */

uint64_t siphash24(const uint8_t key[static SIPHASH_KEY_SIZE], const void *data, size_t len);
/* The same in every process, so it can be stored. It does not resist chosen collisions. */
uint64_t siphash_stable(const void *data, size_t len);
