/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Receiving stores nothing but the current frame's header: payload bytes are passed on as they
 * come, because frames and messages need not align and a frame's length is the peer's claim.
 */
#include "nrihookd/mux.h"

#include <endian.h>
#include <string.h>

/* Reads the next frame's header, as far as the input goes. */
[[nodiscard]] static int take_header(struct mux *mux, const uint8_t **data, size_t *len, struct err *err)
{
	const size_t n = MIN(*len, MUX_HEADER_SIZE - mux->header_len);

	memcpy((uint8_t *)mux->header + mux->header_len, *data, n);
	*data += n;
	*len -= n;
	mux->header_len += n;
	if (mux->header_len < MUX_HEADER_SIZE)
		return 0;
	mux->header_len = 0;
	mux->left = be32toh(mux->header[1]);
	if (mux->left > MUX_MAX_RECEIVE)
		return err_set(err, ERR_INVALID, "a frame of %zu bytes on channel %u: at most %u can be",
			mux->left, be32toh(mux->header[0]), MUX_MAX_RECEIVE);
	return 0;
}

int mux_take(struct mux *mux, const uint8_t **data, size_t *len, struct mux_piece *ret,
	struct err *err)
{
	while (*len > 0 && mux->left == 0)
		if (take_header(mux, data, len, err) < 0)
			return -1;
	if (*len == 0)
		return 0;
	*ret = (struct mux_piece){be32toh(mux->header[0]), *data, MIN(*len, mux->left)};
	*data += ret->len;
	*len -= ret->len;
	mux->left -= ret->len;
	return 1;
}

void mux_put(struct buf *out, uint32_t channel, const void *data, size_t len)
{
	const uint8_t *at = data;

	while (len > 0) {
		const size_t n = MIN(len, MUX_MAX_SEND);
		const uint32_t header[2] = {htobe32(channel), htobe32((uint32_t)n)};

		buf_put(out, header, sizeof(header));
		buf_put(out, at, n);
		at += n;
		len -= n;
	}
}
