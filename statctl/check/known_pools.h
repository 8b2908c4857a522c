/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The pools in the files of `check`, and the DeviceClasses that lead to them. A node
 * knows the pool of a device; before the allocation only a request's class names it.
 */

#include "statd/plan/examine.h"

struct known_pools {
	struct known_pool *v;
	size_t n;
	bool has_limits;
	json_t *index;    /* what tells pools and their examples apart, as keys */
	json_t *of_class; /* name -> [index of a pool, ...] */
	json_t *missing;  /* class -> the pool that it selects, and that no configuration has */
	struct strlist
		unknown; /* classes of this driver whose pool is not known, if there are limits */
};

void known_pools_init(struct known_pools *all);
/* Adds those of a configuration. */
void known_pools_add(struct known_pools *all, const struct node_config *config);
/* Finds their classes. classes: those in the files, by name. */
void known_pools_find_classes(
	struct known_pools *all, const json_t *classes, const char *driver);
void known_pools_fini(struct known_pools *all);

/* Why a pool of the configuration takes no device on any node, the caller's; NULL: it may take some. */
char *pool_why_empty(const struct node_config *config, const struct examples *examples,
	const struct pool *pool);
/* Why a pod without parameters can use none of its devices, the caller's; NULL: it can, or the pool has no parameters. */
char *pool_why_refusing(const struct node_config *config, const struct examples *examples,
	const struct pool *pool);
