/* SPDX-License-Identifier: Apache-2.0 */
/* The first two bytes show whether a file is UTF-16 (YAML 1.2, 5.2). As with kubectl, a byte of Latin-1 in a comment does no harm. */
#include "common/base/text_file.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <unistr.h>

[[nodiscard]] static int refuse_size(const char *name, size_t max_bytes, struct err *err)
{
	const bool is_mib = max_bytes % (1u << 20) == 0;

	return err_set(err, ERR_INVALID, "%s: is longer than the limit of %zu %s", name,
		max_bytes >> (is_mib ? 20 : 10), is_mib ? "MiB" : "KiB");
}

int text_read(int fd, const char *name, size_t max_bytes, struct buf *ret, struct err *err)
{
	struct stat st;

	if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode)) {
		if ((uint64_t)st.st_size > max_bytes)
			return refuse_size(name, max_bytes, err);
		buf_reserve(ret, (size_t)st.st_size + 1);
	}
	while (ret->len <= max_bytes) {
		ssize_t n;

		buf_reserve(ret, 1);
		n = read(fd, ret->data + ret->len,
			MIN(ret->cap - ret->len - 1, max_bytes + 1 - ret->len));
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return err_errno(err, errno, "%s", name);
		ret->len += (size_t)n;
		ret->data[ret->len] = '\0';
		if (n == 0)
			return 0;
	}
	return refuse_size(name, max_bytes, err);
}

static void put_code(struct buf *to, ucs4_t code)
{
	uint8_t bytes[4];

	buf_put(to, bytes, (size_t)u8_uctomb(bytes, code, sizeof(bytes)));
}

/* These two return whether something was replaced. */
static bool from_utf16(const struct buf *text, struct buf *to)
{
	const size_t n = text->len / 2;
	cleanup_free uint16_t *units = xmemdup(text->data, text->len);
	ucs4_t code;

	if (text->data[0] == '\xfe' || text->data[0] == '\0') /* big-endian */
		swab(text->data, units, (ssize_t)(2 * n));
	for (size_t at = 0; at < n; put_code(to, code))
		at += (size_t)u16_mbtouc(&code, units + at, n - at);
	buf_puts(to, text->len % 2 ? TEXT_REPLACEMENT : "");
	return text->len % 2 || u16_check(units, n);
}

static bool from_utf8(const struct buf *text, struct buf *to)
{
	ucs4_t code;

	if (utf8_valid(text->data, text->len))
		return false;
	for (size_t at = 0; at < text->len; put_code(to, code))
		at += (size_t)u8_mbtouc(
			&code, (const uint8_t *)text->data + at, text->len - at);
	return true;
}

[[nodiscard]] static int refuse_nul(const char *name, const struct buf *text, struct err *err)
{
	const size_t at = strlen(text->data);
	unsigned line = 1;

	if (at == text->len)
		return 0;
	for (size_t i = 0; i < at; i++)
		line += text->data[i] == '\n';
	return err_set(err, ERR_INVALID,
		"%s:%u: has a NUL byte: if it is a text file, save it as UTF-8", name, line);
}

int text_to_utf8(const char *name, struct buf *text, struct err *err)
{
	struct buf converted = BUF_INIT;
	bool replaced;

	if (text->len == 0)
		return 0;
	if (str_has_prefix(text->data, "\xfe\xff") || str_has_prefix(text->data, "\xff\xfe") ||
		(text->len >= 2 && memchr(text->data, '\0', 2)))
		replaced = from_utf16(text, &converted);
	else
		replaced = from_utf8(text, &converted);
	if (converted.data) {
		buf_fini(text);
		*text = converted;
	}
	if (str_has_prefix(text->data, TEXT_BOM))
		buf_shift(text, strlen(TEXT_BOM));
	return refuse_nul(name, text, err) < 0 ? -1 : replaced;
}
