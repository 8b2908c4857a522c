/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What the units of a ClusterConfig or Network remember, as its status has it:
 *
 *	lastGood      one spec with the last good revision of each unit, and the generation at which that
 *	              spec last changed; unchangedSince has the generations of the older revisions
 *	stopped       the stop of the first unit that has one
 *	alsoStopped   the list of the other stops
 *
 * A stop belongs to the unit that has its attempt. A unit takes a value from the status only when
 * that value changes: the unit may be ahead of the status, and Cilium's CRD drops these members.
 */

#include "operatord/world/world.h"

/* Reads lastGood, and adds the networks that only it has. before is the previous status, or NULL. */
void stored_rollouts_read(struct config *c, const json_t *before);
/* Reads the stop of the unit's attempt. */
void stored_stop_read(struct unit *u);
/* Sets or removes these members. */
void stored_rollouts_write(const struct config *c, json_t *status);
