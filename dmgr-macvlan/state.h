/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The state of a child as statd stores it, and the device that it is. */

#include "dmgr-macvlan/type.h"

[[nodiscard]] int child_state_check(const void *state, const char *device, struct err *err);

/* "eth0.3". A long name of the family loses its beginning. The caller frees it. */
char *child_if_name(const struct child_state *s, const char *suffix);

struct parent;
/* parent: NULL if it is missing. */
void child_make_device(const char *name, const struct child_state *s,
	const struct parent *parent, struct device *ret);
