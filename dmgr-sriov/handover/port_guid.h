/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The GUIDs of an InfiniBand function, which are set at its port. The function learns them only when its driver is bound anew,
 * so two of these functions may return MANAGER_UNFINISHED.
 */

#include "dmgr-sriov/handover/target.h"

/* Saves them if the claim sets them. Refuses the parameters that are for the other kind of function. */
int port_guid_record(struct target *t, struct err *err);
int port_guid_set(struct target *t, struct err *err);
int port_guid_restore(struct target *t, struct err *err);
