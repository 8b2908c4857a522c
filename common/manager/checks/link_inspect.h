/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * One round of device.inspect: reads a link in its pod, and asks its router and the hosts that may have its
 * addresses. Nothing here waits; each round reads the answers to the earlier ones.
 *
 * The addresses that packets are sent for come from the allocation and the node, never from the caller. A router that only
 * the pod's routes name, such as an advertised one, is asked from the pod and never from the node.
 */

#include "common/manager/checks/inspection.h"

/* *ret is zeroed. */
int link_inspect(const struct link_inspection *k, struct link_findings *ret, struct err *err);
