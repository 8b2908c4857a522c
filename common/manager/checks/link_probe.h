/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Whether a link that is up in a pod can be used yet. Nothing here waits: statd asks again. */

#include "common/netdev/netlink/nl.h"
#include "common/wire/api_manager.h"

/* Fills *ret with what the link still waits for, and with its addresses. If it waits for nothing,
 * announces these addresses to its neighbors. ERR_CONFLICT: another host has one of them. */
int link_probe(struct nl *pod, const struct device_probe *probe,
	struct device_probe_result *ret, struct err *err);
