/* SPDX-License-Identifier: Apache-2.0 */
/* Recursion is as deep as the scan lets a message be, or as a tree of this process is. */
#include "common/record/mp.h"

#include "common/record/json_member.h"

#define ZONE_CHUNK 1000 /* most values are small, and malloc() is fastest up to here */

/* --- reading ------------------------------------------------------------------------------ */

void mp_doc_fini(struct mp_doc *doc)
{
	msgpack_zone_free(doc->zone);
	*doc = (struct mp_doc){};
}

static void begin_doc(struct mp_doc *doc)
{
	mp_doc_fini(doc);
	doc->zone = msgpack_zone_new(ZONE_CHUNK);
	if (!doc->zone)
		out_of_memory();
}

/* What is nested too deeply for msgpack-c is null, which no reader takes for a record. */
const msgpack_object *mp_open(struct mp_doc *doc, const void *data, size_t len)
{
	begin_doc(doc);
	if (msgpack_unpack(data, len, NULL, doc->zone, &doc->root) <= 0)
		doc->root.type = MSGPACK_OBJECT_NIL;
	return &doc->root;
}

ssize_t mp_read(struct mp_doc *doc, const void *data, size_t len, size_t max_bytes, struct err *err)
{
	struct mp_scan scan = {};
	const int rc = mp_scan(&scan, data, len, max_bytes, err);

	if (rc == 0)
		return err_set(err, ERR_INVALID, "a message is cut short");
	return rc < 0 || mp_check(mp_open(doc, data, scan.at), err) < 0 ? -1 : (ssize_t)scan.at;
}

enum mp_type mp_type(const msgpack_object *value)
{
	static const enum mp_type types[] = {
		[MSGPACK_OBJECT_NIL] = MP_NULL,
		[MSGPACK_OBJECT_BOOLEAN] = MP_BOOL,
		[MSGPACK_OBJECT_POSITIVE_INTEGER] = MP_INT,
		[MSGPACK_OBJECT_NEGATIVE_INTEGER] = MP_INT,
		[MSGPACK_OBJECT_FLOAT32] = MP_REAL,
		[MSGPACK_OBJECT_FLOAT64] = MP_REAL,
		[MSGPACK_OBJECT_STR] = MP_TEXT,
		[MSGPACK_OBJECT_ARRAY] = MP_LIST,
		[MSGPACK_OBJECT_MAP] = MP_MAP,
	};

	return value ? types[value->type] : MP_NULL;
}

char *mp_strdup(const msgpack_object *value)
{
	return mp_type(value) == MP_TEXT ? xmemdup0(mp_text(value).v, value->via.str.size) : NULL;
}

const msgpack_object *mp_find(const msgpack_object *map, const char *key)
{
	for (uint32_t i = 0; mp_type(map) == MP_MAP && i < map->via.map.size; i++)
		if (mp_text_is(mp_text(&map->via.map.ptr[i].key), key))
			return &map->via.map.ptr[i].val;
	return NULL;
}

static void put_path(struct buf *out, const struct mp_path *at)
{
	if (!at)
		return;
	put_path(out, at->up);
	if (at->key.v)
		buf_printf(out, "%s%.*s", out->len ? "." : "", (int)at->key.len, at->key.v);
	else
		buf_printf(out, "[%zu]", at->index);
}

int mp_wrap_path(struct err *err, const char *root, const struct mp_path *at)
{
	cleanup_buf struct buf path = BUF_INIT;

	buf_puts(&path, root);
	put_path(&path, at);
	return path.len ? err_wrap_field(err, "%s", path.data) : -1;
}

/* --- what the scan cannot see ------------------------------------------------------------- */

#define SHOWN_KEY 64 /* bytes of a key that a message repeats */
#define FEW_KEYS  32 /* comparing each with each is faster than sorting them */

[[nodiscard]] static int refuse(struct err *err, const struct mp_path *at, const char *why)
{
	(void)err_set(err, ERR_INVALID, "%s", why);
	return mp_wrap_path(err, "", at);
}

static int compare_keys(const void *a, const void *b)
{
	const struct mp_text *x = a, *y = b;

	if (x->len != y->len)
		return x->len < y->len ? -1 : 1;
	return memcmp(x->v, y->v, x->len);
}

/* May sort them. NULL: there is none. */
static const struct mp_text *find_repeated(struct mp_text *keys, size_t n)
{
	const bool are_few = n <= FEW_KEYS;

	if (!are_few)
		qsort(keys, n, sizeof(*keys), compare_keys);
	for (size_t i = 1; i < n; i++)
		for (size_t j = are_few ? 0 : i - 1; j < i; j++)
			if (compare_keys(&keys[j], &keys[i]) == 0)
				return &keys[i];
	return NULL;
}

[[nodiscard]] static int check_unique(struct mp_text *keys, size_t n, const struct mp_path *at, struct err *err)
{
	const struct mp_text *key = find_repeated(keys, n);

	if (!key)
		return 0;
	(void)err_set(err, ERR_INVALID, "a map has the key \"%.*s\" twice", (int)MIN(key->len, SHOWN_KEY), key->v);
	return mp_wrap_path(err, "", at);
}

[[nodiscard]] static int check_value(const msgpack_object *v, const struct mp_path *at, struct err *err);

[[nodiscard]] static int check_pair(const msgpack_object_kv *pair, const struct mp_path *at, struct err *err)
{
	const struct mp_text key = mp_text(&pair->key);
	const struct mp_path here = {.up = at, .key = {key.v, MIN(key.len, SHOWN_KEY)}};

	if (memchr(key.v, '\0', key.len))
		return refuse(err, at, "a map's key contains a NUL byte");
	if (!utf8_valid(key.v, key.len))
		return refuse(err, at, "a map's key is not UTF-8");
	return check_value(&pair->val, &here, err);
}

[[nodiscard]] static int check_map(const msgpack_object_map *map, const struct mp_path *at, struct err *err)
{
	struct mp_text few[FEW_KEYS], *keys = map->size <= FEW_KEYS ? few : xcalloc(map->size, sizeof(*keys));
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < map->size; i++) {
		keys[i] = mp_text(&map->ptr[i].key);
		r = check_pair(&map->ptr[i], at, err);
	}
	if (r == 0)
		r = check_unique(keys, map->size, at, err);
	if (keys != few)
		free(keys);
	return r;
}

static int check_value(const msgpack_object *v, const struct mp_path *at, struct err *err)
{
	if (mp_type(v) == MP_TEXT && !utf8_valid(mp_text(v).v, v->via.str.size))
		return refuse(err, at, "a text is not UTF-8");
	for (uint32_t i = 0; mp_type(v) == MP_LIST && i < v->via.array.size; i++)
		if (check_value(&v->via.array.ptr[i], &(struct mp_path){.up = at, .index = i}, err) < 0)
			return -1;
	if (mp_type(v) != MP_MAP)
		return 0;
	/* most maps are attributes, whose one key cannot be there twice */
	return v->via.map.size == 1 ? check_pair(v->via.map.ptr, at, err) : check_map(&v->via.map, at, err);
}

int mp_check(const msgpack_object *value, struct err *err)
{
	if (check_value(value, NULL, err) == 0)
		return 0;
	str_sanitize(err->message); /* it repeats keys */
	return -1;
}

/* --- writing ------------------------------------------------------------------------------ */

static int buf_writer(void *data, const char *bytes, size_t len)
{
	buf_put(data, bytes, len);
	return 0;
}

static msgpack_packer packer(struct buf *out)
{
	return (msgpack_packer){.data = out, .callback = buf_writer};
}

void mp_put_null(struct buf *out)
{
	msgpack_packer pk = packer(out);

	(void)msgpack_pack_nil(&pk);
}

void mp_put_bool(struct buf *out, bool v)
{
	msgpack_packer pk = packer(out);

	(void)(v ? msgpack_pack_true(&pk) : msgpack_pack_false(&pk));
}

void mp_put_int(struct buf *out, int64_t v)
{
	msgpack_packer pk = packer(out);

	(void)msgpack_pack_int64(&pk, v);
}

void mp_put_text(struct buf *out, const char *text)
{
	msgpack_packer pk = packer(out);

	(void)msgpack_pack_str_with_body(&pk, text, strlen(text));
}

void mp_put(struct buf *out, const msgpack_object *value)
{
	msgpack_packer pk = packer(out);

	(void)msgpack_pack_object(&pk, *value);
}

void mp_put_list(struct buf *out, size_t elements)
{
	msgpack_packer pk = packer(out);

	(void)msgpack_pack_array(&pk, elements);
}

void mp_put_map(struct buf *out, size_t pairs)
{
	msgpack_packer pk = packer(out);

	(void)msgpack_pack_map(&pk, pairs);
}

/* --- trees -------------------------------------------------------------------------------- */

json_t *mp_tree(const msgpack_object *v)
{
	json_t *tree;

	switch (mp_type(v)) {
	case MP_BOOL: return json_boolean(v->via.boolean);
	case MP_INT: return json_integer(v->via.i64);
	case MP_REAL: return json_real(v->via.f64);
	case MP_TEXT: return json_stringn(mp_text(v).v, v->via.str.size);
	case MP_LIST:
		tree = json_array();
		ARRAY_FOR_EACH (const msgpack_object, each, v->via.array.ptr, v->via.array.size)
			(void)json_array_append_new(tree, mp_tree(each));
		return tree;
	case MP_MAP:
		tree = json_object();
		ARRAY_FOR_EACH (const msgpack_object_kv, pair, v->via.map.ptr, v->via.map.size)
			(void)json_object_setn_new_nocheck(
				tree, mp_text(&pair->key).v, pair->key.via.str.size, mp_tree(&pair->val));
		return tree;
	case MP_NULL:
	case MP_INVALID:
	default: return json_null();
	}
}

static void *zone_array(msgpack_zone *zone, size_t n, size_t size)
{
	void *array = msgpack_zone_malloc(zone, MAX(n, 1u) * size);

	if (!array)
		out_of_memory();
	return array;
}

static msgpack_object text_object(const char *text, size_t len)
{
	return (msgpack_object){MSGPACK_OBJECT_STR, {.str = {(uint32_t)len, text}}};
}

static msgpack_object object_of(msgpack_zone *zone, const json_t *tree)
{
	msgpack_object o = {MSGPACK_OBJECT_NIL, {.map = {}}};

	if (json_is_string(tree))
		return text_object(json_string_value(tree), json_string_length(tree));
	if (json_is_boolean(tree))
		return (msgpack_object){MSGPACK_OBJECT_BOOLEAN, {.boolean = json_is_true(tree)}};
	if (json_is_real(tree))
		return (msgpack_object){MSGPACK_OBJECT_FLOAT64, {.f64 = json_real_value(tree)}};
	if (json_is_integer(tree))
		return (msgpack_object){json_integer_value(tree) < 0 ? MSGPACK_OBJECT_NEGATIVE_INTEGER : MSGPACK_OBJECT_POSITIVE_INTEGER,
			{.i64 = json_integer_value(tree)}};
	if (json_is_array(tree)) {
		o.type = MSGPACK_OBJECT_ARRAY;
		o.via.array = (msgpack_object_array){0, zone_array(zone, json_array_size(tree), sizeof(o))};
		JSON_FOR_EACH (value, tree)
			o.via.array.ptr[o.via.array.size++] = object_of(zone, value);
	} else if (json_is_object(tree)) {
		o.type = MSGPACK_OBJECT_MAP;
		o.via.map.ptr = zone_array(zone, json_object_size(tree), sizeof(msgpack_object_kv));
		JSON_FOR_EACH_MEMBER (key, value, tree)
			o.via.map.ptr[o.via.map.size++] = (msgpack_object_kv){text_object(key, strlen(key)), object_of(zone, value)};
	}
	return o;
}

const msgpack_object *mp_of_tree(struct mp_doc *doc, const json_t *tree)
{
	begin_doc(doc);
	doc->root = object_of(doc->zone, tree);
	return &doc->root;
}

void mp_encode(const json_t *tree, struct buf *out)
{
	cleanup_mp_doc struct mp_doc doc = {};

	mp_put(out, mp_of_tree(&doc, tree));
}
