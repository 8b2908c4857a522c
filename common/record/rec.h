/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Records: one table of fields for each struct that crosses a process or a file.
 *
 * A record's table says of each field its name outside, its C type, its bounds, whether it is
 * required, and what it means. From that one table come decoding and encoding (from and to
 * MessagePack, and Jansson's json_t, whether the syntax outside was JSON or YAML), validation,
 * copying, freeing and the documentation. No field's name is written anywhere else.
 *
 * Unset and zero are different things: strings are NULL when unset, numbers and booleans carry
 * a flag, sub-records are pointers. Lists and maps are empty when unset. Only with REC_CLEARS there is
 * a difference: the array of an empty list that was given is not NULL.
 *
 * A struct must be zeroed (`= {}`) before its first decode. A failed decode leaves it zeroed.
 */

#include <jansson.h>
#include <stdint.h>

#include "common/base/err.h"
#include "common/base/util.h"
#include "common/record/packed.h"
#include "common/record/rec_ip.h"

struct rec_int {
	int64_t v;
	bool set;
};

struct rec_bool {
	bool v, set;
};

/* text -> text, in the order given; a key occurs once */
struct strmap_entry {
	char *key, *value;
};
struct strmap {
	struct strmap_entry *v;
	size_t n;
};
void strmap_put(struct strmap *m, const char *key, const char *value);
void strmap_set(struct strmap *m, const char *key, const char *value); /* replaces that of the key */
bool strmap_equal(const struct strmap *a, const struct strmap *b); /* in whatever order */
const char *strmap_get(const struct strmap *m, const char *key); /* borrowed, or NULL */
void strmap_fini(struct strmap *m);

/* A list of records: `struct REC_LIST(struct pool) pools;` has pools.v[i] and pools.n. */
#define REC_LIST(type)                                                                         \
	{                                                                                      \
		type *v;                                                                       \
		size_t n;                                                                      \
	}

/* One of an enumeration, whose values count from 0: `struct REC_ENUM_OF(enum color) color;` has
 * color.v and color.set. */
#define REC_ENUM_OF(type)                                                                      \
	{                                                                                      \
		type v;                                                                        \
		bool set;                                                                      \
	}

enum rec_type {
	REC_TYPE_STR,
	REC_TYPE_IP, /* struct rec_ip *, a text outside */
	REC_TYPE_INT,
	REC_TYPE_BOOL,
	REC_TYPE_ENUM, /* a text outside, one of `names`, and its index here */
	REC_TYPE_STRLIST,
	REC_TYPE_STRMAP,
	REC_TYPE_SWITCHES, /* a map to true or false outside; here a strmap to REC_ON or REC_OFF */
	REC_TYPE_TREE,   /* json_t * of any kind, kept as it came */
	REC_TYPE_OBJECT, /* json_t * that must be an object */
	REC_TYPE_PACKED, /* struct packed *, an object outside */
	REC_TYPE_SUB,    /* pointer to a record */
	REC_TYPE_LIST,   /* REC_LIST of records */
};

enum rec_flag {
	REC_OPTIONAL = 0,
	REC_REQUIRED = 1 << 0, /* must be there; a string or list must not be empty either */
	REC_ALWAYS = 1 << 1,   /* encoded even when unset: null, or the empty list or map */
	REC_SHORT = 1 << 2,    /* of records: a text outside stands for one with only its first field */
	REC_CLEARS = 1 << 3,   /* of lists: rec_merge() puts an empty one over another, too */
	REC_NUMERIC = 1 << 4,  /* of texts, also in a list or map: an integer outside stands for its digits */
	/* Of texts, also in a list: rec_decode() takes the other spellings of spelling.h. */
	REC_MAC = 1 << 5,
	REC_PCI_ADDR = 1 << 6,
	REC_ADDRESSES = REC_MAC | REC_PCI_ADDR,
	REC_PCI_ID = 1 << 7,
	REC_DRIVER = 1 << 8,
	REC_KEEPS_EMPTY = 1 << 9, /* with REC_CLEARS: an empty list is set, also in copies and outside */
};

struct rec_desc;

struct rec_field {
	const char *name;
	enum rec_type type;
	unsigned flags;
	size_t offset;
	int64_t min,
		max; /* numbers: value; texts: bytes; lists and maps: elements; max of 0 for a
			     text, list or map means REC_MAX_* */
	const struct rec_desc *sub;
	const char *const *names; /* of an enumeration, NULL behind the last */
	/* One text (also each of a list, and each key of a map) beyond its length; NULL:
	 * any. */
	int (*check)(const char *text, struct err *err);
	const char *doc;
};

#define REC_MAX_TEXT         4096 /* bytes of a text whose field names no bound of its own */
#define REC_MAX_ITEMS        65536 /* elements likewise; what a 16 MiB message can hold is less */
/* Bytes of an object that is kept packed. 32 attributes with the longest names and values are
 * 8 KiB, and a claim's status has room for a state of 10 KiB. */
#define REC_MAX_PACKED       65536
/* Its levels. It is sent inside other records, and all of a message may have 16. */
#define REC_MAX_PACKED_DEPTH 8

struct rec_desc {
	const char *name;
	size_t size;
	const void *rows; /* each begins with a struct rec_field: rec_field_at() */
	size_t n_fields, row_size;
	/* Relations between fields, after they all are there; NULL: none. */
	int (*check)(const void *rec, struct err *err);
	const char *doc;
};

static inline const struct rec_field *rec_field_at(const struct rec_desc *desc, size_t i)
{
	return (const void *)((const char *)desc->rows + i * desc->row_size);
}

/* Fields are declared by these, which check the member's C type. A pointer may be one to const: what
 * is borrowed goes into such a member without a cast. rec_fini() frees it all the same.
 *	REC_STR(struct pool, name, "name", REC_REQUIRED, 253, check_pool_name, "unique name") */
#define REC_MEMBER_(s, m, T) (offsetof(s, m) + 0 * sizeof((T *)0 == &((s *)0)->m))
#define REC_POINTER_(s, m, T) (offsetof(s, m) + 0 * _Generic(((s *)0)->m, T *: 0, const T *: 0))
#define REC_STR(s, m, name_, flags_, max_, check_, doc_)                                       \
	{                                                                                      \
		.name = name_, .type = REC_TYPE_STR, .flags = flags_,                          \
		.offset = REC_POINTER_(s, m, char), .max = max_, .check = check_,              \
		.doc = doc_                                                                    \
	}
#define REC_IP(s, m, name_, flags_, max_, check_, doc_)                                        \
	{                                                                                      \
		.name = name_, .type = REC_TYPE_IP, .flags = flags_,                           \
		.offset = REC_POINTER_(s, m, struct rec_ip), .max = max_, .check = check_,     \
		.doc = doc_                                                                    \
	}
#define REC_INT(s, m, name_, flags_, min_, max_, doc_)                                         \
	{                                                                                      \
		.name = name_, .type = REC_TYPE_INT, .flags = flags_,                          \
		.offset = REC_MEMBER_(s, m, struct rec_int), .min = min_, .max = max_,         \
		.doc = doc_                                                                    \
	}
#define REC_BOOL(s, m, name_, flags_, doc_)                                                    \
	{                                                                                      \
		.name = name_, .type = REC_TYPE_BOOL, .flags = flags_,                         \
		.offset = REC_MEMBER_(s, m, struct rec_bool), .doc = doc_                      \
	}
#define REC_ENUM(s, m, name_, flags_, T, names_, doc_)                                         \
	{                                                                                      \
		.name = name_, .type = REC_TYPE_ENUM, .flags = flags_,                         \
		.offset = offsetof(s, m) + 0 * sizeof((T *)0 == &((s *)0)->m.v),               \
		.names = names_, .doc = doc_                                                   \
	}
#define REC_STRLIST(s, m, name_, flags_, max_, check_, doc_)                                   \
	{                                                                                      \
		.name = name_, .type = REC_TYPE_STRLIST, .flags = flags_,                      \
		.offset = REC_MEMBER_(s, m, struct strlist), .max = max_, .check = check_,     \
		.doc = doc_                                                                    \
	}
#define REC_STRMAP(s, m, name_, flags_, max_, check_, doc_)                                    \
	{                                                                                      \
		.name = name_, .type = REC_TYPE_STRMAP, .flags = flags_,                       \
		.offset = REC_MEMBER_(s, m, struct strmap), .max = max_, .check = check_,      \
		.doc = doc_                                                                    \
	}
#define REC_ON  "on"
#define REC_OFF "off"
#define REC_SWITCHES(s, m, name_, flags_, max_, check_, doc_)                                  \
	{                                                                                      \
		.name = name_, .type = REC_TYPE_SWITCHES, .flags = flags_,                     \
		.offset = REC_MEMBER_(s, m, struct strmap), .max = max_, .check = check_,      \
		.doc = doc_                                                                    \
	}
#define REC_TREE(s, m, name_, flags_, doc_)                                                    \
	{                                                                                      \
		.name = name_, .type = REC_TYPE_TREE, .flags = flags_,                         \
		.offset = REC_MEMBER_(s, m, json_t *), .doc = doc_                             \
	}
#define REC_OBJECT(s, m, name_, flags_, doc_)                                                  \
	{                                                                                      \
		.name = name_, .type = REC_TYPE_OBJECT, .flags = flags_,                       \
		.offset = REC_MEMBER_(s, m, json_t *), .doc = doc_                             \
	}
#define REC_PACKED(s, m, name_, flags_, doc_)                                                  \
	{                                                                                      \
		.name = name_, .type = REC_TYPE_PACKED, .flags = flags_,                       \
		.offset = REC_POINTER_(s, m, struct packed), .doc = doc_                       \
	}
#define REC_SUB(s, m, name_, flags_, T, sub_, doc_)                                            \
	{                                                                                      \
		.name = name_, .type = REC_TYPE_SUB, .flags = flags_,                          \
		.offset = REC_POINTER_(s, m, T), .sub = sub_, .doc = doc_                      \
	}
#define REC_RECS(s, m, name_, flags_, max_, T, sub_, doc_)                                     \
	{                                                                                      \
		.name = name_, .type = REC_TYPE_LIST, .flags = flags_,                         \
		.offset = offsetof(s, m) + 0 * sizeof((T *)0 == ((s *)0)->m.v), .max = max_,   \
		.sub = sub_, .doc = doc_                                                       \
	}
/* Defines a record with its fields, outside of functions; `static` may precede it:
 *	RECORD(rec_pool, struct pool, "pool", check_pool, "a set of devices", REC_STR(...), ...); */
#define RECORD(var, s, name_, check_, doc_, ...)                                               \
	REC_DESC(var, s, name_, ((const struct rec_field[]){__VA_ARGS__}), check_, doc_)
/* The same in two steps, for a table that needs a name: FIELDS_OF(pool_fields){REC_STR(...), ...}; */
#define FIELDS_OF(name) static const struct rec_field name[] =
#define REC_DESC(var, s, name_, fields_, check_, doc_)                                         \
	const struct rec_desc var = {                                                          \
		.name = name_,                                                                 \
		.size = sizeof(s),                                                             \
		.rows = fields_,                                                               \
		.row_size = sizeof((fields_)[0]),                                              \
		.n_fields = sizeof(fields_) / sizeof((fields_)[0]),                            \
		.check = check_,                                                               \
		.doc = doc_,                                                                   \
	}

enum rec_mode {
	REC_LENIENT,      /* unknown fields are ignored: the RPC, claims */
	REC_LENIENT_CASE, /* and names match whatever their case, as Go's JSON decoder does */
	REC_STRICT,       /* an unknown field is an error: configuration */
	/* Both: names match whatever their case, and an unknown field, or one that is named
	 * twice in different cases, is an error: what a user asks for in a claim. */
	REC_STRICT_CASE,
};

/* The text that a tree came from, for errors to say where in it something is wrong. A pointer
 * to a function, so that who only decodes messages does not carry a parser of texts. */
struct rec_source {
	const char *name;
	/* The line (from 1) where this node starts, or 0 if that is not known. */
	unsigned (*line)(const struct rec_source *source, const json_t *node);
	/* NULL: decoding ends at the first mistake. Otherwise it goes on, and the text of each one is
	 * added here. */
	struct strlist *mistakes;
	struct strmap *by_path; /* if not NULL, also gets each mistake's path and its text from there on */
};
/* Adds err to the source's mistakes, if it collects them. */
void rec_source_add_mistake(const struct rec_source *source, const struct err *err);

/* Fills *rec. On failure err names the field as a path from `root` ("spec.pools[1].name"), in
 * front of it name and line when source is not NULL. root may be "". */
[[nodiscard]] int rec_decode(const struct rec_desc *desc, const json_t *tree, enum rec_mode mode,
	const char *root, const struct rec_source *source, void *rec, struct err *err);
/* A new tree, the caller's. */
json_t *rec_encode(const struct rec_desc *desc, const void *rec);
/* The same as a packed object, usually without a tree in between. Both omit texts that are not UTF-8, as names of links may be. */
struct packed *rec_packed(const struct rec_desc *desc, const void *rec);

/* The same from and to MessagePack. from has passed mp_check(); unknown fields are ignored. */
[[nodiscard]] int rec_unpack(const struct rec_desc *desc, const struct msgpack_object *from, void *rec, struct err *err);
[[nodiscard]] int rec_from_packed(const struct rec_desc *desc, const struct packed *from, void *rec, struct err *err);
/* Appends to it. */
void rec_pack(const struct rec_desc *desc, const void *rec, struct buf *to);
/* Deep copy; *to is overwritten, not freed. */
void rec_copy(const struct rec_desc *desc, void *to, const void *from);
/* Frees what the fields own and zeroes the struct, so that it may be called again. */
void rec_fini(const struct rec_desc *desc, void *rec);
/* A copy in one block of memory, for what is kept for long: free() frees it, and it must not be
 * changed. It has each text once, and no trees. It halves what an allocation's row takes: 950 bytes
 * instead of 1735 (of a virtual function; a device 431 instead of 512). text, if not NULL, is put
 * beside it; *ret_text is where. */
void *rec_freeze(
	const struct rec_desc *desc, const void *rec, const char *text, const char **ret_text);
/* An always shown text that is unset equals an empty one. */
bool rec_equal(const struct rec_desc *desc, const void *a, const void *b);
/* Puts what is set in `from` over what `to` has: sub-records field by field, maps key by key, and a list as a
 * whole. An empty map is unset, and so is an empty list without REC_CLEARS. */
void rec_merge(const struct rec_desc *desc, void *to, const void *from);
/* Fails if both set the same field, or key of a map, to different values, so that the order decided which of them
 * rec_merge() keeps. err names the first such field as a path from `root`. */
[[nodiscard]] int rec_check_agree(
	const struct rec_desc *desc, const char *root, const void *a, const void *b, struct err *err);
/* Whether rec_merge() would put this field of the record over another's. */
bool rec_is_given(const struct rec_field *field, const void *rec);
/* The sub-record or the map that is in this field of the record. */
const void *rec_below(const struct rec_field *field, const void *rec);
/* Of the member at this place: a list or map is set if it is not empty. */
bool rec_is_set(const struct rec_field *field, const void *at);
/* Unsets a field of a shallow copy, and frees nothing. */
void rec_forget(const struct rec_field *field, void *rec);
