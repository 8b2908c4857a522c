/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Documents: one value of JSON text as a json_t tree that remembers its lines. Duplicate keys are
 * refused, size and nesting are bounded. manifest.h makes documents of the files that people write.
 */

#include <jansson.h>

#include "common/base/err.h"
#include "common/record/rec.h"

#define DOC_MAX_BYTES (4u << 20) /* a Kubernetes object is at most 1.5 MiB in etcd */
#define DOC_MAX_DEPTH 64

struct doc;
struct json_mask;

struct doc_text {
	const char *name; /* what errors call it, usually the file's path */
	const char *text; /* need not be NUL-terminated */
	size_t len;
	unsigned lines_before; /* in its file */
	bool was_repaired;     /* TEXT_REPLACEMENT stands for bytes that were not UTF-8 */
};

/* ERR_INVALID names line and column: "NAME:LINE:COLUMN: what is wrong".
 *
 * With a mask and an owner (json_mask.h; else NULL) the document is what stays. What would be
 * refused of a value or a key is refused only there, a text without syntax everywhere. */
[[nodiscard]] int doc_parse(const struct doc_text *in, const struct json_mask *mask, const char *owner,
	struct doc **ret, struct err *err);
void doc_free(struct doc *doc); /* NULL is fine */

json_t *doc_root(const struct doc *doc); /* borrowed */
const char *doc_name(const struct doc *doc);
/* For rec_decode(); NULL for NULL. Borrowed. */
const struct rec_source *doc_source(const struct doc *doc);
/* rec_decode() and config_decode() then go on after a mistake, and add the text of each one. */
void doc_collect(struct doc *doc, struct strlist *mistakes);
/* Sets by_path of its struct rec_source. */
void doc_collect_by_path(struct doc *doc, struct strmap *by_path);
/* The line (from 1) where this node of the document starts; 0 for true, false and null, which
 * Jansson has once only, and for what is no node of this document. The first call makes an index
 * of all nodes, and the tree must not change afterwards. */
unsigned doc_line(const struct doc *doc, const json_t *node);
