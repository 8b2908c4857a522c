/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The links of physical functions: their names, speed, carrier and presence. */

#include "dmgr-sriov/state/context.h"

/* Reads and saves those of the functions in s->scan. */
void uplinks_update(struct sriov *s);
/* A physical function as it was when its link was last on the host. NULL: unknown address. */
struct seen_pf *uplinks_find(const struct sriov *s, const char *addr);
/* Whether a link with these flags has a carrier. A carrier that flaps counts as no carrier. */
bool uplinks_has_carrier(const struct seen_pf *pf, unsigned flags);
void uplinks_fini(struct sriov *s);
