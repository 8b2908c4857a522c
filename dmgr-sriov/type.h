/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "common/wire/manager_type.h"
#include "dmgr-sriov/state/config.h"

extern const struct manager_type manager_sriov;
