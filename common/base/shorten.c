/* SPDX-License-Identifier: Apache-2.0 */
#include "common/base/shorten.h"

#include <string.h>

#include "common/base/util.h"

char *str_shorten(const char *text, size_t max_bytes)
{
	size_t len = max_bytes - strlen("...");

	if (strnlen(text, max_bytes + 1) <= max_bytes)
		return xstrdup(text);
	while (len > 0 && ((unsigned char)text[len] & 0xc0) == 0x80)
		len--;
	return xasprintf("%.*s...", (int)len, text);
}
