/* SPDX-License-Identifier: Apache-2.0 */
/* The messages of MessagePack-RPC, as rpc.h has them, written and read. */

#include "common/base/util.h"
#include "common/wire/rpc_internal.h"

#define DEADLINE_KEY "deadlineMs"
#define MAX_MSGID    UINT32_MAX /* MessagePack-RPC: a 32-bit number */

/* --- reading ------------------------------------------------------------------------------ */

/* Until when the caller waits, by what the params say of the call. */
static uint64_t read_deadline(struct mp_cursor about)
{
	struct mp_value said;

	if (!mp_find(&about, DEADLINE_KEY))
		return UINT64_MAX;
	said = mp_next(&about);
	return said.type == MP_INT && said.number >= 0 ? (uint64_t)said.number : UINT64_MAX;
}

/* Name and params: a map, which may be left out, and perhaps one about the call. */
static int read_call(struct mp_cursor c, struct rpc_message *ret)
{
	static const uint8_t none[] = {0x80}; /* an empty map */
	const struct mp_value name = mp_next(&c), params = mp_next(&c);

	if (name.type != MP_TEXT || params.type != MP_LIST)
		return -1;
	(void)snprintf(ret->name, sizeof(ret->name), "%.*s", (int)MIN(name.text.len, sizeof(ret->name)),
		name.text.v);
	ret->method = api_method_parse(name.text.v, name.text.len);
	ret->n_params = params.count;
	ret->deadline_ms = UINT64_MAX;
	ret->body = params.count > 0 ? c : mp_cursor(none);
	if (params.count > 1) {
		mp_skip(&c);
		ret->deadline_ms = read_deadline(c);
	}
	return 0;
}

int rpc_message_read(struct mp_cursor c, struct rpc_message *ret)
{
	const struct mp_value list = mp_next(&c);
	struct mp_value type, id;

	if (list.type != MP_LIST || list.count == 0)
		return -1;
	type = mp_next(&c);
	if (type.type != MP_INT || type.number < 0 || type.number > RPC_NOTIFICATION ||
		list.count != (type.number == RPC_NOTIFICATION ? 3 : 4))
		return -1;
	*ret = (struct rpc_message){.type = (enum rpc_type)type.number};
	if (ret->type == RPC_NOTIFICATION)
		return read_call(c, ret);
	id = mp_next(&c);
	if (id.type != MP_INT || id.number < 0 || id.number > (int64_t)MAX_MSGID)
		return -1;
	ret->id = (uint32_t)id.number;
	if (ret->type == RPC_REQUEST)
		return read_call(c, ret);
	ret->body = c;
	ret->is_error = mp_next(&c).type != MP_NULL;
	if (!ret->is_error)
		ret->body = c;
	return 0;
}

static char *text_of(const struct mp_value *v)
{
	return v->type == MP_TEXT ? xmemdup0(v->text.v, v->text.len) : NULL;
}

static char *text_at(struct mp_cursor map, const char *key)
{
	struct mp_value v;

	if (!mp_find(&map, key))
		return NULL;
	v = mp_next(&map);
	return text_of(&v);
}

/* Ours are {code, message}; MessagePack-RPC has them of any kind, and texts are common. */
void rpc_message_read_error(const struct rpc_message *m, struct err *ret)
{
	cleanup_free char *code = text_at(m->body, "code"), *message = text_at(m->body, "message");
	struct mp_cursor error = m->body, flag = m->body;
	const struct mp_value v = mp_next(&error);

	if (!message)
		message = text_of(&v);
	(void)err_set(ret, code ? err_kind_parse(code) : ERR_INTERNAL, "%s",
		message ? message : "it failed without a reason");
	/* release 0.5.0 sends no flag */
	if (ret->kind == ERR_NOT_FOUND && (mp_find(&flag, "noMethod") || str_has_prefix(ret->message, RPC_NO_METHOD)))
		ret->kind = ERR_NO_METHOD;
}

/* --- writing ------------------------------------------------------------------------------ */

/* A record, if the peer will take it: texts come from the kernel and from files, too. */
static int put_record(struct buf *out, const struct rec_desc *desc, const void *rec, struct err *err)
{
	const size_t begin = out->len;

	rec_pack(desc, rec, out);
	return mp_check(out->data + begin, out->len - begin, err);
}

/* Whether the message is within the peer's bounds. */
static int check_bounds(const struct buf *message, struct err *err)
{
	struct mp_scan scan = {0};

	return mp_scan(&scan, message->data, message->len, RPC_MAX_MESSAGE, err) < 0 ? -1 : 0;
}

int rpc_put_request(struct buf *out, enum api_method method, uint32_t id, const void *request,
	uint64_t deadline_ms, struct err *err)
{
	const struct api_method_info *info = api_method_info(method);

	mp_put_list(out, 4);
	mp_put_int(out, RPC_REQUEST);
	mp_put_int(out, id);
	mp_put_text(out, info->name);
	mp_put_list(out, 2);
	if (put_record(out, info->request, request, err) < 0)
		return -1;
	mp_put_map(out, 1);
	mp_put_text(out, DEADLINE_KEY);
	mp_put_int(out, (int64_t)deadline_ms);
	return check_bounds(out, err);
}

int rpc_put_notification(struct buf *out, enum api_method method, const void *params, struct err *err)
{
	const struct api_method_info *info = api_method_info(method);

	mp_put_list(out, 3);
	mp_put_int(out, RPC_NOTIFICATION);
	mp_put_text(out, info->name);
	mp_put_list(out, 1);
	if (put_record(out, info->request, params, err) < 0)
		return -1;
	return check_bounds(out, err);
}

/* A response up to where its error and its result come. */
static void put_response(struct buf *out, uint32_t id)
{
	mp_put_list(out, 4);
	mp_put_int(out, RPC_RESPONSE);
	mp_put_int(out, id);
}

int rpc_put_result(
	struct buf *out, enum api_method method, uint32_t id, const void *result, struct err *err)
{
	put_response(out, id);
	mp_put_null(out);
	if (put_record(out, api_method_info(method)->result, result, err) < 0)
		return -1;
	return check_bounds(out, err);
}

void rpc_put_error(struct buf *out, uint32_t id, const struct err *error)
{
	const bool lacks_method = error->kind == ERR_NO_METHOD; /* older peers know it as not_found */
	char message[ERR_MESSAGE_MAX];

	(void)snprintf(message, sizeof(message), "%s", error->message);
	str_sanitize(message);
	put_response(out, id);
	mp_put_map(out, 2 + lacks_method);
	mp_put_text(out, "code");
	mp_put_text(out, err_kind_info(lacks_method ? ERR_NOT_FOUND : error->kind)->name);
	mp_put_text(out, "message");
	mp_put_text(out, message);
	if (lacks_method) {
		mp_put_text(out, "noMethod");
		mp_put_bool(out, true);
	}
	mp_put_null(out);
}
