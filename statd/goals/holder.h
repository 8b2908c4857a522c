/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Frees devices whose claims no longer have them, when another claim needs them. */

#include "statd/claims/claim.h"
#include "statd/state_machine/goal.h"

/* Adds the keys of rows that no pod uses and that may be in the way of this claim, one for each
 * other claim. has_devices: the claim's devices are free, and only something else is in use. */
void holders_find(const struct statd *s, const struct claim *claim, bool has_devices,
	struct strlist *ret);
/* STEP_HOLDER: reads the claim of the last key, and removes the key. Devices that this claim no
 * longer has are freed in the background. */
void holders_check(struct goal *g, struct strlist *keys);
