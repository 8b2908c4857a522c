/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * uthash with a keyed hash function. Its keys come from claims and peers, which do not know the
 * hash key of this process and so cannot cause collisions. Include this file instead of
 * <uthash.h>.
 */

#include <stddef.h>
#include <stdint.h>

#include "common/base/util.h"

unsigned hash_bytes(const void *data, size_t len);
/* The full 64 bits, to compare two texts without storing them. */
uint64_t hash_bytes_64(const void *data, size_t len);

#define HASH_FUNCTION(key_, len_, hash_) ((hash_) = hash_bytes(key_, len_))
#define uthash_malloc(size_)             xcalloc(1, size_)
#define uthash_free(p_, size_)           free(p_)
#include <uthash.h>

/* For tables whose handle is named hh. The entry with this string as its key, or NULL. */
#define HASH_GET(head, key)                                                                    \
	__extension__({                                                                        \
		typeof(&*(head)) found_;                                                   \
		HASH_FIND_STR(head, key, found_);                                              \
		found_;                                                                        \
	})
/* Declares `type *each`. The body may delete that entry, and no other. */
#define HASH_FOR_EACH(type, each, head)                                                        \
	for (type *each = (head), *each##_next; each && (each##_next = each->hh.next, true);   \
		each = each##_next)
