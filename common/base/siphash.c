/* SPDX-License-Identifier: Apache-2.0 */
#include "common/base/siphash.h"

#include <endian.h>
#include <sodium/crypto_shorthash_siphash24.h>

uint64_t siphash24(const uint8_t key[static SIPHASH_KEY_SIZE], const void *data, size_t len)
{
	uint64_t hash;

	(void)crypto_shorthash_siphash24((unsigned char *)&hash, data, len, key);
	return le64toh(hash);
}

uint64_t siphash_stable(const void *data, size_t len)
{
	static const uint8_t no_key[SIPHASH_KEY_SIZE];

	return siphash24(no_key, data, len);
}
