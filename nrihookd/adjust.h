/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What CDI cannot do for a container: its limit for locked memory, and variables that list the devices of several requests
 * (common/container/variables.h). Its gates are opened, too (common/wire/claim_files.h). All that follows from what CDI has
 * given it, so statd is not asked.
 */

#include "common/base/util.h"

#define ADJUST_VARIABLE_MAX 1024 /* bytes of one that is looked at */

struct adjust {
	struct strlist devices; /* the variables of its devices */
	struct strlist gates;   /* their paths in the container */
	uint64_t memlock;       /* the highest limit of their pools; 0: none */
	uint64_t has_memlock;   /* the limit that its specification has */
};

void adjust_fini(struct adjust *a);

/* Each is called for all that the container has. */
void adjust_see_variable(struct adjust *a, const char *variable);
void adjust_see_mount(struct adjust *a, const char *source, const char *destination);
void adjust_see_limit(struct adjust *a, const char *type, uint64_t soft);
/* The limit that a mount at this path asks for; 0: none. It counts only if the mount's source is a claim's file. */
uint64_t adjust_memlock_of_mount(const char *destination);

/* Appends the CreateContainerResponse, or nothing if the container stays as it is. */
void adjust_put(const struct adjust *a, struct buf *to);
