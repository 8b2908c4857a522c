/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Members of records, by their fields' offsets. Their exact types are not known here, so they are
 * read and written by memcpy.
 */

#include <string.h>

#include "common/record/rec.h"

/* What a list member is, whatever its elements are; and any member that is a pointer begins like
 * one. */
struct raw_list {
	void *v;
	size_t n;
};

/* And what an enumeration is. */
struct raw_enum {
	int v;
	bool set;
};

static inline void *member(void *rec, const struct rec_field *f)
{
	return (char *)rec + f->offset;
}

static inline const void *member_const(const void *rec, const struct rec_field *f)
{
	return (const char *)rec + f->offset;
}

static inline void *ptr_load(const void *at)
{
	void *p;

	memcpy(&p, at, sizeof(p));
	return p;
}

static inline void ptr_store(void *at, const void *p)
{
	memcpy(at, &p, sizeof(p));
}

static inline struct raw_enum enum_load(const void *at)
{
	struct raw_enum e;

	memcpy(&e, at, sizeof(e));
	return e;
}

/* Texts, pairs of texts and sub-records are all elements that are records: the first two have one
 * field and two. */
extern const struct rec_desc rec_text, rec_pair;

static inline bool rec_is_map(const struct rec_field *f)
{
	return f->type == REC_TYPE_STRMAP || f->type == REC_TYPE_SWITCHES;
}

static inline const struct rec_desc *elements_desc(const struct rec_field *f)
{
	if (f->type == REC_TYPE_STRLIST)
		return &rec_text;
	return rec_is_map(f) ? &rec_pair : f->sub;
}

/* Of a list, a map or a sub-record, which is one element or none. */
static inline struct raw_list elements_load(const struct rec_field *f, const void *at)
{
	struct raw_list l;

	if (f->type == REC_TYPE_SUB)
		return (struct raw_list){.v = ptr_load(at), .n = ptr_load(at) != NULL};
	memcpy(&l, at, sizeof(l));
	return l;
}

static inline void *element(struct raw_list l, const struct rec_desc *desc, size_t i)
{
	return (char *)l.v + i * desc->size;
}

/* Of two members. */
bool rec_field_equal(const struct rec_field *f, const void *a, const void *b);
