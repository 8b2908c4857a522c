/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Manifests: the objects in a file, as kubectl reads them. All programs read files through this.
 *
 * A file is UTF-8 or UTF-16 and has YAML documents or JSON values, also empty ones. A list stands for
 * its items. Anchors, aliases, merge keys, tags and the scalars of YAML 1.1 (yes, off, 1_000) have
 * the meaning that kubectl gives them. Three things that kubectl takes are refused, because it
 * silently makes something else of them than they seem to say: a key that occurs twice, a number
 * like 010, and a merge key behind a key that it would replace.
 *
 * An object is parsed only when it is asked for, so a value that is refused does not matter in the
 * others, and memory is that of the file's text and of one object.
 */

#include "common/kube/documents/doc.h"

#define MANIFEST_MAX_BYTES        (64u << 20) /* of manifest_read_input() */
#define MANIFEST_MAX_OBJECTS      100000      /* and documents that cannot be read */
/* Of manifest_read_framed(), which runs in the container of statd and shares its memory limit. */
#define MANIFEST_MAX_FRAMED_BYTES (1u << 20)
/* Anchors and aliases may stand for this much more than the file's own size. */
#define MANIFEST_ALIAS_BYTES      (4u << 20)

struct manifest_object {
	char *kind, *api_version; /* "" if it has none; an item without a kind has its list's */
	char *path;               /* in its document: "" or "items[3]." */
	unsigned line;
	size_t offset, len; /* in json */
};

struct manifest {
	char *name;
	struct manifest_object *objects;
	size_t n_objects;
	struct strlist mistakes; /* of documents that cannot be read, each with its place */
	struct buf json;
	bool was_repaired;
};

/* These fail if the file cannot be read or exceeds a limit; documents with mistakes are no
 * failure. Call manifest_fini() in any case. */
[[nodiscard]] int manifest_parse(
	const char *name, const char *text, size_t len, struct manifest *ret, struct err *err);
/* For daemons: a regular file of at most DOC_MAX_BYTES. ERR_NOT_FOUND if there is none. */
[[nodiscard]] int manifest_read(const char *path, struct manifest *ret, struct err *err);
/* For commands: also a pipe, and standard input as "-". */
[[nodiscard]] int manifest_read_input(const char *path, struct manifest *ret, struct err *err);
/* Reads the next file from standard input: its size in bytes on a line, then its content. name is for messages. */
[[nodiscard]] int manifest_read_framed(const char *name, struct manifest *ret, struct err *err);
void manifest_fini(struct manifest *m);
#define cleanup_manifest __attribute__((cleanup(manifest_fini)))

/* Fails with the first mistake, or if the file has no object. */
[[nodiscard]] int manifest_check(const struct manifest *m, struct err *err);
/* Parses an object; see doc_parse(). The document does not depend on m. */
[[nodiscard]] int manifest_open(const struct manifest *m, const struct manifest_object *object,
	const struct json_mask *mask, const char *owner, struct doc **ret, struct err *err);
/* The only object that has one of these kinds, or else the file's only object, whose kind the
 * caller then refuses. kinds ends with NULL. Calls manifest_check() first. NULL: err says which
 * objects there are. */
const struct manifest_object *manifest_find(
	const struct manifest *m, const char *const *kinds, struct err *err);
