/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Helpers that the C library lacks: allocation that cannot fail, cleanup of locals, growing
 * buffers.
 *
 * If memory runs out the process aborts. This is acceptable only because every size that a peer
 * can specify is limited before memory is allocated for it.
 */

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h> /* MIN, MAX */
#include <unistd.h>

#define ARRAY_SIZE(a)                   (sizeof(a) / sizeof((a)[0]))
#define UNUSED                          __attribute__((unused))
#define container_of(ptr, type, member) ((type *)(void *)((char *)(ptr)-offsetof(type, member)))

/* Ends the process. Call it also when a library or a system call reports that memory ran
 * out. */
void out_of_memory(void) __attribute__((noreturn, cold));
/* A program with a memory limit of its own sets this message. out_of_memory() then prints it, and exits with 1 instead of aborting. */
extern const char *memory_limit_message;
void *xcalloc(size_t n, size_t size) __attribute__((malloc, returns_nonnull));
void *xrealloc(void *p, size_t n, size_t size) __attribute__((returns_nonnull));
/* Returns p, the result of a library's allocation, unless it is NULL. */
void *allocated(void *p) __attribute__((returns_nonnull));
void *xmemdup(const void *data, size_t size) __attribute__((malloc, returns_nonnull));
/* A struct on the heap, with these initializers: NEW(struct turn, .goal = g). */
#define NEW(type, ...) ((type *)xmemdup(&(type){__VA_ARGS__}, sizeof(type)))
/* Grows an array if needed, so that one more element of `size` bytes fits. */
void *array_grown(void *v, size_t n, size_t *max, size_t size);
/* Appends an element to a struct with the members v and n. list is evaluated several times. */
#define LIST_ADD(list, ...)                                                                    \
	((list)->v = xrealloc((list)->v, (list)->n + 1, sizeof(*(list)->v)),                   \
		(list)->v[(list)->n++] = (__VA_ARGS__))
/* Loops over n elements at v, or over a struct with the members v and n, and declares `type *each`.
 * The body must not add or remove elements. v may be NULL if n is 0. */
#define ARRAY_FOR_EACH(type, each, v, n)                                                       \
	for (type *each = (v), *each##_end = (n) ? each + (n) : each; each != each##_end; each++)
#define LIST_FOR_EACH(type, each, list) ARRAY_FOR_EACH (type, each, (list)->v, (list)->n)
/* The first element of such a list whose member equals text, or NULL. Both must be strings. */
#define LIST_FIND(list, member, text)                                                          \
	__extension__({                                                                        \
		typeof(&*(list)->v) found_ = NULL;                                         \
		for (size_t i_ = 0; !found_ && i_ < (list)->n; i_++)                           \
			if (strcmp((list)->v[i_].member, text) == 0)                           \
				found_ = &(list)->v[i_];                                       \
		found_;                                                                        \
	})
char *xstrdup(const char *s) __attribute__((malloc, returns_nonnull));
/* Returns NULL for NULL. */
char *xstrdup_opt(const char *s);
char *xmemdup0(const void *data, size_t len) __attribute__((malloc, returns_nonnull));
char *xasprintf(const char *fmt, ...)
	__attribute__((format(printf, 1, 2), malloc, returns_nonnull));

/* Cleanup attributes, named by the resource. `take` moves the value out of an owning local. */
static inline void cleanup_free_p(void *p)
{
	free(*(void **)p);
}
static inline void cleanup_close_p(const int *fd)
{
	if (*fd >= 0)
		(void)close(*fd);
}
static inline void cleanup_file_p(FILE **f)
{
	if (*f)
		(void)fclose(*f);
}
#define cleanup_free  __attribute__((cleanup(cleanup_free_p)))
#define cleanup_close __attribute__((cleanup(cleanup_close_p)))
#define cleanup_file  __attribute__((cleanup(cleanup_file_p)))
static inline int take_fd(int *fd)
{
	int taken = *fd;
	*fd = -1;
	return taken;
}
#define take_ptr(p)                                                                            \
	__extension__({                                                                        \
		typeof(p) taken_ = (p);                                                    \
		(p) = NULL;                                                                    \
		taken_;                                                                        \
	})
/* Closes *fd if it is open, and sets it to -1. */
static inline void close_fd(int *fd)
{
	if (*fd >= 0)
		(void)close(*fd);
	*fd = -1;
}

/* A growing byte buffer. If it is not empty, data[len] is NUL. */
struct buf {
	char *data;
	size_t len, cap;
};
#define BUF_INIT                                                                               \
	{                                                                                      \
		.data = NULL                                                                   \
	}
void buf_fini(struct buf *b);
void buf_reserve(struct buf *b, size_t more);
void buf_put(struct buf *b, const void *data, size_t len);
void buf_puts(struct buf *b, const char *s);
void buf_printf(struct buf *b, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void buf_vprintf(struct buf *b, const char *fmt, va_list ap)
	__attribute__((format(printf, 2, 0)));
/* Drops the first n bytes. */
void buf_shift(struct buf *b, size_t n);
/* Transfers the bytes to the caller, for free(), and empties the buffer. Never NULL. */
char *buf_take(struct buf *b);
#define cleanup_buf __attribute__((cleanup(buf_fini)))

/* A list of strings, as in records. */
struct strlist {
	char **v;
	size_t n;
};
void strlist_add(struct strlist *l, const char *s);
void strlist_printf(struct strlist *l, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Adds s unless the list has it. */
void strlist_add_once(struct strlist *l, const char *s);
void strlist_add_all(struct strlist *l, const struct strlist *from);
void strlist_fini(struct strlist *l);
#define cleanup_strlist __attribute__((cleanup(strlist_fini)))
/* All strings with the separator between them. The caller frees it. */
char *strlist_join(const struct strlist *l, const char *separator);
bool strlist_has(const struct strlist *l, const char *s);
bool strlist_has_all(const struct strlist *l, const struct strlist *of);
/* In any order. */
bool strlist_has_same(const struct strlist *a, const struct strlist *b);
/* Removes all equal strings; the others keep their order. */
void strlist_remove(struct strlist *l, const char *s);

/* Milliseconds and nanoseconds of CLOCK_MONOTONIC; wall clock in milliseconds since 1970. */
uint64_t now_ms(void);
uint64_t now_ns(void);
int64_t wall_ms(void);
#define RFC3339_SIZE sizeof("2026-01-02T03:04:05.678Z")
/* Formats RFC 3339 in UTC, optionally with milliseconds. Returns out. */
char *rfc3339_format(int64_t wall_ms, bool millis, char out[static RFC3339_SIZE]);

/* Parses a decimal number within bounds, with no other characters around it. Returns 0 or
 * -1. */
int parse_i64(const char *s, int64_t min, int64_t max, int64_t *ret);
/* Parses up to max bytes such as "6d:5a:56". Returns their number, or 0 for any other text. */
size_t parse_hex_pairs(const char *text, uint8_t *out, size_t max);

/* Whether a number has no fraction, and is small enough for that to be certain. */
bool is_whole_number(double v);

bool str_has_prefix(const char *s, const char *prefix);
bool str_has_suffix(const char *s, const char *suffix);
bool str_is_one_of(const char *s, const char *const *list, size_t n);
/* For qsort() and bsearch() in an array of strings. */
int str_compare_p(const void *a, const void *b);
/* Frees *s, and sets it to a copy of with, which may be NULL. */
void str_replace(char **s, const char *with);
/* NULL equals only NULL. */
bool str_equal(const char *a, const char *b);
/* "" for 1, and "s" for other numbers. */
const char *plural(size_t n);

/* Checks for UTF-8 as in RFC 3629. NUL counts as an ordinary character. */
bool utf8_valid(const char *text, size_t len);
/* The length of the character at s if it must not be shown as it is, or 0: the controls C0 and C1,
 * what changes the direction of text or breaks a line, and what XML forbids. */
size_t utf8_control(const char *s, unsigned *ret_code);
/* Makes a string safe for a log, a gRPC status or a terminal: replaces each byte of such characters
 * and of invalid UTF-8 by '?', in place. */
void str_sanitize(char *s);
