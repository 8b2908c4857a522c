/* SPDX-License-Identifier: Apache-2.0 */
#include "common/kube/kube_base64.h"

#include <string.h>

#include "common/base/util.h"

static int base64_digit(char c)
{
	static const char digits[] =
		"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
	const char *at = c ? strchr(digits, c) : NULL;

	return at ? (int)(at - digits) : -1;
}

char *kube_base64_decode(const char *text, size_t *ret_len)
{
	cleanup_free char *out = xcalloc(strlen(text) / 4 + 1, 3);
	char *at = out;
	unsigned bits = 0, n = 0, padding = 0;
	int digit;

	for (; *text; text++) {
		if (*text == '\r' || *text == '\n')
			continue;
		digit = *text == '=' ? 0 : base64_digit(*text);
		if (digit < 0 || (padding > 0 && *text != '='))
			return NULL;
		padding += *text == '=';
		bits = bits << 6 | (unsigned)digit;
		if (++n % 4)
			continue;
		*at++ = (char)(bits >> 16);
		*at++ = (char)(bits >> 8);
		*at++ = (char)bits;
	}
	if (n % 4 || padding > 2)
		return NULL;
	at -= padding;
	*at = '\0';
	*ret_len = (size_t)(at - out);
	return take_ptr(out);
}
