/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The input is a token, a PEM text, and in base64 the payload of a token and a certificate. A time
 * that is read from any of them can be printed.
 */
#include <assert.h>

#include "common/base/util.h"
#include "common/kube/kube_expiry.h"
#include "tests/fuzz/fuzz.h"

static void check_time(int64_t seconds)
{
	char text[RFC3339_SIZE];

	assert(seconds >= 0 && rfc3339_format(seconds * 1000, false, text)[4] == '-');
}

static void try_text(const char *text)
{
	cleanup_token_claims struct token_claims claims = {};
	struct err err = ERR_INIT;
	int64_t expires_s = 0;

	if (token_claims_parse(text, &claims, &err) == 0)
		check_time(claims.expires_s);
	assert(!token_claims_bind_node(&claims) || claims.node[0]);
	if (certificate_expiry(text, &expires_s, &err) == 0)
		check_time(expires_s);
}

static void put_base64(struct buf *to, const uint8_t *data, size_t size)
{
	static const char digits[] =
		"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

	for (size_t at = 0; at < size; at += 3) {
		unsigned bits = 0;

		for (size_t i = 0; i < 3; i++)
			bits = bits << 8 | (at + i < size ? data[at + i] : 0u);
		for (size_t i = 0; i < 4; i++)
			buf_put(to, at + i <= size ? &digits[bits >> (18 - 6 * i) & 63] : "=",
				1);
	}
}

static void try_encoded(const char *before, const uint8_t *data, size_t size, const char *after)
{
	cleanup_buf struct buf text = BUF_INIT;

	buf_puts(&text, before);
	put_base64(&text, data, size);
	buf_puts(&text, after);
	try_text(text.data);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cleanup_free char *text = xmemdup0(data, size);

	try_text(text);
	try_encoded("e30.", data, size, ".c2ln");
	try_encoded(
		"-----BEGIN CERTIFICATE-----\n", data, size, "\n-----END CERTIFICATE-----\n");
	return 0;
}
