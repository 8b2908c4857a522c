/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Which of a pod's tables (statd/plan/pod_description.h) are in force. The kernel has the digest of each, and statd remembers what
 * netnsd has confirmed. No record has that, so no kill can make a record wrong: a new statd sends all tables once, and netnsd
 * writes those that differ.
 */

#include "statd/plan/pod_description.h"
#include "statd/state_machine/goal.h"

/* Sets of kinds. */
struct table_states {
	unsigned lacking;  /* not confirmed as they are described */
	unsigned untried;  /* of those, netnsd was not asked for them yet */
	unsigned outdated; /* of those, the pod is known to have others */
};
struct table_states tables_compare(
	const struct statd *s, const struct alloc_row *row, const struct pod_description *d);
/* Describes the pod first. */
struct table_states tables_of_row(const struct statd *s, const struct alloc_row *row);
/* Notes that netnsd is asked for these tables. */
void tables_send(struct statd *s, const struct alloc_row *row, const struct pod_description *d,
	unsigned kinds);
/* Notes that netnsd has confirmed the table with this digest. */
void table_confirm(struct statd *s, const struct alloc_row *row, enum pod_table_kind kind,
	uint64_t digest);
/* Notes that the pod lacks these tables. */
void tables_forget(struct statd *s, const struct alloc_row *row, unsigned kinds);

/* The kinds of tables that the row's pod must have now. *ret_is_all: netnsd has confirmed all that it was asked for. */
unsigned tables_in_force(const struct statd *s, const struct alloc_row *row, bool *ret_is_all);
/* Adds these tables to a request, without their rules. The caller frees the list with pod_tables_fini(). */
void tables_list(const struct alloc_row *row, unsigned kinds, struct pod_tables *to);
void pod_tables_fini(struct pod_tables *list);
