/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Keeps a function from the numbers of VFIO files that containers of other claims still have (common/wire/file_numbers.h). */

#include "dmgr-sriov/handover/target.h"

#define WAITS_FOR_TURN "other functions to get their drivers, before the bind"

/* Whether the function may be bound to vfio-pci now. MANAGER_UNFINISHED while another bind runs; ERR_BUSY if another
 * claim must be repaired first, or end. */
[[nodiscard]] int vfio_turn_check(const struct target *t, struct err *err);
/* For a function that is on vfio-pci: ERR_BUSY if another claim has the number of one of its files. */
[[nodiscard]] int vfio_turn_check_bound(const struct target *t, struct err *err);
