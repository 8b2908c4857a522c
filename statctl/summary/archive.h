/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Writes a tar archive for a bug report to standard output. It has no Secrets, no settings of IPAM plugins, no
 * stable_secret, and no objects or parameters of other drivers. */

#include "statctl/connection/statctl.h"

/* only_node: the node whose state and logs it has; NULL: up to ten, first those whose pod of netclaim is not ready. */
void archive_of_cluster(const char *driver_name, const char *only_node);
[[nodiscard]] int archive_of_host(struct statctl *s, struct err *err);
