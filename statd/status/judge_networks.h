/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Which of its networks the node offers, and why not the others. */

#include "statd/node/node.h"

/* Fills in networks, devices_id and settings_ids of the verdict. */
void judge_networks(const struct statd *s, struct verdict *ret);
/* Adds what the other daemons lack: to of_networks if it concerns only a network, else to others. */
void judge_lacks_of_peers(
	const struct statd *s, struct lacks *of_networks, struct lacks *others);
/* Adds the networks that have devices, but of which no pod could start. */
void judge_examples(const struct statd *s, struct lacks *to);
/* Why no pod of the network could start on this node, which the caller frees; NULL if one could. statd must be ready. */
char *why_network_is_unavailable(const struct statd *s, const struct network *network);
