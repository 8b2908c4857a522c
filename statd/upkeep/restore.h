/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Decides when statd restores what is netclaim's own in a running pod, and reports the outcome. The steps that do the work
 * (step_restore.c, step_tables.c) call the functions below.
 */

#include "statd/state_machine/goal.h"

enum missing { MISSING_ADDRESS = 1, MISSING_TABLE = 2 };

/* The watch calls this after each look at a link that is in its pod. missing is a set of enum missing, and may be empty. */
void restore_soon(struct statd *s, const char *key, unsigned missing);

/* What is restored. Each has its own limit. */
enum own_part { OWN_PORT, OWN_ADDRESSES, OWN_TABLES, OWN_PART_MAX };

/* A step has found the part altered. what is a phrase such as "removed the address". Returns true if the step may restore it now; otherwise
 * the row has the problem. what NULL: the part may never have existed, so nothing is reported. */
bool restoration_begin(struct goal *g, struct allocation *a, enum own_part part,
	const char *what, bool is_cut_off);
/* The part is in place. The pod gets an Event if that ends a restoration or a problem. */
void restoration_end(struct goal *g, struct allocation *a, enum own_part part);
/* The part stays altered, for this reason. */
void restoration_fail(struct goal *g, struct allocation *a, enum own_part part,
	const char *what, const char *why, bool is_cut_off);
/* After restoration_begin(): there was nothing to restore after all. */
void restoration_cancel(struct goal *g, struct allocation *a, enum own_part part);
/* After a step has set one of the pod's tables: ends their restoration if it was the last one. */
void restoration_see_table(struct goal *g, struct allocation *a);

/* Whether the addresses of this allocation are to be checked now. It is true once for each time that they are due. */
bool restoration_takes_addresses(struct goal *g, const struct allocation *a);
/* The link has all its addresses, or the pod uses it in its own way. If the watch goes on missing one, it is heeded less and
 * less often. */
void restoration_leave_addresses(struct goal *g, struct allocation *a);
