/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records from MessagePack, driven by their tables. There is one decoder, and it reads msgpack-c's
 * objects. A tree of Jansson is turned into those first.
 *
 * A map's members come in any order. They are looked through once, to find out where each field's
 * value is, and then the fields are read in the order of their table. The writer mostly has the same
 * table, so that a field's name is mostly the one after the last.
 */
#include <assert.h>
#include <inttypes.h>
#include <strings.h>

#include "common/base/cli.h"
#include "common/record/mp.h"
#include "common/record/rec_internal.h"
#include "common/record/spelling.h"

#define MAX_FIELDS 64 /* of a record: where their values are is kept on the stack */

struct decoder {
	enum rec_mode mode;
	const char *root;
	const json_t *tree; /* that the objects were made of, or NULL */
	const struct rec_source *source;
	struct err *err;
	const struct rec_desc *top; /* of the whole tree */
};

/* --- what is wrong ------------------------------------------------------------------------ */

/* The value in the tree; NULL if a name is written otherwise there, or nothing is. */
static json_t *node_at(const json_t *tree, const struct mp_path *at)
{
	const json_t *up = at->up ? node_at(tree, at->up) : tree;

	return at->key.v ? json_object_getn(up, at->key.v, at->key.len)
			 : json_array_get(up, at->index);
}

/* That of the innermost value whose line is known, or 0. */
static unsigned line_of(const struct decoder *d, const struct mp_path *at)
{
	unsigned line = 0;

	for (; at && !line; at = at->up)
		line = d->source->line(d->source, node_at(d->tree, at));
	return line ? line : d->source->line(d->source, d->tree);
}

static bool collects(const struct decoder *d)
{
	return d->source && d->source->mistakes;
}

void rec_source_add_mistake(const struct rec_source *source, const struct err *err)
{
	cleanup_free char *path = xmemdup0(err_from_path(err), err->path_len);

	if (source->mistakes)
		strlist_add(source->mistakes, err->message);
	if (source->by_path)
		strmap_put(source->by_path, path, err_from_path(err));
}

/* Puts path, line and file in front of what is in err. */
static int fail_at(const struct decoder *d, const struct mp_path *at)
{
	unsigned line;

	(void)mp_wrap_path(d->err, d->root, at);
	if (!d->source)
		return -1;
	line = line_of(d, at);
	(void)(line ? err_wrap(d->err, "%s:%u", d->source->name, line)
		    : err_wrap(d->err, "%s", d->source->name));
	rec_source_add_mistake(d->source, d->err);
	return -1;
}

__attribute__((format(printf, 3, 4), cold)) static int fail(
	const struct decoder *d, const struct mp_path *at, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	(void)err_vset(d->err, ERR_INVALID, fmt, ap);
	va_end(ap);
	return fail_at(d, at);
}

static const char *const type_names[] = {
	[MP_NULL] = "null",
	[MP_BOOL] = "a boolean",
	[MP_INT] = "a number",
	[MP_REAL] = "a number",
	[MP_TEXT] = "a text",
	[MP_LIST] = "a list",
	[MP_MAP] = "a map",
};

#define DIGITS_SIZE 24

/* The value, as the type that the field has if it is a number that can stand for one. */
static msgpack_object coerce(const struct decoder *d, const struct rec_field *f, enum rec_type type,
	msgpack_object v, char digits[static DIGITS_SIZE])
{
	if (d->tree && mp_type(&v) == MP_REAL && is_whole_number(v.via.f64))
		v = (msgpack_object){MSGPACK_OBJECT_NEGATIVE_INTEGER, {.i64 = (int64_t)v.via.f64}};
	if (f->flags & REC_NUMERIC && type == REC_TYPE_STR && mp_type(&v) == MP_INT) {
		const int len = snprintf(digits, DIGITS_SIZE, "%" PRId64, v.via.i64);

		v = (msgpack_object){MSGPACK_OBJECT_STR, {.str = {(uint32_t)len, digits}}};
	}
	return v;
}

/* --- single values ------------------------------------------------------------------------ */

static size_t bound(const struct rec_field *f, size_t otherwise)
{
	return f->max > 0 ? (size_t)f->max : otherwise;
}

/* The usual spelling of a text, the caller's; NULL: it has no other. */
static char *respell(const struct rec_field *f, const char *text)
{
	char *mac = f->flags & REC_MAC ? spelling_of_mac(text) : NULL;

	if (mac)
		return mac;
	if (f->flags & REC_PCI_ADDR)
		return spelling_of_pci_addr(text);
	if (f->flags & REC_PCI_ID)
		return spelling_of_pci_id(text);
	return f->flags & REC_DRIVER ? spelling_of_driver(text) : NULL;
}

/* The text is at *ret afterwards, also one that is refused. */
static int decode_text(const struct decoder *d, const struct mp_path *at,
	const struct rec_field *f, struct mp_text from, size_t max, char **ret)
{
	char *text = *ret = xmemdup0(from.v, from.len), *usual;

	if (strlen(text) != from.len)
		return fail(d, at, "contains a NUL byte");
	if (from.len > max)
		return fail(d, at, "is %zu bytes long, at most %zu are allowed", from.len, max);
	if (from.len == 0 && (f->flags & REC_REQUIRED))
		return fail(d, at, "must not be empty");
	usual = d->tree ? respell(f, text) : NULL;
	if (usual) {
		free(text);
		text = *ret = usual;
	}
	if (f->check && f->check(text, d->err) < 0)
		return fail_at(d, at);
	return 0;
}

/* Decodes a field whose value is one text. */
static int decode_text_field(const struct decoder *d, const struct mp_path *at,
	const struct rec_field *f, struct mp_text from, void *to)
{
	cleanup_free char *text = NULL;

	if (decode_text(d, at, f, from, bound(f, REC_MAX_TEXT), &text) < 0)
		return -1;
	if (f->type == REC_TYPE_IP)
		ptr_store(to, rec_ip_new(text));
	else
		ptr_store(to, take_ptr(text));
	return 0;
}

static int decode_int(const struct decoder *d, const struct mp_path *at,
	const struct rec_field *f, int64_t v, struct rec_int *ret)
{
	if (v < f->min || v > f->max)
		return fail(d, at, "%" PRId64 " is out of range %" PRId64 "..%" PRId64, v,
			f->min, f->max);
	*ret = (struct rec_int){.v = v, .set = true};
	return 0;
}

static int refuse_name(const struct decoder *d, const struct mp_path *at,
	const struct rec_field *f, const msgpack_object *v)
{
	cleanup_buf struct buf names = BUF_INIT;

	for (size_t i = 0; f->names[i]; i++)
		buf_printf(&names, "%s%s", i ? ", " : "", f->names[i]);
	if (mp_type(v) != MP_TEXT)
		return fail(d, at, "must be one of %s, not %s", names.data, type_names[mp_type(v)]);
	(void)err_set(d->err, ERR_INVALID, "must be one of %s, not \"%.*s\"", names.data,
		(int)MIN(v->via.str.size, 64), mp_text(v).v);
	str_sanitize(d->err->message); /* what is cut may have been in a character */
	return fail_at(d, at);
}

/* Where the names of fields may have any case, these may, too. */
static bool is_name(const struct decoder *d, struct mp_text text, const char *name)
{
	if (d->mode != REC_LENIENT_CASE && d->mode != REC_STRICT_CASE)
		return mp_text_is(text, name);
	return text.len == strlen(name) && strncasecmp(text.v, name, text.len) == 0;
}

static int decode_enum(const struct decoder *d, const struct mp_path *at,
	const struct rec_field *f, const msgpack_object *v, void *to)
{
	struct raw_enum found = {0, true};

	while (f->names[found.v] && !is_name(d, mp_text(v), f->names[found.v]))
		found.v++;
	if (!f->names[found.v])
		return refuse_name(d, at, f, v);
	memcpy(to, &found, sizeof(found));
	return 0;
}

static unsigned depth_of(const msgpack_object *v)
{
	unsigned deepest = 0;

	for (uint32_t i = 0; mp_type(v) == MP_LIST && i < v->via.array.size; i++) {
		const unsigned depth = depth_of(&v->via.array.ptr[i]);

		deepest = MAX(deepest, depth);
	}
	for (uint32_t i = 0; mp_type(v) == MP_MAP && i < v->via.map.size; i++) {
		const unsigned depth = depth_of(&v->via.map.ptr[i].val);

		deepest = MAX(deepest, depth);
	}
	return deepest + (mp_type(v) == MP_LIST || mp_type(v) == MP_MAP);
}

static int decode_packed(
	const struct decoder *d, const struct mp_path *at, const msgpack_object *v, void *to)
{
	cleanup_buf struct buf bytes = BUF_INIT;

	mp_put(&bytes, v);
	if (bytes.len > REC_MAX_PACKED)
		return fail(d, at, "takes %zu bytes, at most %d are allowed", bytes.len, REC_MAX_PACKED);
	if (depth_of(v) > REC_MAX_PACKED_DEPTH)
		return fail(d, at, "is nested deeper than %d levels", REC_MAX_PACKED_DEPTH);
	ptr_store(to, packed_of_bytes(bytes.data, bytes.len));
	return 0;
}

/* The node itself where there is one: its line is known. */
static int decode_tree(
	const struct decoder *d, const struct mp_path *at, const msgpack_object *v, void *to)
{
	json_t *node = node_at(d->tree, at);

	ptr_store(to, node ? json_incref(node) : mp_tree(v));
	return 0;
}

/* --- values of another type --------------------------------------------------------------- */

/* What each type of field is outside. A tree is anything. */
static const struct {
	enum mp_type type;
	const char *name;
} expected[] = {
	[REC_TYPE_STR] = {MP_TEXT, "a text"},
	[REC_TYPE_INT] = {MP_INT, "a whole number"},
	[REC_TYPE_BOOL] = {MP_BOOL, "true or false"},
	[REC_TYPE_ENUM] = {MP_TEXT, "a text"},
	[REC_TYPE_STRLIST] = {MP_LIST, "a list of texts"},
	[REC_TYPE_STRMAP] = {MP_MAP, "a map of texts"},
	[REC_TYPE_SWITCHES] = {MP_MAP, "a map to true or false"},
	[REC_TYPE_TREE] = {MP_INVALID, NULL},
	[REC_TYPE_OBJECT] = {MP_MAP, "a map"},
	[REC_TYPE_PACKED] = {MP_MAP, "a map"},
	[REC_TYPE_SUB] = {MP_MAP, "a map"},
	[REC_TYPE_LIST] = {MP_LIST, "a list"},
};

/* Words that YAML reads as false and true, in turn. */
static const char *const booleans[] = {"off", "on", "no", "yes", "false", "true"};

/* Whether the field takes this text. If not, the reason is in d->err. */
static bool takes_text(const struct decoder *d, const struct rec_field *f, const char *text)
{
	const struct decoder quiet = {.root = "", .tree = d->tree, .err = d->err};
	cleanup_free char *copy = NULL;

	return decode_text(&quiet, NULL, f, (struct mp_text){text, strlen(text)}, REC_MAX_TEXT, &copy) == 0;
}

/* The same for a number or boolean in quotes. Its spelling is lost, so the usual ones are tried. */
static bool takes_quoted(const struct decoder *d, const struct rec_field *f, const msgpack_object *v)
{
	char digits[DIGITS_SIZE];

	if (mp_type(v) == MP_BOOL) {
		for (size_t i = v->via.boolean; i < ARRAY_SIZE(booleans); i += 2)
			if (takes_text(d, f, booleans[i]))
				return true;
		return false;
	}
	if (mp_type(v) == MP_INT)
		(void)snprintf(digits, sizeof(digits), "%" PRId64, v->via.i64);
	else
		(void)snprintf(digits, sizeof(digits), "%.15g", v->via.f64);
	return takes_text(d, f, digits);
}

static bool takes_unquoted(const struct rec_field *f, enum rec_type type, struct mp_text from)
{
	cleanup_free char *text = xmemdup0(from.v, from.len);
	int64_t number;

	for (size_t i = 0; type == REC_TYPE_BOOL && i < ARRAY_SIZE(booleans); i++)
		if (strcasecmp(text, booleans[i]) == 0)
			return true;
	return type == REC_TYPE_INT && parse_i64(text, f->min, f->max, &number) == 0;
}

static void put_field_names(struct buf *to, const struct rec_desc *desc)
{
	for (size_t i = 0; i < desc->n_fields; i++)
		buf_printf(to, "%s%s", i ? ", " : "", rec_field_at(desc, i)->name);
}

/* YAML decides the type of a value by its quotes. Advice is given only if it leads to a valid value. */
static int refuse_type(const struct decoder *d, const struct mp_path *at, const struct rec_field *f,
	enum rec_type type, const msgpack_object *v)
{
	const bool is_single = mp_type(v) != MP_LIST && mp_type(v) != MP_MAP && mp_type(v) != MP_NULL;
	cleanup_buf struct buf advice = BUF_INIT;

	if (type == REC_TYPE_ENUM)
		return refuse_name(d, at, f, v);
	if (type == REC_TYPE_INT && mp_type(v) == MP_REAL)
		return fail(d, at, "must be a whole number, not %.15g", v->via.f64);
	if (type == REC_TYPE_STR && is_single && !takes_quoted(d, f, v))
		return fail_at(d, at);
	if (type == REC_TYPE_STR && is_single) {
		/* as a sysctl's value, "true" would be refused only by the kernel */
		buf_puts(&advice, f->flags & REC_NUMERIC && mp_type(v) == MP_BOOL ? ": write a number, like 1 or 0"
									       : ": put it in quotes");
	} else if (mp_type(v) == MP_TEXT && takes_unquoted(f, type, mp_text(v))) {
		buf_puts(&advice, ": write it without quotes");
	} else if (type == REC_TYPE_INT && is_single) {
		buf_printf(&advice, ": the range is %" PRId64 "..%" PRId64, f->min, f->max);
	} else if (is_single && (type == REC_TYPE_STRLIST || f->flags & REC_SHORT)) {
		buf_puts(&advice, ": put it in brackets");
	} else if (f->sub && f->sub->n_fields == 0 && f->name) {
		buf_printf(&advice, ": write \"%s: {}\", or leave it out", f->name);
	} else if (f->sub && f->sub->n_fields > 0 && is_single) {
		buf_printf(&advice, ": %s has the fields ", type == REC_TYPE_LIST ? "each element" : "it");
		put_field_names(&advice, f->sub);
		if (mp_type(v) == MP_BOOL && f->type == REC_TYPE_SUB && f->name)
			buf_printf(&advice, "; to set none of them, write \"%s: {}\"", f->name);
	}
	return fail(d, at, "must be %s, not %s%s", expected[type].name, type_names[mp_type(v)],
		advice.data ? advice.data : "");
}

/* type: that of the field, or of its elements. */
static int check_type(const struct decoder *d, const struct mp_path *at, const struct rec_field *f,
	enum rec_type type, const msgpack_object *v)
{
	return type == REC_TYPE_TREE || mp_type(v) == expected[type].type ? 0 : refuse_type(d, at, f, type, v);
}

/* --- lists and maps ----------------------------------------------------------------------- */

static int decode_record(const struct decoder *d, const struct mp_path *at,
	const struct rec_desc *desc, const msgpack_object *map, void *rec);

/* A text in a list or map of them. */
static int decode_text_in(const struct decoder *d, const struct mp_path *at,
	const struct rec_field *f, const msgpack_object *value, char **ret)
{
	char digits[DIGITS_SIZE];
	const msgpack_object v = coerce(d, f, REC_TYPE_STR, *value, digits);

	if (check_type(d, at, f, REC_TYPE_STR, &v) < 0)
		return -1;
	return decode_text(d, at, f, mp_text(&v), REC_MAX_TEXT, ret);
}

static int decode_pair(const struct decoder *d, const struct mp_path *at,
	const struct rec_field *f, const msgpack_object_kv *pair, struct strmap_entry *ret)
{
	const struct rec_field any = {.flags = f->flags & REC_NUMERIC}; /* the rest of f is about the key */
	const struct mp_path here = {.up = at, .key = mp_text(&pair->key)};

	if (decode_text(d, &here, f, here.key, REC_MAX_TEXT, &ret->key) < 0)
		return -1;
	if (f->type != REC_TYPE_SWITCHES)
		return decode_text_in(d, &here, &any, &pair->val, &ret->value);
	if (check_type(d, &here, f, REC_TYPE_BOOL, &pair->val) < 0)
		return -1;
	ret->value = xstrdup(pair->val.via.boolean ? REC_ON : REC_OFF);
	return 0;
}

/* An element that may be a text. */
static int decode_short(const struct decoder *d, const struct mp_path *at,
	const struct rec_desc *desc, const msgpack_object *v, void *rec)
{
	if (mp_type(v) != MP_TEXT)
		return decode_record(d, at, desc, v, rec);
	return decode_text_field(d, at, rec_field_at(desc, 0), mp_text(v), member(rec, rec_field_at(desc, 0)));
}

static int decode_elements(const struct decoder *d, const struct mp_path *at,
	const struct rec_field *f, const msgpack_object *v, void *to)
{
	const uint32_t n = rec_is_map(f) ? v->via.map.size : v->via.array.size;
	const size_t max = bound(f, REC_MAX_ITEMS);
	struct raw_list l = {};
	int r = 0;

	if (n > max)
		return fail(d, at, "has %u elements, at most %zu %s allowed", n, max, max == 1 ? "is" : "are");
	if (n == 0 && f->flags & REC_REQUIRED)
		return fail(d, at, "must not be empty");
	if (n == 0 && !(f->flags & REC_CLEARS))
		return 0;
	l.v = xcalloc(MAX(n, 1), elements_desc(f)->size);
	while ((r == 0 || collects(d)) && l.n < n) {
		const struct mp_path here = {.up = at, .index = l.n};
		/* counted before it is decoded: half an element is freed with the rest */
		void *one = element(l, elements_desc(f), l.n++);

		if (f->flags & REC_SHORT)
			r |= decode_short(d, &here, f->sub, &v->via.array.ptr[here.index], one);
		else if (f->type == REC_TYPE_LIST)
			r |= decode_record(d, &here, f->sub, &v->via.array.ptr[here.index], one);
		else if (rec_is_map(f))
			r |= decode_pair(d, at, f, &v->via.map.ptr[here.index], one);
		else
			r |= decode_text_in(d, &here, f, &v->via.array.ptr[here.index], one);
	}
	memcpy(to, &l, sizeof(l));
	return r;
}

/* --- records ------------------------------------------------------------------------------ */

static int decode_field(const struct decoder *d, const struct mp_path *at,
	const struct rec_field *f, const msgpack_object *value, void *to)
{
	char digits[DIGITS_SIZE];
	const msgpack_object v = coerce(d, f, f->type, *value, digits);

	if (check_type(d, at, f, f->type == REC_TYPE_IP ? REC_TYPE_STR : f->type, &v) < 0)
		return -1;
	switch (f->type) {
	case REC_TYPE_STR:
	case REC_TYPE_IP: return decode_text_field(d, at, f, mp_text(&v), to);
	case REC_TYPE_INT: return decode_int(d, at, f, v.via.i64, to);
	case REC_TYPE_BOOL:
		*(struct rec_bool *)to = (struct rec_bool){.v = v.via.boolean, .set = true};
		return 0;
	case REC_TYPE_ENUM: return decode_enum(d, at, f, &v, to);
	case REC_TYPE_TREE:
	case REC_TYPE_OBJECT: return decode_tree(d, at, value, to);
	case REC_TYPE_PACKED: return decode_packed(d, at, value, to);
	case REC_TYPE_SUB:
		ptr_store(to, xcalloc(1, f->sub->size));
		return decode_record(d, at, f->sub, value, ptr_load(to));
	case REC_TYPE_STRLIST:
	case REC_TYPE_STRMAP:
	case REC_TYPE_SWITCHES:
	case REC_TYPE_LIST: return decode_elements(d, at, f, value, to);
	}
	abort(); /* every type is above */
}

/* The field of this name, looked for from `from` on and around; n_fields: none. */
static size_t find_field(
	const struct rec_desc *desc, struct mp_text name, size_t from, bool any_case)
{
	for (size_t i = 0; i < desc->n_fields; i++) {
		const size_t at = (from + i) % desc->n_fields;
		const char *own = rec_field_at(desc, at)->name;

		if (any_case ? strlen(own) == name.len && strncasecmp(own, name.v, name.len) == 0
			     : mp_text_is(name, own))
			return at;
	}
	return desc->n_fields;
}

/* Returns the table of the record at this place, and appends its path, with a dot before each name. */
static const struct rec_desc *record_at(const struct decoder *d, const struct mp_path *at, struct buf *path)
{
	const struct rec_desc *up = at ? record_at(d, at->up, path) : d->top;

	if (at && at->key.v) {
		buf_printf(path, ".%.*s", (int)at->key.len, at->key.v);
		return rec_field_at(up, find_field(up, at->key, 0, false))->sub;
	}
	if (at)
		buf_printf(path, "[%zu]", at->index);
	return up;
}

/* Appends " or PATH" for each field of this name in the record at path; with deep also in its records. */
static void find_places(const struct decoder *d, const struct rec_desc *desc, const char *path,
	struct mp_text name, bool deep, struct buf *to)
{
	const size_t found = find_field(desc, name, 0, true);
	const char *dot = strrchr(d->root, '.');

	if (found < desc->n_fields) /* alone, a name at the top would only repeat what was written */
		buf_printf(to, " or %s.%s", *path ? path + 1 : dot ? dot + 1 : d->root, rec_field_at(desc, found)->name);
	for (size_t i = 0; deep && i < desc->n_fields; i++) {
		const struct rec_field *f = rec_field_at(desc, i);
		cleanup_free char *below = NULL;

		if (!f->sub)
			continue;
		below = xasprintf("%s.%s%s", path, f->name, f->type == REC_TYPE_LIST ? "[]" : "");
		find_places(d, f->sub, below, name, true, to);
	}
}

/* Where a field of this name belongs: in a record around it, or in the nearest branch that has one. */
static void find_right_places(const struct decoder *d, const struct mp_path *at, struct buf *to)
{
	for (const struct mp_path *step = at; step; step = step->up) {
		cleanup_buf struct buf path = BUF_INIT;
		const struct rec_desc *desc = record_at(d, step->up, &path);

		if (step->key.v)
			find_places(d, desc, path.data ? path.data : "", at->key, to->len == 0, to);
	}
}

/* Appends " or NAME" for each field whose name begins with this word, as rangeStart does with range. */
static void find_longer_names(const struct rec_desc *desc, struct mp_text word, struct buf *to)
{
	for (size_t i = 0; i < desc->n_fields; i++) {
		const char *name = rec_field_at(desc, i)->name;

		if (strlen(name) > word.len && memcmp(name, word.v, word.len) == 0 &&
			name[word.len] >= 'A' && name[word.len] <= 'Z')
			buf_printf(to, " or %s", name);
	}
}

static int refuse_unknown(
	const struct decoder *d, const struct mp_path *at, const struct rec_desc *desc)
{
	cleanup_buf struct buf names = BUF_INIT, places = BUF_INIT;
	size_t best_distance = SIZE_MAX, distance;
	const char *nearest = NULL;

	for (size_t i = 0; i < desc->n_fields; i++) {
		const char *name = rec_field_at(desc, i)->name;

		if (strlen(name) <= CLI_NEAR_MAX &&
			cli_is_near(at->key.v, at->key.len, name, &distance) &&
			distance < best_distance) {
			best_distance = distance;
			nearest = name;
		}
	}
	if (find_field(desc, at->key, 0, true) == desc->n_fields) /* else only its case is wrong */
		find_right_places(d, at, &places);
	if (places.len > 0) {
		if (best_distance == 1) /* one wrong letter is as likely as a wrong level */
			buf_printf(&names, " or %s", nearest);
		find_longer_names(desc, at->key, &names);
		buf_printf(&names, "%s", places.data);
		return fail(d, at, "is not a field of %s; did you mean %s?", desc->name, names.data + strlen(" or "));
	}
	put_field_names(&names, desc);
	if (nearest) /* first, because a long list is cut off */
		return fail(d, at, "is not a field of %s; did you mean %s? The fields are: %s", desc->name, nearest, names.data);
	return fail(d, at, "is not a field of %s; these are: %s", desc->name, names.data ? names.data : "none");
}

/* Whether one of the pairs behind this one has the same name in another case. */
static int refuse_twin(
	const struct decoder *d, const struct mp_path *at, const msgpack_object_map *map, uint32_t own)
{
	for (uint32_t i = own + 1; i < map->size; i++) {
		const struct mp_text other = mp_text(&map->ptr[i].key);

		if (other.len == at->key.len && strncasecmp(other.v, at->key.v, other.len) == 0)
			return fail(d, at, "is there twice: %.*s is the same name",
				(int)other.len, other.v);
	}
	return 0;
}

/* Sets where the fields' values are. */
static int find_values(const struct decoder *d, const struct mp_path *at,
	const struct rec_desc *desc, const msgpack_object_map *map,
	const msgpack_object *values[static MAX_FIELDS])
{
	const bool any_case = d->mode == REC_LENIENT_CASE || d->mode == REC_STRICT_CASE;
	const bool strict = d->mode == REC_STRICT || d->mode == REC_STRICT_CASE;
	size_t next = 0;
	int r = 0;

	for (uint32_t k = 0; k < map->size; k++) {
		const struct mp_path here = {.up = at, .key = mp_text(&map->ptr[k].key)};
		const msgpack_object *value = &map->ptr[k].val;
		size_t i = find_field(desc, here.key, next, false);

		if (i < desc->n_fields) {
			values[i] = value;
			next = i + 1;
		} else if (any_case) { /* a name that is written exactly goes first */
			i = find_field(desc, here.key, 0, true);
			if (i < desc->n_fields && !values[i])
				values[i] = value;
		}
		if (strict && i == desc->n_fields)
			r = refuse_unknown(d, &here, desc);
		else if (strict && any_case && refuse_twin(d, &here, map, k) < 0)
			r = -1;
		if (r < 0 && !collects(d))
			return -1;
	}
	return r;
}

static int decode_member(const struct decoder *d, const struct mp_path *at,
	const struct rec_field *f, const msgpack_object *value, void *rec)
{
	const struct mp_path here = {.up = at, .key = {f->name, strlen(f->name)}};

	if (value && mp_type(value) != MP_NULL)
		return decode_field(d, &here, f, value, member(rec, f));
	return f->flags & REC_REQUIRED ? fail(d, &here, "is required") : 0;
}

static int decode_record(const struct decoder *d, const struct mp_path *at,
	const struct rec_desc *desc, const msgpack_object *map, void *rec)
{
	const msgpack_object *values[MAX_FIELDS] = {};
	int r;

	assert(desc->n_fields <= MAX_FIELDS);
	if (mp_type(map) != MP_MAP)
		return refuse_type(d, at, &(const struct rec_field){.sub = desc}, REC_TYPE_SUB, map);
	r = find_values(d, at, desc, &map->via.map, values);
	for (size_t i = 0; (r == 0 || collects(d)) && i < desc->n_fields; i++)
		r |= decode_member(d, at, rec_field_at(desc, i), values[i], rec);
	if (r < 0)
		return -1;
	if (desc->check && desc->check(rec, d->err) < 0)
		return fail_at(d, at);
	return 0;
}

static int decode(
	const struct decoder *d, const struct rec_desc *desc, const msgpack_object *map, void *rec)
{
	if (decode_record(d, NULL, desc, map, rec) == 0)
		return 0;
	rec_fini(desc, rec);
	return -1;
}

int rec_unpack(const struct rec_desc *desc, const msgpack_object *from, void *rec, struct err *err)
{
	const struct decoder d = {.mode = REC_LENIENT, .root = "", .err = err};

	return decode(&d, desc, from, rec);
}

int rec_from_packed(const struct rec_desc *desc, const struct packed *from, void *rec, struct err *err)
{
	cleanup_mp_doc struct mp_doc doc = {};

	return rec_unpack(desc, packed_unpack(&doc, from), rec, err);
}

int rec_decode(const struct rec_desc *desc, const json_t *tree, enum rec_mode mode,
	const char *root, const struct rec_source *source, void *rec, struct err *err)
{
	const struct decoder d = {mode, root, tree, source, err, desc};
	cleanup_mp_doc struct mp_doc doc = {};

	return decode(&d, desc, mp_of_tree(&doc, tree), rec);
}
