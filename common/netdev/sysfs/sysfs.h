/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Files, links and directories of sysfs. What is read is bounded, and made printable: it comes from
 * drivers, and goes into logs and to the API server. Errors name the file.
 */

#include <dirent.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"

[[nodiscard]] int sysfs_open_dir(int at, const char *path, struct err *err);
bool sysfs_has(int dir, const char *name);
/* What a file says, without white space around it. */
[[nodiscard]] int sysfs_read_text(int dir, const char *name, char *out, size_t size, struct err *err);
/* Decimal, or hexadecimal after 0x. */
[[nodiscard]] int sysfs_read_number(
	int dir, const char *name, int64_t min, int64_t max, int64_t *ret, struct err *err);
/* The last part of what a link points to. */
[[nodiscard]] int sysfs_read_link(int dir, const char *name, char *out, size_t size, struct err *err);

/* Finds an entry of the directory whose name is the prefix and a number: "uverbs3". */
bool sysfs_find_numbered(int at, const char *path, const char *prefix, unsigned *ret);

/* An entry of the directory dir. False: no more of them. */
typedef bool sysfs_entry_cb(void *ctx, int dir, const char *name);
/* Calls each for the entries of an open directory, which path names in errors. type is of struct
 * dirent64, DT_UNKNOWN for any. */
[[nodiscard]] int sysfs_for_each(int dir, const char *path, unsigned char type, sysfs_entry_cb *each, void *ctx,
	struct err *err);
[[nodiscard]] int sysfs_for_each_in(int at, const char *path, unsigned char type, sysfs_entry_cb *each, void *ctx,
	struct err *err);
