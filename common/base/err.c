/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The error object. A message that is too long loses its end, never its beginning, because the
 * beginning has the cause.
 */
#include "common/base/err.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

/* gRPC codes: google/rpc/code.proto */
static const struct err_kind_info kinds[ERR_KIND_MAX] = {
	[ERR_NONE] = {"none", 0, false},
	[ERR_NOT_FOUND] = {"not_found", 5, true},
	[ERR_INVALID] = {"invalid", 3, false},
	[ERR_CONFLICT] = {"conflict", 9, true},
	[ERR_BUSY] = {"busy", 8, true},
	[ERR_UNAVAILABLE] = {"unavailable", 14, true},
	[ERR_DEADLINE] = {"deadline", 4, true},
	[ERR_INTERNAL] = {"internal", 13, true},
	[ERR_NAME_TAKEN] = {"name_taken", 9, true},
};

const struct err_kind_info *err_kind_info(enum err_kind kind)
{
	assert(kind < ERR_KIND_MAX);
	return &kinds[kind];
}

enum err_kind err_kind_parse(const char *name)
{
	for (int k = ERR_NONE + 1; k < ERR_KIND_MAX; k++)
		if (strcmp(kinds[k].name, name) == 0)
			return (enum err_kind)k;
	return ERR_INTERNAL;
}

enum err_kind err_kind_of_errno(int sys)
{
	switch (sys) {
	case ENOENT:
	case ENODEV:
	case ESRCH:
	case ENXIO: return ERR_NOT_FOUND;
	case EINVAL:
	case ENAMETOOLONG:
	case ERANGE: return ERR_INVALID;
	case EEXIST: return ERR_CONFLICT;
	case EBUSY:
	case EMFILE: /* descriptors may be free again soon */
	case ENFILE:
	case EAGAIN: return ERR_BUSY;
	case ECONNREFUSED:
	case ECONNRESET:
	case EPIPE:
	case EOPNOTSUPP:
	case EAFNOSUPPORT: return ERR_UNAVAILABLE;
	case ETIMEDOUT: return ERR_DEADLINE;
	default: return ERR_INTERNAL;
	}
}

static void mark_cut(char *message)
{
	memcpy(message + ERR_MESSAGE_MAX - 4, "...", 4);
}

int(err_vset)(struct err *err, enum err_kind kind, const char *fmt, va_list ap)
{
	int n;

	assert(kind > ERR_NONE && kind < ERR_KIND_MAX);
	err->kind = kind;
	err->sys = 0;
	err->path_at = err->path_len = 0;
	n = vsnprintf(err->message, sizeof(err->message), fmt, ap);
	if (n < 0 || n >= ERR_MESSAGE_MAX)
		mark_cut(err->message);
	return -1;
}

int(err_set)(struct err *err, enum err_kind kind, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	(void)err_vset(err, kind, fmt, ap);
	va_end(ap);
	return -1;
}

int(err_errno)(struct err *err, int sys, const char *fmt, ...)
{
	char text[ERR_MESSAGE_MAX], reason[128];
	va_list ap;

	va_start(ap, fmt);
	if (vsnprintf(text, sizeof(text), fmt, ap) < 0)
		text[0] = '\0';
	va_end(ap);
	(void)err_set(err, err_kind_of_errno(sys), "%s: %s", text,
		strerror_r(sys, reason, sizeof(reason)));
	err->sys = sys;
	return -1;
}

/* Returns the length of the text. */
__attribute__((format(printf, 2, 0))) static size_t prepend(struct err *err, const char *fmt, va_list ap)
{
	char text[ERR_MESSAGE_MAX], tail[ERR_MESSAGE_MAX];
	int n;

	if (vsnprintf(text, sizeof(text), fmt, ap) < 0)
		text[0] = '\0';
	memcpy(tail, err->message, sizeof(tail));
	n = snprintf(err->message, sizeof(err->message), "%s: %s", text, tail);
	if (n < 0 || n >= ERR_MESSAGE_MAX)
		mark_cut(err->message);
	return strlen(text);
}

/* A path that was cut off is none. */
static void set_path(struct err *err, size_t at, size_t len)
{
	const bool is_whole = len > 0 && at + len + strlen(": ") <= strlen(err->message);

	err->path_at = is_whole ? (unsigned short)at : 0;
	err->path_len = is_whole ? (unsigned short)len : 0;
}

int(err_wrap)(struct err *err, const char *fmt, ...)
{
	va_list ap;
	size_t len;

	va_start(ap, fmt);
	len = prepend(err, fmt, ap);
	va_end(ap);
	set_path(err, len + strlen(": ") + err->path_at, err->path_len);
	return -1;
}

/* The length of the message without the list that err_locate() has added. */
static size_t length_before_place(const char *message)
{
	const size_t len = strlen(message);
	size_t at = len;
	int depth = 0;

	while (at > 1) {
		at--;
		depth += (message[at] == ']') - (message[at] == '[');
		if (depth <= 0)
			return message[at] == '[' && depth == 0 && message[at - 1] == ' ' ? at - 1 : len;
	}
	return len;
}

/* Replaces the message from this offset on. */
__attribute__((format(printf, 3, 4))) static void append_at(struct err *err, size_t at, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(err->message + at, ERR_MESSAGE_MAX - at, fmt, ap);
	va_end(ap);
}

int(err_advise)(struct err *err, const char *cure)
{
	const struct err before = *err;
	const size_t len = length_before_place(before.message);

	if (len > 0 && !strchr(".?", before.message[len - 1]) &&
		strlen(before.message) + strlen(cure) + sizeof(". ") <= ERR_MESSAGE_MAX)
		append_at(err, len, ". %s%s", cure, before.message + len);
	return -1;
}

int(err_locate)(struct err *err, const char *fmt, ...)
{
	const size_t len = strlen(err->message);
	const bool has_place = length_before_place(err->message) < len;
	const size_t at = has_place ? len - 1 : len;
	char text[ERR_MESSAGE_MAX];
	va_list ap;
	int n;

	va_start(ap, fmt);
	n = vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	if (n <= 0 || at + (size_t)n + sizeof(" []") > ERR_MESSAGE_MAX)
		return -1;
	append_at(err, at, "%s%s]", has_place ? ", " : " [", text);
	return -1;
}

/* Whether the kernel returns this errno for a value of an address, route, rule, neighbor or link. */
static bool is_refusal_of_value(int sys)
{
	switch (sys) {
	case EINVAL:
	case ERANGE:
	case EOVERFLOW:
	case ENETUNREACH:   /* an IPv4 gateway is on no link */
	case EHOSTUNREACH:  /* the same for IPv6 */
	case EADDRNOTAVAIL: /* a multicast address where a unicast address is needed */
	case EACCES:        /* a sysctl has disabled IPv6 */
		return true;
	default: return false;
	}
}

int(err_wrap_setting)(struct err *err, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	set_path(err, 0, prepend(err, fmt, ap));
	va_end(ap);
	if (!is_refusal_of_value(err->sys))
		return -1;
	err->kind = ERR_INVALID;
	return err_advise(err, CURE_OF_SETTING);
}

int(err_wrap_field)(struct err *err, const char *fmt, ...)
{
	va_list ap;
	size_t len;

	va_start(ap, fmt);
	len = prepend(err, fmt, ap);
	va_end(ap);
	set_path(err, 0, len);
	return -1;
}

int(err_field)(struct err *err, const char *fmt, ...)
{
	const char *end;
	va_list ap;

	va_start(ap, fmt);
	(void)err_vset(err, ERR_INVALID, fmt, ap);
	va_end(ap);
	end = strstr(err->message, ": ");
	set_path(err, 0, end ? (size_t)(end - err->message) : 0);
	return -1;
}

bool err_is_at(const struct err *err, const char *path)
{
	const char *own = err->message + err->path_at;
	const size_t len = strlen(path);

	return len <= err->path_len && strncmp(own, path, len) == 0 && (len == err->path_len || own[len] == '.' || own[len] == '[');
}

const char *err_from_path(const struct err *err)
{
	return err->message + err->path_at;
}

const char *err_after_path(const struct err *err)
{
	return err_from_path(err) + (err->path_len ? err->path_len + strlen(": ") : 0);
}

int(err_kernel_needs)(struct err *err, const char *option)
{
	return err_wrap(err, "the node's kernel needs %s for this", option);
}

void err_clear(struct err *err)
{
	err->kind = ERR_NONE;
	err->sys = 0;
	err->path_at = err->path_len = 0;
	err->message[0] = '\0';
}
