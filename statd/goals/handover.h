/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "statd/node/node.h"

/* Sends a manager that has connected its prepared devices, and updates the rows from its answer.
 * Then its unfinished devices and its leftovers are freed. */
void handover_start(struct statd *s, enum peer_role manager);
/* The manager reports that this device's link has appeared on the host. When a namespace ends, the
 * kernel returns its links with the settings that they had in the pod. */
void handover_appeared(struct statd *s, enum peer_role manager, const char *device);
/* The manager suspects that a prepared device has changed. */
void handover_suspects(struct statd *s, enum peer_role manager, const char *device);
