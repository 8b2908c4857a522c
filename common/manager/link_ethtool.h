/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Sets what a claim asks of a link's driver (struct ethtool_options), while the link is on the host. The
 * settings stay when it moves into a pod; link_restore() restores those of before.
 */

#include "common/manager/manager.h"

/* Does nothing if the claim asks for nothing. After a failure some of it may be set; err begins with the option.
 * Numbers that the driver has rounded are logged. Can be repeated. */
[[nodiscard]] int link_set_ethtool(
	struct manager_host *host, const struct device_alloc *a, const char *if_name, struct err *err);
