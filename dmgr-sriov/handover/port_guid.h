/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The GUIDs of a virtual function, which are set at its port: those of a claim, or its own if it has none. The function learns
 * them only when its driver is bound anew, so two of these functions may return MANAGER_UNFINISHED.
 */

#include "dmgr-sriov/handover/target.h"

/* Saves them if they will be set. Refuses the parameters that are for the other kind of function. */
[[nodiscard]] int port_guid_record(struct target *t, struct err *err);
[[nodiscard]] int port_guid_set(struct target *t, struct err *err);
/* Never writes an invalid GUID. Completes a bind that was cut off. */
[[nodiscard]] int port_guid_restore(struct target *t, struct err *err);
