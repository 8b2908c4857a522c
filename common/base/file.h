/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Atomic replacement of files, and directory listings. */

#include <stddef.h>
#include <sys/types.h>

#include "common/base/err.h"
#include "common/base/util.h"

/* Replaces the file `name` in the directory dir_fd by one with this content. Readers, also
 * after a crash, see the old or the new file, never a part: it writes a temporary file
 * ".<name>.<random>.tmp" in the same directory, calls fsync, renames it, and calls fsync on the
 * directory. The temporary file is in the same directory because watchers of the directory (CDI
 * caches) react to the rename. name is one path component. */
[[nodiscard]] int file_write_atomic(int dir_fd, const char *name, const void *data, size_t len, mode_t mode,
	struct err *err);

/* The same without fsync. Readers see the old or the new file, also if this process is killed.
 * After a power failure the file may be old, missing, empty or truncated; use it for content
 * that is then written again. */
[[nodiscard]] int file_write_unsynced(int dir_fd, const char *name, const void *data, size_t len, mode_t mode,
	struct err *err);

/* file_write_atomic() in pieces, for content that is never complete in memory.
 * file_draft_commit() returns the first error. */
struct file_draft {
	int dir_fd, fd;
	bool unsynced; /* as file_write_unsynced(); set between begin and commit */
	char *name, *temporary;
	struct err err; /* ERR_NONE: no error so far */
};
void file_draft_begin(struct file_draft *draft, int dir_fd, const char *name);
/* The same in a new directory that nobody reads before the commit: the file needs no temporary name. */
void file_draft_begin_hidden(struct file_draft *draft, int dir_fd, const char *name);
/* Another name than that of the beginning. */
void file_draft_set_name(struct file_draft *draft, const char *name);
void file_draft_put(struct file_draft *draft, const void *data, size_t len);
[[nodiscard]] int file_draft_commit(struct file_draft *draft, mode_t mode, struct err *err);
/* Instead of a commit: removes the temporary file. */
void file_draft_cancel(struct file_draft *draft);

/* Adds the names of all entries of an open directory, except . and .. . An incomplete listing
 * is an error: the caller would take the other entries for missing. */
[[nodiscard]] int file_list(int dir_fd, struct strlist *to, struct err *err);

/* Whether entry is the temporary file for a file whose name ends in suffix. If no process is
 * writing, a killed process left it behind. */
bool file_is_temporary(const char *entry, const char *suffix);
