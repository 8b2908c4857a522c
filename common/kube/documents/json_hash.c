/* SPDX-License-Identifier: Apache-2.0 */
#include "common/kube/documents/json_hash.h"

#include <string.h>

#include "common/base/hash.h"
#include "common/record/json_member.h"

char *json_canonical(const json_t *value)
{
	char *text = json_dumps(value, JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY);

	return text ? text : xstrdup("{}");
}

uint64_t json_hash_of_text(const char *text)
{
	return MAX(hash_bytes_64(text, strlen(text)), UINT64_C(1));
}

uint64_t json_hash(const json_t *value)
{
	cleanup_free char *text = value ? json_canonical(value) : NULL;

	return text ? json_hash_of_text(text) : 0;
}

bool json_has_same_keys(const json_t *a, const json_t *b)
{
	JSON_FOR_EACH_MEMBER (key, unused, a)
		if (!json_object_get(b, key))
			return false;
	return !a == !b && json_object_size(a) == json_object_size(b);
}
