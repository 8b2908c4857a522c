/* SPDX-License-Identifier: Apache-2.0 */
#include "common/kube/documents/json_hash.h"

#include <string.h>

#include "common/base/hash.h"
#include "common/base/util.h"

char *json_canonical(const json_t *value)
{
	char *text = json_dumps(value, JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY);

	return text ? text : xstrdup("{}");
}

uint64_t json_hash(const json_t *value)
{
	cleanup_free char *text = value ? json_canonical(value) : NULL;

	return text ? MAX(hash_bytes_64(text, strlen(text)), UINT64_C(1)) : 0;
}
