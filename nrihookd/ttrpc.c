/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A channel's bytes are gathered until a message is whole, and the memory that a long one took
 * is returned as soon as it has been read: a node sends one long message at a start and small
 * ones from then on.
 *
 * A payload is copied by callbacks because nanopb's own bytes end at 64 KiB. Service and method
 * are arrays: a name too long to be one of ours makes the request unreadable, which is as good
 * an answer as an unknown method.
 */
#include "nrihookd/ttrpc.h"

#include <assert.h>
#include <endian.h>
#include <pb_decode.h>
#include <pb_encode.h>
#include <string.h>

#define KEEP_BYTES (64u << 10) /* memory that an empty reader may hold */

/* --- messages ----------------------------------------------------------------------------- */

/* Numbers are big-endian. */
struct __attribute__((packed)) header {
	uint32_t len, stream;
	uint8_t type, flags;
};
static_assert(sizeof(struct header) == TTRPC_HEADER_SIZE, "as on the wire");

void ttrpc_reader_fini(struct ttrpc_reader *r)
{
	buf_fini(&r->in);
	r->taken = 0;
}

static void drop_taken(struct ttrpc_reader *r)
{
	buf_shift(&r->in, r->taken);
	r->taken = 0;
	if (r->in.len == 0 && r->in.cap > KEEP_BYTES)
		buf_fini(&r->in);
}

void ttrpc_feed(struct ttrpc_reader *r, const void *data, size_t len)
{
	drop_taken(r);
	buf_put(&r->in, data, len);
}

int ttrpc_take(struct ttrpc_reader *r, struct ttrpc_message *ret, struct err *err)
{
	struct header header;
	size_t len;

	drop_taken(r);
	if (r->in.len < sizeof(header))
		return 0;
	memcpy(&header, r->in.data, sizeof(header));
	len = be32toh(header.len);
	if (len > TTRPC_MAX_DATA)
		return err_set(err, ERR_INVALID, "a message of %zu bytes: at most %u can be", len, TTRPC_MAX_DATA);
	if (r->in.len < sizeof(header) + len)
		return 0;
	*ret = (struct ttrpc_message){
		.stream = be32toh(header.stream),
		.type = header.type,
		.data = (const uint8_t *)r->in.data + sizeof(header),
		.len = len,
	};
	r->taken = sizeof(header) + len;
	return 1;
}

static void put_message(struct buf *out, uint32_t stream, enum ttrpc_type type,
	const pb_msgdesc_t *desc, const void *envelope)
{
	struct header header = {.stream = htobe32(stream), .type = (uint8_t)type};
	const size_t start = out->len;

	buf_put(out, &header, sizeof(header));
	ttrpc_put_pb(out, desc, envelope);
	header.len = htobe32((uint32_t)(out->len - start - sizeof(header)));
	memcpy(out->data + start, &header, sizeof(header));
}

/* --- protobuf ----------------------------------------------------------------------------- */

static bool write_to_buf(pb_ostream_t *stream, const pb_byte_t *data, size_t len)
{
	buf_put(stream->state, data, len);
	return true;
}

void ttrpc_put_pb(struct buf *out, const pb_msgdesc_t *desc, const void *message)
{
	pb_ostream_t stream = {.callback = write_to_buf, .state = out, .max_size = SIZE_MAX};
	const bool ok = pb_encode(&stream, desc, message);

	assert(ok);
	(void)ok;
}

static bool decode_payload(pb_istream_t *stream, const pb_field_t *field UNUSED, void **arg)
{
	struct buf *payload = *arg;

	/* a field that comes twice: the last one counts */
	payload->len = 0;
	buf_reserve(payload, stream->bytes_left);
	payload->len = stream->bytes_left;
	payload->data[payload->len] = '\0';
	return pb_read(stream, (pb_byte_t *)payload->data, stream->bytes_left);
}

static bool encode_payload(pb_ostream_t *stream, const pb_field_t *field, void *const *arg)
{
	const struct buf *payload = *arg;

	return payload->len == 0 ||
	       (pb_encode_tag_for_field(stream, field) &&
		       pb_encode_string(stream, (const pb_byte_t *)payload->data, payload->len));
}

static pb_callback_t payload_of(const struct buf *payload)
{
	return (pb_callback_t){.funcs.encode = encode_payload, .arg = (void *)(uintptr_t)payload};
}

/* --- envelopes ---------------------------------------------------------------------------- */

int ttrpc_request_decode(const struct ttrpc_message *message, ttrpc_pb_request_t *ret,
	struct buf *payload, struct err *err)
{
	pb_istream_t stream = pb_istream_from_buffer(message->data, message->len);

	payload->len = 0;
	*ret = (ttrpc_pb_request_t){.payload = {.funcs.decode = decode_payload, .arg = payload}};
	if (!pb_decode(&stream, TTRPC_PB_REQUEST_FIELDS, ret))
		return err_set(
			err, ERR_INVALID, "a request that cannot be read: %s", PB_GET_ERROR(&stream));
	return 0;
}

int ttrpc_response_check(const struct ttrpc_message *message, struct err *err)
{
	pb_istream_t stream = pb_istream_from_buffer(message->data, message->len);
	ttrpc_pb_response_t envelope = TTRPC_PB_RESPONSE_INIT_ZERO;
	const ttrpc_pb_status_t *status = &envelope.status;
	int r = 0;

	if (!pb_decode(&stream, TTRPC_PB_RESPONSE_FIELDS, &envelope))
		return err_set(
			err, ERR_INVALID, "a response that cannot be read: %s", PB_GET_ERROR(&stream));
	if (status->code != TTRPC_OK)
		r = err_set(err, ERR_INTERNAL, "refused with code %d: %s", (int)status->code,
			status->message ? status->message : "no reason given");
	pb_release(TTRPC_PB_RESPONSE_FIELDS, &envelope);
	return r;
}

void ttrpc_put_request(struct buf *out, uint32_t stream, const ttrpc_pb_request_t *request,
	const struct buf *payload)
{
	ttrpc_pb_request_t envelope = *request;

	envelope.payload = payload_of(payload);
	put_message(out, stream, TTRPC_REQUEST, TTRPC_PB_REQUEST_FIELDS, &envelope);
}

void ttrpc_put_response(struct buf *out, uint32_t stream, const struct buf *payload)
{
	const ttrpc_pb_response_t envelope = {.payload = payload_of(payload)};

	put_message(out, stream, TTRPC_RESPONSE, TTRPC_PB_RESPONSE_FIELDS, &envelope);
}

void ttrpc_put_status(struct buf *out, uint32_t stream, enum ttrpc_code code, const char *text)
{
	const ttrpc_pb_response_t envelope = {
		.has_status = true,
		.status = {.code = (int32_t)code, .message = (char *)(uintptr_t)text},
	};

	put_message(out, stream, TTRPC_RESPONSE, TTRPC_PB_RESPONSE_FIELDS, &envelope);
}
