/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Decides which of the kernel's uevents and link reports change the inventory. */

#include "dmgr-sriov/state/context.h"

/* An operation of common/manager/manager.h. */
bool sriov_woken(void *ctx);
