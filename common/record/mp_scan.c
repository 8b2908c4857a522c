/* SPDX-License-Identifier: Apache-2.0 */
/* The guard in front of msgpack-c's unpacker: its resumable parser, with callbacks that build nothing. */
#define MSGPACK_EMBED_STACK_SIZE 16 /* the parser refuses deeper values */

#include <assert.h>
#include <math.h>
#include <msgpack/unpack_define.h>

#include "common/record/mp.h"

static_assert(MSGPACK_EMBED_STACK_SIZE == MP_MAX_DEPTH, "the parser's stack is the limit");

struct guard {
	size_t announced; /* elements, by the headers so far */
	size_t max_bytes;
	struct err *err;
};

static int refuse(struct guard *g, const char *why)
{
	return err_set(g->err, ERR_INVALID, "%s", why);
}

static int announce(struct guard *g, uint32_t count, unsigned each, bool *is_text)
{
	*is_text = false;
	g->announced += (size_t)count * each;
	if ((size_t)count * each > g->max_bytes)
		return err_set(
			g->err, ERR_INVALID, "a list or map of %u elements cannot fit", count);
	if (g->announced >= MP_MAX_ELEMENTS)
		return err_set(g->err, ERR_INVALID, "a message may have at most %u elements",
			MP_MAX_ELEMENTS);
	return 0;
}

/* All that the parser keeps of a value is whether it is a text. */
static int take(bool *is_text, bool value)
{
	*is_text = value;
	return 0;
}

static int take_real(struct guard *g, double value, bool *is_text)
{
	return isfinite(value) ? take(is_text, false) : refuse(g, "a number is not finite");
}

static int take_unsigned(struct guard *g, uint64_t value, bool *is_text)
{
	return value <= INT64_MAX ? take(is_text, false)
				  : refuse(g, "a number does not fit 64 bits with a sign");
}

#define on_root(g)                  false
#define on_nil(g, o)                take(o, false)
#define on_true                     on_nil
#define on_false                    on_nil
#define on_int64(g, v, o)           ((void)(v), take(o, false))
#define on_int32                    on_int64
#define on_int16                    on_int64
#define on_int8                     on_int64
#define on_uint64                   take_unsigned
#define on_uint32                   take_unsigned
#define on_uint16                   take_unsigned
#define on_uint8                    take_unsigned
#define on_float(g, v, o)           take_real(g, (double)(v), o)
#define on_double                   take_real
#define on_str(g, base, at, n, o)   take(o, true)
#define on_bin(g, base, at, n, o)   refuse(g, "binary and extension types are not accepted")
#define on_ext                      on_bin
#define on_array(g, n, o)           announce(g, n, 1, o)
#define on_map(g, n, o)             announce(g, n, 2, o)
#define on_array_item(g, list, v)   0
#define on_map_item(g, map, key, v) ((key) ? 0 : refuse(g, "a map's key is not a text"))

#define msgpack_unpack_struct(name)     struct parser##name
#define msgpack_unpack_func(type, name) static inline type parser##name
#define msgpack_unpack_callback(name)   on##name
#define msgpack_unpack_object           bool
#define msgpack_unpack_user             struct guard
#include <msgpack/unpack_template.h>

int mp_scan(struct mp_scan *s, const void *data, size_t len, size_t max_bytes, struct err *err)
{
	struct parser_context parser;
	struct err refusal = ERR_INIT;
	int rc;

	static_assert(sizeof(parser) <= sizeof(s->parser), "the state has room for the parser");
	memcpy(&parser, s->parser, sizeof(parser));
	if (s->at == 0)
		parser_init(&parser);
	parser.user.max_bytes = max_bytes;
	parser.user.err = &refusal;
	rc = len > 0 ? parser_execute(&parser, data, MIN(len, max_bytes), &s->at) : 0;
	memcpy(s->parser, &parser, sizeof(parser));
	if (refusal.kind != ERR_NONE)
		return err_set(err, ERR_INVALID, "%s", refusal.message);
	if (rc == MSGPACK_UNPACK_NOMEM_ERROR)
		return err_set(err, ERR_INVALID, "nested deeper than %d levels", MP_MAX_DEPTH);
	if (rc < 0)
		return err_set(err, ERR_INVALID, "it is not MessagePack");
	/* trail: the bytes that the parser waits for, after a header */
	if (rc == 0 && s->at + (parser.cs == MSGPACK_CS_HEADER ? 1 : parser.trail) > max_bytes)
		return err_set(
			err, ERR_INVALID, "a message may have at most %zu bytes", max_bytes);
	return rc;
}
