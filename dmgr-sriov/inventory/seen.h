/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Where the link of each function was last seen, and which links have returned to the host. */

#include "dmgr-sriov/state/context.h"

/* Saves where the links of s->scan are, for the next comparison and for events. */
void seen_update(struct sriov *s);
/* NULL: unknown address. */
struct seen_vf *seen_find(const struct sriov *s, const char *addr);
/* Saves the name that an event has shown; "": not on the host. Returns whether the inventory may have changed. */
bool seen_link_changes(struct sriov *s, struct seen_vf *vf, const char *if_name);
/* Saves a function's link on the host, and whether the node uses it. */
void seen_set_link(
	struct sriov *s, const char *addr, const struct link_info *link, bool is_used);
/* Has the kernel report changes of the links that were saved. */
void seen_watch(const struct sriov *s);
/* Adds the device to those whose links have returned to the host. */
void seen_add_appeared(struct sriov *s, const char *addr);
/* Has the function verified, if a claim holds it. */
void seen_suspect(struct sriov *s, const char *addr);

/* An operation of common/manager/manager.h. */
void sriov_settle(void *ctx, const char *device);
