/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* One `parent` for the VFs of several PFs. */

#include "statctl/convert/vf_resources.h"

/* A name, address or pattern that stands for exactly the PFs of the n ranges, without their VFs. n is at least 1.
 * The caller frees it. NULL: there is none, and *why continues the sentence "the resource …". */
char *vf_parent_of(const struct vf_range *ranges, size_t n, struct buf *why);
