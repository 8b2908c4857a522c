/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Stores a JSON object in few bytes, for data that is kept for long and seldom read. A tree of
 * Jansson needs a kilobyte for what needs sixty bytes here.
 *
 * A packed object cannot be changed and has one owner, who frees it with free(). It keeps the
 * order of the members. NULL means no object, and every function accepts it.
 */

#include <jansson.h>
#include <stdint.h>

#include "common/base/util.h"

struct packed {
	uint32_t len;
	uint8_t bytes[]; /* MessagePack, a map */
};

/* NULL for NULL. */
struct packed *packed_new(const json_t *object) __attribute__((malloc));
/* The same, and releases the caller's reference to the object. */
struct packed *packed_take(json_t *object) __attribute__((malloc));
/* From a MessagePack map that mp_check() has accepted. */
struct packed *packed_of_bytes(const void *bytes, size_t len) __attribute__((malloc));
struct packed *packed_copy(const struct packed *p) __attribute__((malloc));
struct mp_doc;
struct msgpack_object;
/* As mp_open(); NULL for NULL. */
const struct msgpack_object *packed_unpack(struct mp_doc *doc, const struct packed *p);
/* A new tree, which the caller releases; NULL for NULL. */
json_t *packed_open(const struct packed *p);

/* Whether both objects are equal; the order of members is ignored. An object that a peer has
 * encoded with more bytes than necessary equals no other. */
bool packed_equal(const struct packed *a, const struct packed *b);
/* A copy of the text in member `inner` of member `outer`; NULL if there is none. */
char *packed_text(const struct packed *p, const char *outer, const char *inner);
/* The same for a number; -1 if there is none. */
int64_t packed_int(const struct packed *p, const char *outer, const char *inner);
/* The number of members; 0 for NULL. */
size_t packed_size(const struct packed *p);
