/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * For `statctl plan`: the settings that only the adapter can accept or refuse, and that a plan must not try on it.
 * docs/adapters.md lists what each driver supports. A setting is proven if a running pod has it on the same adapter.
 */

#include "dmgr-sriov/state/context.h"

/* Remembers the settings of a restored allocation. */
void planned_settings_add_proven(struct sriov *s, const struct manager_device *d);
/* Fails for a setting that the adapter is known to refuse. Sets d->note if a setting is not proven. */
[[nodiscard]] int planned_settings_check(
	const struct sriov *s, struct manager_device *d, struct err *err);
