/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "statctl/connection/statctl.h"
#include "statd/config/config.h"

/*
 * What this node would make of a configuration, and what it has now. It needs root, and changes nothing. The caller owns
 * the result, which is that of node_plan_encode(), or NULL after a failure. sysfs_root may be NULL.
 */
json_t *node_plan_make(struct statctl *s, const struct node_config *config,
	const char *sysfs_root, struct err *err);
