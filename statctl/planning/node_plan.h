/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "statctl/connection/statctl.h"
#include "statd/config/config.h"

/*
 * What this node would make of a configuration's networks, and what it has now. It needs root, and changes nothing. The
 * caller owns the result, which is NULL after a failure:
 *
 *	networks   name -> {result, reason}, of the planned configuration; see statctl/output/results.h
 *	present    name -> {settings, isOffered}, of the statd that runs; settings is missing before release 0.6.0
 *	pods       name -> ["namespace/pod", ...], that have a device of this network or pool now
 *	hasNRI, hasCilium
 *
 * sysfs_root may be NULL.
 */
json_t *node_plan_make(struct statctl *s, const struct node_config *config,
	const char *sysfs_root, struct err *err);
