/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Restricts the files that a process can use, whatever its user is allowed to: a list of rules
 * that Landlock enforces (landlock(7)). Files without a rule are inaccessible. A file that is
 * already open stays open, and Landlock does not restrict reading the existence or attributes
 * of a file.
 */

#include <stddef.h>
#include <sys/types.h>

#include "common/base/err.h"
#include "common/base/util.h"

/* The operations that a rule permits below a directory, or on a file. The words are those in
 * the privilege tables of the READMEs. */
enum file_access {
	FILE_READ = 1 << 0,    /* "read": open files for reading */
	FILE_LIST = 1 << 1,    /* "list": open directories and list them */
	FILE_WRITE = 1 << 2,   /* "write": open files that exist for writing */
	FILE_REPLACE = 1 << 3, /* "replace": create, write, rename and remove files */
	FILE_MKDIR = 1 << 4,   /* "mkdir": create and remove directories */
	FILE_BIND = 1 << 5,    /* "bind": create and remove sockets */
	FILE_CONNECT = 1 << 6, /* "connect": connect to sockets; older kernels do not restrict it */
	FILE_EXECUTE = 1 << 7, /* "execute": run programs */
};

struct file_rule {
	/* "/etc", or "<cdi-dir>", "<kubelet-dir>/plugins": a place, optionally with a path
	 * below it. The rule applies to the directory that exists at startup, not to one that
	 * replaces it. */
	const char *path;
	unsigned access; /* of enum file_access */
	mode_t make;     /* mode for creating the directory if it is missing, or 0 */
};

/* The value of a name in angle brackets: one of path, paths, dir_fd. A rule for a place without
 * a value, or for a path that does not exist, permits nothing. */
struct file_place {
	const char *name; /* "cdi-dir" */
	const char *path;
	const struct strlist *paths; /* several */
	int dir_fd;                  /* an open directory; 0: none */
};

/* Usage: PLACES(PLACE("cdi-dir", path), PLACE("runtime-dir", another)) */
#define PLACES(...)                                                                            \
	(const struct file_place[])                                                            \
	{                                                                                      \
		__VA_ARGS__, {}                                                               \
	}
#define PLACE(name_, path_)                                                                    \
	{                                                                                      \
		.name = (name_), .path = (path_)                                               \
	}

/* Creates the missing directories of rules with a `make` mode, if the process has
 * permission. */
void landlock_make_dirs(
	const struct file_rule *rules, size_t n_rules, const struct file_place *places);

/* Confines this process, which must have one thread and "no new privileges", and its future
 * children. If the kernel supports it, connections to abstract sockets and signals to processes
 * outside this sandbox are refused too, and TCP and UDP unless uses_network. places ends with
 * an empty element, or is NULL. Returns 1 if nothing is confined because the kernel has no
 * Landlock or the container forbids it; err has the reason. */
[[nodiscard]] int landlock_confine(const struct file_rule *rules, size_t n_rules,
	const struct file_place *places, bool uses_network, struct err *err);

/* Appends a description of what the running kernel cannot block, such as "other programs'
 * sockets (restricted from Linux 7.1 on)", or nothing. Call it before the process is confined. */
void landlock_left_open(struct buf *to);

/* Identifies the directory of a rule, as it was at startup. */
struct ruled_dir {
	dev_t dev;
	ino_t ino;
};
void ruled_dir_init(struct ruled_dir *dir, const char *path);
/* Whether the path now leads to another directory, to none, or to one that was deleted: a mount point in a container
 * keeps that one, whatever is made in its place on the host. Only a new process can get access to the new one. */
bool ruled_dir_is_replaced(const struct ruled_dir *dir, const char *path);

/* Adds the directory of the file, and the directory of the file's link target: rules for these
 * remain valid when the file is replaced. */
void landlock_add_dirs_of(struct strlist *dirs, const char *file);
