/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include <stdint.h>
#include <stdlib.h>
#include <sys/random.h>

/* A number that no other process can know. */
static inline uint64_t random_u64(void)
{
	uint64_t bits;

	if (getrandom(&bits, sizeof(bits), 0) != sizeof(bits))
		abort(); /* up to 256 bytes are never short or interrupted: getrandom(2) */
	return bits;
}
