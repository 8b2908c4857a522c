/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One table a message says which fields are wanted; all others are passed over. Tables do not refer to themselves, so the
 * depth of the recursion is theirs and not the sender's.
 */
#include "statctl/multus/answer.h"

#include <pb_decode.h>

#include "common/base/util.h"
#include "common/record/json_member.h"

#define GRPC_PREFIX 5 /* flag, length in four bytes */

/* A text, or a message if it has fields. */
struct field {
	const char *name;
	const struct field *fields;
	uint32_t tag;
	bool is_list;
};

static const struct field cdi_device[] = {{"name", NULL, 1, false}, {}};
static const struct field claim_resource[] = {{"cdiDevices", cdi_device, 1, true}, {}};
static const struct field dynamic_resource[] = {
	{"className", NULL, 1, false}, /* until Kubernetes 1.30 */
	{"claimName", NULL, 2, false},
	{"claimNamespace", NULL, 3, false},
	{"claimResources", claim_resource, 4, true},
	{},
};
static const struct field container_devices[] = {
	{"resourceName", NULL, 1, false},
	{"deviceIds", NULL, 2, true},
	{},
};
static const struct field container[] = {
	{"name", NULL, 1, false},
	{"devices", container_devices, 2, true},
	{"dynamicResources", dynamic_resource, 5, true},
	{},
};
static const struct field pod[] = {
	{"name", NULL, 1, false},
	{"namespace", NULL, 2, false},
	{"containers", container, 3, true},
	{},
};
static const struct field answer[] = {{"podResources", pod, 1, true}, {}};

static const struct field *find_field(const struct field *fields, uint32_t tag)
{
	for (; fields->name; fields++)
		if (fields->tag == tag)
			return fields;
	return NULL;
}

/* --- protobuf --------------------------------------------------------------------------------- */

static json_t *decode_message(pb_istream_t *in, const struct field *fields);

static json_t *decode_text(pb_istream_t *in)
{
	const size_t len = in->bytes_left;
	cleanup_free char *text = xcalloc(len + 1, 1);

	return pb_read(in, (pb_byte_t *)text, len) ? json_stringn(text, len) : NULL;
}

static bool decode_field(pb_istream_t *in, const struct field *f, json_t *object)
{
	json_auto_t *value = NULL;
	pb_istream_t inner;

	if (!pb_make_string_substream(in, &inner))
		return false;
	value = f->fields ? decode_message(&inner, f->fields) : decode_text(&inner);
	if (!value || !pb_close_string_substream(in, &inner))
		return false;
	if (!f->is_list)
		return json_object_set(object, f->name, value) == 0;
	return json_array_append(json_get_or_add(object, f->name, json_array), value) == 0;
}

/* NULL: it is invalid. */
static json_t *decode_message(pb_istream_t *in, const struct field *fields)
{
	json_auto_t *object = json_object();
	pb_wire_type_t type;
	uint32_t tag;
	bool eof;

	while (pb_decode_tag(in, &type, &tag, &eof)) {
		const struct field *f = find_field(fields, tag);

		if (!(f && type == PB_WT_STRING ? decode_field(in, f, object) : pb_skip_field(in, type)))
			return NULL;
	}
	return eof ? take_ptr(object) : NULL;
}

/* --- the answer ------------------------------------------------------------------------------- */

static json_t *decode_binary(const uint8_t *bytes, size_t len, struct err *err)
{
	pb_istream_t in;
	json_t *tree;

	/* no message begins with a zero byte, and a prefix does */
	if (len > 0 && bytes[0] == 0) {
		if (len < GRPC_PREFIX || (size_t)bytes[1] << 24 != 0 ||
			len - GRPC_PREFIX != ((size_t)bytes[2] << 16 | (size_t)bytes[3] << 8 | bytes[4])) {
			(void)err_set(err, ERR_INVALID, "is not complete: its prefix has another length than the %zu bytes",
				len);
			return NULL;
		}
		bytes += GRPC_PREFIX;
		len -= GRPC_PREFIX;
	}
	in = pb_istream_from_buffer(bytes, len);
	tree = decode_message(&in, answer);
	if (!tree)
		(void)err_set(err, ERR_INVALID, "is no answer of the pod-resources API: broken at byte %zu of %zu",
			len - in.bytes_left, len);
	return tree;
}

static json_t *decode_json(const char *text, size_t len, struct err *err)
{
	json_error_t why;
	json_t *tree = json_loadb(text, len, 0, &why);

	if (!tree)
		(void)err_set(err, ERR_INVALID, "is broken JSON at line %d, column %d: %s", why.line, why.column, why.text);
	return tree;
}

json_t *answer_decode(const void *bytes, size_t len, struct err *err)
{
	json_auto_t *tree = NULL;
	json_t *pods;

	if (len > ANSWER_MAX_BYTES + GRPC_PREFIX) {
		(void)err_set(err, ERR_INVALID,
			"is larger than 16 MiB. Multus accepts no larger answer, and no pod with such a network starts on this node");
		return NULL;
	}
	tree = len > 0 && *(const char *)bytes == '{' ? decode_json(bytes, len, err) : decode_binary(bytes, len, err);
	if (!tree)
		return NULL;
	pods = json_object_get(tree, "podResources");
	/* that of Get is one pod and no list */
	return json_is_object(pods) ? json_pack("[O]", pods) : pods ? json_incref(pods) : json_array();
}
