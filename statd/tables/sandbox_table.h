/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The sandboxes that have devices of netclaim or are to get some: of pods, of commands and of DHCP
 * exchanges. An open descriptor keeps a network namespace alive, so it is closed when the sandbox
 * has no device any more. Until then it stays open, because runtimes remove the namespace's path
 * before they report the end of the sandbox.
 */

#include <sys/types.h>

#include "common/base/err.h"
#include "common/base/hash.h"

struct goal;

/* What netnsd was last asked for: statd/upkeep/tables.h. */
struct applied_table {
	uint64_t name, digest;
	bool is_in_force; /* netnsd has confirmed it */
};

struct sandbox {
	UT_hash_handle hh, by_netns;
	struct {
		dev_t dev;
		ino_t ino;
	} netns;
	/* -1: unknown, as after a restart. It is used without a duplicate: returning a device must not
	 * fail because no descriptor is free. */
	int netns_fd;
	bool has_ended; /* the runtime has reported that, or has left it out of its list */
	bool is_late;   /* it ran without its devices when the runtime listed it */
	struct strlist
		in_place; /* keys of rows whose link a manager has seen here, while netns_fd is unknown */
	struct {
		struct applied_table *v;
		size_t n;
	} applied;
	bool may_have_tables; /* that are not in that list: an earlier statd or attach has set them */
	struct goal *attaches; /* that have not ended */
	char id[];
};

struct sandboxes {
	struct sandbox *by_id, *by_netns;
};

/* NULL: there is none. */
struct sandbox *sandbox_find(const struct sandboxes *all, const char *id);
/* Adds it, without a namespace, if there is none. */
struct sandbox *sandbox_get(struct sandboxes *all, const char *id);
/* Saves a duplicate of the descriptor. If the sandbox has a namespace it must be the same one,
 * otherwise ERR_CONFLICT: as long as it has a device its namespace cannot change. If
 * duplicating fails, that is an error too, because without the descriptor no device could be
 * returned to the host. */
[[nodiscard]] int sandbox_put(
	struct sandboxes *all, const char *id, int netns_fd, struct err *err);
/* The ID of another sandbox with the same namespace, borrowed, or NULL. */
const char *sandbox_of_netns(const struct sandboxes *all, const char *id, int netns_fd);
/* The descriptor, borrowed as long as a row names the sandbox; -1 if it is unknown. */
int sandbox_netns(const struct sandboxes *all, const char *id);
/* Closes its namespace, if that is open. */
void sandbox_close(struct sandboxes *all, struct sandbox *sandbox);
/* Deletes the sandbox and closes its namespace. */
void sandbox_drop(struct sandboxes *all, struct sandbox *sandbox);
void sandbox_drop_all(struct sandboxes *all);
