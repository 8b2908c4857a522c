/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* A part of answer_table.c's table: the rules that keep answers out of a tunnel. */

#include "netnsd/tables/answer_rules.h"

/* Adds the sets and the chain STEER, and begins both base chains. After these rules the base chains see only UDP, and
 * the input also the first packet of a TCP connection. `priority` is that of the chain LEAVING. */
void answer_marks_begin(struct answer_rules *r, int priority);
/* Adds the rules that fill `inbound`. They must come after the rule that accepts the flows in `sent`. */
void answer_marks_record(const struct answer_rules *r);
/* Adds the rule that removes a flow from `inbound` if it arrives by another link. */
void answer_marks_forget_tunnelled(const struct answer_rules *r);
