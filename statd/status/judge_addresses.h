/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What the node reports to the operator about addresses: those in use, and the claims that wait. */

#include "statd/node/node.h"

/* Fills in these members of the verdict. Also looks up waiting claims, which may have been deleted. */
void judge_addresses(struct statd *s, struct verdict *ret);
