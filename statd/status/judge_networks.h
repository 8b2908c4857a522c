/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Which of its networks the node offers, and why not the others. */

#include "statd/node/node.h"

/* Fills in networks and devices_id of the verdict. */
void judge_networks(const struct statd *s, struct verdict *ret);
/* Adds what the other daemons lack: to of_networks if it concerns only a network, else to others. */
void judge_lacks_of_peers(
	const struct statd *s, struct lacks *of_networks, struct lacks *others);
