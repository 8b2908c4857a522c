/* SPDX-License-Identifier: Apache-2.0 */
#include "common/base/util.h"

#include <errno.h>
#include <string.h>
#include <time.h>
#include <unistr.h>

const char *memory_limit_message;

void out_of_memory(void)
{
	static const char text[] = "netclaim: out of memory\n";

	if (memory_limit_message) {
		(void)!write(STDERR_FILENO, memory_limit_message, strlen(memory_limit_message));
		_exit(EXIT_FAILURE);
	}
	(void)!write(STDERR_FILENO, text, sizeof(text) - 1);
	abort();
}

void *allocated(void *p)
{
	if (!p)
		out_of_memory();
	return p;
}

void *xmemdup(const void *data, size_t size)
{
	return memcpy(xcalloc(1, size), data, size);
}

void *xcalloc(size_t n, size_t size)
{
	return allocated(calloc(n ? n : 1, size ? size : 1));
}

void *xrealloc(void *p, size_t n, size_t size)
{
	return allocated(reallocarray(p, n ? n : 1, size ? size : 1));
}

void *array_grown(void *v, size_t n, size_t *max, size_t size)
{
	if (n < *max)
		return v;
	*max = *max ? *max + *max / 2 : 16;
	return xrealloc(v, *max, size);
}

char *xstrdup(const char *s)
{
	return allocated(strdup(s));
}

char *xstrdup_opt(const char *s)
{
	return s ? xstrdup(s) : NULL;
}

char *xmemdup0(const void *data, size_t len)
{
	char *p = xcalloc(len + 1, 1);

	if (len)
		memcpy(p, data, len);
	return p;
}

char *xasprintf(const char *fmt, ...)
{
	va_list ap;
	char *s;
	int n;

	va_start(ap, fmt);
	n = vasprintf(&s, fmt, ap);
	va_end(ap);
	if (n < 0)
		out_of_memory();
	return s;
}

void buf_fini(struct buf *b)
{
	free(b->data);
	*b = (struct buf)BUF_INIT;
}

void buf_reserve(struct buf *b, size_t more)
{
	size_t cap = b->cap ? b->cap : 256;

	if (b->cap - b->len > more)
		return;
	while (cap - b->len <= more) {
		if (cap > SIZE_MAX / 2)
			out_of_memory();
		cap *= 2;
	}
	b->data = xrealloc(b->data, cap, 1);
	b->cap = cap;
}

void buf_put(struct buf *b, const void *data, size_t len)
{
	buf_reserve(b, len);
	if (len)
		memcpy(b->data + b->len, data, len);
	b->len += len;
	b->data[b->len] = '\0';
}

void buf_puts(struct buf *b, const char *s)
{
	buf_put(b, s, strlen(s));
}

/* Most texts fit into the room that is left, and are formatted once. */
void buf_vprintf(struct buf *b, const char *fmt, va_list ap)
{
	va_list first;
	int n;

	buf_reserve(b, 0);
	va_copy(first, ap);
	n = vsnprintf(b->data + b->len, b->cap - b->len, fmt, first);
	va_end(first);
	if (n < 0) {
		b->data[b->len] = '\0';
		return;
	}
	if ((size_t)n >= b->cap - b->len) {
		buf_reserve(b, (size_t)n);
		(void)vsnprintf(b->data + b->len, (size_t)n + 1, fmt, ap);
	}
	b->len += (size_t)n;
}

void buf_printf(struct buf *b, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	buf_vprintf(b, fmt, ap);
	va_end(ap);
}

void buf_shift(struct buf *b, size_t n)
{
	if (n >= b->len) {
		b->len = 0;
		return;
	}
	memmove(b->data, b->data + n, b->len - n);
	b->len -= n;
	b->data[b->len] = '\0';
}

char *buf_take(struct buf *b)
{
	char *s = b->data ? b->data : xstrdup("");

	*b = (struct buf)BUF_INIT;
	return s;
}

void strlist_add(struct strlist *l, const char *s)
{
	LIST_ADD(l, xstrdup(s));
}

void strlist_printf(struct strlist *l, const char *fmt, ...)
{
	cleanup_buf struct buf text = BUF_INIT;
	va_list ap;

	va_start(ap, fmt);
	buf_vprintf(&text, fmt, ap);
	va_end(ap);
	strlist_add(l, text.data);
}

void strlist_add_once(struct strlist *l, const char *s)
{
	if (!strlist_has(l, s))
		strlist_add(l, s);
}

void strlist_add_all(struct strlist *l, const struct strlist *from)
{
	for (size_t i = 0; i < from->n; i++)
		strlist_add(l, from->v[i]);
}

char *strlist_join(const struct strlist *l, const char *separator)
{
	struct buf text = BUF_INIT;

	for (size_t i = 0; i < l->n; i++)
		buf_printf(&text, "%s%s", i ? separator : "", l->v[i]);
	return buf_take(&text);
}

void strlist_fini(struct strlist *l)
{
	for (size_t i = 0; i < l->n; i++)
		free(l->v[i]);
	free(l->v);
	*l = (struct strlist){};
}

bool strlist_has_all(const struct strlist *l, const struct strlist *of)
{
	size_t i = 0;

	while (i < of->n && strlist_has(l, of->v[i]))
		i++;
	return i == of->n;
}

bool strlist_has_same(const struct strlist *a, const struct strlist *b)
{
	return strlist_has_all(a, b) && strlist_has_all(b, a);
}

void strlist_remove(struct strlist *l, const char *s)
{
	size_t kept = 0;

	for (size_t i = 0; i < l->n; i++) {
		if (strcmp(l->v[i], s) == 0)
			free(l->v[i]);
		else
			l->v[kept++] = l->v[i];
	}
	l->n = kept;
}

bool strlist_has(const struct strlist *l, const char *s)
{
	return str_is_one_of(s, (const char *const *)l->v, l->n);
}

static uint64_t clock_ns(clockid_t clock)
{
	struct timespec ts;

	(void)clock_gettime(clock, &ts);
	return (uint64_t)ts.tv_sec * 1000000000u + (uint64_t)ts.tv_nsec;
}

uint64_t now_ns(void)
{
	return clock_ns(CLOCK_MONOTONIC);
}

uint64_t now_ms(void)
{
	return now_ns() / 1000000u;
}

int64_t wall_ms(void)
{
	return (int64_t)(clock_ns(CLOCK_REALTIME) / 1000000u);
}

char *rfc3339_format(int64_t wall, bool millis, char out[static RFC3339_SIZE])
{
	time_t seconds = (time_t)(wall / 1000);
	struct tm tm;
	size_t n;

	(void)gmtime_r(&seconds, &tm);
	n = strftime(out, RFC3339_SIZE, "%Y-%m-%dT%H:%M:%S", &tm);
	if (millis)
		(void)snprintf(
			out + n, RFC3339_SIZE - n, ".%03uZ", (unsigned)(wall % 1000) % 1000u);
	else
		(void)snprintf(out + n, RFC3339_SIZE - n, "Z");
	return out;
}

int parse_i64(const char *s, int64_t min, int64_t max, int64_t *ret)
{
	char *end;
	long long v;

	if (*s != '-' && (*s < '0' || *s > '9'))
		return -1;
	errno = 0;
	v = strtoll(s, &end, 10);
	if (errno || end == s || *end || v < min || v > max)
		return -1;
	*ret = v;
	return 0;
}

bool str_has_prefix(const char *s, const char *prefix)
{
	return strncmp(s, prefix, strlen(prefix)) == 0;
}

bool str_has_suffix(const char *s, const char *suffix)
{
	size_t len = strlen(s), suffix_len = strlen(suffix);

	return len >= suffix_len && strcmp(s + len - suffix_len, suffix) == 0;
}

bool str_is_one_of(const char *s, const char *const *list, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(s, list[i]) == 0)
			return true;
	return false;
}

int str_compare_p(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

void str_replace(char **s, const char *with)
{
	char *copy = xstrdup_opt(with);

	free(*s);
	*s = copy;
}

const char *plural(size_t n)
{
	return n == 1 ? "" : "s";
}

bool str_equal(const char *a, const char *b)
{
	if (!a || !b)
		return a == b;
	return strcmp(a, b) == 0;
}

size_t parse_hex_pairs(const char *text, uint8_t *out, size_t max)
{
	for (size_t n = 0; n < max; text += 3) {
		if (strspn(text, "0123456789abcdefABCDEF") != 2)
			return 0;
		out[n++] = (uint8_t)strtoul(text, NULL, 16);
		if (text[2] == '\0')
			return n;
		if (text[2] != ':')
			return 0;
	}
	return 0;
}

bool is_whole_number(double v)
{
	const double exact = (double)((int64_t)1 << 53);

	return v > -exact && v < exact && (double)(int64_t)v == v;
}

bool utf8_valid(const char *text, size_t len)
{
	return !u8_check((const uint8_t *)text, len);
}

/* The length of the character at s, or 0 if it is not valid. */
static size_t utf8_decode(const char *s, ucs4_t *ret)
{
	const int n = u8_mbtoucr(ret, (const uint8_t *)s, strnlen(s, 3) + 1);

	return n > 0 ? (size_t)n : 0;
}

size_t utf8_control(const char *s, unsigned *ret_code)
{
	ucs4_t code;
	const size_t n = utf8_decode(s, &code);

	*ret_code = code;
	if (code < 0x20 || (code >= 0x7f && code < 0xa0) || code == 0x061c || code == 0x200e ||
		code == 0x200f || (code >= 0x2028 && code <= 0x202e) ||
		(code >= 0x2066 && code <= 0x2069) || code == 0xfffe || code == 0xffff)
		return n;
	return 0;
}

void str_sanitize(char *s)
{
	while (*s) {
		ucs4_t code;
		const size_t n = utf8_decode(s, &code);

		if (n == 0 || utf8_control(s, &code) > 0)
			memset(s, '?', MAX(n, 1u));
		s += MAX(n, 1u);
	}
}
