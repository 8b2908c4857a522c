/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Which children of one parent exclude each other. */

#include "dmgr-macvlan/macvlan.h"

/* Whether two names are of the same link, as far as the last inventory has them. */
bool is_same_parent(const struct macvlan *m, const char *a, const char *b);

/* ERR_CONFLICT if a child cannot be beside those that are prepared. mark is its own. */
[[nodiscard]] int siblings_check(const struct macvlan *m, const struct child_state *s,
	const char *mark, struct err *err);

/* The same for the devices of an entry, which are s, and the prepared children of other entries. */
[[nodiscard]] int siblings_check_prepared(
	const struct macvlan *m, const struct child_state *s, struct err *err);
/* The same for an entry whose type or mode is to change, and its own prepared children. */
[[nodiscard]] int siblings_check_change(
	const struct macvlan *m, const struct child_state *s, struct err *err);
/* The same for the devices of two entries. */
[[nodiscard]] int siblings_check_entry(const struct macvlan *m, const struct child_state *s,
	const struct child_state *other, struct err *err);
