/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The counters of ports: an operation of common/manager/manager.h. */

#include "dmgr-sriov/state/context.h"

void sriov_count_ports(
	void *ctx, const struct device_count *request, struct device_traffic *ret);
