/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The functions that claims hold, by their PCI addresses. */

#include "dmgr-sriov/state/context.h"
#include "dmgr-sriov/state/state.h"

/* Whether a claim has the function of this address. */
bool held_by_claim(const struct sriov *s, const char *addr);
/* The prepared state of a virtual function; false if it has none. Call rec_fini() for *ret. */
bool held_state(const struct sriov *s, const char *addr, struct vf_state *ret);
/* The same, by the name of the device. */
bool held_state_named(const struct sriov *s, const char *name, struct vf_state *ret);
