/* SPDX-License-Identifier: Apache-2.0 */
/* Records into MessagePack, driven by their tables. A tree is made of those bytes. */
#include "common/record/mp.h"
#include "common/record/rec_internal.h"

bool rec_is_set(const struct rec_field *f, const void *at)
{
	switch (f->type) {
	case REC_TYPE_INT: return ((const struct rec_int *)at)->set;
	case REC_TYPE_ENUM: return enum_load(at).set;
	case REC_TYPE_BOOL: return ((const struct rec_bool *)at)->set;
	case REC_TYPE_STR:
	case REC_TYPE_IP:
	case REC_TYPE_TREE:
	case REC_TYPE_OBJECT:
	case REC_TYPE_PACKED: return ptr_load(at) != NULL;
	case REC_TYPE_STRLIST:
	case REC_TYPE_STRMAP:
	case REC_TYPE_SWITCHES:
	case REC_TYPE_SUB:
	case REC_TYPE_LIST:
		return f->flags & REC_KEEPS_EMPTY ? elements_load(f, at).v != NULL : elements_load(f, at).n > 0;
	}
	abort(); /* every type is above */
}

static void put_unset(const struct rec_field *f, struct buf *to)
{
	if (f->type == REC_TYPE_STR || f->type == REC_TYPE_IP)
		mp_put_text(to, "");
	else if (f->type == REC_TYPE_STRLIST || f->type == REC_TYPE_LIST)
		mp_put_list(to, 0);
	else
		mp_put_null(to);
}

static void put_field(const struct rec_field *f, const void *at, struct buf *to)
{
	switch (f->type) {
	case REC_TYPE_STR: mp_put_text(to, ptr_load(at)); break;
	case REC_TYPE_IP: mp_put_text(to, rec_ip_text(ptr_load(at))); break;
	case REC_TYPE_INT: mp_put_int(to, ((const struct rec_int *)at)->v); break;
	case REC_TYPE_BOOL: mp_put_bool(to, ((const struct rec_bool *)at)->v); break;
	case REC_TYPE_ENUM: mp_put_text(to, f->names[enum_load(at).v]); break;
	case REC_TYPE_TREE:
	case REC_TYPE_OBJECT: mp_encode(ptr_load(at), to); break;
	case REC_TYPE_PACKED: {
		const struct packed *packed = ptr_load(at);

		buf_put(to, packed->bytes, packed->len);
		break;
	}
	case REC_TYPE_SUB: rec_pack(f->sub, ptr_load(at), to); break;
	case REC_TYPE_STRLIST: {
		const struct strlist *l = at;

		mp_put_list(to, l->n);
		for (size_t i = 0; i < l->n; i++)
			mp_put_text(to, l->v[i]);
		break;
	}
	case REC_TYPE_STRMAP:
	case REC_TYPE_SWITCHES: {
		const struct strmap *m = at;

		mp_put_map(to, m->n);
		for (size_t i = 0; i < m->n; i++) {
			mp_put_text(to, m->v[i].key);
			if (f->type == REC_TYPE_SWITCHES)
				mp_put_bool(to, strcmp(m->v[i].value, REC_ON) == 0);
			else
				mp_put_text(to, m->v[i].value);
		}
		break;
	}
	case REC_TYPE_LIST: {
		const struct raw_list l = elements_load(f, at);

		mp_put_list(to, l.n);
		for (size_t i = 0; i < l.n; i++)
			rec_pack(f->sub, element(l, f->sub, i), to);
	}
	}
}

void rec_pack(const struct rec_desc *desc, const void *rec, struct buf *to)
{
	size_t n = 0;

	for (size_t i = 0; i < desc->n_fields; i++) {
		const struct rec_field *f = rec_field_at(desc, i);

		n += (f->flags & REC_ALWAYS) || rec_is_set(f, member_const(rec, f));
	}
	mp_put_map(to, n);
	for (size_t i = 0; i < desc->n_fields; i++) {
		const struct rec_field *f = rec_field_at(desc, i);
		const void *at = member_const(rec, f);
		const bool set = rec_is_set(f, at);

		if (!set && !(f->flags & REC_ALWAYS))
			continue;
		mp_put_text(to, f->name);
		if (set)
			put_field(f, at, to);
		else
			put_unset(f, to);
	}
}

json_t *rec_encode(const struct rec_desc *desc, const void *rec)
{
	cleanup_buf struct buf bytes = BUF_INIT;
	cleanup_mp_doc struct mp_doc doc = {};

	rec_pack(desc, rec, &bytes);
	return mp_tree(mp_open(&doc, bytes.data, bytes.len));
}

struct packed *rec_packed(const struct rec_desc *desc, const void *rec)
{
	cleanup_buf struct buf bytes = BUF_INIT;
	cleanup_mp_doc struct mp_doc doc = {};
	struct err err;

	rec_pack(desc, rec, &bytes);
	if (mp_check(mp_open(&doc, bytes.data, bytes.len), &err) < 0)
		return packed_take(mp_tree(&doc.root));
	return packed_of_bytes(bytes.data, bytes.len);
}
