/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A name that is too long or taken ends in a hash of the original. The hash has no secret, so that
 * each run gives the same names.
 */
#include "statctl/convert/names.h"

#include <inttypes.h>

#include "common/base/util.h"

#define MAX_NAME   40
#define HASH_CHARS 9 /* a dash and eight digits */

/* FNV-1a */
static uint32_t hash_of(const char *text)
{
	uint32_t hash = 2166136261u;

	for (; *text; text++)
		hash = (hash ^ (uint8_t)*text) * 16777619u;
	return hash;
}

/* Lower-case letters and digits, with a dash for each other character between them. */
static char *label_of(const char *text)
{
	cleanup_buf struct buf label = BUF_INIT;

	for (; *text; text++) {
		const char c = (char)(*text >= 'A' && *text <= 'Z' ? *text - 'A' + 'a' : *text);

		if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'))
			buf_put(&label, &c, 1);
		else if (label.len > 0)
			buf_puts(&label, "-");
	}
	while (label.len > 0 && label.data[label.len - 1] == '-')
		label.data[--label.len] = '\0';
	return label.len > 0 ? buf_take(&label) : xstrdup("network");
}

static char *hashed_name(const char *text, uint32_t attempt)
{
	cleanup_free char *label = label_of(text);

	return xasprintf(
		"%.*s-%08" PRIx32, MAX_NAME - HASH_CHARS, label, hash_of(text) + attempt);
}

char *convert_name(const char *text)
{
	cleanup_free char *label = label_of(text);

	return strlen(label) <= MAX_NAME ? take_ptr(label) : hashed_name(text, 0);
}

char *convert_unique_name(const char *text, json_t *taken)
{
	char *name = convert_name(text);

	for (uint32_t attempt = 0; json_object_get(taken, name); attempt++) {
		free(name);
		name = hashed_name(text, attempt);
	}
	(void)json_object_set_new(taken, name, json_true());
	return name;
}
