/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * MessagePack by msgpack-c, with checks of untrusted input.
 *
 * msgpack-c reserves memory for all elements that a header announces. So mp_scan() applies limits
 * while a message arrives, and only then is it unpacked. It lets through what JSON can express.
 */

#include <jansson.h>
#include <msgpack.h>
#include <stdalign.h>
#include <string.h>

#include "common/base/err.h"
#include "common/base/util.h"

#define MP_MAX_DEPTH    16
/* Limit of elements in one message, which bounds the time and memory to process it: 24 bytes each. The largest
 * valid message, with 16384 allocations, is within it. */
#define MP_MAX_ELEMENTS (1u << 20)

/* --- reading ------------------------------------------------------------------------------ */

/* The state of a scan. Zero it before each message. */
struct mp_scan {
	size_t at; /* how far it has come */
	alignas(size_t) unsigned char parser[64 + 24 * MP_MAX_DEPTH];
};

/* Continues the scan of a message of which len bytes have arrived. Returns 1 if it is complete;
 * scan->at is its length. 0: more bytes are needed. -1: it is malformed or exceeds a limit. */
[[nodiscard]] int mp_scan(
	struct mp_scan *scan, const void *data, size_t len, size_t max_bytes, struct err *err);

/* An unpacked value, whose texts point into its bytes. Zero it first. */
struct mp_doc {
	msgpack_object root;
	msgpack_zone *zone;
};
void mp_doc_fini(struct mp_doc *doc);
#define cleanup_mp_doc __attribute__((cleanup(mp_doc_fini)))

/* Unpacks bytes that mp_scan() has accepted, or that this process has written. Returns &doc->root. */
const msgpack_object *mp_open(struct mp_doc *doc, const void *data, size_t len);
/* Refuses text that is not UTF-8, and a map with a duplicate key or with a NUL in a key. err has
 * the place: "devices[3].name: ...". */
[[nodiscard]] int mp_check(const msgpack_object *value, struct err *err);
/* Scans, opens and checks the first value of these bytes. Returns its length, or -1. */
ssize_t mp_read(struct mp_doc *doc, const void *data, size_t len, size_t max_bytes, struct err *err);

enum mp_type { MP_INVALID, MP_NULL, MP_BOOL, MP_INT, MP_REAL, MP_TEXT, MP_LIST, MP_MAP };
/* MP_NULL for NULL. An MP_INT is in via.i64. */
enum mp_type mp_type(const msgpack_object *value);

struct mp_text {
	const char *v; /* borrowed, without a NUL at the end */
	size_t len;
};

static inline struct mp_text mp_text(const msgpack_object *text)
{
	return (struct mp_text){text->via.str.size ? text->via.str.ptr : "", text->via.str.size};
}

static inline bool mp_text_is(struct mp_text a, const char *b)
{
	return strlen(b) == a.len && memcmp(a.v, b, a.len) == 0;
}

/* The caller's copy; NULL if the value is no text. */
char *mp_strdup(const msgpack_object *value);
/* NULL if the value is NULL, no map, or lacks the key. */
const msgpack_object *mp_find(const msgpack_object *map, const char *key);

/* The path from the outermost value to one inside it, innermost step first: a chain on the stack,
 * which is converted to text only for an error. NULL: the outermost value. */
struct mp_path {
	const struct mp_path *up;
	struct mp_text key; /* of a map; v is NULL in a list */
	size_t index;       /* of a list */
};
/* Puts root and the path before the message in err: "root.devices[3].name: ...". */
[[nodiscard]] int mp_wrap_path(struct err *err, const char *root, const struct mp_path *at);

/* --- writing ------------------------------------------------------------------------------ */

/* Each appends to out. After a list or map, append the announced number of elements. */
void mp_put_null(struct buf *out);
void mp_put_bool(struct buf *out, bool v);
void mp_put_int(struct buf *out, int64_t v);
void mp_put_text(struct buf *out, const char *text);
void mp_put(struct buf *out, const msgpack_object *value);
void mp_put_list(struct buf *out, size_t elements);
void mp_put_map(struct buf *out, size_t pairs);

/* --- trees -------------------------------------------------------------------------------- */

/* A new tree, which the caller releases. Texts that are not UTF-8 are omitted. */
json_t *mp_tree(const msgpack_object *value);
/* The reverse. The texts are the tree's. Returns &doc->root. */
const msgpack_object *mp_of_tree(struct mp_doc *doc, const json_t *tree);
void mp_encode(const json_t *tree, struct buf *out);
