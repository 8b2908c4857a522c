/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "common/kube/documents/manifest.h"

/* Parses a text that must have exactly one object. */
static inline int manifest_parse_one(const char *name, const char *text, size_t len,
	const struct json_mask *mask, const char *owner, struct doc **ret, struct err *err)
{
	cleanup_manifest struct manifest m = {};

	if (manifest_parse(name, text, len, &m, err) < 0 || manifest_check(&m, err) < 0)
		return -1;
	if (m.n_objects > 1)
		return err_set(err, ERR_INVALID, "%s:%u: a second object starts here", name,
			m.objects[1].line);
	return manifest_open(&m, m.objects, mask, owner, ret, err);
}
