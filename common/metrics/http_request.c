/* SPDX-License-Identifier: Apache-2.0 */
#include <string.h>

#include "common/metrics/http.h"

/* Whether at begins with text, which is then skipped. */
static bool skip(const char **at, const char *end, const char *text)
{
	const size_t len = strlen(text);

	if ((size_t)(end - *at) < len || memcmp(*at, text, len) != 0)
		return false;
	*at += len;
	return true;
}

/* Skips the characters of a method or a target: all that can be seen. */
static size_t skip_word(const char **at, const char *end)
{
	const char *begin = *at;

	while (*at < end && **at > ' ' && **at < 0x7f)
		++*at;
	return (size_t)(*at - begin);
}

static int read_line(const char *at, const char *end, const char **ret_path, size_t *ret_len)
{
	const bool is_get = skip(&at, end, "GET ");
	const char *query;

	if (!is_get && (skip_word(&at, end) == 0 || !skip(&at, end, " ")))
		return 400;
	*ret_path = at;
	*ret_len = skip_word(&at, end);
	if (*ret_len == 0 || **ret_path != '/' || !skip(&at, end, " HTTP/1.") || end - at != 1 ||
		*at < '0' || *at > '9')
		return 400;
	query = memchr(*ret_path, '?', *ret_len);
	if (query)
		*ret_len = (size_t)(query - *ret_path);
	return is_get ? 200 : 405;
}

int http_request_read(const char *data, size_t len, const char **ret_path, size_t *ret_len)
{
	const char *header_end = memmem(data, len, "\r\n\r\n", 4);

	if (!header_end)
		return len < HTTP_MAX_REQUEST ? 0 : 431;
	return read_line(data, memmem(data, len, "\r\n", 2), ret_path, ret_len);
}
