/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records in memory, driven by their tables.
 *
 * A record owns texts, objects and arrays of further records: text lists, text maps and sub-records
 * are such arrays, too. To copy a record is to copy its struct, and then to put a copy of each thing
 * it owns in the place of the original. Where the copies come from makes the difference between
 * rec_copy() and rec_freeze().
 */
#include <assert.h>
#include <stdalign.h>

#include "common/record/rec_internal.h"

static const struct rec_field pair_fields[] = {
	{.type = REC_TYPE_STR, .offset = offsetof(struct strmap_entry, key)},
	{.type = REC_TYPE_STR, .offset = offsetof(struct strmap_entry, value)},
};
const struct rec_desc rec_text = {.size = sizeof(char *), .rows = pair_fields, .n_fields = 1};
REC_DESC(rec_pair, struct strmap_entry, NULL, pair_fields, NULL, NULL);

void strmap_put(struct strmap *m, const char *key, const char *value)
{
	LIST_ADD(m, (struct strmap_entry){xstrdup(key), xstrdup(value)});
}

void strmap_set(struct strmap *m, const char *key, const char *value)
{
	for (size_t i = 0; i < m->n; i++)
		if (strcmp(m->v[i].key, key) == 0) {
			str_replace(&m->v[i].value, value);
			return;
		}
	strmap_put(m, key, value);
}

const char *strmap_get(const struct strmap *m, const char *key)
{
	for (size_t i = 0; i < m->n; i++)
		if (strcmp(m->v[i].key, key) == 0)
			return m->v[i].value;
	return NULL;
}

void strmap_fini(struct strmap *m)
{
	for (size_t i = 0; i < m->n; i++) {
		free(m->v[i].key);
		free(m->v[i].value);
	}
	free(m->v);
	*m = (struct strmap){};
}

/* --- freeing ------------------------------------------------------------------------------ */

void rec_fini(const struct rec_desc *desc, void *rec)
{
	for (size_t i = 0; i < desc->n_fields; i++) {
		const struct rec_field *f = rec_field_at(desc, i);
		const void *at = member(rec, f);

		switch (f->type) {
		case REC_TYPE_INT:
		case REC_TYPE_BOOL:
		case REC_TYPE_ENUM: break;
		case REC_TYPE_STR:
		case REC_TYPE_IP:
		case REC_TYPE_PACKED: free(ptr_load(at)); break;
		case REC_TYPE_TREE:
		case REC_TYPE_OBJECT: json_decref(ptr_load(at)); break;
		case REC_TYPE_STRLIST:
		case REC_TYPE_STRMAP:
		case REC_TYPE_SWITCHES:
		case REC_TYPE_SUB:
		case REC_TYPE_LIST: {
			const struct raw_list l = elements_load(f, at);

			for (size_t e = 0; e < l.n; e++)
				rec_fini(elements_desc(f), element(l, elements_desc(f), e));
			free(l.v);
		}
		}
	}
	memset(rec, 0, desc->size);
}

/* --- copying ------------------------------------------------------------------------------ */

/* Returns a copy of size bytes, NULL of NULL. Those of structs have the greatest alignment. sub is NULL
 * unless they are a sub-record. */
typedef void *copy_fn(void *ctx, const void *data, size_t size, size_t align, const struct rec_desc *sub);
#define STRUCT_ALIGN alignof(int64_t)

static void *copy_to_heap(void *ctx UNUSED, const void *data, size_t size, size_t align UNUSED, const struct rec_desc *sub UNUSED)
{
	return data ? memcpy(xrealloc(NULL, 1, MAX(size, 1)), data, size) : NULL;
}

/* Nothing is written where nothing changes, see copy_to_block(). */
static void point_to(void *at, const void *copy)
{
	if (ptr_load(at) != copy)
		ptr_store(at, copy);
}

/* rec is a copy of a struct: what it points to is still the original's. */
static void copy_owned(const struct rec_desc *desc, void *rec, copy_fn *copy, void *ctx)
{
	for (size_t i = 0; i < desc->n_fields; i++) {
		const struct rec_field *f = rec_field_at(desc, i);
		void *at = member(rec, f);

		switch (f->type) {
		case REC_TYPE_INT:
		case REC_TYPE_BOOL:
		case REC_TYPE_ENUM: break;
		case REC_TYPE_STR: {
			const char *text = ptr_load(at);

			point_to(at, copy(ctx, text, text ? strlen(text) + 1 : 0, 1, NULL));
			break;
		}
		case REC_TYPE_IP: {
			const struct rec_ip *ip = ptr_load(at);

			point_to(at, copy(ctx, ip, rec_ip_size(ip), alignof(struct rec_ip), NULL));
			break;
		}
		case REC_TYPE_PACKED: {
			const struct packed *p = ptr_load(at);

			point_to(at, copy(ctx, p, p ? sizeof(*p) + p->len : 0,
					     alignof(struct packed), NULL));
			break;
		}
		case REC_TYPE_TREE:
		case REC_TYPE_OBJECT:
			assert(!ptr_load(at) || copy == copy_to_heap); /* what is kept is packed */
			point_to(at, json_deep_copy(ptr_load(at)));
			break;
		case REC_TYPE_STRLIST:
		case REC_TYPE_STRMAP:
		case REC_TYPE_SWITCHES:
		case REC_TYPE_SUB:
		case REC_TYPE_LIST: {
			const struct rec_desc *of = elements_desc(f);
			struct raw_list l = elements_load(f, at);
			/* the decoder has given it room for one element */
			const bool is_kept = l.v && l.n == 0 && f->flags & REC_KEEPS_EMPTY;

			l.v = copy(ctx, l.v, (is_kept ? 1 : l.n) * of->size, STRUCT_ALIGN, f->type == REC_TYPE_SUB ? of : NULL);
			point_to(at, l.v);
			for (size_t e = 0; e < l.n; e++)
				copy_owned(of, element(l, of, e), copy, ctx);
		}
		}
	}
}

void rec_copy(const struct rec_desc *desc, void *to, const void *from)
{
	memcpy(to, from, desc->size);
	copy_owned(desc, to, copy_to_heap, NULL);
}

/* --- frozen copies ------------------------------------------------------------------------ */

/* A text or an object, which the block has once, however often it occurs. */
struct piece {
	const void *data;
	size_t size, at;
};

struct block {
	char *bytes; /* NULL: it is being measured */
	size_t used;
	struct piece *pieces;
	size_t n_pieces, max_pieces;
};

/* Where in the block these bytes are to be. */
static size_t place(struct block *b, const void *data, size_t size, size_t align)
{
	size_t at = (b->used + align - 1) / align * align;

	if (align < STRUCT_ALIGN) {
		for (size_t i = 0; i < b->n_pieces; i++)
			if (b->pieces[i].size == size && b->pieces[i].at % align == 0 &&
				memcmp(b->pieces[i].data, data, size) == 0)
				return b->pieces[i].at;
		b->pieces = array_grown(b->pieces, b->n_pieces, &b->max_pieces, sizeof(*b->pieces));
		b->pieces[b->n_pieces++] = (struct piece){data, size, at};
	}
	b->used = at + size;
	return at;
}

#define SHARED_MAX 32
#define SHARED_WORDS 64 /* of the largest record that is shared */

/* An empty list that has an array counts, too. */
static bool has_more_than_a_flag(const struct rec_field *f, const void *at)
{
	if (f->type == REC_TYPE_BOOL || f->type == REC_TYPE_ENUM)
		return false;
	return f->type == REC_TYPE_INT ? rec_is_set(f, at) : ptr_load(at) != NULL;
}

/*
 * Many claims set nothing but flags, in records of hundreds of bytes, and in few combinations. All frozen
 * copies share the first SHARED_MAX of these, which are never freed. Returns NULL for any other record.
 */
static const void *shared_record(const struct rec_desc *desc, const void *rec)
{
	static struct shared {
		size_t size;
		void *bytes;
	} all[SHARED_MAX];
	int64_t copy[SHARED_WORDS];

	if (desc->size > sizeof(copy))
		return NULL;
	memcpy(copy, rec, desc->size);
	for (size_t i = 0; i < desc->n_fields; i++) {
		const struct rec_field *f = rec_field_at(desc, i);
		void *at = member(copy, f);

		if (f->type == REC_TYPE_SUB && ptr_load(at)) {
			ptr_store(at, shared_record(f->sub, ptr_load(at)));
			if (!ptr_load(at))
				return NULL;
		} else if (has_more_than_a_flag(f, at)) {
			return NULL;
		}
	}
	ARRAY_FOR_EACH (struct shared, each, all, SHARED_MAX) {
		if (!each->bytes)
			*each = (struct shared){desc->size, copy_to_heap(NULL, copy, desc->size, STRUCT_ALIGN, NULL)};
		if (each->size == desc->size && memcmp(each->bytes, copy, desc->size) == 0)
			return each->bytes;
	}
	return NULL;
}

/* While the block is measured the original stands for its copy, and is not written to. */
static void *copy_to_block(void *ctx, const void *data, size_t size, size_t align, const struct rec_desc *sub)
{
	struct block *b = ctx;
	const void *shared = sub && data ? shared_record(sub, data) : NULL;
	const size_t at = size && !shared ? place(b, data, size, align) : 0;

	if (!b->bytes)
		return (void *)(uintptr_t)data;
	if (shared)
		return (void *)(uintptr_t)shared;
	return size ? memcpy(b->bytes + at, data, size) : NULL;
}

void *rec_freeze(
	const struct rec_desc *desc, const void *rec, const char *text, const char **ret_text)
{
	struct block b = {};
	void *frozen = NULL;

	for (int pass = 0; pass < 2; pass++) {
		b.bytes = pass > 0 ? xcalloc(1, b.used) : NULL;
		b.used = b.n_pieces = 0;
		frozen = copy_to_block(&b, rec, desc->size, STRUCT_ALIGN, NULL);
		copy_owned(desc, frozen, copy_to_block, &b);
		if (text)
			*ret_text = copy_to_block(&b, text, strlen(text) + 1, 1, NULL);
	}
	free(b.pieces);
	return frozen;
}

/* --- comparing ---------------------------------------------------------------------------- */

bool strmap_equal(const struct strmap *a, const struct strmap *b)
{
	if (a->n != b->n)
		return false;
	for (size_t i = 0; i < a->n; i++)
		if (!str_equal(a->v[i].value, strmap_get(b, a->v[i].key)))
			return false;
	return true;
}

static bool elements_equal(const struct rec_desc *of, struct raw_list a, struct raw_list b)
{
	if (a.n != b.n)
		return false;
	for (size_t i = 0; i < a.n; i++)
		if (!rec_equal(of, element(a, of, i), element(b, of, i)))
			return false;
	return true;
}

/* A text that is always shown is empty when it is unset. */
static bool text_equal(const struct rec_field *f, const char *a, const char *b)
{
	if (f->flags & REC_ALWAYS)
		return strcmp(a ? a : "", b ? b : "") == 0;
	return str_equal(a, b);
}

static bool enum_equal(struct raw_enum a, struct raw_enum b)
{
	return a.set == b.set && (!a.set || a.v == b.v);
}

bool rec_field_equal(const struct rec_field *f, const void *a, const void *b)
{
	const struct rec_int *int_a = a, *int_b = b;
	const struct rec_bool *bool_a = a, *bool_b = b;

	switch (f->type) {
	case REC_TYPE_STR: return text_equal(f, ptr_load(a), ptr_load(b));
	case REC_TYPE_IP: return text_equal(f, rec_ip_text(ptr_load(a)), rec_ip_text(ptr_load(b)));
	case REC_TYPE_INT:
		return int_a->set == int_b->set && (!int_a->set || int_a->v == int_b->v);
	case REC_TYPE_ENUM: return enum_equal(enum_load(a), enum_load(b));
	case REC_TYPE_BOOL:
		return bool_a->set == bool_b->set && (!bool_a->set || bool_a->v == bool_b->v);
	case REC_TYPE_TREE:
	case REC_TYPE_OBJECT:
		return ptr_load(a) == ptr_load(b) || json_equal(ptr_load(a), ptr_load(b));
	case REC_TYPE_PACKED: return packed_equal(ptr_load(a), ptr_load(b));
	case REC_TYPE_STRMAP:
	case REC_TYPE_SWITCHES: return strmap_equal(a, b);
	case REC_TYPE_STRLIST:
	case REC_TYPE_SUB:
	case REC_TYPE_LIST:
		return rec_is_set(f, a) == rec_is_set(f, b) &&
		       elements_equal(elements_desc(f), elements_load(f, a), elements_load(f, b));
	}
	abort(); /* every type is above */
}

bool rec_equal(const struct rec_desc *desc, const void *a, const void *b)
{
	for (size_t i = 0; i < desc->n_fields; i++) {
		const struct rec_field *f = rec_field_at(desc, i);

		if (!rec_field_equal(f, member_const(a, f), member_const(b, f)))
			return false;
	}
	return true;
}
