/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The error object that every fallible function here fills.
 *
 * A function that can fail returns int and takes a caller-owned `struct err *` as its last
 * parameter. 0 is success. Negative is failure, and err is filled. Positive is an ordinary
 * outcome that the function documents. A message has the cause, then the cure, then the place:
 *
 *	parameters.vlan: 7 is not allowed. Change the claim. [request net, device lan-0]
 *
 * The function where an error occurs calls err_set(), or err_errno() after a system call. A
 * function that returns an error to its caller may add the subject of the cause with err_wrap(),
 * the cure with err_advise(), and the step or object on which it worked with err_locate(). A
 * function that returns an error does not log it.
 */

#include <stdarg.h>

#define ERR_MESSAGE_MAX 512 /* bytes with the NUL; longer texts end in "..." */

/* The kind of an error determines the code that a peer receives and whether it should retry.
 * The names are those of the RPC contract; gRPC codes are google.rpc.Code. */
enum err_kind {
	ERR_NONE = 0,
	ERR_NOT_FOUND, /* the object does not exist */
	ERR_INVALID,   /* the request or the configuration is wrong; a retry cannot succeed */
	ERR_CONFLICT,  /* the object belongs to another owner */
	ERR_BUSY,      /* try later: a limit is reached or the operation is in progress */
	ERR_UNAVAILABLE, /* a required process or kernel feature is missing */
	ERR_DEADLINE,    /* no answer in time; the operation may or may not have been done */
	ERR_INTERNAL,    /* any other error, including refusals of the kernel */
	ERR_NAME_TAKEN,  /* a conflict: another interface of the pod has the name */
	ERR_KIND_MAX
};

struct err {
	enum err_kind kind;
	int sys; /* errno of the failed system call, or 0 */
	unsigned short path_at, path_len; /* where message names the field that is wrong; path_len 0: it names none */
	char message[ERR_MESSAGE_MAX];
};

#define ERR_INIT                                                                               \
	{                                                                                      \
		.kind = ERR_NONE                                                               \
	}

/* The properties of a kind. */
struct err_kind_info {
	const char *name; /* on the wire and in logs */
	int grpc_code;
	bool retry; /* whether the same call may succeed later */
};

const struct err_kind_info *err_kind_info(enum err_kind kind);

/* The kind with this name; ERR_INTERNAL for a name that this version does not know. */
enum err_kind err_kind_parse(const char *name);

/* The kind for an errno: ENOENT not_found, EEXIST conflict, ... */
enum err_kind err_kind_of_errno(int sys);

/* Each returns -1, so that `return err_set(...)` reads well. err must not be NULL. */
[[nodiscard]] int err_set(struct err *err, enum err_kind kind, const char *fmt, ...)
	__attribute__((format(printf, 3, 4), cold));
[[nodiscard]] int err_vset(struct err *err, enum err_kind kind, const char *fmt, va_list ap)
	__attribute__((format(printf, 3, 0), cold));
/* Message is the text, then ": " and strerror(sys); the kind is err_kind_of_errno(sys). */
[[nodiscard]] int err_errno(struct err *err, int sys, const char *fmt, ...)
	__attribute__((format(printf, 3, 4), cold));
/* Puts "text: " before the present message. */
[[nodiscard]] int err_wrap(struct err *err, const char *fmt, ...) __attribute__((format(printf, 2, 3), cold));
/* Adds a sentence with the cure, before the place, if it fits. A message that ends with a period
 * or a question mark has a cure already, and is not changed. */
[[nodiscard]] int err_advise(struct err *err, const char *cure);
/* Adds the text to the list in brackets at the end of the message, which may come from another
 * process. The text is left out if it does not fit: the cause and the cure matter more. */
[[nodiscard]] int err_locate(struct err *err, const char *fmt, ...) __attribute__((format(printf, 2, 3), cold));
/* As err_wrap(), if the text names a user's setting that could not be applied. If the kernel has
 * refused the value, the error becomes ERR_INVALID and gets the cure. */
[[nodiscard]] int err_wrap_setting(struct err *err, const char *fmt, ...) __attribute__((format(printf, 2, 3), cold));
#define CURE_OF_SETTING "Correct this setting in the network, or create the pod again with a corrected claim."

/* For a field that is wrong: ERR_INVALID, and the text has the form "PATH: cause". */
[[nodiscard]] int err_field(struct err *err, const char *fmt, ...) __attribute__((format(printf, 2, 3), cold));
/* As err_wrap(), if the text is the path of a field. */
[[nodiscard]] int err_wrap_field(struct err *err, const char *fmt, ...) __attribute__((format(printf, 2, 3), cold));
/* Whether the error's path is this one, or one below it. */
bool err_is_at(const struct err *err, const char *path);
/* The message from its path on, and what follows that path. Without a path both are the whole message. */
const char *err_from_path(const struct err *err);
const char *err_after_path(const struct err *err);

/* Puts "the node's kernel needs OPTION for this: " before the present message. Call it if err->sys
 * is the errno that the kernel returns without that option. docs/kernel.md lists the options. */
[[nodiscard]] int err_kernel_needs(struct err *err, const char *option);
#define KERNEL_IPV6 "IPv6 (CONFIG_IPV6, and no ipv6.disable=1 on its command line)"

void err_clear(struct err *err);

#ifdef __clang_analyzer__
/* The analyser sees one file at a time; these macros show it that the functions return -1. */
#define err_set(...)   (err_set(__VA_ARGS__), -1)
#define err_vset(...)  (err_vset(__VA_ARGS__), -1)
#define err_errno(...) (err_errno(__VA_ARGS__), -1)
#define err_wrap(...)  (err_wrap(__VA_ARGS__), -1)
#define err_advise(...) (err_advise(__VA_ARGS__), -1)
#define err_locate(...) (err_locate(__VA_ARGS__), -1)
#define err_wrap_setting(...) (err_wrap_setting(__VA_ARGS__), -1)
#define err_field(...) (err_field(__VA_ARGS__), -1)
#define err_wrap_field(...) (err_wrap_field(__VA_ARGS__), -1)
#define err_kernel_needs(...) (err_kernel_needs(__VA_ARGS__), -1)
#endif
