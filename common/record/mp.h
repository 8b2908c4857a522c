/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * MessagePack, with checks of untrusted input.
 *
 * Input from a peer is checked twice. mp_scan() applies limits while a message arrives, and
 * continues where it stopped, so a header that announces gigabytes costs nothing. mp_check()
 * checks the complete message. The functions that read accept only bytes that have passed both
 * checks, and cannot fail.
 *
 * Source: the MessagePack specification (github.com/msgpack/msgpack, spec.md).
 */

#include <jansson.h>
#include <string.h>

#include "common/base/err.h"
#include "common/base/util.h"

#define MP_MAX_DEPTH    16
/* Limit of elements in one message, which bounds the time to process it. The largest valid message,
 * with 16384 allocations, is within it. */
#define MP_MAX_ELEMENTS (1u << 20)

/* --- checks ------------------------------------------------------------------------------- */

/* The state of a scan. Zero it before each message. */
struct mp_scan {
	size_t at;       /* offset of the next header; may lie beyond what has arrived */
	size_t elements; /* seen so far */
	unsigned depth;
	struct mp_level {
		uint32_t left; /* elements still to come at this level */
		bool map, key; /* in a map; and the next one is a key */
	} level[MP_MAX_DEPTH];
	bool started;
};

/* Continues the scan of a message of which len bytes have arrived. Returns 1 if it is complete;
 * scan->at is its length. 0: more bytes are needed. -1: it is malformed or exceeds a limit. */
int mp_scan(
	struct mp_scan *scan, const void *data, size_t len, size_t max_bytes, struct err *err);

/* Checks a complete message that mp_scan() has accepted. Refuses text that is not UTF-8, and a map
 * with a duplicate key or with a NUL in a key. err has the place: "devices[3].name: ...". A sender
 * checks its own messages in the same way. */
int mp_check(const void *data, size_t len, struct err *err);

/* --- reading ------------------------------------------------------------------------------ */

enum mp_type { MP_INVALID, MP_NULL, MP_BOOL, MP_INT, MP_REAL, MP_TEXT, MP_LIST, MP_MAP };

struct mp_value {
	enum mp_type type;
	union {
		bool truth;
		int64_t number;
		double real;
		struct mp_text {
			const char *v; /* borrowed, without a NUL at the end */
			size_t len;
		} text;
		uint32_t count; /* number of elements of a list or pairs of a map, which follow */
	};
};

static inline bool mp_text_is(struct mp_text a, const char *b)
{
	return strlen(b) == a.len && memcmp(a.v, b, a.len) == 0;
}

/* The position of a reader. A copy of it is a bookmark. */
struct mp_cursor {
	const uint8_t *at;
};

static inline struct mp_cursor mp_cursor(const void *data)
{
	return (struct mp_cursor){data};
}

/* For mp_next(). */
struct mp_value mp_next_any(struct mp_cursor *c);
/* Reads the next value. The elements of a list or map follow it, keys and values of a map
 * alternately. */
static inline struct mp_value mp_next(struct mp_cursor *c)
{
	const uint8_t *const p = c->at;

	/* most values are short texts and small maps */
	if ((*p & 0xe0) == 0xa0) {
		c->at += 1 + (*p & 0x1f);
		return (struct mp_value){.type = MP_TEXT, .text = {(const char *)p + 1, *p & 0x1f}};
	}
	if ((*p & 0xf0) == 0x80) {
		c->at++;
		return (struct mp_value){.type = MP_MAP, .count = *p & 0x0f};
	}
	return mp_next_any(c);
}
/* Whether the next value is null. */
static inline bool mp_is_null(struct mp_cursor c)
{
	return *c.at == 0xc0;
}
/* Skips one value with all its elements. */
void mp_skip(struct mp_cursor *c);
/* If the next value is a map, moves to the value of this key. Returns false if there is none; the
 * cursor is then invalid. */
bool mp_find(struct mp_cursor *c, const char *key);

/* The path from the outermost value to one inside it, innermost step first: a chain on the stack,
 * which is converted to text only for an error. NULL: the outermost value. */
struct mp_path {
	const struct mp_path *up;
	struct mp_text key; /* of a map; v is NULL in a list */
	size_t index;       /* of a list */
};
/* Puts root and the path before the message in err: "root.devices[3].name: ...". */
int mp_wrap_path(struct err *err, const char *root, const struct mp_path *at);

/* --- writing ------------------------------------------------------------------------------ */

/* Each appends to out. After a list or map, append the announced number of elements. */
void mp_put_null(struct buf *out);
void mp_put_bool(struct buf *out, bool v);
void mp_put_int(struct buf *out, int64_t v);
void mp_put_text(struct buf *out, const char *text);
void mp_put_text_part(struct buf *out, const char *text, size_t len);
void mp_put_list(struct buf *out, size_t elements);
void mp_put_map(struct buf *out, size_t pairs);

/* --- trees -------------------------------------------------------------------------------- */

/* Converts the next value to a tree, which the caller releases. Texts that are not UTF-8 are
 * omitted. */
json_t *mp_tree(struct mp_cursor *c);
void mp_encode(const json_t *tree, struct buf *out);

/* mp_json.c: appends the next value to out as compact JSON text. Texts that are not UTF-8 become
 * null. */
void mp_put_json(struct mp_cursor *c, struct buf *out);
/* The reverse, into an empty out, whose bytes then have passed both checks. Returns false for all but the usual results of
 * mp_put_json(): for white space, an escape, a fraction or a mistake. Jansson reads those, but takes three times as long. */
bool mp_from_compact_json(const char *text, size_t len, struct buf *out);
