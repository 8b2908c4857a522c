/* SPDX-License-Identifier: Apache-2.0 */
/* Records put on top of each other, and whether two of them agree. */
#include "common/record/mp.h"
#include "common/record/rec_internal.h"

static size_t member_size(enum rec_type type)
{
	switch (type) {
	case REC_TYPE_INT: return sizeof(struct rec_int);
	case REC_TYPE_BOOL: return sizeof(struct rec_bool);
	case REC_TYPE_ENUM: return sizeof(struct raw_enum);
	case REC_TYPE_STR:
	case REC_TYPE_IP:
	case REC_TYPE_TREE:
	case REC_TYPE_OBJECT:
	case REC_TYPE_PACKED:
	case REC_TYPE_SUB: return sizeof(void *);
	case REC_TYPE_STRLIST:
	case REC_TYPE_STRMAP:
	case REC_TYPE_SWITCHES:
	case REC_TYPE_LIST: return sizeof(struct raw_list);
	}
	abort(); /* every type is above */
}

/* Like rec_is_set(), also of an empty list that counts. */
static bool is_given(const struct rec_field *f, const void *at)
{
	return rec_is_set(f, at) || (f->flags & REC_CLEARS && elements_load(f, at).v);
}

bool rec_is_given(const struct rec_field *field, const void *rec)
{
	return is_given(field, member_const(rec, field));
}

const void *rec_below(const struct rec_field *field, const void *rec)
{
	const void *at = member_const(rec, field);

	return field->type == REC_TYPE_SUB ? ptr_load(at) : at;
}

void rec_forget(const struct rec_field *field, void *rec)
{
	memset(member(rec, field), 0, member_size(field->type));
}

/* --- merging ------------------------------------------------------------------------------ */

static void merge_map(struct strmap *to, const struct strmap *from)
{
	for (size_t i = 0; i < from->n; i++)
		strmap_set(to, from->v[i].key, from->v[i].value);
}

static void swap(void *a, void *b, size_t size)
{
	char kept[sizeof(struct raw_list)];

	memcpy(kept, a, size);
	memcpy(a, b, size);
	memcpy(b, kept, size);
}

/* What `to` has no longer is in `from` afterwards. */
static void merge_from(const struct rec_desc *desc, void *to, void *from)
{
	for (size_t i = 0; i < desc->n_fields; i++) {
		const struct rec_field *f = rec_field_at(desc, i);
		void *a = member(to, f), *b = member(from, f);

		if (!is_given(f, b))
			continue;
		if (f->type == REC_TYPE_SUB && rec_is_set(f, a))
			merge_from(f->sub, ptr_load(a), ptr_load(b));
		else if (rec_is_map(f))
			merge_map(a, b);
		else
			swap(a, b, member_size(f->type));
	}
}

void rec_merge(const struct rec_desc *desc, void *to, const void *from)
{
	cleanup_free void *copy = xcalloc(1, desc->size);

	rec_copy(desc, copy, from);
	merge_from(desc, to, copy);
	rec_fini(desc, copy);
}

/* --- agreement ---------------------------------------------------------------------------- */

[[nodiscard]] static int differ(const struct mp_path *at, const char *root, struct err *err)
{
	(void)err_set(err, ERR_INVALID, "has different values");
	return mp_wrap_path(err, root, at);
}

[[nodiscard]] static int check_maps(const struct mp_path *at, const char *root, const struct strmap *a,
	const struct strmap *b, struct err *err)
{
	for (size_t i = 0; i < a->n; i++) {
		const char *key = a->v[i].key, *other = strmap_get(b, key);
		const struct mp_path here = {.up = at, .key = {key, strlen(key)}};

		if (other && strcmp(other, a->v[i].value) != 0)
			return differ(&here, root, err);
	}
	return 0;
}

[[nodiscard]] static int check_agree(const struct mp_path *at, const struct rec_desc *desc, const char *root,
	const void *a, const void *b, struct err *err)
{
	for (size_t i = 0; i < desc->n_fields; i++) {
		const struct rec_field *f = rec_field_at(desc, i);
		const struct mp_path here = {.up = at, .key = {f->name, strlen(f->name)}};
		const void *x = member_const(a, f), *y = member_const(b, f);

		if (!is_given(f, x) || !is_given(f, y))
			continue;
		if (f->type == REC_TYPE_SUB) {
			if (check_agree(&here, f->sub, root, ptr_load(x), ptr_load(y), err) < 0)
				return -1;
		} else if (rec_is_map(f)) {
			if (check_maps(&here, root, x, y, err) < 0)
				return -1;
		} else if (!rec_field_equal(f, x, y)) {
			return differ(&here, root, err);
		}
	}
	return 0;
}

int rec_check_agree(
	const struct rec_desc *desc, const char *root, const void *a, const void *b, struct err *err)
{
	return check_agree(NULL, desc, root, a, b, err);
}
