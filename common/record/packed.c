/* SPDX-License-Identifier: Apache-2.0 */
#include "common/record/packed.h"

#include <assert.h>
#include <string.h>

#include "common/record/mp.h"

struct packed *packed_of_bytes(const void *bytes, size_t len)
{
	struct packed *p;

	assert(len <= UINT32_MAX);
	p = xcalloc(1, sizeof(*p) + len);
	p->len = (uint32_t)len;
	memcpy(p->bytes, bytes, len);
	return p;
}

struct packed *packed_new(const json_t *object)
{
	cleanup_buf struct buf bytes = BUF_INIT;

	if (!object)
		return NULL;
	assert(json_is_object(object));
	mp_encode(object, &bytes);
	return packed_of_bytes(bytes.data, bytes.len);
}

struct packed *packed_take(json_t *object)
{
	struct packed *p = packed_new(object);

	json_decref(object);
	return p;
}

struct packed *packed_copy(const struct packed *p)
{
	return p ? packed_of_bytes(p->bytes, p->len) : NULL;
}

const msgpack_object *packed_unpack(struct mp_doc *doc, const struct packed *p)
{
	return p ? mp_open(doc, p->bytes, p->len) : NULL;
}

json_t *packed_open(const struct packed *p)
{
	cleanup_mp_doc struct mp_doc doc = {};

	return p ? mp_tree(packed_unpack(&doc, p)) : NULL;
}

/* Members may be in another order, and a peer may have encoded a value in more bytes than it needs. */
bool packed_equal(const struct packed *a, const struct packed *b)
{
	json_auto_t *ta = NULL, *tb = NULL;

	if (!a || !b)
		return a == b;
	if (a->len == b->len && memcmp(a->bytes, b->bytes, a->len) == 0)
		return true;
	ta = packed_open(a);
	tb = packed_open(b);
	return json_equal(ta, tb);
}

char *packed_text(const struct packed *p, const char *outer, const char *inner)
{
	cleanup_mp_doc struct mp_doc doc = {};

	return mp_strdup(mp_find(mp_find(packed_unpack(&doc, p), outer), inner));
}

int64_t packed_int(const struct packed *p, const char *outer, const char *inner)
{
	cleanup_mp_doc struct mp_doc doc = {};
	const msgpack_object *number = mp_find(mp_find(packed_unpack(&doc, p), outer), inner);

	return mp_type(number) == MP_INT ? number->via.i64 : -1;
}

size_t packed_size(const struct packed *p)
{
	cleanup_mp_doc struct mp_doc doc = {};
	const msgpack_object *map = packed_unpack(&doc, p);

	return mp_type(map) == MP_MAP ? map->via.map.size : 0;
}
