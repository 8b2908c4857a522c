/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What `check` has passed over: documents of other kinds, and the chart's values that configure no node. */

#include "common/kube/documents/manifest.h"

struct skipped_item {
	char *file;
	unsigned line;
	char *kind; /* of a document, "" if it has none; NULL for a value */
	char *name; /* "" if a document has none */
};
struct skipped_items REC_LIST(struct skipped_item);

struct skipped {
	struct skipped_items documents, values;
};

void skipped_add_document(
	struct skipped *skipped, const struct manifest *m, const struct manifest_object *o);
/* doc has values of the chart, of which `check` reads only some. */
void skipped_add_values(struct skipped *skipped, const struct doc *doc);
/* Prints at most two lines. */
void skipped_print(const struct skipped *skipped);
/* The caller owns the result. */
json_t *skipped_encode(const struct skipped_items *items);
void skipped_fini(struct skipped *skipped);
