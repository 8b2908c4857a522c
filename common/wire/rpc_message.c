/* SPDX-License-Identifier: Apache-2.0 */
/* The messages of MessagePack-RPC, as rpc.h has them, written and read. */

#include "common/base/util.h"
#include "common/wire/rpc_internal.h"

#define DEADLINE_KEY "deadlineMs"
#define MAX_MSGID    UINT32_MAX /* MessagePack-RPC: a 32-bit number */

/* --- reading ------------------------------------------------------------------------------ */

static bool is_in_range(const msgpack_object *v, int64_t max)
{
	return v && mp_type(v) == MP_INT && v->via.i64 >= 0 && v->via.i64 <= max;
}

/* Name and params: a map, which may be left out, and perhaps one about the call. */
static int read_call(const msgpack_object *name, const msgpack_object *params, struct rpc_message *ret)
{
	static const msgpack_object none = {.type = MSGPACK_OBJECT_MAP};
	const msgpack_object *deadline;

	if (mp_type(name) != MP_TEXT || mp_type(params) != MP_LIST)
		return -1;
	(void)snprintf(ret->name, sizeof(ret->name), "%.*s", (int)MIN(name->via.str.size, sizeof(ret->name)),
		mp_text(name).v);
	ret->method = api_method_parse(mp_text(name).v, name->via.str.size);
	ret->n_params = params->via.array.size;
	ret->body = ret->n_params > 0 ? params->via.array.ptr : &none;
	deadline = ret->n_params > 1 ? mp_find(&params->via.array.ptr[1], DEADLINE_KEY) : NULL;
	ret->deadline_ms = is_in_range(deadline, INT64_MAX) ? deadline->via.u64 : UINT64_MAX;
	return 0;
}

int rpc_message_read(const msgpack_object *list, struct rpc_message *ret)
{
	const size_t n = mp_type(list) == MP_LIST ? list->via.array.size : 0;
	const msgpack_object *v = n > 0 ? list->via.array.ptr : NULL;

	if (!is_in_range(v, RPC_NOTIFICATION) || n != (v[0].via.i64 == RPC_NOTIFICATION ? 3 : 4))
		return -1;
	*ret = (struct rpc_message){.type = (enum rpc_type)v[0].via.i64};
	if (ret->type == RPC_NOTIFICATION)
		return read_call(&v[1], &v[2], ret);
	if (!is_in_range(&v[1], MAX_MSGID))
		return -1;
	ret->id = (uint32_t)v[1].via.u64;
	if (ret->type == RPC_REQUEST)
		return read_call(&v[2], &v[3], ret);
	ret->is_error = mp_type(&v[2]) != MP_NULL;
	ret->body = &v[ret->is_error ? 2 : 3];
	return 0;
}

/* Ours are {code, message}; MessagePack-RPC has them of any kind, and texts are common. */
void rpc_message_read_error(const struct rpc_message *m, struct err *ret)
{
	cleanup_free char *code = mp_strdup(mp_find(m->body, "code"));
	cleanup_free char *message = mp_strdup(mp_type(m->body) == MP_MAP ? mp_find(m->body, "message") : m->body);

	(void)err_set(ret, code ? err_kind_parse(code) : ERR_INTERNAL, "%s",
		message ? message : "it failed without a reason");
}

/* --- writing ------------------------------------------------------------------------------ */

/* A record, if the peer will take it: texts come from the kernel and from files, too. */
[[nodiscard]] static int put_record(struct buf *out, const struct rec_desc *desc, const void *rec, struct err *err)
{
	cleanup_mp_doc struct mp_doc doc = {};
	const size_t begin = out->len;

	rec_pack(desc, rec, out);
	return mp_check(mp_open(&doc, out->data + begin, out->len - begin), err);
}

/* Whether the message is within the peer's bounds. */
[[nodiscard]] static int check_bounds(const struct buf *message, struct err *err)
{
	struct mp_scan scan = {};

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
	char message[ERR_MESSAGE_MAX];

	(void)snprintf(message, sizeof(message), "%s", error->message);
	str_sanitize(message);
	put_response(out, id);
	mp_put_map(out, 2);
	mp_put_text(out, "code");
	mp_put_text(out, err_kind_info(error->kind)->name);
	mp_put_text(out, "message");
	mp_put_text(out, message);
	mp_put_null(out);
}
