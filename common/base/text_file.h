/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Text files as editors and shells save them, read as UTF-8. */

#include "common/base/err.h"
#include "common/base/util.h"

#define TEXT_BOM         "\xef\xbb\xbf"
#define TEXT_REPLACEMENT "\xef\xbf\xbd" /* U+FFFD */

/* Appends all bytes of fd to *ret. ERR_INVALID if there are more than max_bytes, a multiple of
 * 1024. name is for errors. */
[[nodiscard]] int text_read(
	int fd, const char *name, size_t max_bytes, struct buf *ret, struct err *err);

/* Converts text in place to UTF-8 without a byte order mark. It may be UTF-8 or UTF-16. Whatever
 * is invalid in its encoding becomes TEXT_REPLACEMENT, and the result is 1 then. ERR_INVALID for
 * a NUL, as UTF-32 has. */
[[nodiscard]] int text_to_utf8(const char *name, struct buf *text, struct err *err);
