/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The connections of a pod whose table is that of netclaim 0.5 or 0.6. */

#include "netnsd/tables/answer_rules.h"

/* For the transaction that replaces such a table. Adds to `accepted` the open connections that this table has answered
 * through their link: those of a listening port, unless it has recorded them as tunnelled. */
void answer_takeover_add(const struct answer_rules *r);
