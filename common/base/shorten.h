/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include <stddef.h>

/* Returns a copy of at most max_bytes, which must be at least 3. A longer text is cut between two
 * UTF-8 characters, and ends with "...". The caller frees the result. */
char *str_shorten(const char *text, size_t max_bytes);
